import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { buy } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { TestShop } from '../support/test-shop.ts'

// Customers' details leave an open tab when its access ends, or when they are erased. They aren't lost by accident,
// and no customer gets another's.

const stripe = await startStripe(t)
const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store)
const browser = await launchBrowser()

const goTo = (page: Page, path: string) => page.goto(`${store.url}/shop#${path}`)

async function openTab(t: Test, token: string, path: string): Promise<Page> {
  const page = await openPage(t, browser, `${store.url}/shop#token=${token}`)
  await goTo(page, path)
  return page
}

/** Sells two units. One is returned and its refund is due, so Home names the customer too. */
async function sellTo(name: string, packed: boolean): Promise<{ number: number; sku: string }> {
  const sku = `MUG-${name.replace(' ', '-')}`
  await store.addProduct({ name: sku, price: 8, quantity: 5 })
  const { number } = await buy(store, stripe, { lines: [{ name: sku, quantity: 2 }] }, { name })
  if (packed) await store.requestOrThrow('PATCH', `/orders/${number}`, { packed })
  await store.requestOrThrow('PATCH', `/orders/${number}`, { lines: [{ name: sku, returned: 1 }] })
  return { number, sku }
}

t.test('a signed-out tab shows no customer until someone signs in again', async t => {
  const { number, sku } = await sellTo('Ana Roux', false)
  const { token } = await store.requestOrThrow('POST', '/tokens', { name: 'packer', may: ['orders'] })
  const page = await openTab(t, token, `orders/${number}`)
  const customer = page.getByText('Ana Roux')
  await page.locator(`a[data-at="${number}"]`).waitFor({ state: 'attached' })
  await customer.filter({ visible: true }).first().waitFor()

  await store.requestOrThrow('DELETE', '/tokens/packer')
  await page.getByRole('heading', { name: 'You’ve been signed out' }).waitFor()
  for (const [path, title] of [
    [`orders/${number}`, 'Orders'],
    ['home', 'Home'],
    [`buyers/${sku}`, 'Buyers of a product'],
    ['ship', 'Ship'],
  ] as const) {
    await goTo(page, path)
    await page.getByRole('heading', { name: title, exact: true }).waitFor()
    t.equal(await customer.count(), 0, path)
  }

  await goTo(page, 'home')
  await page.getByLabel('Or enter an access token').fill(store.adminToken)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await page.getByText('Refund due to Ana Roux').waitFor()
})

t.test('an erased name leaves Home, Buyers of a product and the guest list', async t => {
  const { number, sku } = await sellTo('Ben Okoro', true)
  const tabs: Page[] = []
  for (const path of ['home', `buyers/${sku}`, `buyers/${sku}/print`]) {
    const tab = await openTab(t, store.adminToken, path)
    await tab.getByText('Ben Okoro').waitFor()
    tabs.push(tab)
  }

  await store.requestOrThrow('DELETE', `/orders/${number}/address`)
  for (const tab of tabs) {
    await tab.getByText('Ben Okoro').waitFor({ state: 'detached' })
    t.equal(await tab.getByText(`#${number}`).count(), 1, 'the order stays')
  }
})

t.test('staff are warned before they erase a waiting pickup, or drop a tracking number', async t => {
  const { cart } = await store.addProduct({ price: 8, quantity: 5 })
  const pickup = await buy(store, stripe, { ...cart, delivery: 'Pickup' })
  const parcel = await buy(store, stripe, cart)
  const tracking = { carrier: 'UPS', number: '1Z9' }
  await store.requestOrThrow('PATCH', `/orders/${pickup.number}`, { packed: true })
  await store.requestOrThrow('PATCH', `/orders/${parcel.number}`, { packed: true, tracking })

  const page = await openTab(t, store.adminToken, `orders/${pickup.number}`)
  const dialog = page.getByRole('dialog')
  await page.getByRole('button', { name: 'Erase personal data' }).click()
  await dialog.getByText('This order hasn’t been picked up yet').waitFor()
  await page.keyboard.press('Escape')

  await goTo(page, `orders/${parcel.number}`)
  await page.getByRole('button', { name: 'Mark as not shipped' }).click()
  await dialog.getByText('This removes its tracking number, UPS 1Z9.').waitFor()
  t.hasStrict(await store.getOrder(parcel.number), { packed: true, tracking })
  await dialog.getByRole('button', { name: 'Mark as not shipped' }).click()
  await store.waitForOrder(parcel.number, 'to be unshipped', order => order.packed === false)

  await goTo(page, 'orders')
  t.equal(await page.getByRole('link', { name: 'sales export' }).getAttribute('href'), '#sales')
})

t.test('an import doesn’t give a customer the tracking number of someone else’s parcel', async t => {
  const { cart } = await store.addProduct({ price: 8, quantity: 5 })
  const shipped = await buy(store, stripe, cart, { name: 'Cy Cole' })
  const waiting = await buy(store, stripe, cart, { name: 'Dee Dale' })
  const tracking = { carrier: 'UPS', number: '1Z77' }
  await store.requestOrThrow('PATCH', `/orders/${shipped.number}`, { packed: true, tracking })
  const buffer = Buffer.from(`Order,Tracking\n${waiting.number},1z 77`)
  const reason = `This tracking number is already on order #${shipped.number}.`

  const page = await openTab(t, store.adminToken, 'ship')
  await page.getByRole('link', { name: 'Import tracking' }).click()
  await page.getByLabel('File from your carrier').setInputFiles({ name: 'labels.csv', mimeType: 'text/csv', buffer })
  await page.getByText(`Row 2: ${reason}`).waitFor()

  const file = join(createTempDirectory(), 'labels.csv')
  writeFileSync(file, buffer)
  t.match((await store.run('orders', '--tracking', file)).stdout, `skipped: ${reason}`)
  t.equal((await store.getOrder(waiting.number)).packed, false)
})

t.test('no page had an error', async t => t.strictSame(browserErrors, []))
