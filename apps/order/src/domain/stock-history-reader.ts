import {
  decodeLogLine,
  isSaleEvent,
  type LogEntry,
  newlineByte,
  type OrderLogEvent,
  type ProductChange,
  type ProductHistoryPage,
  parseScopedKey,
  toAsciiJson,
} from '@bazaar/contract'
import type { ReplicatedLog } from '../log/replicated-log.ts'
import type { Ledger } from './ledger.ts'
import { entriesPerBlock } from './product-bloom-index.ts'
import type { StoredProduct } from './stock-table.ts'

/** How many blocks of 128 log entries are read for one answer. This takes about 10 ms, and other requests wait meanwhile. */
const blocksTogetherMax = 256

type StockChange = Pick<ProductChange, 'what' | 'change' | 'order' | 'reason' | 'price'>

/** Reads from the log how a product's stock has changed. Begins with today's stock and goes back in time, change by change. */
export class StockHistoryReader {
  readonly #log: Pick<ReplicatedLog, 'readLines' | 'getBatchEnd'>
  readonly #ledger: Ledger

  constructor(log: Pick<ReplicatedLog, 'readLines' | 'getBatchEnd'>, ledger: Ledger) {
    this.#log = log
    this.#ledger = ledger
  }

  /**
   * Reads up to `count` changes of the product, newest first; null if there is no such product.
   * `before` is the paging cursor: pass the `next` of the previous result to get older changes.
   */
  read(typed: string, count: number, before?: string): ProductHistoryPage | null {
    const product = this.#ledger.product(this.#ledger.stock.resolveName(typed))
    if (product === null) return null

    const changes: ProductChange[] = []
    let [index = 0, quantity = 0] = before?.split('-').map(Number) ?? [this.#ledger.appliedIndex + 1, product.quantity]
    index = Math.min(index, this.#ledger.appliedIndex + 1)

    for (let blocks = 0; index > product.createdAtIndex; ) {
      if (blocks === blocksTogetherMax) return { changes, next: `${index}-${quantity}` }

      const first = Math.max(product.createdAtIndex, index - 1 - ((index - 1) % entriesPerBlock))
      if (this.#ledger.bloomIndex.mightContain(first, product.nameHash)) {
        blocks++
        for (const entry of this.#entriesAbout(product.name, first, index - 1)) {
          const change = this.toStockChange(entry, product)
          if (change === null) continue

          changes.push({ ...whenAndWho(entry), ...change, quantity })
          quantity -= change.change
          if (changes.length === count) {
            return { changes, next: entry.index > product.createdAtIndex ? `${entry.index}-${quantity}` : null }
          }
        }
      }

      index = first
    }

    return { changes, next: null }
  }

  /** The entries from `first` to `last` that name the product, newest first. */
  #entriesAbout(name: string, first: number, last: number): LogEntry[] {
    const written = `"name":${toAsciiJson(name)}`
    const entries: LogEntry[] = []
    for (let from = first; from <= last; ) {
      const to = this.#log.getBatchEnd(from, last)
      const lines = this.#log.readLines(from, to)
      for (let at = lines.indexOf(written); at >= 0; ) {
        const end = lines.indexOf(newlineByte, at)
        entries.push(decodeLogLine(lines.toString('latin1', lines.lastIndexOf(newlineByte, at) + 1, end)))
        at = lines.indexOf(written, end)
      }

      from = to + 1
    }

    return entries.reverse().map(entry => this.#ledger.times.correctEntry(entry))
  }

  /** Describes what a log entry did to the product's stock, price or availability. Null if the entry changed none of these. */
  protected toStockChange(entry: LogEntry, { name, createdAtIndex }: StoredProduct): StockChange | null {
    switch (entry.type) {
      case 'buy':
        return { what: 'sold', order: entry.number, change: -entry.quantity }
      case 'sell':
        return { what: 'returned', order: entry.number, change: entry.quantity }
      case 'stock': {
        const reason = entry.reason === undefined ? {} : { reason: entry.reason }
        return { what: entry.counted === undefined ? 'stocked' : 'counted', ...reason, change: entry.quantity }
      }
      case 'withdrawn':
        return { what: 'off sale', change: 0 }
      case 'product': {
        const { index, price, quantity = 0 } = entry
        if (index === createdAtIndex) return { what: 'stocked', change: quantity, price }
        if (this.#ledger.reactivationFlags.at(index) === 1) return { what: 'on sale', change: 0, price }
        return this.#ledger.priceChangeFlags.at(index) === 1 ? { what: 'price', change: 0, price } : null
      }
      case 'order':
        return changeByOrder(entry, name)
      default:
        return null
    }
  }
}

function changeByOrder(entry: OrderLogEvent, name: string): StockChange | null {
  const { number, state, lines, change } = entry
  const line = lines.find(line => line.name === name)
  if (line === undefined) return null

  const stockChange = (what: ProductChange['what']) => ({ what, order: number, change: line.stock })
  if (isSaleEvent(entry)) return stockChange('sold')

  // An expiry is logged without a `change` field, because no client asked for it.
  if (state === 'expired' && change === undefined) return stockChange('expired')
  if (change?.state === 'cancelled') return stockChange('cancelled')
  if (line.stock === 0) return null

  return stockChange(state === 'held' ? 'held' : 'returned')
}

function whenAndWho(entry: LogEntry): Pick<ProductChange, 'at' | 'by'> {
  const { at = 0, key = '' } = entry as { at?: number; key?: string }
  const { by } = parseScopedKey(key)
  return { at: at === 0 ? null : new Date(at).toISOString(), ...(by !== undefined && { by }) }
}
