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

/** Serves one page of a report. It reads each sale's entries only once, because a sale may have many replacements. */
export class ExchangeReader {
  readonly #ledger: Ledger
  readonly #versionsByOriginal = new Map<number, LoggedOrder[]>()

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  /** How this entry of a replacement changes the units that the customer has. The caller adds up each SKU's rows. */
  listExchangedUnits(entry: OrderEntry): ExchangedUnits[] {
    const { index, replaces } = entry
    const mayChangeUnits = entry.before === undefined || entry.returned > 0 || entry.state === 'cancelled'
    if (replaces === undefined || !mayChangeUnits) return []

    const versions = this.#readVersions(replaces.order).filter(version => version.index <= index)
    const before = listKeptUnits(replaces.order, versions.slice(0, -1))
    return [
      ...listKeptUnits(replaces.order, versions),
      ...before.map(({ name, exchanged }) => ({ name, exchanged: -exchanged })),
    ]
  }

  /** Every version of the original and of its replacements, oldest first. */
  #readVersions(original: number): LoggedOrder[] {
    const cached = this.#versionsByOriginal.get(original)
    if (cached !== undefined) return cached

    const entries = [...this.#ledger.readOrderEntries(original), ...this.#ledger.readReplacementEntries(original)]
    const versions = entries.sort((a, b) => a.index - b.index).map(entry => toLoggedOrder(entry) as LoggedOrder)
    this.#versionsByOriginal.set(original, versions)
    return versions
  }
}

function listKeptUnits(number: number, versions: readonly LoggedOrder[]): ExchangedUnits[] {
  const orders = new Map(versions.map(version => [version.number, version]))
  const original = orders.get(number)
  const items = original === undefined ? [] : listSentItems(original, [...orders.values()])

  // The report counts a replacement's return against the SKU that was paid for, even after several exchanges. Credit
  // that SKU here, so that the two cancel out.
  return items.flatMap(({ line, paidLine, kept, unrecorded }) => [
    { name: line.name, exchanged: kept },
    { name: paidLine.name, exchanged: unrecorded },
  ])
}
