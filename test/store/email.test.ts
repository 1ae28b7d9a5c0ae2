import { randomUUID } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { OrderEmail } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { FakeClock } from '../support/fake-clock.ts'
import { type ReceivedEmail, startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { buy, checkOut, getBuyerOrder, withdraw } from '../support/store/buyer.ts'
import { createImage, openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { bearer, type RequestHeaders, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const seller = 'merch@example.org'
const stripe = await startStripe(t)
const server = await startMockSmtpServer()
t.teardown(() => server.stop())

const store = new TestShop(t, storeOptions(stripe))
const clock = new FakeClock(store)
await store.up('--replicas', '1')
await openStore(store, {
  contactEmail: seller,
  delivery: [
    { title: 'To Germany', text: 'Arrives in 2–4 days', countries: ['DE'], price: 4.9 },
    { title: 'At the show', text: 'At the merch table', countries: [], price: 0 },
  ],
})

const { title, cart } = await store.addProduct({ quantity: 100 })
const mail = { ...server.account, user: 'band', password: 'first' }

function advanceMinutes(minutes: number): void {
  clock.advance(minutes * 60_000)
  stripe.clockOffset += minutes * 60
}

function waitForEmail(to: string, subject: RegExp): Promise<ReceivedEmail> {
  return waitFor(
    `${subject} to ${to}`,
    () => server.listEmailsTo(to).find(email => subject.test(email.subject)) ?? null,
  )
}

/** Waits until an order's outbox reads like `confirmation sent, shipped queued`. */
async function waitForOutbox(number: number, expected: string): Promise<void> {
  await waitFor(`"${expected}" in the outbox of order ${number}`, async () => {
    const emails: OrderEmail[] = await store.requestOrThrow('GET', `/orders/${number}/emails`)
    return emails.map(({ kind, status }) => `${kind} ${status}`).join(', ') === expected
  })
}

async function readBacklogAge(): Promise<number> {
  const { text } = await store.request('GET', '/metrics')
  return Number(/^bazaar_email_backlog_age_seconds\S* (\S+)$/m.exec(text)?.[1])
}

async function listEmailAlerts() {
  return (await store.listAlertsExceptMissingBackup()).filter(({ kind }) => kind === 'email-failed')
}

async function waitForNoEmailAlerts(): Promise<void> {
  await waitFor('the email alerts to end', async () => (await listEmailAlerts()).length === 0)
}

t.test('setting up email mails nothing that is past, but what happens to old orders from then on', async t => {
  const { number } = await buy(store, stripe, cart, { email: 'old@example.org' })
  await store.refund(number, { total: 10 })
  assertShape(t, await store.request('POST', '/store/test-email'), {
    status: 409,
    error: { message: /no email account/ },
  })

  await store.requestOrThrow('PUT', '/store', { mail })
  t.strictSame(await store.requestOrThrow('POST', '/store/test-email'), { to: seller })
  await store.requestOrThrow('PATCH', `/orders/${number}`, { refunded: 12, refundMethod: 'cash' })
  await store.refund(number, { total: 17 })

  await waitForOutbox(number, 'refunded sent')
  assertShape(t, server.listEmailsTo('old@example.org'), [
    { text: /We refunded €5\.00 .*In total, we’ve refunded €17\.00/s },
  ])
})

t.test('a buyer hears of each step once, and the seller of the first order and the withdrawal', async t => {
  await store.requestOrThrow('PUT', '/store/logo', createImage(100))

  const to = 'mara@example.org'
  const { page, number } = await checkOut(store, cart)
  stripe.pay(page, { name: 'Mara <b>Example</b>', email: to, delayed: true })
  await getBuyerOrder(store, page)
  await waitForOutbox(number, 'received sent')

  stripe.finishDebit(page)
  await store.reconcile()
  const confirmation = await waitForEmail(to, /confirmed/)
  t.hasStrict(confirmation, { replyTo: [{ address: seller }], attachments: [{ contentId: '<logo>' }] })
  t.match(confirmation.text, /Mara <b>Example.*Total: €33\.90.*10115 Berlin.*Arrives in 2–4 days.*Example Band/s)
  t.match(confirmation.text, `?paid=${page}#withdraw`)
  t.notMatch(confirmation.html, '<b>Example')
  await waitForEmail(seller, new RegExp(`^New order #${number} `))

  const ship = (number: number, code: string) =>
    store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true, tracking: { carrier: 'DHL', number: code } })
  await ship(number, 'WRONG1')
  await waitForOutbox(number, 'received sent, confirmation sent, shipped queued')
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: false })
  await waitForOutbox(number, 'received sent, confirmation sent')

  await ship(number, 'RIGHT2')
  advanceMinutes(1)
  t.match((await waitForEmail(to, /shipped/)).text, /Track package: https:.*RIGHT2/)

  for (const name of ['Mara Typed', 'Again']) await withdraw(store, { page, name })
  await waitForEmail(seller, /Needs attention: .*Withdrawal/)
  await store.refund(number, { total: 33.9 })

  await waitForOutbox(number, 'received sent, confirmation sent, shipped sent, withdrawal sent, refunded sent')
  t.equal(server.listEmailsTo(to).length, 5)
  assertShape(t, await store.requestOrThrow('GET', `/orders/${number}/emails/withdrawal`), { text: /Hi Mara Typed,/ })
})

t.test('a buyer whose bank debit fails is told that the order is canceled', async t => {
  const to = 'debit@example.org'
  const { page, number } = await checkOut(store, cart)
  stripe.pay(page, { email: to, delayed: true })
  await getBuyerOrder(store, page)
  await waitForOutbox(number, 'received sent')

  stripe.finishDebit(page, false)
  await store.reconcile()
  await waitForOutbox(number, 'received sent, payment-failed sent')
  t.match((await waitForEmail(to, /didn’t go through/)).text, new RegExp(`we canceled the order.*${title}`, 's'))
})

t.test('a rejected address fails at once, and can be fixed and resent; a slow email holds up nothing', async t => {
  const acknowledgment = Promise.withResolvers<void>()
  server.beforeAcknowledging = ({ to }) => (to === 'slow@example.org' ? acknowledgment.promise : undefined)
  server.rejectRecipient = address => (address.startsWith('typo') ? `550 5.1.1 <${address}>: no such user` : null)

  const slow = await buy(store, stripe, cart, { email: 'slow@example.org' })
  const { number } = await buy(store, stripe, { ...cart, delivery: 'At the show' }, { email: 'typo@example.org' })
  await waitForOutbox(number, 'confirmation failed')
  await waitFor('the alert', async () => (await listEmailAlerts()).length > 0)
  t.hasStrict(await listEmailAlerts(), [{ order: number, cause: 'recipient-rejected' }])

  await store.requestOrThrow('PUT', `/orders/${number}/address`, { email: 'fixed@example.org' })
  await store.requestOrThrow('POST', `/orders/${number}/emails/resend`)
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
  advanceMinutes(1)
  await waitForOutbox(number, 'confirmation sent, pickup sent')
  assertShape(t, server.listEmailsTo('fixed@example.org')[1], {
    subject: /ready for pickup/,
    text: /At the merch table/,
  })
  await waitForNoEmailAlerts()

  acknowledgment.resolve()
  await waitForOutbox(slow.number, 'confirmation sent')
  t.equal(server.listEmailsTo('slow@example.org').length, 1)
  t.equal(server.recipients.filter(address => address === 'typo@example.org').length, 1)
})

t.test('emails wait while the password is wrong, survive kill -9, and skip an erased buyer', async t => {
  server.password = 'second'
  const addresses = Array.from({ length: 8 }, (_, index) => `queued-${index}@example.org`)
  const numbers: number[] = []
  for (const email of addresses) numbers.push((await buy(store, stripe, cart, { email })).number)

  const erased = await buy(store, stripe, cart, { email: 'erased@example.org' })
  await store.requestOrThrow('PATCH', `/orders/${erased.number}`, { packed: true })
  await store.requestOrThrow('DELETE', `/orders/${erased.number}/address`)

  const alerts = await waitFor('an alert', async () => (await listEmailAlerts()).length > 0 && listEmailAlerts())
  t.hasStrict(alerts, [{ order: undefined, cause: 'login-failed' }])
  assertShape(t, (await store.request('POST', '/store/test-email')).error, {
    cause: 'login-failed',
    message: /^The mail server refused the login \(SMTP 535\)\. Details: .*Username and Password not accepted$/,
  })
  assertShape(t, (await store.requestOrThrow('GET', '/store')).mail, {
    cause: 'login-failed',
    trouble: /refused the login/,
  })
  t.ok(await waitFor('the queue to have an age', async () => (await readBacklogAge()) > 0))

  // The frontend dies after the mail server has taken an email, and before it has said so.
  const inFlight = new Set<string>()
  server.beforeAcknowledging = ({ to }) => new Promise(() => inFlight.add(to))
  await store.requestOrThrow('PUT', '/store', { mail: { ...mail, password: 'second' } })
  await waitFor('three emails in flight', () => inFlight.size === 3)
  server.beforeAcknowledging = () => undefined
  await store.runOrThrow('kill', 'frontend-1')

  await waitFor('the frontend', () => store.isReady())
  advanceMinutes(15)
  for (const number of numbers) await waitForOutbox(number, 'confirmation sent')
  await waitForOutbox(erased.number, '')

  for (const address of addresses) {
    const messageIds = server.listEmailsTo(address).map(({ messageId }) => messageId)
    t.equal(messageIds.length, inFlight.has(address) ? 2 : 1, address)
    t.equal(new Set(messageIds).size, 1)
  }
  t.strictSame(server.listEmailsTo('erased@example.org'), [])
  t.ok(await waitFor('the queue to be empty', async () => (await readBacklogAge()) === 0))
  await waitForNoEmailAlerts()
})

t.test('the seller gets further orders as one digest, and no alert twice', async t => {
  await waitForEmail(seller, /^11 new orders$/)

  const subjects = server.listEmailsTo(seller).map(({ subject }) => subject)
  t.equal(subjects.filter(subject => /new order/i.test(subject)).length, 2)
  t.equal(subjects.filter(subject => /Withdrawal/.test(subject)).length, 1)
})

t.test('a confirmation is repeated to a corrected address, and a cancellation follows it there', async t => {
  const { number } = await buy(store, stripe, cart, { email: 'wrong@example.org' })
  const resend = (body?: object) => store.request('POST', `/orders/${number}/emails/resend`, body)
  await waitForOutbox(number, 'confirmation sent')

  await store.requestOrThrow('PUT', `/orders/${number}/address`, { email: 'right@example.org' })
  t.equal((await resend()).data.length, 1)
  t.hasStrict(await resend({ kind: 'shipped' }), { status: 409 })
  await resend({ kind: 'confirmation' })
  await waitForEmail('right@example.org', /confirmed/)

  await store.requestOrThrow('PATCH', `/orders/${number}`, { state: 'cancelled' })
  await waitForEmail('right@example.org', /was canceled/)
  await waitForOutbox(number, 'confirmation sent, confirmation sent, canceled sent')
  assertShape(t, await resend({ kind: 'confirmation' }), { status: 409, error: { message: /no longer true/ } })
})

t.test('an order that is canceled with a refund gets only the email about the refund', async t => {
  const { number } = await buy(store, stripe, cart, { email: 'refund@example.org' })
  await waitForOutbox(number, 'confirmation sent')

  await store.refund(number, { total: 10, cancel: true })
  await waitForOutbox(number, 'confirmation sent, refunded sent')
  t.match((await waitForEmail('refund@example.org', /refund/)).text, 'The order is canceled.')
})

t.test('a buyer hears of a cancellation while its refund is pending', async t => {
  const { number } = await buy(store, stripe, cart, { email: 'pending@example.org' })
  await waitForOutbox(number, 'confirmation sent')

  stripe.refundStatus = 'pending'
  await store.refund(number, { total: 10, cancel: true })
  stripe.refundStatus = 'succeeded'

  await waitForOutbox(number, 'confirmation sent, canceled sent')
  t.match((await waitForEmail('pending@example.org', /was canceled/)).text, 'A refund of €10.00 is being processed.')
})

const newAddress = { line1: 'Neue Straße 5', postal_code: '04109', city: 'Leipzig', country: 'DE' }

/** Places an order outside the online store, gives it a buyer, and ships it. */
async function shipNewOrder(key: string, email: string, body: object, headers?: RequestHeaders): Promise<number> {
  const { number } = await store.requestOrThrow('POST', '/orders', body, { 'idempotency-key': key, ...headers })
  const tracking = { carrier: 'DHL', number: 'SECOND2' }

  await store.requestOrThrow('PUT', `/orders/${number}/address`, { name: 'Mara', email, address: newAddress })
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: false })
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true, tracking })
  return number
}

const freeCart = { lines: cart.lines.map(line => ({ ...line, price: 0 })), keepPrices: true, packed: false }

function shipLegacyReplacement(original: number, email: string, headers?: RequestHeaders): Promise<number> {
  return shipNewOrder(
    `page-replace-${original}-${randomUUID()}`,
    email,
    { ...freeCart, reference: `R-${original}` },
    headers,
  )
}

/** Corrects the original's address while the replacement waits. */
async function shipReplacement(original: number, email: string, headers?: RequestHeaders): Promise<number> {
  const lines = cart.lines.map(line => ({ ...line, from: original, sku: line.name }))
  const { number } = await store.requestOrThrow('POST', `/orders/${original}/replacements`, { lines }, headers)
  await store.requestOrThrow('PUT', `/orders/${original}/address`, { email, address: newAddress })
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
  return number
}

for (const [kind, to, ship] of [
  ['a replacement', 'broken@example.org', shipReplacement],
  ["version 1.8's replacement", 'lost@example.org', shipLegacyReplacement],
] as const) {
  t.test(`${kind} gets one shipping email, in the original's language and with its number`, async t => {
    const lines = cart.lines.map(line => ({ ...line, quantity: 2 }))
    const { number: original, page } = await buy(store, stripe, { lines, language: 'de' }, { email: to })
    await store.requestOrThrow('PATCH', `/orders/${original}`, { packed: true })
    const staff = bearer(await store.addToken(`packer-${original}`))
    const number = await ship(original, to, staff)
    const change = (body: object) => store.requestOrThrow('PATCH', `/orders/${number}`, body)

    await waitForOutbox(number, 'shipped queued')
    await change({ packed: false })
    await waitForOutbox(number, '')
    await change({ packed: true, tracking: { carrier: 'DHL', number: 'THIRD3' } })
    advanceMinutes(1)
    await waitForOutbox(number, 'shipped sent')
    await waitForOutbox(original, 'confirmation sent, shipped sent')

    const { subject, text, html } = await waitForEmail(to, /Ersatzlieferung/)
    t.equal(subject, `Ihre Ersatzlieferung wurde versandt (Nr. ${original})`)
    t.match(text, new RegExp(`zu Ihrer Bestellung Nr. ${original} .*THIRD3.*${title}.*04109 Leipzig`, 's'))
    assertShape(t, text.match(/https?:\S+/g), [/dhl.*THIRD3/])
    t.notMatch(html, page)
    t.hasStrict(await store.requestOrThrow('GET', `/orders/${number}/emails/shipped`), { subject })
    t.equal((await store.request('GET', `/orders/${number}/emails/confirmation`)).status, 404)
    t.equal(server.listEmailsTo(to).length, 3)

    await store.requestOrThrow('POST', `/orders/${number}/emails/resend`, { kind: 'shipped' })
    await waitForOutbox(number, 'shipped sent, shipped sent')
    await change({ state: 'cancelled' })
    const second = await ship(original, to)
    advanceMinutes(1)
    await waitForOutbox(second, 'shipped sent')

    t.equal((await store.requestOrThrow('GET', `/orders/${number}/emails`)).length, 2, 'canceling sends nothing')
    t.equal(new Set(server.listEmailsTo(to).map(({ messageId }) => messageId)).size, 5)
  })
}

t.test("no other order from outside the online store gets an email, nor an erased buyer's replacement", async t => {
  const to = 'nobody@example.org'
  const { number: original } = await buy(store, stripe, cart, { email: 'gone@example.org' })
  await store.requestOrThrow('PATCH', `/orders/${original}`, { packed: true })

  const registerOrder = await shipNewOrder('page-a', to, freeCart)
  const others = [
    registerOrder,
    await shipNewOrder('integration', to, { ...freeCart, reference: `R-${original}` }),
    await shipLegacyReplacement(registerOrder, to),
    await shipReplacement(registerOrder, to),
    await shipLegacyReplacement(999_999_999_999_999, to),
    await shipNewOrder(`page-replace-${original}-single`, to, { ...cart.lines[0] }),
  ]

  // Events are handled in order, so the others have had their turn once this email is queued.
  const replacement = await shipLegacyReplacement(original, to)
  await waitForOutbox(replacement, 'shipped queued')
  for (const number of others) t.strictSame(await store.requestOrThrow('GET', `/orders/${number}/emails`), [])

  await store.requestOrThrow('DELETE', `/orders/${original}/address`)
  advanceMinutes(1)
  await waitForOutbox(replacement, '')
  t.strictSame(server.listEmailsTo(to), [])
})

t.test('the seller hears of an outage while it lasts', async t => {
  await store.runOrThrow('kill', 'order-1', '--hold')

  const { text } = await waitForEmail(seller, /Replica down/)
  t.match(text, /Replica order-1 is down\. The shop can't take orders/)
})

t.test("the order log and the process logs hold no buyer's address", async t => {
  const files = globSync(join(store.directory, '**/{log.jsonl,*.log}'))
  t.ok(files.length > 0)
  for (const file of files) t.notOk(readFileSync(file, 'latin1').includes('@example.org'), file)
})
