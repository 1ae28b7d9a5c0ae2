import {
  BazaarError,
  type CommandSuccess,
  createFormatEvent,
  encodeLogEvent,
  getMinFormatVersion,
  getTimeZoneName,
  type LogEvent,
  type LoggedOrder,
  maxLogLineBytes,
  type OrderLogEvent,
  type ShopTimeZone,
  type SimpleOrder,
  toLoggedOrder,
} from '@bazaar/contract'
import type { Ledger } from './ledger.ts'
import { BatchPurchaseLimits } from './purchase-limits.ts'
import { type InventoryItem, toPublicProduct } from './stock-table.ts'

/** The most bytes of a log entry's content. The rest of the line is for the index, the term and the checksum. */
const factLengthMax = maxLogLineBytes - 100
const upgrading =
  'this shop is being upgraded, or a replica is down: this request needs a newer log format, which every replica must agree to once'

type CommandAnswer = Omit<CommandSuccess, 'index'>

/**
 * The decision on a command:
 * - `accept`: append `fact` to the log, and answer with `result`. If `fact` needs a newer log format, append `begins` first.
 * - `join`: an earlier command of this batch has the same idempotency key. Decide again after the batch is committed.
 * - `confirm`, `refuse`: answer with success or an error once the batch is committed, without writing a log entry.
 */
export type Decision =
  | Acceptance
  | { type: 'join' }
  | { type: 'confirm'; result: CommandSuccess }
  | { type: 'refuse'; error: BazaarError }

type Acceptance = { type: 'accept'; formatUpgrade: string | null; payload: string; result: CommandSuccess }

/**
 * The shop's state during a batch of commands: the applied log plus the commands accepted so far. Call `accept` before
 * `setProduct` and `setOrder`, because `accept` may still refuse the command.
 */
export class Batch {
  readonly ledger: Ledger
  /** The timestamp of all commands in the batch, in ms since 1970. */
  readonly now: number
  readonly #formats: LogFormatPolicy
  readonly #products = new Map<string, Readonly<InventoryItem>>()
  readonly #orders = new Map<number, LoggedOrder>()
  readonly purchaseLimits: BatchPurchaseLimits
  /** The version of the log format, including an upgrade that this batch has accepted. */
  format: number
  /** The number of products, including those off sale. */
  productCount: number
  #lastOrder: number
  #lastIndex: number

  constructor(ledger: Ledger, now: number, formats: LogFormatPolicy) {
    this.ledger = ledger
    this.now = now
    this.#formats = formats
    this.purchaseLimits = new BatchPurchaseLimits(ledger.purchaseLimits)
    this.format = ledger.format
    this.productCount = ledger.stock.size
    this.#lastOrder = ledger.lastOrderNumber
    this.#lastIndex = ledger.appliedIndex
  }

  /** The timestamp for a log entry about a product. Undefined in the oldest log format (1), whose entries have no timestamps. */
  getTimestamp(fact: LogEvent): number | undefined {
    return Math.max(this.format, getMinFormatVersion(fact)) >= 2 ? this.now : undefined
  }

  get zone(): ShopTimeZone {
    return this.ledger.times.zone ?? this.#formats.zone
  }

  get nextOrderNumber(): number {
    return this.#lastOrder + 1
  }

  /** Turns a product's name, as a client typed it, into the name under which the product is stored. */
  readonly resolveName = (typed: string): string =>
    this.#products.has(typed) ? typed : this.ledger.stock.resolveName(typed)

  /** Like `nameOf`, but also finds a product by its title, because older clients order by title. */
  readonly resolveNameOrTitle = (typed: string): string => {
    const name = this.resolveName(typed)
    return this.#products.has(name) ? name : this.ledger.stock.resolveNameOrTitle(typed)
  }

  product(name: string): Readonly<InventoryItem> | null {
    return this.#products.get(name) ?? this.ledger.product(name)
  }

  requireActiveProduct(name: string): Readonly<InventoryItem> {
    const stocked = this.product(name)
    if (stocked !== null && !stocked.isInactive) return stocked
    throw new BazaarError('PRODUCT_NOT_FOUND', `there is no product named ${JSON.stringify(name)}`)
  }

  setProduct(name: string, stocked: Readonly<InventoryItem>): void {
    this.#products.set(name, stocked)
  }

  order(number: number): LoggedOrder | null {
    return this.#orders.get(number) ?? this.ledger.record(number)
  }

  setOrder(fact: OrderLogEvent, before: LoggedOrder | null): LoggedOrder {
    const after = toLoggedOrder({ index: this.#lastIndex, term: 0, ...fact }) as LoggedOrder
    const order = { ...after, data: after.data ?? before?.data, paid: after.paid ?? before?.paid }
    this.#orders.set(fact.number, order)
    return order
  }

  /**
   * Adds a change (`fact`) to this batch as the next log entry. Throws BazaarError UPGRADING if some replica cannot read the
   * entry's format yet, and INVALID if the entry has more than `lengthMax` bytes.
   */
  accept(fact: LogEvent, answer: CommandAnswer, lengthMax = factLengthMax): Acceptance {
    const text = encodeLogEvent(fact)
    if (text.length > lengthMax) {
      const rule = `names and texts must take at most ${lengthMax} bytes in the log`
      throw new BazaarError('INVALID', `${rule}, got ${text.length}: order fewer products at a time`)
    }

    const begins = this.#begin(getMinFormatVersion(fact))
    this.#lastIndex++
    if ('number' in fact && fact.number > this.#lastOrder) this.#lastOrder = fact.number
    return { type: 'accept', formatUpgrade: begins, payload: text, result: { index: this.#lastIndex, ...answer } }
  }

  /** Returns the entry that upgrades the log to this format version; null if no upgrade is needed. */
  #begin(version: number): string | null {
    if (version <= this.format) return null
    if (!this.#formats.canUpgradeTo(version)) throw new BazaarError('UPGRADING', upgrading)
    this.format = version
    this.#lastIndex++

    return encodeLogEvent(createFormatEvent(version, { zone: getTimeZoneName(this.zone) }))
  }

  /** @throws BazaarError UPGRADING if some replica cannot read this format yet */
  upgradeFormat(version: number): Decision {
    const fact = this.#begin(version)
    if (fact === null) return this.confirm()
    return { type: 'accept', formatUpgrade: null, payload: fact, result: { index: this.#lastIndex } }
  }

  /**
   * Writes a harmless entry that older releases cannot parse, so that they refuse to open this log. Without that entry they
   * would ignore the log's format version, and drop the data that they do not know.
   */
  fence(): Decision {
    const { isFenced, format, positions } = this.ledger
    if (isFenced || this.format !== format) return this.confirm()

    const position = positions.toPosition(this.#lastIndex + 1)
    // Pick an entry that makes older releases fail: those before format 3 do not know the type `restored`, and later ones
    // cannot read the entry that `formatFact` builds for a newer format.
    const skipsNothing: LogEvent = { type: 'restored', lastOrder: this.#lastOrder, position, key: '' }
    return this.accept(
      format === 3 ? skipsNothing : createFormatEvent(format, { zone: getTimeZoneName(this.zone) }),
      {},
    )
  }

  confirmOrder(number: number): Decision {
    const order = (this.#orders.get(number) ?? this.ledger.order(number)) as SimpleOrder | LoggedOrder
    return this.confirm('state' in order ? { record: order } : { order })
  }

  confirmProduct(name: string): Decision {
    const stocked = this.product(name) as InventoryItem
    const product = toPublicProduct(name, stocked)
    return this.confirm(stocked.isInactive ? { gone: product } : { product })
  }

  confirm(answer: CommandAnswer = {}): Decision {
    return { type: 'confirm', result: { index: this.#lastIndex, ...answer } }
  }
}

/** What the leader must know before it upgrades the log's format. */
export interface LogFormatPolicy {
  /** True if the log may switch to this format: every replica can read it, and a rollback to an older release is ruled out. */
  readonly canUpgradeTo: (version: number) => boolean
  /** The default time zone for a log that has none. This is a lazy getter, because Node loads 17 MB of time zone data for it. */
  readonly zone: string
}

export const noUpgradePolicy: LogFormatPolicy = { canUpgradeTo: () => false, zone: 'UTC' }
