import t from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { TestShop } from '../support/test-shop.ts'

// Tests that the admin puts nothing on sale, and overwrites nothing, unless the seller asks for it.

const shop = new TestShop(t)
await shop.up('--replicas', '1', '--products', 'none')
await shop.requestOrThrow('PUT', '/products', [
  { name: 'Mug', price: 9, quantity: 33 },
  { name: 'Cap', price: 5, quantity: 20 },
  { name: 'VASE', title: 'Vase', price: 30, quantity: 3 },
])
await shop.requestOrThrow('DELETE', '/products/VASE')
const page = await openPage(t, await launchBrowser(), `${shop.url}/shop#token=${shop.adminToken}`)

const open = (route: string) => page.goto(`${shop.url}/shop#${route}`)
const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
const waitForHeading = (name: string) => page.getByRole('heading', { name }).waitFor()

t.test('a sign under Stock adjusts the stock, and can be undone', async t => {
  await open('products')
  const field = page.getByLabel('Stock of Mug')
  await field.fill('+5')
  await field.blur()
  await page.getByText('Stock was 33.').waitFor()
  t.equal(await field.inputValue(), '38')

  await click('Undo for Mug')
  await page.getByText('Stock was 38.').waitFor()
  const history = await shop.requestOrThrow('GET', '/products/Mug/history?limit=2')
  t.hasStrict(history, [
    { what: 'stocked', change: -5, quantity: 33 },
    { what: 'stocked', change: 5, quantity: 38 },
  ])
})

t.test("a count's review names an invalid entry, and stays open after saving the others", async t => {
  await open('products/count')
  await page.getByLabel('Count of Mug').fill('18 pcs')
  await page.getByLabel('Count of Cap').fill('19')
  await page.getByRole('link', { name: 'Finish, 2 counted' }).click()
  await click('Save 1 count')
  await waitForHeading('Counts saved')

  t.match(await page.getByRole('alert').filter({ hasText: 'Mug' }).innerText(), /“18 pcs” isn’t a valid count/)
  t.strictSame([await shop.getStock('Mug'), await shop.getStock('Cap')], [33, 19])
})

t.test('adding an existing product by hand opens the review', async t => {
  await open('import')
  await page.getByLabel('Title 1').fill('Mug')
  await page.getByLabel('Price 1').fill('2')
  await click('Save products')
  await waitForHeading('Review import')
  t.equal((await shop.requestOrThrow('GET', '/products/Mug')).price, 9)

  await click('Import 1 product')
  await waitForHeading('Import complete')
  t.hasStrict(await shop.requestOrThrow('GET', '/products/Mug'), { price: 2, quantity: 33 })
})

t.test("adding a new product by hand doesn't download the catalog", async t => {
  await open('import')
  await page.getByLabel('Title 1').fill('Bowl')
  await page.getByLabel('Price 1').fill('7')

  const paths: string[] = []
  page.on('request', request => paths.push(request.url().slice(shop.url.length)))
  await click('Save products')
  await waitForHeading('Import complete')

  t.equal((await shop.requestOrThrow('GET', '/products/Bowl')).price, 7)
  t.strictSame(
    paths.filter(path => /^\/(products|listings)\?limit=/.test(path)),
    [],
  )
})

t.test('an import says that an archived product stays archived', async () => {
  await open('import')
  await page.getByLabel('Rows, starting with').fill('name,title,price,quantity\nVASE,Vase,30,40')
  await click('Review rows')
  await waitForHeading('Nothing to import')
  await page.getByText('Stay archived until you restore them: "Vase"').waitFor()
})

const archiveActions = {
  Shirt: async () => {
    await open('products/Shirt-S')
    await click('Archive product')
  },
  Sock: async () => {
    await page.getByRole('checkbox', { name: 'Select Sock' }).check()
    await click('Archive selected')
  },
}

for (const [title, archive] of Object.entries(archiveActions)) {
  const sizes = ['S', 'M', 'XL']
  const variants = sizes.map(size => ({ name: `${title}-${size}`, values: [size] }))
  const getStatus = async (size: string) => (await shop.request('GET', `/products/${title}-${size}`)).status

  t.test(`Undo of an archiving leaves a removed variant in its product, and not for sale (${title})`, async t => {
    const options = [{ name: 'Size', values: sizes }]
    const { id } = await shop.requestOrThrow('POST', '/listings', { title, options, variants })
    await shop.requestOrThrow(
      'PUT',
      '/products',
      variants.map(({ name }) => ({ name, price: 20, quantity: 5 })),
    )
    await shop.requestOrThrow('DELETE', `/products/${title}-XL`)

    await open('products')
    await page.reload()
    await archive()
    await page.getByRole('button', { name: 'Undo', exact: true }).waitFor()
    await Promise.all([page.waitForResponse(`**/listings/${id}`), click('Undo')])

    t.hasStrict(await shop.requestOrThrow('GET', `/listings/${id}`), { options, variants })
    t.strictSame(await Promise.all(sizes.map(getStatus)), [200, 200, 404])
  })

  t.test(`Restore leaves out only the removed variant, even if the archiving took two tries (${title})`, async t => {
    await open('products')
    await page.reload()

    const rejection = { status: 400, json: { error: { reason: 'INVALID', message: 'try again' } } }
    await page.route(`**/products/${title}-M`, route => route.fulfill(rejection), { times: 1 })
    await Promise.all([page.waitForResponse(`**/products/${title}-S`), archive()])
    await page
      .getByRole('alert')
      .filter({ hasText: /try again/i })
      .first()
      .waitFor()

    await archive()
    await page.getByRole('button', { name: 'Undo', exact: true }).waitFor()
    await page.getByRole('button', { name: /^Archived/ }).click()
    await click(`Restore ${title}`)
    await page.getByRole('button', { name: `Restore ${title}`, exact: true }).waitFor({ state: 'detached' })

    t.strictSame(await Promise.all(sizes.map(getStatus)), [200, 200, 404])
  })
}

t.test('the browser logged no errors', async t => {
  t.strictSame(browserErrors, [])
})
