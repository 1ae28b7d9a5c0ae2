import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import t from 'tap'
import { ImageCache } from '../../../../src/features/online-store/images/image-cache.ts'
import { StockPolls } from '../../../../src/features/online-store/listings/stock-polls.ts'
import { TextPackBuilder, TextPacks } from '../../../../src/features/online-store/listings/text-packs.ts'
import { PageCache } from '../../../../src/features/online-store/storefront/page-cache.ts'
import { renderSitemap } from '../../../../src/features/online-store/storefront/sitemap.ts'
import { makeStorefrontSources } from '../../../fixtures/storefront.ts'

function setUpCache() {
  const sources = makeStorefrontSources([])
  const state = { timeMs: 0, renderCount: 0 }
  const cache = new PageCache(sources, () => state.timeMs)
  const get = (key = 'page', text = '') =>
    cache.get(key, async () => ({ status: 200, text: `${++state.renderCount}${text}`, policy: '' }))

  return { sources, state, cache, get }
}

t.test('a flash sale renders a page once a second, however many buyers ask', async t => {
  const { sources, state, get } = setUpCache()

  for (; state.timeMs < 3000; state.timeMs += 100) {
    sources.listings.version++
    await Promise.all(Array.from({ length: 200 }, () => get()))
  }
  t.equal(state.renderCount, 3)

  await get()
  state.timeMs += 60_000
  await get()
  t.equal(state.renderCount, 4, 'the last sale shows, and an unchanged page stays')
})

t.test("the seller's changes show at once, even during a render", async t => {
  const { sources, get } = setUpCache()

  const outdated = get()
  sources.listings.contentVersion++
  t.not((await get()).etag, (await outdated).etag)

  const before = await get()
  sources.store.settings = { ...sources.store.settings }
  t.not((await get()).etag, before.etag)
})

t.test("a failed render isn't kept", async t => {
  const { cache, get } = setUpCache()

  await t.rejects(async () => cache.get('page', () => Promise.reject(new Error('no quorum'))))
  t.equal((await get()).status, 200)
})

t.test("many hosts don't grow the cache or push out a popular page", async t => {
  const { cache, get } = setUpCache()
  const popular = await get()

  for (let index = 0; index < 100; index++) {
    await get(`host-${index}`, 'x'.repeat(200_000))
    await get()
  }

  t.ok(cache.sizeBytes <= 12 * 1024 * 1024)
  t.equal(await get(), popular)
})

t.test('a redirect counts with what it takes in memory, and keeps no larger buffer alive', async t => {
  const { cache, get } = setUpCache()

  await cache.get('old', async () => ({ status: 302, location: 'x'.repeat(1000), text: '', policy: '' }))
  t.ok(cache.sizeBytes > 4000)

  for (const body of Object.values((await get()).bodies)) t.equal(body.buffer.byteLength, body.length)
})

t.test('closing the store, switching its mode and replacing its logo each show at once', async t => {
  const { sources, state, get } = setUpCache()
  const changes = [
    [sources.store, { state: 'closed' }],
    [sources.store, { isTest: !sources.store.isTest }],
    [sources.brandImages, { describe: () => ({ url: '/new-logo' }) }],
  ] as const

  await get()
  for (const [source, change] of changes) {
    Object.assign(source, change)
    await get()
  }
  t.equal(state.renderCount, 4)
})

const emptyQuery = { listingIds: [], names: [], variantsOf: undefined }

t.test("a stock poll is cached until the stock or the store's state changes", async t => {
  let available = 5
  const listings = { version: 1, readStock: () => ({ available }) as never }
  const polls = new StockPolls(listings)
  const first = polls.get('/a', emptyQuery, { state: 'open' })
  t.equal(polls.get('/a', emptyQuery, { state: 'open' }), first)

  available--
  listings.version++
  t.not(polls.get('/a', emptyQuery, { state: 'open' }).etag, first.etag)
  t.strictSame(JSON.parse(polls.get('/a', emptyQuery, { state: 'closed' }).json).data, {
    state: 'closed',
    available: 4,
  })

  const [may, june] = ['2099-05-01', '2099-06-01'].map(opens => polls.get('/a', emptyQuery, { state: 'soon', opens }))
  t.not(may.etag, june.etag)
})

t.test("an image is read once, a failed or empty read isn't kept, and waiting reads are limited", async t => {
  const cache = new ImageCache()
  await t.rejects(
    cache.get('a', () => Promise.reject(new Error('no quorum'))),
    /no quorum/,
  )
  t.equal(await cache.get('a', async () => null), null)

  let readCount = 0
  const read = async () => Buffer.from(String(++readCount))
  await Promise.all([cache.get('a', read), cache.get('a', read)])
  t.equal(String(await cache.get('a', read)), '1')
  t.equal(readCount, 1)

  const waiting = Array.from({ length: 1000 }, (_, index) => cache.get(String(index), read))
  await t.rejects(cache.get('b', read), { reason: 'OVERLOADED' })
  await Promise.all(waiting)
})

t.test('a slow render of older content is never served as current, and each page has its own', async t => {
  const { sources, cache, get } = setUpCache()
  const slow = Promise.withResolvers<{ status: number; text: string; policy: string }>()
  const outdated = cache.get('page', () => slow.promise)
  sources.listings.contentVersion++
  const [page, other] = await Promise.all([get(), get('other')])
  t.not(page.etag, other.etag)

  slow.resolve({ status: 200, text: 'old', policy: '' })
  await outdated
  const { identity, gzip, br } = (await get()).bodies
  t.not(String(identity), 'old')
  t.strictSame([gunzipSync(gzip), brotliDecompressSync(br)].map(String), [String(identity), String(identity)])
})

t.test('images are kept by version, up to 16 MiB', async t => {
  const cache = new ImageCache()
  const bytes = Buffer.alloc(8 * 1024 * 1024)
  const reads: string[] = []
  for (const version of 'abacab') {
    await cache.get(version, async () => {
      reads.push(version)
      return bytes
    })
  }

  t.equal(reads.join(''), 'abcb')
})

t.test('stock polls are kept by URL, up to 2 MiB', async t => {
  // Two of these fit, with a KiB each for the response and the overhead.
  const urlLength = 1023 * 1024
  const reads: string[] = []
  const polls = new StockPolls({ version: 1, readStock: ({ names }) => void reads.push(...names) })
  for (const name of 'abacab') polls.get(name.repeat(urlLength), { ...emptyQuery, names: [name] }, { state: 'open' })

  t.equal(reads.join(''), 'abcb')
})

t.test('packs of long texts are kept, up to 12 MiB', async t => {
  const bytes = Buffer.alloc(6 * 1024 * 1024, ' ')
  bytes.write(JSON.stringify([['shirt', { description: 'Soft' }]]))
  const reads: string[] = []
  const packs = new TextPacks({
    async readBody(path) {
      reads.push(path.at(-1))
      return { bytes }
    },
  })
  for (const packId of 'abacab') await packs.read(packId, 'shirt')

  t.equal(reads.join(''), 'abcb')
})

t.test('a pack of long texts is closed once it has 128 KiB', async t => {
  const overheadBytes = JSON.stringify(['a', { description: '' }]).length
  const countPacks = (firstBytes: number) => {
    const builder = new TextPackBuilder()
    const first = builder.add('a', { description: 'x'.repeat(firstBytes - overheadBytes) })
    return builder.toWrites(new Set([first, builder.add('b', { description: 'Soft' })])).length
  }

  t.equal(countPacks(128 * 1024 - 1), 1)
  t.equal(countPacks(128 * 1024), 2)
})

t.test('a sitemap ends after 50,000 URLs', async t => {
  const listings = Array.from({ length: 50_000 }, (_, index) => ({ link: `p/${index + 1}` }))
  const sources = { store: { settings: { pages: [] } }, listings: { categories: [], all: () => listings } }
  const urls = renderSitemap(sources, 'https://shop.example/north/').match(/(?<=<loc>)[^<]+/g)

  t.strictSame(
    [urls.length, urls[0], urls.at(-1)],
    [50_000, 'https://shop.example/north/', 'https://shop.example/north/p/49999'],
  )
})
