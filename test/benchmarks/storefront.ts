/**
 * Measures the storefront with 300 and with 3,000 products: how a first visit feels on a phone with a slow connection,
 * what it downloads, and whether pages get slower or larger with the catalog. Run it on an idle machine with Chromium:
 *
 *     node test/benchmarks/storefront.ts [--latency 150] [--locale en-US] [--time-zone UTC] [--drop]
 *
 * With `--drop`, the photos are portraits, and every product has a launch time.
 */
import { parseArgs } from 'node:util'
import { maxImageSidePx, maxThumbnailSidePx } from '@bazaar/contract'
import type { Browser, Page } from 'playwright-core'
import { startChromium } from '../support/chromium.ts'
import { type BenchmarkShop, getMedian, reportResults, withBenchmarkShop } from './benchmark-shop.ts'
import { addSampleProducts } from './sample-catalog.ts'
import { drawPhoto } from './sample-photos.ts'

const { values: flags } = parseArgs({
  options: {
    latency: { type: 'string', default: '150' },
    locale: { type: 'string', default: 'en-US' },
    'time-zone': { type: 'string', default: 'UTC' },
    drop: { type: 'boolean', default: false },
  },
})

/** These are Lighthouse's phone and its "slow 4G": 1.6 Mbit/s down, 750 kbit/s up, and 150 ms per round trip. */
const phone = { viewport: { width: 412, height: 823 }, deviceScaleFactor: 1.75, isMobile: true }
const slow4G = { offline: false, latency: Number(flags.latency), downloadThroughput: 200_000, uploadThroughput: 93_750 }

const photoRatio = flags.drop ? 3 / 4 : 1
const terms = flags.drop ? { opens: '2099-09-30T22:30Z' } : {}

/** The sizes that the admin gives to uploads. */
const photoFormats = [
  { width: maxImageSidePx * photoRatio, height: maxImageSidePx, type: 'image/jpeg', quality: 0.8 },
  { width: maxThumbnailSidePx * photoRatio, height: maxThumbnailSidePx, type: 'image/webp', quality: 0.78 },
]
const headerFormat = { width: 1440, height: 360, type: 'image/jpeg', quality: 0.75 }

/** Enough for every tile of a page to have its own. */
const photoCount = 24
const timedRequestCount = 100

type Measurement = { readonly label: string; readonly value: number }

/** Adding up all shifts is stricter than Chrome's metric, which counts only the worst burst. */
const observeScript = `
  globalThis.vitals = { paintMs: NaN, shift: 0 }
  new PerformanceObserver(list => { vitals.paintMs = list.getEntries().at(-1).startTime })
    .observe({ type: 'largest-contentful-paint', buffered: true })
  new PerformanceObserver(list => { for (const { value } of list.getEntries()) vitals.shift += value })
    .observe({ type: 'layout-shift', buffered: true })`

const browser = await startChromium()
if (browser === null) throw new Error('this benchmark needs chromium on the PATH')

try {
  await withBenchmarkShop(target => compareCatalogs(target, browser))
} finally {
  await browser.close()
}

async function compareCatalogs(target: BenchmarkShop, browser: Browser): Promise<void> {
  const delivery = [{ title: 'Standard', countries: ['DE'], price: 4.9 }]
  await target.put('/store', { name: 'Night Trains', text: 'Records and merch.', delivery, key: 'sk_live_mock' })
  const imageIds = await uploadPhotos(target, await browser.newPage())

  await addSampleProducts(target, [1, 300], imageIds, terms)

  // Otherwise, the small catalog would be measured on code that hasn't been optimized yet, which would hide growth.
  await measureServer(target, 2)
  const small = [...(await measureVisits(target, browser)), ...(await measureServer(target, 2 + timedRequestCount))]

  await addSampleProducts(target, [301, 3000], imageIds, terms)
  const large = [...(await measureVisits(target, browser)), ...(await measureServer(target, 2500))]

  const rows = small.map(({ label, value }, index) => [
    label,
    { '300 products': value, '3,000 products': large[index]?.value ?? Number.NaN },
  ])
  reportResults(Object.fromEntries(rows))
}

async function uploadPhotos({ shop, put }: BenchmarkShop, page: Page): Promise<string[]> {
  const [header] = (await drawPhoto(page, 1, [headerFormat])) as [Buffer]
  await put('/store/header', header)

  const imageIds: string[] = []
  for (let seed = 1; seed <= photoCount; seed++) {
    const [photo, thumbnail] = (await drawPhoto(page, seed, photoFormats)) as [Buffer, Buffer]
    const { id } = await shop.uploadImage(photo)
    await shop.putImageThumbnail(id, thumbnail)
    imageIds.push(id)

    const sizesKB = [header, photo, thumbnail].map(({ length }) => Math.round(length / 1000))
    if (seed === 1) console.log('The header image has %d KB, a photo about %d KB, and its thumbnail %d KB.', ...sizesKB)
  }

  await page.close()
  return imageIds
}

async function measureVisits({ url }: BenchmarkShop, browser: Browser): Promise<Measurement[]> {
  return [
    ...(await measureVisit(browser, 'Home', `${url}/`)),
    ...(await measureVisit(browser, 'Product', `${url}/p/edition-1`)),
  ]
}

/** Opens a page with an empty cache, and stays until it has polled the stock. */
async function measureVisit(browser: Browser, name: string, url: string): Promise<Measurement[]> {
  const page = await browser.newPage({ ...phone, locale: flags.locale, timezoneId: flags['time-zone'] })
  const session = await page.context().newCDPSession(page)
  await session.send('Network.enable')
  await session.send('Network.emulateNetworkConditions', slow4G)
  await page.addInitScript(observeScript)

  const firstPoll = page.waitForEvent('requestfinished', request => request.url().includes('/store/stock'))
  await Promise.all([page.goto(url), firstPoll])
  await page.waitForLoadState('networkidle')

  const { paintMs, shift } = await page.evaluate<{ paintMs: number; shift: number }>('vitals')
  const downloads = await page.evaluate<{ name: string; encodedBodySize: number }[]>(
    `performance.getEntriesByType('resource').map(entry => entry.toJSON())`,
  )
  await page.close()

  const listSizesKB = (pattern: RegExp) =>
    downloads.filter(download => pattern.test(download.name)).map(({ encodedBodySize }) => encodedBodySize / 1000)
  const sum = (sizes: number[]) => sizes.reduce((total, size) => total + size)

  if (listSizesKB(/\/images\//).length === 0) throw new Error(`${url} loaded no product image`)

  return [
    { label: `${name}: largest contentful paint (ms)`, value: paintMs },
    { label: `${name}: layout shift`, value: shift },
    { label: `${name}: compressed JavaScript (KB)`, value: sum(listSizesKB(/\.js$/)) },
    { label: `${name}: stock poll (KB)`, value: Math.max(...listSizesKB(/\/store\/stock/)) },
    { label: `${name}: all downloads (KB)`, value: sum(listSizesKB(/./)) },
  ]
}

/** The product pages from `firstUnseen` on must not have been requested yet, so that each has to be rendered. */
async function measureServer({ url, shop }: BenchmarkShop, firstUnseen: number): Promise<Measurement[]> {
  const load = async (path: string) => {
    const startedAtMs = performance.now()
    const response = await fetch(url + path, { headers: { accept: 'text/html' } })
    const { byteLength } = await response.arrayBuffer()
    if (!response.ok) throw new Error(`GET ${path} failed with status ${response.status}`)

    return { timeMs: performance.now() - startedAtMs, sizeKB: byteLength / 1000 }
  }

  const samples = []
  for (let index = 0; index < timedRequestCount; index++) {
    await shop.adjustStock('ED-2', { quantity: 1 })
    const changed = await load('/')
    samples.push({ changed, home: await load('/'), product: await load(`/p/edition-${firstUnseen + index}`) })
  }

  const measurements = [
    ['Home: cached (ms)', 'home', 'timeMs'],
    ['Home: after a stock change (ms)', 'changed', 'timeMs'],
    ['Product: uncached (ms)', 'product', 'timeMs'],
    ['Home: uncompressed HTML (KB)', 'home', 'sizeKB'],
    ['Product: uncompressed HTML (KB)', 'product', 'sizeKB'],
  ] as const

  const results: Measurement[] = []
  for (const [label, page, unit] of measurements) {
    results.push({ label, value: getMedian(samples.map(sample => sample[page][unit])) })
  }

  return results
}
