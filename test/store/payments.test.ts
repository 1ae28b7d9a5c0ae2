import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { BazaarClient, type OrderDetails } from '@bazaar/client'
import { type Cluster, startCluster } from '@bazaar/cluster'
import t from 'tap'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { startMockStripe } from '../support/mocks/stripe.ts'
import { waitFor } from '../support/wait.ts'

/** The money of the store, on real processes, with a stand-in for Stripe. Each story has a product of its own. */
let tells = true
const stripe = await startMockStripe({ maxRequestsPerSecond: 1000, shouldEmitEvent: () => tells })
t.teardown(() => stripe.stop())
process.env.BAZAAR_STRIPE_URL = stripe.url
const folder = mkdtempSync(join(tmpdir(), 'bazaar-store-'))
t.teardown(() => rmSync(folder, { recursive: true }))
const root = fileURLToPath(new URL('../..', import.meta.url))
const secretKey = 'sk_test_51TheKeyThatNobodyReads'

interface Reply {
  status: number
  // biome-ignore lint/suspicious/noExplicitAny: each request has an answer of its own
  body: { data: any; error: { reason: string; short: object[]; message: string } }
}

/** A shop with a store, and ways to ask it as a customer and as the owner. */
async function open(name: string, currency = 'EUR') {
  const cluster = await startCluster({ data: join(folder, name), currency, products: [], port: 0 })
  t.teardown(() => cluster.stop())
  return { cluster, ...asking(cluster) }
}

function asking(cluster: Cluster) {
  const ask = async (method: string, path: string, body?: object, headers = {}): Promise<Reply> => {
    const options = { method, headers, body: body === undefined ? null : JSON.stringify(body) }
    return waitFor(`${method} ${path}`, async () => {
      const answer = await fetch(cluster.url + path, options).catch(() => null)
      return (
        answer !== null &&
        answer.status !== 503 && { status: answer.status, body: (await answer.json()) as Reply['body'] }
      )
    })
  }

  const owner = { authorization: `Bearer ${cluster.adminToken}` }
  const shop = new BazaarClient(cluster.url, { token: cluster.adminToken, timeoutMs: 15_000 })
  t.teardown(() => shop.close())
  let keys = 0

  return {
    ask,
    shop,
    own: (method: string, path: string, body?: object) => ask(method, path, body, owner),
    /** A customer asks for a payment page. */
    begin: (lines: object[], more = {}, key = `key-${keys++}`) =>
      ask('POST', '/checkout', { lines, ...more }, { 'idempotency-key': key }),
    until: (number: number, what: string, is: (order: OrderDetails) => boolean) =>
      waitFor(`order ${number} ${what}`, async () => {
        const order = await shop.findOrder(number)
        return order !== null && is(order) && order
      }),
  }
}

const one = (name: string) => [{ name, quantity: 1 }]

const settings = {
  name: 'Night Trains',
  delivery: [
    { title: 'To Germany', countries: ['DE'], price: 4.9 },
    { title: 'Pick up', countries: [], price: 0 },
  ],
  pages: [{ title: 'Imprint', text: 'Example Band' }],
  payMinutes: 0.05,
}

const main = await open('main')
const { ask, own, begin, shop, until } = main

await Promise.all(
  ['A', 'B', 'C', 'D', 'E', 'F', 'G', 'H', 'I'].map(name => shop.putProduct(name, { price: 29, quantity: 1 })),
)

t.setTimeout(120_000)

t.test('A store opens with a key of Stripe, and closes the orders of strangers', async t => {
  t.equal((await ask('GET', '/store')).body.data.state, 'none')
  t.match((await own('PUT', '/store', { ...settings, key: 'sk_test_wrong' })).body.error.message, /Invalid API Key/)
  t.equal((await ask('POST', '/orders', { name: 'I', quantity: 1 })).status, 200, 'before, anybody orders')
  t.equal((await ask('PUT', '/store', settings)).status, 401)
  t.match((await own('PUT', '/store', { ...settings, key: secretKey })).body.data, { state: 'open', isTest: true })
  t.equal((await ask('POST', '/orders', { name: 'A', quantity: 1 })).status, 401)
  t.match((await ask('GET', '/store')).body.data, { name: 'Night Trains', state: 'open' })
})

t.test('A customer pays, and the owner gives the money back', async t => {
  const delivery = 'To Germany'
  const { data } = (await begin(one('A'), { delivery }, 'twice')).body
  t.match(data, { total: 33.9 })
  t.same((await begin(one('A'), { delivery }, 'twice')).body.data, data, 'the same key gives the same page')
  t.match((await begin(one('A'))).body.error, { reason: 'OUT_OF_STOCK', short: [{ name: 'A', stock: 0 }] })

  stripe.pay(data.page, { email: 'mara@example.org' })
  t.match((await ask('GET', `/checkout/${data.page}`)).body.data, { state: 'paid', number: data.number, total: 33.9 })
  t.match((await begin(one('A'), { instead: data.page })).body.error, { reason: 'ALREADY_PAID' })
  t.match((await own('GET', `/orders/${data.number}/address`)).body.data, {
    name: 'Mara Example',
    email: 'mara@example.org',
  })
  t.equal((await ask('GET', `/orders/${data.number}/address`)).status, 401)

  const twice = await Promise.all([1, 2].map(() => own('POST', `/orders/${data.number}/refund`, { total: 10 })))
  t.match(twice, [{ body: { data: { refunded: 10 } } }, { body: { data: { refunded: 10 } } }])
  const [charge] = stripe.charges.values()
  t.equal(charge?.amount_refunded, 1000, 'two owners who press at once give back 10 in all')

  const cancelled = await own('POST', `/orders/${data.number}/refund`, { total: 33.9, cancel: true })
  t.match(cancelled.body.data, { state: 'cancelled', refunded: 33.9 })
  t.equal(charge?.refunded, true)
  t.equal((await shop.product('A')).product?.quantity, 1)
})

t.test('Whoever does not pay in time loses the units, and cannot pay any more', async t => {
  const { data } = (await begin(one('B'))).body
  await until(data.number, 'to end', ({ state }) => state === 'cancelled')
  t.throws(() => stripe.pay(data.page))
  t.equal((await shop.product('B')).product?.quantity, 1)
  t.equal((await ask('GET', `/checkout/${data.page}`)).body.data.state, 'ended')
})

t.test('A payment that no event tells of is found when the time is up', async () => {
  tells = false
  const { data } = (await begin(one('B'))).body
  stripe.pay(data.page)
  await until(data.number, 'to be paid', ({ state }) => state === 'placed')
  tells = true
})

t.test('Whoever leaves the payment and comes back keeps the units, and pays once', async t => {
  const first = (await begin(one('C'))).body.data
  const second = (await begin(one('C'), { instead: first.page, delivery: 'Pick up' })).body.data
  t.equal(second.total, 29)
  t.equal((await shop.findOrder(first.number))?.state, 'cancelled')
  t.throws(() => stripe.pay(first.page))

  stripe.pay(second.page)
  const paid = await until(second.number, 'to be paid', ({ state }) => state === 'placed')
  t.same(paid.extras, [{ title: 'Pick up', price: 0 }], 'the packer reads how the customer gets the goods')
})

t.test('The owner cancels an order while its customer pays: the money goes back', async t => {
  const { data } = (await begin(one('D'))).body
  await shop.changeOrder(data.number, { state: 'cancelled' })
  t.equal((await begin(one('D'))).status, 200, 'somebody else gets the units')

  stripe.pay(data.page)
  const refunded = () =>
    [...stripe.charges.values()].find(({ metadata }) => metadata.order === String(data.number))?.refunded === true
  await waitFor('the refund', refunded)
  t.match((await ask('GET', `/checkout/${data.page}`)).body.data, { state: 'refunded' })
})

t.test('A bank debit takes days: the units wait, and go back if it fails', async t => {
  const [good, bad] = [(await begin(one('E'))).body.data, (await begin(one('F'))).body.data]
  for (const { page } of [good, bad]) stripe.pay(page, { isSlow: true })
  t.match((await ask('GET', `/checkout/${good.page}`)).body.data, { state: 'unpaid', isSlow: true })

  await until(
    bad.number,
    'to be held for a month',
    ({ expiresAt }) => Date.parse(expiresAt ?? '') > Date.now() + 20 * 86_400_000,
  )
  stripe.settleBankDebit(good.page, true)
  stripe.settleBankDebit(bad.page, false)
  await until(good.number, 'to be paid', ({ state }) => state === 'placed')
  await until(bad.number, 'to end', ({ state }) => state === 'cancelled')
})

t.test('What happens at Stripe is noted: a refund, a dispute', async () => {
  const { data } = (await begin(one('G'))).body
  stripe.pay(data.page)
  const { data: noted } = await until(data.number, 'to be paid', ({ state }) => state === 'placed')
  stripe.dispute(noted?.payment ?? '')
  await until(data.number, 'to be disputed', ({ data }) => data?.dispute === 'fraudulent')
  stripe.refund(noted?.payment ?? '')
  await until(data.number, 'to be over', ({ state, refunded }) => state === 'cancelled' && refunded === 33.9)
})

t.test('A customer gets a confirmation in his language, withdraws, and gets a receipt', async t => {
  const server = await startMockSmtpServer()
  t.teardown(() => server.stop())
  const mail = { host: '127.0.0.1', port: server.port, from: 'band@example.org' }
  t.match((await own('PUT', '/store', { mail: { ...mail, port: 1 } })).body.error.message, /ECONNREFUSED/)
  t.match((await own('PUT', '/store', { mail, name: 'Night Trains\u2028, "the" tour' })).body.data, { mail })

  const german = { 'idempotency-key': 'german', 'accept-language': 'de-DE,de;q=0.9' }
  const { data } = (await ask('POST', '/checkout', { lines: one('H') }, german)).body
  t.match((await ask('POST', '/withdrawals', { page: data.page })).body.error, { reason: 'WRONG_STATE' })

  stripe.pay(data.page, { email: 'Mara@Example.org' })
  const number = data.number
  const told = await waitFor('a withdrawal', async () => {
    const answer = await ask('POST', '/withdrawals', { number, email: 'mara@example.org', name: 'Mara' })
    return answer.status === 200 && answer.body.data
  })
  t.match(told, { number, isMailed: true })
  t.match((await until(number, 'to be withdrawn', ({ data }) => data?.withdrawn !== undefined)).data, {
    withdrawn: told.at,
  })

  await until(number, 'to be confirmed', ({ data }) => data?.mail === 'sent')
  const texts = server.emails.map(({ to, text }) => `${to} ${text.replaceAll('=\r\n', '')}`).sort()
  t.match(texts, [/^Mara@example.org .*Vielen Dank! Ihre Bestellung/s, /^Mara@example.org .*Mara hat den Vertrag/s])

  const other = await waitFor('an answer', async () => {
    const answer = await ask('POST', '/withdrawals', { number, email: 'eve@example.org' })
    return answer.status !== 429 && answer
  })
  t.match(other.body.error, { reason: 'ORDER_NOT_FOUND' })
})

t.test('Two shops on one account leave the money of the other alone', async t => {
  const other = await open('other')
  await other.shop.putProduct('A', { price: 29, quantity: 5 })
  await other.own('PUT', '/store', { ...settings, key: secretKey })

  // Both shops give their orders the same numbers.
  const theirs = (await other.begin(one('A'))).body.data
  stripe.pay(theirs.page)
  await other.until(theirs.number, 'to be paid', ({ state }) => state === 'placed')
  t.equal((await ask('GET', `/checkout/${theirs.page}`)).body.error.reason, 'ORDER_NOT_FOUND')

  const kept = [...stripe.charges.values()].find(
    ({ payment_intent }) => payment_intent === stripe.sessions.get(theirs.page)?.payment_intent,
  )
  t.equal(kept?.amount_refunded, 0)
})

t.test('A restored shop neither sells nor refunds until its owner confirms it', async t => {
  await shop.putProduct('J', { price: 29, quantity: 5 })
  await own('PUT', '/store', { payMinutes: 10 })
  await own('PUT', '/products/J/text', { text: 'Numbered' })
  const held = (await begin(one('J'))).body.data
  const copy = join(folder, 'shop.copy')
  const bazaar = (...args: string[]) => spawnSync(join(root, 'bin/bazaar'), args, { encoding: 'utf8' })
  t.match(bazaar('backup', copy, '--data', main.cluster.data), { status: 0 })

  const restored = join(folder, 'restored')
  t.match(bazaar('restore', copy, '--data', restored), { status: 0 })

  // Whoever starts the copy may forget the options of the old shop.
  const other = await open('restored', '')
  t.match((await other.ask('GET', '/store')).body.data, { name: 'Night Trains', state: 'closed', currency: 'EUR' })
  t.equal((await other.own('PUT', '/store', { currency: 'USD' })).body.error.message, 'currency must stay EUR, got USD')
  t.equal((await other.ask('POST', '/orders', { name: 'J', quantity: 1 })).status, 401)
  t.match((await other.own('PUT', '/store', { key: secretKey })).body.data, { state: 'closed', isCopy: true })
  t.equal((await other.begin(one('J'))).body.error.reason, 'STORE_CLOSED')

  const listed = (await other.ask('GET', '/store/products')).body.data as { name: string }[]
  t.match(
    listed.find(({ name }) => name === 'J'),
    { text: 'Numbered' },
  )

  // In the copy all pieces are gone when the old shop's customer pays.
  await other.shop.changeOrder(held.number, { state: 'cancelled' })
  stripe.pay(held.page)
  await until(held.number, 'to be paid', ({ state }) => state === 'placed')
  t.equal((await other.ask('GET', `/checkout/${held.page}`)).status, 200)
  t.equal((await other.own('POST', `/orders/${held.number}/refund`, { total: 1 })).body.error.reason, 'STORE_CLOSED')

  const charge = [...stripe.charges.values()].find(
    ({ payment_intent }) => payment_intent === stripe.sessions.get(held.page)?.payment_intent,
  )
  t.equal(charge?.amount_refunded, 0)
  t.match((await other.own('PUT', '/store', { oldIsGone: true })).body.data, { isCopy: false, state: 'open' })
  await waitFor('the refund by the shop that is left', () => charge?.refunded === true)
})

t.test(
  'Two people store a picture of the same product at the same time, and customers see one of them whole',
  async t => {
    await shop.putProduct('PHOTO', { price: 1, quantity: 1 })
    const pictures = [1, 2, 3, 4].map(fill =>
      Buffer.concat([Buffer.from([0xff, 0xd8, 0xff]), Buffer.alloc(900_000, fill)]),
    )
    const headers = { authorization: `Bearer ${main.cluster.adminToken}`, 'content-type': 'image/jpeg' }
    const url = `${main.cluster.url}/products/PHOTO/picture`
    const answers = await Promise.all(pictures.map(body => fetch(url, { method: 'PUT', headers, body })))
    t.strictSame(
      answers.map(({ status }) => status),
      [200, 200, 200, 200],
    )

    const shown = Buffer.from(await (await fetch(url)).arrayBuffer())
    t.ok(pictures.some(picture => picture.equals(shown)))
  },
)

t.test('No file has the Stripe API key in plain text', async t => {
  t.equal(spawnSync('grep', ['-rl', secretKey, folder], { encoding: 'utf8' }).stdout, '')

  const found2 = spawnSync('grep', ['-rlE', 'mara@example|Example Street', folder], { encoding: 'utf8' }).stdout
  t.equal(found2, '', 'and the address of a customer is in no file')
  t.notMatch(readFileSync('/proc/self/environ', 'utf8'), secretKey)

  const wrong = [
    { key: `${secretKey}!` },
    { key: [secretKey] },
    { mail: { host: 'a b', from: 'x', password: secretKey } },
    [secretKey],
  ]

  for (const body of [{}, ...wrong]) t.notMatch(JSON.stringify(await own('PUT', '/store', body)), secretKey)
})
