import type { Extra, Order, OrderChange, OrderData, OrderLine, OrderState } from './api.ts'

/**
 * One entry of the shop's log, stored as a line of JSON in `log.jsonl`. The log format has a version, and each version adds to
 * the one before. Version 1 has these entry types:
 * - `noop`: the first entry of a new leader
 * - `product`: a new product with its price and its stock (`quantity`, or 0), or a new price of an existing product
 * - `stock`: `quantity` units were added to the stock.
 * - `buy`, `sell`: an accepted order of one product
 * - `seeded`: all of the shop's initial products have been created.
 *
 * Version 2 adds timestamps (`at`, in ms since 1970), a `reason` and a negative `quantity` in `stock`, and these types:
 * - `order`: a new order of several products, or any change of an order
 * - `withdrawn`: the product is off sale until its next `product` entry.
 *
 * Version 3 allows long product names, and edits to an order's `data` and reserved quantities. It also adds:
 * - the fields `perCustomer`, `title` and `sku` in `product`, where null removes the value
 * - the fields `reference`, `customer`, `data`, `dataAt` and `paid` in `order`, and `counted` in `stock`
 * - `restored`: the shop was restored from a backup. Order numbers continue above `lastOrder`. Event ids continue at `position`.
 *   If `since` is set, orders that were finished before that day were dropped.
 *
 * Version 4 adds the fields `extras`, `refunded`, `packed` and `toPack` in `order`, and lets a payment also edit the order.
 *
 * Version 5 lets the time zone change, and adds the type `clock`, which corrects timestamps from a clock that ran ahead.
 *
 * An entry of the type `format` marks where a new version begins.
 */
export type LogEntry = { index: number; term: number } & Fact
export type Fact =
  | { type: 'noop' }
  | { type: 'seeded'; key: string }
  | ProductFact
  | { type: 'stock'; name: string; quantity: number; counted?: number; reason?: string; at?: number; key: string }
  | { type: 'buy' | 'sell'; number: number; name: string; quantity: number; price: number; at?: number; key: string }
  | FormatFact
  | { type: 'clock'; at: number; key: string }
  | { type: 'withdrawn'; name: string; at?: number; key: string }
  | { type: 'restored'; lastOrder: number; position: number; since?: string; key: string }
  | OrderFact

/** A log entry that upgrades the log format, or changes the time zone at the time `since` (idempotency key: `chosenBy`). */
interface FormatFact {
  type: 'format'
  version: number
  zone?: string
  release?: string
  key: string | number | null
  since?: number
  chosenBy?: string
}

/** Sets the price and other members of a product. Missing members do not change. An existing product keeps its stock. */
export interface ProductFact {
  type: 'product'
  name: string
  price: number
  quantity?: number
  title?: string | null
  perCustomer?: number | null
  sku?: string
  at?: number
  key: string
}

/** A log entry with the full state of an order after a change. Times are in ms since 1970; 0 means none. */
export interface OrderFact {
  type: 'order'
  number: number
  state: OrderState
  /** When the reservation of the units ends, or when it ended. */
  until: number
  at: number
  /** How many units this entry adds to the shop's totals of held, expired and returned units. */
  held: number
  expired: number
  returned: number
  key: string
  /** `stock` is how many units this entry adds to the stock of the product. */
  lines: readonly (OrderLine & { stock: number })[]
  created: number
  /** The idempotency key of the command that created the order. Missing if it is the same as `key`. */
  orderKey?: string
  /** `buy` or `sell` if the order was placed for a single product; otherwise missing. */
  plain?: Order['type']
  /** The index of the previous log entry about this order; missing if the order is new. */
  before?: number
  /** What the client requested: for a new order, how many seconds to reserve the units (`hold`); otherwise a `change`. */
  hold?: number
  change?: OrderChange
  /** The shop owner's own order number and customer number, by which the order can be found. */
  reference?: string
  customer?: string
  /** Texts stored with the order. Early releases wrote `dataAt` instead, the index of an earlier entry that has the texts. */
  data?: OrderData
  dataAt?: number
  extras?: readonly Extra[]
  refunded?: number
  /** Whether the order is packed for shipping; missing if the shop does not track packing. */
  packed?: boolean
  /** For each order line: the change in the number of units that are paid but not packed yet. */
  toPack?: readonly number[]
  /** When the order was paid. Missing before the payment, and in the log entry of the payment itself, whose `at` has the time. */
  paid?: number
  /** For each order line: how many units were returned with this entry, but not put back into the stock. */
  broken?: readonly number[]
}

/**
 * Extra fields for the log entry that starts each format. `release` is the first release (a git commit) that can read it.
 * Old releases ignore the format version, so `key` is invalid on purpose: it makes them fail rather than misread the log.
 */
const formatMarks: Readonly<Record<number, Pick<FormatFact, 'release' | 'key'>>> = {
  4: { release: '7007e95', key: 4 },
  /** Release 7007e95 cannot read version 5. A `key` of null makes it fail with an error, so that it does not misread the log. */
  5: { release: '1bbf48c9', key: null },
}

/** Builds the log entry that upgrades the log to format `version`. Versions 3 and later also store the shop's time zone. */
export function formatFact(version: number, shop: { readonly zone: string }): FormatFact {
  return { type: 'format', version, zone: version < 3 ? undefined : shop.zone, key: `format ${version}`, ...formatMarks[version] }
}

/** The idempotency key of the command that made the entry; '' if the leader wrote the entry by itself. */
export function keyIn(fact: Fact): string {
  return fact.type === 'noop' || fact.type === 'format' ? '' : fact.key
}

/** The oldest log format version that can store this entry. The timestamp of a `buy` or `sell` entry is not considered. */
export function formatOf(fact: Fact): number {
  switch (fact.type) {
    case 'order':
      return isOfFormat4(fact) ? 4 : isOfFormat3(fact) ? 3 : 2
    case 'product':
      return isPlainProduct(fact) ? 1 : 3
    case 'withdrawn':
      return 2
    case 'stock':
      if (fact.counted !== undefined) return 3
      return fact.quantity < 0 || fact.reason !== undefined ? 2 : 1
    case 'restored':
      return 3
    case 'format':
      return fact.version
    case 'clock':
      return 5
    default:
      return 1
  }
}

const shortName = /^[^/]{1,64}$/u

function isPlainProduct({ name, title, perCustomer, sku }: ProductFact): boolean {
  return shortName.test(name) && title === undefined && perCustomer === undefined && sku === undefined
}

function isOfFormat3({ reference, customer, data, dataAt, paid, change }: OrderFact): boolean {
  const carries = reference !== undefined || customer !== undefined || data !== undefined || dataAt !== undefined
  const isNewChange = change?.data !== undefined || change?.lines?.some(({ quantity }) => quantity !== undefined)
  return carries || paid !== undefined || isNewChange === true
}

function isOfFormat4({ extras, refunded, packed, change = {} }: OrderFact): boolean {
  const told = [extras, refunded, packed, change.extras, change.refunded, change.packed]
  const isNew = told.some(each => each !== undefined)
  return isNew || (change.state !== undefined && (change.lines ?? change.data) !== undefined)
}

/** True for the entry with which an order first becomes paid. Reports of sales count each order at this one entry. */
export function isSale({ state, before, change, paid }: OrderFact): boolean {
  return state === 'placed' && (before === undefined || (change?.state === 'placed' && paid === undefined))
}

export function isToPack({ state, packed }: { state: OrderState; packed?: boolean | undefined }): boolean {
  return state === 'placed' && packed === false
}

/** Whether an order is or was paid. An order of a single product was paid at once, even if an old release stored no time. */
export function wasPaid({ state, paid, plain }: Pick<LoggedOrder, 'state' | 'paid' | 'plain'>): boolean {
  return state === 'placed' || (state === 'cancelled' && (paid !== 0 || plain !== undefined))
}

/** An order, without the members that only describe its last change. */
export interface OrderRecord {
  number: number
  state: OrderState
  until: number
  created: number
  key: string
  lines: readonly OrderLine[]
  plain?: Order['type']
  reference?: string
  customer?: string
  extras?: readonly Extra[]
  refunded?: number
  packed?: boolean
}

/** An order with the time and the index of its last entry. Times are in ms since 1970; 0 means no time. */
export interface LoggedOrder extends OrderRecord {
  index: number
  updated: number
  /** When the order was paid. May be missing in logs of old releases, which did not repeat this time in later entries. */
  paid?: number
  data?: OrderData
  /** The index of the entry with the order's `data`, if the last entry does not have it. */
  dataAt?: number
}

export function loggedOrderOf(entry: LogEntry): LoggedOrder | null {
  const record = orderRecordOf(entry)
  if (record === null) return null
  const { index } = entry
  if (entry.type !== 'order') return { ...record, index, updated: record.created, paid: record.created }
  const { at, data, dataAt } = entry
  return { ...record, index, updated: at, paid: paidBy(entry), data, dataAt }
}

/** The `ETag` of an order: its last log index and time. The index alone could be reused after a restore from a backup. */
export function versionOf({ index, updated }: Pick<LoggedOrder, 'index' | 'updated'>): string {
  return `"${index}-${updated.toString(36)}"`
}

function paidBy(fact: OrderFact): number | undefined {
  if (fact.paid !== undefined) return fact.paid
  if (fact.state === 'held' || fact.state === 'expired') return 0
  return isSale(fact) ? fact.at : undefined
}

/** The whole order in an entry; null if the entry is not about an order. */
export function orderRecordOf(fact: Fact): OrderRecord | null {
  if (fact.type === 'order') {
    const { number, state, until, created, key, orderKey = key, plain, reference, customer } = fact
    const { extras, refunded, packed } = fact
    // Skips order lines with quantity 0. The log has such a line only to record that a removed product went back into stock.
    const lines = fact.lines.flatMap(({ name, quantity, price, returned }) =>
      quantity === 0 ? [] : { name, quantity, price, returned },
    )
    const marks = { reference, customer }
    return { number, state, until, created, key: orderKey, lines, plain, ...marks, extras, refunded, packed }
  }
  if (fact.type !== 'buy' && fact.type !== 'sell') return null
  const { number, name, type, quantity, price, key, at = 0 } = fact
  const lines = [{ name, quantity, price, returned: 0 }]
  return { number, state: 'placed', until: 0, created: at, key, lines, plain: type }
}

/** By how many units a log entry changes the reserved stock of one product in an order. Negative if the reservation shrinks. */
export function heldChangeOf(
  { state, held }: Pick<OrderFact, 'state' | 'held'>,
  line: { quantity: number; stock: number },
): number {
  if (state === 'held') return -line.stock
  if (held >= 0) return 0
  // The reservation ends. A customer may pay for another quantity than was reserved; `line.stock` is reserved minus paid.
  return state === 'placed' ? -line.quantity - line.stock : -line.quantity
}

/** What an entry adds to the stock of existing products. A `product` entry that makes a new product is not included. */
export function stockChangesOf(fact: Fact): readonly { name: string; stock: number }[] {
  switch (fact.type) {
    case 'buy':
      return [{ name: fact.name, stock: -fact.quantity }]
    case 'sell':
    case 'stock':
      return [{ name: fact.name, stock: fact.quantity }]
    case 'order':
      return fact.lines
    default:
      return []
  }
}
