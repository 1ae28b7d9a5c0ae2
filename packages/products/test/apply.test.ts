import { formatRetryAdvice } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { hashImageUrl } from '../src/apply/image-sources.ts'
import { applyImport, type ImportRequest, type ImportTarget, listImageHosts } from '../src/apply/index.ts'
import type { PlannedListing } from '../src/index.ts'

const emptyPlan = { changes: [], counts: [], gone: [], listings: [] }
const options = { shopListings: [], shouldDownloadImages: true }

const planListing = (id: string, ...urls: string[]): PlannedListing => ({
  id,
  isNew: true,
  title: `Title of ${id}`,
  options: [],
  variants: [{ name: `SKU-${id}`, values: [] }],
  images: urls.map(url => ({ url })),
})

/** A shop that accepts everything, unless `respond` returns something else. An image's ID is `id of URL`. */
function createTarget(respond: (request: ImportRequest) => object | undefined = () => undefined) {
  const requests: ImportRequest[] = []
  const downloads: string[] = []
  const target: ImportTarget = {
    maxConcurrentRequests: 2,
    hasImage: async () => false,
    async storeImage(url) {
      downloads.push(url)
      return url.includes('broken') ? { problem: 'not found' } : { id: `id of ${url}` }
    },
    async send(request) {
      requests.push(request)
      const { listings = [] } = (request.body ?? {}) as { listings?: unknown[] }
      const data = request.method === 'GET' ? { version: 7, images: [], variants: [] } : listings.map(() => ({}))
      return (respond(request) ?? { data }) as never
    },
  }

  return { target, requests, downloads }
}

t.test('nothing is downloaded without consent', async t => {
  const { target, downloads } = createTarget()
  const plan = { ...emptyPlan, listings: [planListing('a', 'front')] }
  await applyImport(plan, target, { ...options, shouldDownloadImages: false })
  t.strictSame(downloads, [])
})

t.test("an import stops with the shop's own error if its edits can't be remembered, except on 3.0", async t => {
  const plan = { ...emptyPlan, changes: [{ name: 'Mug', price: 1 }] }
  const error = { code: 409, message: 'changed' }
  const { target, requests } = createTarget(({ path }) => (path === '/page/edited-cells' ? { error } : undefined))
  const apply = () => applyImport(plan, target, { ...options, editedCells: ['aaaaaaaa1'] })

  t.equal(await apply().catch(thrown => thrown), error)
  t.strictSame(requests.splice(0), [
    { method: 'POST', path: '/page/edited-cells', body: { editedCells: ['aaaaaaaa1'] } },
  ])

  error.code = 404
  await apply()
  t.equal(requests.at(-1)?.path, '/products')
})

t.test('each URL is downloaded once, and only a few at a time', async t => {
  const { target, downloads } = createTarget()
  const { storeImage } = target
  let active = 0
  let peak = 0
  target.storeImage = async url => {
    peak = Math.max(peak, ++active)
    await new Promise(setImmediate)
    active--
    return storeImage(url)
  }

  const listings = Array.from({ length: 20 }, (_, index) => planListing(`p${index}`, 'size-chart', `photo-${index}`))
  t.hasStrict(await applyImport({ ...emptyPlan, listings }, target, options), { imageCount: 21 })
  t.equal(downloads.length, 21)
  t.equal(peak, 3)
})

t.test('stopping keeps the images that have arrived', async t => {
  const { target, requests } = createTarget()
  const stop = new AbortController()
  await applyImport({ ...emptyPlan, listings: [planListing('a', 'front', 'back')] }, target, {
    ...options,
    signal: stop.signal,
    onProgress: ({ step, done }) => step === 'images' && done === 1 && stop.abort(),
  })
  t.strictSame((requests.at(-1) as { body: { images: string[] } }).body.images, ['id of front'])
})

t.test('old images stay if a replacement fails, even after a concurrent edit', async t => {
  let version = 0
  const { target, requests } = createTarget(({ method, ifMatch }) => {
    if (method === 'GET') return { data: { version: ++version, images: [{ id: `old-${version}` }], variants: [] } }
    return ifMatch === '1' ? { error: { code: 412, message: 'changed' } } : undefined
  })

  const result = await applyImport({ ...emptyPlan, listings: [planListing('a', 'front', 'broken')] }, target, options)
  assertShape(t, requests.at(-1), { ifMatch: '2', body: { images: ['id of front', 'old-2'] } })
  t.strictSame(result, {
    rejections: [],
    shortages: new Map(),
    imageCount: 1,
    imageFailures: [{ url: 'broken', title: 'Title of a', problem: 'not found' }],
  })
})

t.test("a draft's SKUs are never for sale without their draft", async t => {
  const changes = [{ name: 'SKU-a', price: 2.5 }]
  const plan = { ...emptyPlan, changes, listings: [{ ...planListing('a'), isDraft: true }] }
  const accepting = createTarget()
  await applyImport(plan, accepting.target, options)
  t.strictSame(
    accepting.requests.map(({ path }) => path),
    ['/listings', '/products'],
  )

  const rejecting = createTarget(() => ({ error: { code: 409, message: 'full' } }))
  const { rejections } = await applyImport(plan, rejecting.target, options)
  t.equal(rejecting.requests.length, 1)
  t.equal(rejections.length, 2)
})

t.test('a new variant joins a draft or an unlaunched listing before its product is created', async t => {
  const planned = { ...planListing('a'), variants: ['old', 'new'].map(name => ({ name, values: [name] })) }
  const plan = { ...emptyPlan, changes: [{ name: 'new', price: 2.5 }], listings: [planned] }

  for (const status of [{ isDraft: true }, { opens: '2099-12-24T17:00:00.000Z' }]) {
    // With another ID, the old variant is split off, and takes its status along.
    for (const id of ['a', 'b']) {
      const { target, requests } = createTarget()
      const shopListings = [{ id, images: [], variants: [{ name: 'old', values: [] }], ...status }] as never
      await applyImport(plan, target, { ...options, shopListings })
      t.equal(requests[0]?.path, '/listings')
    }
  }
})

t.test('batches fit in a request, and one invalid listing rejects no other', async t => {
  const { target, requests } = createTarget(({ body }) =>
    JSON.stringify(body).includes('"p7"') ? { error: { code: 400, message: 'invalid' } } : undefined,
  )
  const description = '€'.repeat(20_000)
  const listings = Array.from({ length: 40 }, (_, index) => ({ ...planListing(`p${index}`), description }))

  const { rejections } = await applyImport({ ...emptyPlan, listings }, target, options)
  t.strictSame(rejections, ['"Title of p7": invalid'])
  t.ok(requests.every(({ body }) => Buffer.byteLength(JSON.stringify(body)) < 2 ** 20))
})

t.test('the host with the most images is named first', async t => {
  const urls = ['https://a.example/1', 'https://user:secret@b.example/1', 'https://b.example/2', 'photo.jpg']
  t.strictSame(listImageHosts(urls), ['b.example', 'a.example'])
})

t.test('a launch time is saved before its SKUs, and counts and removals come last and report rejections', async t => {
  const { target, requests } = createTarget(({ method }) =>
    method === 'DELETE' ? { error: { code: 409, message: 'still ordered' } } : undefined,
  )
  const plan = {
    changes: [{ name: 'SKU-soon', price: 2.5 }],
    counts: [{ name: 'a/b', counted: 4, seen: 7 }],
    gone: ['c?'],
    listings: [planListing('now'), { ...planListing('soon'), opens: '2030-01-01T00:00:00.000Z' }],
  }

  t.strictSame((await applyImport(plan, target, options)).rejections, ['still ordered'])
  t.equal(JSON.stringify(requests).match(/"id":/g)?.length, 2, 'each listing is saved once')
  t.hasStrict(requests, [
    { path: '/listings', body: { listings: [{ id: 'soon' }] } },
    { path: '/products', body: plan.changes },
    { path: '/listings', body: { listings: [{ id: 'now' }] } },
    { method: 'POST', path: '/products/a%2Fb/stock', body: { counted: 4, seen: 7 } },
    { method: 'DELETE', path: '/products/c%3F' },
  ])
})

t.test('a listing keeps its images until their replacements arrive, and a rejected one downloads none', async t => {
  const plan = { ...emptyPlan, listings: [planListing('a', 'front')] }
  const shopListings = [{ id: 'a', images: [{ id: 'old' }], variants: [] }] as never
  const { target, requests, downloads } = createTarget(() => ({ error: { code: 409, message: 'full' } }))

  await applyImport(plan, target, { ...options, shopListings })
  t.hasStrict(requests[0].body, { listings: [{ id: 'a', images: undefined }] })
  t.strictSame(downloads, [])
})

t.test('only unprocessed items are sent again, and each rejection names its own product', async t => {
  t.intercept(globalThis, 'setTimeout', { value: (callback: () => void) => setImmediate(callback) })
  const fail = (code: number, reason: string) => ({ error: { code, reason, message: `error ${code}` } })
  const responses = [
    { data: [{}, fail(503, 'UPGRADING'), fail(503, 'NO_QUORUM'), fail(503, 'OVERLOADED')] },
    { data: [{}, fail(400, 'INVALID')] },
  ]
  const { target, requests } = createTarget(() => responses.shift())
  const changes = Array.from({ length: 301 }, (_, index) => ({ name: `p${index}`, price: 1 }))

  t.strictSame((await applyImport({ ...emptyPlan, changes }, target, options)).rejections, [
    '"p2": not confirmed; check whether it was saved',
    '"p3": error 400',
  ])
  t.strictSame(
    requests.map(({ body }) => body),
    [changes.slice(0, 300), [changes[1], changes[3]], changes.slice(300)],
  )
})

t.test('an item that stays overloaded names the cause, and no header to retry with', async t => {
  t.intercept(globalThis, 'setTimeout', { value: (callback: () => void) => setImmediate(callback) })
  const message = `the disk is full; free up space; ${formatRetryAdvice('key-1', { isOrder: false })}`
  const { target } = createTarget(() => ({ data: [{ error: { code: 503, reason: 'OVERLOADED', message } }] }))

  const { rejections } = await applyImport({ ...emptyPlan, changes: [{ name: 'Mug', price: 1 }] }, target, options)
  t.strictSame(rejections, ['"Mug": the disk is full; free up space; check whether it was saved'])
})

t.test('listings are saved 100 at a time, and the progress counts those that are done', async t => {
  const { target, requests } = createTarget()
  const listings = Array.from({ length: 101 }, (_, index) => planListing(`p${index}`))
  const onProgress = t.captureFn(() => {})
  await applyImport({ ...emptyPlan, listings }, target, { ...options, onProgress })

  t.strictSame(
    requests.map(({ body }) => body.listings.length),
    [100, 1],
  )
  t.strictSame(onProgress.args().flat().slice(0, 2), [
    { step: 'listings', done: 0, total: 101 },
    { step: 'listings', done: 100, total: 101 },
  ])
})

t.test('a product that the shop never processes is sent 60 times, and then reported', async t => {
  t.intercept(globalThis, 'setTimeout', { value: (callback: () => void) => setImmediate(callback) })
  const { target, requests } = createTarget(() => ({
    data: [{ error: { code: 503, reason: 'UPGRADING', message: 'being upgraded' } }],
  }))

  const { rejections } = await applyImport({ ...emptyPlan, changes: [{ name: 'MUG', price: 2.5 }] }, target, options)
  t.strictSame([requests.length, rejections], [60, ['"MUG": being upgraded']])
})

t.test("a listing's images are reported as failed after five concurrent edits", async t => {
  const { target, requests } = createTarget(({ ifMatch }) =>
    ifMatch === undefined ? undefined : { error: { code: 412, message: 'changed' } },
  )

  const result = await applyImport({ ...emptyPlan, listings: [planListing('a', 'front')] }, target, options)
  t.equal(requests.filter(({ ifMatch }) => ifMatch === '7').length, 5)
  t.hasStrict(result, { imageCount: 0, imageFailures: [{ url: 'front', title: 'Title of a', problem: 'changed' }] })
})

t.test('if a new image and ten kept ones are too many, the last kept one is dropped', async t => {
  const oldIds = Array.from({ length: 10 }, (_, index) => `old-${index}`)
  const current = { version: 7, images: oldIds.map(id => ({ id })), variants: [] }
  const { target, requests } = createTarget(({ method }) => (method === 'GET' ? { data: current } : undefined))

  await applyImport({ ...emptyPlan, listings: [planListing('a', 'front', 'broken')] }, target, options)
  t.strictSame(requests.at(-1).body.images, ['id of front', ...oldIds.slice(0, 9)])
})

t.test('a listing remembers the newest 250 URLs that its images came from', async t => {
  const oldHashes = Array.from({ length: 250 }, (_, index) => `hash-${index}`)
  const imageSources = Object.fromEntries(oldHashes.map(hash => [hash, 'id of front']))
  const current = { version: 7, images: [{ id: 'id of front' }], variants: [], imageSources }
  const { target, requests } = createTarget(({ method }) => (method === 'GET' ? { data: current } : undefined))

  await applyImport({ ...emptyPlan, listings: [planListing('a', 'front')] }, target, options)
  t.strictSame(Object.keys(requests.at(-1).body.imageSources), [...oldHashes.slice(1), hashImageUrl('front')])
})

const countBody = { counted: 1, seen: 5, ifCounts: 2, allowShortage: true } as const
const countRequest = { method: 'POST', path: '/products/MUG/stock', body: countBody }
const createRejection = (reason: string) => ({ error: { reason, message: reason } })

async function importCount(...responses: object[]) {
  const { target, requests } = createTarget(() => responses.shift())
  const plan = { ...emptyPlan, counts: [{ name: 'MUG', ...countBody }] }
  const { rejections, shortages } = await applyImport(plan, target, options)
  return { requests, rejections, shortages: Object.fromEntries(shortages) }
}

t.test("a count is one request, even if it's short or rejected", async t => {
  const requests = [countRequest]
  t.strictSame(await importCount({ data: { shortage: 2 } }), { requests, rejections: [], shortages: { MUG: 2 } })
  t.strictSame(await importCount(createRejection('UPGRADING')), { requests, rejections: ['UPGRADING'], shortages: {} })
})

t.test("someone else's count stands, and is reported unless it found the same number", async t => {
  const requests = [countRequest, { method: 'GET', path: '/products/MUG' }]

  for (const [lookup, rejections, shortages] of [
    [{ data: { onShelf: 1, shortage: 2 } }, [], { MUG: 2 }],
    [{ data: { onShelf: 5 } }, ['"MUG": someone else counted it during the import; check its stock'], {}],
    [createRejection('PRODUCT_NOT_FOUND'), ['PRODUCT_NOT_FOUND'], {}],
  ]) {
    t.strictSame(await importCount(createRejection('CHANGED'), lookup), { requests, rejections, shortages })
  }
})
