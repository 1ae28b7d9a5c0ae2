import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { OrderEmail } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { buy, checkOut, getBuyerOrder } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const stripe = await startStripe(t)
const server = await startMockSmtpServer()
t.teardown(() => server.stop())

const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '3')
await openStore(store, { contactEmail: 'venue@example.org' })
const { cart } = await store.addProduct({ quantity: 100 })

const send = (text: string, orders: number[], preview?: boolean) =>
  store.request('POST', '/page/messages', { text, orders, preview })

const listReceived = (address: string, text: string) =>
  server.listEmailsTo(address).filter(email => email.text.includes(text))

async function listMessages(number: number): Promise<OrderEmail[]> {
  const emails: OrderEmail[] = await store.requestOrThrow('GET', `/orders/${number}/emails`)
  return emails.filter(({ kind }) => kind === 'message')
}

async function waitUntilSent(number: number): Promise<void> {
  await waitFor('the messages', async () => (await listMessages(number)).every(({ status }) => status === 'sent'))
}

t.test('a message needs an email account and a text', async t => {
  t.hasStrict((await send('', [1], true)).data, { preview: { hasMailAccount: false } })
  t.equal((await send('Hello', [1])).error.reason, 'WRONG_STATE')

  await store.requestOrThrow('PUT', '/store', { mail: server.account })
  for (const text of [' \n', 'x'.repeat(2001), 'a\0b']) t.equal((await send(text, [1])).error.reason, 'INVALID')
})

t.test("a message arrives as previewed, in the customer's language, and is erased with them", async t => {
  const { number } = await buy(store, stripe, { ...cart, language: 'de' }, { email: 'de@example.org' })
  const text = 'The <b>concert</b> is off.\nSorry!'
  await waitFor('the confirmation', () => server.listEmailsTo('de@example.org').length === 1)

  const { preview } = (await send(text, [number], true)).data
  t.strictSame(await listMessages(number), [])
  t.strictSame((await send(text, [number])).data, { skipped: [] })
  await waitUntilSent(number)

  assertShape(t, listReceived('de@example.org', text), [
    {
      subject: /Eine Nachricht zu Ihrer Bestellung/,
      text: preview.email.text,
      html: /The &#60;b&#62;concert/,
      replyTo: [{ address: 'venue@example.org' }],
    },
  ])
  assertShape(t, await listMessages(number), [{ text }])

  await store.requestOrThrow('POST', `/orders/${number}/emails/resend`, { kind: 'message' })
  await waitUntilSent(number)
  t.equal(listReceived('de@example.org', text).length, 2)

  await store.requestOrThrow('PATCH', `/orders/${number}`, { state: 'cancelled' })
  await store.requestOrThrow('DELETE', `/orders/${number}/address`)
  t.strictSame(
    (await listMessages(number)).map(email => email.text),
    [undefined, undefined],
  )
  t.strictSame((await send(text, [number])).data.skipped, [{ number, reason: 'erased' }])

  const logs = globSync(join(store.directory, '**/{log.jsonl,*.log}'))
  t.ok(logs.length > 0)
  t.strictSame(
    logs.filter(file => readFileSync(file, 'latin1').includes('concert')),
    [],
  )
})

t.test('a pending debit and a refunded order get a message, unlike a cart and a sale from the API', async t => {
  const debit = await checkOut(store, cart)
  stripe.pay(debit.page, { email: 'debit@example.org', delayed: true })
  await getBuyerOrder(store, debit.page)
  await waitFor('the receipt', () => server.listEmailsTo('debit@example.org').length === 1)

  const refunded = await buy(store, stripe, cart, { email: 'refunded@example.org' })
  await store.refund(refunded.number, { total: 10, cancel: true })
  const unpaid = await checkOut(store, cart)
  const sale = await store.requestOrThrow('POST', '/orders', { lines: cart.lines })

  const { data } = await send('New date', [debit.number, refunded.number, unpaid.number, sale.number])
  t.strictSame(data.skipped, [
    { number: unpaid.number, reason: 'no-address' },
    { number: sale.number, reason: 'not-online' },
  ])

  await Promise.all([debit.number, refunded.number].map(waitUntilSent))
  t.equal(listReceived('debit@example.org', 'New date').length, 1)
  t.equal(listReceived('refunded@example.org', 'New date').length, 1)
})

t.test('each order gets a message once, through concurrent requests and a change of leader', async t => {
  const addresses = Array.from({ length: 6 }, (_, index) => `fan-${index}@example.org`)
  const numbers: number[] = []
  for (const email of addresses) numbers.push((await buy(store, stripe, cart, { email })).number)

  // The leader dies after the mail server has taken the first messages, and before they are recorded as sent.
  const killed = Promise.withResolvers<void>()
  server.beforeAcknowledging = ({ text }) => (text.includes('Doors at 8') ? killed.promise : undefined)
  const sendUntilAccepted = (orders: number[]) =>
    waitFor('a leader', async () => (await send('Doors at 8', orders)).status === 200)

  await Promise.all([numbers.slice(0, 3), numbers.slice(0, 4)].map(sendUntilAccepted))
  await waitFor('a message', () => server.emails.some(({ text }) => text.includes('Doors at 8')))
  await store.runOrThrow('kill', 'leader', '--hold')
  killed.resolve()
  await Promise.all([numbers, numbers].map(sendUntilAccepted))
  await Promise.all(numbers.map(waitUntilSent))

  t.strictSame(
    addresses.map(address => listReceived(address, 'Doors at 8').length),
    [1, 1, 1, 1, 1, 1],
  )
})
