import { isDeepStrictEqual } from 'node:util'
import { calculateOrderTotal, type LogEntry, sumAmounts } from '@bazaar/contract'
import { checkLinearizability, checkMonotonicReads, ShopModel } from '@bazaar/lab'
import type { History } from './history.ts'
import { getLogPath } from './order-process.ts'
import { Violation } from './safety-monitor.ts'
import type { World } from './world.ts'

/**
 * The checks that end every run, once the system has settled. Each throws a Violation that names its invariants.
 */
export function checkInvariants(world: World, history: History): void {
  const log = world.safetyMonitor.lines.map(line => JSON.parse(line) as LogEntry)
  const calls = checkLinearizability(log, history.calls)
  if (!calls.ok) throw new Violation(`I1–I4: ${calls.explanation}`)

  checkLedgers(log, world)
  checkFiles(world)
  const lookups = checkMonotonicReads(log, history.lookups, history.calls)
  if (!lookups.ok) throw new Violation(`I7: ${lookups.explanation}`)
}

/** I3: every replica's ledger has the stock, and counts the units that are held, as the log has them. */
function checkLedgers(log: readonly LogEntry[], { probes }: World): void {
  const shop = new ShopModel()
  const money = { charged: 0, refunded: 0 }
  for (const entry of log) {
    const before = 'number' in entry ? shop.orders[entry.number - 1] : undefined
    shop.apply(entry)
    const now = 'number' in entry ? shop.orders[entry.number - 1] : undefined
    if (now === undefined) continue

    // An order is sold when it becomes `placed`, and at no other time.
    if (now.state === 'placed' && before?.state !== 'placed' && now.plain !== 'sell')
      money.charged += calculateOrderTotal(now)
    money.refunded += (now.refunded ?? 0) - (before?.refunded ?? 0)
  }

  const products = [...shop.products].flatMap(([name, { price, quantity, isInactive, perCustomer }]) => {
    return isInactive ? [] : [{ name, price, quantity, ...(perCustomer !== null && { perCustomer }) }]
  })
  const held = shop.orders
    .filter(({ state }) => state === 'held')
    .flatMap(({ lines }) => lines)
    .reduce((sum, { quantity }) => sum + quantity, 0)
  const cents = (amount: number) => Math.round(100 * amount)
  const expected = { products, held, charged: cents(money.charged), refunded: cents(money.refunded) }

  for (const [replica, probe] of probes) {
    const parts = probe.sales()
    const sold = parts.flatMap(({ sales }) => sales.map(sale => sale.price * sale.sold))
    const extras = parts.flatMap(part => [part.otherExtras, ...part.extras.map(({ total }) => total)])
    const found = {
      ...{ products: probe.products(), held: probe.reservedUnits() },
      ...{
        charged: cents(sumAmounts([...sold, ...extras])),
        refunded: cents(sumAmounts(parts.map(part => part.refunded))),
      },
    }
    if (!isDeepStrictEqual(found, expected)) {
      throw new Violation(`I3: ${replica} has ${JSON.stringify(found)}, not ${JSON.stringify(expected)}`)
    }

    for (const { name } of products) {
      const first = probe.getStockHistory(name).at(-1)
      if (first === undefined || first.quantity !== first.change) {
        throw new Violation(`I3: the history of ${name} at ${replica} begins with ${JSON.stringify(first)}`)
      }
    }
  }
}

/** I5: the files of all replicas are one and the same. */
function checkFiles({ files, replicas, safetyMonitor }: World): void {
  const expected = safetyMonitor.lines.join('')
  for (const replica of replicas) {
    const file = files.getOrThrow(getLogPath(replica))
    const text = file.read(0, file.size).toString('latin1')
    if (text !== expected) throw new Violation(`I5: log.jsonl of ${replica} differs from the committed log`)
  }
}
