import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { createTranslator } from '../../bin/translate.js'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { startMockStripe } from '../support/mocks/stripe.ts'

/** The store as customers see it: real browsers, a shop of real processes, and a stand-in for Stripe. */
const browser = await launchBrowser()
const data = mkdtempSync(join(tmpdir(), 'bazaar-store-page-'))
t.teardown(() => rmSync(data, { recursive: true, force: true }))
const stripe = await startMockStripe({ maxRequestsPerSecond: 1000 })
t.teardown(() => stripe.stop())
process.env.BAZAAR_STRIPE_URL = stripe.url

const sizes = ['XL', 'S', 'L', 'M'].map(size => ({
  name: `TS-${size}`,
  title: `Tour shirt, red, ${size}`,
  price: 29,
  quantity: size === 'XL' ? 0 : 20,
}))

const products = [
  ...sizes,
  { name: 'LP-01', title: 'Night Trains, vinyl', price: 34, quantity: 300 },
  { name: 'PO-01', title: 'Poster, signed', price: 15, quantity: 1 },
]

const cluster = await startCluster({ data, products, currency: 'EUR', restock: 0 })
t.teardown(() => cluster.stop())
const shop = new BazaarClient(cluster.url, { token: cluster.adminToken })
t.teardown(() => shop.close())

async function setStore(settings: object): Promise<void> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const answer = await fetch(`${cluster.url}/store`, { method: 'PUT', headers, body: JSON.stringify(settings) })
  if (!answer.ok) throw new Error(await answer.text())
}

await setStore({
  name: 'Night Trains, the tour',
  text: 'We pack on Mondays.',
  delivery: [
    { title: 'To Germany', text: '2 to 3 days', countries: ['DE'], price: 4.9 },
    { title: 'Pick up at a concert', countries: [], price: 0 },
  ],
  pages: [{ title: 'Terms & privacy', text: 'Example Band\n10115 Berlin' }],
  key: 'sk_test_51TheKeyThatNobodyReads',
})

const phone = { viewport: { width: 390, height: 844 }, locale: 'en-GB' }
const open = (t: Pick<Test, 'teardown'>, path = '/', options: BrowserContextOptions = phone): Promise<Page> =>
  openPage(t, browser, cluster.url + path, options)
const item = (page: Page, title: string) => page.getByRole('listitem').filter({ hasText: title })
const heading = (page: Page, name: string | RegExp) => page.getByRole('heading', { name }).waitFor()

t.test('a customer buys by keyboard alone, pays, and later sees that his order is packed', async t => {
  const page = await open(t)
  const { keyboard } = page

  /** Goes on to the control of this name, as somebody does who cannot point. */
  const tabTo = async (name: string) => {
    for (let steps = 0; steps < 30; steps++) {
      await keyboard.press('Tab')
      const focused = page.locator(':focus')
      const text = (await focused.getAttribute('aria-label')) ?? (await focused.textContent())
      if (text === name) return
    }

    throw new Error(`the keyboard does not reach ${name}`)
  }

  await item(page, 'Tour shirt, red').waitFor()
  t.same(await page.locator('fieldset label').allTextContents(), ['S', 'M', 'L', 'XL'])
  await keyboard.press('Tab')
  await keyboard.press('ArrowRight')
  await tabTo('Add Tour shirt, red')
  await keyboard.press('Enter')
  await tabTo('Add Night Trains, vinyl')
  await keyboard.press('Enter')
  await tabTo('Check out')
  await keyboard.press('Enter')
  await heading(page, 'Your basket')
  await tabTo('Order and pay €67.90')
  await keyboard.press('Enter')
  await page.waitForURL(`${stripe.url}/**`)
  await keyboard.press('Tab')
  await keyboard.press('Enter')
  await heading(page, /^Thank you, order \d+ is yours\.$/)
  t.same(await page.locator('.pieces b').allTextContents(), ['Tour shirt, red, M', 'Night Trains, vinyl'])

  const [order] = (await shop.orders()).data
  await shop.changeOrder(order?.number as number, { packed: true })
  await page.reload()
  await heading(page, `Order ${order?.number} is packed.`)
  await page.getByRole('link', { name: 'Withdraw from contract here' }).click()
  await page.getByLabel('Your name').fill('Mara Example')
  await page.getByRole('button', { name: 'Confirm withdrawal' }).click()
  await page.getByText(`I withdraw from the contract of order ${order?.number}.`).waitFor()
})

t.test('of two customers for the last piece one pays, and the other has paid nothing and goes on', async t => {
  const [first, second] = await Promise.all([open(t), open(t)])
  for (const page of [first, second]) await page.getByRole('button', { name: 'Add Poster' }).click()
  await second.getByRole('button', { name: 'Add Night Trains' }).click()
  for (const page of [first, second]) await page.getByRole('link', { name: 'Check out' }).click()
  await second.route('**/store/products', route => route.abort())

  // The shop's answer gets lost, and the page asks again for the same order.
  let lost = 0
  await first.route('**/checkout', async route => {
    await route.fetch()
    if (lost++ === 0) return route.abort()
    return route.continue()
  })
  await first.getByRole('button', { name: 'Order and pay €19.90' }).dblclick()
  await first.waitForURL(`${stripe.url}/**`)

  // This customer is quicker than the news.
  await second.getByRole('button', { name: 'Order and pay €53.90' }).click()
  await second.getByText('The last “Poster, signed” has just been sold. You have not paid anything.').waitFor()
  await second.getByRole('button', { name: 'Go on with the rest, €38.90' }).click()
  await second.getByRole('button', { name: 'Order and pay €38.90' }).waitFor()
  await second.unroute('**/store/products')
  await second.getByRole('link', { name: 'Back' }).click()
  await item(second, 'Poster').getByText('1 is in a basket that is not paid yet.').waitFor()

  // Who leaves the payment page still has his piece, and gets it with his next order.
  await first.getByRole('link', { name: 'Back' }).click()
  await first.getByRole('link', { name: 'Check out' }).click()
  await first.getByLabel('Pick up at a concert').check()
  await first.getByRole('button', { name: 'Order and pay €15.00' }).click()
  await first.waitForURL(`${stripe.url}/**`)
  await first.getByRole('button', { name: 'Pay', exact: true }).click()
  await heading(first, /^Thank you/)

  const orders = (await shop.orders()).data.filter(({ lines }) => lines.some(({ name }) => name === 'PO-01'))
  t.same(orders.map(({ state }) => state).sort(), ['cancelled', 'placed'])
})

t.test('the store opens by itself at its hour, and tells that it is closed', async t => {
  const hourMs = 3_600_000
  await setStore({ opens: new Date(Date.now() + hourMs).toISOString() })
  const page = await open(t)
  await page.clock.install()
  await page.reload()
  await page
    .getByRole('timer')
    .filter({ hasText: /^(1:00|59):/ })
    .waitFor()
  t.equal(await page.getByRole('button', { name: 'Add Night Trains' }).count(), 0)

  await setStore({ opens: null })
  await page.clock.fastForward(hourMs)
  await page.getByRole('button', { name: 'Add Night Trains' }).click()
  await page.getByRole('link', { name: 'Check out' }).click()
  await setStore({ isOpen: false })
  await page.getByRole('button', { name: 'Order and pay €38.90' }).click()
  await page.getByText('The shop is closed right now. You have not paid anything.').waitFor()
  await setStore({ isOpen: true })
})

t.test('every view is without a finding of axe and without sideways scroll, in both languages', async t => {
  for (const [locale, width, add, sold, pay] of [
    ['en-GB', 390, 'Add Night Trains', 'Sold out.', 'Order and pay €38.90'],
    ['de-AT', 1440, 'Night Trains, vinyl in den Warenkorb', 'Ausverkauft.', 'Zahlungspflichtig bestellen'],
  ] as const) {
    const page = await open(t, '/', { locale, viewport: { width, height: 900 } })
    await item(page, 'Poster').getByText(sold).waitFor()
    await page.getByRole('button', { name: add }).click()
    await page.locator('a[href="#basket"]').click()
    await page.getByRole('button', { name: pay, exact: true }).waitFor()

    for (const view of ['#all', '#basket', '#withdraw', '#page/Terms%20%26%20privacy', '?paid=cs_test_unknown']) {
      await page.goto(`${cluster.url}/${view}`)
      await page.locator('h1').waitFor()
      t.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), `${view} fits into ${width} px`)

      // In the dark only colours are others.
      for (const [colorScheme, rules] of [['light'], ['dark', ['color-contrast']]] as const) {
        await page.emulateMedia({ colorScheme })
        t.same(await findAccessibilityViolations(page, rules), [], `${view}, ${locale}, ${colorScheme}`)
      }
    }
  }
})

t.test('saved addresses of the owner’s page lead to it', async t => {
  const page = await open(t, `/#token=${cluster.adminToken}`)
  await page.getByRole('link', { name: 'Orders', exact: true }).waitFor()
  t.equal(page.url(), `${cluster.url}/shop`)

  await page.goto(`${cluster.url}/#orders/1`)
  await page.waitForURL('**/shop#orders/1')
})

t.test('a sentence without a translation fails the build, and so does one that no page uses', async t => {
  const { sentence, finish } = createTranslator('de')
  t.throws(() => sentence('Nobody has translated this.'), /de\.json does not have "Nobody has translated this\."/)
  t.throws(finish, /de\.json has sentences that no page uses/)
})

t.test('the store has less than 30 KB, without pictures', async t => {
  const files = new URL('../../apps/frontend/dist/public/', import.meta.url)
  for (const language of ['en', 'de']) {
    t.ok(statSync(new URL(`store.${language}.html.gz`, files)).size < 30_000, language)
  }
})

t.test('the browser had nothing to complain of', async t => t.same(browserErrors, []))
