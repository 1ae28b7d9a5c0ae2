import type { Listing } from '@bazaar/contract'
import t from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { startStripe, TestStore } from '../support/test-store.ts'
import { waitFor } from '../support/wait.ts'

// Tests the product editor while orders and other editors change the same products.
t.setTimeout(300_000)

const store = new TestStore(t, await startStripe(t))
await store.start()
const browser = await launchBrowser()
const page = await openPage(t, browser, `${store.url}/shop#token=${store.adminToken}`)

const getField = (label: string) => page.getByRole('textbox', { name: new RegExp(`^${label}(?! of)`) })
const click = (name: string) => pressButton(page.getByRole('button', { name, exact: true }))
const getProduct = (name: string) => store.requestOrThrow('GET', `/products/${encodeURIComponent(name)}`)

async function getListing(sku: string): Promise<Listing> {
  const [listing] = await store.requestOrThrow('GET', `/listings?name=${encodeURIComponent(sku)}`)
  return listing
}

async function openEditor(sku: string): Promise<void> {
  await page.goto(`${store.url}/shop#products`)
  await page.getByRole('heading', { name: 'Products', exact: true }).waitFor()
  await page.goto(`${store.url}/shop#products/${encodeURIComponent(sku)}`)
  await getField('Title').waitFor()
}

async function save(): Promise<void> {
  await click('Save')
  await page.locator('.unsaved').waitFor({ state: 'detached' })
}

async function addOption(number: number, name: string, values: string): Promise<void> {
  await click('Add option')
  await page.getByLabel(`Name of option ${number}`).and(page.locator(':focus')).fill(name)
  await page.getByLabel(`Add a value to ${name}`).fill(values)
  await page.getByLabel(`Add a value to ${name}`).press('Enter')
}

/** The writes that the page has sent, such as `PUT /products/MUG`. */
const writes: string[] = []
page.on('request', request => {
  if (request.method() !== 'GET') writes.push(`${request.method()} ${new URL(request.url()).pathname}`)
})

t.test('a title, a price, and stock are saved without a listing, and a sale in between still counts', async t => {
  await openEditor('\n')
  await getField('Title').fill('Mug')
  await getField('Price').fill('nine')
  await click('Save')
  await page.getByText('“nine” isn’t a valid price.').waitFor()

  await getField('Price').fill('9')
  await getField('Stock').fill('10')
  await getField('SKU').fill('MUG')
  await save()
  await page.getByRole('heading', { name: 'Mug', exact: true }).waitFor()

  await getField('Title').fill('Tour mug')
  await getField('Stock').fill('15')
  await store.requestOrThrow('POST', '/orders', { name: 'MUG', quantity: 2 })
  await page.reload()
  await save()

  t.match(await getProduct('MUG'), { title: 'Tour mug', price: 9, quantity: 13 })
  t.same(writes, ['PUT /products/MUG', 'PUT /products/MUG', 'POST /products/MUG/stock'])
})

t.test('a new draft with two options is a draft before any of its SKUs exists', async t => {
  await store.open()
  await page.reload()
  await openEditor('\n')
  await getField('Title').fill('Shirt')
  await getField('Price').fill('25')
  await page.getByRole('combobox', { name: 'Status' }).selectOption('Draft')
  await addOption(1, 'Color', 'Black, Pine')
  await addOption(2, 'Size', 'M, S')
  await click('Rename or move S')
  await click('Move S earlier')
  await page.getByLabel('Stock of Black / S').fill('4')
  await page.getByLabel('Stock of Pine / M').fill('6')
  await click('Price')
  await page.getByLabel('Price of Pine / M').fill('27')
  t.same(await findAccessibilityViolations(page), [])

  writes.length = 0
  await save()
  t.equal(writes[0], 'POST /listings')
  t.match(await getListing('Shirt - Pine / M'), { isDraft: true, options: [{ name: 'Color' }, { values: ['S', 'M'] }] })
  t.match(await getProduct('Shirt - Pine / M'), { price: 27, quantity: 6 })
  t.match(await getProduct('Shirt - Black / S'), { price: 25, quantity: 4 })
})

t.test('a save that fails halfway is repeated without doubling stock, and publishes only at the end', async t => {
  await page.getByRole('combobox', { name: 'Status' }).selectOption('Active')
  await page.getByLabel('Stock of Black / S').fill('14')
  await page.getByLabel('Stock of Pine / M').fill('16')

  const rejection = { status: 400, json: { error: { reason: 'INVALID', message: 'not now' } } }
  await page.route(/Pine.*stock$/, route => route.fulfill(rejection), { times: 1 })
  await click('Save')
  await page.getByText('Not everything was saved.').waitFor()
  t.equal((await getListing('Shirt - Pine / M')).isDraft, true)

  await save()
  t.same([(await getProduct('Shirt - Black / S')).quantity, (await getProduct('Shirt - Pine / M')).quantity], [14, 16])
  t.equal((await getListing('Shirt - Pine / M')).isDraft, false)
})

t.test('someone else’s changes are merged, and overwritten only after a question', async t => {
  const { id } = await getListing('Shirt - Pine / M')
  await getField('Description').fill('size chart')
  await getField('Description').selectText()
  await page.evaluate(`{
    const clipboardData = new DataTransfer()
    clipboardData.setData('text/plain', 'https://example.org/sizes')
    document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData, cancelable: true }))
  }`)
  await store.requestOrThrow('PUT', `/listings/${id}`, { description: 'Theirs', category: 'Apparel' })
  await store.requestOrThrow('PUT', `/products/${encodeURIComponent('Shirt - Pine / M')}`, { price: 30 })

  await click('Save')
  await page.getByRole('dialog').getByText('Description').waitFor()
  t.equal((await getListing('Shirt - Pine / M')).description, 'Theirs')

  await click('Overwrite')
  await page.locator('.unsaved').waitFor({ state: 'detached' })
  const { description, category } = await getListing('Shirt - Pine / M')
  t.same([description, category], ['[size chart](https://example.org/sizes)', 'Apparel'])
  t.equal((await getProduct('Shirt - Pine / M')).price, 30)
})

t.test('removing a value with stock asks first, and archives its SKUs', async t => {
  await click('Remove Pine')
  await page.getByRole('dialog').getByText('16 in stock').waitFor()
  await click('Remove')
  await save()

  t.equal((await getListing('Shirt - Black / S')).variants.length, 2)
  t.equal((await store.request('GET', `/products/${encodeURIComponent('Shirt - Pine / M')}`)).status, 404)
})

t.test('a variant can be split off, and added again', async t => {
  for (const [name, album] of Object.entries({ A: 'First', B: 'Second' })) {
    await store.requestOrThrow('PUT', `/products/${name}`, { title: `Artist - ${album}`, price: 20, quantity: 5 })
  }
  await store.requestOrThrow('POST', '/listings', {
    title: 'Artist',
    options: [{ name: 'Album', values: ['First', 'Second'] }],
    variants: [
      { name: 'A', values: ['First'] },
      { name: 'B', values: ['Second'] },
    ],
  })

  await openEditor('A')
  t.ok(await getField('Title').isEnabled(), 'a product that someone else has just created doesn’t look archived')

  await click('Manage')
  await click('Split off Second')
  await page.getByRole('heading', { name: 'Artist - First' }).waitFor()
  t.match([await getListing('A'), await getListing('B')], [{ title: 'Artist - First' }, { title: 'Artist - Second' }])

  await getField('Title').fill('Albums')
  await addOption(1, 'Album', 'One')
  await click('Add existing product')
  await page.getByRole('searchbox').fill('second')
  await click('Artist - Second B')
  await page.getByRole('dialog').getByLabel('Album').fill('Two')
  await click('Add')
  await save()
  t.match(await getListing('B'), { title: 'Albums', variants: [{ name: 'A' }, { name: 'B' }] })
  t.match(await getProduct('B'), { title: 'Albums - Two', quantity: 5 })
})

t.test('a duplicate starts as a draft without stock, and archiving can be undone', async t => {
  await click('Duplicate')
  await page.getByRole('heading', { name: 'Add product' }).waitFor()
  await save()
  t.match(await getListing('Copy of Albums - Two'), { isDraft: true })
  t.equal((await getProduct('Copy of Albums - Two')).quantity, 0)

  await click('Archive product')
  await page.getByRole('button', { name: 'Archived (3)' }).waitFor()
  await click('Undo')
  await page.getByRole('link', { name: 'Copy of Albums' }).waitFor()
  t.same(await findAccessibilityViolations(page), [])
})

t.test('the store order is changed by keyboard', async t => {
  await click('Reorder')
  await click('Move Albums to the top')
  await click('Move Tour mug to the top')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await save()

  const getTitles = () => page.locator('.catalog .title a').allTextContents()
  await waitFor('the list', async () => (await getTitles()).length > 0)
  t.same((await getTitles()).slice(0, 2), ['Albums', 'Tour mug'])
  t.same(browserErrors, [])
})
