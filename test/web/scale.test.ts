import t from 'tap'
import { browserErrors, launchBrowser } from '../support/browser.ts'
import { forEachConcurrently } from '../support/concurrency.ts'
import { MeteredTab, type Traffic } from '../support/metered-tab.ts'
import { TestShop } from '../support/test-shop.ts'
import { useMiddayTimeZone } from '../support/time-zone.ts'

// Takes the same steps in the admin with 10 and with 100 items of each kind, and compares what the tab downloads.

const smallSize = 10
const largeSize = 100

/** A late event can add a poll or two. One request for each item would add 90. */
const maxExtraRequests = 5

/** Order numbers get longer, and a poll or two may be added. Even a list of just the items' SKUs would add more. */
const maxExtraBytes = 1500

useMiddayTimeZone()
const shop = new TestShop(t)
await shop.up('--replicas', '1', '--restock', 'off')
await shop.addProduct({ name: 'LP', quantity: 5000 })
const browser = await launchBrowser()

const listNumbers = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index)
const ship = (number: number) => shop.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })

async function sell(name: string, details: object = {}): Promise<number> {
  const order = { lines: [{ name, quantity: 1 }], packed: false, ...details }
  return (await shop.requestOrThrow('POST', '/orders', order)).number
}

/** The unshipped orders of archived products. */
const archivedSales: number[] = []

/** Adds one of everything that a large shop has many of. */
async function addItem(id: number): Promise<void> {
  const [counted, archived, reserved, ticket] = ['COUNTED', 'ARCHIVED', 'RESERVED', 'TICKET'].map(
    kind => `${kind}-ONE-OF-A-KIND-${id}`,
  )
  const names = [...listNumbers(0, 10).map(index => `PLAIN-${id}-${index}`), counted, archived, reserved, ticket]
  const products = names.map(name => ({ name, price: 5, quantity: 1 }))
  await shop.requestOrThrow('PUT', '/products', products)
  await shop.requestOrThrow('POST', '/listings', {
    title: ticket,
    delivery: 'none',
    variants: [{ name: ticket, values: [] }],
  })

  await shop.countStock(counted, 1)
  await sell(counted)
  archivedSales.push(await sell(archived))
  await shop.requestOrThrow('DELETE', `/products/${archived}`)
  await sell(reserved, { hold: 86_400 })

  const original = await sell('LP')
  const address = { line1: 'Street 1', city: 'Berlin', postal_code: '10115', country: 'DE' }
  await shop.requestOrThrow('PUT', `/orders/${original}/address`, { name: 'Kim', address })
  await ship(original)
  const replacement = { lines: [{ name: 'LP', quantity: 1, from: original, sku: 'LP' }] }
  await shop.requestOrThrow('POST', `/orders/${original}/replacements`, replacement, { 'idempotency-key': `r-${id}` })
}

async function takeSteps(size: number): Promise<Record<string, Traffic>> {
  const ownOrder = await sell('LP')
  const othersOrders = await Promise.all(listNumbers(0, size).map(() => sell('LP')))

  const tab = await MeteredTab.open(t, browser, `${shop.url}/shop#token=${shop.adminToken}`)
  const { page } = tab
  const traffic: Record<string, Traffic> = {}
  const step = async (name: string, action: () => Promise<unknown>) => {
    await action()
    traffic[name] = await tab.settle()
  }
  const openScreen = (hash: string, heading: string) =>
    step(`opening ${heading}`, async () => {
      await page.evaluate(`location.hash = '${hash}'`)
      await tab.runUntilVisible(page.getByRole('heading', { name: heading, exact: true }))
    })

  await step('a page load', () => tab.runUntilVisible(page.getByRole('heading', { name: 'Today', exact: true })))
  await step('doing nothing', async () => {})
  await step('a sale on Home', () => tab.receiveProductEvent(() => sell('LP')))

  await openScreen('products', 'Products')
  await step('a sale on Products', () => tab.receiveProductEvent(() => sell('LP')))

  await openScreen('ship', 'Ship')
  await step('a sale on Ship', () => tab.receiveProductEvent(() => sell('LP')))
  await step('a shipment of an archived product', () => tab.receiveProductEvent(() => ship(archivedSales.pop())))
  await step('coming back after others have shipped', async () => {
    await tab.setHidden(true)
    await Promise.all(othersOrders.map(ship))
    await tab.setHidden(false)
  })

  await openScreen('orders', 'Orders')
  await step('a sale on Orders', () => tab.receiveProductEvent(() => sell('LP')))
  await step('the Cancel dialog', async () => {
    await page.evaluate(`location.hash = 'orders/${ownOrder}/cancel'`)
    await tab.runUntilVisible(page.getByRole('dialog').getByRole('button', { name: /^Cancel order/, disabled: false }))
  })

  await page.close()
  return traffic
}

await forEachConcurrently(listNumbers(0, smallSize), addItem)
const small = await takeSteps(smallSize)
await forEachConcurrently(listNumbers(smallSize, largeSize), addItem)
const large = await takeSteps(largeSize)

const sumBytes = (traffic: Traffic) => traffic.reduce((sum, { bytes }) => sum + bytes, 0)

for (const name of Object.keys(small)) {
  t.test(`${name} makes about as many requests in a shop that is ten times as large`, async t => {
    const [few, many] = [small[name], large[name]]
    t.ok(many.length <= few.length + maxExtraRequests, `${few.length} and ${many.length} requests`, { few, many })
  })
}

for (const name of Object.keys(small).filter(name => /^a (sale|shipment) /.test(name))) {
  t.test(`${name} costs about as many bytes in both shops`, async t => {
    // Home's report lists each of today's payments.
    const [few, many] = [small[name], large[name]].map(traffic =>
      traffic.filter(({ path }) => !(name === 'a sale on Home' && path.startsWith('/sales'))),
    )

    t.not(sumBytes(few), 0)
    t.ok(sumBytes(many) <= sumBytes(few) + maxExtraBytes, `${sumBytes(few)} and ${sumBytes(many)} bytes`, { few, many })
  })
}

t.test('an idle tab only polls', async t => {
  t.strictSame([small['doing nothing'], large['doing nothing']], [[], []])
})

t.test('the pages logged no errors', async t => {
  t.strictSame(browserErrors, [])
})
