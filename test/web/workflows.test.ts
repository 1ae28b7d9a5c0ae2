import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@bazaar/cluster'
import t, { type Test } from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { waitFor } from '../support/wait.ts'

/** A working day on the page: many products, many orders, several people. */
const isSoak = process.env.BAZAAR_SOAK !== undefined
const orders = isSoak ? 20_000 : 600
const colours = ['black', 'blue', 'brown', 'green', 'grey', 'orange', 'pink', 'red', 'white', 'yellow']

const products = Array.from({ length: 5000 }, (_, at) => {
  const [colour, animal] = [colours[at % 10], ['Tux', 'Fox', 'Owl', 'Yak', 'Crab'][at % 5]]
  return { name: `SKU-${at}`, title: `${animal} mug ${Math.floor(at / 10)}, ${colour}`, price: 12.5, quantity: 50_000 }
})

const data = mkdtempSync(join(tmpdir(), 'bazaar-work-'))
t.teardown(() => rmSync(data, { recursive: true, force: true }))
const browser = await launchBrowser()
const cluster = await startCluster({ data, products, currency: 'EUR', restock: 0, orders: 'open' })
t.teardown(() => cluster.stop())
const page = await openPage(t, browser, `${cluster.url}/#token=${cluster.adminToken}`)
const search = page.getByRole('searchbox')
const panel = page.getByRole('complementary')

/** What is open at the moment; in the dark only colours are others. */
async function isAccessible(t: Test, what: string): Promise<void> {
  for (const [colorScheme, rules] of [['dark', ['color-contrast']], ['light']] as const) {
    await page.emulateMedia({ colorScheme })
    t.same(await findAccessibilityViolations(page, rules), [], `${what}, ${colorScheme}`)
  }
}

/** The processor time that the page takes for each letter typed into the search. */
async function letterMs(text: string): Promise<number> {
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })

  const busyMs = async () => {
    const { metrics } = await session.send('Performance.getMetrics')
    return 1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0)
  }

  const before = await busyMs()
  await search.pressSequentially(text)
  return ((await busyMs()) - before) / text.length
}

t.test('among 5,000 products words in any order find one, and a letter costs less than 50 ms', async t => {
  await page.getByRole('link', { name: 'Products' }).click()
  await page.getByRole('heading', { name: '5,000 products, none nearly sold out.' }).waitFor()
  const each = await letterMs('red 120')
  const rows = page.locator('table.orders tbody tr')
  await waitFor('one row', async () => (await rows.count()) === 1)
  t.ok(each < 50, `${each.toFixed(1)} ms of processor time for each letter`)
  t.match(await rows.textContent(), 'Owl mug 120, red')
})

t.test('a shelf is counted while the shop sells, and nothing changes before the last button', async t => {
  await page.getByRole('link', { name: 'Count', exact: true }).click()
  await search.fill('mug 120,')
  const field = page.getByLabel('Count of Owl mug 120, red')
  await field.fill('49.990')
  await field.press('Tab')
  await page.getByText('10 missing, 50,000 expected').waitFor()
  await isAccessible(t, 'counting')
  await order({ name: 'SKU-1207', quantity: 3 })
  await page.reload()
  await page.getByRole('link', { name: 'Finish, 1 counted' }).click()
  await page.getByRole('heading', { name: '1 product counted, 1 differs.' }).waitFor()
  await isAccessible(t, 'the differences')
  await page.getByRole('button', { name: 'Save 1 count' }).click()
  await search.fill('mug 120,')
  await waitFor('49,987', async () => {
    const shelf = page.getByLabel('Number on the shelf of Owl mug 120, red')
    return (await shelf.inputValue().catch(() => '')) === '49987'
  })
})

t.test('a file says what it would change', async t => {
  const file =
    'sku;title;price;quantity\nSKU-1;Fox mug 0, blue;1,25;7\nNEW-1;Whale lamp;34,50;4\nNEW-2;Yak lamp;34,5O;4\n'
  await page.getByRole('link', { name: 'Bring a file' }).click()
  await page
    .getByLabel('Choose a file')
    .setInputFiles({ name: 'winter.csv', mimeType: 'text/csv', buffer: Buffer.from(file) })
  await page.getByRole('heading', { name: '1 new product, 1 new price. 1 row cannot be read.' }).waitFor()
  await page.getByText('row 4: ').waitFor()
  await isAccessible(t, 'an import')
  t.match(await page.getByRole('row').nth(1).textContent(), '12.50−90%, 1.25')

  await page.getByRole('button', { name: 'Save 2 changes' }).click()
  await page.getByRole('heading', { name: 'The shop is open.' }).waitFor()
  await page.getByRole('link', { name: 'Products' }).click()
  await page.getByRole('heading', { name: '5,001 products' }).waitFor()
})

t.test('a product that went off sale is found there after the page was loaded anew, and put back', async t => {
  await search.fill('whale')
  await page.getByRole('link', { name: 'Whale lamp' }).click()
  await panel.getByRole('button', { name: 'Take off sale' }).click()
  await page.getByRole('heading', { name: '5,000 products' }).waitFor()
  await page.reload()
  await page.getByRole('button', { name: 'Off sale 1' }).click()
  t.match(await page.locator('table.orders tbody tr').allTextContents(), [/^Whale lamp +NEW-1.*34.5044/])

  await page.getByRole('button', { name: 'Put Whale lamp back on sale' }).click()
  await page.getByText('There is none.').waitFor()
  await page.getByRole('heading', { name: '5,001 products' }).waitFor()
})

t.test(
  'one field finds orders by number, customer, reference, product and day, or says what cannot be found',
  async t => {
    const lines = [{ name: 'SKU-7', quantity: 2 }]
    await order({ lines, customer: 'Zoë-481', reference: 'WEB-8812' })
    let left = orders
    await Promise.all(
      Array.from({ length: 32 }, async () => {
        const lines = [{ name: 'SKU-3', quantity: 1 }]
        while (left-- > 0) await order({ lines, reference: `K-${left}`, packed: false })
      }),
    )

    const began = performance.now()
    await page.getByRole('link', { name: 'Orders' }).click()
    const rows = page.locator('tr:has(a[data-at])')
    await rows.first().waitFor()

    const openedMs = performance.now() - began
    t.ok(openedMs < 1000 || !isSoak, `the list of ${orders} orders opens within ${Math.round(openedMs)} ms`)
    for (const sought of ['zoe-481', '#2', 'order 2', 'web-8812 today', 'red owl 0']) {
      await search.fill(sought)
      await waitFor(`one row for ${sought}`, async () => (await rows.count()) === 1)
      t.match(await rows.allTextContents(), [/^2.*WEB-88122 Owl mug 0, redPaid.*25.00$/], sought)

      await search.fill('')
      await rows.nth(2).waitFor()
    }

    await page.getByText(`, ${orders.toLocaleString('en')} to pack.`).waitFor()
    const each = await letterMs('k-217')
    t.ok(each < 50, `${each.toFixed(1)} ms of processor time for each letter`)

    await search.fill('')
    await search.fill('yesterday')
    await page.getByText('No order has all of this: yesterday.').waitFor()
  },
)

t.test('after a rush the oldest 500 are packed first', async t => {
  await page.getByRole('link', { name: /^Pack/ }).click()
  await page.getByRole('heading', { name: `${orders.toLocaleString('en')} orders to pack.` }).waitFor()
  t.equal(await page.locator('.parcels > li').count(), 500)

  await page.getByLabel('Choose the oldest 500').click()
  const mark = page.getByRole('button', { name: 'Mark 500 as packed' })

  // They take some seconds.
  if (isSoak) {
    await mark.click()
    await page.getByRole('heading', { name: `${(orders - 500).toLocaleString('en')} orders to pack.` }).waitFor()
    t.equal(await page.locator('.parcels > li').count(), 500, 'the next ones')
  } else {
    await mark.waitFor()
  }

  // A program packs them all. Order 1 was for the counted shelf, and order 2 is the one that is looked for.
  let last = orders + 2
  const packing = Array.from({ length: 32 }, async () => {
    while (last > 2) await ask('PATCH', `/orders/${last--}`, { packed: true })
  })
  await Promise.all(packing)
  await waitFor('all are packed', () => page.getByRole('heading', { name: 'Everything is packed.' }).isVisible())
})

t.test('today is the day of the shop, wherever somebody looks at it', async t => {
  // One of these two places, at least, has another date than the shop.
  for (const timezoneId of ['Pacific/Kiritimati', 'Etc/GMT+12']) {
    const far = await openPage(t, browser, `${cluster.url}/#token=${cluster.adminToken}`, { timezoneId })
    await far.getByRole('link', { name: 'Orders' }).click()
    await far.getByRole('searchbox').fill('zoë-481 today')
    await far.locator('tr:has(a[data-at])').filter({ hasText: 'WEB-8812' }).waitFor()
    await far.getByText(/^Today, /).waitFor()
  }
})

t.test('Back leads to the list, and the keyboard goes on where somebody was', async t => {
  const isOn = (text: string) =>
    waitFor(`the focus on ${text}`, async () => (await page.evaluate('document.activeElement.textContent')) === text)
  await page.getByRole('link', { name: 'Orders' }).click()
  await search.fill('zoë-481')
  await search.press('Enter')
  await panel.getByRole('heading', { name: 'Order 2' }).waitFor()
  await isOn('Order 2')
  await isAccessible(t, 'an order')

  const wayThere = ['Close', 'Have it packed', 'Something came back']
  const passed: unknown[] = []
  for (const _ of wayThere) {
    await page.keyboard.press('Tab')
    passed.push(await page.evaluate('document.activeElement.textContent'))
  }

  t.same(passed, wayThere)
  await page.goBack()
  await isOn('2')
  await page.keyboard.press('Enter')
  await panel.getByRole('button', { name: 'Cancel' }).click()
  await panel.getByRole('button', { name: 'Cancel the order' }).click()
  await panel.getByText('Cancelled; for sale again').waitFor()
  t.not(await page.evaluate('document.activeElement.tagName'), 'BODY')

  await page.keyboard.press('Escape')
  await isOn('2')
})

t.test('a link signs somebody in, and when he is removed he reads it, and nothing typed is lost', async t => {
  await page.getByRole('link', { name: 'Access' }).click()
  await page.getByRole('link', { name: 'Invite somebody' }).click()
  await panel.getByLabel('Name').fill('anna')
  await panel.getByLabel('Orders: sell').uncheck()
  await panel.getByRole('button', { name: 'Make the link' }).click()

  const link = (await panel.locator('.once').textContent()) ?? ''
  await isAccessible(t, 'an invitation')
  await panel.getByRole('button', { name: 'I have it' }).click()

  const other = await openPage(t, browser, link)
  await other.getByRole('button', { name: 'Sign in' }).click()
  await other.getByRole('navigation').getByRole('link', { name: 'Products' }).click()
  t.equal(await other.getByRole('link', { name: 'Access' }).count(), 0)

  const tab = await other.context().newPage()
  await tab.goto(`${cluster.url}/#products`)
  await tab.getByText('anna', { exact: true }).waitFor()
  await tab.close()

  await other.getByRole('link', { name: 'Crab mug 0, grey' }).click()
  await other.getByLabel('Units').fill('−3')
  await other.getByLabel('Reason').fill('damaged')
  await page.getByRole('link', { name: 'anna' }).click()
  await panel.getByRole('button', { name: 'Remove' }).click()
  await panel.getByRole('button', { name: 'Remove anna' }).click()
  await page.getByRole('link', { name: 'anna' }).waitFor({ state: 'detached' })
  await other.getByRole('button', { name: 'Change', exact: true }).click()
  await other.getByText(/^The owner ended your access at \d/).waitFor()
  await other.getByLabel('Or type a token').fill(cluster.adminToken)
  await other.getByRole('button', { name: 'Sign in' }).click()
  t.equal(await other.getByLabel('Reason').inputValue(), 'damaged')

  await other.getByRole('button', { name: 'Change', exact: true }).click()
  await other.getByText('49,997 to sell').waitFor()
})

const parcels = isSoak ? 150 : 30

t.test(
  `a morning: ${parcels} orders are packed with five clicks and one print, and every unit is on a sheet`,
  async t => {
    let units = 0

    const place = async (_: unknown, at: number) => {
      const lines = Array.from({ length: 1 + (at % 13) }, (_, line) => ({
        name: `SKU-${7 * line}`,
        quantity: 1 + (at % 3),
      }))
      units += lines.length * (1 + (at % 3))
      await order({ lines, packed: false })
    }

    await Promise.all([0, 1, 2].map(place))
    await page.getByRole('link', { name: /^Pack/ }).click()
    await page.getByRole('heading', { name: '3 orders to pack.' }).waitFor()
    await isAccessible(t, 'orders to pack')
    await page.evaluate("location.hash = 'pack/sheets'")
    await page.getByRole('heading', { name: '3 sheets' }).waitFor()
    await isAccessible(t, 'sheets')
    await page.getByRole('link', { name: 'Back' }).click()
    await Promise.all(Array.from({ length: parcels - 3 }, place))
    await page.getByRole('heading', { name: `${parcels} orders to pack.` }).waitFor()
    await page.getByLabel('Choose all').click()
    await page.getByRole('link', { name: /^Print \d+ sheets$/ }).click()
    await page.getByRole('article').first().waitFor()

    const pages = (await page.pdf({ format: 'A4' })).toString('latin1').match(/\/Type ?\/Page\b/g)
    t.equal(pages?.length, await page.getByRole('article').count(), 'each sheet is a page')
    const printed = await page.locator('.sheet td:nth-child(2)').allTextContents()
    t.equal(
      printed.reduce((sum, text) => sum + Number(text), 0),
      units,
    )

    await page.getByRole('link', { name: 'Back' }).click()
    await page.getByRole('button', { name: `Mark ${parcels} as packed` }).click()
    await page.getByRole('heading', { name: 'Everything is packed.' }).waitFor()
  },
)

t.test('the browser had nothing to complain of', async t => {
  t.same(browserErrors, [])
})

const order = (body: object) => ask('POST', '/orders', body)

async function ask(method: string, path: string, body: object): Promise<void> {
  const headers = { authorization: `Bearer ${cluster.adminToken}`, 'content-type': 'application/json' }
  const response = await fetch(cluster.url + path, { method, headers, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(await response.text())
  await response.arrayBuffer()
}
