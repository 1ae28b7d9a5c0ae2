import { createReadStream } from 'node:fs'
import { createInterface } from 'node:readline'
import {
  calculateRefundDue,
  createFormatEvent,
  decodeLogLine,
  encodeLogEvent,
  encodeLogLine,
  getStockChanges,
  getSystemTimeZone,
  isAwaitingShipment,
  type LogEntry,
  type LogEvent,
  type OrderLogEvent,
  ShopTimeline,
  startOfDay,
  wasPaid,
} from '@bazaar/contract'
import { CommandLineError } from '../terminal/index.ts'

/** Orders younger than this stay in the log, because a client may still retry them with the same idempotency key. */
const keysMs = 24 * 60 * 60 * 1000
const linesTogether = 1000

/** Shortening the log drops finished orders, and also old entries of these types. */
const droppedTypes = new Set(['noop', 'stock', 'restored'])

/** Where the old part of the log ends: the last log index, order number, event id and time before the `--since` day. */
type OldPart = Record<'lastIndex' | 'lastOrder' | 'position' | 'at', number>

/**
 * Yields a backup's log without the orders that were finished before `day`. Entries from `day` on keep their event ids, so that
 * subscribers to the event stream can resume.
 */
export async function* archiveOrdersBefore(file: string, day: string): AsyncIterable<Buffer> {
  const times = new ShopTimeline()
  for await (const entry of entriesIn(file)) times.apply(entry)
  const start = startOfDay(day, times.zone ?? getSystemTimeZone())
  if (start > Date.now()) throw new CommandLineError(`--since must be today or earlier, got ${day}`)

  const { old, kept } = await oldPartOf(entriesIn(file, times), Math.min(start, Date.now() - keysMs))
  const log = new ShortLog(day, old)
  for await (const entry of entriesIn(file, times)) {
    const isLeftOut =
      entry.index <= old.lastIndex && ('number' in entry ? !kept.has(entry.number) : droppedTypes.has(entry.type))
    if (isLeftOut) log.leaveOut(entry)
    else log.keep(entry)

    if (entry.index === old.lastIndex) log.endOldPart(entry.term, times.zone === null)
    if (log.lines.length >= linesTogether) yield Buffer.from(log.lines.splice(0).join(''))
  }

  yield Buffer.from(log.lines.join(''))
}

async function* entriesIn(file: string, times?: ShopTimeline): AsyncIterable<LogEntry> {
  for await (const line of createInterface(createReadStream(file))) {
    if (line.startsWith('{"index":')) yield times?.correctEntry(decodeLogLine(line)) ?? decodeLogLine(line)
  }
}

/**
 * Finds the last log entry before the cut-off time `start`, and the older orders to keep because they are open or changed later.
 * Throws if a dropped order counts towards a per-customer purchase limit, because its customer could then buy too much.
 */
async function oldPartOf(
  entries: AsyncIterable<LogEntry>,
  start: number,
): Promise<{ old: OldPart; kept: Set<number> }> {
  const old = { lastIndex: 0, lastOrder: 0, position: 0, at: 0 }
  const kept = new Set<number>()

  /** By product: whether it has a per-customer limit now, and the orders that count towards that limit. */
  const limits = new Map<string, { isSet: boolean; orders: Set<number> }>()
  for await (const entry of entries) {
    const {
      at = old.at,
      number = 0,
      lastOrder = number,
      position = old.position + 1,
    } = entry as Partial<OldPart & OrderLogEvent>

    const isOld = entry.index === old.lastIndex + 1 && at < start
    if (isOld) {
      Object.assign(old, { lastIndex: entry.index, lastOrder: Math.max(old.lastOrder, lastOrder), position, at })
    }

    if (
      entry.type === 'product' &&
      entry.perCustomer !== undefined &&
      (entry.perCustomer !== null || limits.has(entry.name))
    ) {
      limits.set(entry.name, { orders: new Set(), ...limits.get(entry.name), isSet: entry.perCustomer !== null })
    }

    if (entry.type !== 'order' || number > old.lastOrder) continue

    if (!isOld || isOpen(entry)) kept.add(number)
    else kept.delete(number)

    for (const { name, stock, quantity, returned } of entry.customer === undefined ? [] : entry.lines) {
      const isGone = entry.state === 'expired' || entry.state === 'cancelled' || returned === quantity
      if (isGone) limits.get(name)?.orders.delete(number)
      else if (stock < 0) limits.get(name)?.orders.add(number)
    }
  }

  for (const [name, { isSet, orders }] of limits) {
    const number = isSet ? [...orders].find(number => !kept.has(number)) : undefined
    if (number === undefined) continue
    const advice = 'choose an earlier day, or remove the limit and make a new copy'
    throw new CommandLineError(`order ${number} counts for the limit for each customer of ${name}: ${advice}`)
  }

  return { old, kept }
}

const isOpen = (order: OrderLogEvent): boolean =>
  order.state === 'held' || isAwaitingShipment(order) || (wasPaid(order) && calculateRefundDue(order) > 0)

/** Builds a log without the old finished orders. Writes stock adjustments in their place, so that the stock stays right. */
class ShortLog {
  readonly lines: string[] = []
  readonly #day: string
  readonly #old: OldPart
  #index = 0
  #lastOrder = 0
  readonly #droppedStock = new Map<string, number>()
  readonly #newIndexByOldIndex = new Map<number, number>()
  #eventIdOffset = 0

  constructor(day: string, old: OldPart) {
    this.#day = day
    this.#old = old
  }

  leaveOut(entry: LogEntry): void {
    for (const { name, stock } of getStockChanges(entry)) {
      this.#droppedStock.set(name, (this.#droppedStock.get(name) ?? 0) + stock)
    }
  }

  keep({ index, term, crc: _, ...fact }: LogEntry & { crc?: string }): void {
    if (index <= this.#old.lastIndex && 'number' in fact) {
      for (const { name } of getStockChanges(fact)) this.#writeStock(term, name, fact.at)
      const lastOrder = fact.number - 1
      if (lastOrder > this.#lastOrder) {
        this.#add(term, { type: 'restored', lastOrder, position: this.#index + 1, key: '' })
      }

      this.#lastOrder = Math.max(this.#lastOrder, fact.number)
      this.#newIndexByOldIndex.set(index, this.#index + 1)
    }

    const moved = (to?: number) => to && (this.#newIndexByOldIndex.get(to) ?? to + this.#index + 1 - index)
    if (fact.type === 'order') Object.assign(fact, { before: moved(fact.before), dataAt: moved(fact.dataAt) })
    if (fact.type === 'restored') fact.position += this.#eventIdOffset
    this.#add(term, fact)
  }

  endOldPart(term: number, needsFormat3: boolean): void {
    const { lastOrder, position, at } = this.#old
    for (const name of this.#droppedStock.keys()) this.#writeStock(term, name, at)
    if (needsFormat3) this.#add(term, createFormatEvent(3, { zone: getSystemTimeZone() }))

    // The new log can have more entries than the original had up to here. Then shift the event ids, so that none repeats.
    this.#eventIdOffset = Math.max(0, this.#index + 1 - position)
    this.#add(term, {
      type: 'restored',
      lastOrder,
      position: position + this.#eventIdOffset,
      since: this.#day,
      key: '',
    })
  }

  #writeStock(term: number, name: string, at: number | undefined): void {
    const quantity = this.#droppedStock.get(name) ?? 0
    this.#droppedStock.delete(name)
    if (quantity !== 0) {
      this.#add(term, { type: 'stock', name, quantity, reason: `put away before ${this.#day}`, at, key: '' })
    }
  }

  #add(term: number, fact: LogEvent): void {
    this.lines.push(encodeLogLine(++this.#index, term, encodeLogEvent(fact)))
  }
}
