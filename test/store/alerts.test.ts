import { once } from 'node:events'
import { utimesSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { BazaarClient } from '@bazaar/client'
import type { Alert } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { buy, tryCheckout, withdraw } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { bearer, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const dayMs = 86_400_000

const stripe = await startStripe(t)
const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store)

const listAll = async (shop: TestShop, headers = {}): Promise<Alert[]> =>
  (await shop.request('GET', '/alerts', undefined, headers)).data
const listKinds = async (shop: TestShop, headers = {}) => (await listAll(shop, headers)).map(({ kind }) => kind)
const findAlert = async (number: number) => (await listAll(store)).find(({ order }) => order === number)

// A source that takes over a second contributes what it last reported, so the list can lag on a busy machine.
const waitForAlert = (number: number) =>
  waitFor(`the alert for order ${number}`, async () => (await findAlert(number)) ?? null)
const waitForNoAlert = (number: number) =>
  waitFor(`the alert for order ${number} to end`, async () => (await findAlert(number)) === undefined)
const waitForKinds = (shop: TestShop, kinds: string) =>
  waitFor(`the alerts to be "${kinds}"`, async () => (await listKinds(shop)).join() === kinds)

/** Buys a new product for 33.90, ships it, and withdraws. */
async function buyAndWithdraw(): Promise<number> {
  const { number, page } = await buy(store, stripe, (await store.addProduct()).cart)
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
  await withdraw(store, { page })
  return number
}

// This comes first, because only a new visit tests the key.
t.test('an idle store reports a revoked API key to the first person who looks', async t => {
  await store.reconcile()
  stripe.rule = () => refusal(401, 'Expired API Key')
  const alert = await waitFor('the alert', async () => (await listAll(store))[0] ?? null)
  assertShape(t, alert, {
    kind: 'stripe-unreachable',
    cause: 'key-rejected',
    message: /Expired API Key.*Create a new key/,
  })

  stripe.rule = null
  await store.reconcile()
  t.strictSame(await listKinds(store), [], 'a store without orders has nothing to lose yet')
})

t.test('a withdrawal after shipping is listed everywhere with its deadline, until it is refunded', async t => {
  const number = await buyAndWithdraw()
  const alert = await waitForAlert(number)
  t.hasStrict(alert, { kind: 'withdrawal', cause: 'shipped', amount: 33.9 })
  t.equal(Date.parse(alert?.deadline ?? '') - Date.parse(alert?.since ?? ''), 14 * dayMs)

  await waitForKinds(store, 'withdrawal,backup-missing')
  t.match(await store.runOrThrow('status'), `needs attention:\n  withdrawal: ${alert?.message}\n  backup-missing: `)
  t.hasStrict(JSON.parse(await store.runOrThrow('status', '--json')).alerts, [alert, { kind: 'backup-missing' }])

  const metrics = await fetch(`${store.url}/metrics`, { headers: { authorization: `Bearer ${store.adminToken}` } })
  t.match(await metrics.text(), /^bazaar_alerts\{.*kind="withdrawal"\} 1\n.*kind="refund-failed"\} 0$/m)

  const { token } = await store.requestOrThrow('POST', '/tokens', { name: 'counter', may: ['stock'] })
  t.strictSame(await listKinds(store, { authorization: `Bearer ${token}` }), [])
  t.strictSame(await listKinds(store, bearer(await store.addToken('packer'))), ['withdrawal'])

  await store.refund(number, { total: 33.9 })
  await waitForNoAlert(number)
})

t.test('a withdrawal that is settled by a partial refund can be resolved, and reopened', async t => {
  const client = new BazaarClient(store.url, { token: store.adminToken })
  t.teardown(() => client.close())

  const number = await buyAndWithdraw()
  await store.refund(number, { total: 20 })
  await waitFor('the partial refund to show', async () => (await waitForAlert(number)).amount !== 33.9)
  t.hasStrict(await client.listAlerts(), [{ order: number, amount: 13.9 }])

  const [first, second] = await Promise.all([client.resolveWithdrawal(number), client.resolveWithdrawal(number)])
  t.equal(first.payment?.withdrawalResolvedAt, second.payment?.withdrawalResolvedAt)
  await waitForNoAlert(number)

  await client.resolveWithdrawal(number, false)
  t.hasStrict(await waitForAlert(number), { kind: 'withdrawal' })
  await t.rejects(client.resolveWithdrawal(999), { reason: 'ORDER_NOT_FOUND' })
})

t.test("a dispute has Stripe's deadline", async t => {
  const { number, page } = await buy(store, stripe, (await store.addProduct()).cart)
  const dueBy = Math.floor((Date.now() + 7 * dayMs) / 1000)
  stripe.openDispute(page, { dueBy, amount: 1000 })
  await store.reconcile()
  await waitForAlert(number)

  const deadline = new Date(dueBy * 1000).toISOString()
  t.hasStrict((await listAll(store))[0], { kind: 'dispute', order: number, amount: 10, deadline })
  t.hasStrict(await store.request('PUT', `/orders/${number}/withdrawal`, { isResolved: true }), { status: 409 })
})

t.test('without a quorum, the list still has what the server knew', async t => {
  const before = await listKinds(store)
  const { processes } = JSON.parse(await store.runOrThrow('status', '--json'))
  const pids: number[] = processes.flatMap(({ name, pid }: { name: string; pid: number }) =>
    name.startsWith('order') ? [pid] : [],
  )

  for (const pid of pids) process.kill(pid, 'SIGSTOP')
  try {
    t.strictSame(
      (await listKinds(store)).filter(kind => kind !== 'replica-down'),
      before,
    )
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT')
  }
})

t.test('an open shop is warned once it has its own products', async t => {
  const shop = new TestShop(t)
  await shop.up('--replicas', '1', '--trust-proxy', '127.0.0.1', '--orders', 'open')
  await shop.request('POST', '/orders', { name: 'Tux', quantity: 1 })
  t.strictSame(await listKinds(shop), [], 'the sample shop has nothing to lose')

  await shop.request('PUT', '/products/LP', { price: 29, quantity: 5 })
  await waitForKinds(shop, 'open-ordering,backup-missing')

  t.hasStrict(await shop.request('POST', '/backups'), { status: 200 })
  await waitForKinds(shop, 'open-ordering')
  utimesSync(join(shop.dataDirectory, 'last-copy'), new Date(), new Date(Date.now() - 9.5 * dayMs))
  await waitForKinds(shop, 'open-ordering,backup-missing')
  assertShape(t, (await listAll(shop))[1], { kind: 'backup-missing', message: /9 days old/ })

  await shop.runOrThrow('backup', join(shop.directory, 'backup'))
  await waitForKinds(shop, 'open-ordering')
  t.type((await shop.request('GET', '/backups')).data.lastAt, 'string')
})

t.test('a webhook that has stopped is listed until it is removed', async t => {
  const receiver = createServer((_request, response) => response.writeHead(410).end()).listen(0, '127.0.0.1')
  t.teardown(() => receiver.close())
  await once(receiver, 'listening')

  const host = `127.0.0.1:${(receiver.address() as AddressInfo).port}`
  await store.runOrThrow('hooks', 'add', `http://${host}/orders`, '--yes')
  await store.requestOrThrow('POST', '/orders', { name: 'Tux', quantity: 1 })

  const findStuck = async () => (await listAll(store)).find(({ kind }) => kind === 'webhook-stuck') ?? null
  t.hasStrict(await waitFor('the alert', findStuck), { cause: 'stopped', subject: host })

  await store.runOrThrow('hooks', 'remove', `http://${host}/orders`)
  await waitFor('the alert to end', async () => (await findStuck()) === null)
})

t.test('a withdrawal after a resolved one gets its own receipt and alert, even with the same words', async t => {
  for (const items of [undefined, 'The blue one']) {
    const { number, page } = await buy(store, stripe, (await store.addProduct()).cart)
    const send = async () => (await withdraw(store, { page, items })).data.at
    const first = await send()
    await store.requestOrThrow('PUT', `/orders/${number}/withdrawal`, { isResolved: true })
    await waitForNoAlert(number)

    const second = await send()
    t.ok(second > first)
    t.equal(await send(), second, 'a repeat returns the same receipt')
    t.hasStrict(await waitForAlert(number), { kind: 'withdrawal', since: second })
  }
})

t.test(
  'a proxy on this server that lacks --trust-proxy keeps the limit on unpaid carts, and raises an alert',
  async t => {
    const { cart } = await store.addProduct({ quantity: 50 })
    const lines = [{ ...cart.lines[0], quantity: 10 }]
    const reserve = async (addresses: string) =>
      (await tryCheckout(store, { ...cart, lines }, { 'x-forwarded-for': addresses })).status
    const findProxyAlert = async () => (await listAll(store)).find(({ cause }) => cause === 'shared-address') ?? null

    t.strictSame([await reserve('203.0.113.1'), await reserve('203.0.113.2'), await findProxyAlert()], [200, 200, null])
    t.equal(await reserve('198.51.100.9, 203.0.113.1'), 429)
    await waitFor('the alert', findProxyAlert)
  },
)
