import type { Product } from '@bazaar/contract'
import tap from 'tap'
import { flushPromises } from '../../../../packages/contract/test/manual-clock.ts'
import type { CacheLimits, ProductCache } from '../../src/products/cache.ts'
import { ownerHeaders, setUpFrontend } from '../fixtures/frontend.ts'
import { bought, buyTux, json, setUpCache, tux } from '../fixtures/product-cache.ts'

const publicTux: Product = { name: 'Tux', title: 'Plush penguin', price: 25.99, quantity: 0, perCustomer: 2 }
const staffTux: Product = { ...publicTux, onShelf: 7, shortage: 1, corrections: 3, counts: 2, sku: 'T-1' }

/** Creates a cache in which staff have looked up Tux at index 10. */
async function setUpStaffCache(limits: Partial<CacheLimits> = {}) {
  const setup = setUpCache(limits)
  const lookup = setup.cache.fetchForStaff('Tux')
  setup.catalog.lastRequest('Tux').respond({ index: 10, data: staffTux })
  await lookup
  return setup
}

tap.test('a lookup by staff is cached, and only staff get its staff-only fields', async t => {
  const { cache, catalog } = await setUpStaffCache()
  t.strictSame([cache.getForStaff('Tux'), cache.get('Tux')], [json(staffTux), json(publicTux)])
  t.strictSame(await cache.getProductForStaff('Tux'), staffTux)
  t.equal(cache.getForStaff('Fox'), undefined)

  t.equal(catalog.requests.length, 1)
  t.hasStrict(cache, { hits: 3, misses: 1, size: 1 })
})

tap.test('a public miss that reuses the state of a lookup by staff has no staff-only fields', async t => {
  const { cache, catalog } = setUpCache({ maxEntries: 0 })
  const staffLookup = cache.fetchForStaff('Tux')
  catalog.lastRequest('Tux').respond({ index: 12, data: staffTux })
  await staffLookup
  t.equal(cache.getForStaff('Tux'), undefined, 'the cache is off')

  const lookup = cache.fetch('Tux')
  catalog.lastRequest('Tux').respond({ index: 11, data: tux(9) })
  t.equal(await lookup, json(publicTux))
})

tap.test("a product that the public has looked up is a miss for staff, since it lacks the staff's fields", async t => {
  const { cache, fill } = setUpCache()
  await fill(10, tux(5))
  t.equal(cache.getForStaff('Tux'), undefined)
})

tap.test('after a change of the product, the next lookup by staff is a miss', async t => {
  const changes: Record<string, (cache: ProductCache) => void> = {
    'an order': cache => cache.applyCommandResult(buyTux, bought(11, 4)),
    'a retried order': cache => cache.applyCommandResult(buyTux, bought(11)),
    'a rejected order': cache => cache.applyCommandResult(buyTux, null),
    'a shipment, which changes nothing public': cache => cache.onChange({ index: 11, ...publicTux }),
    'a deactivation': cache => cache.onChange({ index: 11, name: 'Tux' }),
    'a broken change feed': cache => cache.onFeedDisconnected(),
  }

  for (const [description, change] of Object.entries(changes)) {
    const { cache } = await setUpStaffCache()
    cache.onChange({ index: 11, ...tux(1), name: 'Fox' })
    t.equal(cache.getForStaff('Tux'), json(staffTux), "another product's change doesn't matter")

    change(cache)
    t.equal(cache.getForStaff('Tux'), undefined, description)
  }
})

tap.test('while the change feed is silent, staff get nothing from the cache', async t => {
  const { cache, clock } = await setUpStaffCache({ feedTimeoutMs: 500 })
  await clock.advance(500)
  t.equal(cache.getForStaff('Tux'), undefined)
})

tap.test("a lookup by staff isn't cached if the product changes, or the feed reconnects, meanwhile", async t => {
  const interruptions: ((cache: ProductCache) => void)[] = [
    cache => cache.onChange({ index: 11, ...tux(4) }),
    cache => cache.onFeedConnected({ index: 11 }),
  ]

  for (const interrupt of interruptions) {
    const { cache, catalog } = setUpCache()
    const lookup = cache.fetchForStaff('Tux')
    interrupt(cache)
    catalog.lastRequest('Tux').respond({ index: 10, data: staffTux })

    t.strictSame(await lookup, staffTux)
    t.strictSame([cache.getForStaff('Tux'), cache.get('Tux')], [undefined, undefined])
  }
})

tap.test('staff see what another server has confirmed, even before the change feed reports it', async t => {
  const { cache, catalog } = await setUpStaffCache()
  cache.requireIndex(10)
  t.equal(cache.getForStaff('Tux'), json(staffTux), 'nothing has been logged since')

  cache.requireIndex(11)
  const lookup = cache.getProductForStaff('Tux')
  t.equal(catalog.lastRequest('Tux').index, 11)
  t.equal(cache.get('Tux'), json(publicTux), "the public's lookup is still a hit")

  const shipped = { ...staffTux, onShelf: 6 }
  catalog.lastRequest('Tux').respond({ index: 11, data: shipped })
  t.strictSame(await lookup, shipped)
  t.equal(cache.getForStaff('Tux'), json(shipped))
})

tap.test('in a large shop, the changes of thousands of other products leave a lookup by staff cached', async t => {
  const { cache } = await setUpStaffCache()
  for (let place = 1; place <= 5000; place++) cache.onChange({ index: 10 + place, ...tux(1), name: `P${place}` })
  t.equal(cache.getForStaff('Tux'), json(staffTux))

  cache.onChange({ index: 5011, ...publicTux })
  t.equal(cache.getForStaff('Tux'), undefined, 'its own change still counts')
})

tap.test("an admin tab's first list refreshes the cache instead of emptying it", async t => {
  const { cache, catalog, fill } = await setUpStaffCache()
  await fill(10, { ...tux(1), name: 'Archived' })
  t.equal(cache.getForStaff('Tux'), json(staffTux))

  const shipped = { ...staffTux, onShelf: 6 }
  const list = cache.lists.getStaffProductsJson()
  await flushPromises()
  catalog.lastRequest(null).respondWithList({ index: 12, data: [shipped] })
  await list

  t.strictSame([cache.get('Tux'), cache.getForStaff('Tux')], [json(publicTux), json(shipped)])
  t.equal(cache.get('Archived'), undefined)
})

tap.test('over HTTP, repeated lookups with a token are hits, and the metrics count them', async t => {
  const { get, post, internalApp } = await setUpFrontend(t)
  const lookUp = async (headers = {}) => {
    const response = await get('/products/Tux', headers)
    return [response.headers['cache-status'], response.json().data]
  }

  const [status, staffProduct] = await lookUp(ownerHeaders)
  const { name, price, quantity } = staffProduct
  t.strictSame([status, staffProduct.onShelf], ['bazaar; fwd=miss', quantity])
  t.strictSame(await lookUp(ownerHeaders), ['bazaar; hit', staffProduct])
  t.strictSame(await lookUp(), ['bazaar; hit', { name, price, quantity }])
  t.strictSame((await get('/products?name=Tux', ownerHeaders)).json(), { data: [staffProduct] })
  t.hasStrict((await internalApp.inject('/status')).json().cache, { hits: 3, misses: 1 })

  await post('/orders', { name: 'Tux', quantity: 1 })
  const afterOrder = { ...staffProduct, quantity: quantity - 1, onShelf: quantity - 1 }
  t.strictSame(await lookUp(ownerHeaders), ['bazaar; fwd=miss', afterOrder])
  t.strictSame(await lookUp(ownerHeaders), ['bazaar; hit', afterOrder])
})
