import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '@bazaar/cluster'
import type { OrderDetails, OrderHistoryEntry, ProductChange } from '@bazaar/contract'
import type { Locator, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { isSoak } from '../support/soak.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

// Two staff members click at random while a checkout sells and processes are killed. Afterwards, the admin must match
// the shop, and every recorded change must be one that someone intended.

const durationMs = isSoak ? 3_600_000 : 8000

/** A random action is abandoned after this long, because its target may not exist. */
const actionTimeout = { timeout: 2000 }

let seed = Number(process.env.BAZAAR_SEED ?? 1 + (Date.now() % 100_000))
t.comment(`BAZAAR_SEED=${seed}`)

function randomInt(limit: number): number {
  seed = (seed * 48_271) % 2_147_483_647
  return seed % limit
}

const pick = <T>(items: readonly T[]): T => items[randomInt(items.length)] as T

const products = Array.from({ length: 12 }, (_, index) => ({ name: `Thing ${index}`, price: 10, quantity: 100_000 }))
const dataDirectory = createTempDirectory()
const browser = await launchBrowser()
const cluster = await startCluster({ data: dataDirectory, products, currency: 'EUR', restock: 0, orders: 'open' })
t.teardown(() => cluster.stop())

type ResponseBody<T> = { data: T; next?: string | number | null }

interface StaffMember {
  name: string
  page: Page
  /** The opposites of the latest clicks. Undo has the effect of some of them. */
  undoClicks: Click[]
}

/** A click on an order's button, with the status that the admin showed at that moment. */
interface Click {
  by: string
  number: number
  shownStatus: string
  label: string
}

const clicks: Click[] = []
let explainedCount = 0

/** The entered prices, as "staff member, product, price" joined by spaces. */
const enteredPrices = new Set<string>()

/** The entered stock counts, as "staff member, product, difference from the shown count" joined by spaces. */
const enteredCounts = new Set<string>()

/** The change that each button makes, and the statuses in which it's offered. */
const buttons: Readonly<Record<string, { change: string; statuses: readonly string[] }>> = {
  'Mark as paid': { change: 'placed', statuses: ['Unpaid', 'Expired'] },
  'Cancel order': { change: 'cancelled', statuses: ['Unpaid', 'To ship', 'Shipped'] },
  'Mark as shipped': { change: 'packed', statuses: ['To ship'] },
  'Ship without tracking': { change: 'packed', statuses: ['To ship'] },
  'Mark as not shipped': { change: 'unpacked', statuses: ['Shipped'] },
  'Reserve items': { change: 'held', statuses: ['Expired'] },
  'Record refund': { change: 'refunded', statuses: ['Canceled'] },
  'Mark as settled': { change: 'settled', statuses: ['Canceled'] },
  'Mark as not settled': { change: 'unsettled', statuses: ['Canceled'] },
}

/** For each change that offers Undo, the click that has the same effect as Undo. */
const oppositeClicks: Readonly<Record<string, Pick<Click, 'shownStatus' | 'label'>>> = {
  packed: { shownStatus: 'Shipped', label: 'Mark as not shipped' },
  settled: { shownStatus: 'Canceled', label: 'Mark as not settled' },
}

/** The badges of a canceled order that was paid. The history doesn't tell them from `Canceled`. */
const refundStatuses = ['Refund due', 'Refunded']

const statusLabels = { held: 'Unpaid', placed: 'To ship', cancelled: 'Canceled', expired: 'Expired' }
const getStatusLabel = (state: OrderDetails['state'], isPacked = false) =>
  isPacked && state === 'placed' ? 'Shipped' : statusLabels[state]

function getBadge({ state, packed, paidAt, refunded, waived }: OrderDetails): string {
  if (state !== 'cancelled' || !paidAt) return getStatusLabel(state, packed)
  if (refunded) return 'Refunded'

  return waived ? 'Canceled' : 'Refund due'
}

let endsAtMs = 0
const isRunning = () => Date.now() < endsAtMs

async function openView(page: Page, name: string): Promise<void> {
  // A dialog that was left open would block the navigation.
  if (await page.getByRole('dialog').isVisible()) await page.keyboard.press('Escape')

  // A section's link may end with a count. The link to a health warning may have its name in the middle.
  const linkName = new RegExp(`^${name}( [\\d,]+)?$`)
  await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: linkName }).click()
}

t.test('after random clicks and faults, the admin matches the shop and every change was intended', async t => {
  const staff = await Promise.all(['anna', 'ben'].map(signIn))

  endsAtMs = Date.now() + durationMs
  await Promise.all([runCheckout(), killProcesses(), ...staff.map(actRandomly)])
  await waitFor('all processes to be up', async () => {
    const { processes } = await cluster.status()
    return processes.every(({ state }) => state === 'up')
  })

  // Give pending changes time to complete. In a soak, reservations are short, so let them expire too.
  await sleep(isSoak ? 70_000 : 2000)

  const orders = await fetchAllPages<OrderDetails>('/orders', String(Number.MAX_SAFE_INTEGER))
  const unintendedChanges: string[] = []
  for (const { number } of orders) unintendedChanges.push(...(await findUnintendedChanges(number)))
  t.strictSame(unintendedChanges, [])
  t.ok(orders.length > 0, `${orders.length} orders`)

  await assertProductChangesWereEntered(t)
  for (const member of staff) {
    await assertOrdersMatch(t, member)
    await waitForProductsToMatch(member)
  }

  t.comment(`${explainedCount} changes by staff`)
  t.comment(`${clicks.length} clicks that changed nothing, ${enteredPrices.size} prices, ${enteredCounts.size} counts`)
})

t.test('the browsers logged no errors', async t => {
  t.strictSame(browserErrors, [])
})

async function signIn(name: string): Promise<StaffMember> {
  const created = await callApi<{ token: string }>('POST', '/tokens', { name, may: ['orders', 'stock'] })
  const page = await openPage(t, browser, `${cluster.url}/#token=${created?.token}`)

  return { name, page, undoClicks: [] }
}

async function actRandomly(member: StaffMember): Promise<void> {
  while (isRunning()) {
    try {
      if (randomInt(4) === 0) await shipOrUndo(member)
      else if (randomInt(6) === 0) await editStock(member)
      else if (randomInt(3) === 0) await editPrice(member)
      else await clickOrderButtons(member)
    } catch (error) {
      if (!/Timeout|closed/.test(String(error))) throw error
    }
  }
}

async function shipOrUndo(member: StaffMember): Promise<void> {
  const { name: by, page } = member
  await openView(page, 'Ship')

  const undoButton = page.getByRole('button', { name: 'Undo' })
  if (randomInt(3) === 0 && (await undoButton.isVisible())) {
    clicks.push(...member.undoClicks)
    await undoButton.click(actionTimeout)
    return
  }

  for (let remaining = 1 + randomInt(3); remaining > 0; remaining--) {
    await page.locator('.parcels > li > input:enabled').nth(randomInt(6)).click(actionTimeout)
  }

  await sleep(randomInt(2000))
  const shipped = await page.evaluate<number[]>(`(() => {
    const [button] = document.querySelectorAll('.parcels .bulk .primary:enabled')
    const selected = button ? [...document.querySelectorAll('.parcels > li > input:checked')] : []
    button?.click()
    return selected.map(checkbox => Number(checkbox.ariaLabel.split('#')[1]))
  })()`)
  for (const number of shipped) recordClick(member, { by, number, shownStatus: 'To ship', label: 'Mark as shipped' })

  // Each tab asks once.
  const confirmation = page.getByRole('button', { name: 'Ship without tracking' })
  if (await confirmation.isVisible()) await confirmation.click(actionTimeout)
}

function recordClick(member: StaffMember, click: Click): void {
  clicks.push(click)

  // While this change is being saved, Undo still applies to the previous ones.
  const opposite = oppositeClicks[buttons[click.label]?.change ?? '']
  if (opposite !== undefined) member.undoClicks = [...member.undoClicks, { ...click, ...opposite }].slice(-10)
}

async function editStock({ name, page }: StaffMember): Promise<void> {
  await openView(page, 'Products')
  await page.getByLabel(`Price of ${products[0]?.name}`, { exact: true }).waitFor(actionTimeout)

  const count = await page.evaluate<string>(`(() => {
    const field = document.querySelectorAll('[data-field=onShelf]')[${randomInt(products.length)}]
    // A value that couldn't be saved stays in its field, so it isn't the shop's count.
    if (field.closest('tr').textContent.includes('Not saved')) return ''

    const difference = ${randomInt(41) - 20}
    field.value = Number(field.value) + difference
    field.dispatchEvent(new InputEvent('input', { bubbles: true }))
    field.dispatchEvent(new FocusEvent('blur'))
    return field.dataset.key.slice('onShelf '.length) + ' ' + difference
  })()`)
  enteredCounts.add(`${name} ${count}`)
}

async function editPrice({ name, page }: StaffMember): Promise<void> {
  await openView(page, 'Products')
  const product = pick(products).name
  const price = (1 + randomInt(999)) / 100
  enteredPrices.add(`${name} ${product} ${price}`)

  const field = page.getByLabel(`Price of ${product}`, { exact: true })
  await field.fill(String(price), actionTimeout)
  await field.press('Tab')
}

async function clickOrderButtons(member: StaffMember): Promise<void> {
  const { name, page } = member
  await openView(page, 'Orders')
  await page.getByRole('searchbox').fill(pick(['', '', 'thing 3', 'today', `R-${randomInt(50)}`]))
  await sleep(randomInt(500))
  await page.locator('.orders a[data-at]').nth(randomInt(8)).click(actionTimeout)

  for (let remaining = 2 + randomInt(4); remaining > 0; remaining--) {
    await sleep(randomInt(600))

    // Read and click in one step, so the panel can't change in between. Returns and partial refunds are left out,
    // because one click on those makes several changes.
    const click = await page.evaluate<Omit<Click, 'by'> | null>(`(() => {
      const panel = document.querySelector('.panel')
      const shownStatus = panel?.querySelector('.badge')?.textContent
      const dialog = document.querySelector('dialog[open]')

      const isAllowed = ({ textContent: label }) =>
        /refund/i.test(label) ? shownStatus === 'Refund due' : /^(Mark as|Cancel|Ship|Keep|Extend|Reserve)/.test(label)
      const choices = [...((dialog ?? panel)?.querySelectorAll('button:enabled') ?? [])].filter(isAllowed)
      const submit = ${randomInt(4) > 0} ? choices.find(({ type }) => type === 'submit') : undefined
      const button = submit ?? choices[${randomInt(60)} % choices.length]
      if (button === undefined) return null

      const number = Number(panel.querySelector('h2')?.textContent.slice('#'.length))
      const label = button.textContent.replace(/ €\\S+/, '')
      button.click()
      return { number, label, shownStatus }
    })()`)
    if (click === null) continue

    const shownStatus = refundStatuses.includes(click.shownStatus) ? 'Canceled' : click.shownStatus
    recordClick(member, { ...click, by: name, shownStatus })
  }
}

async function runCheckout(): Promise<void> {
  for (let count = 1; isRunning(); count++) {
    const lines = [{ name: pick(products).name, quantity: 1 + randomInt(3) }]
    const hold = isSoak ? 5 + randomInt(60) : 900
    const order = await callApi<OrderDetails>('POST', '/orders', {
      lines,
      hold,
      reference: `R-${count}`,
      packed: false,
    })
    await sleep(randomInt(1500))

    if (order !== null && randomInt(3) > 0) {
      await callApi('PATCH', `/orders/${order.number}`, { state: pick(['placed', 'cancelled']) })
    }
  }
}

async function killProcesses(): Promise<void> {
  while (isRunning()) {
    await sleep(isSoak ? 5000 + randomInt(10_000) : durationMs / 2)
    await cluster.kill(pick(['leader', 'frontend-1', 'catalog-1', 'order-2'])).catch(() => {})
  }
}

/** Matches each staff change in an order's history to a recorded click, and describes the changes that have none. */
async function findUnintendedChanges(number: number): Promise<string[]> {
  const history = (await callApi<OrderHistoryEntry[]>('GET', `/page/orders/${number}/history`)) ?? []
  const unintended: string[] = []
  let previousStatus = ''

  for (const entry of history.reverse()) {
    const { state, by, change } = entry
    const kind = getChangeKind(entry)
    const status = getStatusLabel(state, kind === 'packed')

    // Shipping an order that someone else has already shipped succeeds, but changes nothing.
    const hasEffect = status !== previousStatus || ['refunded', 'settled', 'unsettled'].includes(kind)
    if (hasEffect && change !== undefined && by !== undefined && !takeClick(by, number, kind, previousStatus)) {
      unintended.push(`order ${number}, ${previousStatus}: ${by} ${JSON.stringify(change)}`)
    }

    previousStatus = status
  }

  return unintended
}

function getChangeKind({ state, change }: OrderHistoryEntry): string {
  if (change?.refunded !== undefined) return 'refunded'
  if (change?.waived !== undefined) return change.waived > 0 ? 'settled' : 'unsettled'
  if (change?.packed === undefined) return state

  return change.packed ? 'packed' : 'unpacked'
}

/** Removes the recorded click that explains a change to an order in `status`. Returns false if there is none. */
function takeClick(by: string, number: number, change: string, status: string): boolean {
  const index = clicks.findIndex(click => {
    if (click.by !== by || click.number !== number || click.shownStatus !== status) return false

    const button = buttons[click.label]
    return button?.change === change && button.statuses.includes(status)
  })
  if (index < 0) return false

  clicks.splice(index, 1)
  explainedCount++
  return true
}

async function assertProductChangesWereEntered(t: Test): Promise<void> {
  for (const { name } of products) {
    const history = await fetchAllPages<ProductChange>(`/products/${encodeURIComponent(name)}/history`)
    for (const { by, what, price, change } of history) {
      if (by === undefined) continue

      if (what === 'price') t.ok(enteredPrices.has(`${by} ${name} ${price}`), `${by} priced ${name} at ${price}`)
      if (what === 'counted') t.ok(enteredCounts.has(`${by} ${name} ${change}`), `${by} adjusted ${name} by ${change}`)
    }
  }
}

async function assertOrdersMatch(t: Test, { name, page }: StaffMember): Promise<void> {
  await openView(page, 'Orders')
  await page.getByRole('searchbox').fill('')

  const readShownRows = () =>
    page.evaluate(`[...document.querySelectorAll('.orders a[data-at]')].slice(0, 40).map(row =>
      ['.number', '.badge', '.money'].map(cell => row.querySelector(cell).textContent).join(' '),
    )`)

  // The shop is read on every attempt, because a change may still be in flight on a busy machine.
  const fetchExpectedRows = async () => {
    const orders = (await callApi<OrderDetails[]>('GET', `/orders?limit=40&before=${Number.MAX_SAFE_INTEGER}`)) ?? []
    return orders.map(order => `#${order.number} ${getBadge(order)} €${order.total.toFixed(2)}`)
  }

  const isMatch = async () => {
    // New orders stay hidden behind a button until it's clicked.
    await clickIfPresent(page.getByRole('button', { name: /^Show \d+ new orders?$/ }))

    return JSON.stringify(await readShownRows()) === JSON.stringify(await fetchExpectedRows())
  }

  try {
    await waitFor(`${name} to see the current orders`, isMatch)
  } catch {
    // Compare once more, to report the difference instead of a timeout.
    t.strictSame(await readShownRows(), await fetchExpectedRows())
  }
}

async function waitForProductsToMatch({ name, page }: StaffMember): Promise<void> {
  await openView(page, 'Products')
  const keepButton = page.getByRole('button', { name: /^Keep / }).first()
  const readField = async (label: string) => Number(await page.getByLabel(label, { exact: true }).inputValue())

  for (const product of products) {
    await waitFor(`${name} to see the price and stock of ${product.name}`, async () => {
      // Resolve edit conflicts in favor of the shop's values.
      while (await keepButton.isVisible()) await clickIfPresent(keepButton)

      const listed = await callApi<{ name: string; price: number; onShelf: number }[]>('GET', '/products')
      const expected = listed?.find(({ name }) => name === product.name)
      const price = await readField(`Price of ${product.name}`)
      const onHand = await readField(`Stock of ${product.name}`)

      return price === expected?.price && onHand === expected.onShelf
    })
  }
}

/** Finds and clicks a button in one step, because it may go away on its own in between. */
function clickIfPresent(button: Locator): Promise<void> {
  return button.evaluateAll(([element]) => element?.click())
}

async function callApi<T>(method: string, path: string, body?: object): Promise<T | null> {
  const responseBody = await requestWithRetry<T>(method, path, body)
  return responseBody?.data ?? null
}

/** Retries through outages. Returns null if the shop rejects the request. */
async function requestWithRetry<T>(method: string, path: string, body?: object): Promise<ResponseBody<T> | null> {
  const authorization = `Bearer ${cluster.adminToken}`
  const headers = { authorization, 'content-type': 'application/json', 'idempotency-key': crypto.randomUUID() }
  const request = { method, headers, ...(body && { body: JSON.stringify(body) }) }

  const { result } = await waitFor(`a response to ${method} ${path}`, async () => {
    const response = await fetch(cluster.url + path, request).catch(() => null)
    const responseBody = await response?.json().catch(() => null)
    if (response?.ok) return { result: responseBody as ResponseBody<T> }
    return response !== null && response.status < 500 && response.status !== 429 && { result: null }
  })

  return result
}

/** Reads a paginated list, newest first. */
async function fetchAllPages<T>(path: string, firstCursor = ''): Promise<T[]> {
  const items: T[] = []
  let cursor: string | number | null = firstCursor

  while (cursor !== null) {
    const query: string = cursor === '' ? 'limit=100' : `limit=100&before=${cursor}`
    const page = await requestWithRetry<T[]>('GET', `${path}?${query}`)
    items.push(...(page?.data ?? []))
    cursor = page?.next ?? null
  }

  return items
}
