import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@bazaar/cluster'
import type { Page } from 'playwright-core'
import t from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { LossyProxy } from '../support/lossy-proxy.ts'
import { LatencyProbe, watchStatusHeadline } from '../support/monitors.ts'
import { waitFor } from '../support/wait.ts'

/** What the page says is what happened, also where nobody answers it. */
const isSoak = process.env.BAZAAR_SOAK !== undefined

/** Each has a purchase, a payment and a change of stock whose answers are lost. */
const rounds = isSoak ? 17 : 2

/** The answers are lost for so long. */
const lossMs = isSoak ? 2000 : 0

/** The longest waits of two clients may differ by so much, and by more where other tests run beside this one. */
const nearMs = isSoak ? 100 : 2000

const someFaults = [
  ['Kill', 'leader'],
  ['Kill', 'frontend-1'],
  ['Kill', 'catalog-1'],
] as const

const allFaults = ['leader', 'order-1', 'order-2', 'order-3', 'catalog-1'].flatMap(
  who =>
    [
      ['Kill', who],
      ['Pause', who],
    ] as const,
)

const faults = isSoak ? [...allFaults, ...someFaults, ...someFaults, ...allFaults.slice(0, 4)] : someFaults

const data = mkdtempSync(join(tmpdir(), 'bazaar-truth-'))
t.teardown(() => rmSync(data, { recursive: true, force: true }))
const browser = await launchBrowser()
const cluster = await startCluster({ data, isDemo: true, currency: 'EUR', restock: 0 })
t.teardown(() => cluster.stop())
const proxy = new LossyProxy(cluster.url)
t.teardown(() => proxy.close())
const address = await proxy.listen()
const page = await openPage(t, browser, `${address}#token=${cluster.adminToken}`)

/** Does something whose answers are lost, and reads what the page has found out about it. */
async function unheard(page: Page, action: () => Promise<void>): Promise<string | null> {
  const [before, began] = [proxy.droppedCount, performance.now()]
  proxy.dropMode = 'everything'
  await action()
  await page.getByText(/^We do not know yet whether/).waitFor()
  await waitFor('a lost answer', () => proxy.droppedCount > before && performance.now() - began > lossMs)
  proxy.dropMode = 'nothing'

  const note = page.getByRole('status').filter({ has: page.getByRole('button', { name: 'Close' }) })
  await note.waitFor()
  const text = await note.locator('p').textContent()
  await note.getByRole('button', { name: 'Close' }).click()

  return text
}

t.test(
  'purchases, payments and changes of stock whose answers are lost are done once, and the page says so',
  async t => {
    for (let round = 1; round <= rounds; round++) {
      await page.getByRole('link', { name: 'Shop', exact: true }).click()
      await page.getByRole('button', { name: 'Add Kite' }).click()
      const held = await unheard(page, () => page.getByRole('button', { name: 'Hold for 15 minutes' }).click())
      t.equal(held, `Done, once: 1 Kite ordered. Order ${round} is safe.`)

      const paid = await unheard(page, () => page.getByRole('button', { name: 'Pay €12.00' }).click())
      t.equal(paid, `Done, once: Order ${round} paid. Order ${round} is safe.`)
      await page.getByRole('link', { name: 'Products', exact: true }).click()
      await page.getByRole('link', { name: 'Tux' }).click()
      await page.getByLabel('Units that came or went').fill('3')

      const added = await unheard(page, () => page.getByRole('button', { name: 'Change', exact: true }).click())
      t.equal(added, 'Done, once: 3 Tux added. ')
    }

    t.match(await stockOf('Kite'), 100 - rounds)
    t.match(await stockOf('Tux'), 100 + 3 * rounds)
    t.equal(await newestOrder(), rounds)
  },
)

t.test('a no that nobody heard is found out, too, and nothing typed is lost', async t => {
  await page.getByLabel('Units that came or went').fill('−5000')
  const removed = await unheard(page, () => page.getByRole('button', { name: 'Change', exact: true }).click())
  t.equal(removed, `Not done: 5,000 Tux removed. Tux: only ${100 + 3 * rounds} left.`)
  t.equal(await page.getByLabel('Units that came or went').inputValue(), '−5000')
})

t.test('a page that is loaded anew still finds out, much later too, and has its basket', async t => {
  await page.getByRole('link', { name: 'Shop', exact: true }).click()
  const order = rounds + 1

  // The page was away for eleven minutes. By then nobody may want it any more, so it is not sent again.
  await page.addInitScript(`const key = 'bazaar-outbox ' + location.pathname
    const kept = sessionStorage.getItem(key) ?? '[]'
    sessionStorage.setItem(key, kept.replace(/"sinceMs":\\d+/g, '"sinceMs":' + (Date.now() - 660000)))`)

  for (const [drops, note] of [
    ['answers to changes', `Done, once: 1 Kite ordered. Order ${order} is safe.`],
    ['changes', 'Not done: 1 Kite ordered. The shop never got the request.'],
  ] as const) {
    const before = proxy.droppedCount
    await page.getByRole('button', { name: 'Add Kite' }).click()
    proxy.dropMode = drops
    await page.getByRole('button', { name: 'Hold for 15 minutes' }).click()
    await waitFor('a loss', () => proxy.droppedCount > before)
    await page.reload()
    await page.getByText(/^We do not know yet whether this was done: 1 Kite ordered/).waitFor()
    proxy.dropMode = 'nothing'
    await page.getByText(note).waitFor()
    t.equal(await newestOrder(), order)
  }

  await page.getByRole('region', { name: `Order ${order}` }).waitFor()
  t.match(await page.locator('#basket').getByRole('row').allTextContents(), [/^Kite/, /^Total/])
})

t.test('the page tells the waits that other clients have, and no headline that is untrue', async t => {
  await page.getByRole('link', { name: 'Cluster' }).click()
  await page.getByRole('button', { name: 'Start a load' }).click()
  await page.getByText(/to read back$/).waitFor()
  const stopWatching = watchStatusHeadline(page, cluster)
  const onlooker = new LatencyProbe(cluster.url)

  for (const [what, who] of faults) {
    const name = who === 'leader' ? ((await cluster.status()).leader ?? 'order-1') : who
    onlooker.takeMaxLatencyMs()
    await page.getByRole('button', { name: `${what} ${name}` }).click()

    const bringBack = async () => {
      await page.getByRole('button', { name: `${what === 'Kill' ? 'Start' : 'Resume'} ${name}` }).click()
      await page.getByRole('button', { name: `Pause ${name}` }).waitFor()
    }

    // Without the catalog clients wait until it is back.
    if (name === 'catalog-1') await bringBack()
    const told = await waitAfter(`${name} was ${what === 'Kill' ? 'killed' : 'paused'}`)
    const felt = onlooker.takeMaxLatencyMs()
    const isNear = Math.abs(told - felt) <= Math.max(nearMs, felt * 0.2)
    t.ok(isNear, `${what} ${name}: the page tells ${Math.round(told)} ms, another client waited ${Math.round(felt)} ms`)

    await page.getByRole('heading', { name: '0 orders lost.' }).waitFor()
    if (name === 'frontend-1') continue

    if (name !== 'catalog-1') await bringBack()
    await waitFor(`${name} is back`, async () =>
      (await cluster.status()).processes.some(each => each.name === name && each.appliedIndex !== null),
    )
  }

  await onlooker.stop()
  t.same(await stopWatching(), [])
  await page.getByRole('button', { name: 'Stop the load' }).click()
})

t.test('behind a path the page asks for nothing beside it, and the browser had nothing to complain of', async t => {
  t.same(proxy.notFoundPaths, [])
  t.same(browserErrors, [])
})

/** What the page says that clients waited, once each was answered and every order was read back. */
async function waitAfter(fault: string): Promise<number> {
  const said = page.getByText(new RegExp(`^${fault}\\. Clients waited [\\d.]+ m?s at most\\.$`))
  await said.waitFor({ timeout: 60_000 })
  const [, number, unit] = /([\d.]+) (m?s) at most/.exec((await said.textContent()) ?? '') ?? []
  return Number(number) * (unit === 'ms' ? 1 : 1000)
}

async function stockOf(name: string): Promise<number> {
  const response = await fetch(`${cluster.url}/products/${name}`)
  return ((await response.json()) as { data: { quantity: number } }).data.quantity
}

async function newestOrder(): Promise<number> {
  const authorization = `Bearer ${cluster.adminToken}`
  const response = await fetch(`${cluster.url}/orders?before=9007199254740991&limit=1`, { headers: { authorization } })
  return ((await response.json()) as { data: { number: number }[] }).data[0]?.number ?? 0
}
