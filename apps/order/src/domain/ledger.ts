import assert from 'node:assert/strict'
import {
  decodeLogLine,
  getEventKey,
  getReservedDelta,
  getStockChanges,
  type LineCursor,
  type LogEntry,
  type LoggedOrder,
  type LogTail,
  PositionMap,
  type Product,
} from '@bazaar/contract'
import { BitPackedColumn } from '../columns.ts'
import { assertSupportedLogFormat } from '../log/replicated-log.ts'
import { defaultKeyRetentionLimits, IdempotencyKeyIndex, type KeyRetentionLimits } from './idempotency-key-index.ts'
import { OrderStore } from './order-store.ts'
import { ProductBloomIndex } from './product-bloom-index.ts'
import { PurchaseLimits } from './purchase-limits.ts'
import { applyProductEvent, StockTable, type StoredProduct, toPublicProduct } from './stock-table.ts'

/** The shop's state, built from the committed log: products, orders and idempotency keys. Only `apply` changes it. */
export class Ledger extends OrderStore {
  readonly #keys: IdempotencyKeyIndex
  readonly stock = new StockTable()
  readonly positions = new PositionMap()
  readonly bloomIndex = new ProductBloomIndex()
  readonly purchaseLimits = new PurchaseLimits()
  /** One bit per log entry: 1 if it changed a product's price. Needed because an entry does not contain the previous price. */
  readonly priceChangeFlags = new BitPackedColumn(1)
  /** One bit per log index: 1 if that entry put a product back on sale. */
  readonly reactivationFlags = new BitPackedColumn(1)
  appliedIndex = 0
  isSeeded = false
  format = 1
  /** False while an older release could still open this log and misread its newer format. `Batch.fence` puts an end to that. */
  isFenced = true

  constructor(
    lineAt: (index: number) => Buffer,
    seed: number,
    keyLimits: KeyRetentionLimits = defaultKeyRetentionLimits,
  ) {
    super(lineAt, seed)
    this.#keys = new IdempotencyKeyIndex(keyLimits, seed)
  }

  get end(): LogTail {
    return {
      lastOrder: this.lastOrderNumber,
      position: this.positions.toPosition(this.appliedIndex),
      format: this.format,
    }
  }

  /** Applies the next committed entry, which is the cursor's current line. */
  apply(line: LineCursor): void {
    this.#applyEntry(decodeLogLine(line.text))
    this.bloomIndex.recordTimestamp(this.appliedIndex, this.times.latest)
  }

  #applyEntry(entry: LogEntry): void {
    if (entry.index !== this.appliedIndex + 1) {
      assert.fail(`entries are applied in order, each once: ${entry.index} after ${this.appliedIndex}`)
    }

    this.appliedIndex = entry.index
    this.times.apply(entry)
    const key = getEventKey(entry)
    if (key !== '') this.#keys.add(entry.index, 'at' in entry ? (entry.at ?? 0) : 0, key)

    switch (entry.type) {
      case 'noop':
        return
      case 'seeded':
        this.isSeeded = true
        return
      case 'format':
        assertSupportedLogFormat(entry)
        this.isFenced = entry.version < 3 || typeof entry.key !== 'string'
        this.format = entry.version
        return
      case 'clock':
        this.#keys.clampTimestamps(entry.at)
        this.bloomIndex.clampTimestamps(entry.at)
        this.applyClockCorrection(entry)
        return
      case 'restored':
        this.isFenced ||= this.format === 3
        this.skipTo(entry.lastOrder)
        this.positions.addJump(entry)
        return
      case 'product':
        this.#applyProduct(entry)
        return
      case 'withdrawn':
        this.#touch(entry.name).isInactive = true
        this.stock.titles.invalidate()
        return
      case 'order':
        for (const line of entry.lines) this.#touch(line.name).held += getReservedDelta(entry, line)
        this.purchaseLimits.recordOrder(entry)
    }

    for (const { name, stock } of getStockChanges(entry)) {
      const product = this.#touch(name)
      product.quantity += stock
      if (product.quantity < 0) assert.fail(`stock fell below 0 at index ${entry.index}`)
    }

    if (entry.type !== 'stock') this.applyOrder(entry)
  }

  #applyProduct(entry: LogEntry & { type: 'product' }): void {
    const { name, perCustomer } = entry
    if (perCustomer !== undefined) this.purchaseLimits.setLimit(name, perCustomer, this.lastOrderNumber + 1)
    const known = this.stock.get(name)
    if (known === undefined) this.stock.add(name, applyProductEvent(null, entry), entry.index)
    this.#touch(name)
    if (known === undefined) return

    if (known.isInactive) this.reactivationFlags.set(entry.index, 1)
    else if (known.price !== entry.price) this.priceChangeFlags.set(entry.index, 1)

    if (known.isInactive || entry.title !== undefined) this.stock.titles.invalidate()
    Object.assign(known, applyProductEvent(known, entry))
  }

  /** Returns the product. Also adds the current log entry to the index that is used to search the product's history. */
  #touch(name: string): StoredProduct {
    const product = this.stock.get(name) ?? assert.fail(`an entry for ${name}, which is not a product`)
    this.bloomIndex.add(this.appliedIndex, product.nameHash)
    return product
  }

  product(name: string): Readonly<StoredProduct> | null {
    return this.stock.get(name) ?? null
  }

  listActiveProducts(): Product[] {
    const onSale = [...this.stock.values()].filter(product => !product.isInactive)
    return onSale.map(product => toPublicProduct(product.name, product))
  }

  /** The committed log entry with this idempotency key, or null. */
  findEntryByKey(key: string): Exclude<LogEntry, { type: 'noop' }> | null {
    return this.#keys.find(key, index => {
      const entry = this.readEntry(index)
      return entry.type !== 'noop' && entry.key === key ? entry : null
    })
  }

  /** The current state of the order that was created with this idempotency key, or null. */
  findOrderByKey(key: string): LoggedOrder | null {
    const entry = this.findEntryByKey(key)
    if (entry === null || !('number' in entry) || ('change' in entry && entry.change !== undefined)) return null
    return this.record(entry.number)
  }
}
