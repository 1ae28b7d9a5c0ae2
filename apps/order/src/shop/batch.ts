import {
  type Accepted,
  BazaarError,
  encodeFact,
  type Fact,
  formatFact,
  formatOf,
  type LoggedOrder,
  loggedOrderOf,
  logLineBytesMax,
  type OrderFact,
  type PlainOrder,
  type Zone,
  zoneName,
} from '@bazaar/contract'
import { BatchCustomers } from './customer-limits.ts'
import type { Ledger } from './ledger.ts'
import { productOf, type Stocked } from './stock-table.ts'

/** The most bytes of a log entry's content. The rest of the line is for the index, the term and the checksum. */
const factLengthMax = logLineBytesMax - 100
const upgrading =
  'this shop is being upgraded, or a replica is down: this request needs a newer log format, which every replica must agree to once'

type CommandAnswer = Omit<Accepted, 'index'>

/**
 * The decision on a command:
 * - `accept`: append `fact` to the log, and answer with `result`. If `fact` needs a newer log format, append `begins` first.
 * - `join`: an earlier command of this batch has the same idempotency key. Decide again after the batch is committed.
 * - `confirm`, `refuse`: answer with success or an error once the batch is committed, without writing a log entry.
 */
export type Ruling =
  | Acceptance
  | { type: 'join' }
  | { type: 'confirm'; result: Accepted }
  | { type: 'refuse'; refusal: BazaarError }

type Acceptance = { type: 'accept'; begins: string | null; fact: string; result: Accepted }

/**
 * The shop's state during a batch of commands: the applied log plus the commands accepted so far. Call `accept` before
 * `setProduct` and `setOrder`, because `accept` may still refuse the command.
 */
export class Batch {
  readonly ledger: Ledger
  /** The timestamp of all commands in the batch, in ms since 1970. */
  readonly now: number
  readonly #formats: Formats
  readonly #products = new Map<string, Readonly<Stocked>>()
  readonly #orders = new Map<number, LoggedOrder>()
  readonly customers: BatchCustomers
  /** The version of the log format, including an upgrade that this batch has accepted. */
  format: number
  /** The number of products, including those off sale. */
  productCount: number
  #lastOrder: number
  #lastIndex: number

  constructor(ledger: Ledger, now: number, formats: Formats) {
    this.ledger = ledger
    this.now = now
    this.#formats = formats
    this.customers = new BatchCustomers(ledger.limits)
    this.format = ledger.format
    this.productCount = ledger.stock.size
    this.#lastOrder = ledger.lastOrder
    this.#lastIndex = ledger.appliedIndex
  }

  /** The timestamp for a log entry about a product. Undefined in the oldest log format (1), whose entries have no timestamps. */
  timeOf(fact: Fact): number | undefined {
    return Math.max(this.format, formatOf(fact)) >= 2 ? this.now : undefined
  }

  get zone(): Zone {
    return this.ledger.times.zone ?? this.#formats.zone
  }

  get nextOrder(): number {
    return this.#lastOrder + 1
  }

  /** Turns a product's name, as a client typed it, into the name under which the product is stored. */
  readonly nameOf = (typed: string): string => (this.#products.has(typed) ? typed : this.ledger.stock.nameOf(typed))

  /** Like `nameOf`, but also finds a product by its title, because older clients order by title. */
  readonly orderedName = (typed: string): string => {
    const name = this.nameOf(typed)
    return this.#products.has(name) ? name : this.ledger.stock.orderedName(typed)
  }

  product(name: string): Readonly<Stocked> | null {
    return this.#products.get(name) ?? this.ledger.product(name)
  }

  onSale(name: string): Readonly<Stocked> {
    const stocked = this.product(name)
    if (stocked !== null && !stocked.isOffSale) return stocked
    throw new BazaarError('PRODUCT_NOT_FOUND', `there is no product named ${JSON.stringify(name)}`)
  }

  setProduct(name: string, stocked: Readonly<Stocked>): void {
    this.#products.set(name, stocked)
  }

  order(number: number): LoggedOrder | null {
    return this.#orders.get(number) ?? this.ledger.record(number)
  }

  setOrder(fact: OrderFact, before: LoggedOrder | null): LoggedOrder {
    const after = loggedOrderOf({ index: this.#lastIndex, term: 0, ...fact }) as LoggedOrder
    const order = { ...after, data: after.data ?? before?.data, paid: after.paid ?? before?.paid }
    this.#orders.set(fact.number, order)
    return order
  }

  /**
   * Adds a change (`fact`) to this batch as the next log entry. Throws BazaarError UPGRADING if some replica cannot read the
   * entry's format yet, and INVALID if the entry has more than `lengthMax` bytes.
   */
  accept(fact: Fact, answer: CommandAnswer, lengthMax = factLengthMax): Acceptance {
    const text = encodeFact(fact)
    if (text.length > lengthMax) {
      const rule = `names and texts must take at most ${lengthMax} bytes in the log`
      throw new BazaarError('INVALID', `${rule}, got ${text.length}: order fewer products at a time`)
    }

    const begins = this.#begin(formatOf(fact))
    this.#lastIndex++
    if ('number' in fact && fact.number > this.#lastOrder) this.#lastOrder = fact.number
    return { type: 'accept', begins, fact: text, result: { index: this.#lastIndex, ...answer } }
  }

  /** Returns the entry that upgrades the log to this format version; null if no upgrade is needed. */
  #begin(version: number): string | null {
    if (version <= this.format) return null
    if (!this.#formats.mayBegin(version)) throw new BazaarError('UPGRADING', upgrading)
    this.format = version
    this.#lastIndex++

    return encodeFact(formatFact(version, { zone: zoneName(this.zone) }))
  }

  /** @throws BazaarError UPGRADING if some replica cannot read this format yet */
  beginFormat(version: number): Ruling {
    const fact = this.#begin(version)
    if (fact === null) return this.confirm()
    return { type: 'accept', begins: null, fact, result: { index: this.#lastIndex } }
  }

  /**
   * Writes a harmless entry that older releases cannot parse, so that they refuse to open this log. Without that entry they
   * would ignore the log's format version, and drop the data that they do not know.
   */
  fence(): Ruling {
    const { isFenced, format, positions } = this.ledger
    if (isFenced || this.format !== format) return this.confirm()

    const position = positions.of(this.#lastIndex + 1)
    // Pick an entry that makes older releases fail: those before format 3 do not know the type `restored`, and later ones
    // cannot read the entry that `formatFact` builds for a newer format.
    const skipsNothing: Fact = { type: 'restored', lastOrder: this.#lastOrder, position, key: '' }
    return this.accept(format === 3 ? skipsNothing : formatFact(format, { zone: zoneName(this.zone) }), {})
  }

  confirmOrder(number: number): Ruling {
    const order = (this.#orders.get(number) ?? this.ledger.order(number)) as PlainOrder | LoggedOrder
    return this.confirm('state' in order ? { record: order } : { order })
  }

  confirmProduct(name: string): Ruling {
    const stocked = this.product(name) as Stocked
    const product = productOf(name, stocked)
    return this.confirm(stocked.isOffSale ? { gone: product } : { product })
  }

  confirm(answer: CommandAnswer = {}): Ruling {
    return { type: 'confirm', result: { index: this.#lastIndex, ...answer } }
  }
}

/** What the leader must know before it upgrades the log's format. */
export interface Formats {
  /** True if the log may switch to this format: every replica can read it, and a rollback to an older release is ruled out. */
  readonly mayBegin: (version: number) => boolean
  /** The default time zone for a log that has none. This is a lazy getter, because Node loads 17 MB of time zone data for it. */
  readonly zone: string
}

export const noNewFormat: Formats = { mayBegin: () => false, zone: 'UTC' }
