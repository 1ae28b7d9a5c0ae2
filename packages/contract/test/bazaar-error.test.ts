import t from 'tap'
import { BazaarError } from '../src/index.ts'

const common = { code: 400, reason: 'INVALID', message: 'no' }
const details = { cause: 'country' }

t.test('the details can follow the message', async t => {
  t.strictSame(new BazaarError('INVALID', 'no', details).toBody(), { error: { ...common, ...details } })
})

t.test('the public signature takes a leader, and then the details', async t => {
  for (const leader of ['order-2', null, undefined]) {
    const plain = new BazaarError('INVALID', 'no', leader)
    const detailed = new BazaarError('INVALID', 'no', leader, details)

    t.strictSame([plain.leader, plain.details], [leader, {}])
    t.strictSame([detailed.leader, detailed.details], [leader, details])
  }
})

t.test("a response's malformed leader isn't mistaken for its details", async t => {
  const body = { error: { ...common, ...details, leader: { name: 'order-2' } } }

  t.strictSame(BazaarError.from(body)?.toBody(), body)
})
