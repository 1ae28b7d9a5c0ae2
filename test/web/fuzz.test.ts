import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '@bazaar/cluster'
import type { OrderDetails, OrderHistoryEntry, ProductChange } from '@bazaar/contract'
import type { Page } from 'playwright-core'
import t from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { waitFor } from '../support/wait.ts'

/** Two people click what comes, a checkout sells, and processes die. Then page and shop agree, and nobody's change was another than he meant. */
const minutes = process.env.BAZAAR_SOAK === '1' ? 60 : 0.2
let seed = Number(process.env.BAZAAR_SEED ?? Date.now() % 100_000)
t.comment(`BAZAAR_SEED=${seed}`)

function dice(sides: number): number {
  seed = (seed * 48_271) % 2_147_483_647
  return seed % sides
}

const some = <Thing>(things: readonly Thing[]): Thing => things[dice(things.length)] as Thing

const products = Array.from({ length: 12 }, (_, at) => ({ name: `Thing ${at}`, price: 10, quantity: 100_000 }))
const data = mkdtempSync(join(tmpdir(), 'bazaar-random-'))
t.teardown(() => rmSync(data, { recursive: true, force: true }))
const browser = await launchBrowser()
const cluster = await startCluster({ data, products, currency: 'EUR', restock: 0, orders: 'open' })
t.teardown(() => cluster.stop())

type Answer<T> = { data: T; next?: string | number | null }

async function ask<T>(method: string, path: string, body?: object): Promise<T | null> {
  return (await answerTo<T>(method, path, body))?.data ?? null
}

async function answerTo<T>(method: string, path: string, body?: object): Promise<Answer<T> | null> {
  const key = crypto.randomUUID()
  const authorization = `Bearer ${cluster.adminToken}`
  const headers = { authorization, 'content-type': 'application/json', 'idempotency-key': key }
  const request = { method, headers, ...(body && { body: JSON.stringify(body) }) }

  for (;;) {
    const response = await fetch(cluster.url + path, request).catch(() => null)
    const answer = await response?.json().catch(() => null)
    if (response?.ok) return answer as Answer<T>
    if (response && response.status < 500 && response.status !== 429) return null
    await sleep(50)
  }
}

/** A list from its newest entry on, page by page. */
async function listOf<T>(path: string, newest = ''): Promise<T[]> {
  const list: T[] = []
  for (let before: string | number | null = newest; before !== null; ) {
    const page: Answer<T[]> | null = await answerTo<T[]>('GET', `${path}?limit=100${before && `&before=${before}`}`)
    list.push(...(page?.data ?? []))
    before = page?.next ?? null
  }

  return list
}

/** What somebody clicked, and what the page called the order then. */
interface Click {
  by: string
  number: number
  shown: string
  label: string
}

const clicks: Click[] = []
const prices = new Set<string>()

/** Units that somebody wanted more of a product than he saw, or fewer. */
const counts = new Set<string>()
let until = 0
const isGoingOn = () => Date.now() < until

/** Which state each button is for, and what it does. */
const buttons: Readonly<Record<string, readonly [change: string, from: readonly string[]]>> = {
  'Mark as paid': ['placed', ['Unpaid']],
  'Paid after all': ['placed', ['Too late']],
  Cancel: ['cancelled', ['Unpaid']],
  'Cancel the order': ['cancelled', ['Paid', 'Packed']],
  Packed: ['packed', ['Paid']],
  'Not packed yet': ['unpacked', ['Packed']],
  'I gave back': ['refunded', ['Cancelled']],
}

async function person(by: string, page: Page): Promise<void> {
  const view = (name: string) => page.getByRole('navigation').getByRole('link', { name }).click()
  let marked: number[] = []
  while (isGoingOn()) {
    try {
      if (dice(4) === 0) {
        await view('Pack')
        const undo = page.getByRole('button', { name: 'Undo' })
        if (dice(3) === 0 && (await undo.isVisible())) {
          for (const number of marked) clicks.push({ by, number, shown: 'Packed', label: 'Not packed yet' })
          await undo.click({ timeout: 2000 })
          continue
        }

        for (let ticks = 1 + dice(3); ticks > 0; ticks--) {
          await page.locator('.parcels input:enabled').nth(dice(6)).click({ timeout: 2000 })
        }

        await sleep(dice(2000))
        const ticked = await page.evaluate(`(() => {
          const [button] = document.querySelectorAll('.choose .main:enabled')
          const ticked = button ? [...document.querySelectorAll('.parcels li:has(:checked) label b')] : []
          button?.click()
          return ticked.map(number => Number(number.textContent))
        })()`)

        for (const number of ticked as number[]) clicks.push({ by, number, shown: 'Paid', label: 'Packed' })
        // While some are being marked, Undo is still for those before.
        marked = [...marked, ...(ticked as number[])].slice(-10)
        continue
      }
      if (dice(6) === 0) {
        await view('Products')
        await page.getByLabel(`Price of ${products[0]?.name}`, { exact: true }).waitFor({ timeout: 2000 })
        const counted = await page.evaluate(`(() => {
          const field = document.querySelectorAll('[data-field=onShelf]')[${dice(12)}]
          // What could not be saved stands there still, and is no number of the shop.
          if (field.closest('tr').textContent.includes('Not saved')) return ''
          const more = ${dice(41) - 20}
          field.value = Number(field.value) + more
          field.dispatchEvent(new InputEvent('input', { bubbles: true }))
          field.dispatchEvent(new FocusEvent('blur'))
          return field.dataset.key.slice('onShelf '.length) + ' ' + more
        })()`)

        counts.add(`${by} ${counted}`)
        continue
      }
      if (dice(3) === 0) {
        await view('Products')
        const [product, price] = [some(products).name, (1 + dice(999)) / 100]
        prices.add(`${by} ${product} ${price}`)
        const field = page.getByLabel(`Price of ${product}`, { exact: true })
        await field.fill(String(price), { timeout: 2000 })
        await field.press('Tab')
        continue
      }

      await view('Orders')
      await page.getByRole('searchbox').fill(some(['', '', 'thing 3', 'today', `R-${dice(50)}`]))
      await sleep(dice(500))
      await page.locator('tr:has(a[data-at])').nth(dice(8)).click({ timeout: 2000 })

      for (let steps = 1 + dice(3); steps > 0; steps--) {
        await sleep(dice(600))
        // Read and clicked at once, so that nothing changes in between.
        const click = await page.evaluate(`(() => {
          const panel = document.querySelector('.panel')
          const own = [...(panel?.querySelectorAll('.row:not(.head) button:not(:disabled)') ?? [])]
          const button = own[${dice(5)}]
          const said = { number: Number(panel?.querySelector('h2')?.textContent.slice(6)), label: button?.textContent,
            shown: panel?.querySelector('.pill')?.textContent.split(',')[0] }
          button?.click()
          return said
        })()`)

        if ((click as Click).label !== undefined) clicks.push({ by, ...(click as Omit<Click, 'by'>) })
      }
    } catch (error) {
      if (!/Timeout|closed/.test(String(error))) throw error
    }
  }
}

async function checkout(): Promise<void> {
  for (let at = 1; isGoingOn(); at++) {
    const lines = [{ name: some(products).name, quantity: 1 + dice(3) }]
    const more = { hold: minutes < 1 ? 900 : 5 + dice(60), reference: `R-${at}`, packed: false }
    const order = await ask<OrderDetails>('POST', '/orders', { lines, ...more })
    await sleep(dice(1500))

    if (order !== null && dice(3) > 0) {
      await ask('PATCH', `/orders/${order.number}`, { state: some(['placed', 'cancelled']) })
    }
  }
}

async function misfortune(): Promise<void> {
  while (isGoingOn()) {
    await sleep(5000 + dice(10_000))
    await cluster.kill(some(['leader', 'frontend-1', 'catalog-1', 'order-2'])).catch(() => {})
  }
}

t.test(
  'after random clicks, faults and colleagues page and shop agree, and nothing was changed that nobody meant',
  async t => {
    const people = await Promise.all(
      ['anna', 'ben'].map(async name => {
        const made = await ask<{ token: string }>('POST', '/tokens', { name, may: ['orders', 'stock'] })
        return { name, page: await openPage(t, browser, `${cluster.url}/#token=${made?.token}`) }
      }),
    )

    until = Date.now() + minutes * 60_000
    await Promise.all([checkout(), misfortune(), ...people.map(({ name, page }) => person(name, page))])
    await waitFor('all processes', async () => (await cluster.status()).processes.every(({ state }) => state === 'up'))

    // Holds end, and answers that were lost are found out.
    await sleep(minutes < 1 ? 2000 : 70_000)

    const orders = await listOf<OrderDetails>('/orders', String(Number.MAX_SAFE_INTEGER))
    const unmeant: string[] = []
    for (const { number } of orders) {
      const moments = ((await ask<OrderHistoryEntry[]>('GET', `/page/orders/${number}/history`)) ?? []).reverse()
      let was = ''
      for (const { state, by, change } of moments) {
        const packing = change?.packed === undefined ? state : change.packed ? 'packed' : 'unpacked'
        const what = change?.refunded === undefined ? packing : 'refunded'
        const words = { held: 'Unpaid', cancelled: 'Cancelled', expired: 'Too late' }
        const now = state === 'placed' ? (what === 'packed' ? 'Packed' : 'Paid') : words[state]

        // Who packs what somebody has packed already is told that it is so, and changes nothing.
        const isOther = now !== was || what === 'refunded'
        if (isOther && change !== undefined && by !== undefined) {
          const at = clicks.findIndex(click => {
            const [does, from] = buttons[click.label.replace(/ €.*/, '')] ?? ['', []]
            return (
              click.by === by && click.number === number && does === what && click.shown === was && from.includes(was)
            )
          })

          if (at < 0) unmeant.push(`order ${number}, ${was}: ${by} ${JSON.stringify(change)}`)
          else clicks.splice(at, 1)
        }

        was = now
      }
    }

    t.same(unmeant, [])
    t.ok(orders.length > 0, `${orders.length} orders`)
    for (const { name } of products) {
      const path = `/products/${encodeURIComponent(name)}/history`
      for (const { by, what, price, change } of await listOf<ProductChange>(path)) {
        if (by === undefined) continue
        if (what === 'price') t.ok(prices.has(`${by} ${name} ${price}`), `${by} made ${name} ${price}`)
        if (what === 'counted') t.ok(counts.has(`${by} ${name} ${change}`), `${by} counted ${change} ${name} more`)
      }
    }

    const words = { held: 'Unpaid', placed: 'Paid', cancelled: 'Cancelled', expired: 'Too late' }
    const wordOf = ({ state, packed }: OrderDetails) => (packed && state === 'placed' ? 'Packed' : words[state])
    const newest = orders.slice(0, 40).map(order => `${order.number} ${wordOf(order)} ${order.total.toFixed(2)}`)
    const listed = (await ask<{ name: string; price: number; onShelf: number }[]>('GET', '/products')) ?? []

    for (const { name, page } of people) {
      await page.getByRole('navigation').getByRole('link', { name: 'Orders' }).click()
      await page.getByRole('searchbox').fill('')
      const read = `[...document.querySelectorAll('tr:has(a[data-at])')].slice(0, 40).map(row =>
      [row.querySelector('a').textContent, row.querySelector('.pill').textContent.split(',')[0], row.lastChild.textContent].join(' '))`

      const isSame = async () => {
        // They wait until somebody asks for them.
        const newer = page.getByRole('button', { name: /^\d+ new orders?$/ })
        if (await newer.isVisible()) await newer.click()
        return JSON.stringify(await page.evaluate(read)) === JSON.stringify(newest)
      }

      await waitFor(`${name} sees the orders`, isSame).catch(async () => t.same(await page.evaluate(read), newest))
      await page.getByRole('navigation').getByRole('link', { name: 'Products' }).click()
      const keep = page.getByRole('button', { name: /^Keep / }).first()
      while (await keep.isVisible()) await keep.click()

      for (const product of listed) {
        const field = page.getByLabel(`Price of ${product.name}`, { exact: true })
        const isRight = async () => Number(await field.inputValue()) === product.price
        await waitFor(`${name} sees the price of ${product.name}`, isRight)
        const shelf = page.getByLabel(`Number on the shelf of ${product.name}`, { exact: true })
        const isCounted = async () => Number(await shelf.inputValue()) === product.onShelf
        await waitFor(`${name} sees how many ${product.name} there are`, isCounted)
      }
    }

    t.comment(
      `${orders.length} orders, ${clicks.length} clicks that changed nothing, ${prices.size} prices, ${counts.size} counts`,
    )
  },
)

t.test('the browsers had nothing to complain of', async t => {
  t.same(browserErrors, [])
})
