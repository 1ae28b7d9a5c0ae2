import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Listing } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { serveShopifyExport } from '../support/mocks/shopify-export.ts'
import { startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const browser = await launchBrowser()
const shopify = await serveShopifyExport(t)
const shop = new TestShop(t, storeOptions(await startStripe(t)))
await shop.up('--replicas', '1')

const page = await openPage(t, browser, `${shop.url}/#token=${shop.adminToken}`)
const clickButton = (name: string) => page.getByRole('button', { name, exact: true }).click()
const waitForHeading = (name: string) => page.getByRole('heading', { name }).waitFor()

async function assertAccessible(t: Test, screen: string): Promise<void> {
  t.strictSame(await findAccessibilityViolations(page), [], `${screen} is accessible`)
}

async function chooseFile(text: string | Buffer): Promise<void> {
  await page.evaluate("location.hash = 'import'")
  await page
    .getByLabel('Choose a file')
    .setInputFiles({ name: 'a.csv', mimeType: 'text/csv', buffer: Buffer.from(text) })
}

t.test('the review warns of an unused column that may hide products', async t => {
  await chooseFile('Name,Price,Quantity,Widoczny\nMug,2,1,Tak\nCup,2,1,Nie')
  await waitForHeading('Review import')
  t.match(await page.locator('.alert').first().textContent(), /^Check how the file is read.*"Widoczny"/)
})

t.test('another encoding can be chosen, also after one that the file cannot have', async t => {
  await chooseFile(Buffer.from('Name,Price,Quantity\nCr\x8fme br\x9el\x8ee,2,1', 'latin1'))
  await page.getByLabel('Encoding').selectOption('utf-8')
  await waitForHeading('This file can’t be imported yet')

  await page.getByLabel('Encoding').selectOption('macintosh')
  await page.getByText('If "Crème brûlée" looks wrong, choose another encoding.').waitFor()
  await page.getByRole('row', { name: 'Crème brûlée' }).waitFor()
  await assertAccessible(t, 'the choice')
})

t.test('an option that was turned off stays off on the way back, until a file is chosen', async t => {
  const readOptions = async () => {
    await waitForHeading('Review import')
    return Promise.all([/^Download/, /sample products/].map(name => page.getByRole('switch', { name }).isChecked()))
  }

  await chooseFile(shopify.csv)
  await page.getByRole('switch', { name: /^Download/ }).uncheck()
  await page.getByRole('switch', { name: /sample products/ }).uncheck()
  await page.getByRole('link', { name: 'Change file' }).click()
  await page.getByLabel('Choose a file').waitFor({ state: 'attached' })
  await page.goBack()
  t.strictSame(await readOptions(), [false, false])

  await chooseFile(shopify.csv)
  t.strictSame(await readOptions(), [true, true])
})

t.test('the review shows options and images, and the server never downloads from a private address', async t => {
  await chooseFile(shopify.csv)
  await waitForHeading('Review import')
  t.match(
    await page.getByRole('row', { name: 'Tour Shirt' }).textContent(),
    /Color: Black, White\s*Size: Small, Medium, Large\s*Apparel · 4 variants · 3 images · Description\s*From €25.00\s*20/,
  )
  await page.getByRole('row', { name: 'Signed <b>Poster</b>' }).waitFor()
  await page.getByRole('switch', { name: `Download 4 images From ${shopify.host}` }).waitFor()
  await assertAccessible(t, 'the review')

  await clickButton('Import 3 products')
  await waitForHeading('Import complete')
  t.match(
    await page.getByRole('alert').textContent(),
    /4 images couldn’t be downloaded.*Tour Shirt: .*private network/s,
  )
  await assertAccessible(t, 'the result')

  t.strictSame(shopify.requests, [])
  t.equal((await shop.request('GET', '/products/Tux')).status, 404, 'the samples are removed')
})

t.test('importing again adds the images and their thumbnails', async t => {
  // Tests have no public host, so this stores each image as a successful download would.
  const { promise: mayRespond, resolve: respond } = Promise.withResolvers<void>()
  await page.route('**/images/download', async route => {
    await mayRespond
    const postData = shopify.images.get(new URL(route.request().postDataJSON().url).pathname)
    const headers = { authorization: `Bearer ${shop.adminToken}`, 'content-type': 'image/png' }
    await route.fulfill({ response: await route.fetch({ url: `${shop.url}/images`, headers, postData }) })
  })

  await page.getByRole('link', { name: 'Import again' }).click()
  await clickButton('Import 2 products')
  await page.getByText('0 of 4').waitFor()
  await assertAccessible(t, 'the progress')

  await shop.requestOrThrow('PUT', '/listings/tour-shirt', { category: 'Shirts' })
  respond()
  await page.getByText('4 images added.').waitFor()

  const shirt: Listing = await shop.requestOrThrow('GET', '/listings/tour-shirt')
  t.equal(shirt.images.filter(({ thumbnailUrl }) => thumbnailUrl !== null).length, 3)
  t.equal(shirt.category, 'Shirts', 'an edit during the downloads is kept')
})

t.test('an export has the listings, and importing it changes nothing', async t => {
  await page.getByRole('link', { name: 'View products' }).click()
  await page.getByRole('heading', { name: 'Products', exact: true }).waitFor()
  await clickButton('Export')
  await assertAccessible(t, 'the export')

  const downloadStarted = page.waitForEvent('download')
  await clickButton('Download CSV')
  const csv = readFileSync(await (await downloadStarted).path(), 'utf8')
  t.match(csv, '**organic cotton**')

  await chooseFile(csv)
  await waitForHeading('Your products already match this file')

  await shop.requestOrThrow('PUT', '/listings/tour-shirt', { category: 'Tops' })
  await chooseFile(csv)
  await waitForHeading('Nothing to import')
  await page.getByText('The shop keeps its newer "category"').waitFor()
})

t.test("a preview that others have overtaken is shown again, and the result names what's left out", async t => {
  await shop.requestOrThrow('PUT', '/products/VASE', { title: 'Old vase', price: 42, quantity: 5 })
  await shop.requestOrThrow('PUT', '/products/JUG', { title: 'Jug', price: 19, quantity: 5 })
  await shop.runOrThrow('products', 'export', 'export.csv')
  const csv = readFileSync(join(shop.directory, 'export.csv'), 'utf8')

  await chooseFile(csv.replace('VASE,Old vase,42,', 'VASE,Old vase,44,').replace('JUG,Jug,19,5,', 'JUG,Jug,1.9,8,'))
  await page.getByRole('button', { name: 'Import 2 products' }).waitFor()
  await shop.requestOrThrow('DELETE', '/products/VASE')
  await clickButton('Import 2 products')
  await page.getByText('Some of these products changed in the meantime').waitFor()
  t.hasStrict(await shop.requestOrThrow('GET', '/products/JUG'), { price: 19 })

  const error = { code: 400, reason: 'INVALID', message: 'a key is malformed' }
  await page.route('**/page/edited-cells', route => route.fulfill({ status: 400, json: { error } }), { times: 1 })
  await clickButton('Import 1 product')
  await page.getByText('The server rejected this: a key is malformed').waitFor()

  await page.getByRole('link', { name: 'Import again' }).click()
  await clickButton('Import 1 product')
  await waitForHeading('Import complete')
  await page.getByText('Quantities left out, because “Update stock from the file” is off: "Jug" 5 → 8').waitFor()
  t.hasStrict(await shop.requestOrThrow('GET', '/products/JUG'), { price: 1.9, quantity: 5 })
  t.equal((await shop.request('GET', '/products/VASE')).status, 404)

  await chooseFile(csv.replace(/^VASE,.*\r\n/m, ''))
  await page.getByText('the "price" of "JUG" differs from the shop').waitFor()
  t.equal(await page.getByRole('heading', { level: 1 }).textContent(), 'Nothing to import')
})

t.test('pasted rows are imported once their columns are chosen', async t => {
  await page.getByRole('link', { name: 'Change file' }).click()
  await assertAccessible(t, 'the start')
  await page.getByLabel('Rows, starting with').fill('Title\tCena\tQuantity\nTote Bag\t14\t8')
  await clickButton('Review rows')
  await waitForHeading('This file can’t be imported yet')

  await page.getByRole('combobox', { name: 'Cena' }).selectOption('price')
  await clickButton('Import 1 product')
  await waitForHeading('Import complete')
  t.hasStrict(await shop.requestOrThrow('GET', '/products/Tote%20Bag'), { price: 14, quantity: 8 })
  t.strictSame(browserErrors, [])
})

t.test('SKUs that the old shop never counted can get a starting quantity', async t => {
  await chooseFile('Item Name,Variation Name,Price,Current Quantity Shop\nBowl,Regular,9,\nVase,Regular,9,0\n')
  await page.getByText('1 new SKU has no stock in this file').waitFor()
  await page.getByLabel('Starting quantity').fill('-1')
  t.ok(await page.getByRole('button', { name: 'Import 2 products' }).isDisabled())

  await page.getByLabel('Starting quantity').fill('7')
  await clickButton('Import 2 products')
  await waitForHeading('Import complete')
  t.strictSame([await shop.getStock('Bowl'), await shop.getStock('Vase')], [7, 0])
})

t.test("a likely stock column is named in the admin's terms", async t => {
  await chooseFile('Name,Price,Stock Leeds\nPlate,9,4\n')
  await page
    .getByText('The stock may be in "Stock Leeds"; under Columns, set "Stock Leeds" (with "4") to "Quantity".')
    .waitFor()
  await page.getByRole('combobox', { name: 'Stock Leeds' }).selectOption({ label: 'Quantity' })
  await clickButton('Import 1 product')
  await waitForHeading('Import complete')
  t.equal(await shop.getStock('Plate'), 4)
})

t.test('the review lists an ID without effect as not used, and offers to make it the SKU', async t => {
  await chooseFile('Item_ID,Name,Price,Stock\n17,Brie,9,4\n')
  const advice = page.getByText('its own stock: under Columns, set "Item_ID" (with "17") to "SKU"')
  await advice.waitFor()

  const role = page.getByRole('combobox', { name: 'Item_ID' })
  t.equal(await role.inputValue(), 'not used')
  await role.selectOption({ label: 'SKU' })
  await advice.waitFor({ state: 'detached' })
})

t.test("the review names a price list's SKUs that the shop lacks", async t => {
  await chooseFile('SKU,Price\nPlate,10\nSPOON,3\n')
  await page.getByRole('button', { name: 'Import 1 product' }).waitFor()
  t.match(await page.getByRole('main').textContent(), /skipped because the file has only prices: "SPOON"/)
})

t.test('a stock count without prices changes only the stock, also after an edit during the review', async t => {
  await chooseFile('\ufeffSKU;Name;Quantity;Category\r\nPlate;Old plate;6;Old\r\nSPOON;Spoon;3;\r\n')
  await page.getByText('This file has no prices', { exact: true }).waitFor()
  t.match(await page.getByRole('main').textContent(), /skipped because the file has no prices: "SPOON"/)
  await assertAccessible(t, 'the stock count')

  const listings = await shop.requestOrThrow('GET', '/listings')
  await page.getByRole('switch', { name: 'Update stock from the file' }).click()
  await shop.requestOrThrow('PUT', '/products', [{ name: 'Plate', title: 'Dinner plate', price: 11 }])
  await clickButton('Import 1 quantity')
  await page.getByText('Some of these products changed in the meantime').waitFor()
  await clickButton('Import 1 quantity')
  await waitForHeading('Import complete')

  t.hasStrict(await shop.requestOrThrow('GET', '/products/Plate'), { title: 'Dinner plate', price: 11, quantity: 6 })
  t.equal((await shop.request('GET', '/products/SPOON')).status, 404)
  t.equal((await shop.requestOrThrow('GET', '/listings')).length, listings.length)
  t.strictSame(browserErrors, [])
})

t.test('a count shows the old and new quantities, and a short one sells out and names the orders', async t => {
  const order = await shop.requestOrThrow('POST', '/orders', { lines: [{ name: 'Plate', quantity: 2 }], packed: false })
  await chooseFile('SKU,Quantity\nVase,1\nBowl,27\nTote Bag,8\nPlate,1\n')
  await page.getByRole('switch', { name: 'Update stock from the file' }).check()
  const rows = await page.getByRole('table', { name: 'Stock' }).getByRole('row').allInnerTexts()
  t.strictSame(
    rows.map(text => text.replaceAll(/\s+/g, ' ')),
    [
      'Product Expected Counted Difference',
      'Dinner plate Plate Too few for open orders 6 1 −5',
      'Bowl 7 27 +20',
      'Vase 0 1 +1',
    ],
  )

  await clickButton('Import 3 quantities')
  await waitForHeading('Import complete')
  const notice = page.locator('.alert', { hasText: 'Dinner plate: 1 too few for open orders.' })
  await notice.getByRole('link', { name: `#${order.number}` }).waitFor()
  t.equal(await shop.getStock('Plate'), 0)
})

t.test('the review warns of a cleared field and of a likely duplicate', async t => {
  await shop.requestOrThrow('PUT', '/products', [{ name: '0042', title: 'Jug', price: 5 }])
  await shop.requestOrThrow('POST', '/listings', {
    title: 'Bowl',
    description: 'Deep',
    variants: [{ name: 'Bowl', values: [] }],
  })
  await chooseFile('SKU,Name,Price,description_short\nBowl,Bowl,9,\n42,Jug,5,\n')
  await waitForHeading('Review import')
  t.match(
    await page.getByRole('main').textContent(),
    /Check these changes\s*Description cleared: "Bowl"Possible duplicates.*"Jug" \(new "42", existing "0042"\)/,
  )
  t.match(await page.getByRole('row', { name: 'Bowl' }).textContent(), 'Description cleared')
})

t.test("the review shows each variant's own price, and the result repeats why a product is a draft", async t => {
  const rows = ['SKU,Name,Size,Price,Stock,Category', 'SOCK-S,Sock,S,10,1,', 'SOCK-L,Sock,L,20,1,']
  await chooseFile(rows.join('\n'))
  await clickButton('Import 1 product')
  await waitForHeading('Import complete')

  await chooseFile([...rows.with(2, 'SOCK-L,Sock,L,30,1,Wool'), 'TABLE,Table,,0,1,'].join('\n'))
  const reminder = page.getByText('Drafts until you set them to Active (the price is 0): "Table"')
  await reminder.waitFor()
  t.match(await page.getByRole('row', { name: 'Sock - L' }).textContent(), /€30.00\s*€20.00 \+50%/)
  await assertAccessible(t, 'the review')

  await clickButton('Import 2 products')
  await waitForHeading('Import complete')
  await reminder.waitFor()
  t.hasStrict(await shop.requestOrThrow('GET', '/listings?name=TABLE'), [{ isDraft: true }])
})

t.test('a typed row without a title, or with a negative stock, is named', async t => {
  await page.evaluate("location.hash = 'import'")
  const cells = { 'Title 1': 'Fork', 'Price 1': '2', 'Price 2': '3', 'Stock 2': '-4' }
  for (const [label, text] of Object.entries(cells)) await page.getByLabel(label).fill(text)

  await clickButton('Save products')
  await page.getByText('Row 2: Enter a title.').waitFor()
  await page.getByLabel('Title 2').fill('Knife')
  await clickButton('Save products')
  await page.getByText('Row 2: Enter a stock from 0 to 1,000,000.').waitFor()
  t.equal((await shop.request('GET', '/products/Fork')).status, 404)
})
