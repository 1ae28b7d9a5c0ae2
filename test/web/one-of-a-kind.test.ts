import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { TestShop } from '../support/test-shop.ts'
import { useMiddayTimeZone } from '../support/time-zone.ts'

useMiddayTimeZone()
const shop = new TestShop(t)
await shop.up('--replicas', '1')
const browser = await launchBrowser()

const sell = (name: string, quantity: number) => shop.requestOrThrow('POST', '/orders', { name, quantity })

async function addProducts(quantities: Record<string, number>): Promise<void> {
  for (const [name, quantity] of Object.entries(quantities)) {
    await shop.requestOrThrow('PUT', `/products/${name}`, { price: 10, quantity })
  }
}

async function open(t: Test, section: string): Promise<Page> {
  const page = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`)
  await page.getByRole('navigation').getByRole('link', { name: section }).first().click()
  return page
}

t.test('Home counts as low on stock what Products expects to sell out, and no unsold one-off', async t => {
  await addProducts({ Bowl: 1, Jar: 1, Urn: 1, 'Cup-S': 30, 'Cup-L': 30 })
  await shop.requestOrThrow('POST', '/listings', {
    title: 'Cup',
    options: [{ name: 'Size', values: ['S', 'L'] }],
    variants: ['S', 'L'].map(size => ({ name: `Cup-${size}`, values: [size] })),
  })
  await sell('Cup-S', 20)
  await sell('Cup-L', 20)

  const page = await open(t, 'Products')
  await page.getByText('1 nearly sold out.').waitFor()
  await page.locator('nav a[href="#home"]').last().click()
  t.equal(await page.getByRole('link', { name: 'Low stock' }).locator('b', { hasText: /\d/ }).textContent(), '1')
})

t.test('the Register shows sold-out products last, and moves them only when a sale ends', async t => {
  await addProducts({ 'Vase-A': 0, 'Vase-B': 1, 'Vase-C': 1, 'Vase-D': 1, 'Vase-E': 1 })
  const page = await open(t, 'Register')
  const tiles = page.locator('.keys li', { hasText: 'Vase-' })
  const readOrder = async () => (await tiles.locator('.title').allTextContents()).join('').replaceAll('Vase-', '')
  const waitForSoldOut = (name: string) => tiles.filter({ hasText: name }).getByText('Sold out').waitFor()

  await tiles.nth(4).waitFor()
  await waitForSoldOut('Vase-A')
  t.equal(await readOrder(), 'BCDEA')

  await sell('Vase-B', 1)
  await waitForSoldOut('Vase-B')
  t.equal(await readOrder(), 'BCDEA', 'before the first item')

  await page.getByRole('button', { name: 'Add Vase-E' }).click()
  const takeBack = page.getByRole('button', { name: 'Decrease quantity of Vase-E' })
  await takeBack.click()
  await takeBack.waitFor({ state: 'detached' })
  t.equal(await readOrder(), 'BCDEA', 'after a tap that was taken back')

  await page.getByRole('button', { name: 'Add Vase-D' }).click()
  await sell('Vase-C', 1)
  await waitForSoldOut('Vase-C')
  t.equal(await readOrder(), 'BCDEA', 'during the sale')

  await page.getByRole('button', { name: 'Cash', exact: true }).click()
  await waitForSoldOut('Vase-D')
  t.equal(await readOrder(), 'EABCD')
  t.strictSame(browserErrors, [])
})
