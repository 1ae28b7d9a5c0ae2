import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { buy, checkOut, getBuyerOrder, getRefundedCents } from '../support/store/buyer.ts'
import { liveKey, startStripe, storeOptions, storeSettings } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const stripe = await startStripe(t)
const store = new TestShop(t, storeOptions(stripe))

/** Sets up the data directory as an upgrade finds it: with the store of an older release, in test mode. */
function createOlderStore(): void {
  const directory = join(store.dataDirectory, 'store')
  mkdirSync(directory, { recursive: true, mode: 0o700 })

  const marks = ['older']
  const settings = { ...storeSettings, currency: 'EUR', isOpen: true, marks }
  const folder = statSync(store.dataDirectory).ino
  const secrets = { key: 'sk_test_older', since: '', account: null, mail: null, marks, folder }
  writeFileSync(join(directory, 'settings.json'), JSON.stringify(settings))
  writeFileSync(join(directory, 'secrets.json'), JSON.stringify(secrets))
}

await store.up('--replicas', '1')
await store.runOrThrow('down')

createOlderStore()
await store.up('--replicas', '1')

t.test('a store that was imported from files takes payments and refunds them', async t => {
  const { page, number } = await buy(store, stripe, (await store.addProduct()).cart)
  assertShape(t, await store.getOrder(number), { state: 'placed', data: { page, payment: /^pi_/ } })
  t.equal((await store.refund(number, { total: 10 })).data.refunded, 10)
  t.equal(getRefundedCents(stripe, page), 1000)
})

t.test('a restricted key is rejected with the permissions that it lacks', async t => {
  stripe.rule = ({ method, path, livemode }) => {
    const isForbidden = path === '/v1/disputes' || (method === 'POST' && path === '/v1/refunds')
    return livemode && isForbidden ? refusal(403, 'This key lacks a permission.') : undefined
  }

  const { error } = await store.request('PUT', '/store', { key: 'rk_live_restricted' })
  assertShape(t, error, { reason: 'INVALID', message: /Disputes: Read.*Refunds: Write/ })
  t.hasStrict(await store.requestOrThrow('GET', '/store'), { state: 'open', isTest: true })

  stripe.rule = null
})

let recountedName = ''

t.test('in test mode, an imported count that equals the stock is saved if the product has sold', async t => {
  const [sold, unsold] = [await store.addProduct({ quantity: 10 }), await store.addProduct({ quantity: 9 })]
  const { number } = await buy(store, stripe, sold.cart)
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
  recountedName = sold.name

  for (const [headings, cells] of [
    ['SKU,Quantity', '9'],
    ['SKU,Price,Quantity', '5,9'],
  ]) {
    writeFileSync(join(store.directory, 'count.csv'), `${headings}\n${sold.name},${cells}\n${unsold.name},${cells}\n`)
    t.match(await store.runOrThrow('products', 'import', 'count.csv', '--counted', '--yes'), /\b1 stock count\)/)
  }
})

t.test('a live key voids the test orders', async t => {
  const { name, cart } = await store.addProduct({ quantity: 3 })
  const [toShip, shipped] = [await buy(store, stripe, cart), await buy(store, stripe, cart)]
  await store.requestOrThrow('PATCH', `/orders/${shipped.number}`, { packed: true })
  const unpaid = await checkOut(store, cart)
  t.equal((await store.getOrder(toShip.number)).payment?.isTest, true)

  t.hasStrict(await store.requestOrThrow('PUT', '/store', { key: liveKey }), { isTest: false, hasTestOrders: false })
  t.strictSame([await store.getStock(name), await store.getStock(recountedName)], [3, 9])
  t.equal(stripe.get(unpaid.page).status, 'expired')
  t.equal((await getBuyerOrder(store, toShip.page)).state, 'ended')
  t.strictSame(await store.requestOrThrow('GET', '/orders?packed=false'), [])
  t.strictSame(await store.requestOrThrow('GET', '/orders?owed=true'), [])
  t.hasStrict(await store.getSales(), { charged: 0, refunded: 0 })

  // Browsers remember the last session, whether it was paid or not.
  for (const { page } of [unpaid, toShip]) await buy(store, stripe, { ...cart, instead: page })
  t.equal((await store.getSales()).charged, 67.8, 'buyers with a cart from the old key can order')

  await store.reconcile()
  t.strictSame(await store.listAlertsExceptMissingBackup(), [])
})
