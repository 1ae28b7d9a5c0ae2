import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { browserErrors, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { bearer, TestShop } from '../support/test-shop.ts'

// Tests the admin's questions about a shortage. The rules behind them have unit tests in packages/web.

const browser = await launchBrowser()
const shop = new TestShop(t, { args: ['--replicas', '1', '--products', 'none'] })
await shop.up()
const packerToken = await shop.addToken('packer')

const press = (page: Page, name: string) => pressButton(page.getByRole('button', { name, exact: true }))
const readProduct = (name: string) => shop.requestOrThrow('GET', `/products/${name}`)

/** Adds a product with ten units, and an unshipped order for each quantity. Returns the orders' numbers. */
async function addOrderedProduct(name: string, quantities: readonly number[]): Promise<number[]> {
  await shop.requestOrThrow('PUT', `/products/${name}`, { price: 20, quantity: 10 })

  const numbers = []
  for (const quantity of quantities) {
    numbers.push((await shop.requestOrThrow('POST', '/orders', { lines: [{ name, quantity }], packed: false })).number)
  }
  return numbers
}

async function openView(t: Test, token: string, view: string): Promise<Page> {
  const page = await openPage(t, browser, `${shop.url}/shop#token=${token}`)
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: view }).click()
  return page
}

t.test('a batch gives the units on hand to its orders in turn, and asks about those that come up short', async t => {
  const numbers = await addOrderedProduct('Vase', [2, 2, 1])
  await shop.countStock('Vase', 3)
  const page = await openView(t, packerToken, 'Ship')
  await page.getByText('Vase: 2 too few for open orders.').waitFor()
  for (const number of numbers) {
    await page.getByLabel(`Tracking number for order #${number}`).fill(`1Z999AA1012345678${number}`)
  }
  await page.getByLabel('Select all').check()
  await press(page, 'Mark 3 as shipped')

  const question = page.getByRole('dialog', { name: '1 order has missing items' })
  t.equal(await question.getByRole('paragraph').first().textContent(), `#${numbers[1]} · Vase`)
  t.equal(await question.getByRole('button', { name: 'Count Vase' }).count(), 1)

  await press(page, 'Skip 1 order')
  await page.getByText('2 orders marked as shipped.').waitFor()
  t.strictSame(await Promise.all(numbers.map(async number => (await shop.getOrder(number)).packed)), [
    true,
    false,
    true,
  ])
})

t.test('a packer who finds more saves only what the open orders need', async t => {
  await addOrderedProduct('Bowl', [3])
  await shop.countStock('Bowl', 1)

  // One order ships anyway, so the shortage is larger than what the other needs.
  const [shipped] = await addOrderedProduct('Jug', [3, 2])
  await shop.countStock('Jug', 0)
  await shop.requestOrThrow('PATCH', `/orders/${shipped}`, { packed: true })

  const page = await openView(t, packerToken, 'Ship')
  for (const [name, onShelf] of Object.entries({ Bowl: 3, Jug: 2 })) {
    await pressButton(page.locator('.alert', { hasText: name }).getByRole('button', { name: 'Mark as found' }))
    await page.getByLabel('How many do you have').fill('9')
    await press(page, 'Save count')
    await page.getByText(`Saved ${onShelf}. Ask someone with the Products permission to count the rest.`).waitFor()
    t.hasStrict(await readProduct(name), { quantity: 0, onShelf, shortage: undefined })
  }
})

t.test('a packer who reported none and then finds them all puts them back on sale', async t => {
  await addOrderedProduct('Cup', [1])
  const missing = { counted: 0, seen: 10, allowShortage: true }
  await shop.requestOrThrow('POST', '/products/Cup/stock', missing, bearer(packerToken))

  const page = await openView(t, packerToken, 'Ship')
  await pressButton(page.locator('.alert', { hasText: 'Cup' }).getByRole('button', { name: 'Mark as found' }))
  await page.getByLabel('How many do you have').fill('10')
  await press(page, 'Save count')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  t.hasStrict(await readProduct('Cup'), { quantity: 9, onShelf: 10 })
})

t.test('Count and the pick list have the sizes in the order of the product', async t => {
  const names = ['Tee - S Red', 'Tee - M Red', 'Tee - L Red']
  for (const name of names) await addOrderedProduct(name, [1])
  await shop.requestOrThrow('POST', '/listings', {
    title: 'Tee',
    options: [
      { name: 'Size', values: ['S', 'M', 'L'] },
      { name: 'Color', values: ['Red'] },
    ],
    variants: ['S', 'M', 'L'].map(size => ({ name: `Tee - ${size} Red`, values: [size, 'Red'] })),
  })

  const packer = await openView(t, packerToken, 'Ship')
  await packer.getByRole('link', { name: 'Pick list' }).click()
  await packer.locator('.pick-list').waitFor()
  t.strictSame(await packer.locator('.pick-list b', { hasText: 'Tee' }).allTextContents(), names)

  const owner = await openView(t, shop.adminToken, 'Products')
  await owner.getByText('3 variants').waitFor()
  await owner.getByRole('link', { name: 'Count', exact: true }).click()
  await owner.getByLabel('Count of Tee - S').waitFor()
  const labels = await owner.getByLabel('Count of Tee').evaluateAll(inputs => inputs.map(input => input.ariaLabel))
  t.strictSame(
    labels,
    names.map(name => `Count of ${name}`),
  )
})

t.test("a count that is rejected after someone else's stays in its dialog, and can be saved again", async t => {
  await addOrderedProduct('Urn', [3])
  await shop.countStock('Urn', 0)
  const page = await openView(t, shop.adminToken, 'Products')
  await pressButton(page.locator('.alert', { hasText: 'Urn' }).getByRole('button', { name: 'Mark as found' }))
  await page.route('**/Urn/stock', route => shop.countStock('Urn', 1).then(() => route.continue()), { times: 1 })

  await page.getByLabel('How many do you have').fill('9')
  const nextLookup = page
    .waitForRequest('**/Urn/stock')
    .then(() => page.waitForEvent('requestfinished', request => request.url().endsWith('/products/Urn')))
  await press(page, 'Save count')
  await nextLookup
  await page.getByRole('dialog').getByText('Someone else changed this.').waitFor()
  t.equal(await page.getByLabel('How many do you have').inputValue(), '9')
  t.hasStrict(await readProduct('Urn'), { onShelf: 1 })

  await press(page, 'Save count')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  t.hasStrict(await readProduct('Urn'), { quantity: 6, onShelf: 9 })
})

t.test('the stock fields in the list and in the editor ask before they record a shortage', async t => {
  await addOrderedProduct('Plate', [3])
  const page = await openView(t, shop.adminToken, 'Products')

  await page.getByLabel('Stock of Plate').fill('2')
  await page.getByLabel('Stock of Plate').press('Enter')
  await page.getByText('Not saved yet. That leaves 1 too few for open orders.').waitFor()
  t.hasStrict(await readProduct('Plate'), { onShelf: 10 })
  await press(page, 'Save 2')
  await page.getByText('Plate: 1 too few for open orders.').waitFor()

  await page.getByRole('link', { name: 'Plate' }).click()
  await page
    .locator('.product-editor')
    .getByLabel(/^Stock/)
    .fill('0')
  await press(page, 'Save')
  const question = page.getByRole('dialog', { name: 'Record a shortage?' })
  t.equal(await question.getByRole('listitem').textContent(), 'That leaves 3 too few for open orders.')
  t.hasStrict(await readProduct('Plate'), { onShelf: 2 })

  await pressButton(question.getByRole('button', { name: 'Save' }))
  await page.getByText('Product saved.').waitFor()
  t.hasStrict(await readProduct('Plate'), { onShelf: 0, shortage: 3 })
})

t.test('the browser logged no errors', async t => {
  t.strictSame(browserErrors, [])
})
