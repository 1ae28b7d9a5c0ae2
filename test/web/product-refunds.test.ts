import { dayMs } from '@bazaar/contract/util/days'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { buy, checkOut, getBuyerOrder, withdraw } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Cancels concerts in the admin, and checks the money at Stripe, the report, the stock, and the emails.

const stripe = await startStripe(t)
const smtp = await startMockSmtpServer()
t.teardown(() => smtp.stop())

const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store, {
  mail: smtp.account,
  promotionCodes: true,
  stripeTax: 'exclusive',
  delivery: [
    { title: 'Door', countries: [], price: 0 },
    { title: 'Box office', countries: [], price: 2 },
    { title: 'Post', countries: ['DE'], price: 5 },
  ],
})
await store.addProduct({ name: 'LP', price: 20, quantity: 100 })

const browser = await launchBrowser()
const news = 'The singer is ill, so the concert is canceled.'
let buyerCount = 0

/** Its SKUs are `NAME-standing` at €30, and `NAME-seated` at €40. */
async function addConcert(title: string): Promise<[standing: string, seated: string]> {
  const [standing, seated] = [`${title}-standing`, `${title}-seated`]
  await store.addProduct({ name: standing, price: 30, quantity: 100 })
  await store.addProduct({ name: seated, price: 40, quantity: 100 })
  await store.requestOrThrow('POST', '/listings', {
    title,
    options: [{ name: 'Ticket', values: ['Standing', 'Seated'] }],
    variants: [
      { name: standing, values: ['Standing'] },
      { name: seated, values: ['Seated'] },
    ],
  })
  return [standing, seated]
}

async function order(items: Record<string, number>, delivery = 'Door', payment: object = {}) {
  const lines = Object.entries(items).map(([name, quantity]) => ({ name, quantity }))
  const email = `buyer${++buyerCount}@example.org`
  const checkout = await buy(store, stripe, { lines, delivery }, { email, name: `Buyer ${buyerCount}`, ...payment })

  // Recording the confirmation changes the order, and a run skips an order that changes while it is being refunded.
  await store.waitForOrder(checkout.number, 'to be confirmed', ({ payment }) => payment?.emailStatus === 'sent')
  return { email, ...checkout }
}

/** Each refund that Stripe has for an order, in cents. */
function listRefunds({ page }: { page: string }): number[] {
  const intentId = stripe.get(page).payment_intent
  return stripe.all('refund').flatMap(refund => (refund.payment_intent === intentId ? refund.amount : []))
}

/** How often each buyer got the news, once nothing is left to send. */
async function countNews(orders: readonly { number: number; email: string }[]): Promise<number[]> {
  for (const { number } of orders) {
    await waitFor('the messages', async () => {
      const emails = await store.requestOrThrow('GET', `/orders/${number}/emails`)
      return emails.every(({ kind, status }) => kind !== 'message' || status === 'sent')
    })
  }
  return orders.map(({ email }) => smtp.listEmailsTo(email).filter(({ text }) => text.includes(news)).length)
}

const listStates = (orders: readonly { number: number }[]) =>
  Promise.all(orders.map(async ({ number }) => (await store.getOrder(number)).state))

/** Returns the stock of each of these SKUs that is archived. */
async function readArchivedStocks(...names: string[]): Promise<number[]> {
  const archived = await store.requestOrThrow('GET', '/products?offSale')
  return archived.filter(({ name }) => names.includes(name)).map(({ quantity }) => quantity)
}

/** Answers the refunds for these orders as Stripe does for a payment that is too old. */
function refuseRefunds(t: Test, orders: readonly { page: string }[]): void {
  const intentIds = orders.map(({ page }) => stripe.get(page).payment_intent)
  stripe.rule = ({ path, params }) =>
    path === '/v1/refunds' && intentIds.includes(params.payment_intent) && params.amount !== undefined
      ? refusal(400, 'This payment is too old.')
      : undefined
  t.teardown(() => (stripe.rule = null))
}

const openAdmin = (t: Test, token = store.adminToken) => openPage(t, browser, `${store.url}/shop#token=${token}`)
const click = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click()
const confirm = (page: Page) => click(page, /^Refund €/)
const readResult = (page: Page) =>
  page
    .getByRole('dialog')
    .getByText(/^Refunded €/)
    .textContent()

async function readRows(page: Page, title: string): Promise<string[]> {
  const section = page.locator('dialog section').filter({ has: page.getByRole('heading', { name: title }) })
  return (await section.locator('li').allInnerTexts()).map(text => text.replaceAll(/\s+/g, ' '))
}

async function openBuyers(t: Test, sku: string, token?: string): Promise<Page> {
  const page = await openAdmin(t, token)
  await page.evaluate(`location.hash = 'buyers/${sku}'`)
  await page.getByRole('checkbox', { name: 'Select order' }).first().waitFor()
  return page
}

async function openPreview(t: Test, sku: string, token?: string): Promise<Page> {
  const page = await openBuyers(t, sku, token)
  await click(page, 'Refund')
  await page.getByLabel('Message to the buyers').fill(news)
  return page
}

t.test('six clicks refund a concert with 15 orders, stop its sale, and tell its buyers why', async t => {
  // The tax is 10%, and the discount 20%.
  const [standing, seated] = await addConcert('Concert')
  const orders = []
  for (let count = 0; count < 6; count++) orders.push(await order({ [standing]: 1 }, 'Door', { tax: 300 }))
  orders.push(
    await order({ [seated]: 2 }, 'Door', { tax: 800 }),
    await order({ [standing]: 1, [seated]: 1 }, 'Door', { tax: 700 }),
    await order({ [standing]: 1, LP: 1 }, 'Post', { tax: 550 }),
    await order({ [standing]: 2, LP: 1 }, 'Post', { discount: 1600, tax: 690 }),
    await order({ [standing]: 1 }, 'Box office', { tax: 320 }),
    await order({ [standing]: 2 }, 'Door', { tax: 600 }),
    await order({ [standing]: 1 }, 'Post', { tax: 350 }),
    await order({ [standing]: 1 }, 'Door', { tax: 300 }),
  )
  const cashSale = { lines: [{ name: standing, quantity: 1 }], data: { payment: 'cash' } }
  await store.requestOrThrow('POST', '/orders', cashSale, { 'idempotency-key': 'page-cash' })
  await store.requestOrThrow('PATCH', '/orders/12', { lines: [{ name: standing, returned: 1 }] })
  await store.refund(12, { total: 33 })
  await store.requestOrThrow('PATCH', '/orders/13', { packed: true })
  stripe.openDispute(orders[13].page)
  await store.reconcile()

  const page = await openAdmin(t)
  await page.evaluate("window.clickCount = 0; addEventListener('click', () => clickCount++, true)")
  await page.getByRole('navigation').getByRole('link', { name: 'Orders' }).click()
  await page.getByRole('link', { name: 'Buyers of a product' }).click()
  await page.getByRole('link', { name: 'Concert', exact: true }).click()
  await page.getByText('15 orders · 18 units').waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])

  await click(page, 'Refund')
  await page.getByLabel('Message to the buyers').click()
  await page.keyboard.insertText(news)
  t.strictSame((await readRows(page, 'Will be refunded')).slice(9, 11), [
    '#10 Buyer 10 €52.80',
    '#11 Buyer 11 Includes €2.20 for shipping or pickup €35.20',
  ])
  t.strictSame(await readRows(page, 'Needs a look'), [
    '#14 Buyer 14 The customer disputed the payment.',
    '#15 Walk-in customer Paid in the Register. Pay the customer back yourself.',
  ])

  t.strictSame(await readRows(page, 'Shipped or picked up'), ['#13 Buyer 13 €33.00'])

  await click(page, 'Refund €517.00')
  t.equal(await readResult(page), 'Refunded €517.00 in 12 orders.')
  t.strictSame(await readRows(page, 'Shipped or picked up'), ['#13 Buyer 13 €33.00'])
  t.strictSame(await readRows(page, 'Not refunded yet'), [])
  t.equal(await page.evaluate('clickCount'), 6)
  t.strictSame(await findAccessibilityViolations(page), [])

  const singleTickets = Array(6).fill([3300])
  const others = [[8800], [7700], [3300], [5280], [3520], [3300, 3300], [], []]
  t.strictSame(orders.map(listRefunds), [...singleTickets, ...others])
  t.hasStrict(await store.getSales(), { charged: 702.1, refunded: 550, tax: 11.1 })
  t.strictSame(await countNews(orders), [...Array(12).fill(1), 0, 1])
  t.strictSame(await readArchivedStocks(standing, seated), [85, 97])
  t.equal(await store.getStock('LP'), 98)
  t.hasStrict(await store.getOrder(9), { state: 'placed', packed: false }, 'the record still ships')

  await click(page, 'Close')
  await page.getByText('3 orders · 3 units').waitFor()
  await click(page, 'Refund')
  await page.getByLabel('Include 1 shipped or picked-up order').check()
  await click(page, 'Refund €33.00')
  t.equal(await readResult(page), 'Refunded €33.00 in 1 order.')
  t.hasStrict(await store.getSales(), { refunded: 583, tax: 8.1 })
  t.strictSame(await countNews(orders), Array(14).fill(1))
})

t.test('the screen lists the buyers by name, and prints a guest list for the chosen variants', async t => {
  const [standing, seated] = await addConcert('Gala')
  const zoe = await order({ [standing]: 3, [seated]: 1 }, 'Door', { name: 'Zoe' })
  const adam = await order({ [seated]: 2 }, 'Post', { name: 'adam' })
  const ben = await order({ [standing]: 1 }, 'Door', { name: 'Ben' })
  await store.requestOrThrow('PATCH', `/orders/${zoe.number}`, { lines: [{ name: standing, returned: 1 }] })
  await store.refund(zoe.number, { total: 30 })
  await store.requestOrThrow('PATCH', `/orders/${adam.number}`, { packed: true })
  await store.refund(ben.number, { total: 30 })
  const yuri = await order({ [standing]: 1 }, 'Post', { name: 'Yuri' })
  await store.requestOrThrow('PATCH', `/orders/${yuri.number}`, { packed: true })
  stripe.closeDispute(stripe.openDispute(yuri.page).id, 'lost')
  await store.reconcile()

  const cart = { lines: [{ name: standing, quantity: 1 }], delivery: 'Door' }
  const [debit, canceledDebit, open] = [
    await checkOut(store, cart),
    await checkOut(store, cart),
    await checkOut(store, cart),
  ]
  for (const { page } of [debit, canceledDebit]) {
    stripe.pay(page, { delayed: true, name: 'Émile' })
    await getBuyerOrder(store, page)
  }
  await store.requestOrThrow('PATCH', `/orders/${canceledDebit.number}`, { state: 'cancelled' })
  const reservation = { lines: cart.lines, hold: 3600 }
  const reserved = await store.requestOrThrow('POST', '/orders', reservation, { 'idempotency-key': 'page-hold' })

  const page = await openBuyers(t, standing)
  const readTexts = async (selector: string) =>
    (await page.locator(selector).allInnerTexts()).map(text => text.replaceAll(/\s+/g, ' ').trim())

  await page.getByText('5 orders · 8 units').waitFor()
  t.strictSame(await readTexts('.buyer-orders li'), [
    `#${adam.number} adam 2 × Seated Shipped`,
    `#${debit.number} Émile 1 × Standing Payment pending`,
    `#${yuri.number} Yuri 1 × Standing Lost dispute`,
    `#${zoe.number} Zoe 2 × Standing · 1 × Seated To prepare`,
    `#${reserved.number} Walk-in customer 1 × Standing Unpaid`,
    `#${open.number} Online customer 1 × Standing In checkout`,
    `#${ben.number} Ben Refunded`,
  ])

  await page.getByLabel('Seated').uncheck()
  await page.getByText('4 orders · 5 units').waitFor()
  await click(page, 'Print')
  await page.getByText('Total: 4 orders · 5 units').waitFor()
  t.strictSame(await readTexts('.guest-list tbody tr'), [
    `Émile · Unpaid #${debit.number} 1 × Standing`,
    `Yuri · Lost dispute #${yuri.number} 1 × Standing`,
    `Zoe #${zoe.number} 2 × Standing`,
    `Walk-in customer · Unpaid #${reserved.number} 1 × Standing`,
  ])
  t.strictSame(await findAccessibilityViolations(page), [])
})

t.test('what the seller unchecked survives another order and a reload, and stays out of the result', async t => {
  const [standing, seated] = await addConcert('Recital')
  const kim = await order({ [standing]: 1 }, 'Door', { name: 'Kim' })
  const moved = await order({ [standing]: 1 }, 'Door', { name: 'Lou' })
  const otherVariant = await order({ [seated]: 1 })
  const exchanged = await order({ [standing]: 1, LP: 1 }, 'Post')
  await store.requestOrThrow('PATCH', `/orders/${exchanged.number}`, { lines: [{ name: standing, returned: 1 }] })
  await store.requestOrThrow('PATCH', `/orders/${exchanged.number}`, { waived: 30 })
  await store.requestOrThrow('PUT', `/orders/${kim.number}/note`, { text: 'Wheelchair' })

  const page = await openBuyers(t, standing)
  await page.getByLabel('Seated').uncheck()
  await page.getByLabel(`Select order #${moved.number}`).uncheck()
  await click(page, 'Refund')
  await page.getByLabel('Archive Standing first').uncheck()
  await page
    .getByRole('dialog')
    .getByRole('link', { name: `#${kim.number}` })
    .click()
  await page.getByLabel('Staff note').waitFor()
  await page.goBack()
  await page.getByText('2 orders · 2 units').waitFor()
  await page.reload()

  await page.getByLabel('Search by name').fill('lou')
  await page.getByText('The search hides 1 checked order.').waitFor()
  t.strictSame(await page.locator('.buyer-orders bdi').allInnerTexts(), ['Lou'])

  const readSummary = () => page.locator('.selection-summary > *').allInnerTexts()
  const summary = ['Variants: Standing', '1 order that you unchecked is left out.']
  await click(page, 'Email')
  await page.getByRole('button', { name: 'Send 1 email' }).waitFor()
  t.strictSame(await readSummary(), summary)
  await click(page, 'Cancel')

  await click(page, 'Refund')
  await page.getByLabel('Message to the buyers').fill(news)
  t.strictSame(await readSummary(), summary)
  t.strictSame(await readRows(page, 'Will be refunded'), [`#${kim.number} Kim Note: Wheelchair €30.00`])

  const late = await order({ [standing]: 1 }, 'Door', { name: 'Max' })
  await click(page, 'Refund €30.00')
  t.equal(await readResult(page), 'Refunded €30.00 in 1 order.')
  t.strictSame(await readRows(page, 'Not refunded yet'), [`#${late.number} Max €30.00`])
  t.strictSame(await readRows(page, 'Needs a look'), [])

  const orders = [kim, moved, otherVariant, exchanged]
  t.strictSame(orders.map(listRefunds), [[3000], [], [], []])
  t.strictSame(await countNews(orders), [1, 0, 0, 0])
  t.strictSame(await readArchivedStocks(standing, seated), [])
})

t.test('the guest list shows notes, withdrawals and open disputes, whatever the search', async t => {
  const [sku] = await addConcert('Premiere')
  const ada = await order({ [sku]: 1 }, 'Door', { name: 'Ada' })
  const bo = await order({ [sku]: 1 }, 'Door', { name: 'Bo' })
  const cy = await order({ [sku]: 1 }, 'Door', { name: 'Cy' })
  await store.requestOrThrow('PUT', `/orders/${ada.number}/note`, { text: 'Wheelchair' })
  await withdraw(store, { page: bo.page })
  stripe.openDispute(cy.page)
  await store.reconcile()

  const page = await openBuyers(t, sku)
  await page.getByLabel('Search by name').fill('Ada')
  await click(page, 'Print')
  await page.getByText('Total: 3 orders').waitFor()
  t.strictSame(await page.locator('.guest-list tbody td:nth-child(2)').allInnerTexts(), [
    'Ada\nNote: Wheelchair',
    'Bo · Withdrawn',
    'Cy · Disputed',
  ])
})

t.test('a run whose tab closes after any step pays, cancels and emails once when it is repeated', async t => {
  const steps = [/^DELETE /, /messages .*"text"/, /settle /, /^PATCH .*returned/, /refund /, /^PATCH .*cancelled/]

  // The shop doesn't cancel an order by itself while its refund is pending.
  stripe.refundStatus = 'pending'
  t.teardown(() => (stripe.refundStatus = 'succeeded'))

  for (const [index, step] of steps.entries()) {
    const [sku] = await addConcert(`Night${index}`)
    const orders = [await order({ [sku]: 2 }, 'Box office'), await order({ [sku]: 1, LP: 1 }, 'Post')]
    orders.push(await order({ [sku]: 1 }, 'Door', { discount: 3000 }), await order({ [sku]: 1 }))
    const page = await openPreview(t, sku)

    // The step's first request reaches the shop, but the page gets no response to any of them.
    await page.evaluate(`{
      const send = fetch
      window.fetch = (url, options = {}) => {
        const isStep = ${step}.test([options.method, url, options.body].join(' ')) && !options.body?.includes('preview')
        if (!isStep) return send(url, options)
        window.request ??= send(url, options).then(() => (window.isApplied = true))
        return new Promise(() => {})
      }
      undefined
    }`)
    await confirm(page)
    await waitFor('the step', () => page.evaluate('window.isApplied'))
    await page.close()

    const repeated = await page.context().newPage()
    await repeated.goto(`${store.url}/shop#token=${store.adminToken}`)
    await repeated.getByRole('navigation').first().waitFor()
    await repeated.evaluate(`location.hash = 'buyers/${sku}'`)
    await click(repeated, 'Refund')
    t.equal(await repeated.getByLabel('Message to the buyers').inputValue(), news)
    await confirm(repeated)
    await readResult(repeated)
    await repeated.close()
    t.strictSame(orders.map(listRefunds), [[6200], [3000], [], [3000]], String(step))
    t.strictSame(await listStates(orders), ['cancelled', 'placed', 'cancelled', 'cancelled'])
    t.strictSame(await countNews(orders), [1, 1, 1, 1])
    t.strictSame(await readArchivedStocks(sku), [95])

    const canceled = orders.toSpliced(1, 1)
    const countNotices = ({ email }) => smtp.listEmailsTo(email).filter(({ text }) => /We canceled/.test(text)).length
    await waitFor('the cancellation emails', () => canceled.every(order => countNotices(order) > 0))
    t.strictSame(canceled.map(countNotices), [1, 1, 1])
  }
})

t.test('the last message is offered again for 30 days, unless all orders were placed after it', async t => {
  const [sku] = await addConcert('Weekly')
  await order({ [sku]: 1 })
  const postponed = await order({ [sku]: 1 })

  const page = await openBuyers(t, sku)
  const checkbox = page.getByRole('checkbox', { name: `Select order #${postponed.number}` })
  await checkbox.uncheck()
  await click(page, 'Refund')
  await page.getByLabel('Message to the buyers').fill(news)
  await page.getByLabel('Archive Weekly first').uncheck()
  await confirm(page)
  await readResult(page)
  await order({ [sku]: 1 })

  const readMessage = async (daysLater: number, includesPostponed: boolean) => {
    await page.clock.setSystemTime(Date.now() + daysLater * dayMs)
    await page.reload()
    await checkbox.setChecked(includesPostponed)
    await click(page, 'Refund')
    return page.getByLabel('Message to the buyers').inputValue()
  }

  t.equal(await readMessage(0, false), '')
  t.equal(await readMessage(29, true), news)
  t.equal(await readMessage(31, true), '')
})

t.test('a colleague who may only handle orders runs it at the same time, and nobody is paid twice', async t => {
  const [sku] = await addConcert('Matinee')
  const orders = []
  for (let count = 0; count < 6; count++) orders.push(await order({ [sku]: 1, LP: 1 }))

  const { token } = await store.requestOrThrow('POST', '/tokens', { name: 'colleague', may: ['orders'] })
  const pages = [await openPreview(t, sku), await openPreview(t, sku, token)]
  t.equal(await pages[1].getByLabel('Archive').count(), 0)
  t.equal(await pages[1].getByText('This stays on sale').count(), 1)

  await Promise.all(pages.map(confirm))
  await Promise.all(pages.map(readResult))
  t.strictSame(orders.map(listRefunds), Array(6).fill([3000]))
  t.strictSame(await countNews(orders), Array(6).fill(1))
})

t.test('one variant is refunded, and the result has what is pending, unpaid, or no longer as previewed', async t => {
  const [standing, seated] = await addConcert('Encore')
  const both = await order({ [standing]: 1, [seated]: 1 })
  const changed = await order({ [standing]: 1 })
  const cart = { lines: [{ name: standing, quantity: 1 }], delivery: 'Door' }
  const debit = await checkOut(store, cart)
  stripe.pay(debit.page, { delayed: true, name: 'Debit Buyer' })
  await getBuyerOrder(store, debit.page)

  const page = await openBuyers(t, standing)
  await page.getByLabel('Seated').uncheck()
  await click(page, 'Refund')
  await page.getByLabel('Archive Standing first').waitFor()

  const late = await checkOut(store, cart)
  stripe.refund(changed.page, { amount: 500 })
  stripe.refundStatus = 'pending'
  t.teardown(() => (stripe.refundStatus = 'succeeded'))
  await click(page, 'Refund €60.00')

  await page.getByText('1 refund is pending. Your Stripe balance may be too low.').waitFor()
  t.equal(await readResult(page), 'Refunded €30.00 in 1 order.')
  t.equal(await page.getByText('This amount includes pending refunds.').count(), 1)
  t.strictSame([both, changed].map(listRefunds), [[3000], [500]])
  t.match(await readRows(page, 'Needs a look').then(String), 'a different amount is owed')
  t.strictSame(await readRows(page, 'Not paid yet'), [
    `#${debit.number} Debit Buyer Awaiting a bank debit`,
    `#${late.number} Online customer Still in checkout`,
  ])
  t.strictSame(await readArchivedStocks(standing, seated), [96])
})

t.test('a run survives a colleague who archives the product, and leaves an order that they ship', async t => {
  const [standing, seated] = await addConcert('Tour')
  const orders = [await order({ [standing]: 1 }), await order({ [standing]: 1, LP: 1 }, 'Post')]
  const page = await openPreview(t, standing)

  for (const name of [standing, seated]) await store.requestOrThrow('DELETE', `/products/${name}`)
  await store.requestOrThrow('PATCH', `/orders/${orders[1].number}`, { packed: true })
  await page.getByLabel('Archive Tour first').waitFor({ state: 'detached' })

  await click(page, 'Refund €60.00')
  t.equal(await readResult(page), 'Refunded €30.00 in 1 order.')
  t.strictSame(orders.map(listRefunds), [[3000], []])
})

t.test('a variant that a colleague adds in the meantime stays on sale, and the run goes ahead', async t => {
  const [standing, seated] = await addConcert('Revue')
  await order({ [standing]: 1 })
  const page = await openPreview(t, standing)

  await store.addProduct({ name: 'Revue-box', price: 50, quantity: 4 })
  const listing = await store.requestOrThrow('GET', '/listings/revue')
  const options = [{ name: 'Ticket', values: ['Standing', 'Seated', 'Box'] }]
  const variants = [
    ...listing.variants.map(({ name, values }) => ({ name, values })),
    { name: 'Revue-box', values: ['Box'] },
  ]
  await store.requestOrThrow('PUT', '/listings', { listings: [{ id: 'revue', options, variants }] })

  await confirm(page)
  t.equal(await readResult(page), 'Refunded €30.00 in 1 order.')
  t.strictSame(await readArchivedStocks(standing, seated, 'Revue-box'), [99, 100])
})

t.test('if no order can be refunded, the dialog says that the product stays on sale', async t => {
  const [sku] = await addConcert('Busking')
  await store.requestOrThrow('POST', '/orders', { lines: [{ name: sku, quantity: 1 }] })

  const page = await openPreview(t, sku)
  t.equal(await page.getByLabel('Archive').count(), 0)
  t.equal(await page.getByText('This stays on sale').count(), 1)
})

t.test('an order needs a look if its other items leave the shipping unused', async t => {
  const [poster] = await addConcert('Poster')
  const [ticket] = await addConcert('Stream')
  await store.requestOrThrow('PUT', '/listings', { listings: [{ id: 'stream', delivery: 'none' }] })
  const charged = await order({ [poster]: 1, [ticket]: 1 }, 'Post')
  const free = await order({ [poster]: 1, [ticket]: 1 }, 'Door')

  const page = await openPreview(t, poster)
  t.match(await readRows(page, 'Needs a look').then(String), RegExp(`^#${charged.number} .* need no shipping[^#]*$`))
  t.match(await readRows(page, 'Will be refunded').then(String), RegExp(`^#${free.number} [^#]*€30.00$`))
})

t.test('staff who can’t see a draft are told that its variants are listed separately', async t => {
  const [standing] = await addConcert('Rehearsal')
  await order({ [standing]: 1 })
  await store.requestOrThrow('PUT', '/listings', { listings: [{ id: 'rehearsal', isDraft: true }] })

  const { token } = await store.requestOrThrow('POST', '/tokens', { name: 'box-office', may: ['orders'] })
  const pages = [await openBuyers(t, standing), await openBuyers(t, standing, token)]
  t.strictSame(await Promise.all(pages.map(page => page.getByText('as separate products').count())), [0, 1])
})

t.test("the run goes on after a refusal, lists it with Stripe's reason, and doesn't cancel that order", async t => {
  const [sku] = await addConcert('Finale')
  const orders = []
  for (let count = 0; count < 5; count++) orders.push(await order({ [sku]: 1 }, 'Door', { name: 'Kim' }))
  refuseRefunds(t, [orders[0]])

  const page = await openPreview(t, sku)
  await confirm(page)
  t.equal(await readResult(page), 'Refunded €120.00 in 4 orders.')
  t.equal(await page.getByText('This amount includes pending refunds.').count(), 0)
  t.equal(await page.getByText('Stripe refused 1 refund.').count(), 1)
  t.strictSame(await readRows(page, 'Needs a look'), [
    `#${orders[0].number} Kim A refund failed. Stripe’s message: “This payment is too old.”`,
  ])
  t.strictSame(await listStates(orders), ['placed', ...Array(4).fill('cancelled')])
})

t.test('ten refusals stop the run only if Stripe has accepted no refund', async t => {
  const [sku] = await addConcert('Reunion')
  const orders = []
  for (let count = 0; count < 30; count++) orders.push(await order({ [sku]: 1 }))
  refuseRefunds(t, orders.toSpliced(14, 1))

  // Four orders are handled at a time, so up to three more have begun by the tenth refusal.
  const page = await openPreview(t, sku)
  await confirm(page)
  await page.getByText('Stopped, because Stripe refused every refund so far.').waitFor()
  const { length: refusedCount } = await readRows(page, 'Needs a look')
  t.ok(refusedCount >= 10 && refusedCount <= 13, `${refusedCount} were refused`)

  await click(page, 'Close')
  await click(page, 'Refund')
  await confirm(page)
  t.equal(await readResult(page), 'Refunded €30.00 in 1 order.')
  t.equal((await readRows(page, 'Needs a look')).length, 29)
  t.strictSame(browserErrors, [])
})

t.test('Stop while Stripe is being checked leaves the product on sale', async t => {
  const [sku] = await addConcert('Soundcheck')
  const buyer = await order({ [sku]: 1 })
  const page = await openPreview(t, sku)
  await page.route('**/settle', async route => {
    await click(page, 'Stop')
    await route.continue()
  })

  await confirm(page)
  t.equal(await readResult(page), 'Refunded €0.00 in 0 orders.')
  t.strictSame(await readArchivedStocks(sku), [])
  t.strictSame(await countNews([buyer]), [0])
})

t.test('a product stays short while an order that the run leaves out waits for it', async t => {
  await store.addProduct({ name: 'Vase', price: 50, quantity: 3 })
  const unrefunded = { lines: [{ name: 'Vase', quantity: 1 }], packed: false }
  await store.requestOrThrow('POST', '/orders', unrefunded)
  await order({ Vase: 1 }, 'Post')
  await order({ Vase: 1 }, 'Post')
  await store.countStock('Vase', 0)

  const page = await openPreview(t, 'Vase')
  await confirm(page)
  t.equal(await readResult(page), 'Refunded €110.00 in 2 orders.')
  const archived = await store.requestOrThrow('GET', '/products?offSale')
  t.hasStrict(
    archived.find(({ name }) => name === 'Vase'),
    { quantity: 0, onShelf: 0, shortage: 1 },
  )
})

// These come last, because the store refuses checkouts for a while after an outage.
t.test('no message is sent while Stripe rejects the key', async t => {
  const [sku] = await addConcert('Blackout')
  const orders = []
  for (let count = 0; count < 5; count++) orders.push(await order({ [sku]: 1 }))

  const page = await openPreview(t, sku)
  stripe.rule = () => refusal(401, 'Invalid API Key provided.')
  t.teardown(() => (stripe.rule = null))

  await confirm(page)
  await page.getByText('Couldn’t check Stripe').waitFor()
  t.strictSame(await countNews(orders), Array(5).fill(0))
  t.strictSame(await readArchivedStocks(sku), [])
})

t.test('the run stops while Stripe is unreachable, instead of waiting for it in every order', async t => {
  const page = await openBuyers(t, 'Blackout-standing')
  await click(page, 'Refund')
  await page.getByLabel('Message to the buyers').fill('')
  const checkedOrders = new Set<string>()
  page.on('request', request => request.url().endsWith('/settle') && checkedOrders.add(request.url()))
  stripe.rule = () => 'cut'

  await confirm(page)
  await page.getByText('Couldn’t check Stripe').waitFor()
  t.equal(checkedOrders.size, 4)
  t.equal((await readRows(page, 'Not refunded yet')).length, 5)
})
