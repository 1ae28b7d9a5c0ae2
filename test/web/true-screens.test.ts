// Follows a shop from its trial sale to its first orders, and checks what pages that stay open say on the way.
import t from 'tap'
import { browserErrors, createPage, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { buy, checkOut, getBuyerOrder, withdraw } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions, storeSettings } from '../support/store/store-setup.ts'
import { bearer, TestShop } from '../support/test-shop.ts'

const stripe = await startStripe(t)
const shop = new TestShop(t, storeOptions(stripe))
await shop.up('--replicas', '1')
const browser = await launchBrowser()
const admin = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`)

const api = (method: string, path: string, body?: object) => shop.requestOrThrow(method, path, body)
const press = (name: string) => pressButton(admin.getByRole('button', { name, exact: true }))
const visit = (path: string) => admin.goto(`${shop.url}/shop#${path}`)
const lines = [{ name: 'VASE', quantity: 1 }]

t.test("the sale that Home invites, and a sample that waits in an open Ship, don't outlast the trial", async t => {
  await admin.getByText('Try an order').click()
  await press('Add Tux')
  await press('Cash')
  await admin.getByText('Order #1 is paid').waitFor()

  await admin.getByText('Try a sale').waitFor()
  await api('DELETE', '/products/Marbles')
  await admin.getByText('Try a sale').waitFor({ state: 'detached' })

  await api('POST', '/orders', { lines: [{ name: 'Tux', quantity: 1 }], packed: false })
  await visit('ship')
  await admin.getByLabel('Select order #2').waitFor()
  await api('PUT', '/products/VASE', { title: 'Vase', price: 40, quantity: 9 })
  await admin.locator('[aria-label="Select order #2"]:enabled').waitFor({ state: 'detached' })
  t.equal((await shop.getSales()).charged, 0)
})

t.test('without Stripe, the owner voids the paid sales of samples that they select', async t => {
  const sell = async (name: string) => {
    const sale = { lines: [{ name, quantity: 1 }], packed: true, data: { payment: 'cash' } }
    const headers = { ...bearer(shop.adminToken), 'idempotency-key': `page-${name}` }
    return (await shop.request('POST', '/orders', sale, headers)).data.number
  }
  const [practice] = [await sell('Fox'), await sell('Kite'), await sell('VASE')]

  await visit('sales')
  await press('Void sample sales')
  await admin.getByLabel(`#${practice} ·`).check()
  t.equal(await admin.getByRole('dialog').getByRole('checkbox').count(), 2)
  await press('Void selected sales')
  await admin.getByRole('dialog').waitFor({ state: 'detached' })
  await admin.getByText('€52.00').first().waitFor()
})

t.test('an open cart notices that the store can ship again', async t => {
  await openStore(shop, { delivery: [], promotionCodes: true })
  const customer = await openPage(t, browser, `${shop.url}/cart?add=VASE`)
  await customer.getByText('We can’t ship orders right now.').waitFor()

  await api('PUT', '/store', { delivery: storeSettings.delivery })
  await customer.getByText('We can’t ship orders right now.').waitFor({ state: 'detached' })
})

t.test("an open list follows a product's launch time, and the store's", async t => {
  const [{ id }] = await api('GET', '/listings?name=VASE')
  await api('PUT', `/listings/${id}`, { opens: '2099-05-15T12:00:00Z' })
  await api('PUT', '/store', { opens: '2099-03-15T12:00:00Z' })
  const customer = await openPage(t, browser, shop.url, { timezoneId: 'UTC' })
  await customer.getByText('Available May 15').waitFor()

  // A store that isn't open polls slowly, but also whenever its tab is shown.
  const poll = () => customer.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
  await api('PUT', `/listings/${id}`, { opens: '2099-06-15T12:00:00Z' })
  await api('PUT', '/store', { opens: '2099-04-15T12:00:00Z' })
  await poll()
  await customer.getByText('Available Jun 15').waitFor()
  await customer.getByText(/^Opens .*April 15/).waitFor()

  await api('PUT', `/listings/${id}`, { opens: null })
  await api('PUT', '/store', { opens: null })
  await poll()
  await customer.getByText('Available Jun 15').waitFor({ state: 'detached' })
})

t.test('a pending debit shows the total with its discount', async t => {
  const { page, number } = await checkOut(shop, { lines })
  stripe.pay(page, { delayed: true, discount: 1200 })
  await getBuyerOrder(shop, page)

  await visit(`orders/${number}`)
  await admin.locator(`a[data-at="${number}"]`).getByText('€32.90').waitFor({ state: 'attached' })
  await admin.locator('.sums').getByText('Discount', { exact: true }).waitFor()
  t.equal(await admin.locator('.sums .total').textContent(), 'Total€32.90')
})

t.test('the order page offers the form again once a withdrawal is resolved', async t => {
  const { page, number } = await buy(shop, stripe, { lines })
  await withdraw(shop, { page })
  await api('PUT', `/orders/${number}/withdrawal`, { isResolved: true })
  await api('PATCH', `/orders/${number}`, { packed: true })

  const customer = await openPage(t, browser, `${shop.url}/order?paid=${page}`)
  await customer.getByRole('heading', { name: 'Your order is on its way' }).waitFor()
  await customer.getByRole('main').getByRole('link', { name: 'Withdraw from contract' }).waitFor()
})

t.test("a typed tracking number gets a warning if it's another recipient's", async t => {
  const place = async () => (await api('POST', '/orders', { lines, packed: false })).number
  const [first, second] = [await place(), await place()]

  await visit('ship')
  for (const number of [first, second]) await admin.getByLabel(`Tracking number for order #${number}`).fill('1z8 77')
  await admin.getByText(`That label belongs to order #${first}.`).waitFor()

  await admin.getByLabel(`Tracking number for order #${second}`).fill('1z8 78')
  t.equal(await admin.getByText('That label belongs to').count(), 0)

  await visit(`orders/${second}/tracking`)
  await admin.getByRole('dialog').getByLabel('Tracking number').fill('1Z877')
  await admin.getByRole('dialog').getByText(`That label belongs to order #${first}.`).waitFor()
})

t.test("Home's oldest parcel is the one that was paid first", async t => {
  const tab = await createPage(t, browser)
  await tab.route('**/orders?packed=false*', async route => {
    const json = await (await route.fetch()).json()
    const latest = json.data.at(-1)
    latest.paidAt = new Date(Date.parse(latest.paidAt) - 3 * 86_400_000).toISOString()
    await route.fulfill({ json })
  })

  await tab.goto(`${shop.url}/shop#token=${shop.adminToken}`)
  await tab.locator('nav a[href="#home"]').last().click()
  await tab.getByText('Oldest is 3 days old').waitFor()
})

t.test('no page had an error', async t => t.strictSame(browserErrors, []))
