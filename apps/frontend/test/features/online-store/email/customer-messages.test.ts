import { getBuyerPagePath, recordPaths, systemClock } from '@bazaar/contract'
import t from 'tap'
import { CustomerMessages } from '../../../../src/features/online-store/email/customer-messages.ts'
import { createQueuedEmail, repeatEmail } from '../../../../src/features/online-store/email/outbox/email-rules.ts'
import { Outbox } from '../../../../src/features/online-store/email/outbox/outbox.ts'
import { OutboxRecords } from '../../../../src/features/online-store/email/outbox/outbox-records.ts'
import { createSampleOrder } from '../../../../src/features/online-store/email/templates/sample-order.ts'
import { defaultSettings } from '../../../../src/features/online-store/storage/stored-settings.ts'
import { BuyerDirectory } from '../../../../src/orders/buyers/buyer-directory.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

const order = createSampleOrder('confirmation', defaultSettings, 'EUR', 0)

/** Every order is paid, and the clock stands still at `now`. */
function createServer(records = new FakeRecords(), now = 1_800_000_000_000, host = 'smtp.gmail.com') {
  const wallClock = () => now
  const buyers = new BuyerDirectory({ records, clock: systemClock, wallClock })
  const outbox = new Outbox(new OutboxRecords(records))
  const orders = { findWithPayment: async (number: number) => ({ ...order, number }) }
  const messages = new CustomerMessages({
    account: { mailAccount: { host, from: 'band@example.org' } },
    composer: { composeForBuyer: async () => ({ subject: '', text: '', html: '', images: [] }) },
    buyers,
    outbox,
    orders,
    wallClock,
  })

  return { records, buyers, outbox, orders, messages }
}

t.test('two servers that send at once queue each text once', async t => {
  const first = createServer()
  const second = createServer(first.records, 1_800_000_000_500)
  const numbers = [1, 2, 250]
  await Promise.all([first, second].flatMap(({ messages }) => ['A', 'B'].map(text => messages.send(text, numbers))))

  for (const number of numbers) {
    t.strictSame((await first.buyers.get(number))?.messages?.map(({ text }) => text).sort(), ['A', 'B'])
    t.equal((await first.outbox.list(number)).length, 2)
  }
})

t.test('a retry queues a message that was only saved, and then skips it', async t => {
  const { buyers, outbox, messages } = createServer()
  await buyers.saveMessage(1, 'A')

  t.strictSame(await messages.send('A', [1]), { skipped: [] })
  t.strictSame(await messages.send('A', [1]), { skipped: [{ number: 1, reason: 'duplicate' }] })
  t.equal((await outbox.list(1)).length, 1)
})

t.test('a buyer who is erased during the request keeps no message', async t => {
  const { buyers, outbox, orders, messages } = createServer()
  orders.findWithPayment = async number => {
    await buyers.erase(number, undefined)
    return { ...order, number }
  }

  t.strictSame(await messages.send('A', [1]), { skipped: [{ number: 1, reason: 'erased' }] })
  t.equal((await buyers.get(1))?.messages, undefined)
  t.strictSame(await outbox.list(1), [])
})

t.test('an order has room for the longest message, or for 20 short ones', async t => {
  const { outbox, messages } = createServer()
  t.strictSame(await messages.send('🎸'.repeat(2000), [1]), { skipped: [] })
  t.strictSame(await messages.send('x'.repeat(200), [1]), { skipped: [{ number: 1, reason: 'full' }] })

  for (let count = 1; count <= 21; count++) await messages.send(`News ${count}`, [2])
  t.equal((await outbox.list(2)).length, 20)
})

t.test("a preview saves nothing, and knows the provider's daily limit", async t => {
  const { records, messages } = createServer()

  t.equal((await messages.preview('A', [1])).preview?.dailyLimit, 500)
  t.equal(records.bodies.size, 0)

  const withICloud = createServer(records, undefined, 'smtp.mail.me.com')
  t.equal((await withICloud.messages.preview('A', [1])).preview?.dailyLimit, 1000)
})

t.test('the outboxes that version 1.4 reads have no trace of a message or its repeat', async t => {
  const { records, outbox } = createServer()
  const [canceled, refunded] = [createQueuedEmail('canceled', 1), createQueuedEmail('refunded', 2)]
  const emails = repeatEmail([{ ...createQueuedEmail('message', 0), status: 'sent' }, canceled, refunded], 'message', 3)
  await outbox.update([{ number: 1, edit: () => emails }])

  const read = (prefix: string) => JSON.parse(String(records.bodies.get(`${prefix}00000000`)))
  t.strictSame(read(recordPaths.emailOutbox), { 1: [refunded] })
  t.strictSame(read(recordPaths.emailExtraOutbox), { 1: [{ index: 0, email: canceled }] })
  t.strictSame(await outbox.list(1), emails)
})

t.test('pages of buyers that are full of messages push each other out of memory', async t => {
  const { records, buyers } = createServer()
  const text = '🎸'.repeat(2000)
  await Promise.all(Array.from({ length: 1500 }, (_, number) => buyers.saveMessage(number, text)))

  const listReads = t.capture(records, 'readBody', records.readBody)
  await buyers.getMany([1, 1499])
  t.strictSame(listReads.args(), [[getBuyerPagePath(1)]])
})
