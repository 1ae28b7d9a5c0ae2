import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { drawPhoto } from '../benchmarks/sample-photos.ts'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { startStripe } from '../support/store/store-setup.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

// Tests the storefront's tiles, logo, and colors in a real browser.
const browser = await launchBrowser()
process.env.BAZAAR_STRIPE_URL = (await startStripe(t)).url

const names = ['mug', 'jug', 'plate', 'poster', 'seat']
const products = names.map(name => ({ name, price: 32, quantity: 1 }))
const cluster = await startCluster({ data: createTempDirectory(), products, currency: 'EUR', restock: 0, replicas: 1 })
t.teardown(() => cluster.stop())
const shop = new BazaarClient(cluster.url, { token: cluster.adminToken })
t.teardown(() => shop.close())

async function put(path: string, body: string | Uint8Array<ArrayBuffer>): Promise<void> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const response = await fetch(cluster.url + path, { method: 'PUT', headers, body })
  if (!response.ok) throw new Error(await response.text())
}

const setStore = (settings: object) => put('/store', JSON.stringify(settings))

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

const readStyle = (page: Page, selector: string, property: string) =>
  page.evaluate<string>(`getComputedStyle(document.querySelector('${selector}')).${property}`)

await setStore({ name: 'Kiln', delivery: [{ title: 'Mail', countries: ['DE'], price: 5 }], key: 'sk_test_mock' })

t.test('tiles follow the covers, and other photos stay whole', async t => {
  await setStore({ photoFit: 'whole' })
  await waitForHome('grid shape-1x1')
  await shop.putProductImage('plate', await draw(400, 240))
  await waitForHome('grid shape-3x2')

  for (const [id, width] of Object.entries({ mug: 300, jug: 308, poster: 200 })) {
    await shop.updateListing(id, { images: [(await shop.uploadImage(await draw(width, 400))).id] })
  }
  await waitForHome('cover tall')

  const page = await open(t, '/', { javaScriptEnabled: false })
  t.strictSame(await measure(page, '.tile > :first-child'), Array(5).fill('150 × 200'))
  t.strictSame(await measure(page, '.tile img'), ['150 × 200', '150 × 200', '129 × 77', '86 × 172'])
  t.equal(await readStyle(page, '[href$=jug] img', 'objectFit'), 'cover')

  await page.goto(`${cluster.url}/search?q=plate`)
  t.strictSame(await measure(page, '.tile > :first-child'), ['150 × 200'], 'a search has the store’s shape')
})

t.test('filled tiles crop a photo, unless it would lose more than half or is on its product’s page', async t => {
  await setStore({ photoFit: 'fill' })
  const page = await open(t, '/', { javaScriptEnabled: false })
  t.strictSame(await measure(page, '.tile img'), ['150 × 200', '150 × 200', '129 × 77', '150 × 200'])
  t.equal(await readStyle(page, '[href$=poster] img', 'objectFit'), 'cover')

  await page.goto(`${cluster.url}/p/poster`)
  t.strictSame(await measure(page, '.photos, .photos img'), ['312 × 468', '201 × 402'])
})

t.test('a tile gives its launch time, and keeps its size until after the launch', async t => {
  const readLaunch = async (page: Page) => (await page.locator('.tile b').innerText()).replace(/\s/g, ' ')
  await shop.updateListing('mug', { opens: '2099-09-30T23:30Z' })
  await waitForHome('Available')

  const rendered = await open(t, '/', { javaScriptEnabled: false })
  const sizes = await measure(rendered, '.launch')
  t.equal(await readLaunch(rendered), 'Available Sep 30, 11:30 PM UTC')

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
  t.equal(await readLaunch(rendered), 'Available Oct 2, 9:00 AM UTC', 'the store opens later')
})

t.test('a launch badge stays clear of a whole photo', async t => {
  await setStore({ opens: null, photoFit: 'whole' })
  await shop.updateListing('poster', { opens: '2099-11-20T10:00Z' })
  await waitForHome('Available Nov 20')

  for (const width of [375, 1200]) {
    const page = await open(t, '/', { viewport: { width, height: 800 }, javaScriptEnabled: false })
    const [photo, badge] = await page
      .locator('[href$=poster] :is(img, .badge)')
      .evaluateAll(elements => elements.map(element => element.getBoundingClientRect().toJSON()))

    t.ok(badge.bottom < photo.top || badge.top > photo.bottom, `at ${width} px`)
  }
})

t.test('the header names the store once, as text or as the logo’s alternative text', async t => {
  await setStore({ showsName: false })
  const page = await open(t, '/', { javaScriptEnabled: false })
  const link = page.getByRole('link', { name: 'Kiln', exact: true })
  t.equal(await link.innerText(), 'Kiln', 'without a logo, the name stays')

  await put('/store/logo', new Uint8Array(await draw(400, 80)))
  await page.reload()
  t.strictSame([await link.innerText(), await link.locator('img').getAttribute('alt')], ['', 'Kiln'])

  await setStore({ showsName: true })
  await page.reload()
  t.strictSame([await link.innerText(), await link.locator('img').getAttribute('alt')], ['Kiln', ''])
})

t.test('a chosen appearance overrides the device’s without JavaScript, but not in print or in the admin', async t => {
  const [light, dark] = ['rgb(252, 252, 251)', 'rgb(19, 21, 22)']
  const page = await open(t, '/', { javaScriptEnabled: false })
  const readBackground = async (media: 'screen' | 'print', colorScheme: 'light' | 'dark') => {
    await page.emulateMedia({ media, colorScheme })
    return readStyle(page, 'body', 'backgroundColor')
  }

  for (const [appearance, onLightDevice, onDarkDevice, isOutlined] of [
    ['auto', light, dark, true],
    ['light', light, light, false],
    ['dark', dark, dark, false],
  ] as const) {
    await setStore({ appearance })
    await page.reload()
    t.equal(await readBackground('print', 'dark'), light, `${appearance}, in print`)
    t.equal(await readBackground('screen', 'light'), onLightDevice, `${appearance}, on a light device`)
    t.equal(await readBackground('screen', 'dark'), onDarkDevice, `${appearance}, on a dark device`)
    t.equal(await page.locator('.store-logo svg').isVisible(), isOutlined, `${appearance}, the logo’s outline`)
  }
  t.notMatch(await readHome(), /prefers-color-scheme/, 'no style still follows the device')

  await page.goto(`${cluster.url}/shop`)
  t.equal(await readBackground('screen', 'light'), light, 'the admin')
})

t.test('a logo gets an outline only on the background that would hide it', async t => {
  await setStore({ appearance: 'auto' })
  const page = await open(t, '/', { javaScriptEnabled: false })

  /** Returns the widths of the light and dark stripes across the middle of the logo. */
  const measureStripes = async (colorScheme: 'light' | 'dark') => {
    await page.emulateMedia({ colorScheme })
    const png = await page.locator('.store-logo').screenshot()

    return canvas.evaluate<number[]>(`createImageBitmap(new Blob([Uint8Array.of(${png.join()})])).then(image => {
      const context = new OffscreenCanvas(image.width, 1).getContext('2d')
      context.drawImage(image, 0, -image.height / 2)
      const greens = context.getImageData(0, 0, image.width, 1).data.filter((_, index) => index % 4 === 1)
      return Array.from(greens, green => (green > 150 ? 'L' : 'D')).join('').match(/L+|D+/g).map(run => run.length)
    })`)
  }

  const plain = [9, 18, 9]
  const outlined = [8, 1, 18, 1, 8]
  for (const [color, expected] of Object.entries({ black: [plain, outlined], white: [outlined, plain] })) {
    await canvas.setContent(
      `<svg width="36" height="36"><rect x="9" y="9" width="18" height="18" fill="${color}"/></svg>`,
    )
    await put('/store/logo', new Uint8Array(await canvas.locator('svg').screenshot({ omitBackground: true })))
    await page.reload()
    t.strictSame([await measureStripes('light'), await measureStripes('dark')], expected, color)
  }
})

t.test('text is readable with a yellow, a black, and a pale accent', async t => {
  await shop.updateListing('jug', { category: 'Jugs' })
  await shop.updateListing('mug', { category: 'Mugs' })
  await waitForHome('Mugs')
  const page = await open(t, '/cart?add=jug')
  await page.getByRole('button', { name: 'Remove' }).waitFor()

  for (const accentColor of ['#ffff00', '#000000', '#fde7ef']) {
    await setStore({ accentColor, appearance: 'auto' })

    for (const [path, width, text] of [
      ['/', 375, 'Available'],
      ['/', 1280, 'Available'],
      ['/p/mug', 375, 'Available'],
      ['/cart', 375, 'Subtotal'],
    ] as const) {
      await page.setViewportSize({ width, height: 800 })
      await page.goto(cluster.url + path)
      await page.getByText(text).first().waitFor()

      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme })
        const violations = await findAccessibilityViolations(page, ['color-contrast'])
        t.strictSame(violations, [], `${accentColor}, ${path} at ${width} px, ${colorScheme}`)
      }
    }
  }
})

t.test('the accent tints light surfaces, and leaves dark ones neutral', async t => {
  await setStore({ accentColor: '#800000' })
  const page = await open(t, '/', { javaScriptEnabled: false })
  t.equal(await readStyle(page, '.cover', 'backgroundColor'), 'rgba(128, 0, 0, 0.06)')

  await page.emulateMedia({ colorScheme: 'dark' })
  t.equal(await readStyle(page, '.cover', 'backgroundColor'), 'rgb(37, 42, 42)')
  t.equal(await readStyle(page, '.badge', 'color'), 'rgb(236, 238, 236)')
})

t.test('the browsers logged no errors', async t => t.strictSame(browserErrors, []))
