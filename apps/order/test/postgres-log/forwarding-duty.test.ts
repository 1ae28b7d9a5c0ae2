import t from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { ForwardingDuty } from '../../src/postgres-log/forwarding/forwarding-duty.ts'

t.test('a trial needs a connection for every channel, and leaves them to the leader in between', async t => {
  const clock = new ManualClock()
  const pool = { size: 1, used: new Set() }
  const createChannel = (name: string) => ({
    failure: null,
    beginTrial: async () => pool.used.size < pool.size && pool.used.add(name).has(name),
    endTrial: () => void pool.used.delete(name),
  })
  const duty = new ForwardingDuty(['commands', 'records'].map(createChannel), clock)
  const askAfter = async (ms: number) => {
    duty.isWorking()
    await clock.advance(ms)
    return [duty.isWorking(), pool.used.size]
  }

  t.strictSame(await askAfter(0), [false, 0])
  pool.size = 2
  t.strictSame(await askAfter(1999), [false, 0])
  await clock.advance(1)
  t.strictSame(await askAfter(2999), [true, 2])
  t.strictSame(await askAfter(1), [false, 0])
})
