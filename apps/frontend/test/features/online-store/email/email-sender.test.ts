import { type OrderPayment, recordPaths, systemClock } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { startMockSmtpServer } from '../../../../../../test/support/mocks/smtp-server.ts'
import { BuyerSender, type BuyerSenderDeps } from '../../../../src/features/online-store/email/delivery/buyer-sender.ts'
import {
  getProblemAlerts,
  listFailureAlerts,
} from '../../../../src/features/online-store/email/delivery/email-alerts.ts'
import { Mailer, retryBackoff } from '../../../../src/features/online-store/email/delivery/mailer.ts'
import { maxSmtpConnections, verifyMailAccount } from '../../../../src/features/online-store/email/delivery/smtp.ts'
import { createQueuedEmail, repeatEmail } from '../../../../src/features/online-store/email/outbox/email-rules.ts'
import { Outbox, type OutboxEmail } from '../../../../src/features/online-store/email/outbox/outbox.ts'
import { OutboxRecords } from '../../../../src/features/online-store/email/outbox/outbox-records.ts'
import { createSampleOrder } from '../../../../src/features/online-store/email/templates/sample-order.ts'
import { defaultSettings } from '../../../../src/features/online-store/storage/stored-settings.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

const message: OutboxEmail = { ...createQueuedEmail('message', 0), messageAt: 0 }

/** Queues a confirmation for each of `count` orders. The buyer of order 1 is `1@example.org`. */
async function setUp(t: Test, count: number, isClockTrusted = true) {
  const server = await startMockSmtpServer()
  const records = new FakeRecords()
  const outbox = new Outbox(new OutboxRecords(records))
  const numbers = Array.from({ length: count }, (_, index) => index + 1)
  await outbox.update(numbers.map(number => ({ number, edit: () => [createQueuedEmail('confirmation', 0)] })))

  let time = 0
  const now = () => time
  const common = { clock: { ...systemClock, now }, wallClock: now, warn: () => {} }
  const mailer = new Mailer({ ...common, records, account: { mailAccount: server.account, settings: defaultSettings } })
  t.teardown(() => {
    mailer.close()
    server.stop()
  })

  const order = createSampleOrder('confirmation', defaultSettings, 'EUR', 0)
  const sender = new BuyerSender({
    ...common,
    outbox,
    mailer,
    composer: { composeForBuyer: async () => ({ subject: 'Confirmed', text: 'Thanks', html: '', images: [] }) },
    buyers: {
      get: async (number: number) => ({
        buyer: { email: `${number}@example.org` },
        messages: [{ at: 0, text: 'Hello' }],
      }),
    },
    orders: { findWithPayment: async () => order },
    settler: { update: async () => null },
    needsShipping: (sku: string) => sku !== 'SEAT',
    isJobRunner: () => true,
    isClockTrusted: () => isClockTrusted,
    onIdle: () => {},
  } as unknown as BuyerSenderDeps)

  /** Runs rounds of sending, each after `pauseMs`, and returns the status of every email. */
  const runRounds = async (rounds: number, pauseMs = retryBackoff.maxMs) => {
    for (let round = 0; round < rounds; round++) {
      time += pauseMs
      await sender.startDueEmails()
      await sender.waitUntilIdle()
    }

    const orders = await Array.fromAsync(outbox.scan(() => true))
    return orders.flatMap(({ emails }) => emails.map(({ status }) => status)).join(' ')
  }

  const listAlerts = () => listFailureAlerts(outbox, { getMany: async () => new Map() }, now())

  return { server, order, records, outbox, mailer, sender, runRounds, listAlerts }
}

t.test('a confirmation overtakes 500 waiting messages and refund emails, also on its second attempt', async t => {
  const { server, outbox, runRounds } = await setUp(t, 501)
  const refunded = createQueuedEmail('refunded', 0)
  await outbox.update(
    Array.from({ length: 500 }, (_, index) => ({ number: index + 1, edit: () => [index % 2 ? refunded : message] })),
  )

  server.rejectRecipient = address => (address === '501@example.org' ? '451 4.7.1 Try again later' : null)
  await runRounds(1)
  t.ok(server.recipients.includes('501@example.org'))

  server.rejectRecipient = () => null
  await runRounds(1)
  t.equal(server.listEmailsTo('501@example.org').length, 1)
})

t.test("confirmations that are deferred again and again don't keep a refund email waiting", async t => {
  const { server, outbox, runRounds } = await setUp(t, 3)
  server.rejectRecipient = address => (address === '4@example.org' ? null : '451 4.7.1 Try again later')
  await runRounds(1)

  await outbox.update([{ number: 4, edit: () => [createQueuedEmail('refunded', 0)] }])
  t.equal(await runRounds(2), 'queued queued queued sent')
})

t.test("a message yields to its own order's confirmation, and outlasts the order's cancellation", async t => {
  const { order, outbox, runRounds } = await setUp(t, 1)
  await outbox.update([{ number: 1, edit: emails => [message, ...emails] }])
  t.equal(await runRounds(1), 'queued sent')

  Object.assign(order, { state: 'cancelled' })
  t.equal(await runRounds(1), 'sent sent')
})

t.test("a deferred message's pause doesn't hold up its order's next email", async t => {
  const { server, outbox, runRounds } = await setUp(t, 1)
  await outbox.update([{ number: 1, edit: () => [message] }])
  server.refusals = { message: '451 4.7.1 Try again later' }
  t.equal(await runRounds(3), 'queued')

  server.refusals = {}
  await outbox.update([{ number: 1, edit: emails => [...emails, createQueuedEmail('withdrawal', 0)] }])
  t.equal(await runRounds(1, 0), 'queued sent')
  t.equal(await runRounds(1), 'sent sent')
})

t.test("a message whose text was lost isn't sent empty", async t => {
  const { server, outbox, runRounds } = await setUp(t, 1)
  await outbox.update([{ number: 1, edit: () => [{ ...message, messageAt: 7 }] }])

  t.equal(await runRounds(1), '')
  t.strictSame(server.emails, [])
})

t.test('a repeated confirmation goes out once, with a Message-ID of its own', async t => {
  const { server, order, outbox, runRounds } = await setUp(t, 1)
  const repeat = () => outbox.update([{ number: 1, edit: emails => repeatEmail(emails, 'confirmation', 1) }])

  await repeat()
  t.equal(await runRounds(2), 'sent', 'it was still queued')

  order.payment.emailStatus = 'sent'
  await repeat()
  await repeat()
  t.equal(await runRounds(2), 'sent sent')
  t.equal(new Set(server.emails.map(({ messageId }) => messageId)).size, 2)
})

t.test('a cancellation goes to a buyer who got an email or awaits a refund, unless another tells them', async t => {
  const confirmation: OutboxEmail = { ...createQueuedEmail('confirmation', 0), status: 'sent' }
  const canceled = createQueuedEmail('canceled', 1)
  const send = async (emails: OutboxEmail[], payment: Partial<OrderPayment> = {}) => {
    const { order, outbox, runRounds } = await setUp(t, 1)
    Object.assign(order, { state: 'cancelled', payment: { ...order.payment, ...payment } })
    await outbox.update([{ number: 1, edit: () => emails }])
    await runRounds(3)
    return (await outbox.list(1)).map(({ kind, status }) => `${kind} ${status}`).join(', ')
  }

  t.equal(await send([confirmation, canceled]), 'confirmation sent, canceled sent')
  t.equal(await send([canceled], { pendingRefunds: 5 }), 'canceled sent')
  t.equal(await send([canceled], { failedRefund: { total: 5, reason: 'declined', since: 0 } }), 'canceled sent')
  t.equal(await send([createQueuedEmail('confirmation', 0), canceled]), '')
  t.equal(await send([createQueuedEmail('refunded', 0), canceled]), 'refunded sent')
  t.equal(await send([confirmation, canceled], { status: 'unpaid' }), 'confirmation sent', 'the debit has failed since')
})

t.test('no parcel or pickup is announced if only a seat is left of the order', async t => {
  const send = async (kind: OutboxEmail['kind'], returnedMugs: number) => {
    const { order, outbox, runRounds } = await setUp(t, 1)
    const lines = [
      { name: 'MUG', quantity: 2, returned: returnedMugs, price: 30 },
      { name: 'SEAT', quantity: 1, returned: 0, price: 65 },
    ]
    Object.assign(order, { packed: true, lines })
    await outbox.update([{ number: 1, edit: () => [createQueuedEmail(kind, 0)] }])
    return runRounds(1, 60_000)
  }

  t.equal(await send('shipped', 1), 'sent')
  t.equal(await send('shipped', 2), '')
  t.equal(await send('pickup', 2), '')
  t.equal(await send('confirmation', 2), 'sent')
})

t.test('a cancellation waits five minutes at most for Stripe to respond to a refund', async t => {
  const { order, outbox, runRounds } = await setUp(t, 1)
  Object.assign(order, { state: 'cancelled', payment: { ...order.payment, refundRequest: { total: 5 } } })
  await outbox.update([{ number: 1, edit: () => [{ ...createQueuedEmail('canceled', 0), awaitsRefund: true }] }])

  t.equal(await runRounds(1, 299_999), 'queued')
  t.equal(await runRounds(1, 1), 'sent')
  t.equal((await outbox.list(1))[0]?.awaitsRefund, undefined, "the order's timeline shows it")
})

t.test('no more emails are on their way than there are connections', async t => {
  const { mailer, sender, runRounds } = await setUp(t, maxSmtpConnections + 1)
  const delivery = Promise.withResolvers<null>()
  t.capture(mailer, 'send', () => delivery.promise)

  await sender.startDueEmails()
  await sender.startDueEmails()
  delivery.resolve(null)
  await sender.waitUntilIdle()

  t.equal(await runRounds(0), `${'sent '.repeat(maxSmtpConnections)}queued`)
})

t.test('a daily limit keeps the emails queued, and only one probes after each pause', async t => {
  const { server, mailer, runRounds } = await setUp(t, 4)
  server.rejectRecipient = () => '550 5.4.5 Daily user sending limit exceeded'

  t.equal(await runRounds(5, 0), 'queued queued queued queued')
  t.equal(server.recipients.length, 3)
  await runRounds(2)
  t.equal(server.recipients.length, 5)
  t.hasStrict(mailer.problems.get(), { account: { reason: 'limit-reached', code: 550 } })

  server.rejectRecipient = () => null
  t.equal(await runRounds(2), 'sent sent sent sent')
  t.strictSame(mailer.problems.get(), {})
})

t.test('emails go out once an unreachable server is back, and fail after a week', async t => {
  const { server, mailer, runRounds } = await setUp(t, 2)
  server.stop()

  t.equal(await runRounds(2), 'queued queued')
  t.hasStrict(mailer.problems.get(), { account: { reason: 'unreachable' } })

  await server.start()
  t.match(await runRounds(1), /queued sent|sent queued/)
  t.match(await runRounds(1, 7 * 86_400_000), /failed sent|sent failed/)
})

t.test('a queued email still goes out after the clock has jumped ahead', async t => {
  const { runRounds } = await setUp(t, 1, false)
  t.equal(await runRounds(1, 400 * 86_400_000), 'sent')
})

t.test('an email that breaks the connection or is deferred holds up no other', async t => {
  const { server, runRounds } = await setUp(t, 6)
  server.rejectRecipient = address => (address === '2@example.org' ? '450 4.7.1 Greylisted' : null)
  server.beforeAcknowledging = ({ to }) => (to === '1@example.org' ? Promise.reject(new Error('crash')) : undefined)

  t.equal(await runRounds(3), 'queued queued sent sent sent sent')
})

t.test('an email that is refused after its text is retried', async t => {
  const { server, runRounds } = await setUp(t, 2)
  server.refusals = { message: '554 Transaction failed' }
  t.equal(await runRounds(2), 'queued queued')

  server.refusals = {}
  t.equal(await runRounds(1), 'sent sent')
})

t.test("only a rejected recipient is blamed on the customer's address", async t => {
  const cases = [
    [{ RCPT: '550 5.1.1 No such user' }, /Check the customer's email address and resend it\.$/],
    [{ message: '554 5.7.1 Rejected as spam' }, /Check Settings > Email and resend it\.$/],
  ] as const

  for (const [refusals, message] of cases) {
    const { server, runRounds, listAlerts } = await setUp(t, 1)
    server.refusals = refusals
    t.equal(await runRounds(1), 'failed')
    assertShape(t, await listAlerts(), [{ message }])
  }
})

t.test('a failure that was dated far ahead has no lasting alert, and hides no other', async t => {
  const { server, outbox, runRounds, listAlerts } = await setUp(t, 2)
  server.refusals = { RCPT: '550 5.1.1 No such user' }
  t.equal(await runRounds(1), 'failed failed')

  await outbox.update([{ number: 1, edit: emails => emails.map(email => ({ ...email, at: 365 * 86_400_000 })) }])
  t.strictSame(
    (await listAlerts()).map(({ order }) => order),
    [2],
  )
})

t.test('a server that keeps deferring everything is reported, until it takes an email', async t => {
  const { server, mailer, runRounds } = await setUp(t, 2)
  server.rejectRecipient = () => '451 4.3.0 Try again later'

  await runRounds(1)
  t.strictSame(mailer.problems.get(), {}, 'greylisting is no problem')
  t.equal(await runRounds(4), 'queued queued')
  t.hasStrict(mailer.problems.get(), { account: { reason: 'deferred' } })

  server.rejectRecipient = () => null
  t.equal(await runRounds(1), 'sent sent')
  t.strictSame(mailer.problems.get(), {})
})

t.test("one email that keeps being deferred isn't reported as if none went out", async t => {
  const { server, mailer, runRounds } = await setUp(t, 3)
  server.rejectRecipient = address => (address === '1@example.org' ? '451 4.3.0 Try again later' : null)

  t.equal(await runRounds(9), 'queued sent sent')
  assertShape(t, getProblemAlerts(mailer.problems.get()), [{ message: /^Some emails are delayed\./ }])
})

t.test("the shop greets a mail server with the sender's domain", async t => {
  const { server, runRounds } = await setUp(t, 1)

  await runRounds(1)
  await verifyMailAccount({ ...server.account, from: 'shop@bücher.example' })
  t.strictSame(server.clientNames, ['example.org', 'xn--bcher-kva.example'])
})

t.test("an email isn't sent again because the outbox couldn't be written", async t => {
  const { server, records, runRounds } = await setUp(t, 1)
  const { write } = records

  records.write = () => Promise.reject(new Error('no quorum'))
  t.equal(await runRounds(3), 'queued')

  records.write = write
  t.equal(await runRounds(1), 'sent')
  t.equal(server.emails.length, 1)
})

t.test("a new account is used at once, and the old one's late failure isn't held against it", async t => {
  const [old, current] = [await startMockSmtpServer(), await startMockSmtpServer()]
  const records = new FakeRecords()
  const account = { mailAccount: old.account, settings: defaultSettings }
  const mailer = new Mailer({
    account,
    records,
    clock: { ...systemClock, now: () => 0 },
    wallClock: () => 0,
    warn: () => {},
  })
  t.teardown(() => {
    mailer.close()
    old.stop()
    current.stop()
  })

  const content = { subject: 'Confirmed', text: 'Thanks', html: '', images: [] }
  const send = () => mailer.send({ id: 'a', to: { name: '', address: 'ann@example.org' }, content })
  old.refusals = { MAIL: '550 No' }
  t.equal(await mailer.resumeIfFixed(), false)
  await send()
  t.strictSame([await mailer.resumeIfFixed(), mailer.capacity], [false, 0])

  await records.write([{ path: recordPaths.storeSecrets, value: 'new' }])
  t.strictSame([await mailer.resumeIfFixed(), mailer.capacity], [true, 3])

  const late = send()
  account.mailAccount = current.account
  t.strictSame([await late, mailer.capacity], [{ reason: 'deferred' }, 3])
  t.strictSame([await send(), current.emails.length], [null, 1])

  account.mailAccount = null
  t.strictSame(await send(), { reason: 'deferred' }, "without an account, an email doesn't count as sent")
})

t.test('an account with a wrong password is rejected, and the error leaves the password out', async t => {
  const server = await startMockSmtpServer()
  t.teardown(() => server.stop())
  server.password = 'right'

  await verifyMailAccount({ ...server.account, user: 'band', password: 'right' })
  const error = await verifyMailAccount({ ...server.account, user: 'band', password: 'hunter2' }).catch(error => error)
  t.equal(error?.reason, 'INVALID')
  t.notMatch(error.message, 'hunter2')
})
