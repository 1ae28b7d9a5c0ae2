import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { buy, checkOut, getBuyerOrder, getRefundedCents, tryCheckout, withdraw } from '../support/store/buyer.ts'
import { liveKey, openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const stripe = await startStripe(t)
const options = storeOptions(stripe)
const [original, unrelated] = [new TestShop(t, options), new TestShop(t, options)]
const restored = new TestShop(t, { environment: options.environment })
await Promise.all([original.up(), unrelated.up()])
await Promise.all([openStore(original), openStore(unrelated)])

const record = await original.addProduct({ quantity: 5 })
const poster = await original.addProduct({ quantity: 0 })
await original.requestOrThrow('PUT', `/products/${record.name}/text`, { text: 'Numbered' })
const unpaidInBackup = await checkOut(original, record.cart)

const inPerson = await original.requestOrThrow('POST', '/orders', (await original.addProduct()).cart)
await original.requestOrThrow('PATCH', `/orders/${inPerson.number}`, { refunded: 5, refundMethod: 'cash' })

const backupPath = join(original.directory, 'shop.backup')
await original.runOrThrow('backup', backupPath)

// The backup has none of what follows.
await original.requestOrThrow('PUT', `/products/${record.name}`, { price: 20, title: 'Second pressing' })
await original.requestOrThrow('POST', `/products/${poster.name}/stock`, { quantity: 1 })
const lost = await buy(original, stripe, record.cart)
const lostWithoutStock = await buy(original, stripe, poster.cart)
const orphaned = await checkOut(original, record.cart)

t.test("two shops on one Stripe account leave each other's payments alone", async t => {
  const theirs = await buy(unrelated, stripe, (await unrelated.addProduct()).cart)
  t.equal(theirs.number, unpaidInBackup.number, 'both shops use the same order numbers')

  t.hasStrict(await original.reconcile(), { checked: 2, rebuilt: 0 })
  t.equal((await original.getOrder(theirs.number)).state, 'held')
  t.equal((await original.requestAsBuyer('GET', `/checkout/${theirs.page}`)).error.reason, 'ORDER_NOT_FOUND')
  t.equal(getRefundedCents(stripe, theirs.page), 0)
})

t.test('a restored shop neither sells nor writes to Stripe until its owner confirms it', async t => {
  await Promise.all([original.run('down'), unrelated.run('down'), restored.runOrThrow('restore', backupPath)])
  const requestCount = stripe.requests.length

  // Whoever starts the copy may give it other options than the original had.
  await restored.up('--currency', 'JPY')
  const { data: view } = await restored.requestAsBuyer('GET', '/store')
  t.hasStrict(view, { name: 'Night Trains', state: 'closed', currency: 'EUR' })
  t.match((await restored.request('PUT', '/store', { currency: 'USD' })).error.message, 'currency must stay EUR')
  t.equal((await restored.requestAsBuyer('POST', '/orders', { name: record.name, quantity: 1 })).status, 401)

  const products: { name: string; text?: string }[] = await restored.requestOrThrow('GET', '/store/products')
  t.equal(products.find(({ name }) => name === record.name)?.text, 'Numbered')
  t.hasStrict(await restored.getOrder(inPerson.number), { refundsByMethod: { cash: 5 } })

  t.hasStrict(await restored.requestOrThrow('PUT', '/store', { key: liveKey }), { state: 'closed', isCopy: true })
  t.hasStrict(await restored.listAlertsExceptMissingBackup(), [{ kind: 'paused' }])
  t.equal((await tryCheckout(restored, record.cart)).error.reason, 'STORE_CLOSED')
  t.equal((await restored.request('POST', '/store/reconcile', {})).error.reason, 'STORE_CLOSED')

  await restored.requestOrThrow('PATCH', `/orders/${unpaidInBackup.number}`, { state: 'cancelled' })
  stripe.pay(unpaidInBackup.page)
  t.equal((await getBuyerOrder(restored, unpaidInBackup.page)).state, 'ended')
  t.equal((await restored.refund(unpaidInBackup.number, { total: 1 })).error.reason, 'STORE_CLOSED')

  t.notOk(stripe.requests.slice(requestCount).some(({ method }) => method === 'POST'))
})

t.test('once confirmed, it rebuilds the paid orders that it lost, and expires orphaned sessions', async t => {
  t.hasStrict(await restored.requestOrThrow('PUT', '/store', { oldIsGone: true }), { isCopy: false, state: 'open' })
  await restored.reconcile()
  t.equal(stripe.get(orphaned.page).status, 'expired')

  const { number } = await getBuyerOrder(restored, lost.page)
  const expected = { state: 'placed', reference: String(lost.number), lines: [{ price: 20 }], total: 24.9 }
  t.hasStrict(await restored.getOrder(number), expected)
  t.equal(await restored.getStock(record.name), 4)

  const alert = (await restored.listAlertsExceptMissingBackup()).find(({ order }) => order === number)
  assertShape(t, alert, { kind: 'payment-mismatch', message: /may already have shipped.*1 × Second pressing$/ })
  await restored.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })

  await restored.waitForOrder(unpaidInBackup.number, 'to be refunded', ({ refunded }) => refunded === 33.9)
  t.equal(getRefundedCents(stripe, unpaidInBackup.page), 3390, 'a payment for a canceled order goes back')
})

t.test('a lost order without stock has an alert until the seller restocks, and is never refunded', async t => {
  const message = new RegExp(`order ${lostWithoutStock.number}, which was lost and can't be rebuilt`)
  const listAlerts = async () =>
    (await restored.listAlertsExceptMissingBackup()).filter(({ cause }) => cause !== 'late-payment')
  assertShape(t, await listAlerts(), [{ kind: 'payment-mismatch', message }])

  await restored.requestOrThrow('POST', `/products/${poster.name}/stock`, { quantity: 1 })
  t.equal((await tryCheckout(restored, poster.cart)).error.reason, 'PAYMENT_DOWN', 'nobody else gets that unit')
  t.equal((await restored.reconcile()).rebuilt, 1)
  t.equal((await restored.reconcile()).rebuilt, 0)
  t.equal(getRefundedCents(stripe, lostWithoutStock.page), 0)

  const { number } = await getBuyerOrder(restored, lostWithoutStock.page)
  await restored.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
  t.strictSame(await listAlerts(), [])
})

t.test("a rebuilt order's original number still leads to it", async t => {
  const { number, originalNumber } = await getBuyerOrder(restored, lost.page)
  t.equal(originalNumber, lost.number)
  t.not(number, lost.number)

  for (const { number } of [lost, orphaned]) {
    await restored.requestOrThrow('POST', '/orders', {
      lines: [{ name: record.name, quantity: 1 }],
      reference: String(number),
    })
  }
  t.equal(
    (await restored.request('GET', `/orders/${orphaned.number}`)).status,
    404,
    "a client's reference doesn't count",
  )
  t.equal((await restored.requestAsBuyer('GET', `/orders/${lost.number}`)).status, 401)

  await restored.requestOrThrow('PUT', `/orders/${lost.number}/note`, { text: 'Gift' })
  t.hasStrict(await restored.getOrder(lost.number), { number, note: 'Gift' })
  t.hasStrict(await restored.requestOrThrow('POST', `/orders/${lost.number}/refund`, { total: 1 }), { number })

  const found = await restored.requestOrThrow('GET', `/orders?search=%23${lost.number}`)
  assertShape(t, found, { length: 1, 0: { number } })

  const trackingPath = join(restored.directory, 'tracking.csv')
  await writeFile(trackingPath, `Order number,Tracking number\n${lost.number},00340434161094042557\n`)
  await restored.runOrThrow('orders', '--tracking', trackingPath)
  t.hasStrict(await restored.getOrder(number), { tracking: { number: '00340434161094042557' } })

  const { email } = await restored.requestOrThrow('GET', `/orders/${lost.number}/address`)
  t.hasStrict(await withdraw(restored, { number: lost.number, email: 'other@example.org' }), { status: 404 })
  t.hasStrict(await withdraw(restored, { number: lost.number, email }), { data: { number } })
})
