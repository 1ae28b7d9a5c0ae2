// Tests the way from the sample shop to a live store, and that the product editor saves what it shows.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { browserErrors, createPage, launchBrowser, openPage } from '../support/browser.ts'
import { liveKey, startStripe, storeOptions, storeSettings } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const shop = new TestShop(t, storeOptions(await startStripe(t)))
await shop.up('--replicas', '1')
const browser = await launchBrowser()
const page = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`)

const api = (method: string, path: string, body?: object) => shop.requestOrThrow(method, path, body)
const click = (name: string, scope = page) => scope.getByRole('button', { name, exact: true }).click()
const getListing = async (sku: string) => (await api('GET', `/listings?name=${sku}`))[0]
const dialog = page.getByRole('dialog')

async function open(route: string): Promise<void> {
  await page.goto('about:blank')
  await page.goto(`${shop.url}/shop#${route}`)
}

async function save(): Promise<void> {
  await click('Save')
  await page.getByText('Unsaved changes').waitFor({ state: 'detached' })
}

async function download(button: string): Promise<string> {
  const [file] = await Promise.all([page.waitForEvent('download'), click(button)])
  return readFileSync(await file.path(), 'utf8')
}

async function addSizes(title: string): Promise<void> {
  const sizes = ['S', 'M']
  const skus = sizes.map(size => ({ name: `${title}-${size}`, title: `${title} - ${size}`, price: 40, quantity: 7 }))
  await api('PUT', '/products', skus)

  const variants = sizes.map(size => ({ name: `${title}-${size}`, values: [size] }))
  await api('POST', '/listings', { title, options: [{ name: 'Size', values: sizes }], variants })
}

await api('POST', '/orders', { name: 'Tux', quantity: 1 })
const sale = { lines: [{ name: 'Whale', quantity: 2 }], packed: true, data: { payment: 'cash' } }
const { data: registerSale } = await shop.request('POST', '/orders', sale, {
  authorization: `Bearer ${shop.adminToken}`,
  'idempotency-key': 'page-sale',
})
await api('PUT', '/products/LP', { title: 'Night Trains', price: 24, quantity: 15 })

t.test('Edit selected skips the samples, and the exports leave them out', async t => {
  await open('products')
  for (const title of ['Fox', 'Night Trains']) await page.getByRole('checkbox', { name: `Select ${title}` }).check()
  await click('Edit selected')
  t.match(await dialog.innerText(), /Edit 1 product.*Sample products are skipped\s+Fox/s)
  await dialog
    .getByLabel('Category')
    .selectOption({ index: (await dialog.getByLabel('Category').locator('option').count()) - 1 })
  await dialog.getByLabel('Category name').fill('Records')
  await click('Save')
  await dialog.waitFor({ state: 'detached' })
  t.strictSame([(await getListing('LP')).category, (await getListing('Fox')).category], ['Records', null])

  await click('Export')
  t.equal((await download('Download CSV')).trim().split('\n').length, 2)

  await open('orders')
  await page.getByText('Voided test').waitFor()
  const [headings, ...rows] = (await download('Export')).split('\r\n').map(line => line.split(','))
  t.strictSame(
    rows.slice(0, 2).map(row => Number(row[headings.indexOf('Paid')])),
    [69, 0],
  )
})

t.test("going live offers the Register's earlier sale of a sample, and keeps the count", async t => {
  await api('PUT', '/store', storeSettings)
  await shop.countStock('Whale', 100)
  await open('settings/payments')
  await page.getByLabel(/^Secret key/).fill(liveKey)
  await page.keyboard.press('Enter')
  await dialog.getByLabel(`#${registerSale.number} ·`).check()
  await click('Go live', dialog)
  await page.getByLabel(/^Secret key/).waitFor({ state: 'detached' })

  t.strictSame([(await shop.getSales()).charged, await shop.getStock('Whale')], [0, 100])
})

t.test('without a shipping rate, the cart takes no order, and the owner is alerted', async t => {
  const listAlerts = async () => (await api('GET', '/alerts')).filter(({ cause }) => cause === 'no-shipping')
  await api('PUT', '/store', { key: liveKey, delivery: [] })
  t.equal((await listAlerts()).length, 1)
  await open('home')
  await page.getByRole('link', { name: 'Fix shipping' }).waitFor()

  const { id, link } = await getListing('LP')
  const customer = await createPage(t, browser)
  await customer.goto(`${shop.url}/${link}`)
  await click('Add to cart', customer)
  await customer.goto(`${shop.url}/cart`)
  await customer.getByText('We can’t ship orders right now.').waitFor()
  t.equal(await customer.getByRole('button', { name: /^Order and pay/ }).isDisabled(), true)

  await api('PUT', `/listings/${id}`, { delivery: 'none' })
  t.strictSame(await listAlerts(), [], 'a store that ships nothing needs no rate')
})

t.test("Save applies a size's new name without Done, unless it's taken", async t => {
  await addSizes('Hoodie')
  await open('products/Hoodie-S')
  await click('Rename or move M')
  await page.getByLabel('New name for M').fill('s')
  await page.getByLabel('Title', { exact: true }).fill('Jacket')
  await click('Save')
  await page.locator('[aria-label="New name for M"]:focus').waitFor()

  await page.getByLabel('New name for M').fill('XL')
  await save()
  t.strictSame((await getListing('Hoodie-M')).options, [{ name: 'Size', values: ['S', 'XL'] }])
  t.hasStrict(await api('GET', '/products/Hoodie-M'), { title: 'Jacket - XL', quantity: 7 })
})

t.test('a size that is added again is offered its archived SKU', async t => {
  await addSizes('Shirt')
  await open('products/Shirt-S')
  await click('Remove M')
  await click('Remove', dialog)
  await page.getByLabel('Title', { exact: true }).fill('Tee')
  await save()

  await page.getByLabel('Add a value to Size').fill('M')
  await page.keyboard.press('Enter')
  await page.getByText('Its archived SKU Shirt-M has 7 in stock').waitFor()
  await click('Use the archived M')
  await save()

  const { variants } = await getListing('Shirt-S')
  t.hasStrict(variants, [{ name: 'Shirt-S' }, { name: 'Shirt-M' }])
  t.hasStrict(await api('GET', '/products/Shirt-M'), { title: 'Tee - M', quantity: 7 })
})

t.test('images keep uploading while the seller looks at the product list', async t => {
  await open('products/LP')
  await page.getByText('Add images').waitFor()
  const files = []
  for (const width of [200, 300]) {
    const buffer = await page.screenshot({ clip: { x: 0, y: 0, width, height: 200 } })
    files.push({ name: `${width}.png`, mimeType: 'image/png', buffer })
  }

  const release = Promise.withResolvers()
  await page.route('**/images**', route => release.promise.then(() => route.continue()))
  await page.locator('.image-editor input[type=file]').setInputFiles(files)
  await page.getByRole('link', { name: 'All products' }).click()
  await page.getByLabel('Select all').waitFor()
  release.resolve()

  await page.goBack()
  await page.getByRole('img', { name: 'Image 2' }).waitFor()
  await save()
  t.equal((await getListing('LP')).images.length, 2)
})

t.test("a count's review shows the stock that a delivery since then leads to", async t => {
  await open('products/count')
  await page.getByLabel('Count of Night Trains').fill('12')
  await Promise.all([page.waitForResponse('**/products/LP'), page.keyboard.press('Tab')])
  await page.getByRole('link', { name: 'Finish, 1 counted' }).click()
  await api('POST', '/products/LP/stock', { quantity: 10 })

  await page.getByText('Night Trains: +10').waitFor()
  t.equal(await page.locator('.differences td').last().innerText(), '22')
  await click('Save 1 count')
  await page.getByLabel('Select all').waitFor()
  t.equal(await shop.getStock('LP'), 22)
})

t.test('in test mode, a typed or imported count is saved even if it equals the stock', async t => {
  await api('PUT', '/store', { key: 'sk_test_trial' })
  await api('PUT', '/products/Pin', { price: 2, quantity: 10 })
  await api('POST', '/orders', { name: 'Pin', quantity: 1 })
  const isCount = response => response.url().endsWith('/products/Pin/stock') && response.ok()
  const expectCount = (action: () => Promise<void>) => Promise.all([page.waitForResponse(isCount), action()])

  await open('products')
  await page.getByText('No one can pay real money').waitFor()
  for (const text of ['', '9']) await page.getByLabel('Stock of Pin').fill(text)
  await expectCount(() => page.keyboard.press('Tab'))

  await open('products/Pin')
  await page.getByText('No one can pay real money').waitFor()
  for (const text of ['', '9']) await page.getByRole('textbox', { name: /^Stock/ }).fill(text)
  await expectCount(save)

  await open('import')
  const buffer = Buffer.from('SKU,Quantity\nPin,9\nLP,22\n')
  await page.locator('input[type=file]').setInputFiles({ name: 'count.csv', mimeType: 'text/csv', buffer })
  await page.getByRole('switch', { name: 'Update stock from the file' }).check()
  await expectCount(() => click('Import 1 quantity'))

  t.hasStrict(await api('GET', '/products/Pin'), { quantity: 9, counts: 3 })
})

t.test('no page had an error', async t => t.strictSame(browserErrors, []))
