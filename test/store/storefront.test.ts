import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { createTranslator } from '../../bin/translate.js'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { StripeServer } from '../support/mocks/stripe-api/stripe-server.ts'

// Tests the storefront in real browsers, against a shop of real processes and a mock of Stripe.
const browser = await launchBrowser()
const dataDirectory = mkdtempSync(join(tmpdir(), 'bazaar-store-page-'))
t.teardown(() => rmSync(dataDirectory, { recursive: true, force: true }))
const stripe = await StripeServer.start()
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

const cluster = await startCluster({ data: dataDirectory, products, currency: 'EUR', restock: 0 })
t.teardown(() => cluster.stop())
const shop = new BazaarClient(cluster.url, { token: cluster.adminToken })
t.teardown(() => shop.close())

async function setStore(settings: object): Promise<void> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const response = await fetch(`${cluster.url}/store`, { method: 'PUT', headers, body: JSON.stringify(settings) })
  if (!response.ok) throw new Error(await response.text())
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
const getItem = (page: Page, title: string) => page.getByRole('listitem').filter({ hasText: title })
const waitForHeading = (page: Page, name: string | RegExp) => page.getByRole('heading', { name }).waitFor()

t.test('a customer buys and pays using only the keyboard, then sees that the order has shipped', async t => {
  const page = await open(t)
  const { keyboard } = page

  /** Presses Tab until the control with this name has the focus. */
  const tabTo = async (name: string) => {
    for (let steps = 0; steps < 30; steps++) {
      await keyboard.press('Tab')
      const focused = page.locator(':focus')
      const text = (await focused.getAttribute('aria-label')) ?? (await focused.textContent())
      if (text === name) return
    }

    throw new Error(`${name} can't be reached with the keyboard`)
  }

  await getItem(page, 'Tour shirt, red').waitFor()
  t.same(await page.locator('fieldset label').allTextContents(), ['S', 'M', 'L', 'XL'])

  await keyboard.press('Tab')
  await keyboard.press('ArrowRight')
  await tabTo('Add Tour shirt, red')
  await keyboard.press('Enter')
  await tabTo('Add Night Trains, vinyl')
  await keyboard.press('Enter')
  await tabTo('Check out')
  await keyboard.press('Enter')

  await waitForHeading(page, 'Your basket')
  await tabTo('Order and pay €67.90')
  await keyboard.press('Enter')

  await page.waitForURL(`${stripe.url}/**`)
  await keyboard.press('Tab')
  await keyboard.press('Enter')
  await waitForHeading(page, /^Thank you, order \d+ is yours\.$/)
  t.same(await page.locator('.pieces b').allTextContents(), ['Tour shirt, red, M', 'Night Trains, vinyl'])

  const [order] = (await shop.orders()).data
  await shop.changeOrder(order?.number as number, { packed: true, tracking: { carrier: 'UPS', number: '1Z999' } })
  await page.reload()
  await waitForHeading(page, `Order ${order?.number} is on its way.`)
  await waitForHeading(page, 'Shipping address')

  const trackingLink = page.getByRole('link', { name: 'Track package' })
  t.equal(await trackingLink.getAttribute('href'), 'https://www.ups.com/track?tracknum=1Z999')
  t.same(await findAccessibilityViolations(page), [])

  await page.getByRole('link', { name: 'Withdraw from contract here' }).click()
  await page.getByLabel('Your name').fill('Mara Example')
  await page.getByRole('button', { name: 'Confirm withdrawal' }).click()
  await page.getByText(`I withdraw from the contract of order ${order?.number}.`).waitFor()
})

t.test('when two customers want the last unit, one pays and the other continues without being charged', async t => {
  const [first, second] = await Promise.all([open(t), open(t)])
  for (const page of [first, second]) await page.getByRole('button', { name: 'Add Poster' }).click()
  await second.getByRole('button', { name: 'Add Night Trains' }).click()
  for (const page of [first, second]) await page.getByRole('link', { name: 'Check out' }).click()
  await second.route('**/store/products', route => route.abort())

  // Drop the first response, so the storefront retries the same order.
  let attempts = 0
  await first.route('**/checkout', async route => {
    await route.fetch()
    attempts++
    return attempts === 1 ? route.abort() : route.continue()
  })
  await first.getByRole('button', { name: 'Order and pay €19.90' }).dblclick()
  await first.waitForURL(`${stripe.url}/**`)

  // The second customer orders before learning that the poster is gone.
  await second.getByRole('button', { name: 'Order and pay €53.90' }).click()
  await second.getByText('The last “Poster, signed” has just been sold. You have not paid anything.').waitFor()
  await second.getByRole('button', { name: 'Go on with the rest, €38.90' }).click()
  await second.getByRole('button', { name: 'Order and pay €38.90' }).waitFor()
  await second.unroute('**/store/products')
  await second.getByRole('link', { name: 'Back' }).click()
  await getItem(second, 'Poster').getByText('1 is in a basket that is not paid yet.').waitFor()

  // A customer who leaves Stripe Checkout keeps the reserved unit for their next order.
  const session = stripe.all('checkout.session').find(({ url }) => url === first.url())
  await first.goto(session?.cancel_url ?? '')
  await first.getByRole('link', { name: 'Check out' }).click()
  await first.getByLabel('Pick up at a concert').check()
  await first.getByRole('button', { name: 'Order and pay €15.00' }).click()
  await first.waitForURL(`${stripe.url}/**`)
  await first.getByRole('button', { name: 'Pay', exact: true }).click()
  await waitForHeading(first, /^Thank you/)

  const orders = (await shop.orders()).data.filter(({ lines }) => lines.some(({ name }) => name === 'PO-01'))
  t.same(orders.map(({ state }) => state).sort(), ['cancelled', 'placed'])
})

t.test('the store opens by itself at the scheduled time, and says when it’s closed', async t => {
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

t.test('a customer who picks up their order is told when it’s ready, in the language of the storefront', async t => {
  const page = await open(t, '/', { ...phone, locale: 'de-DE' })
  await page.getByRole('button', { name: 'Night Trains, vinyl in den Warenkorb' }).click()
  await page.locator('a[href="#basket"]').click()
  await page.getByText('Pick up at a concert').click()

  const checkoutRequest = page.waitForRequest('**/checkout')
  await page.getByRole('button', { name: 'Zahlungspflichtig bestellen' }).click()
  t.equal((await checkoutRequest).postDataJSON().language, 'de')

  await page.waitForURL(`${stripe.url}/**`)
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await waitForHeading(page, 'Abholung')

  const [order] = (await shop.orders({ before: Number.MAX_SAFE_INTEGER, limit: 1 })).data
  await shop.changeOrder(order?.number as number, { packed: true })
  await page.reload()
  await waitForHeading(page, `Bestellung ${order?.number} ist abholbereit.`)
})

t.test('every view passes axe and fits the screen width, in both languages', async t => {
  for (const [locale, width, addLabel, soldOutText, payLabel] of [
    ['en-GB', 390, 'Add Night Trains', 'Sold out.', 'Order and pay €38.90'],
    ['de-AT', 1440, 'Night Trains, vinyl in den Warenkorb', 'Ausverkauft.', 'Zahlungspflichtig bestellen'],
  ] as const) {
    const page = await open(t, '/', { locale, viewport: { width, height: 900 } })
    await getItem(page, 'Poster').getByText(soldOutText).waitFor()
    await page.getByRole('button', { name: addLabel }).click()
    await page.locator('a[href="#basket"]').click()
    await page.getByRole('button', { name: payLabel, exact: true }).waitFor()

    for (const view of ['#all', '#basket', '#withdraw', '#page/Terms%20%26%20privacy', '?paid=cs_test_unknown']) {
      await page.goto(`${cluster.url}/${view}`)
      await page.locator('h1').waitFor()
      t.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), `${view} fits into ${width} px`)

      // Dark mode only changes colors.
      for (const [colorScheme, rules] of [['light'], ['dark', ['color-contrast']]] as const) {
        await page.emulateMedia({ colorScheme })
        t.same(await findAccessibilityViolations(page, rules), [], `${view}, ${locale}, ${colorScheme}`)
      }
    }
  }
})

t.test('the cart explains Stripe’s minimum, the quantity limit, shipping, tax, and discount codes', async t => {
  const delivery = [
    { title: 'Pick up', countries: [], price: 0 },
    { title: 'To Germany', countries: ['DE'], price: 4.9, extraItemPrice: 1.5 },
  ]
  await setStore({ delivery, promotionCodes: true, stripeTax: 'exclusive', maxItemsPerProduct: 3 })
  await shop.putProduct('ST-01', { title: 'Sticker', price: 0.2, quantity: 100 })

  const page = await open(t)
  await page.getByText('Tax and shipping are added at checkout.').waitFor()
  t.equal(await page.getByText('VAT').count(), 0)

  await page.getByRole('button', { name: 'Add Sticker' }).click()
  await page.getByRole('link', { name: 'Check out' }).click()
  await page.getByText('You can enter a discount code at checkout.').waitFor()
  t.equal(await page.getByText('VAT').count(), 0)

  await page.getByRole('button', { name: 'Order and pay €0.20 plus tax' }).click()
  await page.getByText('Your total is below the minimum').waitFor()

  const addOne = page.getByRole('button', { name: 'Increase quantity of Sticker' })
  await addOne.click()
  await addOne.click()
  t.ok(await addOne.isDisabled())

  // The owner lowers the limit while the cart is open.
  await setStore({ maxItemsPerProduct: 2 })
  await page.getByLabel('To Germany').check()
  await page.getByRole('button', { name: 'Order and pay €8.50 plus tax' }).click()
  await page.getByText('You can buy at most 2 of “Sticker” at a time.').waitFor()
  await page.getByRole('button', { name: 'Go on with the rest, €6.80' }).click()
  await page.mouse.move(0, 0)
  await page.getByRole('button', { name: 'Order and pay €6.80 plus tax' }).click()
  await page.waitForURL(`${stripe.url}/**`)

  const { id } = stripe.pay(page.url().split('/').at(-1) ?? '', { discount: 10, tax: 67 })
  await page.goto(`${cluster.url}/?paid=${id}&lang=de`)
  await page.getByText('Rabatt').waitFor()
  t.match(await page.locator('p.line').allTextContents(), [/^To Germany6,40/, /^Rabatt.0,10/, /^Steuer0,67/, /7,37/])
})

t.test('a cart with too many different products says so', async t => {
  const page = await open(t)
  await page.getByRole('button', { name: 'Add Night Trains' }).click()
  await page.getByRole('link', { name: 'Check out' }).click()

  const lines = Array.from({ length: 101 }, (_, index) => ({ name: `P-${index}`, quantity: 1 }))
  await page.route('**/checkout', route => route.continue({ postData: JSON.stringify({ lines }) }))
  await page.getByRole('button', { name: 'Order and pay' }).click()
  await page.getByText('Your cart has too many different products.').waitFor()
})

t.test('a checkout that was left open in test mode doesn’t block an order once the store is live', async t => {
  const page = await open(t)
  await page.getByRole('button', { name: 'Add Night Trains' }).click()

  const checkOut = async () => {
    await page.goto(`${cluster.url}/#basket`)
    await page.getByRole('button', { name: 'Order and pay' }).click()
    await page.waitForURL(`${stripe.url}/**`)
  }

  await checkOut()
  await setStore({ key: 'sk_live_51TheKeyThatNobodyReads' })
  await checkOut()
  t.match(page.url(), '/cs_live_')
})

t.test('bookmarked admin URLs redirect to the admin', async t => {
  const page = await open(t, `/#token=${cluster.adminToken}`)
  await page.getByRole('link', { name: 'Orders', exact: true }).waitFor()
  t.equal(page.url(), `${cluster.url}/shop`)

  await page.goto(`${cluster.url}/#orders/1`)
  await page.waitForURL('**/shop#orders/1')
})

t.test('a missing or unused translation fails the build', async t => {
  const { sentence, finish } = createTranslator('de')
  t.throws(() => sentence('Nobody has translated this.'), /missing: "Nobody has translated this\." in de\/shared\.json/)
  t.throws(finish, /no page uses these translations/)
})

t.test('the storefront is smaller than 30 KB, excluding images', async t => {
  const publicDirectory = new URL('../../apps/frontend/dist/public/', import.meta.url)
  for (const language of ['en', 'de']) {
    t.ok(statSync(new URL(`store.${language}.html.gz`, publicDirectory)).size < 30_000, language)
  }
})

t.test('the browsers logged no errors', async t => t.same(browserErrors, []))
