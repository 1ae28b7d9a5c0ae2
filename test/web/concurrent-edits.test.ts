import { startCluster } from '@bazaar/cluster'
import type { OrderDetails } from '@bazaar/contract'
import { getSystemTimeZone, toLocalDate } from '@bazaar/contract/util/days'
import type { Page } from 'playwright-core'
import t from 'tap'
import { browserErrors, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { useMiddayTimeZone } from '../support/time-zone.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

// Tests that the admin stays accurate while two staff members and a checkout change the same orders and products.
const titles = ['Beaver cap, blue', 'Crab kite, orange', 'Fox shirt, green, L', 'Fox shirt, green, S', 'Tux mug, red']

const products = [
  ...titles.map((title, index) => ({ name: `SKU-${index}`, title, price: 12.5, quantity: 500 })),
  ...Array.from({ length: 14 }, (_, index) => ({
    name: `PEN-${index}`,
    title: `Pen ${index}`,
    price: 1,
    quantity: 500,
  })),
  { name: 'OCTO', title: 'Octopus 12', price: 1, quantity: 500 },
]

useMiddayTimeZone()
const dataDirectory = createTempDirectory()
const browser = await launchBrowser()
const cluster = await startCluster({
  data: dataDirectory,
  products,
  currency: 'EUR',
  restock: 0,
  orders: 'open',
  replicas: 1,
})
t.teardown(() => cluster.stop())
const signInUrl = `${cluster.url}/#token=${cluster.adminToken}`

/** Wide enough that an open panel leaves the list visible. */
const desktop = { viewport: { width: 1440, height: 900 } }
const [anna, ben] = await Promise.all([
  openPage(t, browser, signInUrl, desktop),
  openPage(t, browser, signInUrl, desktop),
])

/** Calls the API directly, to act as a checkout or to read the shop's real state. */
async function callApi<T = OrderDetails>(method: string, path: string, body?: object): Promise<T> {
  const headers = { authorization: `Bearer ${cluster.adminToken}`, 'content-type': 'application/json' }
  const response = await fetch(cluster.url + path, { method, headers, ...(body && { body: JSON.stringify(body) }) })
  const json = (await response.json()) as { data: T }
  if (!response.ok) throw new Error(JSON.stringify(json))

  return json.data
}

/** Returns today's sales minus refunds. */
async function fetchNetSalesToday(): Promise<number> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const today = toLocalDate(Date.now(), getSystemTimeZone())
  const response = await fetch(`${cluster.url}/sales?from=${today}`, { headers })
  const { charged, refunded } = (await response.json()) as { charged: number; refunded: number }

  return charged - refunded
}

/** Signs in again, with the response to `/page/shop` altered by `modify`. */
async function signInWithShopInfo(page: Page, modify: (shop: { now: number }) => object): Promise<void> {
  await page.unrouteAll()
  await page.route('**/page/shop', async route => {
    const response = await route.fetch()
    const { data } = (await response.json()) as { data: { now: number } }
    await route.fulfill({ response, json: { data: modify(data) } })
  })

  const signedIn = page.waitForResponse('**/page/shop')
  await page.evaluate(`location.hash = 'token=${cluster.adminToken}'`)
  await signedIn
}

const reserve = (reference: string, overrides: object = {}): Promise<OrderDetails> =>
  callApi('POST', '/orders', { lines: [{ name: 'SKU-4', quantity: 2 }], hold: 900, reference, ...overrides })
const openView = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }).click()
const getPanel = (page: Page) => page.getByRole('complementary')
const getDialog = (page: Page) => page.getByRole('dialog')
const getRow = (page: Page, text: string) => page.locator('tr, .orders > a').filter({ hasText: text })

async function waitForNetSales(page: Page): Promise<void> {
  const netSales = `€${(await fetchNetSalesToday()).toFixed(2)}`
  await page.locator('.figures > *', { hasText: 'Net sales' }).getByText(netSales).waitFor()
}

async function search(page: Page, text: string): Promise<void> {
  await page.getByRole('searchbox').fill(text)
  await getRow(page, text).waitFor()
}

t.test('a search result updates when the checkout marks its order as paid', async () => {
  const { number } = await reserve('K-1001')
  await openView(anna, 'Orders')
  await search(anna, 'K-1001')
  await getRow(anna, 'K-1001').filter({ hasText: 'Unpaid' }).waitFor()

  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await getRow(anna, 'K-1001').getByText('Paid', { exact: true }).waitFor()
})

t.test('if the admin missed a payment, Cancel does nothing and explains what happened', async t => {
  const { number } = await reserve('K-1002')
  const stalePage = await openPage(t, browser, cluster.url)
  await stalePage.route(/\/events\?orders|\/page\/changes/, route => route.abort())
  await openView(stalePage, 'Register')
  await stalePage.goto(signInUrl)
  await openView(stalePage, 'Orders')

  // Cached orders are shown first, and the shop's response arrives later.
  const searchResponse = stalePage.waitForResponse('**/orders?search=K-1002*')
  await search(stalePage, 'K-1002')
  await searchResponse
  await getRow(stalePage, 'K-1002').click()
  await getPanel(stalePage).getByText('15 minutes left').waitFor()
  await getPanel(stalePage).getByRole('button', { name: 'Cancel order' }).click()

  const dialog = getDialog(stalePage)
  await dialog.getByText('The reserved items go back in stock.').waitFor()
  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await dialog.getByRole('button', { name: 'Cancel order' }).click()
  await dialog.getByText('This order changed from “Unpaid” to “Paid” in the meantime.').waitFor()
  await dialog.getByText('You’ll owe the customer €25.00').waitFor()
  t.equal((await callApi('GET', `/orders/${number}`)).state, 'placed')

  await callApi('PATCH', `/orders/${number}`, { refunded: 5 })
  await dialog.getByRole('button', { name: 'Cancel order' }).click()
  await dialog.getByText('This order changed in the meantime.').waitFor()
  await dialog.getByText('You’ll owe the customer €20.00').waitFor()
  t.equal((await callApi('GET', `/orders/${number}`)).state, 'placed')
  await stalePage.context().close()
})

t.test('the note to the packer is kept when the order is paid', async () => {
  const { number } = await reserve('K-1003', { data: { note: 'Gift wrap, not before Friday' } })
  await search(anna, 'K-1003')
  await getRow(anna, 'K-1003').click()
  await getPanel(anna).getByText('Gift wrap, not before Friday').waitFor()

  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await getPanel(anna).getByText('Paid', { exact: true }).first().waitFor()
  await getPanel(anna).getByText('Gift wrap, not before Friday').waitFor()
  await getPanel(anna).getByRole('link', { name: 'Packing slip' }).click()
  await anna.getByRole('article').getByText('Gift wrap, not before Friday').waitFor()
})

t.test('shipping an order lowers the on-hand count that someone else is viewing', async () => {
  await openView(ben, 'Products')
  const onHandField = ben.getByLabel('Stock of Tux mug, red')
  const waitForOnHand = (units: number) =>
    waitFor(`${units} on hand`, async () => Number(await onHandField.inputValue()) === units)
  const { onShelf } = await callApi<{ onShelf: number }>('GET', '/products/SKU-4')

  const { number } = await reserve('K-1900', { packed: false })
  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await waitForOnHand(onShelf)
  await callApi('PATCH', `/orders/${number}`, { packed: true })
  await waitForOnHand(onShelf - 2)
})

t.test(
  'a loss that two people count is deducted once, the rejected count stays, and tabs share their counts',
  async t => {
    const { onShelf } = await callApi<{ onShelf: number }>('GET', '/products/SKU-2')
    const tab = await anna.context().newPage()
    await tab.goto(signInUrl)

    const enterCount = async (page: Page, title: string, units: number) => {
      await openView(page, 'Products')
      await page.getByRole('link', { name: 'Count', exact: true }).click()
      await page.getByLabel(`Count of ${title}`, { exact: true }).fill(String(units))

      // Leaving the field looks up the stock that the count is compared with.
      const lookup = page.waitForResponse(/\/products\/[^/]+$/)
      await page.getByLabel(`Count of ${title}`, { exact: true }).press('Tab')
      await lookup
    }

    await enterCount(ben, 'Fox shirt, green, L', onShelf - 3)
    await enterCount(anna, 'Fox shirt, green, L', onShelf - 3)
    await enterCount(tab, 'Pen 1', 499)

    for (const page of [ben, anna]) {
      await page.getByRole('link', { name: page === ben ? 'Finish, 1 counted' : 'Finish, 2 counted' }).click()
      await page.getByRole('button', { name: /^Save \d counts?$/ }).click()
      await page.getByText(page === ben ? /^\d+ products(,|$)/ : 'Someone else counted it in the meantime.').waitFor()
    }

    t.equal((await callApi<{ onShelf: number }>('GET', '/products/SKU-2')).onShelf, onShelf - 3)
    t.equal((await callApi<{ onShelf: number }>('GET', '/products/PEN-1')).onShelf, 499)

    await tab.getByRole('link', { name: 'Finish, 1 counted' }).waitFor()
    t.equal(await tab.getByLabel('Count of Fox shirt, green, L').inputValue(), String(onShelf - 3))
    t.equal(await tab.getByLabel('Count of Pen 1', { exact: true }).inputValue(), '')
    await tab.close()
  },
)

t.test('a phone stays on an order that was canceled just before it was marked as shipped', async () => {
  const phone = await openPage(t, browser, signInUrl, { viewport: { width: 390, height: 800 } })
  const { number } = await reserve('K-1901', { packed: false })
  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })

  await openView(phone, 'Ship')
  await phone.getByRole('link', { name: 'Pack one by one' }).click()
  await phone.getByRole('heading', { name: `Order #${number}` }).waitFor()
  for (const checkbox of await phone.getByRole('checkbox').all()) await checkbox.check()

  await callApi('PATCH', `/orders/${number}`, { lines: [{ name: 'SKU-4', returned: 1 }] })
  await phone.getByText('Pack only 1 × Tux mug, red, not the 2 ordered').waitFor()
  await phone.getByRole('link', { name: '‹ Ship' }).click()
  await phone.getByRole('link', { name: 'Pack one by one' }).click()

  // Cancel the order while the phone's request is in flight.
  await phone.route(`**/orders/${number}`, async route => {
    if (route.request().method() === 'PATCH') await callApi('PATCH', `/orders/${number}`, { state: 'cancelled' })
    await route.continue()
  })
  await phone.getByRole('button', { name: 'Mark as shipped' }).click()
  await getDialog(phone).getByRole('button', { name: 'Ship without tracking' }).click()
  await phone.getByRole('alert').filter({ hasText: 'Stop packing this order' }).getByText('was canceled').waitFor()
  await phone.getByText('1 order wasn’t updated').waitFor()
  await phone.context().close()
})

t.test('changing only the title keeps the price that someone else has set', async t => {
  await Promise.all([openView(anna, 'Products'), openView(ben, 'Products')])
  const priceField = (page: Page) => page.getByLabel('Price of Tux mug, red')

  await priceField(anna).fill('1.50')
  await priceField(anna).press('Tab')
  await getRow(anna, 'Tux mug').getByText('Saved. Price was 12.50.').waitFor()
  await waitFor('Ben to see the new price', async () => (await priceField(ben).inputValue()) === '1.50')

  await priceField(ben).fill('2,75')
  await priceField(ben).press('Tab')
  await getRow(ben, 'Tux mug').getByText('Saved. Price was 1.50.').waitFor()

  await anna.getByRole('link', { name: 'Tux mug, red' }).click()
  await anna.getByLabel('Title').fill('Tux mug, crimson')
  await anna.getByRole('button', { name: 'Save', exact: true }).click()
  await waitFor('the title', async () => {
    const { title, price } = await callApi<{ title: string; price: number }>('GET', '/products/SKU-4')
    return title === 'Tux mug, crimson' && price === 2.75
  })
  t.pass('the title was saved')
  await anna.getByRole('link', { name: 'All products' }).click()
})

t.test('when two people edit a price at once, the second is asked to choose, and can undo the choice', async t => {
  const priceField = (page: Page) => page.getByLabel('Price of Beaver cap, blue')
  await priceField(anna).pressSequentially('9')
  await priceField(ben).fill('8')
  await priceField(ben).press('Tab')
  await getRow(ben, 'Beaver cap').getByText('Saved. Price was 12.50.').waitFor()

  await priceField(anna).fill('9')
  await priceField(anna).press('Tab')
  await getRow(anna, 'Beaver cap').getByText('Not saved. Someone else changed it to 8.00.').waitFor()
  t.equal((await callApi<{ price: number }>('GET', '/products/SKU-0')).price, 8)

  await anna.getByRole('button', { name: 'Save 9.00' }).click()
  await getRow(anna, 'Beaver cap').getByText('Saved. Price was 8.00.').waitFor()
  await getRow(anna, 'Beaver cap').getByRole('button', { name: 'Undo' }).click()
  await waitFor(
    'the price to be restored',
    async () => (await callApi<{ price: number }>('GET', '/products/SKU-0')).price === 8,
  )
})

t.test('editing the stock doesn’t overwrite a sale made in the meantime', async t => {
  const onHandField = anna.getByLabel('Stock of Crab kite, orange')
  await onHandField.fill('490')
  await callApi('POST', '/orders', { name: 'SKU-1', quantity: 3 })
  await onHandField.press('Enter')
  await getRow(anna, 'Crab kite').getByText('Saved. Stock was 500.').waitFor()
  t.equal((await callApi<{ quantity: number }>('GET', '/products/SKU-1')).quantity, 487)

  await onHandField.fill('12x')
  await onHandField.press('Enter')
  await getRow(anna, 'Crab kite').getByText('Not saved. Type a whole number.').waitFor()
  t.equal(await onHandField.inputValue(), '12x', 'invalid input stays in the field')
  await onHandField.press('Escape')
})

t.test('stock that someone else has corrected is never corrected twice', async t => {
  const readStock = async () => (await callApi<{ quantity: number }>('GET', '/products/VASE')).quantity
  const adjust = (quantity: number) => callApi('POST', '/products/VASE/stock', { quantity })
  const sellOne = () => callApi('POST', '/orders', { name: 'VASE', quantity: 1 })
  const click = async (page: Page, name: string | RegExp) => {
    await page.mouse.move(0, 0)
    await page.getByRole('button', { name, exact: true }).click()
  }
  await callApi('PUT', '/products/VASE', { title: 'Vase', price: 80, quantity: 0 })

  const page = await openPage(t, browser, signInUrl)
  await Promise.all([openView(page, 'Products'), openView(ben, 'Products')])
  const enterStock = async (tab: Page, text: string) => {
    await tab.getByLabel('Stock of Vase').fill(text)
    await tab.getByLabel('Stock of Vase').press('Enter')
  }
  await page.getByLabel('Stock of Vase').fill('1')
  await enterStock(ben, '1')
  await getRow(ben, 'Vase').getByText('Saved. Stock was 0.').waitFor()
  await page.getByLabel('Stock of Vase').press('Enter')
  await getRow(page, 'Vase').getByText('Not saved. Someone else changed it to 1.').waitFor()
  t.equal(await readStock(), 1, 'two tabs change 0 to 1')

  await enterStock(page, '5')
  await click(page, 'Save 5')
  await getRow(page, 'Vase').getByText('Saved. Stock was 1.').waitFor()
  t.equal(await readStock(), 5, 'the chosen number replaces the other one')
  await page.context().close()

  await ben.getByRole('link', { name: 'Vase' }).click()
  const editorField = ben.locator('.product-editor').getByLabel(/^Stock/)
  await waitFor('5 in the editor', async () => (await editorField.inputValue()) === '5')
  await editorField.fill('10')
  await adjust(3)
  await click(ben, 'Save')
  await getDialog(ben).getByText('Stock: 8').waitFor()
  await sellOne()
  await click(ben, 'Overwrite')
  await ben.getByText('Product saved.').waitFor()
  t.equal(await readStock(), 9, 'the editor overwrites the adjustment, but not a sale during its question')

  await openView(ben, 'Products')
  await ben.getByRole('link', { name: 'Import', exact: true }).click()
  const buffer = Buffer.from('name,price,quantity\nVASE,80,20\n')
  await ben.locator('input[type=file]').setInputFiles({ name: 'stock.csv', mimeType: 'text/csv', buffer })
  await ben.getByLabel('Update stock from the file').check()
  await adjust(6)
  await sellOne()
  await click(ben, /^Import 1 product/)
  await ben.getByRole('heading', { name: 'Import complete' }).waitFor()
  t.equal(await readStock(), 25, 'the import keeps a delivery and a sale from after its preview')
})

t.test("a count that arrives while an import is saved isn't applied twice", async t => {
  await callApi('PUT', '/products/URN', { title: 'Urn', price: 80, quantity: 5 })
  const page = await openPage(t, browser, signInUrl)
  await openView(page, 'Products')
  await page.route('**/URN/stock', async route => {
    await callApi('POST', '/products/URN/stock', { counted: 8, seen: 5 })
    await route.continue()
  })

  await page.getByRole('link', { name: 'Import', exact: true }).click()
  const buffer = Buffer.from('SKU,Quantity\nURN,9\n')
  await page.locator('input[type=file]').setInputFiles({ name: 'count.csv', mimeType: 'text/csv', buffer })
  await page.getByLabel('Update stock from the file').check()
  await page.getByRole('button', { name: /^Import 1 / }).click()
  await page.getByText('someone else counted it during the import').waitFor()
  t.equal((await callApi<{ quantity: number }>('GET', '/products/URN')).quantity, 8)
  await page.context().close()
})

t.test('a correction that arrives while another is on its way counts once, even after a sale', async t => {
  await callApi('PUT', '/products/JUG', { title: 'Jug', price: 80, quantity: 0 })
  const page = await openPage(t, browser, signInUrl)
  await openView(page, 'Products')
  await page.route('**/JUG/stock', async route => {
    await callApi('POST', '/products/JUG/stock', { counted: 1, seen: 0 })
    await callApi('POST', '/orders', { name: 'JUG', quantity: 1 })
    await route.continue()
  })

  await page.getByLabel('Stock of Jug').fill('1')
  await page.getByLabel('Stock of Jug').press('Enter')
  await getRow(page, 'Jug').getByText('Not saved. Someone else changed it to 0.').waitFor()
  t.equal((await callApi<{ quantity: number }>('GET', '/products/JUG')).quantity, 0)
  await page.context().close()
})

t.test('a slow response to an older search doesn’t replace the newer results', async t => {
  await reserve('SLOW')
  await reserve('FAST')
  await openView(ben, 'Orders')

  const slowSearchReleased = Promise.withResolvers<void>()
  await ben.route('**/orders?search=SLOW*', async route => {
    await slowSearchReleased.promise
    await route.continue().catch(() => {})
  })

  const slowRequestSent = ben.waitForRequest('**/orders?search=SLOW*')
  await ben.getByRole('searchbox').fill('SLOW')
  const slowRequest = await slowRequestSent
  await search(ben, 'FAST')

  // This also resolves if the admin has aborted the request.
  slowSearchReleased.resolve()
  await slowRequest.response()
  await getRow(ben, 'FAST').waitFor()
  t.equal(await getRow(ben, 'SLOW').count(), 0)
})

t.test('canceling a paid order shows how much to refund', async t => {
  await ben.getByRole('searchbox').fill('K-1003')
  await getRow(ben, 'K-1003').click()
  await getPanel(ben).getByRole('button', { name: 'Cancel order' }).click()
  await getDialog(ben).getByText('You’ll owe the customer €25.00').waitFor()
  t.ok(await getDialog(ben).getByLabel('Put 2 items back in stock').isChecked())
  await getDialog(ben).getByRole('button', { name: 'Cancel order' }).click()
  await getPanel(ben).getByText('You owe the customer €25.00').waitFor()
  t.equal(await getRow(ben, 'K-1003').getByText('Refund due').count(), 1)

  await getPanel(ben).getByRole('button', { name: 'Refund €25.00' }).click()
  await getDialog(ben).getByRole('button', { name: 'Record €25.00 refund' }).click()
  await getRow(ben, 'K-1003').getByText('Refunded').waitFor()
  await getDialog(ben).waitFor({ state: 'detached' })
})

t.test('a staff note that someone else changed is overwritten only on request', async t => {
  const { number } = await reserve('K-1904')
  await search(ben, 'K-1904')
  await getRow(ben, 'K-1904').click()
  await getPanel(ben).getByText('Ordered, with 15 minutes to pay').waitFor()

  // Before it saves Ben's note, the page reads the order. Delay that until someone else has changed the note.
  const noteChanged = Promise.withResolvers<void>()
  await ben.route(`**/orders/${number}`, async route => {
    await noteChanged.promise
    await route.continue()
  })

  await getPanel(ben).getByLabel('Staff note').fill('Gift wrap')
  await callApi('PUT', `/orders/${number}/note`, { text: 'Call first' })
  noteChanged.resolve()
  await getPanel(ben).getByText('Someone else changed this note to “Call first”.').waitFor()
  t.hasStrict(await callApi('GET', `/orders/${number}`), { note: 'Call first' })

  // Pressing the button blurs the field. The save on blur finds a newer note before the click ends.
  const saveButton = getPanel(ben).getByRole('button', { name: 'Save my note' })
  await callApi('PUT', `/orders/${number}/note`, { text: 'Call at noon' })
  await saveButton.hover()
  await ben.mouse.down()
  await getPanel(ben).getByText('Someone else changed this note to “Call at noon”.').waitFor()
  await ben.mouse.up()

  // Move off the new button, which the click guard disables. An unwanted save would finish during the search.
  await ben.mouse.move(0, 0)
  await Promise.all([ben.waitForResponse('**/orders?search=k-1904*'), search(ben, 'k-1904')])
  t.hasStrict(await callApi('GET', `/orders/${number}`), { note: 'Call at noon' })

  // A search loads a newer note. The button may replace only the note that the warning quotes.
  await callApi('PUT', `/orders/${number}/note`, { text: 'Call at dusk' })
  await Promise.all([ben.waitForResponse('**/orders?search=K-1904*'), search(ben, 'K-1904')])
  await pressButton(saveButton)
  await getPanel(ben).getByText('Someone else changed this note to “Call at dusk”.').waitFor()
  t.hasStrict(await callApi('GET', `/orders/${number}`), { note: 'Call at dusk' })

  await saveButton.click()
  await getPanel(ben).getByText('Saved', { exact: true }).waitFor()
  t.hasStrict(await callApi('GET', `/orders/${number}`), { note: 'Gift wrap' })
})

t.test('staff can extend a reservation, and then mark the order as paid', async t => {
  const { number } = await reserve('K-1906')
  await search(ben, 'K-1906')
  await getRow(ben, 'K-1906').click()
  await getPanel(ben)
    .getByRole('heading', { name: `#${number}` })
    .waitFor()
  await getPanel(ben).getByRole('button', { name: 'Extend reservation' }).click()
  await getDialog(ben).getByRole('button', { name: 'Reserve items' }).click()
  await getPanel(ben).getByText('7 days left').waitFor()

  await getPanel(ben).getByRole('button', { name: 'Mark as paid' }).click()
  await getRow(ben, 'K-1906').getByText('Paid', { exact: true }).waitFor()
  t.equal((await callApi('GET', `/orders/${number}`)).state, 'placed')
})

t.test('a return that two people record at once is counted once', async t => {
  const { number } = await reserve('K-1905')
  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await search(ben, 'K-1905')
  await getRow(ben, 'K-1905').click()
  await getPanel(ben).getByRole('button', { name: 'Return items' }).click()
  await getDialog(ben)
    .getByRole('button', { name: /^Increase/ })
    .click()

  await callApi('PATCH', `/orders/${number}`, { lines: [{ name: 'SKU-4', returned: 1 }] })
  await getPanel(ben).getByText('Qty 2 · 1 returned').waitFor()
  await getDialog(ben).getByRole('button', { name: 'Record return' }).click()
  await getDialog(ben).waitFor({ state: 'detached' })
  t.equal((await callApi('GET', `/orders/${number}`)).lines[0]?.returned, 1)
})

t.test('an item that two people refund at once is refunded once', async t => {
  const { number } = await reserve('K-1907')
  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await ben.evaluate(`location.hash = 'orders/${number}/refund'`)
  await getDialog(ben)
    .getByRole('button', { name: /^Increase/ })
    .click()

  await callApi('PATCH', `/orders/${number}`, { lines: [{ name: 'SKU-4', returned: 1 }] })
  const { refund } = await callApi('GET', `/orders/${number}`)
  await callApi('PATCH', `/orders/${number}`, { refunded: refund })
  await getDialog(ben)
    .getByRole('button', { name: /^Record .* refund$/ })
    .click()
  await getDialog(ben).getByText('Review it and try again.').waitFor()
  t.equal((await callApi('GET', `/orders/${number}`)).refunded, refund)
  await ben.keyboard.press('Escape')
})

t.test('the search doesn’t read “octopus” as a month or February 31 as a date', async () => {
  const { number } = await callApi('POST', '/orders', { name: 'OCTO', quantity: 1 })
  await ben.getByRole('searchbox').fill('octopus 12')
  await ben.locator('.orders').getByText(`#${number}`, { exact: true }).waitFor()

  await ben.getByRole('searchbox').fill('2026-02-31')
  await ben.getByText('No orders match “2026-02-31”.').waitFor()
  await ben.getByRole('link', { name: /^Unpaid/ }).click()
  await getRow(ben, 'K-1904').waitFor()
})

t.test('prices can be entered the way the admin formats them, in dollars, yen and dinars too', async () => {
  const page = await openPage(t, browser, signInUrl)
  for (const [currency, price] of [
    ['USD', '1,200'],
    ['JPY', '1,234'],
    ['KWD', '1.250'],
  ] as const) {
    await signInWithShopInfo(page, shop => ({ ...shop, currency }))

    // A response from before the sign-in could still bring back the real currency.
    await page.reload()
    await openView(page, 'Products')
    await page.getByLabel('Price of Pen 3', { exact: true }).fill(price)
    await page.getByLabel('Price of Pen 3', { exact: true }).press('Tab')
    await getRow(page, 'Pen 3').getByText('Saved.').waitFor()
    await openView(page, 'Register')
  }
})

t.test('yesterday’s report includes sales made after it was last viewed', async t => {
  const page = await openPage(t, browser, signInUrl)
  await page.evaluate("location.hash = 'sales/today'")
  await waitForNetSales(page)
  await openView(page, 'Register')

  const { number } = await reserve('K-1903')
  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })

  // Tell this page that the shop's clock is a day ahead.
  await signInWithShopInfo(page, shop => ({ ...shop, now: shop.now + 86_400_000 }))
  await page.evaluate("location.hash = 'sales/yesterday'")
  await waitForNetSales(page)
})

t.test('today’s total counts the paid orders, and a stopped shop isn’t shown as live', async t => {
  await ben.evaluate("location.hash = 'sales/today'")
  await waitForNetSales(ben)
  const { number } = await reserve('K-1004')
  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await waitForNetSales(ben)

  await ben.evaluate("location.hash = 'settings/system'")
  await ben.locator('.system-status h2').waitFor()
  t.equal(
    await ben.getByRole('button', { name: 'Start load test' }).count(),
    0,
    "a shop with real products doesn't offer the load test",
  )

  await openView(ben, 'Register')
  await ben.getByRole('button', { name: 'Add Pen 1', exact: true }).waitFor()
  const staleStockWarning = ben.getByText('Stock counts may be out of date')
  t.equal(await staleStockWarning.count(), 0)

  await cluster.stop()
  await ben.getByText('Can’t reach the server').waitFor()
  await staleStockWarning.waitFor()
})

t.test('the browsers logged no errors', async t => {
  t.strictSame(browserErrors, [])
})
