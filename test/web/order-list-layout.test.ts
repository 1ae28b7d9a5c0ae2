import t from 'tap'
import { launchBrowser, openPage } from '../support/browser.ts'
import { TestShop } from '../support/test-shop.ts'

const browser = await launchBrowser()

t.test('beside an open order, the list leaves room for the customer', async t => {
  const shop = new TestShop(t)
  await shop.up('--replicas', '1')
  await shop.requestOrThrow('POST', '/orders', { name: 'Tux', quantity: 1 })

  const page = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`)
  await page.goto(`${shop.url}/shop#orders/1`)

  const measureCustomer = async (width: number) => {
    await page.setViewportSize({ width, height: 800 })
    return page.locator('.split .orders .name').evaluate(cell => cell.clientWidth)
  }

  t.equal(await measureCustomer(1300), 168)
  t.equal(await measureCustomer(1440), 164)
})
