import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { createPng } from '../support/images.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { buy, tryCheckout } from '../support/store/buyer.ts'
import { liveKey, openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Tests the cart, the order page and withdrawals in real browsers, against real processes and a mock of Stripe.
const browser = await launchBrowser()
const stripe = await startStripe(t)
const mailServer = await startMockSmtpServer()
t.teardown(() => mailServer.stop())

const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')

const setStore = (settings: object) => store.requestOrThrow('PUT', '/store', settings)
const putProduct = (name: string, title: string, price: number, quantity: number) =>
  store.requestOrThrow('PUT', `/products/${name}`, { title, price, quantity })
const createListing = (name: string, members: object) =>
  store.requestOrThrow('POST', '/listings', { variants: [{ name, values: [] }], ...members })

function uploadImage(method: string, path: string): Promise<{ id: string; url: string }> {
  return store.requestOrThrow(method, path, createPng(300, 200))
}

const delivery = [
  { title: 'Standard', text: '2 to 3 days', countries: ['DE', 'AT'], price: 4.9, extraItemPrice: 1.5 },
  { title: 'Overseas', countries: ['US'], price: 18 },
  { title: 'Pick up at a concert', countries: [], price: 0 },
]

await openStore(store, {
  delivery,
  key: 'sk_test_51TheKeyThatNobodyReads',
  paymentMethods: 'Visa, <b>PayPal</b>',
  contactEmail: 'merch@example.org',
  mail: mailServer.account,
})

const drumTitle = 'Hand-Painted Bass Drum Head from the Winter Tour, Signed by the Whole Band'
await Promise.all([
  putProduct('LP-01', 'Night Trains', 34, 300),
  putProduct('PO-01', 'Poster', 15, 1),
  putProduct('TS-M', 'Tour shirt - M', 29, 20),
  putProduct('TS-L', 'Tour shirt - L', 29, 20),
  putProduct('constructor', 'Sticker', 0.2, 100),
  putProduct('DRUM', drumTitle, 12_500, 1),
  putProduct('TICKET', 'Ticket', 20, 50),
  putProduct('SECRET', 'Next album', 30, 50),
])

const shirtVariants = ['M', 'L'].map(size => ({ name: `TS-${size}`, values: [size] }))
const shirt = await createListing('TS-M', {
  title: 'Tour shirt',
  options: [{ name: 'Size', values: ['M', 'L'] }],
  variants: shirtVariants,
})
await createListing('DRUM', { title: drumTitle, delivery: 'pickup' })
await createListing('TICKET', { title: 'Ticket', delivery: 'none' })
await createListing('SECRET', { title: 'Next album', isDraft: true })

const phone = { viewport: { width: 390, height: 844 }, locale: 'en-DE' }
const open = (t: Pick<Test, 'teardown'>, path: string, options: BrowserContextOptions = phone): Promise<Page> =>
  openPage(t, browser, store.url + path, options)

const getButton = (page: Page, name: string | RegExp) => page.getByRole('button', { name })
const waitForHeading = (page: Page, name: string | RegExp) => page.getByRole('heading', { name }).waitFor()
const waitForAlert = (page: Page, text: string) => page.getByRole('alert').getByText(text).waitFor()
const listTitles = (page: Page) => page.locator('.lines b').allTextContents()

async function addByLink(page: Page, query: string): Promise<void> {
  await page.goto(`${store.url}/cart?add=${query}`)
  await page.waitForURL(`${store.url}/cart`)
}

async function openCart(t: Pick<Test, 'teardown'>, first: string, ...others: string[]): Promise<Page> {
  const page = await open(t, `/cart?add=${first}`)
  await page.waitForURL(`${store.url}/cart`)
  for (const query of others) await addByLink(page, query)

  return page
}

/** Keeps the page from learning of a change by itself, so that its checkout runs into it. */
async function stopPolling(page: Page): Promise<void> {
  await getButton(page, 'Order and pay').waitFor()
  await page.evaluate(`Object.defineProperty(document, 'hidden', { value: true })`)
}

/** Clicks the order button, and returns the Checkout Session that it leads to. */
async function checkOut(page: Page, label = 'Order and pay') {
  await getButton(page, label).click()
  return waitForStripe(page)
}

async function waitForStripe(page: Page) {
  await page.waitForURL(`${stripe.url}/**`)

  const session = stripe.all('checkout.session').find(({ url }) => url === page.url())
  if (session === undefined) throw new Error(`${page.url()} is no Checkout Session`)
  return session
}

async function pay(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Pay', exact: true }).click()
  await waitForHeading(page, /^Thank you/)
}

t.test('a customer buys using only the keyboard, sees that the order has shipped, and withdraws', async t => {
  const page = await openCart(t, 'LP-01')
  const { keyboard } = page

  /** Presses Tab until the focused control matches the selector. */
  const tabTo = async (selector: string) => {
    for (let steps = 0; steps < 30; steps++) {
      await keyboard.press('Tab')
      if ((await page.locator(`${selector}:focus`).count()) > 0) return
    }

    throw new Error(`${selector} can't be reached with the keyboard`)
  }

  await page.goto(`${store.url}/${shirt.link}`)
  await tabTo('.choice')
  await keyboard.press('Enter')
  await tabTo('button:text("Add to cart")')
  await keyboard.press('Enter')

  await page.getByText('Ways to pay: Visa, <b>PayPal</b>').waitFor()
  await tabTo('select')
  await keyboard.press('ArrowUp')
  await tabTo('button:text("Order and pay €69.40")')
  await keyboard.press('Enter')

  const { id, metadata, shipping_address_collection } = await waitForStripe(page)
  t.strictSame(shipping_address_collection?.allowed_countries, ['AT'])

  await keyboard.press('Tab')
  await keyboard.press('Enter')
  await waitForHeading(page, 'Thank you! We got your order.')
  await page.getByText('M · Qty 1').waitFor()
  t.strictSame(await listTitles(page), ['Night Trains', 'Tour shirt'])

  const number = Number(metadata.order)
  await store.requestOrThrow('PATCH', `/orders/${number}`, {
    packed: true,
    tracking: { carrier: 'UPS', number: '1Z9' },
  })
  await page.goto(`${store.url}/?paid=${id}`)
  await waitForHeading(page, 'Your order is on its way')
  await waitForHeading(page, 'Shipping address')

  const trackingLink = page.getByRole('link', { name: 'Track package' })
  t.equal(await trackingLink.getAttribute('href'), 'https://www.ups.com/track?tracknum=1Z9')
  t.match(
    await page.locator('.part').innerText(),
    'If you have a right of withdrawal, you can use it for all or part of your order.\n\nWithdraw from contract',
    'the page promises no right, because a ticket has none',
  )

  await page.emulateMedia({ media: 'print' })
  t.equal(await page.locator(':is(.button, nav, .cart-link):visible').count(), 0, 'a printout has no controls')
  await page.emulateMedia({ media: 'screen' })

  // Emails from older releases have this link.
  await page.goto(`${store.url}/?paid=${id}#withdraw`)
  await page.getByLabel('Name').fill('Mara Example')
  await tabTo('[type=radio]')
  await keyboard.press('Space')
  await keyboard.press('Enter')
  await page.getByText(`You withdrew from the contract for order #${number}.`).waitFor()
  await page.getByText('any refund that is due').waitFor()

  await page.goto(`${store.url}/cart`)
  await waitForHeading(page, 'Your cart is empty')
})

t.test('French and Spanish cover the purchase, Stripe Checkout, and the email', async t => {
  for (const [language, orderLabel, thanks, withdrawalLabel] of [
    ['fr', 'Commande avec obligation de paiement', 'Merci', 'Renoncer au contrat ici'],
    ['es', 'Pedido con obligación de pago', 'Gracias', 'Desistir del contrato aquí'],
  ] as const) {
    const page = await open(t, '/cart?add=TICKET', { viewport: { width: 320, height: 568 }, locale: language })
    t.ok(
      await getButton(page, orderLabel).evaluate(button => button.scrollWidth <= button.clientWidth),
      'the label fits',
    )
    t.equal((await checkOut(page, orderLabel)).locale, language)

    await getButton(page, 'Pay').click()
    await waitForHeading(page, thanks)
    const email = await waitFor('the email', () => mailServer.emails.find(({ text }) => text.includes(thanks)))
    t.match(email.html, withdrawalLabel)
  }
})

t.test('when two customers want the last unit, one pays and the other continues without being charged', async t => {
  const [first, second] = await Promise.all([openCart(t, 'PO-01'), openCart(t, 'PO-01', 'LP-01')])
  await stopPolling(second)

  // Drop the first response, so the storefront retries the same order.
  let attempts = 0
  await first.route('**/checkout', async route => {
    await route.fetch()
    attempts++
    return attempts === 1 ? route.abort() : route.continue()
  })
  await getButton(first, 'Order and pay €19.90').dblclick()
  const firstSession = await waitForStripe(first)

  await getButton(second, 'Order and pay €55.40').click()
  await waitForAlert(second, '“Poster” is reserved for another order.')
  await getButton(second, 'Continue with what’s available').click()
  await getButton(second, 'Order and pay €38.90').waitFor()

  t.equal((await store.requestAsBuyer('GET', '/page/cart?name=PO-01')).data[0].inCarts, 1)
  await addByLink(second, 'PO-01')
  await waitForAlert(second, '“Poster” is reserved for another order.')

  // A customer who leaves Stripe Checkout keeps the reserved unit for their next order.
  await first.goto(firstSession.cancel_url ?? '')
  await first.getByLabel('Pick up at a concert').check()
  await checkOut(first, 'Order and pay €15.00')
  await pay(first)

  const orders: { state: string; lines: { name: string }[] }[] = await store.requestOrThrow('GET', '/orders')
  const posterOrders = orders.filter(({ lines }) => lines.some(({ name }) => name === 'PO-01'))
  t.strictSame(posterOrders.map(({ state }) => state).sort(), ['cancelled', 'placed'])
})

t.test('a customer isn’t locked out by their own reservation, and emptying the cart releases it', async t => {
  await putProduct('vase', 'Vase', 80, 1)
  const readVase = async () => (await store.requestAsBuyer('GET', '/page/cart?name=vase')).data[0]
  const page = await openCart(t, 'vase')
  const { id } = await checkOut(page)
  await waitFor('the reserved unit to show', async () => (await readVase()).inCarts === 1)

  await page.goto(`${store.url}/p/vase`)
  await page.getByText('Only 1 left').waitFor()
  await page.goto(`${store.url}/search?q=vase`)
  await page.getByText('Only 1 left').waitFor()

  await page.goto(`${store.url}/cart`)
  await getButton(page, 'Remove Vase').click()
  await waitFor('the vase to be released', async () => (await readVase()).available === 1)
  t.equal(stripe.get(id).status, 'expired')

  await addByLink(page, 'vase')
  const paid = await checkOut(page)
  await pay(page)
  t.hasStrict(await store.requestAsBuyer('DELETE', `/page/checkout/${paid.id}`), { error: { reason: 'ALREADY_PAID' } })
})

t.test('a customer who waits for Stripe with the last unit stays in line, also after a reload', async t => {
  await putProduct('bowl', 'Bowl', 41, 1)
  const page = await openCart(t, 'bowl', 'LP-01')
  const stripeResponds = Promise.withResolvers<undefined>()
  stripe.rule = ({ method }) => (method === 'POST' ? stripeResponds.promise : undefined)
  t.teardown(() => Object.assign(stripe, { rule: null }))

  await getButton(page, 'Order and pay €81.40').click()
  await waitFor('the reservation', async () => (await store.getStock('bowl')) === 0)
  await page.reload()
  await getButton(page, 'You’re in line').waitFor()
  t.equal(await page.getByRole('alert').textContent(), '')

  stripeResponds.resolve(undefined)
  t.equal((await waitForStripe(page)).amount_total, 8140)
})

t.test('a double tap adds one unit, and the cart’s number keeps to the limit on every page', async t => {
  await store.requestOrThrow('PUT', '/products/pin', { title: 'Pin', price: 3, quantity: 9, perCustomer: 2 })
  const page = await open(t, '/')
  const addTwice = `const form = document.querySelector('form[action=cart]'); form.requestSubmit(); form.requestSubmit()`

  for (const quantity of ['1', '2', '2']) {
    await page.goto(`${store.url}/p/pin`)
    await page.evaluate(addTwice)
    t.equal(await page.locator('.stepper span').textContent(), quantity)
  }

  await page.goto(store.url)
  await page.getByRole('link', { name: 'Cart 2' }).waitFor()
})

t.test('a product with a launch time counts down, and its extra shipping is charged', async t => {
  await putProduct('BOWL', 'Bowl', 60, 5)
  const opensAt = Date.now() + 3_600_000
  const { id } = await createListing('BOWL', { title: 'Bowl', opens: new Date(opensAt), extraShipping: 7.5 })
  await t.rejects(store.requestOrThrow('PUT', `/listings/${id}`, { extraShipping: 0.001 }), /at most 2 decimals/)

  const page = await openCart(t, 'BOWL&quantity=2')
  await waitForAlert(page, '“Bowl” goes on sale')
  t.ok(await getButton(page, 'Order and pay').isDisabled())

  await page.goto(`${store.url}/p/${id}`)
  await page
    .getByRole('timer')
    .getByText(/^\d+:\d\d/)
    .waitFor()
  t.ok(await getButton(page, 'Coming soon').isDisabled())
  t.match(await page.locator('.buy').textContent(), 'Shipping from €12.40.')

  // The page opens by its own clock, without a response from the server.
  await page.evaluate(`Object.defineProperty(document, 'hidden', { value: true })`)
  await page.evaluate('{ const { now } = Date; Date.now = () => now() + 7_200_000 }')
  await getButton(page, 'Add to cart').waitFor()

  await store.requestOrThrow('PUT', `/listings/${id}`, { opens: null })
  await page.goto(`${store.url}/cart`)
  t.equal((await checkOut(page, 'Order and pay €141.40')).amount_total, 14_140)
})

t.test('a link from another website adds its product once, or says why it can’t', async t => {
  const page = await openCart(t, 'Night+Trains&quantity=2')
  await page.reload()
  await getButton(page, 'Order and pay €74.40').waitFor()

  for (const [query, message] of [
    ['NOPE', 'We couldn’t find the product from your link.'],
    ['SECRET', 'We couldn’t find the product from your link.'],
    ['PO-01', '“Poster” is'],
    ['LP-01&quantity=99', 'You can buy at most 10 of “Night Trains” at a time.'],
  ] as const) {
    await addByLink(page, query)
    await waitForAlert(page, message)
  }

  t.strictSame(await listTitles(page), ['Night Trains'])
  t.equal(
    (await tryCheckout(store, { lines: [{ name: 'Next album', quantity: 1 }] })).error.reason,
    'PRODUCT_NOT_FOUND',
  )
})

t.test('a cart from an older release opens, and two tabs share it', async t => {
  const page = await open(t, '/cart', { ...phone, locale: 'en-GB' })
  const stored = JSON.stringify({ units: { 'LP-01': 1, GONE: 1 }, delivery: 'Overseas' })
  await page.evaluate(`localStorage.setItem('bazaar-store /', ${JSON.stringify(stored)})`)
  await page.goto(`${store.url}/#basket`)

  await waitForAlert(page, '“GONE” is no longer available.')
  await getButton(page, 'Remove GONE').click()
  await getButton(page, 'Order and pay €52.00').waitFor()

  const otherTab = await page.context().newPage()
  await addByLink(otherTab, 'TS-L')
  await getButton(page, 'Order and pay €81.00').waitFor()
})

t.test('the country decides the shipping methods, and is remembered', async t => {
  const page = await open(t, '/cart?add=LP-01', { ...phone, locale: 'en-US' })
  await getButton(page, 'Order and pay €38.90').waitFor()
  t.equal(await page.getByLabel('Ship to').inputValue(), 'DE', "the browser's language doesn't choose the rate")

  const productTab = await page.context().newPage()
  await productTab.goto(`${store.url}/p/${shirt.id}`)
  const waitForQuote = (text: string) => productTab.locator('.buy small').getByText(text).waitFor()
  await waitForQuote('Shipping from €4.90.')

  await page.getByLabel('Ship to').selectOption('Another country')
  await page.getByText('We ship only to the countries in this list.').waitFor()
  t.ok(await getButton(page, 'Order and pay').isDisabled(), 'pickup is not chosen for the customer')
  await waitForQuote('We don’t ship to your country. Pickup is available.')

  await page.getByLabel('Ship to').selectOption('United States')
  await productTab.reload()
  await waitForQuote('Shipping to United States from €18.00.')
  await page.reload()
  await getButton(page, 'Order and pay €52.00').waitFor()
  t.strictSame(await page.locator('.method').allTextContents(), ['Overseas€18.00', 'Pick up at a concertFree'])
})

t.test('tickets need no shipping, and a pickup-only item makes the whole order a pickup', async t => {
  const page = await openCart(t, 'TICKET&quantity=3')
  await page.getByText('Nothing in your cart needs shipping.').waitFor()
  const session = await checkOut(page, 'Order and pay €60.00')
  t.equal(session.shipping_address_collection, null)

  await pay(page)
  const toShip: { number: number }[] = await store.requestOrThrow('GET', '/orders?packed=false')
  t.notOk(toShip.some(({ number }) => number === Number(session.metadata.order)))

  for (const name of ['TICKET', 'LP-01']) await addByLink(page, name)
  await getButton(page, 'Order and pay €58.90').waitFor()

  await addByLink(page, 'DRUM')
  await page.getByText('To have the rest shipped, order it separately.').waitFor()
  t.strictSame(await page.locator('.method').allTextContents(), ['Pick up at a concertFree'])
})

t.test('a customer who picks up their order is told when it’s ready, in the language of the storefront', async t => {
  const page = await open(t, '/cart?add=LP-01', { ...phone, locale: 'de-DE' })
  await page.getByText('Pick up at a concert').click()

  const { metadata } = await checkOut(page, 'Zahlungspflichtig bestellen')
  t.equal(metadata.language, 'de')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await waitForHeading(page, 'Abholung')

  await store.requestOrThrow('PATCH', `/orders/${metadata.order}`, { packed: true })
  await page.reload()
  await waitForHeading(page, 'Ihre Bestellung ist abholbereit')
})

t.test('a failed checkout says why', async t => {
  const page = await openCart(t, 'TS-M')
  await stopPolling(page)

  const expectFailure = async (message: string) => {
    await page.mouse.move(0, 0)
    await pressButton(getButton(page, 'Order and pay'))
    await waitForAlert(page, message)
  }

  await store.requestOrThrow('PUT', '/products/TS-M', { price: 31 })
  await expectFailure('The price of “Tour shirt - M” has changed to €31.00.')

  await setStore({ delivery: delivery.with(0, { title: 'Standard', countries: ['DE'], price: 6 }) })
  await expectFailure('The shipping cost has changed.')

  await getButton(page, 'Order and pay €37.00').waitFor()
  await setStore({ delivery: delivery.with(0, { title: 'Tracked', countries: ['DE'], price: 7 }) })
  await expectFailure('The shipping options have changed.')

  const lines = Array.from({ length: 101 }, (_, index) => ({ name: `P-${index}`, quantity: 1 }))
  await page.route('**/checkout', route => route.continue({ postData: JSON.stringify({ lines }) }), { times: 1 })
  await expectFailure('Your cart has too many different products.')

  await setStore({ delivery, isOpen: false })
  await expectFailure('The store is closed right now.')
  await setStore({ isOpen: true })
})

t.test('a size that sells out can be swapped for the next one', async t => {
  const page = await openCart(t, 'TS-L')
  await store.requestOrThrow('POST', '/products/TS-L/stock', { quantity: -20, reason: 'damaged' })
  await page.reload()

  await waitForAlert(page, '“Tour shirt - L” is sold out.')
  await getButton(page, 'Take M instead').click()
  await getButton(page, 'Order and pay €35.90').waitFor()
})

t.test('a buyer withdraws from two items one after the other, and their words stay out of the log', async t => {
  const email = 'mara@example.org'
  const { number, page: sessionId } = await buy(store, stripe, { lines: [{ name: 'LP-01', quantity: 3 }] }, { email })
  const waitForReceipt = (items: string) =>
    waitFor(`the receipt for ${items}`, () => mailServer.listEmailsTo(email).some(({ text }) => text.includes(items)))

  const page = await open(t, '/withdraw')
  await page.getByLabel('Name').fill('Mara Example')
  await page.getByLabel('Order number').fill(`#${number}`)
  await page.getByLabel('Email').fill(email)
  await page.getByLabel('Only some items').check()
  await page.getByLabel('Which items?').fill('The <b>scratched</b> one')
  await getButton(page, 'Confirm withdrawal').click()
  await page.getByText(`You withdrew from part of order #${number}: The <b>scratched</b> one`).waitFor()
  await waitForReceipt('The <b>scratched</b> one')

  const admin = await open(t, `/shop#token=${store.adminToken}`, { locale: 'en-US' })
  await admin.goto(`${store.url}/shop#orders/${number}`)
  await admin.getByText(/withdrew from part of the order on .*: “The <b>scratched<\/b> one”/).waitFor()
  await getButton(admin, 'Choose items to refund').waitFor()
  await getButton(admin, 'Mark as resolved').click()

  const findAlert = async () => (await store.listAlertsExceptMissingBackup()).find(({ order }) => order === number)
  await waitFor('the alert to end', async () => (await findAlert()) === undefined)

  const second = { page: sessionId, items: 'The warped one' }
  const withdraw = () =>
    waitFor('a turn', async () => (await store.requestAsBuyer('POST', '/withdrawals', second)).data ?? null)
  t.strictSame(await withdraw(), await withdraw(), 'a retry gets the same receipt')
  t.hasStrict(await waitFor('the new alert', async () => (await findAlert()) ?? null), {
    kind: 'withdrawal',
    cause: 'partial',
  })
  await waitForReceipt('The warped one')
  await admin.getByText(/withdrew from part of the order on .*: “The warped one”/).waitFor()

  const logFiles = globSync(join(store.dataDirectory, '**/log.jsonl'))
  const logs = logFiles.map(path => readFileSync(path, 'utf8')).join()
  t.match(logs, '"isPartial":true')
  t.notMatch(logs, /scratched|warped/)
})

t.test('a withdrawal covers what the customer chose, and promises no second refund', async t => {
  const { number, page: sessionId } = await buy(store, stripe, { lines: [{ name: 'LP-01', quantity: 2 }] })
  await store.requestOrThrow('POST', `/orders/${number}/refund`, { total: 74.4 })
  const page = await open(t, `/withdraw?paid=${sessionId}`)
  const listInvalid = () => page.locator('input:invalid').evaluateAll(inputs => inputs.map(({ name }) => name))

  await page.getByLabel('Name').fill('  ')
  t.strictSame(await listInvalid(), ['name', 'extent', 'extent'])
  await page.getByLabel('Name').fill('Mara Example')
  await page.getByLabel('Only some items').check()
  await page.getByLabel('Which items?').fill(' ')
  t.strictSame(await listInvalid(), ['items'])

  await page.getByLabel('The whole order').check()
  await getButton(page, 'Confirm withdrawal').click()
  await page.getByText(`You withdrew from the contract for order #${number}.`).waitFor()
  t.notMatch(await page.getByRole('main').innerText(), /refund|changes nothing/)

  await page.reload()
  await page.getByLabel('Name').fill('Mara Example')
  await page.getByLabel('Only some items').check()
  await page.getByLabel('Which items?').fill('One record')
  await getButton(page, 'Confirm withdrawal').click()
  await waitForAlert(page, 'already withdrawn from the whole order, so this request changes nothing')
})

t.test('an open cart notices that its earlier checkout was paid, or has ended', async t => {
  await putProduct('lamp', 'Lamp', 40, 1)
  await putProduct('scarf', 'Scarf', 29, 1)
  const [paying, leaving] = [await openCart(t, 'LP-01'), await openCart(t, 'lamp')]
  const [paid, ended] = [await checkOut(paying), await checkOut(leaving)]
  await addByLink(paying, 'scarf')
  await leaving.goto(`${store.url}/cart`)
  await getButton(leaving, 'Order and pay').waitFor()

  stripe.pay(paid.id)
  await store.requestAsBuyer('DELETE', `/page/checkout/${ended.id}`)
  await store.requestOrThrow('POST', '/orders', { lines: [{ name: 'lamp', quantity: 1 }] })
  await store.reconcile()

  await waitForAlert(leaving, '“Lamp” is sold out.')
  await waitForAlert(paying, `already placed order #${paid.metadata.order}`)
  t.strictSame(await listTitles(paying), ['Scarf'])
  t.equal((await checkOut(paying)).amount_total, 3390)
})

t.test('a cart without an earlier checkout asks only for its items', async t => {
  const page = await openCart(t, 'LP-01')
  const paths = new Set<string>()
  page.on('request', request => request.resourceType() === 'fetch' && paths.add(new URL(request.url()).pathname))

  await page.reload()
  await getButton(page, 'Order and pay').waitFor()
  await page.waitForResponse(/page\/cart/)
  await checkOut(page)
  t.strictSame([...paths], ['/page/cart', '/checkout'])
})

t.test('every view passes axe and fits the screen width, in both languages and themes', async t => {
  await uploadImage('PUT', '/store/guarantee')
  const { page: sessionId } = await buy(store, stripe, { lines: [{ name: 'TS-M', quantity: 2 }] })

  for (const [locale, width, colorScheme] of [
    ['en-GB', 390, 'light'],
    ['de-AT', 1440, 'dark'],
  ] as const) {
    const page = await open(t, '/cart', { locale, colorScheme, viewport: { width, height: 900 } })

    for (const [view, selector] of [
      ['cart?add=TS-M', '.guarantee ~ div [type=submit]'],
      ['cart?add=DRUM', '.notice'],
      [`order?paid=${sessionId}`, '.progress'],
      ['withdraw', 'form input'],
      ['?paid=cs_test_unknown', '.narrow h1'],
    ] as const) {
      await page.goto(`${store.url}/${view}`)
      await page.locator(`main ${selector}`).first().waitFor()
      t.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), `${view} fits into ${width} px`)
      t.strictSame(await findAccessibilityViolations(page), [], `${view}, ${locale}, ${colorScheme}`)
    }
  }
})

t.test('the cart explains Stripe’s minimum, the quantity limit, shipping, tax, and discount codes', async t => {
  await setStore({ promotionCodes: true, stripeTax: 'exclusive', maxItemsPerProduct: 3 })

  const page = await openCart(t, 'constructor')
  await page.getByText('You can enter a discount code at checkout.').waitFor()
  t.notMatch(await page.locator('main').textContent(), /VAT|NaN/)

  await page.getByLabel('Pick up at a concert').check()
  await getButton(page, 'Order and pay €0.20 plus tax').click()
  await waitForAlert(page, 'Your total is below the minimum')

  const addOne = getButton(page, 'Increase quantity of Sticker')
  await addOne.click()
  await addOne.click()
  t.ok(await addOne.isDisabled())

  // The owner lowers the limit while the cart is open.
  await stopPolling(page)
  await setStore({ maxItemsPerProduct: 2 })
  await page.getByLabel('Standard').check()
  await getButton(page, 'Order and pay €8.50 plus tax').click()
  await waitForAlert(page, 'You can buy at most 2 of “Sticker” at a time.')
  await page.getByRole('link', { name: 'Cart 2', exact: true }).waitFor()
  await getButton(page, 'Continue with what’s available').click()

  const { id } = await checkOut(page, 'Order and pay €6.80 plus tax')
  stripe.pay(id, { discount: 10, tax: 67 })
  await page.goto(`${store.url}/?paid=${id}&lang=de`)
  await page.getByText('Rabatt').waitFor()

  const rows = await page.locator('.sums > div').allTextContents()
  assertShape(t, rows, [/^Zwischensumme0,40/, /^Standardversand6,40/, /^Rabatt.0,10/, /^Steuer0,67/, /7,37/])
})

t.test('Stripe Checkout gets the product’s image if the store is served over HTTPS', async t => {
  const image = await uploadImage('POST', '/images')
  await store.requestOrThrow('PUT', `/listings/${shirt.id}`, { images: [image.id] })

  const home = `${store.url.replace('http:', 'https:')}/north/order`
  await store.requestAsBuyer('POST', '/checkout', { lines: [{ name: 'TS-M', quantity: 1 }], home })
  t.match(JSON.stringify(stripe.requests), new URL(image.url, home).href)
})

t.test('a checkout that was left open in test mode doesn’t block an order once the store is live', async t => {
  const page = await openCart(t, 'LP-01')
  await checkOut(page)

  await setStore({ key: liveKey })
  await page.goto(`${store.url}/cart`)
  t.match((await checkOut(page)).id, 'cs_live_')
})

t.test('a customer is told when Stripe can’t take payments', async t => {
  const page = await openCart(t, 'LP-01')
  await stopPolling(page)

  stripe.rule = () => refusal(401, 'Invalid API key.')
  await getButton(page, 'Order and pay').click()
  await waitForAlert(page, 'We can’t take payments right now.')
})

t.test('the browsers logged no errors', async t => t.strictSame(browserErrors, []))
