import { startCluster } from '@bazaar/cluster'
import type { OrderDetails } from '@bazaar/contract'
import type { Locator, Page } from 'playwright-core'
import t from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { useMiddayTimeZone } from '../support/time-zone.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

useMiddayTimeZone()
const browser = await launchBrowser()
const cluster = await startCluster({ data: createTempDirectory(), isDemo: true, currency: 'EUR', restock: 0 })
t.teardown(() => cluster.stop())
const signInUrl = `${cluster.url}/#token=${cluster.adminToken}`
const context = (await openPage(t, browser, cluster.url, { viewport: { width: 375, height: 740 } })).context()

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).last().click()
const getUndecided = (page: Page) => page.getByRole('region', { name: 'Unconfirmed sale' })
const getSaleBar = (page: Page) => page.getByRole('region', { name: 'Current sale' }).locator('[aria-expanded]')
const listOrders = () => callApi<OrderDetails[]>('GET', `/orders?before=${Number.MAX_SAFE_INTEGER}`)

// The Register records how a sale was paid only in a shop with a product of its own.
await callApi('PUT', '/products/Vase', { price: 40, quantity: 1 })

t.test('of five offline sales in a closed tab, four are recorded once, and the sold-out one is shown', async t => {
  const stall = await openRegister()
  await context.setOffline(true)
  for (const name of ['Kite', 'Tux', 'Whale', 'Kite', 'Chess']) {
    await click(stall, `Add ${name}`)
    await click(stall, 'Cash')
  }
  await stall.getByText('Not confirmed yet: 5 sales').waitFor()
  t.match(await stall.locator('.keys li', { hasText: 'Kite' }).textContent(), '98 left')
  await click(stall, 'Close out')
  await stall.getByText('Unconfirmed sales on this device').waitFor()
  await callApi('POST', '/orders', { name: 'Whale', quantity: 100 })
  await stall.close()
  await context.setOffline(false)

  const [page, otherPage] = await Promise.all([openRegister(), openRegister()])
  for (const tab of [page, otherPage]) {
    await getUndecided(tab).getByText('Whale: none available.').waitFor()
    await tab.getByText('Not confirmed yet').waitFor({ state: 'hidden' })
  }
  const cashSales = (await listOrders()).filter(({ data }) => data?.payment === 'cash')
  t.strictSame(cashSales.map(({ lines }) => lines[0]?.name).sort(), ['Chess', 'Kite', 'Kite', 'Tux'])
  t.strictSame(await findAccessibilityViolations(page), [])

  await callApi('POST', '/products/Whale/stock', { quantity: 1 })
  await page.getByRole('button', { name: /^Record/ }).click()
  await getUndecided(otherPage).waitFor({ state: 'hidden' })
  await otherPage.getByText('Not confirmed yet').waitFor({ state: 'hidden' })
  t.equal((await listOrders()).length, 6)
  await Promise.all([page.close(), otherPage.close()])
})

t.test('a sale whose price changed meanwhile is recorded at the price that was charged', async t => {
  const page = await openRegister()
  await context.setOffline(true)
  await click(page, 'Add Kite')
  await click(page, 'Card')
  await callApi('PUT', '/products/Kite', { price: 15 })
  await context.setOffline(false)
  await page.getByText('Order #7 is paid: €12.00').waitFor()

  t.hasStrict(await callApi('GET', '/orders/7'), { total: 12, lines: [{ price: 12 }] })
  await page.close()
})

t.test('a reservation whose response is lost and a pay-later order both count once in Close out', async t => {
  const stall = await openRegister()
  await click(stall, 'Add Kite')
  await getSaleBar(stall).click()
  await click(stall, 'Reserve for 15 minutes')
  await stall.getByText('Order #8 is reserved').waitFor()
  await stall.route('**/orders/8', route =>
    route
      .fetch()
      .then(() => route.abort())
      .catch(() => {}),
  )
  const lostResponse = stall.waitForEvent('requestfailed', request => request.method() === 'PATCH')
  await click(stall, 'Paid by card')
  await lostResponse
  await stall.close()

  const page = await openRegister()
  await page.getByText('Not confirmed yet').waitFor({ state: 'hidden' })
  await click(page, 'Add Kite')
  await getSaleBar(page).click()
  for (const name of ['Pay later', 'Create order']) await click(page, name)
  await page.getByText('Order #9 is reserved until').waitFor()
  await page.evaluate("location.hash = 'orders/9'")
  await click(page, 'Mark as paid')
  await click(page, 'Card')
  await page.getByRole('dialog').waitFor({ state: 'hidden' })

  await page.evaluate("location.hash = 'register'")
  await click(page, 'Close out')
  await page.getByRole('region', { name: 'Card' }).getByText('3 sales').waitFor()
  t.equal(await page.getByRole('region', { name: 'Card' }).textContent(), 'Card€42.003 sales€42.00')
  t.equal(await getUndecided(page).count(), 0)
  t.strictSame(browserErrors, [])
})

t.test('on a phone, the sale is a bar with the last item, which opens to show every line', async t => {
  const page = await openRegister()
  const tiles = page.locator('.keys button:enabled')
  for (const index of [0, 1, 2, 3, 4, 5]) await tiles.nth(index).click()
  await tiles.first().click()
  await page.evaluate('scrollTo(0, 0)')

  const sale = page.getByRole('region', { name: 'Current sale' })
  t.match(await getSaleBar(page).textContent(), `2 × ${await tiles.first().getAttribute('title')} 7 items in total €`)
  t.ok(((await sale.boundingBox())?.height ?? Infinity) < 140, 'the bar leaves the products in view')
  t.strictSame(await findAccessibilityViolations(page), [])

  await getSaleBar(page).click()
  await sale.getByRole('listitem').first().waitFor()
  const isCovered = `element => {
    const { x, y, width, height } = element.getBoundingClientRect()
    return !element.contains(document.elementFromPoint(x + width / 2, y + height - 2))
  }`
  t.equal(await page.evaluate(`[...document.querySelectorAll('.till :is(li, .button)')].some(${isCovered})`), false)
  t.strictSame(await findAccessibilityViolations(page), [])

  await click(page, 'Cash')
  await page.getByText(/is paid/).waitFor()

  // As with a tap in Safari, the tile doesn't get the focus, which would close the sale too.
  await tiles.first().dispatchEvent('click')
  t.equal(await getSaleBar(page).getAttribute('aria-expanded'), 'false', 'the next sale starts closed')
  await page.close()
})

t.test("Close out lists an earlier day's sale separately, and the order shows its time", async t => {
  const data = { payment: 'card', soldAt: '2025-06-15T12:00:00.000Z' }
  const { number } = await callApi<OrderDetails>('POST', '/orders', { lines: [{ name: 'Kite', quantity: 1 }], data })
  const page = await openRegister()
  await click(page, 'Close out')
  t.match(await page.getByRole('region', { name: 'earlier days' }).textContent(), /Jun 1\d · Card · 1 sale€15.00/)
  t.match(await page.getByRole('region', { name: 'Card' }).textContent(), 'Card€42.00')

  await page.evaluate(`location.hash = 'orders/${number}'`)
  await page.getByText(/^Sold at: .*June 1\d, 2025, \d+:\d\d/).waitFor()
})

t.test('a one-off that was sold offline and online names the order, and canceling it frees the piece', async t => {
  await callApi('PUT', '/products/Jar', { price: 240, quantity: 1 })
  const page = await openRegister()
  await click(page, 'Add Jar')
  await context.setOffline(true)
  await click(page, 'Cash')
  const online = await callApi<OrderDetails>('POST', '/orders', {
    lines: [{ name: 'Jar', quantity: 1 }],
    packed: false,
  })
  await context.setOffline(false)
  await getUndecided(page)
    .getByRole('link', { name: `#${online.number}` })
    .waitFor()
  await page.locator('.keys li', { hasText: 'Jar' }).getByText('Sold out').waitFor()

  await callApi('PATCH', `/orders/${online.number}`, { state: 'cancelled' })
  await click(page, 'Record €240.00')
  await page.getByText(/is paid: €240.00/).waitFor()
  t.hasStrict(await callApi('GET', '/products/Jar'), { quantity: 0 })
  await page.close()
})

t.test('the product list calls a reserved one-off sold out only once it is paid', async t => {
  await callApi('PUT', '/products/Urn', { price: 90, quantity: 1 })
  const lines = [{ name: 'Urn', quantity: 1 }]
  const { number } = await callApi<OrderDetails>('POST', '/orders', { lines, hold: 600 })
  const page = await openRegister()
  await page.evaluate(`location.hash = 'products'`)
  const availability = page.locator('.catalog tr', { hasText: 'Urn' }).locator('.availability')
  await availability.getByText('Reserved').waitFor()
  t.notMatch(await availability.textContent(), 'Sold out')

  await callApi('PATCH', `/orders/${number}`, { state: 'placed' })
  await availability.getByText('Sold out').waitFor()
  await page.close()
})

t.test('a sale that the shop rejected can be discarded', async t => {
  await callApi('PUT', '/products/Bowl', { price: 30, quantity: 1 })
  const page = await openRegister()
  await click(page, 'Add Bowl')
  await context.setOffline(true)
  await click(page, 'Cash')
  await callApi('POST', '/orders', { name: 'Bowl', quantity: 1 })
  await context.setOffline(false)
  await getUndecided(page).getByText('correct the stock first').waitFor()

  await click(page, 'Discard')
  await page.getByRole('dialog').getByRole('button', { name: 'Discard' }).click()
  await getUndecided(page).waitFor({ state: 'hidden' })
  t.notOk((await listOrders()).some(({ total, data }) => total === 30 && data?.payment === 'cash'))
  await page.close()
})

for (const [name, width, height] of [
  ['Upright vase', 375, 667],
  ['Sideways vase', 667, 375],
  ['Wide vase', 932, 430],
] as const) {
  t.test(`at ${width} × ${height}, a changed price, the total, and a reservation are in view`, async t => {
    await callApi('PUT', `/products/${name}`, { price: 116, quantity: 1 })
    const page = await openRegister()
    await page.setViewportSize({ width, height })
    const sale = page.getByRole('region', { name: 'Current sale' })
    await click(page, `Add ${name}`)
    await page.evaluate('scrollTo(0, 200)')
    t.ok(await isInView(getSaleBar(page).getByText('€116.00')))

    await getSaleBar(page).click()
    await click(page, `€116.00, change the price of ${name}`)
    for (const price of ['500000000.00', '110']) {
      await page.getByLabel('Price per item').fill(price)
      await click(page, 'Set price')
      if (price !== '110') await page.getByText('The highest price is').waitFor()
    }
    await page.getByRole('dialog').waitFor({ state: 'hidden' })
    t.ok(await isInView(sale.getByText('usually €116.00')))
    t.ok(await isInView(sale.locator('.total').getByText('€110.00')))
    t.strictSame(await findAccessibilityViolations(page), [])

    await page.evaluate('scrollTo(0, document.body.scrollHeight)')
    await click(page, 'Reserve for 15 minutes')
    await waitFor('the reservation to be in view', () => isInView(page.getByRole('heading', { name: /is reserved/ })))
    await page.locator('.keys li', { hasText: name }).getByText('Reserved').waitFor()

    await click(page, 'Paid in cash')
    await sale.getByText(/is paid: €110.00/).waitFor()
    t.ok(await isInView(sale.getByText(/is paid: €110.00/)))
    await page.close()
  })
}

/** Whether the element's center is on the screen, with nothing in front of it. */
function isInView(locator: Locator): Promise<boolean> {
  return locator.evaluate(element => {
    const { x, y, width, height } = element.getBoundingClientRect()
    return element.contains(element.ownerDocument.elementFromPoint(x + width / 2, y + height / 2))
  })
}

async function openRegister(): Promise<Page> {
  const page = await context.newPage()
  page.on('pageerror', error => browserErrors.push(error.message))
  await page.goto(signInUrl)
  await page.getByRole('link', { name: 'Register', exact: true }).click()
  await page.getByRole('button', { name: 'Close out' }).waitFor()
  await page.getByRole('button', { name: 'Add Kite' }).waitFor()
  return page
}

async function callApi<Data>(method: string, path: string, body?: object): Promise<Data> {
  const headers = { authorization: `Bearer ${cluster.adminToken}`, 'content-type': 'application/json' }
  const response = await fetch(cluster.url + path, { method, headers, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(await response.text())
  return ((await response.json()) as { data: Data }).data
}
