import { BazaarClient } from '@bazaar/client'
import type { Listing, ListingImage } from '@bazaar/contract'
import t from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { createPng, turnJpeg } from '../support/images.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Tests the product editor and its images while orders and other editors change the same products.

const store = new TestShop(t, storeOptions(await startStripe(t)))
await store.up('--replicas', '1')
const client = new BazaarClient(store.url, { token: store.adminToken })
t.teardown(() => client.close())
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

  t.hasStrict(await getProduct('MUG'), { title: 'Tour mug', price: 9, quantity: 13 })
  t.strictSame(writes, ['PUT /products/MUG', 'PUT /products/MUG', 'POST /products/MUG/stock'])
})

t.test('a new draft with two options is a draft before any of its SKUs exists', async t => {
  await openStore(store)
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
  t.strictSame(await findAccessibilityViolations(page), [])

  writes.length = 0
  await save()
  t.equal(writes[0], 'POST /listings')
  t.hasStrict(await getListing('Shirt - Pine / M'), {
    isDraft: true,
    options: [{ name: 'Color' }, { values: ['S', 'M'] }],
  })
  t.hasStrict(await getProduct('Shirt - Pine / M'), { price: 27, quantity: 6 })
  t.hasStrict(await getProduct('Shirt - Black / S'), { price: 25, quantity: 4 })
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
  t.strictSame(
    [(await getProduct('Shirt - Black / S')).quantity, (await getProduct('Shirt - Pine / M')).quantity],
    [14, 16],
  )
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
  t.strictSame([description, category], ['[size chart](https://example.org/sizes)', 'Apparel'])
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
  t.hasStrict(
    [await getListing('A'), await getListing('B')],
    [{ title: 'Artist - First' }, { title: 'Artist - Second' }],
  )

  await getField('Title').fill('Albums')
  await addOption(1, 'Album', 'One')
  await click('Add existing product')
  await page.getByRole('searchbox').fill('second')
  await click('Artist - Second B')
  await page.getByRole('dialog').getByLabel('Album').fill('Two')
  await click('Add')
  await save()
  t.hasStrict(await getListing('B'), { title: 'Albums', variants: [{ name: 'A' }, { name: 'B' }] })
  t.hasStrict(await getProduct('B'), { title: 'Albums - Two', quantity: 5 })
})

t.test('a duplicate starts as a draft without stock, and archiving can be undone', async t => {
  await click('Duplicate')
  await page.getByRole('heading', { name: 'Add product' }).waitFor()
  await save()
  t.hasStrict(await getListing('Copy of Albums - Two'), { isDraft: true })
  t.equal((await getProduct('Copy of Albums - Two')).quantity, 0)

  await click('Archive product')
  await page.getByRole('button', { name: 'Archived (3)' }).waitFor()
  await click('Undo')
  await page.getByRole('link', { name: 'Copy of Albums' }).waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])
})

t.test('the store order is changed by keyboard', async t => {
  await click('Arrange')
  await click('Move Albums to the top')
  await click('Move Tour mug to the top')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await save()

  const getTitles = () => page.locator('.catalog .title a').allTextContents()
  await waitFor('the list', async () => (await getTitles()).length > 0)
  t.strictSame((await getTitles()).slice(0, 2), ['Albums', 'Tour mug'])
})

let apiImage: ListingImage

const getWidths = async (sku: string) => (await getListing(sku)).images.map(({ width }) => width)

/** Returns the dimensions of a stored image and the opacity of its first pixel. */
function readImage(url: string | null | undefined): Promise<unknown> {
  return page.evaluate(`(async () => {
    const bitmap = await createImageBitmap(await (await fetch(${JSON.stringify(url)})).blob())
    const context = new OffscreenCanvas(1, 1).getContext('2d')
    context.drawImage(bitmap, 0, 0)
    return [bitmap.width, bitmap.height, context.getImageData(0, 0, 1, 1).data[3]]
  })()`)
}

async function dropFiles(files: Record<string, Buffer>): Promise<void> {
  const entries = Object.entries(files).map(([name, bytes]) => [name, bytes.toString('base64')])

  // A view takes drops only after it is painted. It captures them, so a drop that reaches `main` was too early.
  const dropScript = `(() => {
    const dataTransfer = new DataTransfer()
    for (const [name, base64] of ${JSON.stringify(entries)}) {
      const bytes = Uint8Array.from(atob(base64), character => character.charCodeAt(0))
      dataTransfer.items.add(new File([bytes], name, { type: 'image/' + name.split('.').at(-1) }))
    }

    const main = document.querySelector('main')
    const drop = new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true })
    main.ondrop = event => event.stopPropagation()
    main.dispatchEvent(drop)
    main.ondrop = null
    return drop.defaultPrevented
  })()`

  await waitFor('the view to take the files', () => page.evaluate<boolean>(dropScript))
}

t.test('the admin makes the thumbnail of an image from the API', async t => {
  await client.putProduct('CAFE', { title: 'Café Crème', price: 9, quantity: 5 })
  await client.putProduct('LP-01', { title: 'Night Trains', price: 24, quantity: 5 })
  apiImage = await client.uploadImage(createPng(1200, 900))

  await page.goto(`${store.url}/shop#products`)
  await page.reload()
  await waitFor(
    'the thumbnail',
    async () => (await store.requestOrThrow('GET', '/page/missing-thumbnails')).length === 0,
  )
  t.strictSame(await readImage(`${apiImage.url}/thumbnail`), [600, 450, 255])
})

t.test('files that are dropped on Products are matched by name, turned, and shrunk', async t => {
  const photo = await page.evaluate<string>(
    `Object.assign(document.createElement('canvas'), { width: 2000, height: 1000 }).toDataURL('image/jpeg').split(',')[1]`,
  )
  const records = Array.from({ length: 11 }, (_, index) => [`lp-01-${index + 1}.png`, createPng(index + 1, 1)])

  await page.getByRole('button', { name: 'Add images' }).waitFor()
  await dropFiles({
    'cafe-creme_back.png': createPng(800, 800, '00000000'),
    'Cafe Creme.jpeg': turnJpeg(Buffer.from(photo, 'base64')),
    'cafe-3.heic': Buffer.from('not readable'),
    '<i>IMG 42.png': createPng(1, 1),
    ...Object.fromEntries(records),
  })

  const dialog = page.getByRole('dialog')
  const confirm = dialog.getByRole('button', { name: 'Add 13 images' })
  await confirm.waitFor()
  t.match(await dialog.getByRole('alert').textContent(), /No product has.*<i>IMG 42\.png.*up to 10.*lp-01-11\.png/s)
  t.strictSame(await findAccessibilityViolations(page), [])

  // Someone else adds an image while the preview is open.
  await store.requestOrThrow('PUT', `/listings/${(await getListing('LP-01')).id}`, { images: [apiImage.id] })
  await pressButton(confirm)
  await dialog.getByText('11 images added.').waitFor()
  t.match(await dialog.getByRole('alert').textContent(), /lp-01-10\.png.*can’t read this file.*cafe-3\.heic/s)
  await pressButton(dialog.getByRole('button', { name: 'Close' }))

  const [cover, back] = (await getListing('CAFE')).images
  t.strictSame(await readImage(cover?.url), [800, 1600, 255])
  t.strictSame(await readImage(cover?.thumbnailUrl), [300, 600, 255])
  t.strictSame(await readImage(back?.thumbnailUrl), [600, 600, 0])
  t.strictSame(await getWidths('LP-01'), [1200, 1, 2, 3, 4, 5, 6, 7, 8, 9])
})

t.test("a product's images are added, reordered and removed, by keyboard too", async t => {
  await page.getByRole('link', { name: 'Café Crème' }).click()
  const list = page.getByRole('list', { name: 'Images' })
  await list.waitFor()

  await dropFiles({ 'a.png': createPng(30, 30), 'b.png': createPng(40, 40), 'c.png': createPng(40, 40) })
  await page.getByText('This product already has this image.').waitFor()
  t.strictSame(await findAccessibilityViolations(page), [])

  await pressButton(list.getByRole('button', { name: 'Move image 4 earlier' }))
  await list.locator(':focus[aria-label="Move image 3 earlier"]').waitFor()
  await pressButton(list.getByRole('button', { name: 'Make cover: image 3' }))
  await pressButton(list.getByRole('button', { name: 'Remove image 2' }))
  await list.getByRole('listitem').nth(2).dragTo(list.getByRole('listitem').nth(1))

  await pressButton(page.getByRole('button', { name: 'Save', exact: true }))
  await waitFor('the listing to be saved', async () => (await getWidths('CAFE')).length === 3)
  t.strictSame(await getWidths('CAFE'), [40, 30, 800])
})

t.test('a launch time and extra shipping are checked, saved, and cleared', async t => {
  await store.requestOrThrow('PUT', '/products/BOWL', { price: 60, quantity: 1 })
  await openEditor('BOWL')
  await page.getByLabel('Launch time').fill('2020-12-24T18:00')
  await getField('Extra shipping').fill('heavy')
  await click('Save')
  await page.getByText('Choose a time in the future').waitFor()
  await page.getByText('“heavy” isn’t a valid price.').waitFor()

  await page.getByLabel('Launch time').fill('2099-12-24T18:00')
  await getField('Extra shipping').fill('7.50')
  await save()
  const opens = await page.evaluate(`new Date('2099-12-24T18:00').toISOString()`)
  t.hasStrict(await getListing('BOWL'), { opens, extraShipping: 7.5 })

  await page.getByLabel('Launch time').fill('')
  await getField('Extra shipping').fill('')
  await save()
  t.hasStrict(await getListing('BOWL'), { opens: null, extraShipping: 0 })
})

t.test('a tax code is chosen by name, typed, and cleared', async t => {
  await openEditor('BOWL')
  const chooseCategory = (label: string) => page.getByLabel('Tax category').selectOption({ label })

  await chooseCategory('Printed books')
  await save()
  t.hasStrict(await getListing('BOWL'), { taxCode: 'txcd_35010000' })

  await chooseCategory('Another tax code…')
  await page.getByLabel('Stripe tax code').fill('bowls')
  await click('Save')
  await page.getByText('Enter a code such as').waitFor()

  await chooseCategory('Default')
  await save()
  t.hasStrict(await getListing('BOWL'), { taxCode: null })
})

t.test('the Register is ready before the archive arrives, but the editor waits for it', async t => {
  await store.requestOrThrow('PUT', '/products/OLD', { title: 'Old lamp', price: 5 })
  await store.requestOrThrow('DELETE', '/products/OLD')
  const archive = Promise.withResolvers<void>()
  await page.route(/offSale/, route => archive.promise.then(() => route.continue()), { times: 1 })

  await page.goto(`${store.url}/shop#register`)
  await page.reload()
  await page.locator('.keys').getByRole('button').first().waitFor()

  await page.goto(`${store.url}/shop#products`)
  await page.getByRole('link', { name: 'Add product' }).click()
  await page.getByRole('link', { name: 'All products' }).waitFor()
  t.equal(await getField('Title').count(), 0, 'a new product could take an archived SKU')

  archive.resolve()
  await getField('Title').waitFor()
  await page.goto(`${store.url}/shop#products/OLD`)
  await page.getByRole('heading', { name: 'Old lamp' }).waitFor()
})

t.test("while the archive can't be loaded, its count is hidden, and Buyers and the editor show the error", async t => {
  await store.requestOrThrow('PUT', '/products/WORN', { title: 'Worn rug', price: 5 })
  const error = { reason: 'INVALID', message: 'no archive' }
  await page.route(/offSale/, route => route.fulfill({ status: 400, json: { error } }))
  await page.goto(`${store.url}/shop#products`)
  await page.reload()
  await page.getByText('Worn rug').first().waitFor()
  await store.requestOrThrow('DELETE', '/products/WORN')
  await page.getByText('Worn rug').first().waitFor({ state: 'detached' })
  t.equal(await page.getByRole('button', { name: /^Archived/ }).count(), 0)

  await page.goto(`${store.url}/shop#buyers`)
  await page.getByRole('alert').getByText('no archive').waitFor()

  await page.goto(`${store.url}/shop#products`)
  await page.getByRole('link', { name: 'Add product' }).click()
  await page.getByRole('alert').getByRole('button', { name: 'Try again' }).waitFor()
  await page.unroute(/offSale/)
  await getField('Title').waitFor()
})

t.test('after a sign-out, the editor stays open, and still knows the archived SKUs', async t => {
  await store.requestOrThrow('PUT', '/products/JUG', { title: 'Jug', price: 5, quantity: 10 })
  await store.requestOrThrow('PUT', '/products/URN', { title: 'Urn', price: 5 })
  await store.requestOrThrow('DELETE', '/products/URN')
  const { token } = await store.requestOrThrow('POST', '/tokens', { name: 'potter', may: ['stock'] })
  const staffPage = await openPage(t, browser, `${store.url}/shop#token=${token}`)
  const sku = staffPage.getByRole('textbox', { name: /^SKU/ })
  const saveButton = staffPage.getByRole('button', { name: 'Save', exact: true })
  await staffPage.goto(`${store.url}/shop#products/JUG`)
  await staffPage.getByRole('textbox', { name: 'Title' }).fill('Milk jug')

  // A sale makes the tab notice the sign-out. The stock shows 9 only after the tab has reloaded as a guest.
  await store.requestOrThrow('DELETE', '/tokens/potter')
  await store.requestOrThrow('POST', '/orders', { name: 'JUG', quantity: 1 })
  await staffPage.getByRole('heading', { name: 'You’ve been signed out' }).waitFor()
  await staffPage.getByText('9 available').waitFor()

  await sku.fill('URN')
  await pressButton(saveButton)
  await staffPage.getByText('The archived product Urn has this SKU.').waitFor()
  await sku.fill('JUG')

  // From now on, the archive fails to load. The save must not wait for it.
  await staffPage.route(/offSale/, route => route.abort())
  await staffPage.getByLabel('Or enter an access token').fill(store.adminToken)
  await Promise.all([
    staffPage.waitForRequest(/offSale/),
    pressButton(staffPage.getByRole('button', { name: 'Sign in' })),
  ])
  await pressButton(saveButton)
  await staffPage.locator('.unsaved').waitFor({ state: 'detached' })
  t.hasStrict(await getProduct('JUG'), { title: 'Milk jug', quantity: 9 })
})

t.test('the browser logged no errors', async t => {
  t.strictSame(browserErrors, [])
})
