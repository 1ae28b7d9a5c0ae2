import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@bazaar/cluster'
import type { CheckoutResponse, OrderDetails } from '@bazaar/contract'
import t from 'tap'
import {
  browserErrors,
  browserTimeoutMs,
  findAccessibilityViolations,
  launchBrowser,
  openPage,
} from '../support/browser.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import type { PaymentOptions } from '../support/mocks/stripe-api/payments.ts'
import { StripeServer } from '../support/mocks/stripe-api/stripe-server.ts'
import { waitFor } from '../support/wait.ts'

// Tests how the owner sets up and runs the online store.
const dataDirectory = mkdtempSync(join(tmpdir(), 'bazaar-online-'))
t.teardown(() => rmSync(dataDirectory, { recursive: true, force: true }))
const browser = await launchBrowser()
const stripe = await StripeServer.start()
t.teardown(() => stripe.stop())
process.env.BAZAAR_STRIPE_URL = stripe.url
const products = [{ name: 'LP-01', title: 'Night Trains, vinyl', price: 34, quantity: 300 }]

/** The owner's separate website, which contains only a buy button. */
let buttonHtml = ''
const website = createServer((_request, response) => response.setHeader('content-type', 'text/html').end(buttonHtml))
await new Promise<void>(resolve => website.listen(0, '127.0.0.1', resolve))
t.teardown(() => website.close())
const websiteUrl = `http://127.0.0.1:${(website.address() as AddressInfo).port}`

const cluster = await startCluster({ data: dataDirectory, products, currency: 'EUR', restock: 0, cors: [websiteUrl] })
t.teardown(() => cluster.stop())
const signInUrl = `${cluster.url}/#token=${cluster.adminToken}`
const page = await openPage(t, browser, signInUrl)
const germanPhone = await openPage(t, browser, signInUrl, { locale: 'de-DE', viewport: { width: 390, height: 800 } })

async function request<T>(method: string, path: string, body?: object): Promise<T> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const response = await fetch(cluster.url + path, { method, headers, body: JSON.stringify(body) })
  const { data } = (await response.json()) as { data: T }

  return data
}

const read = <T>(path: string) => request<T>('GET', path)
const placeOrder = (body: object) => request<OrderDetails>('POST', '/orders', body)
const changeOrder = (number: number, body: object) => request<OrderDetails>('PATCH', `/orders/${number}`, body)

const stripeKey = 'sk_test_4eC39HqLyjWDarjtT1zdp7dc'

t.test('the store is set up on one page, and a wrong Stripe API key doesn’t clear the form', async t => {
  await page.getByRole('link', { name: 'Online' }).click()
  await page.getByLabel('Name', { exact: true }).fill('Night Trains, the tour')
  await page.getByLabel('Secret key').fill('sk_wrong')
  await page.getByRole('button', { name: 'Open the store' }).click()
  await page.getByRole('alert').filter({ hasText: 'First say how customers get their goods.' }).waitFor()

  await page.getByLabel('What customers choose').fill('To Germany and Austria')
  await page.getByLabel('Countries').first().fill('Germny, AT')
  await page.getByText('“Germny” is no country that Stripe knows.').waitFor()
  await page.getByLabel('Countries').first().fill('germany and AT')
  await page.getByText('Customers give an address in: Germany, Austria.').waitFor()
  await page.getByLabel('Price', { exact: true }).first().fill('4,90')
  await page.getByLabel('Each additional item').first().fill('1,50')
  await page.getByLabel('What customers choose').nth(1).fill('Pick up')
  await page.getByLabel('Text of Imprint').fill('Example Band, 10115 Berlin')

  // Phones can reload a page without warning.
  await page.reload()
  await page.getByLabel('Secret key').fill('sk_wrong')
  await page.getByRole('button', { name: 'Open the store' }).click()
  await page
    .locator('section', { hasText: 'Money' })
    .getByRole('alert')
    .filter({ hasText: /Stripe refuses this key: .*Invalid API key\./ })
    .waitFor()
  t.equal(await page.getByLabel('Secret key').inputValue(), 'sk_wrong')

  await page.getByLabel('Secret key').fill(stripeKey)
  await page.getByRole('button', { name: 'Open the store' }).click()
  await page.getByRole('heading', { name: /^Customers can buy at/ }).waitFor()
  t.match(await read('/store'), {
    name: 'Night Trains, the tour',
    delivery: [
      { title: 'To Germany and Austria', countries: ['DE', 'AT'], price: 4.9, extraItemPrice: 1.5 },
      { title: 'Pick up', countries: [], price: 0 },
    ],
    pages: [{ title: 'Imprint', text: 'Example Band, 10115 Berlin' }],
  })

  const browserState = await page.evaluate(
    'JSON.stringify([{ ...localStorage }, { ...sessionStorage }]) + document.body.innerHTML',
  )
  t.notMatch(browserState, stripeKey, "the browser doesn't store the key")
})

t.test('two owners who save at once keep both changes, and a conflict on one field is reported', async t => {
  await germanPhone.getByRole('link', { name: 'Online' }).click()
  const nameField = germanPhone.getByLabel('Name', { exact: true })
  const taglineField = page.getByLabel('A sentence below it')
  await nameField.fill('Nachtzüge')
  await taglineField.fill('We pack on Mondays.')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('Saved.').waitFor()
  await germanPhone.getByRole('button', { name: 'Speichern' }).click()
  await germanPhone.getByText('Gespeichert.').waitFor()
  t.match(await read('/store'), { name: 'Nachtzüge', text: 'We pack on Mondays.' })

  await page.getByLabel('Name', { exact: true }).fill('Night Trains')
  await nameField.fill('Züge')
  await germanPhone.getByRole('button', { name: 'Speichern' }).click()
  await germanPhone.getByText('Gespeichert.').waitFor()
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('alert').filter({ hasText: 'Somebody else has changed this, too: Name.' }).waitFor()
  t.match(await read('/store'), { name: 'Züge' })

  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('Saved.').waitFor()
  t.match(await read('/store'), { name: 'Night Trains' })
})

t.test('an uploaded photo is scaled down and loses its location data', async t => {
  const drawJpegScript = `(async () => {
    const canvas = new OffscreenCanvas(3000, 1500)
    canvas.getContext('2d').fillRect(0, 0, 3000, 1500)
    return [...new Uint8Array(await (await canvas.convertToBlob({ type: 'image/jpeg' })).arrayBuffer())]
  })()`
  const jpeg = Buffer.from((await page.evaluate(drawJpegScript)) as number[])

  // Insert an Exif segment after the two bytes that start every JPEG.
  const exif = Buffer.from('Exif\0\0 52.52 N, 13.40 E')
  const exifHeader = Buffer.from([0xff, 0xe1, 0, exif.length + 2])
  const photo = Buffer.concat([jpeg.subarray(0, 2), exifHeader, exif, jpeg.subarray(2)])

  await page.getByRole('link', { name: 'Products', exact: true }).click()
  await page.getByRole('link', { name: 'Night Trains, vinyl' }).click()
  await page.getByLabel('Another picture').setInputFiles({ name: 'p.jpg', mimeType: 'image/jpeg', buffer: photo })

  const picture = page.getByRole('img', { name: 'Picture of Night Trains, vinyl' })
  await picture.waitFor()
  await page.getByLabel('Text', { exact: true }).fill('Numbered, 300 copies')

  // Unsaved input survives closing the panel.
  await page.getByRole('button', { name: 'Close' }).click()
  await page.getByRole('link', { name: 'Night Trains, vinyl' }).click()
  await page.getByRole('region').or(page.getByRole('complementary')).getByRole('button', { name: 'Save' }).click()
  await waitFor('the storefront product list', async () => {
    const [product] = await read<{ picture?: string; text?: string }[]>('/store/products')
    return product?.picture !== undefined && product.text === 'Numbered, 300 copies'
  })

  const stored = Buffer.from(await (await fetch(`${cluster.url}/products/LP-01/picture`)).arrayBuffer())
  t.notOk(stored.includes('Exif'))
  t.equal(await picture.evaluate('document.querySelector(".picture img").naturalWidth'), 1200)
})

const beginCheckout = (quantity = 1) =>
  request<CheckoutResponse>('POST', '/checkout', { lines: [{ name: 'LP-01', quantity }] })

/** Buys records in the online store and pays for them. */
async function buyAndPay(quantity = 1, options: PaymentOptions = {}): Promise<OrderDetails> {
  const data = await beginCheckout(quantity)
  stripe.pay(data.page, options)
  await waitFor('the payment', async () => (await read<{ state: string }>(`/checkout/${data.page}`)).state === 'paid')

  return read(`/orders/${data.number}`)
}

const getRefundedCents = ({ payment }: OrderDetails) =>
  stripe.all('charge').find(charge => charge.payment_intent === payment?.intentId)?.amount_refunded

t.test('an online order shows its shipping address and can be refunded in part or in full', async t => {
  const order = await buyAndPay()
  await page.goto(`${cluster.url}/shop#orders/${order.number}`)
  await page.getByText('1 Example Street').waitFor()

  const browserState = await page.evaluate('JSON.stringify([{ ...localStorage }, { ...sessionStorage }])')
  t.notMatch(browserState, /Example Street|kim@/, "the browser doesn't store the address")

  await page.getByRole('button', { name: 'Give money back' }).click()
  await page.getByLabel('Amount, €38.90 at most').fill('3,90')
  await page.getByLabel('Reason').fill('scratched')
  await page.getByRole('button', { name: 'Pay it back' }).click()
  await page.getByText('Noted: scratched').waitFor()
  t.equal(getRefundedCents(order), 390)

  const confirmation = page.getByRole('heading', { name: `Cancel order ${order.number}?` })
  const clickCancel = () => click('Cancel and pay back €35.00')

  await clickCancel()
  await confirmation.waitFor()

  // Someone ships the order first, so the owner is about to confirm based on an outdated state.
  await changeOrder(order.number, { packed: true })
  await clickCancel()
  await page.getByText(new RegExp(`Order ${order.number} was packed .+\\. It was paid when you opened it\\.`)).waitFor()
  t.equal(getRefundedCents(order), 390)

  await clickCancel()
  await confirmation.waitFor()
  await clickCancel()
  await page.getByText('Cancelled; not for sale again').waitFor()

  // The cancellation is written to the order log before the refund is sent to Stripe.
  await waitFor('the refund', () => getRefundedCents(order) === 3890)
})

t.test('the sales report separates cash, card, and online sales, and lists the refunds that are due', async t => {
  const lines = [{ name: 'LP-01', quantity: 1 }]
  await placeOrder({ lines, data: { payment: 'card' } })
  const { number } = await placeOrder({ lines, data: { payment: 'cash' } })
  await changeOrder(number, { state: 'cancelled' })

  await page.getByRole('link', { name: 'Day', exact: true }).click()

  for (const rowName of ['In cash €34.00', 'By card €34.00', 'In the store €0.00']) {
    await page.getByRole('row', { name: rowName }).waitFor()
  }

  await page.getByRole('heading', { name: 'Give back €34.00.' }).waitFor()

  await page.getByRole('link', { name: `Order ${number}` }).click()
  await page.getByRole('button', { name: 'I gave back €34.00' }).click()
  await page.getByText('€34.00 given back in all').waitFor()

  await page.getByRole('link', { name: 'Day', exact: true }).click()
  await page.getByRole('row', { name: 'In cash €0.00' }).waitFor()
  t.equal(await page.getByRole('heading', { name: /^Give back/ }).count(), 0)
})

t.test('the buy button in the docs matches the one in the admin, and works on another website', async t => {
  await page.getByRole('link', { name: 'Online' }).click()
  buttonHtml = (await page.getByText('<button').textContent()) ?? ''
  const guide = readFileSync(new URL('../../docs/store.md', import.meta.url), 'utf8')
  const documentedHtml = /```html\n(.*?)\n```/s.exec(guide)?.[1]
  t.equal(buttonHtml.replaceAll(`${cluster.url}/`, 'https://shop.example/'), documentedHtml)

  const context = await browser.newContext()
  context.setDefaultTimeout(browserTimeoutMs)
  t.teardown(() => context.close())
  const visitor = await context.newPage()
  await visitor.goto(websiteUrl)
  await visitor.getByRole('button', { name: 'Buy' }).click()
  await visitor.getByRole('button', { name: 'Pay', exact: true }).click()
  await visitor.getByRole('heading', { name: /^Thank you/ }).waitFor()
})

/** Moves the pointer away first, because the admin ignores clicks on a button that appears under a resting pointer. */
async function click(name: string): Promise<void> {
  await page.mouse.move(0, 0)
  await page.getByRole('button', { name, exact: true }).click()
}

const openAdmin = (hash: string) => page.goto(`${cluster.url}/shop#${hash}`)
const reconcile = () => request('POST', '/store/reconcile')

t.test(
  'discount codes, tax, and the cart limit are saved, and shipping keeps its rate for additional items',
  async t => {
    await page.getByLabel('Accept discount codes').check()
    await page.getByRole('combobox', { name: 'Tax' }).selectOption('Added at checkout')
    await page.getByLabel('Most items per product in a cart').fill('4')
    await page.getByLabel('Takes').first().fill('3 days')
    await click('Save')
    await page.getByText('Saved.').waitFor()

    t.match(await read('/store'), {
      promotionCodes: true,
      stripeTax: 'exclusive',
      maxItemsPerProduct: 4,
      delivery: [{ text: '3 days', extraItemPrice: 1.5 }],
    })
  },
)

t.test('an order follows Stripe through a discounted return, a failed refund, and a lost dispute', async t => {
  // Two records cost 68.00 - 8.00 + 6.00 in tax. Shipping costs 6.40 + 0.64 in tax.
  const order = await buyAndPay(2, { discount: 800, tax: 664 })
  await openAdmin(`orders/${order.number}`)
  await click('Something came back')
  await page.getByLabel('Night Trains, vinyl that came back').fill('1')
  await page.getByText('Refund €33.00.').waitFor()
  await click('Take it back')

  stripe.refundStatus = 'pending'
  await click('Pay back €33.00')
  await page.getByText('A refund of €33.00 is pending.').waitFor()
  await page.getByRole('button', { name: 'Cancel and pay back €40.04' }).waitFor()
  stripe.refundStatus = 'succeeded'

  stripe.failRefund(stripe.all('refund')[0]?.id ?? '')
  await reconcile()
  await page.getByText('A refund failed').waitFor()
  await page.getByRole('button', { name: 'Pay back €33.00', exact: true }).waitFor()

  const dispute = stripe.openDispute(order.payment?.sessionId ?? '', { amount: 1000 })
  await reconcile()
  await page.getByText('The customer disputed this payment: fraudulent.').waitFor()
  t.equal(await page.getByRole('button', { name: /pay back/i }).count(), 0)

  stripe.closeDispute(dispute.id, 'lost')
  await reconcile()
  await page.getByText('Chargeback: €10.00.').waitFor()

  await openAdmin('day')
  await page.getByRole('row', { name: /^Chargebacks .€10.00/ }).waitFor()
  await page.getByText('Includes €6.64 in tax.').waitFor()
})

t.test('staff can mark an unpaid store order as paid, which closes its checkout', async t => {
  const { number, page: sessionId } = await beginCheckout()
  await openAdmin(`orders/${number}`)
  await click('Mark as paid')
  await page.getByText('Paid outside Stripe.').waitFor()
  t.equal(stripe.get(sessionId).status, 'expired')
})

t.test('the settings show why Stripe rejects checkouts, and reconcile on request', async () => {
  stripe.rule = ({ method }) => (method === 'POST' ? refusal(400, 'Your account is under review.') : undefined)
  await beginCheckout()
  stripe.rule = null

  await openAdmin('online')
  await page.locator('section', { hasText: 'Money' }).getByText('Your account is under review.').waitFor()
  await click('Reconcile with Stripe')
  await page.getByText(/^Payments checked: [1-9]/).waitFor()
})

t.test('the owner is told that a live key voids the test orders, which are then labeled', async t => {
  await click('Type another key')
  await page.getByText('all test orders are voided and their items are restocked').waitFor()
  await page.getByLabel('Secret key').fill('sk_live_4eC39HqLyjWDarjtT1zdp7dc')
  await click('Use this key')
  await page.getByRole('button', { name: 'Type another key' }).waitFor()

  await openAdmin('orders/1')
  await page.getByText('This test order was voided.').waitFor()
  t.ok(await page.getByText('Voided test').count())
  await openAdmin('online')
})

t.test('the settings pass axe and fit a phone, and the browsers logged no errors', async t => {
  for (const openedPage of [page, germanPhone]) t.same(await findAccessibilityViolations(openedPage), [])
  t.ok(await germanPhone.evaluate('document.documentElement.scrollWidth <= innerWidth'))
  t.same(browserErrors, [])
})
