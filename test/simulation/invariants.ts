import { isDeepStrictEqual } from 'node:util'
import { calculateOrderTotal, type LogEntry, sumAmounts } from '@bazaar/contract'
import { checkLinearizability, checkMonotonicReads, ShopModel } from '@bazaar/lab'
import type { History } from './history.ts'
import { getLogPath } from './order-process.ts'
import { Violation } from './safety-monitor.ts'
import type { ReplicaProbe, World } from './world.ts'

/** Runs the final checks, once the system has settled. Each throws a `Violation` that names the broken invariant. */
export function checkInvariants(world: World, history: History): void {
  const log = world.safetyMonitor.lines.map(line => JSON.parse(line) as LogEntry)
  const linearizability = checkLinearizability(log, history.calls)
  if (!linearizability.ok) throw new Violation(`I1–I4: ${linearizability.explanation}`)

  checkLedgers(log, world)
  checkFiles(world)

  const monotonicReads = checkMonotonicReads(log, history.lookups, history.calls)
  if (!monotonicReads.ok) throw new Violation(`I7: ${monotonicReads.explanation}`)
}

/** I3: every replica's stock, shortages, reserved units, and sales totals match the log. */
function checkLedgers(log: readonly LogEntry[], { probes }: World): void {
  const expected = computeExpectedTotals(log)

  for (const [replica, probe] of probes) {
    const actual = readTotals(probe)
    if (!isDeepStrictEqual(actual, expected)) {
      throw new Violation(`I3: ${replica} has ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`)
    }

    for (const { name } of expected.products) {
      const oldest = probe.getStockHistory(name).at(-1)
      if (oldest === undefined || oldest.quantity !== oldest.change || oldest.shortageChange || oldest.shortage) {
        throw new Violation(`I3: the history of ${name} at ${replica} begins with ${JSON.stringify(oldest)}`)
      }
    }
  }
}

const toCents = (amount: number): number => Math.round(100 * amount)

function computeExpectedTotals(log: readonly LogEntry[]) {
  const shop = new ShopModel()
  let charged = 0
  let refunded = 0

  for (const entry of log) {
    const before = 'number' in entry ? shop.orders[entry.number - 1] : undefined
    shop.apply(entry)
    const after = 'number' in entry ? shop.orders[entry.number - 1] : undefined
    if (after === undefined) continue

    // An order counts as a sale exactly when it becomes `placed`.
    const isSale = after.state === 'placed' && before?.state !== 'placed' && after.plain !== 'sell'
    if (isSale) charged += calculateOrderTotal(after)
    refunded += (after.refunded ?? 0) - (before?.refunded ?? 0)
  }

  const products = [...shop.products].flatMap(([name, { price, balance, isInactive, perCustomer }]) => {
    const quantity = Math.max(0, balance)
    return isInactive ? [] : [{ name, price, quantity, ...(perCustomer !== null && { perCustomer }) }]
  })
  const reserved = shop.orders
    .filter(({ state }) => state === 'held')
    .flatMap(({ lines }) => lines)
    .reduce((sum, { quantity }) => sum + quantity, 0)

  const shortages = products.map(({ name }) => Math.max(0, -shop.products.get(name).balance))

  return { products, shortages, reserved, charged: toCents(charged), refunded: toCents(refunded) }
}

function readTotals(probe: ReplicaProbe) {
  const pages = probe.sales()
  const sales = pages.flatMap(page => page.sales.map(sale => sale.price * sale.sold))
  const adjustments = pages.flatMap(page => [page.otherExtras, ...page.extras.map(({ total }) => total)])

  return {
    products: probe.products(),
    shortages: probe.products().map(({ name }) => probe.getStockHistory(name)[0]?.shortage ?? 0),
    reserved: probe.reservedUnits(),
    charged: toCents(sumAmounts([...sales, ...adjustments])),
    refunded: toCents(sumAmounts(pages.map(page => page.refunded))),
  }
}

/** I5: the log files of all replicas are identical. */
function checkFiles({ files, replicas, safetyMonitor }: World): void {
  const expected = safetyMonitor.lines.join('')
  for (const replica of replicas) {
    const file = files.getOrThrow(getLogPath(replica))
    const text = file.read(0, file.size).toString('latin1')
    if (text !== expected) throw new Violation(`I5: log.jsonl of ${replica} differs from the committed log`)
  }
}
