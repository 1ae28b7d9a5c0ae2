/** What a replacement means for the units that customers have of each product. */
import {
  type ExchangedUnits,
  type LogEntry,
  type LoggedOrder,
  type OrderLogEvent,
  toLoggedOrder,
} from '@bazaar/contract'
import { listSentItems } from '@bazaar/contract/rules/sent-items'
import type { Ledger } from '../state/ledger.ts'

type OrderEntry = LogEntry & OrderLogEvent

/** The changes that one of a replacement's log entries makes. A product may be listed several times. */
export function listExchangedUnits({ index, replaces }: OrderEntry, ledger: Ledger): ExchangedUnits[] {
  if (replaces === undefined) return []

  const linked = [...ledger.readOrderEntries(replaces.order), ...ledger.readReplacementEntries(replaces.order)]
  const entries = linked.filter(entry => entry.index <= index).sort((a, b) => a.index - b.index)
  const before = listKeptUnits(replaces.order, entries.slice(0, -1))
  return [
    ...listKeptUnits(replaces.order, entries),
    ...before.map(({ name, exchanged }) => ({ name, exchanged: -exchanged })),
  ]
}

function listKeptUnits(number: number, entries: readonly OrderEntry[]): ExchangedUnits[] {
  const orders = new Map(entries.map(entry => [entry.number, toLoggedOrder(entry) as LoggedOrder]))
  const original = orders.get(number)
  const items = original === undefined ? [] : listSentItems(original, [...orders.values()])

  // When a replacement is taken back, the report goes on to count a return of the SKU that was paid for. So that SKU
  // gets the unit back first, even if it was exchanged several times.
  return items.flatMap(({ line, paidLine, kept, unrecorded }) => [
    { name: line.name, exchanged: kept },
    { name: paidLine.name, exchanged: unrecorded },
  ])
}
