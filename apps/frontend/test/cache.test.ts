import { fetchReadIndex, type ReplicaClients } from '@bazaar/client'
import {
  BazaarError,
  type Command,
  type CommandSuccess,
  ConnectionError,
  type OrderRecord,
  type Product,
} from '@bazaar/contract'
import tap from 'tap'
import { FakeClock, flushPromises } from '../../../packages/contract/test/fake-clock.ts'
import type { CacheLimits } from '../src/products/cache.ts'
import { ProductCache } from '../src/products/cache.ts'
import { CatalogPool } from '../src/products/catalog-pool.ts'
import { consumeChangeFeed } from '../src/products/change-feed.ts'
import { FakeCatalog } from './fixtures/fake-catalog.ts'

const tux = (quantity: number): Product => ({ name: 'Tux', price: 25.99, quantity })
const json = (product: Product) => JSON.stringify({ data: product })
const buyTux = { type: 'buy', key: 'k', name: 'Tux', quantity: 1 } as const

/** An order's answer at this index, with what is left of the product, or without: the key is a repeated one. */
const bought = (index: number, stock?: number, name = 'Tux'): CommandSuccess => {
  const order = { number: 1, name, type: 'buy', quantity: 1, price: 25.99 } as const
  return stock === undefined ? { index, order } : { index, order, stock }
}

/** A cache that is open at index 10 and fed from 10 on. */
function fedCache(limits: Partial<CacheLimits> = {}) {
  const clock = new FakeClock()
  const catalog = new FakeCatalog()
  const cache = new ProductCache(new CatalogPool([catalog], clock), clock, limits)
  cache.open(10)
  cache.onFeedConnected({ index: 10 })

  /** Looks the product up, through the cache or the catalog; undefined while the catalog has not answered. */
  const look = (name = 'Tux') => {
    const hit = cache.get(name)
    return hit === undefined ? cache.fetch(name) : Promise.resolve(hit)
  }

  const fill = async (index: number, product: Product) => {
    const answer = look(product.name)
    catalog.lastRequest(product.name).respond({ index, data: product })
    return answer
  }

  return { clock, catalog, cache, look, fill }
}

tap.test('a product is fetched once and then served from the cache', async t => {
  const { cache, catalog, fill } = fedCache()
  t.equal(await fill(10, tux(5)), json(tux(5)))
  t.equal(cache.get('Tux'), json(tux(5)))
  t.equal(catalog.requests.length, 1)
  t.match(cache, { hits: 1, misses: 1, size: 1 })
})

tap.test('a product that does not exist is not kept', async t => {
  const { cache, catalog } = fedCache()
  const answer = cache.fetch('Yeti')
  catalog.lastRequest('Yeti').respond({ index: 10, data: null })
  t.equal(await answer, null)
  t.equal(cache.size, 0)
})

tap.test('the least recently used product gives way', async t => {
  const { cache, fill } = fedCache({ maxEntries: 2 })
  for (const name of ['A', 'B']) await fill(10, { ...tux(1), name })
  cache.get('A')
  await fill(10, { ...tux(1), name: 'C' })
  t.ok(cache.get('A'))
  t.equal(cache.get('B'), undefined)
})

tap.test('with no entries allowed, every look-up goes to the catalog', async t => {
  const { cache, fill } = fedCache({ maxEntries: 0 })
  await fill(10, tux(5))
  cache.applyCommandResult(buyTux, bought(11, 4))
  t.equal(cache.get('Tux'), undefined)
})

tap.test(
  'an order of our own that does not tell the stock drops the product; the next look-up asks for its index',
  async t => {
    const { cache, catalog, fill, look } = fedCache()
    await fill(10, tux(5))
    cache.applyCommandResult(buyTux, bought(11))
    t.equal(cache.get('Tux'), undefined)

    void look()
    t.equal(catalog.lastRequest('Tux').index, 11)
  },
)

tap.test(
  'an order of our own that tells the stock is kept like a look-up, unless something newer is known',
  async t => {
    const { cache, catalog, look } = fedCache()
    cache.applyCommandResult(buyTux, bought(11, 6))
    t.equal(cache.get('Tux'), json(tux(6)))

    cache.onChange({ index: 13, name: 'Tux' })
    t.equal(cache.get('Tux'), undefined)
    cache.applyCommandResult(buyTux, bought(13, 4))
    t.equal(cache.get('Tux'), json(tux(4)))

    cache.onChange({ index: 13, name: 'Tux' })
    t.equal(cache.get('Tux'), json(tux(4)), 'its own change comes late')
    cache.applyCommandResult(buyTux, bought(12, 5))
    t.equal(cache.get('Tux'), json(tux(4)), 'so does the answer to an order before it')

    cache.applyCommandResult({ type: 'stock', key: 'k', name: 'Tux', quantity: 5 }, { index: 14, product: tux(9) })
    t.equal(cache.get('Tux'), json(tux(9)))
    cache.onChange({ index: 15, name: 'Tux' })
    cache.applyCommandResult(buyTux, bought(14, 8))
    t.equal(cache.get('Tux'), undefined, 'somebody else changed it later')

    void look()
    t.equal(catalog.lastRequest('Tux').index, 15)
    catalog.lastRequest('Tux').respond({ index: 15, data: tux(7) })
    await flushPromises()
    cache.onFeedDisconnected()
    cache.applyCommandResult(buyTux, bought(16, 6))
    t.equal(cache.size, 0, 'without a feed nothing is kept')

    cache.onFeedConnected({ index: 20 })
    cache.applyCommandResult(buyTux, bought(19, 3))
    t.equal(cache.size, 0, 'a change between the order and the feed would be missed')
  },
)

tap.test('what a change tells of a product is not asked for again', async t => {
  const { cache, catalog } = fedCache()
  cache.applyCommandResult(buyTux, bought(11, 6))
  cache.onChange({ index: 12, name: 'Tux', title: 'Tux, the penguin', price: 25.99, quantity: 5, perCustomer: 2 })
  t.equal(cache.get('Tux'), json({ name: 'Tux', title: 'Tux, the penguin', price: 25.99, quantity: 5, perCustomer: 2 }))

  cache.onChange({ index: 11, name: 'Tux', price: 25.99, quantity: 6 })
  t.match(cache.get('Tux'), '"quantity":5', 'an older change comes late')
  cache.onChange({ index: 13, name: 'Fox', price: 1, quantity: 1 })
  t.equal(cache.size, 1, 'what nobody has looked up takes no place')

  cache.onChange({ index: 14, name: 'Tux' })
  t.equal(cache.get('Tux'), undefined, 'it went off sale')
  t.equal(catalog.requests.length, 0)
})

tap.test(
  'a look-up waits for the changes of its own product, of every product that was listed, and no others',
  async t => {
    const { cache, catalog, look } = fedCache()
    cache.applyCommandResult(buyTux, bought(20))
    cache.onChange({ index: 30, name: 'Fox' })
    cache.onChange({ index: 40 })

    for (const [name, index] of [
      ['Tux', 20],
      ['Fox', 30],
      ['Yak', 10],
    ] as const) {
      void look(name)
      t.equal(catalog.lastRequest(name).index, index, name)
    }

    const list = cache.getListJson()
    await flushPromises()
    t.equal(catalog.lastRequest(null).index, 40, 'a list is as new as anything heard of')

    catalog.lastRequest(null).respondWithList({ index: 41, data: [tux(1)] })
    await list
    void look('Owl')
    t.equal(catalog.lastRequest('Owl').index, 41)
  },
)

tap.test('more products than are remembered one by one are all looked up as they were last', async t => {
  const { cache, catalog, look } = fedCache()
  for (let at = 1; at <= 5000; at++) cache.onChange({ index: 100 + at, name: `P${at}` })
  void look('P1')
  t.ok((catalog.lastRequest('P1').index ?? 0) > 100 + 4000)

  void look('P5000')
  t.equal(catalog.lastRequest('P5000').index, 5100)
})

tap.test('what makes room for one more product is as new as the newest of those that were remembered', async t => {
  const { cache, catalog, look } = fedCache()
  const list = cache.getListJson()
  await flushPromises()
  for (let at = 1; at <= 4096; at++) cache.onChange({ index: 100 + at, name: `P${at}` })
  cache.applyCommandResult({ ...buyTux, name: 'late' }, bought(50, undefined, 'late'))
  catalog.lastRequest(null).respondWithList({ index: 60, data: [] })
  await list
  void look('P4096')
  t.equal(catalog.lastRequest('P4096').index, 4196, 'also after a list from before')
})

tap.test('a refusal drops the product, too', async t => {
  const { cache, fill } = fedCache()
  await fill(10, tux(5))
  cache.applyCommandResult(buyTux, null)
  t.equal(cache.get('Tux'), undefined)
})

/** The answer to a basket, or to what became of it, with the products that it touched. */
const record = (names: readonly string[]): OrderRecord => ({
  ...{ number: 1, state: 'placed', until: 0, created: 0, key: 'k' },
  lines: names.map(name => ({ name, quantity: 1, price: 25.99, returned: 0 })),
})

const named = (name: string, quantity: number): Product => ({ ...tux(quantity), name })
const basket: Command = { type: 'order', key: 'k', lines: ['Tux', 'Fox'].map(name => ({ name, quantity: 1 })) }
const payment: Command = { type: 'change', key: 'k', number: 1, change: { state: 'placed' } }

tap.test('a basket, and each change of an order, tells what is left of every product that it touched', async t => {
  for (const command of [basket, payment]) {
    const { cache, catalog, fill, look } = fedCache()
    for (const name of ['Tux', 'Fox', 'Yak']) await fill(10, named(name, 5))
    cache.applyCommandResult(command, {
      index: 11,
      record: record(['Tux', 'Fox']),
      products: [tux(4), named('Fox', 3)],
    })
    t.same(
      ['Tux', 'Fox', 'Yak'].map(name => cache.get(name)),
      [tux(4), named('Fox', 3), named('Yak', 5)].map(json),
    )

    cache.applyCommandResult(command, { index: 12, record: record(['Tux', 'Fox']) })
    t.same(
      ['Tux', 'Fox', 'Yak'].map(name => cache.get(name)),
      [undefined, undefined, json(named('Yak', 5))],
      'the answer to a repeated key says only that there was something',
    )

    void look('Fox')
    t.equal(catalog.lastRequest('Fox').index, 12)
    const withoutYak: Command = { ...payment, change: { lines: [{ name: 'Yak', quantity: 0 }] } }
    cache.applyCommandResult(withoutYak, { index: 13, record: record(['Tux']) })
    t.equal(cache.get('Yak'), undefined, 'also of a product that the command took out of the basket')
  }
})

tap.test('a product that went off sale is not shown again', async t => {
  const { cache, catalog, fill, look } = fedCache()
  await fill(10, tux(5))
  cache.applyCommandResult({ type: 'withdraw', key: 'k', name: 'Tux' }, { index: 11, gone: tux(5) })
  t.equal(cache.get('Tux'), undefined)

  const answer = look()
  t.equal(catalog.lastRequest('Tux').index, 11)
  catalog.lastRequest('Tux').respond({ index: 11, data: null })
  t.equal(await answer, null)

  cache.applyCommandResult({ type: 'product', key: 'k', name: 'Tux', price: 1 }, { index: 12, product: tux(5) })
  t.equal(cache.get('Tux'), json(tux(5)), 'until it is put back')
})

tap.test('a refusal drops every product of which it tells', async t => {
  const { cache, fill } = fedCache()
  const names = ['Tux', 'Fox', 'Yak', 'Zoë', 'Owl']
  for (const name of names) await fill(10, named(name, 5))
  const kept = () => names.filter(name => cache.get(name) !== undefined)
  cache.applyCommandResult({ ...buyTux, name: 'Zoe\u0308' }, null, new BazaarError('PRODUCT_NOT_FOUND', 'none'))
  t.same(kept(), ['Tux', 'Fox', 'Yak', 'Owl'], 'however its name was typed')

  cache.applyCommandResult(
    payment,
    null,
    new BazaarError('OUT_OF_STOCK', 'late', undefined, { short: [{ name: 'Yak', stock: 0 }] }),
  )
  t.same(kept(), ['Tux', 'Fox', 'Owl'], 'the request itself named none')

  cache.applyCommandResult(basket, null, new BazaarError('KEY_REUSED', 'used'))
  t.same(kept(), ['Owl'])
  cache.applyCommandResult(
    payment,
    null,
    new BazaarError('PRICE_CHANGED', 'now', undefined, { prices: [{ name: 'Owl', price: 1 }] }),
  )
  t.same(kept(), [])
})

tap.test('a look-up by another spelling is no older than what was shown of the product', async t => {
  const { cache, catalog, look } = fedCache({ maxEntries: 0 })
  const typed = 'Zoe\u0308'
  cache.applyCommandResult(
    { type: 'product', key: 'k', name: typed, price: 1 },
    { index: 20, product: named('Zoë', 0) },
  )

  for (const behind of [null, named('Zoë', 9)]) {
    const answer = look(typed)
    catalog.lastRequest(typed).respond({ index: 15, data: behind })
    await flushPromises()
    t.equal(catalog.lastRequest(typed).index, 20, 'the catalog had not heard of it')

    catalog.lastRequest(typed).respond({ index: 20, data: named('Zoë', 0) })
    t.equal(await answer, json(named('Zoë', 0)))
  }
})

tap.test('a fill that a change overtook is served but not kept (lease)', async t => {
  for (const overtake of ['feed', 'order'] as const) {
    const { cache, catalog, look } = fedCache()
    const answer = look()
    if (overtake === 'feed') cache.onChange({ index: 12, name: 'Tux' })
    else cache.applyCommandResult(buyTux, bought(12))

    catalog.lastRequest('Tux').respond({ index: 11, data: tux(5) })
    t.equal(await answer, json(tux(5)), overtake)
    t.equal(cache.get('Tux'), undefined, overtake)
  }
})

tap.test('a fill that is older than what an order left is served but takes nothing from the cache', async t => {
  const { cache, catalog, look } = fedCache()
  const answer = look()
  cache.applyCommandResult(buyTux, bought(12, 4))
  catalog.lastRequest('Tux').respond({ index: 11, data: tux(5) })
  t.equal(await answer, json(tux(5)), 'it was asked for before the order was answered')
  t.equal(cache.get('Tux'), json(tux(4)))
})

tap.test('a fill that already contains the change that overtook it is kept', async t => {
  const { cache, catalog, look } = fedCache()
  const answer = look()
  cache.onChange({ index: 12, name: 'Tux' })
  catalog.lastRequest('Tux').respond({ index: 12, data: tux(4) })
  await answer
  t.equal(cache.get('Tux'), json(tux(4)))

  cache.onChange({ index: 12, name: 'Tux' })
  t.equal(cache.get('Tux'), json(tux(4)), 'a late change of the same index drops nothing')
})

tap.test('look-ups at the same time share one fetch, unless a change came in between', async t => {
  const { cache, catalog, look } = fedCache()
  const first = [look(), look()]
  t.equal(catalog.requests.length, 1)

  cache.applyCommandResult(buyTux, bought(11))
  const second = [look(), look()]
  t.same(
    catalog.requests.map(({ index }) => index),
    [10, 11],
    'whoever comes after the order needs a newer answer',
  )

  catalog.requests[1]?.respond({ index: 11, data: tux(4) })
  t.same(await Promise.all(second), [json(tux(4)), json(tux(4))])
  catalog.requests[0]?.respond({ index: 10, data: tux(5) })
  t.same(await Promise.all(first), [json(tux(5)), json(tux(5))])
  t.equal(cache.get('Tux'), json(tux(4)), 'the older fill does not replace the newer one')
})

tap.test('an answer that was shown but not kept still forbids older ones', async t => {
  const { cache, catalog, look } = fedCache()
  const first = look()
  cache.applyCommandResult(buyTux, bought(11))
  const second = look()
  catalog.requests[0]?.respond({ index: 13, data: tux(2) })
  t.equal(await first, json(tux(2)))

  catalog.requests[1]?.respond({ index: 11, data: tux(4) })
  await second
  t.equal(cache.get('Tux'), undefined, 'index 13 has been shown, so 11 must not be kept')

  const third = look()
  catalog.lastRequest('Tux').respond({ index: 12, data: tux(3) })
  t.equal(await third, json(tux(2)))
})

tap.test('a miss does not wait for a catalog to hear of an order whose answer told the stock', async t => {
  const { cache, catalog, fill, look } = fedCache({ maxEntries: 1 })

  const missed = () => {
    const answer = look()
    return { answer, catalog: catalog.lastRequest('Tux') }
  }

  const others = () => fill(10, { ...tux(1), name: 'Fox' })
  cache.applyCommandResult(buyTux, bought(12, 6))
  await others()
  const behind = missed()
  t.equal(behind.catalog.index, 10)

  behind.catalog.respond({ index: 11, data: tux(7) })
  t.equal(await behind.answer, json(tux(6)), 'the order is newer than the catalog')
  t.equal(cache.get('Tux'), json(tux(6)), 'and is kept')

  await others()
  const unknown = missed()
  unknown.catalog.respond({ index: 11, data: null })
  t.equal(await unknown.answer, json(tux(6)), 'the catalog has not even heard of the product')

  await others()
  const ahead = missed()
  ahead.catalog.respond({ index: 13, data: tux(5) })
  t.equal(await ahead.answer, json(tux(5)), 'the catalog is newer than the order')

  await others()
  const overtaken = missed()
  cache.onChange({ index: 15, name: 'Tux' })
  overtaken.catalog.respond({ index: 11, data: tux(7) })
  t.equal(await overtaken.answer, json(tux(5)), 'a change meanwhile makes it no older')
  t.equal(cache.get('Tux'), undefined, 'and leaves nothing to keep')
  t.equal(missed().catalog.index, 15, 'only a catalog knows that state')
})

tap.test('a list asks for the seen index, refreshes what is kept, and overtakes what is on its way', async t => {
  const { cache, catalog, fill, look } = fedCache()
  await fill(10, tux(5))
  const fox = look('Fox')
  cache.applyCommandResult({ ...buyTux, name: 'Other' }, bought(12, undefined, 'Other'))

  const list = cache.getListJson()
  await flushPromises()
  t.equal(catalog.lastRequest(null).index, 12)

  catalog.lastRequest(null).respondWithList({ index: 14, data: [tux(3), { ...tux(1), name: 'Fox' }] })
  t.same(JSON.parse(String(await list)), { data: [tux(3), { ...tux(1), name: 'Fox' }] })
  t.equal(cache.get('Tux'), json(tux(3)), 'the kept product is as new as the list')

  catalog.requests[1]?.respond({ index: 11, data: { ...tux(9), name: 'Fox' } })
  await fox
  t.equal(cache.get('Fox'), undefined, 'older than the list: served, not kept')

  cache.onChange({ index: 13, name: 'Tux' })
  t.equal(cache.get('Tux'), json(tux(3)))
  cache.onChange({ index: 15, name: 'Tux' })
  t.equal(cache.get('Tux'), undefined)

  const late = cache.getListJson()
  await flushPromises()
  cache.applyCommandResult(buyTux, bought(17, 2))
  catalog.lastRequest(null).respondWithList({ index: 16, data: [tux(3)] })
  await late
  t.equal(cache.get('Tux'), json(tux(2)), 'an order that is newer than the list stays')
})

tap.test('as long as nothing changes, everybody gets the same bytes of a list', async t => {
  const { cache, catalog } = fedCache()
  const list = cache.getListJson()
  await flushPromises()
  catalog.lastRequest(null).respondWithList({ index: 12, data: [tux(5)] })

  const bytes = await list
  t.equal(await cache.getListJson(), bytes)
  cache.onChange({ index: 13 })
  const next = cache.getListJson()
  await flushPromises()
  t.equal(catalog.lastRequest(null).index, 13)

  catalog.lastRequest(null).respondWithList({ index: 13, data: [tux(4)] })
  t.not(await next, bytes)
})

tap.test('a list is read once for all who wait, and anew for who comes meanwhile', async t => {
  const { cache, catalog } = fedCache()
  const first = [cache.getListJson(), cache.getListJson()]
  await flushPromises()
  cache.applyCommandResult(buyTux, bought(11, 4))

  const later = [cache.getListJson(), cache.getListJson()]
  await flushPromises()
  t.equal(catalog.requests.length, 1)

  catalog.lastRequest(null).respondWithList({ index: 10, data: [tux(5)] })
  t.strictSame((await Promise.all(first)).map(String), Array(2).fill(JSON.stringify({ data: [tux(5)] })))
  await flushPromises()
  t.equal(catalog.lastRequest(null).index, 11, 'whoever ordered sees the order')

  catalog.lastRequest(null).respondWithList({ index: 11, data: [tux(4)] })
  t.strictSame((await Promise.all(later)).map(String), Array(2).fill(JSON.stringify({ data: [tux(4)] })))
  t.equal(catalog.requests.length, 2)
})

tap.test('a page of the list is as new as anything shown, and no later look-up is older', async t => {
  const { cache, catalog, fill, look } = fedCache()
  await fill(10, tux(5))
  await fill(10, named('Fox', 5))
  cache.onChange({ index: 12, name: 'Yak' })

  const page = cache.fetchPage(undefined, 1)
  t.equal(catalog.lastRequest(null).index, 12)
  catalog.lastRequest(null).respondWithList({ index: 13, data: [tux(3)] })
  t.strictSame(await page, { data: [tux(3)], next: null })
  t.strictSame([cache.get('Tux'), cache.get('Fox')], [json(tux(3)), json(named('Fox', 5))])

  cache.onChange({ index: 14, name: 'Tux' })
  void look()
  t.equal(catalog.lastRequest('Tux').index, 14)
})

tap.test('a fill from before the feed began is not kept', async t => {
  const { cache, catalog, look } = fedCache()
  const answer = look()
  cache.onFeedDisconnected()
  cache.onFeedConnected({ index: 20 })
  catalog.lastRequest('Tux').respond({ index: 19, data: tux(5) })
  await answer
  t.equal(cache.get('Tux'), undefined, 'a change at 20 may have been missed')
})

tap.test('while the feed is down or silent, nothing is served from the cache', async t => {
  const { clock, cache, fill } = fedCache({ feedTimeoutMs: 500 })
  await fill(10, tux(5))
  await clock.advance(499)
  t.ok(cache.get('Tux'))

  await clock.advance(1)
  t.equal(cache.get('Tux'), undefined, 'silent')
  t.equal(cache.isFeedConnected, false)

  cache.onChange({ index: 10 })
  t.ok(cache.get('Tux'), 'it was late, but nothing was missed')
  cache.onFeedDisconnected()
  t.equal(cache.size, 0)

  await fill(10, tux(5))
  t.equal(cache.size, 0, 'nothing is kept without a feed')
})

tap.test('the feed of one catalog is followed, and another when it breaks', async t => {
  const clock = new FakeClock()
  const catalogs = [new FakeCatalog(), new FakeCatalog()] as const
  const stopping = new AbortController()
  const heard: unknown[] = []
  const listener = {
    onFeedConnected: (change: unknown) => heard.push(['up', change]),
    onChange: (change: unknown) => heard.push(['feed', change]),
    onFeedDisconnected: () => heard.push(['down']),
  }
  const signal = stopping.signal
  const over = consumeChangeFeed({ catalogs, clock, listeners: [listener], feedTimeoutMs: 500, signal })
  await flushPromises()
  catalogs[0].push({ index: 4 }, { index: 5, name: 'Tux' })
  await flushPromises()
  catalogs[0].disconnectFeed()
  await clock.advance(100)
  t.equal(catalogs[1].hasSubscriber, true)

  catalogs[1].disconnectFeed(new BazaarError('OVERLOADED', 'too many subscribe already'))
  await clock.advance(100)
  t.equal(catalogs[0].hasSubscriber, true)

  catalogs[0].disconnectFeed()
  await clock.advance(100)
  t.equal(catalogs[1].hasSubscriber, true)

  catalogs[1].push({ index: 7 })
  await flushPromises()
  stopping.abort()
  await over
  t.same(heard, [
    ['up', { index: 4 }],
    ['feed', { index: 5, name: 'Tux' }],
    ['down'],
    ['down'],
    ['down'],
    ['up', { index: 7 }],
    ['down'],
  ])
})

tap.test('a restarted front-end looks nothing up before it knows what was acknowledged', async t => {
  const clock = new FakeClock()
  const catalog = new FakeCatalog()
  const cache = new ProductCache(new CatalogPool([catalog], clock, { lookupDeadlineMs: 1000 }), clock)
  const answer = cache.fetch('Tux')
  cache.applyCommandResult(buyTux, bought(31))
  await clock.advance(100)
  t.equal(catalog.requests.length, 0)

  cache.open(30)
  await clock.advance(100)
  t.equal(catalog.lastRequest('Tux').index, 31, 'an order that passed through before counts as well')

  catalog.lastRequest('Tux').respond({ index: 31, data: tux(5) })
  await answer
  const again = new ProductCache(new CatalogPool([catalog], clock), clock)
  again.open(30)

  const list = again.getListJson()
  await flushPromises()
  t.equal(catalog.lastRequest(null).index, 30, 'a list is no older')

  catalog.lastRequest(null).respondWithList({ index: 30, data: [] })
  await list
  const never = new ProductCache(new CatalogPool([catalog], clock, { lookupDeadlineMs: 1000 }), clock)
  const refused = t.rejects(never.getListJson(), { name: 'BazaarError', reason: 'NO_QUORUM' })
  await clock.advance(1100)
  await refused
})

tap.test('a look-up asks the next catalog when one fails, until its deadline', async t => {
  const clock = new FakeClock()
  const catalogs = [new FakeCatalog(), new FakeCatalog()] as const
  const cache = new ProductCache(new CatalogPool(catalogs, clock, { lookupDeadlineMs: 1000 }), clock)
  cache.open(1)

  const answer = cache.fetch('Tux')
  catalogs[0].lastRequest('Tux').fail(new ConnectionError('killed'))
  await flushPromises()
  catalogs[1].lastRequest('Tux').respond({ index: 1, data: tux(5) })
  t.equal(await answer, json(tux(5)))

  void cache.fetch('Fox')
  t.equal(catalogs[1].requests.length, 2, 'the one that answered is asked first')

  const refused = t.rejects(cache.fetch('Whale'), {
    name: 'BazaarError',
    reason: 'NO_QUORUM',
    message: /no catalog answered within 1 s/,
  })

  for (let passed = 0; passed < 1100; passed += 5) {
    await clock.advance(5)
    for (const { requests } of catalogs) requests.at(-1)?.fail(new ConnectionError('killed'))
  }

  await refused
})

tap.test('each catalog is asked once without a pause, and one that fails late is not what others go by', async t => {
  const clock = new FakeClock()
  const catalogs = [new FakeCatalog(), new FakeCatalog(), new FakeCatalog()] as const
  const cache = new ProductCache(new CatalogPool(catalogs, clock), clock)
  cache.open(1)

  const fail = async (at: 0 | 1 | 2, name: string) => {
    catalogs[at].requests.find(asked => asked.name === name)?.fail(new ConnectionError('killed'))
    await flushPromises()
  }

  const late = cache.fetch('Late')
  const owl = cache.fetch('Owl')
  await fail(0, 'Owl')
  await fail(1, 'Owl')
  catalogs[2].lastRequest('Owl').respond({ index: 1, data: null })
  await owl
  await fail(0, 'Late')
  catalogs[2].lastRequest('Late').respond({ index: 1, data: null })
  await late
  void cache.fetch('Fox')
  for (const at of [2, 0, 1] as const) await fail(at, 'Fox')
  t.equal(catalogs[2].requests.length, 3, 'not at once again')

  await clock.advance(100)
  t.equal(catalogs[2].requests.length, 4)
})

tap.test('a bounded number of look-ups waits for a catalog', async t => {
  const { cache, catalog } = fedCache({ maxPendingFetches: 2 })
  const answers = ['A', 'B'].map(name => cache.fetch(name))
  await t.rejects(cache.fetch('C'), { name: 'BazaarError', reason: 'OVERLOADED' })
  await t.rejects(cache.getListJson(), { name: 'BazaarError', reason: 'OVERLOADED' })

  for (const { respond } of catalog.requests) respond({ index: 10, data: null })
  await Promise.all(answers)
  const fetched = cache.fetch('C')
  catalog.lastRequest('C').fail(new BazaarError('INVALID', 'what a catalog answers for good is passed on'))
  await t.rejects(fetched, { name: 'BazaarError', reason: 'INVALID' })
})

tap.test('the index at the start is one that a majority confirms', async t => {
  const clock = new FakeClock()
  const states = {
    'order-1': { role: 'follower', leader: 'order-2', term: 3, lastIndex: 8, commitIndex: 8 },
    'order-2': { role: 'leader', leader: 'order-2', term: 3, lastIndex: 9, commitIndex: 8 },
    'order-3': { role: 'follower', leader: null as string | null, term: 4, lastIndex: 12, commitIndex: 8 },
  }
  const replicas = new Map(
    Object.entries(states).map(([name, state]) => [name, { status: async () => ({ name, ...state }) }]),
  ) as unknown as ReplicaClients<'status'>
  let index: number | null = null
  const asked = fetchReadIndex(replicas, clock, new AbortController().signal).then(confirmed => {
    index = confirmed
  })
  await clock.advance(50)
  t.equal(index, null, 'the leader has not committed the log that it had')

  states['order-2'].term = 2
  states['order-2'].commitIndex = 9
  await clock.advance(50)
  t.equal(index, null, 'no majority follows the leader in its term')

  Object.assign(states['order-3'], { role: 'leader', leader: 'order-3', term: 4, commitIndex: 11 })
  Object.assign(states['order-1'], { leader: 'order-3', term: 4 })
  await clock.advance(50)
  t.equal(index, null, 'a deposed leader does not count, the new one has not committed yet')

  Object.assign(states['order-3'], { lastIndex: 13, commitIndex: 12 })
  await clock.advance(50)
  await asked
  t.equal(index, 12)
})
