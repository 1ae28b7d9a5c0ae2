/**
 * Retakes the screenshots in `docs/images/`, on temporary shops in front of the Stripe mock. It needs a built checkout,
 * Chromium and pngquant:
 *
 *     ./node_modules/.bin/node test/support/screenshots/take-screenshots.ts
 *
 * Run it after you change how the storefront, the admin, or the classroom looks. Use an idle machine, because one
 * screenshot shows a load test. The pages use the system's default font; the current screenshots use Inter. Look at the
 * images before you commit them.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { type BenchmarkShop, withBenchmarkShop } from '../../benchmarks/benchmark-shop.ts'
import { startChromium } from '../chromium.ts'
import { repoRoot } from '../docs/markdown.ts'
import type { Artwork } from './artwork.ts'
import { withPracticeClass } from './practice-class.ts'
import { createSampleStore } from './sample-store.ts'
import '../build.ts'

const pageOptions = { viewport: { width: 1440, height: 880 }, locale: 'en-US', reducedMotion: 'reduce' } as const
const guideViewport = { width: 1280, height: 720 }

const browser = await startChromium()
if (browser === null) throw new Error('the screenshots need chromium on the PATH')

try {
  await withBenchmarkShop(target => captureSetup(target, browser))
  await withBenchmarkShop(target => captureStore(target, browser), { currency: 'USD' })
  await withBenchmarkShop(target => captureFailover(target, browser), { products: null, isDemo: true })
  await withPracticeClass(projectorUrl => captureClassroom(projectorUrl, browser))
} finally {
  await browser.close()
}

async function captureStore(target: BenchmarkShop, browser: Browser): Promise<void> {
  const page = await browser.newPage(pageOptions)
  await createSampleStore(target, artwork => renderArtwork(page, artwork))

  await page.goto(target.url, { waitUntil: 'networkidle' })
  await saveScreenshot(page, 'storefront')

  await page.goto(`${target.url}/shop#token=${target.ownerToken}`)
  await page.getByRole('navigation').getByRole('link', { name: 'Orders' }).first().click()
  await page.getByText('Nora Feldman').first().click()
  await page.getByText('418 Alder Street').first().waitFor()
  await saveScreenshot(page, 'admin-orders')

  await captureSellerScreens(page)
  await page.close()
}

async function captureSellerScreens(page: Page): Promise<void> {
  const open = (name: string) => page.getByRole('navigation').getByRole('link', { name }).first().click()
  await page.setViewportSize(guideViewport)

  await open('Products')
  await page.getByRole('link', { name: 'Night Trains LP' }).click()
  await page.getByRole('button', { name: 'Duplicate' }).waitFor()
  await saveScreenshot(page, 'admin-product')

  await open('Ship')
  await page.getByText('Grace Kim').first().waitFor()
  await saveScreenshot(page, 'admin-ship')

  await open('Register')
  for (const name of ['Night Trains LP', 'Canvas Tote Bag']) await page.getByRole('button', { name }).first().click()
  await page.getByLabel('Cash received').fill('50')
  await saveScreenshot(page, 'admin-register')
}

async function captureSetup({ url, ownerToken }: BenchmarkShop, browser: Browser): Promise<void> {
  const page = await browser.newPage({ ...pageOptions, viewport: guideViewport })
  await page.goto(`${url}/shop#token=${ownerToken}`)
  await page.getByText('Start setup').click()
  await page.getByText('Place a test order').first().waitFor()
  await saveScreenshot(page, 'admin-setup')

  await page.close()
}

/** Kills the leader during the admin's load test, which only a shop with the sample products offers. */
async function captureFailover({ url, ownerToken }: BenchmarkShop, browser: Browser): Promise<void> {
  const page = await browser.newPage(pageOptions)
  await page.goto(`${url}/shop#token=${ownerToken}`)
  await page.getByRole('navigation').first().waitFor()
  await page.goto(`${url}/shop#settings/system`)

  await page.getByRole('button', { name: 'Start load test' }).click()
  await page.getByText(/\d to verify/).waitFor()

  const leader = await page.locator('.leads b').textContent()
  await page.getByRole('button', { name: `Kill ${leader}` }).click()
  await page.getByRole('heading', { name: /leads now\. 0 orders lost/ }).waitFor()

  // The figures below the heading are sampled at intervals, so they show the result a moment later.
  await page.getByText(/^of [\d,]+ verified$/).waitFor()
  await saveScreenshot(page, 'admin-system')

  await page.close()
}

async function captureClassroom(projectorUrl: URL, browser: Browser): Promise<void> {
  const projector = await browser.newPage({ ...pageOptions, viewport: { width: 1600, height: 900 } })
  await projector.goto(projectorUrl.href)

  const phones: Page[] = []
  for (const product of ['Kite', 'Tux', 'Robot']) {
    const phone = await browser.newPage({ ...pageOptions, viewport: { width: 390, height: 844 } })
    await phone.goto(projectorUrl.origin)
    await phone.getByRole('button', { name: product }).click()
    await phone.getByRole('heading', { name: /is safe/ }).waitFor()
    phones.push(phone)
  }

  await projector.getByRole('button', { name: /^Kill [ABC], the leader$/ }).click()
  await projector.getByText(`Phones rechecked ${phones.length} orders`).waitFor()
  await saveScreenshot(projector, 'class-wall')

  await Promise.all([projector, ...phones].map(page => page.close()))
}

/** The docs ship in the npm package, so the image is reduced to 256 colors. */
async function saveScreenshot(page: Page, name: string): Promise<void> {
  await page.mouse.move(0, 0)
  await page.waitForFunction('[...document.images].every(image => image.complete || !image.checkVisibility())')
  const png = execFileSync('pngquant', ['--strip', '--speed', '1', '-'], { input: await page.screenshot() })

  writeFileSync(join(repoRoot, 'docs/images', `${name}.png`), png)
  console.log(`docs/images/${name}.png: ${Math.round(png.length / 1000)} KB`)
}

async function renderArtwork(page: Page, { width, height, svg }: Artwork): Promise<Buffer> {
  await page.setContent(`<svg id="artwork" width="${width}" height="${height}">${svg}</svg>`)
  return page.locator('#artwork').screenshot({ omitBackground: true })
}
