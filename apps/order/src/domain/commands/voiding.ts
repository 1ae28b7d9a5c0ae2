import { type LoggedOrder, type OrderLogEvent, voidPracticeSaleData } from '@bazaar/contract'
import type { Batch } from './batch.ts'

/**
 * The units of a test order or a practice sale never really left the shelf, so a later count has already found them.
 * The cancellation that voids such an order logs those units as not restocked.
 */
export function withholdCountedUnits(batch: Batch, previous: LoggedOrder, event: OrderLogEvent): OrderLogEvent {
  const isVoid = event.payment?.isVoid || event.data?.voided === voidPracticeSaleData.voided
  if (!isVoid || event.state !== 'cancelled' || !hasLeftShelf(previous)) return event

  const departureIndex = findDepartureIndex(batch, previous)
  const isCountedSince = (name: string) => (batch.product(name)?.lastCount?.index ?? 0) > departureIndex
  const withheld = event.lines.map(({ name, stock }) => (isCountedSince(name) ? stock : 0))
  if (withheld.every(units => units === 0)) return event

  return {
    ...event,
    lines: event.lines.map((line, index) => ({ ...line, stock: line.stock - (withheld[index] ?? 0) })),
    broken: withheld.map((units, index) => units + (event.broken?.[index] ?? 0)),
  }
}

/** An order whose shipping isn't tracked leaves the shelf when it's paid. */
function hasLeftShelf({ state, packed }: Pick<LoggedOrder, 'state' | 'packed'>): boolean {
  return state === 'placed' && packed !== false
}

/** The index of the log entry in which the order last left the shelf. */
function findDepartureIndex({ ledger }: Batch, order: LoggedOrder): number {
  let departureIndex = order.index
  for (const entry of ledger.readOrderEntries(order.number)) {
    if (!hasLeftShelf(entry)) return departureIndex

    // A single-product order begins with a `buy` entry, which isn't among the order's entries.
    departureIndex = entry.plain === undefined ? entry.index : (entry.before ?? entry.index)
  }

  return departureIndex
}
