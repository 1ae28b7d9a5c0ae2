import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { drawPhoto } from '../benchmarks/sample-photos.ts'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { startStripe } from '../support/store/store-setup.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

// Tests the shape and the launch time of the storefront's tiles in a real browser.
const browser = await launchBrowser()
process.env.BAZAAR_STRIPE_URL = (await startStripe(t)).url

const names = ['mug', 'jug', 'plate', 'poster', 'seat']
const products = names.map(name => ({ name, price: 32, quantity: 1 }))
const cluster = await startCluster({ data: createTempDirectory(), products, currency: 'EUR', restock: 0, replicas: 1 })
t.teardown(() => cluster.stop())
const shop = new BazaarClient(cluster.url, { token: cluster.adminToken })
t.teardown(() => shop.close())

async function setStore(settings: object): Promise<void> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const response = await fetch(`${cluster.url}/store`, { method: 'PUT', headers, body: JSON.stringify(settings) })
  if (!response.ok) throw new Error(await response.text())
}

const canvas = await browser.newPage()
const draw = async (width: number, height: number) =>
  (await drawPhoto(canvas, 1, [{ width, height, type: 'image/jpeg', quality: 0.5 }]))[0] as Buffer

/** Its tiles are 150 px wide. */
const phone = { viewport: { width: 344, height: 800 }, locale: 'en-US' }
const open = (t: Test, path: string, options: BrowserContextOptions = {}) =>
  openPage(t, browser, cluster.url + path, { ...phone, ...options })
const readHome = async () => (await fetch(cluster.url)).text()
const waitForHome = (text: string) => waitFor(text, async () => (await readHome()).includes(text))

const measure = (page: Page, selector: string) =>
  page.locator(selector).evaluateAll(elements =>
    elements.map(element => {
      const { width, height } = element.getBoundingClientRect()
      return `${Math.round(width)} × ${Math.round(height)}`
    }),
  )

await setStore({ name: 'Kiln', delivery: [{ title: 'Mail', countries: ['DE'], price: 5 }], key: 'sk_test_mock' })

t.test('tiles follow the covers, and other photos stay whole', async t => {
  await waitForHome('grid shape-1x1')
  await shop.putProductImage('plate', await draw(400, 240))
  await waitForHome('grid shape-3x2')

  for (const [id, width] of Object.entries({ mug: 300, jug: 308, poster: 200 })) {
    await shop.updateListing(id, { images: [(await shop.uploadImage(await draw(width, 400))).id] })
  }
  await waitForHome('cover tall')

  const page = await open(t, '/', { javaScriptEnabled: false })
  t.strictSame(await measure(page, '.tile > :first-child'), Array(5).fill('150 × 200'))
  t.strictSame(await measure(page, '.tile img'), ['150 × 200', '150 × 200', '150 × 90', '100 × 200'])
  t.equal(await page.evaluate("getComputedStyle(document.querySelector('[href$=jug] img')).objectFit"), 'cover')

  await page.goto(`${cluster.url}/search?q=plate`)
  t.strictSame(await measure(page, '.tile > :first-child'), ['150 × 200'], 'a search has the store’s shape')
})

t.test('a tile gives its launch time, and keeps its size until after the launch', async t => {
  const readLaunch = async (page: Page) => (await page.locator('.tile b').innerText()).replace(/\s/g, ' ')
  await shop.updateListing('mug', { opens: '2099-09-30T23:30Z' })
  await waitForHome('On sale')

  const rendered = await open(t, '/', { javaScriptEnabled: false })
  const sizes = await measure(rendered, '.launch')
  t.equal(await readLaunch(rendered), 'On sale Sep 30, 11:30 PM UTC')

  const page = await open(t, '/', { locale: 'de-DE', timezoneId: 'Pacific/Noumea' })
  await page.getByText('GMT+11').waitFor()
  t.equal(await readLaunch(page), 'Ab 1. Okt., 10:30 GMT+11')
  t.strictSame(await measure(page, '.launch'), sizes)

  // A poll would set the page's clock back to the server's.
  await page.route(/store\/stock/, route => route.abort())
  await page.goto(`${cluster.url}/?lang=en`)
  await page.clock.setFixedTime('2099-10-01T00:00Z')
  await page.locator('.launch').getByText('Only 1 left').waitFor()
  t.strictSame(await measure(page, '.launch'), sizes)

  await setStore({ opens: '2099-10-02T09:00Z' })
  await rendered.reload()
  t.equal(await readLaunch(rendered), 'On sale Oct 2, 9:00 AM UTC', 'the store opens later')
})

t.test('a page isn’t shown until its last tile has been parsed', async t => {
  const page = await open(t, '/', { javaScriptEnabled: false })
  const html = await readHome()
  const body = html.slice(0, html.lastIndexOf('<h2'))
  await page.route(`${cluster.url}/`, route => route.fulfill({ contentType: 'text/html', body }))
  await page.reload()

  t.strictSame(await measure(page, 'h1'), ['0 × 0'])
})

t.test('the browsers logged no errors', async t => t.strictSame(browserErrors, []))
