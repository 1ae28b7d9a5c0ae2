import type { Listing } from '@bazaar/contract'
import t from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { tryCheckout } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Tests changing several products at once, in a browser whose time zone isn't the shop's.

const shop = new TestShop(t, storeOptions(await startStripe(t), { TZ: 'Asia/Tokyo' }))
await shop.up('--replicas', '1')
await openStore(shop)
const browser = await launchBrowser()
const page = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`, { timezoneId: 'Europe/London' })

const dialog = page.getByRole('dialog')
const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
const numbered = (prefix: string, count: number) => Array.from({ length: count }, (_, index) => `${prefix}-${index}`)
const putListings = (listings: object[]) => shop.requestOrThrow('PUT', '/listings', { listings })
const addSkus = (names: string[]) =>
  shop.requestOrThrow(
    'PUT',
    '/products',
    names.map(name => ({ name, price: 40, quantity: 1 })),
  )
const single = (name: string) => ({ id: name, variants: [{ name, values: [] }] })
const withSizes = (id: string, names: string[]) => ({
  id,
  title: id,
  options: [{ name: 'Size', values: names }],
  variants: names.map(name => ({ name, values: [name] })),
})

async function getListing(sku: string): Promise<Listing> {
  const [listing] = await shop.requestOrThrow('GET', `/listings?name=${sku}`)
  return listing
}

async function search(query: string): Promise<void> {
  await page.goto(`${shop.url}/shop#products`)
  await page.reload()
  await page.getByRole('searchbox').fill(query)
}

async function editAllFound(query: string): Promise<void> {
  await search(query)
  await page.getByLabel('Select all').click()
  await click('Edit selected')
}

t.test('25 drafts get a launch time and become active in ten clicks, and none can be bought early', async t => {
  const names = numbered('vase', 25)
  await putListings(names.map(name => ({ ...single(name), isDraft: true })))
  await addSkus([...names, 'plate'])
  await page.reload()

  await page.evaluate(`window.clicks = 0; addEventListener('click', () => window.clicks++, true)`)
  await page.getByRole('link', { name: 'Products', exact: true }).click()
  await page.getByRole('searchbox').click()
  await page.keyboard.type('vase')
  await page.getByLabel('Select all').click()
  await click('Edit selected')
  await dialog.getByLabel('Launch time (Asia/Tokyo)').click()
  await dialog.getByLabel(/^Launch time/).fill('2099-05-01T18:00')
  await dialog.getByLabel('Status').selectOption('Active')
  t.strictSame(await findAccessibilityViolations(page), [])

  const request = page.waitForRequest(request => request.method() === 'PUT')
  await click('Save')
  await page.getByText('25 products updated.').waitFor()
  t.equal(await page.evaluate('window.clicks'), 6, 'and two to choose the status')

  const change = { opens: '2099-05-01T09:00:00.000Z', isDraft: false }
  t.strictSame((await request).postDataJSON().listings[0], { id: 'vase-0', ...change }, 'both are one write')
  for (const name of names) {
    t.hasStrict(await getListing(name), change)
    t.hasStrict((await tryCheckout(shop, { lines: [{ name, quantity: 1 }] })).error, { cause: 'before-launch', name })
  }
  t.hasStrict(await getListing('plate'), { opens: null, version: 0 })
  t.equal(await page.getByText(/^Launches May 1, 6:00\sPM$/).count(), 25)
})

t.test('a time that is past or half typed saves nothing, and a launch time can be removed', async t => {
  await editAllFound('vase-24')
  await dialog.getByLabel('Status').selectOption('Draft')
  await dialog.getByLabel(/^Launch time/).pressSequentially('05')
  await click('Save')
  await dialog.locator('input:invalid:focus').waitFor()
  await dialog.getByLabel(/^Launch time/).fill('2020-05-01T18:00')
  await click('Save')
  await dialog.getByText('Choose a time in the future').waitFor()

  await dialog.getByLabel('Status').selectOption('Don’t change')
  await dialog.getByLabel('Remove the launch time').check()
  await click('Save')
  await page.getByText('1 product updated.').waitFor()
  t.hasStrict(await getListing('vase-24'), { opens: null, isDraft: false })
})

t.test("a colleague's edits stay, and the products that they combined are named", async t => {
  await putListings([single('cup-a'), single('cup-b')].map(listing => ({ ...listing, category: 'Old' })))
  await addSkus(['cup-a', 'cup-b', 'cup-bare', 'cup-joined'])
  await editAllFound('cup-')
  await dialog.getByLabel('Category').selectOption('New category…')
  await dialog.getByLabel('Category name').fill('Cups')

  const { promise: edited, resolve } = Promise.withResolvers<void>()
  await page.route('**/listings?custom=*', route => edited.then(() => route.continue()))
  await putListings([{ id: 'cup-a', title: 'Blue cup', isDraft: true }, withSizes('set', ['x', 'cup-b', 'cup-joined'])])
  const response = page.waitForResponse('**/listings')
  await click('Save')
  await response
  resolve()

  t.equal(
    await dialog.getByRole('alert').textContent(),
    '2 products weren’t changed.Someone else changed this. Review it and try again. cup-joined, cup-b',
  )
  t.hasStrict(await getListing('cup-a'), { title: 'Blue cup', isDraft: true, category: 'Cups' })
  t.hasStrict(await getListing('cup-bare'), { category: 'Cups' })
  t.hasStrict(await getListing('cup-joined'), { id: 'set', category: null })
  await page.unrouteAll({ behavior: 'wait' })
})

t.test('a product that a colleague has regrouped is neither archived nor still selected', async t => {
  await putListings([withSizes('bowl', ['bowl-s', 'bowl-l'])])
  await addSkus(['bowl-s', 'bowl-l', 'lid'])

  // Serve the old listings, so a late request can't show the regrouping before the click.
  const { text: body } = await shop.request('GET', '/listings?custom=true&limit=250')
  await page.route('**/listings?custom=*', route => route.fulfill({ contentType: 'application/json', body }))
  await search('bowl')
  await page.getByLabel('Select bowl', { exact: true }).check()

  // The page learns of the change only after the click.
  const { promise: clicked, resolve } = Promise.withResolvers<void>()
  await page.route('**/listings?custom=*', route => clicked.then(() => route.continue()))
  await putListings([withSizes('bowl', ['bowl-s', 'lid'])])
  await click('Archive selected')
  resolve()

  await page.locator('.bulk-failures').getByText('Someone else changed this').waitFor()
  t.equal((await shop.requestOrThrow('GET', '/products?name=bowl-s&name=bowl-l&name=lid')).length, 3)
  t.equal(await page.getByRole('button', { name: 'Archive selected' }).isDisabled(), true)
  await page.unrouteAll({ behavior: 'wait' })
})

t.test('moving a SKU in the store order leaves it in the product that it has just joined', async t => {
  await addSkus(['saucer', 'spoon'])
  await search('')
  await click('Arrange')
  await page.getByRole('searchbox').fill('spoon')
  await click('Move spoon to the top')

  await putListings([withSizes('service', ['saucer', 'spoon'])])
  const response = page.waitForResponse(/listings(\?name=spoon)?$/)
  await click('Save')
  await response

  t.hasStrict(await getListing('spoon'), { id: 'service', position: 0 })
  t.equal((await page.getByRole('alert').textContent()).trim(), 'Someone else changed this. Review it and try again.')
})

t.test('a product that the search no longer finds is no longer selected', async t => {
  for (const name of ['jug-1', 'jug-2'])
    await shop.requestOrThrow('PUT', `/products/${name}`, { title: `Teal ${name}`, price: 40 })
  await search('teal')
  await page.getByLabel('Select Teal jug-2').waitFor()
  await page.getByLabel('Select all').click()
  await page.getByText('2 selected').waitFor()

  await shop.requestOrThrow('PUT', '/products/jug-2', { title: 'Green jug', price: 40 })
  await t.resolves(page.getByText('1 selected').waitFor())
})

t.test('the keyboard archives every variant of a product that the search found by one, with Undo', async t => {
  await putListings([withSizes('apron', ['small', 'large'])])
  await addSkus(['small', 'large'])
  const listActive = async () => (await shop.requestOrThrow('GET', '/products?name=small&name=large')).length

  await search('large')
  await page.getByLabel('Select all').focus()
  for (const key of ['Space', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key)
  await page.getByText('1 product archived.').waitFor()
  t.equal(await listActive(), 0)

  await click('Undo')
  await waitFor('both variants to be restored', async () => (await listActive()) === 2)
})

t.test('a refusal names the products, which stay selected', async t => {
  const json = { error: { code: 403, reason: 'FORBIDDEN', message: 'this needs the stock permission' } }
  await page.route('**/products/plate', route => route.fulfill({ status: 403, json }), { times: 1 })
  await search('plate')
  await page.getByLabel('Select plate').check()
  await click('Archive selected')
  t.equal(
    await page.locator('.bulk-failures').textContent(),
    '1 product wasn’t changed.You don’t have permission to do this. Ask the owner for access. plate',
  )

  await click('Archive selected')
  await page.getByText('1 product archived.').waitFor()
})

t.test('500 products are changed at most, and after a lost response, only the rest are sent again', async t => {
  const names = numbered('tile', 501)
  for (const start of [0, 250, 500]) {
    await putListings(names.slice(start, start + 250).map(name => ({ ...single(name), isDraft: true })))
    await addSkus(names.slice(start, start + 250))
  }

  const sizes: number[] = []
  await page.route('**/listings', async route => {
    sizes.push(route.request().postDataJSON().listings.length)
    const response = await route.fetch()
    await (sizes.length === 2 ? route.abort() : route.fulfill({ response }))
  })

  await search('tile')
  await page.getByLabel('Select the first 500').click()
  await click('Edit selected')
  await dialog.getByLabel('Status').selectOption('Active')
  await click('Save')
  await dialog.getByText('250 products may not have been changed. It’s safe to try again.').waitFor()
  await click('Save')
  await dialog.waitFor({ state: 'detached' })

  t.strictSame(sizes, [250, 250, 250])
  const { data } = await shop.requestAsBuyer('GET', '/store/products')
  t.equal(data.filter(({ name }: { name: string }) => name.startsWith('tile-')).length, 500)
})

t.test('the pages logged no errors', async t => t.strictSame(browserErrors, []))
