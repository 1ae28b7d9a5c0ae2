import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@bazaar/cluster'
import type { OrderDetails } from '@bazaar/contract'
import type { Page } from 'playwright-core'
import t from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { waitFor } from '../support/wait.ts'

/** Two people and a checkout work on the same orders and products: what the page shows is true, and what it does is meant. */
const titles = ['Beaver cap, blue', 'Crab kite, orange', 'Fox shirt, green, L', 'Fox shirt, green, S', 'Tux mug, red']

const products = [
  ...titles.map((title, at) => ({ name: `SKU-${at}`, title, price: 12.5, quantity: 500 })),
  ...Array.from({ length: 14 }, (_, at) => ({ name: `PEN-${at}`, title: `Pen ${at}`, price: 1, quantity: 500 })),
  { name: 'OCTO', title: 'Octopus 12', price: 1, quantity: 500 },
]

const data = mkdtempSync(join(tmpdir(), 'bazaar-together-'))
t.teardown(() => rmSync(data, { recursive: true, force: true }))
const browser = await launchBrowser()
const cluster = await startCluster({ data, products, currency: 'EUR', restockMs: 0, orders: 'open' })
t.teardown(() => cluster.stop())
const address = `${cluster.url}/#token=${cluster.adminToken}`
const [anna, ben] = await Promise.all([openPage(t, browser, address), openPage(t, browser, address)])

/** The checkout, and whoever wants to know what the shop really has. */
async function ask<T = OrderDetails>(method: string, path: string, body?: object): Promise<T> {
  const headers = { authorization: `Bearer ${cluster.adminToken}`, 'content-type': 'application/json' }
  const response = await fetch(cluster.url + path, { method, headers, ...(body && { body: JSON.stringify(body) }) })
  const answer = (await response.json()) as { data: T }
  if (!response.ok) throw new Error(JSON.stringify(answer))

  return answer.data
}

/** What is left of today's money. */
async function leftToday(): Promise<number> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const response = await fetch(`${cluster.url}/sales?from=${new Date().toISOString().slice(0, 10)}`, { headers })
  const { charged, refunded } = (await response.json()) as { charged: number; refunded: number }
  return charged - refunded
}

/** Signs in anew where the shop says something else of itself. */
async function signInWhere(page: Page, other: (shop: { now: number }) => object): Promise<void> {
  await page.unrouteAll()
  await page.route('**/page/shop', async route => {
    const response = await route.fetch()
    const { data } = (await response.json()) as { data: { now: number } }
    await route.fulfill({ response, json: { data: other(data) } })
  })

  const signedIn = page.waitForResponse('**/page/shop')
  await page.evaluate(`location.hash = 'token=${cluster.adminToken}'`)
  await signedIn
}

const hold = (reference: string, more: object = {}): Promise<OrderDetails> =>
  ask('POST', '/orders', { lines: [{ name: 'SKU-4', quantity: 2 }], hold: 900, reference, ...more })
const view = (page: Page, name: string) => page.getByRole('navigation').getByRole('link', { name }).click()
const panelOf = (page: Page) => page.getByRole('complementary')
const rowOf = (page: Page, text: string) => page.getByRole('row').filter({ hasText: text })

async function search(page: Page, text: string): Promise<void> {
  await page.getByRole('searchbox').fill(text)
  await rowOf(page, text).waitFor()
}

t.test('an order that was found by a search shows at once that the checkout got its money', async () => {
  const { number } = await hold('K-1001')
  await view(anna, 'Orders')
  await search(anna, 'K-1001')
  await rowOf(anna, 'K-1001').filter({ hasText: 'Unpaid, 15 min left' }).waitFor()
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })
  await rowOf(anna, 'K-1001').filter({ hasText: 'Paidjust now' }).waitFor()
})

t.test('where the page has not heard of the payment, Cancel cancels nothing, and says what happened', async t => {
  const { number } = await hold('K-1002')
  const deaf = await openPage(t, browser, cluster.url)
  await deaf.route('**/events?orders', route => route.abort())
  await view(deaf, 'Shop')
  await deaf.goto(address)
  await view(deaf, 'Orders')

  // What the page has is shown at once, and the shop's answer comes later.
  const answered = deaf.waitForResponse('**/orders?reference=K-1002*')
  await search(deaf, 'K-1002')
  await answered
  await rowOf(deaf, 'K-1002').click()
  await panelOf(deaf).getByText('Unpaid').waitFor()
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })
  await panelOf(deaf).getByRole('button', { name: 'Cancel' }).click()
  await panelOf(deaf)
    .getByText(/^Order \d+ was paid .*It was unpaid when you opened it\.$/)
    .waitFor()
  t.equal((await ask('GET', `/orders/${number}`)).state, 'placed')

  await ask('PATCH', `/orders/${number}`, { refunded: 5 })
  await panelOf(deaf).getByRole('button', { name: 'Cancel' }).click()
  await panelOf(deaf).getByText('Give back €25.00.').waitFor()
  await panelOf(deaf).getByRole('button', { name: 'Cancel the order' }).click()
  await panelOf(deaf)
    .getByText(/was changed/)
    .waitFor()
  await panelOf(deaf).getByRole('button', { name: 'Cancel and give back €20.00' }).click()
  await panelOf(deaf).getByText('Give back €20.00.').waitFor()
  t.equal((await ask('GET', `/orders/${number}`)).state, 'placed')
})

t.test('a note to the packer stays when the order is paid', async () => {
  const { number } = await hold('K-1003', { data: { note: 'Gift wrap, not before Friday' } })
  await search(anna, 'K-1003')
  await rowOf(anna, 'K-1003').click()
  await panelOf(anna).getByText('Gift wrap, not before Friday').waitFor()
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })
  await panelOf(anna).getByText('Paid', { exact: true }).first().waitFor()
  await panelOf(anna).getByText('Gift wrap, not before Friday').waitFor()
  await panelOf(anna).getByRole('link', { name: 'Print' }).click()
  await anna.getByRole('article').getByText('Gift wrap, not before Friday').waitFor()
})

t.test('what somebody packs has left the shelf that another one counts', async () => {
  await view(ben, 'Products')
  const shelf = ben.getByLabel('Number on the shelf of Tux mug, red')
  const isOn = (units: number) => waitFor(`${units}`, async () => Number(await shelf.inputValue()) === units)
  const { onShelf } = await ask<{ onShelf: number }>('GET', '/products/SKU-4')
  const { number } = await hold('K-1900', { packed: false })
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })
  await isOn(onShelf)
  await ask('PATCH', `/orders/${number}`, { packed: true })
  await isOn(onShelf - 2)
})

t.test('what two people miss on one shelf is taken away once, and each tab has what another one counted', async t => {
  const { onShelf } = await ask<{ onShelf: number }>('GET', '/products/SKU-2')
  const tab = await anna.context().newPage()
  await tab.goto(address)

  const count = async (page: Page, title: string, units: number) => {
    await view(page, 'Products')
    await page.getByRole('link', { name: 'Count', exact: true }).click()
    await page.getByLabel(`Count of ${title}`, { exact: true }).fill(String(units))
    await page.getByLabel(`Count of ${title}`, { exact: true }).press('Tab')
  }

  await count(ben, 'Fox shirt, green, L', onShelf - 3)
  await count(anna, 'Fox shirt, green, L', onShelf - 3)
  await count(tab, 'Pen 1', 499)

  for (const page of [ben, anna]) {
    await page.getByRole('link', { name: page === ben ? 'Finish, 1 counted' : 'Finish, 2 counted' }).click()
    await page.getByRole('button', { name: /^Save \d counts?$/ }).click()
    await page.getByRole('heading', { name: /^\d+ products, / }).waitFor()
  }

  t.equal((await ask<{ onShelf: number }>('GET', '/products/SKU-2')).onShelf, onShelf - 3)
  t.equal((await ask<{ onShelf: number }>('GET', '/products/PEN-1')).onShelf, 499)
  await tab.getByRole('link', { name: 'Finish, 0 counted' }).waitFor()
  t.equal(await tab.getByLabel('Count of Pen 1', { exact: true }).inputValue(), '')
  await tab.close()
})

t.test('a phone does not go on from an order that was cancelled before it was marked', async () => {
  const phone = await openPage(t, browser, address, { viewport: { width: 390, height: 800 } })
  const { number } = await hold('K-1901', { packed: false })
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })
  await view(phone, 'Pack')
  await phone.getByRole('heading', { name: `Order ${number}` }).waitFor()
  for (const tick of await phone.getByRole('checkbox').all()) await tick.check()
  await ask('PATCH', `/orders/${number}`, { lines: [{ name: 'SKU-4', returned: 1 }] })
  await phone.getByText('Leave out 1 Tux mug, red.').waitFor()
  await phone.getByRole('link', { name: 'All', exact: true }).click()
  await phone.getByRole('link', { name: 'One after the other' }).click()

  // It is cancelled while the phone's own request is on its way.
  await phone.route(`**/orders/${number}`, async route => {
    if (route.request().method() === 'PATCH') await ask('PATCH', `/orders/${number}`, { state: 'cancelled' })
    await route.continue()
  })
  await phone.getByRole('button', { name: 'Packed, next order' }).click()
  await phone.getByText(/^Cancelled .*Do not pack it\.$/).waitFor()
  await phone.getByText(`1 order was not marked: ${number}.`).waitFor()
  await phone.context().close()
})

t.test('who changes only a title leaves the price that somebody else has set', async t => {
  await Promise.all([view(anna, 'Products'), view(ben, 'Products')])
  const price = (page: Page) => page.getByLabel('Price of Tux mug, red')
  await price(anna).fill('1.50')
  await price(anna).press('Tab')
  await rowOf(anna, 'Tux mug').getByText('Saved. Price was 12.50.').waitFor()
  await waitFor('Ben sees it', async () => (await price(ben).inputValue()) === '1.50')
  await price(ben).fill('2,75')
  await price(ben).press('Tab')
  await rowOf(ben, 'Tux mug').getByText('Saved. Price was 1.50.').waitFor()
  await anna.getByRole('link', { name: 'Tux mug, red' }).click()
  await panelOf(anna).getByLabel('Title').fill('Tux mug, crimson')
  await anna.getByRole('link', { name: 'Beaver cap, blue' }).click()
  await waitFor('the title', async () => {
    const { title, price } = await ask<{ title: string; price: number }>('GET', '/products/SKU-4')
    return title === 'Tux mug, crimson' && price === 2.75
  })
  t.pass('and what was typed was saved by the click on another row')
})

t.test('two who type a price at once are asked which is meant, and each change can be undone', async t => {
  const price = (page: Page) => page.getByLabel('Price of Beaver cap, blue')
  await price(anna).pressSequentially('9')
  await price(ben).fill('8')
  await price(ben).press('Tab')
  await rowOf(ben, 'Beaver cap').getByText('Saved. Price was 12.50.').waitFor()
  await price(anna).fill('9')
  await price(anna).press('Tab')
  await rowOf(anna, 'Beaver cap').getByText('Not saved. Somebody else made it 8.00.').waitFor()
  t.equal((await ask<{ price: number }>('GET', '/products/SKU-0')).price, 8)

  await anna.getByRole('button', { name: 'Make it 9.00' }).click()
  await rowOf(anna, 'Beaver cap').getByText('Saved. Price was 8.00.').waitFor()
  await rowOf(anna, 'Beaver cap').getByRole('button', { name: 'Undo' }).click()
  await waitFor('8 again', async () => (await ask<{ price: number }>('GET', '/products/SKU-0')).price === 8)
})

t.test('stock that is typed while the checkout sells keeps what was sold', async t => {
  const shelf = anna.getByLabel('Number on the shelf of Crab kite, orange')
  await shelf.fill('490')
  await ask('POST', '/orders', { name: 'SKU-1', quantity: 3 })
  await shelf.press('Enter')
  await rowOf(anna, 'Crab kite').getByText('Saved. There were 500.').waitFor()
  t.equal((await ask<{ quantity: number }>('GET', '/products/SKU-1')).quantity, 487)

  await shelf.fill('12x')
  await shelf.press('Enter')
  await rowOf(anna, 'Crab kite').getByText('Not saved. Type a whole number.').waitFor()
  t.equal(await shelf.inputValue(), '12x', 'what cannot be saved stays in its field')
  await shelf.press('Escape')
})

t.test('a slow answer to an older search does not replace the newer one', async t => {
  await hold('SLOW')
  await hold('FAST')
  await view(ben, 'Orders')
  let answerNow = () => {}
  const late = new Promise<void>(resolve => {
    answerNow = resolve
  })
  await ben.route('**/orders?reference=SLOW*', async route => {
    await late
    await route.continue().catch(() => {})
  })

  const asked = ben.waitForRequest('**/orders?reference=SLOW*')
  await ben.getByRole('searchbox').fill('SLOW')
  await asked
  await search(ben, 'FAST')
  answerNow()
  await ben.waitForResponse('**/orders?reference=SLOW*').catch(() => {})
  await rowOf(ben, 'FAST').waitFor()
  t.equal(await rowOf(ben, 'SLOW').count(), 0)
})

t.test('cancelling a paid order says how much to give back', async t => {
  await ben.getByRole('searchbox').fill('K-1003')
  await rowOf(ben, 'K-1003').click()
  await panelOf(ben).getByRole('button', { name: 'Cancel' }).click()
  await panelOf(ben).getByText('Give back €25.00.').waitFor()
  await panelOf(ben).getByText('2 units are for sale again at once. This cannot be undone.').waitFor()
  await panelOf(ben).getByRole('button', { name: 'Cancel the order' }).click()
  await panelOf(ben).getByText('Cancelled', { exact: true }).first().waitFor()
  await panelOf(ben).getByText('Give back €25.00.').waitFor()
  t.equal(await rowOf(ben, 'K-1003').getByText('Cancelled').count(), 1)
})

t.test('what two people take back of an order came back once', async t => {
  const { number } = await hold('K-1905')
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })
  await search(ben, 'K-1905')
  await rowOf(ben, 'K-1905').click()
  await panelOf(ben).getByRole('button', { name: 'Something came back' }).click()
  await panelOf(ben).getByLabel('that came back').fill('1')
  await ask('PATCH', `/orders/${number}`, { lines: [{ name: 'SKU-4', returned: 1 }] })
  await panelOf(ben).getByText('of 1', { exact: true }).waitFor()
  await panelOf(ben).getByRole('button', { name: 'Take it back' }).click()
  await panelOf(ben)
    .getByText(/was changed .*Look at it again/)
    .waitFor()
  t.equal((await ask('GET', `/orders/${number}`)).lines[0]?.returned, 1)
})

t.test('an octopus is no month, and a day that no calendar has is no day', async () => {
  const { number } = await ask('POST', '/orders', { name: 'OCTO', quantity: 1 })
  await ben.getByRole('searchbox').fill('octopus 12')
  await ben.getByRole('link', { name: String(number), exact: true }).waitFor()
  await ben.getByRole('searchbox').fill('2026-02-31')
  await ben.getByText('No order has all of this: 2026-02-31.').waitFor()
  await ben.getByRole('button', { name: 'Unpaid' }).click()
  await ben.getByText('No order in the state “Unpaid” has all of this: 2026-02-31.').waitFor()
  await ben.getByRole('button', { name: 'All', exact: true }).click()
})

t.test('prices are read as the page writes them, in yen and in dinars, too', async () => {
  const page = await openPage(t, browser, address)
  for (const [currency, price] of [
    ['JPY', '1,234'],
    ['KWD', '1.250'],
  ]) {
    await signInWhere(page, shop => ({ ...shop, currency }))
    await view(page, 'Products')
    await page.getByLabel('Price of Pen 3', { exact: true }).fill(price as string)
    await page.getByLabel('Price of Pen 3', { exact: true }).press('Tab')
    await rowOf(page, 'Pen 3').getByText('Saved.').waitFor()
    await view(page, 'Shop')
  }
})

t.test('what a day brought after somebody had looked is there on the next day', async t => {
  const page = await openPage(t, browser, address)
  await view(page, 'Day')
  await page.getByRole('heading', { name: `€${(await leftToday()).toFixed(2)} today.` }).waitFor()
  await view(page, 'Shop')

  const { number } = await hold('K-1903')
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })

  // The shop's clock is a day ahead for whoever signs in now.
  await signInWhere(page, shop => ({ ...shop, now: shop.now + 86_400_000 }))
  await page.evaluate("location.hash = 'day/yesterday'")
  await page.getByRole('heading', { name: `€${(await leftToday()).toFixed(2)} yesterday.` }).waitFor()
})

t.test('today’s money is that of the paid orders, and a shop that is down is not called live', async t => {
  const { number } = await hold('K-1004')
  await ask('PATCH', `/orders/${number}`, { state: 'placed' })
  await ben.getByRole('searchbox').fill('')
  await ben.getByText(`€${(await leftToday()).toFixed(2)} today.`).waitFor()
  t.equal(
    await ben.getByRole('link', { name: 'Cluster' }).count(),
    0,
    'no load can be started in a shop with own products',
  )

  await view(ben, 'Shop')
  await ben.getByText('Stock is live.').waitFor()
  await ben.getByRole('link', { name: 'All is well' }).waitFor()
  await cluster.stop()
  await ben.getByText('This page does not reach the shop.').waitFor()
  t.equal(await ben.getByText('Stock is live.').count(), 0)
})

t.test('the browsers had nothing to complain of', async t => {
  t.same(browserErrors, [])
})
