import { startCluster } from '@bazaar/cluster'
import type { OrderWithBuyer } from '@bazaar/contract/api/buyer'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import {
  browserErrors,
  findAccessibilityViolations,
  launchBrowser,
  openPage,
  slowDownOrders,
} from '../support/browser.ts'
import { isSoak } from '../support/soak.ts'
import { readFilesBelow } from '../support/store/plain-text.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

// Tests the admin in a real browser, against a shop of real processes.
const browser = await launchBrowser()
const dataDirectory = createTempDirectory()
const cluster = await startCluster({ data: dataDirectory, isDemo: true, currency: 'EUR', restock: 0 })
t.teardown(() => cluster.stop())
const signInUrl = `${cluster.url}/#token=${cluster.adminToken}`

const open = (t: Pick<Test, 'teardown'>, url: string, options?: BrowserContextOptions): Promise<Page> =>
  openPage(t, browser, url, options)

const stockLabel = (page: Page, name: string) =>
  page.getByRole('listitem').filter({ hasText: name }).locator('.stock b')

const openSection = (page: Page, name: string) =>
  page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name }).click()

/** The owner's page. Most tests share it, because opening another takes longer than the test itself. */
const page = await open(t, signInUrl)

async function addProduct(title: string, price: string, stock: string): Promise<void> {
  await openSection(page, 'Products')
  await page.getByRole('link', { name: 'Add product' }).click()
  await page.getByLabel('Title', { exact: true }).fill(title)
  await page.getByRole('textbox', { name: /^\W*Price/ }).fill(price)
  await page.getByRole('textbox', { name: /^Stock/ }).fill(stock)
  await page.getByRole('button', { name: 'Save', exact: true }).click()
}

t.test('the token is removed from the URL at once, and is rejected from another origin', async t => {
  await page.getByRole('link', { name: 'Products', exact: true }).waitFor()
  t.equal(page.url(), `${cluster.url}/`)

  const authorization = `Bearer ${cluster.adminToken}`
  const fetchStatus = async (headers: Record<string, string>) =>
    (await fetch(`${cluster.url}/page/processes`, { headers })).status

  t.equal(await fetchStatus({ authorization, origin: 'http://elsewhere.example' }), 401)
  t.equal(await fetchStatus({ origin: cluster.url }), 401)
  t.equal(await fetchStatus({ authorization, origin: cluster.url }), 200)
})

t.test('a link with a damaged token still opens the admin', async t => {
  const guest = await open(t, `${cluster.url}/#token=%`)
  await t.resolves(guest.getByText('Sign in').first().waitFor())
})

t.test('a new shop tells a visitor what it is, and each link leads on', async t => {
  const guest = await open(t, cluster.url, { viewport: { width: 375, height: 700 } })
  await guest.getByRole('heading', { name: 'Welcome to Bazaar' }).waitFor()
  t.strictSame(await findAccessibilityViolations(guest), [])

  const headingsByLink = {
    'Try an order': 'Register',
    'Watch the replicas': 'System',
    'Set up your shop': 'Sign in to Bazaar',
  }
  for (const [link, heading] of Object.entries(headingsByLink)) {
    await guest.getByRole('link', { name: link }).click()
    await guest.getByRole('heading', { name: heading, level: 1 }).waitFor()
    await guest.goBack()
  }

  await guest.getByRole('link', { name: 'Explore the API' }).click()
  await guest.waitForURL(`${cluster.url}/docs`)
})

t.test('a new shop offers its owner the next steps', async t => {
  await page.getByRole('heading', { name: 'Welcome to Bazaar' }).waitFor()
  await page.getByRole('link', { name: 'Add your products' }).waitFor()
  t.equal(await page.getByRole('link', { name: 'Set up your shop' }).count(), 0)
})

t.test('a cart is reserved and paid, and another browser sees the stock drop', async t => {
  await openSection(page, 'Register')
  const otherPage = await open(t, `${cluster.url}/#register`)
  await stockLabel(otherPage, 'Kite').filter({ hasText: '100' }).waitFor()

  await page.getByRole('button', { name: 'Add Kite' }).click()
  await page.getByRole('button', { name: 'Add Tux' }).click()
  await page.getByRole('button', { name: 'Reserve for 15 minutes' }).click()

  const reservation = page.getByRole('region', { name: /^Order/ })
  await reservation.waitFor()
  // The one-second goal only holds on an idle machine.
  await stockLabel(otherPage, 'Kite')
    .filter({ hasText: '99' })
    .waitFor(isSoak ? { timeout: 1000 } : {})

  await reservation.getByRole('button', { name: 'Paid in cash' }).click()
  await page.getByText(/^Order #\d+ is paid/).waitFor()
  await stockLabel(page, 'Tux').filter({ hasText: '99' }).waitFor()
  t.equal(await stockLabel(page, 'Tux').textContent(), '99')
})

t.test('a rejected order names the product that ran out and says that no stock was taken', async t => {
  await page.getByRole('button', { name: 'Add Whale' }).click()
  await page.getByRole('button', { name: 'Add Chess' }).click()
  await requestAsOwner('POST', '/products/Whale/stock', { quantity: -100, reason: 'damaged' })
  await page.getByRole('button', { name: 'Reserve for 15 minutes' }).click()

  const alert = page.getByRole('alert')
  await alert.waitFor()
  t.equal(await alert.textContent(), 'Whale: none available.No stock was taken.')
  t.equal(await stockLabel(page, 'Chess').textContent(), '100')

  await page.getByRole('button', { name: 'Remove Whale' }).click()
  await page.getByRole('button', { name: 'Reserve for 15 minutes' }).click()
  await stockLabel(page, 'Chess').filter({ hasText: '99' }).waitFor()
})

t.test('the Register sells a product with a purchase limit, up to that limit in each sale', async t => {
  await requestAsOwner('PUT', '/products/Dolphin', { perCustomer: 1 })
  const add = page.getByRole('button', { name: 'Add Dolphin' })
  await add.click()
  await page.getByText('Limit 1 per customer').waitFor()
  await page.getByLabel('Cash received').fill('100')
  await page.getByRole('button', { name: 'Cash', exact: true }).click()
  await page.getByText(/^Order #\d+ is paid: .* Change due: €/).waitFor()

  await add.click()
  await add.click()
  await page.getByText('To take payment, reduce Dolphin to 1.').waitFor()
  t.ok(await page.getByRole('button', { name: 'Card', exact: true }).isDisabled())
  t.ok(await page.getByRole('button', { name: 'Cash', exact: true }).isDisabled())

  await page.getByRole('button', { name: 'Decrease quantity of Dolphin' }).click()
  await page.getByRole('button', { name: 'Card', exact: true }).click()
  await stockLabel(page, 'Dolphin').filter({ hasText: '98' }).waitFor()
})

t.test('a name and a note from the Register survive being offline and a reload, and stay out of the log', async t => {
  const [name, note] = ['Zorana Quist', 'Ring twice']
  await page.getByRole('button', { name: 'Add Tux' }).click()
  await page.getByRole('button', { name: 'Pay later' }).click()
  await page.getByLabel('Customer name').fill(name)
  await page.getByLabel('Staff note').fill(note)

  // The connection fails once before the order is placed, and again before the name and the note are saved.
  await page.route('**/orders', route => route.abort())
  await page.route('**/orders/*/{address,note}', route => route.abort())
  await page.getByRole('button', { name: 'Create order' }).click()
  await page.getByText('Not confirmed yet: Order for 1 × Tux.').waitFor()
  await page.reload()
  await page.unroute('**/orders')
  await page.getByText('2 changes are waiting to be saved.').waitFor()
  await page.reload()
  await page.unrouteAll()

  const notice = await page.getByText(`Saved: Name “${name}”`).textContent()
  const order = await waitFor('the note', async () => {
    const order = await requestAsOwner('GET', `/orders/${/#(\d+)/.exec(notice ?? '')?.[1]}`)
    return order.note !== undefined && order
  })
  t.hasStrict(order, { state: 'held', buyer: { name }, note })

  const logFiles = [...readFilesBelow(dataDirectory)].filter(([path]) => /log\.(jsonl|ring)$/.test(path))
  const log = logFiles.map(([, content]) => content.toString('latin1')).join('')
  t.ok(log.includes(order.key ?? name), 'the order is in the log')
  t.notOk(log.includes(name) || log.includes(note), 'the name and the note are not')

  await page.reload()
})

t.test('a guest can buy only one product at a time', async t => {
  const guest = await open(t, `${cluster.url}/#register`)
  await guest.getByRole('button', { name: 'Add Fox' }).click()
  await guest.getByRole('button', { name: 'Add Crab' }).click()
  await guest.getByRole('button', { name: 'Buy' }).click()
  await guest.getByText(/^Order #\d+: 1 × Crab, €14.99$/).waitFor()

  const links = await guest.getByRole('navigation', { name: 'Main' }).getByRole('link').allTextContents()
  t.strictSame(links, ['Skip to content', 'Register', 'Replicas', 'Sign in'])

  await guest.getByRole('link', { name: 'Sign in' }).click()
  await guest.getByLabel('Or enter an access token').fill('wrong')
  await guest.getByRole('button', { name: 'Sign in' }).click()
  t.match(await guest.getByRole('alert').textContent(), 'isn’t valid for this shop')
})

t.test('every view passes axe and fits the width of a phone', async t => {
  const phone = await open(t, signInUrl, { viewport: { width: 375, height: 700 } })
  await openSection(phone, 'Register')
  await phone.getByRole('button', { name: 'Add Kite' }).click()

  for (const [view, isUnderMore, landmark] of [
    ['Register', false, '1 item in total'],
    ['Home', false, 'Today'],
    ['Ship', false, 'On hold'],
    ['Orders', false, 'Zorana Quist'],
    ['Sales', true, 'Refunds'],
    ['Products', true, 'Kite'],
    ['Settings', true, 'Staff'],
    ['Replicas', true, 'Orders lost'],
    ['More', false, 'Signed in as'],
  ] as const) {
    await openSection(phone, isUnderMore ? 'More' : view)
    if (isUnderMore) await phone.getByRole('main').getByRole('link', { name: view }).click()
    await phone.getByRole('main').getByText(landmark).filter({ visible: true }).first().waitFor()

    // Dark mode only changes colors. A width of 320 pixels equals a 1280-pixel screen zoomed to 400%.
    for (const [colorScheme, width, rules] of [
      ['light', 375],
      ['dark', 320, ['color-contrast']],
    ] as const) {
      await phone.emulateMedia({ colorScheme })
      await phone.setViewportSize({ width, height: 700 })
      t.strictSame(await findAccessibilityViolations(phone, rules), [], `${view}, ${colorScheme}`)
      t.ok(
        await phone.evaluate('document.documentElement.scrollWidth <= innerWidth'),
        `${view} doesn't scroll sideways`,
      )
    }
  }
})

t.test('killing the leader from the admin loses no orders, and the next order succeeds', async () => {
  await openSection(page, 'Replicas')
  await slowDownOrders(page)
  await page.getByRole('button', { name: 'Start load test' }).click()
  await page.getByText(/^[\d,]+ to verify$/).waitFor()

  const leader = await page.locator('.leads b').textContent()
  await page.getByRole('button', { name: `Kill ${leader}` }).click()
  await page.getByRole('heading', { name: /^order-\d leads now\. 0 orders lost\.$/ }).waitFor()
  await page.getByText(new RegExp(`^${leader} was killed\\. Clients waited at most [\\d.]+ m?s\\.$`)).waitFor()

  await page.getByRole('button', { name: 'Stop load test' }).click()
  await page.getByRole('button', { name: `Start ${leader}` }).click()
  await page.getByRole('button', { name: `Pause ${leader}` }).waitFor()

  await openSection(page, 'Register')
  await page.getByRole('button', { name: 'Add Gopher' }).click()
  await page.getByRole('button', { name: 'Reserve for 15 minutes' }).click()
  await stockLabel(page, 'Gopher').filter({ hasText: '99' }).waitFor()
})

t.test('the admin catches up by itself after the frontend is killed', async () => {
  await stockLabel(page, 'Elephant').filter({ hasText: '100' }).waitFor()
  await cluster.kill('frontend-1')
  await requestAsOwner('POST', '/products/Elephant/stock', { quantity: 11 })
  await stockLabel(page, 'Elephant').filter({ hasText: '111' }).waitFor()
  await page.getByText('Can’t reach the server').waitFor({ state: 'detached' })
})

t.test('importing a spreadsheet opens the shop, and each product gets the imported stock', async t => {
  const csv =
    'Preisliste;;;\r\n;;;\r\nArtikelnummer;Bezeichnung;VK-Preis;Bestand\r\n;Kite;1,25;7\r\nA-1;Käsemesser;1.299,00;4\r\n'

  await page.getByRole('link', { name: 'Import products' }).click()
  const file = { name: 'list.csv', mimeType: 'text/csv', buffer: Buffer.from(csv, 'latin1') }
  await page.getByLabel('Choose a file').setInputFiles(file)

  await page.getByRole('button', { name: 'Import 2 products' }).click()
  await page.getByRole('heading', { name: 'Import complete' }).waitFor()

  await page.getByRole('link', { name: 'Sell in person' }).click()
  await stockLabel(page, 'Käsemesser').filter({ hasText: '4' }).waitFor()
  await stockLabel(page, 'Kite').filter({ hasText: '7' }).waitFor()
  t.equal(await stockLabel(page, 'Kite').textContent(), '7', 'the stock of the sample with the same name is replaced')

  await addProduct('Kite', '2', '3')
  await page.getByText('Kite already exists.').waitFor()
  await page.getByRole('button', { name: 'Discard' }).click()

  await openSection(page, 'Products')
  await page.getByLabel('Stock of Kite').fill('3')
  await page.getByLabel('Stock of Kite').press('Enter')
  await page.getByText('Stock was 7.').waitFor()

  await requestAsOwner('DELETE', '/products/Kite')
  await page.getByRole('link', { name: 'Kite' }).waitFor({ state: 'detached' })
  await page.getByRole('link', { name: 'Import', exact: true }).click()
  const prices = { name: 'prices.csv', mimeType: 'text/csv', buffer: Buffer.from('name,title,price\nKite,Kite,2.50\n') }
  await page.getByLabel('Choose a file').setInputFiles(prices)
  await page.getByText('Stay archived until you restore them: "Kite"').waitFor()

  await requestAsOwner('PUT', '/products/Kite', { price: 2.5 })
  await openSection(page, 'Register')
  await stockLabel(page, 'Kite').filter({ hasText: '3' }).waitFor()
})

t.test('a shop with its own products opens on Home', async () => {
  const current = page.getByRole('navigation', { name: 'Main' }).locator('[aria-current]:visible')
  await page.goto(cluster.url)
  await current.filter({ hasText: 'Home' }).waitFor()
})

t.test('HTML in a product title or an idempotency key is shown as plain text', async t => {
  const name = '<img src=x onerror=alert(1)>'
  await addProduct(name, '3,5', '7')
  await page.getByRole('heading', { name }).waitFor()
  await page.getByRole('link', { name: 'All products' }).click()
  t.equal(await page.getByLabel(`Price of ${name}`).inputValue(), '3.50')

  await requestAsOwner('POST', '/orders', { lines: [{ name, quantity: 2 }], hold: 60 }, '<b>cart</b>')

  await openSection(page, 'Orders')
  await page.getByRole('searchbox').fill('<b>cart</b>')
  await page.keyboard.press('Enter')
  const order = page.getByRole('complementary', { name: 'Order' })
  await order.getByText(name).first().waitFor()

  await order.getByRole('button', { name: 'Mark as paid' }).click()
  await order.getByRole('button', { name: 'Return items' }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByRole('button', { name: `Increase quantity of ${name}` }).click()
  await dialog.getByText(/^The order will show a refund of €3.50 as due/).waitFor()
  await dialog.getByRole('button', { name: 'Record return' }).click()
  await order.getByText(`${name} returned and restocked`).waitFor()

  const history = await order.locator('.timeline').getByRole('listitem').allTextContents()
  assertShape(t, history, [/returned and restocked/, /Paid/, /Ordered, with 1 minute to pay/])
  t.equal(await page.locator('b', { hasText: /^cart$/ }).count(), 0)
  t.equal(await page.locator('img').count(), 0)
})

t.test('/docs shows who is signed in, and its navigation leads to an operation with its example', async t => {
  await page.goto(`${cluster.url}/docs`)
  await page.getByText('You are signed in as owner.').waitFor()

  const navigation = page.locator('rapi-doc').getByRole('navigation')
  await navigation.waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])

  await navigation.locator('.nav-bar-path', { hasText: 'Place an order' }).click()
  await page.locator('api-response').getByText('cart-7f3a91').waitFor()

  await navigation.getByPlaceholder('Filter').fill('webhooks')
  await page.keyboard.press('Enter')
  await navigation.getByText('Orders', { exact: true }).waitFor({ state: 'detached' })
  await navigation.locator('.nav-bar-path', { hasText: 'An order changed' }).click()
  await page.getByText('webhook-signature').first().waitFor()
})

t.test('the browsers logged no errors', async t => {
  t.strictSame(browserErrors, [])
})

async function requestAsOwner(
  method: string,
  path: string,
  body?: unknown,
  key = crypto.randomUUID(),
): Promise<OrderWithBuyer> {
  const authorization = `Bearer ${cluster.adminToken}`
  const headers = { authorization, 'content-type': 'application/json', 'idempotency-key': key }
  const response = await fetch(`${cluster.url}${path}`, { method, headers, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(await response.text())

  return ((await response.json()) as { data: OrderWithBuyer }).data
}
