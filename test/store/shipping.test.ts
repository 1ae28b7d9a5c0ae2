import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { buy, checkOut, getBuyerOrder } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Follows a day's orders from the checkout to the carrier, in a shop of real processes with a mock of Stripe.
const stripe = await startStripe(t)
const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store)

const { cart } = await store.addProduct({ quantity: 10 })
const address = { line1: 'Gleisweg 9', line2: null, postal_code: '04229', city: 'Leipzig', state: null, country: 'DE' }
const tracking = { carrier: 'DHL', number: '00340434161094022115' }

const parcel = await buy(store, stripe, cart, { name: 'Zoë Müller', email: 'zoe@example.org', address })
const pickup = await buy(store, stripe, { ...cart, delivery: 'Pickup' }, { name: 'Jo Kim' })
const withdrawn = await buy(store, stripe, cart, { name: 'Al Smith', address })

t.test("the storefront's language wins over the browser's", async t => {
  const body = { ...cart, language: 'de' }
  const { page } = await checkOut(store, body, { 'accept-language': 'en-US' })
  t.hasStrict(stripe.get(page), { locale: 'de', metadata: { language: 'de' } })
})

t.test('a withdrawal holds an order, even against a packer who read it before', async t => {
  const { version = '' } = await store.getOrder(withdrawn.number)
  await store.requestAsBuyer('POST', '/withdrawals', { page: withdrawn.page })

  const response = await store.request(
    'PATCH',
    `/orders/${withdrawn.number}`,
    { packed: true },
    { 'if-match': version },
  )
  t.hasStrict(response, { status: 412, error: { reason: 'CHANGED' } })

  const { skusHash: _, ...counts } = await store.requestOrThrow('GET', '/page/order-counts')
  t.strictSame(counts, { toShip: 2, onHold: 1, unpaid: 0, owed: 0, abandoned: 1, skusWithoutShipping: [] })
  t.equal((await store.requestOrThrow('GET', '/orders?abandoned=false')).length, 3)
})

t.test('the CLI lists the buyers, and exports only the addresses that get a label', async t => {
  await waitFor('the buyers', async () => (await store.requestOrThrow('GET', '/orders?search=smith')).length === 1)

  const queue = await store.runOrThrow('orders', '--to-pack')
  t.match(queue, /Zoë Müller .*\n.*Jo Kim +pickup .*\n.*Al Smith +on hold: withdrawn/)
  t.hasStrict(JSON.parse(await store.runOrThrow('orders', '--search', 'muller', '--json')), [{ number: parcel.number }])

  const file = join(store.directory, 'labels.csv')
  writeFileSync(file, 'an earlier export', { mode: 0o644 })
  const summary = await store.runOrThrow('orders', '--to-pack', '--labels', file)
  t.match(summary, `left out 1 order (on hold: withdrawn): ${withdrawn.number}`)
  t.equal(statSync(file).mode & 0o777, 0o600)

  const labels = readFileSync(file, 'utf8')
  const row = `${parcel.number},Zoë Müller,Gleisweg 9,,Leipzig,,04229,DE,Germany,zoe@example.org,`
  t.strictSame(labels.split('\r\n').slice(1), [row, ''])
  t.equal((await store.run('orders', '--to-pack', '--labels', '-')).stdout, labels)
})

t.test("a carrier's file ships its orders, but not one on hold", async t => {
  const file = join(store.directory, 'tracking.csv')
  writeFileSync(file, `Order ID,Tracking Number\n#${parcel.number},${tracking.number}\n${withdrawn.number},1\n99,2\n`)

  assertShape(t, await store.run('orders', '--tracking', file, '--dry-run'), { stdout: /would update 1 order/ })
  t.equal((await store.getOrder(parcel.number)).packed, false)

  const { status, stdout } = await store.run('orders', '--tracking', file)
  t.equal(status, 1)
  t.match(stdout, /is on hold because the customer withdrew\.\n.*no order #99\.\nupdated 1 order/)
  t.equal((await store.getOrder(withdrawn.number)).packed, false)
})

t.test('staff, integrations and the buyer see the same shipment', async t => {
  const order = await store.getOrder(parcel.number)
  const shipment = { shippedAt: order.shippedAt, tracking: order.tracking }
  assertShape(t, shipment, {
    shippedAt: String,
    tracking: { ...tracking, url: /^https:\/\/www\.dhl\.de\/.*=00340434/ },
  })

  const page = await store.request('GET', '/events?orders&after=0', undefined, { accept: 'application/json' })
  const events: { number: number }[] = page.data
  t.hasStrict(
    events.findLast(({ number }) => number === parcel.number),
    shipment,
  )

  const history: { change?: object }[] = await store.requestOrThrow('GET', `/page/orders/${parcel.number}/history`)
  t.strictSame(history.find(({ change }) => change && 'packed' in change)?.change, { packed: true, tracking })

  const shippingAddress = { name: 'Zoë Müller', ...address }
  t.hasStrict(await getBuyerOrder(store, parcel.page), { ...shipment, shippingAddress, delivery: { isPickup: false } })
  t.hasStrict(await getBuyerOrder(store, pickup.page), {
    shippingAddress: null,
    delivery: { title: 'Pickup', isPickup: true },
  })

  await store.requestOrThrow('DELETE', `/orders/${parcel.number}/address`)
  t.hasStrict(await getBuyerOrder(store, parcel.page), { shippingAddress: null })
})

t.test('a gift goes to its recipient, but the payer is greeted, found and erased by their own name', async t => {
  const { number, page } = await buy(store, stripe, cart, { name: 'Pat Giver', recipient: 'Robin Lucky', address })
  t.hasStrict(await store.getOrder(number), { buyer: { name: 'Robin Lucky' }, payerName: 'Pat Giver' })
  t.equal((await store.getOrder(pickup.number)).payerName, undefined)
  await waitFor('the payer', async () => (await store.requestOrThrow('GET', '/orders?search=giver')).length === 1)

  const { text } = await store.requestOrThrow('GET', `/orders/${number}/emails/confirmation`)
  t.match(text, /Pat Giver,.*Robin Lucky\nGleisweg 9/s)

  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
  await store.requestOrThrow('DELETE', `/orders/${number}/address`)
  t.equal((await store.getOrder(number)).payerName, undefined)

  const withdrawal = { page, items: 'The blue one' }
  await waitFor('a turn', async () => (await store.requestAsBuyer('POST', '/withdrawals', withdrawal)).data ?? null)
  t.hasStrict(await store.getOrder(number), { isErased: true, withdrawnItems: [{ items: 'The blue one' }] })

  await store.requestOrThrow('DELETE', `/orders/${number}/address`)
  t.equal((await store.getOrder(number)).withdrawnItems, undefined)
})

t.test('an order keeps the directions and the tax wording of its checkout', async t => {
  const studio = { title: 'Studio', text: 'Blue door, Fridays', countries: [], price: 0 }
  const market = { title: 'Market', countries: [], price: 0 }
  await store.requestOrThrow('PUT', '/store', { delivery: [studio, market], taxNote: 'custom', taxText: 'Tax free.' })
  const atStudio = await buy(store, stripe, { ...cart, delivery: 'Studio' })
  const atMarket = await buy(store, stripe, { ...cart, delivery: 'Market' })

  const delivery = [
    { ...studio, title: 'Workshop', text: 'Red door' },
    { ...market, text: 'Stall 4' },
  ]
  await store.requestOrThrow('PUT', '/store', { delivery, taxNote: 'included', taxText: '' })

  const terms = { deliveryText: studio.text, taxNote: 'custom', taxText: 'Tax free.', stripeTax: null }
  t.strictSame((await getBuyerOrder(store, atStudio.page)).terms, terms)
  t.strictSame((await getBuyerOrder(store, atMarket.page)).terms, { ...terms, deliveryText: '' })

  const { text } = await store.requestOrThrow('GET', `/orders/${atStudio.number}/emails/confirmation`)
  t.match(text, /Tax free\..*Studio\nBlue door, Fridays/s)

  await store.requestOrThrow('PATCH', `/orders/${atStudio.number}`, { packed: true })
  await store.requestOrThrow('DELETE', `/orders/${atStudio.number}/address`)
  t.strictSame((await getBuyerOrder(store, atStudio.page)).terms, terms, 'after an erasure')
})

t.test('tracking that makes no sense is rejected', async t => {
  const path = `/orders/${pickup.number}`
  t.hasStrict(await store.request('PATCH', path, { tracking }), { error: { reason: 'WRONG_STATE' } })

  for (const body of [
    { packed: false, tracking },
    { refunded: 1, tracking },
    { packed: true, tracking: { carrier: 'DHL', number: '' } },
    { packed: true, tracking: { carrier: 'DHL', number: '3.4E+19' } },
  ]) {
    assertShape(t, await store.request('PATCH', path, body), { status: 400, error: { message: /tracking/ } })
  }
})
