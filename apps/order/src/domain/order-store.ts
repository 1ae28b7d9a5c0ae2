import assert from 'node:assert/strict'
import {
  calculateRefundDue,
  decodeLogLine,
  isAwaitingShipment,
  type LogEntry,
  type LoggedOrder,
  type OrderHistoryEntry,
  type OrderLogEvent,
  type OrderState,
  parseScopedKey,
  ShopTimeline,
  type SimpleOrder,
  toLoggedOrder,
  wasPaid,
} from '@bazaar/contract'
import { BitPackedColumn, binarySearch, Uint32Column } from '../columns.ts'
import { OrderSearchIndex } from './order-search-index.ts'
import { ReservationQueue } from './reservation-queue.ts'

const states: readonly OrderState[] = ['held', 'placed', 'expired', 'cancelled']

/** A range of order numbers that was skipped after a restore from a backup: from `first` to just before `next`. */
interface Gap {
  readonly first: number
  readonly next: number
  /** How many order numbers are missing in this gap and all earlier gaps. */
  readonly missing: number
}

/**
 * All orders. Memory holds only a few bytes per order: the index of its last log entry, and the fields that lists filter by. The
 * rest is read from the log on demand.
 */
export class OrderStore {
  readonly #lineAt: (index: number) => Buffer
  /** For each order, the index of its last log entry. */
  readonly #indexes = new Uint32Column()
  /** For each order, when it was made, in seconds since 1970. */
  readonly #seconds = new Uint32Column()
  /** For each order, its state as an index into the array `states`. */
  readonly #states = new BitPackedColumn(2)
  readonly #isToPack = new BitPackedColumn(1)
  readonly #mayBeOwed = new BitPackedColumn(1)
  readonly #gaps: Gap[] = []
  readonly searchIndex: OrderSearchIndex
  readonly reservations = new ReservationQueue(number => this.getOrderState(number) === 'held')
  readonly times = new ShopTimeline()
  readonly ordersByState: Record<OrderState, number> = { held: 0, placed: 0, expired: 0, cancelled: 0 }
  /** Unit totals: reserved now, released by expired reservations, and returned by customers. */
  readonly units = { held: 0, expired: 0, returned: 0 }

  /** `lineAt` reads a committed log line into a buffer that its next call may overwrite. `seed` is a 32-bit hash seed. */
  constructor(lineAt: (index: number) => Buffer, seed: number) {
    this.#lineAt = lineAt
    this.searchIndex = new OrderSearchIndex(seed)
  }

  get orderCount(): number {
    return this.#indexes.length
  }

  /** The highest order number that was used or skipped. */
  get lastOrderNumber(): number {
    return this.orderCount + (this.#gaps.at(-1)?.missing ?? 0)
  }

  protected applyOrder(entry: LogEntry & ({ type: 'buy' | 'sell' } | OrderLogEvent)): void {
    const { number, index, at = 0 } = entry
    if (number > this.lastOrderNumber + 1)
      assert.fail(`order numbers have no gaps: ${number} after ${this.lastOrderNumber}`)
    const before = this.getOrderState(number)

    if (before === null) {
      this.#indexes.push(index)
      this.#seconds.push(Math.min(at / 1000, 2 ** 32 - 1))
    } else {
      this.ordersByState[before]--
    }

    const place = this.#placeOf(number)
    const state = entry.type === 'order' ? entry.state : 'placed'
    this.#indexes.set(place, index)
    this.#states.set(place, states.indexOf(state))
    this.ordersByState[state]++
    if (entry.type !== 'order') return

    if (before === null) this.searchIndex.addOrder(entry)
    else this.#mayBeOwed.set(place, Number(wasPaid(entry) && calculateRefundDue(entry) > 0))

    this.#isToPack.set(place, Number(isAwaitingShipment(entry)))
    if (state === 'held') this.reservations.add(number, entry.until)
    this.units.held += entry.held
    this.units.expired += entry.expired
    this.units.returned += entry.returned
  }

  /** Handles the clock being set back to `at`: fixes future-dated orders, and marks all reservations for a new expiry check. */
  protected applyClockCorrection({ index, at }: LogEntry & { type: 'clock' }): void {
    for (let place = 0; place < this.orderCount; place++) {
      const ms = 1000 * this.#seconds.at(place)
      if (ms > at) this.#seconds.set(place, this.times.correctTimestamp(index - 1, ms) / 1000)
    }

    this.reservations.markAllDue()
  }

  /** Skips all order numbers up to `last`. After a restore from a backup, these numbers may already have been given out. */
  protected skipTo(last: number): void {
    if (last > this.lastOrderNumber) {
      this.#gaps.push({ first: this.lastOrderNumber + 1, next: last + 1, missing: last - this.orderCount })
    }
  }

  /** Converts an order number into an index into the per-order arrays; -1 if there is no such order. */
  #placeOf(number: number): number {
    const gap = this.#gapBefore(({ first }) => first > number)
    return number < (gap?.next ?? 1) || number > this.lastOrderNumber ? -1 : number - 1 - (gap?.missing ?? 0)
  }

  #gapBefore(isLater: (gap: Gap) => boolean): Gap | undefined {
    const count = binarySearch(this.#gaps.length, at => isLater(this.#gaps[at] as Gap))
    return count === 0 ? undefined : this.#gaps[count - 1]
  }

  /** Reads a committed log entry, with later clock corrections applied to its times. */
  readEntry(index: number): LogEntry {
    return this.times.correctEntry(decodeLogLine(this.#lineAt(index).toString('latin1')))
  }

  #lastEntryOf(number: number): LogEntry | null {
    const place = this.#placeOf(number)
    return place < 0 ? null : this.readEntry(this.#indexes.at(place))
  }

  /** Returns the order: a short `PlainOrder` for an unchanged single-product order, or else the full record. */
  order(number: number): SimpleOrder | LoggedOrder | null {
    const entry = this.#lastEntryOf(number)
    if (entry?.type !== 'buy' && entry?.type !== 'sell') return this.record(number)
    const { name, type, quantity, price, at } = entry
    return { number, name, type, quantity, price, at }
  }

  /** Reads an order from its newest log entry, which has the whole order; null if there is no such order. */
  record(number: number): LoggedOrder | null {
    const entry = this.#lastEntryOf(number)
    if (entry === null) return null

    const order = toLoggedOrder(entry)
    assert(order?.number === number, `the line at index ${entry.index} is not order ${number}`)
    this.#completeOld(order, entry)
    if (order.state === 'held' && this.times.isBeforeCorrection(order.index)) this.#correctExpiry(order)

    return order
  }

  /**
   * Fills in the payment time and the client's custom `data` from the order's earlier log entries, because older releases did
   * not repeat these fields in every entry.
   */
  #completeOld(order: LoggedOrder, last: LogEntry): void {
    for (let entry = last; order.paid === undefined; order.paid = toLoggedOrder(entry)?.paid) {
      entry = this.readEntry((entry as OrderLogEvent).before as number)
    }
    if (order.dataAt !== undefined) order.data = toLoggedOrder(this.readEntry(order.dataAt))?.data
  }

  /** Recomputes the expiry time of a reservation that began while the shop's clock was wrong. */
  #correctExpiry(order: LoggedOrder): void {
    const asked = this.readHistory(order.number, Number.POSITIVE_INFINITY).find(
      ({ hold, change }) => hold ?? change?.hold,
    )
    if (asked !== undefined) order.until = asked.at + 1000 * (asked.hold ?? asked.change?.hold ?? 0)
  }

  /** The last `count` changes of an order, newest first. The list is empty if there is no such order. */
  readHistory(number: number, count: number): OrderHistoryEntry[] {
    const moments: OrderHistoryEntry[] = []
    for (let entry = this.#lastEntryOf(number); entry !== null && moments.length < count; ) {
      assert('number' in entry, `the line at index ${entry.index} is not about an order`)
      const { by } = parseScopedKey(entry.key)
      if (entry.type !== 'order') return [...moments, { index: entry.index, at: entry.at ?? 0, state: 'placed', by }]

      const { index, at, state, hold, change, before } = entry
      moments.push({ index, at, state, by, hold, change })
      entry = before === undefined ? null : this.readEntry(before)
    }

    return moments
  }

  getOrderState(number: number): OrderState | null {
    const place = this.#placeOf(number)
    return place < 0 ? null : (states[this.#states.at(place)] as OrderState)
  }

  /** When an existing order was made, in ms since 1970, rounded down to seconds; 0 if the log does not say it. */
  getCreatedAt(number: number): number {
    return 1000 * this.#seconds.at(this.#placeOf(number))
  }

  /** Whether the shop may owe a refund. Only "may", because old log formats do not record if a cancelled order had been paid. */
  mayOweRefund(number: number): boolean {
    return this.#mayBeOwed.at(this.#placeOf(number)) === 1
  }

  /** Yields the numbers above `after` of orders that wait to be packed, oldest first. Scans a bitmap, 32 orders at a time. */
  *listOrdersToShip(after: number): Iterable<number> {
    const { words } = this.#isToPack
    for (let word = 0; word < words.length; word++) {
      for (let bits = words.at(word); bits !== 0; bits &= bits - 1) {
        const place = 32 * word + 31 - Math.clz32(bits & -bits)
        const gap = this.#gapBefore(({ next, missing }) => next - 1 - missing > place)
        const number = place + 1 + (gap?.missing ?? 0)
        if (number > after) yield number
      }
    }
  }
}
