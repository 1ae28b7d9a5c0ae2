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
 * - the fields `reference`, `customer`, `data`, `dataAt` and `paid` in `order` (see `OrderFact`)
 * - the field `counted` in `stock`: the number of units found in a stocktake
 * - `restored`: the shop was restored from a backup. So that no id is used twice, order numbers resume after `lastOrder` and
 *   event ids resume at `position`. If the restore left out old orders, `since` is the cut-off date.
 *
 * Version 4 adds the fields `extras`, `refunded`, `packed` and `toPack` in `order`, and lets a payment also edit the order.
 *
 * Version 5 lets the time zone change, and adds the type `clock`, which corrects timestamps from a clock that ran ahead.
 *
 * An entry of the type `format` marks where a new version begins.
 */
export type LogEntry = { index: number; term: number } & LogEvent

export type LogEvent =
  | { type: 'noop' }
  | { type: 'seeded'; key: string }
  | ProductLogEvent
  | { type: 'stock'; name: string; quantity: number; counted?: number; reason?: string; at?: number; key: string }
  | { type: 'buy' | 'sell'; number: number; name: string; quantity: number; price: number; at?: number; key: string }
  | FormatLogEvent
  | { type: 'clock'; at: number; key: string }
  | { type: 'withdrawn'; name: string; at?: number; key: string }
  | { type: 'restored'; lastOrder: number; position: number; since?: string; key: string }
  | OrderLogEvent

/** A log entry that upgrades the log format, or sets the shop's time zone to `zone` from the time `since` on. */
interface FormatLogEvent {
  type: 'format'
  version: number
  zone?: string
  release?: string
  key: string | number | null
  since?: number
  /** The idempotency key of the request that changed the time zone. */
  chosenBy?: string
}

/** Creates or updates a product. Omitted fields keep their values. `quantity` is the initial stock, ignored in an update. */
export interface ProductLogEvent {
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
export interface OrderLogEvent {
  type: 'order'
  number: number
  state: OrderState
  /** When the reservation of the units ends, or when it ended. */
  until: number
  at: number
  /** What this entry adds to three shop-wide counters: units reserved, units whose reservation expired, and units returned. */
  held: number
  expired: number
  returned: number
  key: string
  /** `stock` is the change in the product's stock: -2 if this entry takes two units, 2 if it gives them back. */
  lines: readonly (OrderLine & { stock: number })[]
  created: number
  /** The idempotency key of the command that created the order. Omitted if it equals this entry's own `key`. */
  orderKey?: string
  /** Set only if the order began as a `buy` or `sell` log entry (one product, paid at once): the type of that entry. */
  plain?: Order['type']
  /** The index of the previous log entry about this order; missing if the order is new. */
  before?: number
  /** For a new order: how many seconds the client asked to reserve the units. */
  hold?: number
  change?: OrderChange
  /** The shop owner's own order number and customer number, by which the order can be found. */
  reference?: string
  customer?: string
  /** Custom key-value fields that the client attached to the order. */
  data?: OrderData
  /** Written by early releases instead of `data`: the index of the earlier log entry that holds `data`. */
  dataAt?: number
  extras?: readonly Extra[]
  refunded?: number
  /** Whether the order is packed for shipping; missing if the shop does not track packing. */
  packed?: boolean
  /** For each order line, the change in the number of units waiting to be packed: packing 2 units gives -2. */
  toPack?: readonly number[]
  /** When the order was paid. Set only in entries after the payment; the payment's own entry has the time in `at`. */
  paid?: number
  /** For each order line: how many units were returned with this entry, but not put back into the stock. */
  broken?: readonly number[]
}

/**
 * Fields that stop old releases from misreading a log in a newer format. Old releases do not check the format version,
 * so `key` has the wrong type on purpose, which makes them fail. `release` is the first git commit that reads the format.
 */
const formatMarks: Readonly<Record<number, Pick<FormatLogEvent, 'release' | 'key'>>> = {
  4: { release: '7007e95', key: 4 },
  /** Releases that read format 4 accept a number as `key`, so only null stops them from reading format 5. */
  5: { release: '1bbf48c9', key: null },
}

export function createFormatEvent(version: number, shop: { readonly zone: string }): FormatLogEvent {
  return {
    type: 'format',
    version,
    zone: version < 3 ? undefined : shop.zone,
    key: `format ${version}`,
    ...formatMarks[version],
  }
}

/** The idempotency key of the command that made the entry; '' if the leader wrote the entry by itself. */
export function getEventKey(fact: LogEvent): string {
  return fact.type === 'noop' || fact.type === 'format' ? '' : fact.key
}

/** The oldest log format version that can store this entry. */
export function getMinFormatVersion(fact: LogEvent): number {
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

function isPlainProduct({ name, title, perCustomer, sku }: ProductLogEvent): boolean {
  return shortName.test(name) && title === undefined && perCustomer === undefined && sku === undefined
}

function isOfFormat3({ reference, customer, data, dataAt, paid, change }: OrderLogEvent): boolean {
  const carries = reference !== undefined || customer !== undefined || data !== undefined || dataAt !== undefined
  const isNewChange = change?.data !== undefined || change?.lines?.some(({ quantity }) => quantity !== undefined)
  return carries || paid !== undefined || isNewChange === true
}

function isOfFormat4({ extras, refunded, packed, change = {} }: OrderLogEvent): boolean {
  const told = [extras, refunded, packed, change.extras, change.refunded, change.packed]
  const isNew = told.some(each => each !== undefined)
  return isNew || (change.state !== undefined && (change.lines ?? change.data) !== undefined)
}

/** True for the entry with which an order first becomes paid. Reports of sales count each order at this one entry. */
export function isSaleEvent({ state, before, change, paid }: OrderLogEvent): boolean {
  return state === 'placed' && (before === undefined || (change?.state === 'placed' && paid === undefined))
}

export function isAwaitingShipment({ state, packed }: { state: OrderState; packed?: boolean | undefined }): boolean {
  return state === 'placed' && packed === false
}

/** Whether an order is or was paid. Single-product orders (`plain`) count as paid even without a payment time (`paid` is 0). */
export function wasPaid({ state, paid, plain }: Pick<LoggedOrder, 'state' | 'paid' | 'plain'>): boolean {
  return state === 'placed' || (state === 'cancelled' && (paid !== 0 || plain !== undefined))
}

/** The state of an order: an `OrderFact` without the fields that describe one change, such as `at` and `change`. */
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

/** An order, plus the log index (`index`) and the time (`updated`, in ms since 1970) of its latest change. */
export interface LoggedOrder extends OrderRecord {
  index: number
  updated: number
  /** When the order was paid. May be missing, because old releases recorded the time only in the payment's own log entry. */
  paid?: number
  data?: OrderData
  /** Old releases wrote `data` only once for each order. This is the index of the log entry that has it. */
  dataAt?: number
}

export function toLoggedOrder(entry: LogEntry): LoggedOrder | null {
  const record = toOrderRecord(entry)
  if (record === null) return null

  const { index } = entry
  if (entry.type !== 'order') return { ...record, index, updated: record.created, paid: record.created }

  const { at, data, dataAt } = entry
  return { ...record, index, updated: at, paid: paidBy(entry), data, dataAt }
}

/** The `ETag` of an order: its last log index and time. The index alone could be reused after a restore from a backup. */
export function getOrderETag({ index, updated }: Pick<LoggedOrder, 'index' | 'updated'>): string {
  return `"${index}-${updated.toString(36)}"`
}

function paidBy(fact: OrderLogEvent): number | undefined {
  if (fact.paid !== undefined) return fact.paid
  if (fact.state === 'held' || fact.state === 'expired') return 0
  return isSaleEvent(fact) ? fact.at : undefined
}

export function toOrderRecord(fact: LogEvent): OrderRecord | null {
  if (fact.type === 'order') {
    const { number, state, until, created, key, orderKey = key, plain, reference, customer } = fact
    const { extras, refunded, packed } = fact

    // A product that was removed from the order is logged with quantity 0, to record that its units went back into stock.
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
export function getReservedDelta(
  { state, held }: Pick<OrderLogEvent, 'state' | 'held'>,
  line: { quantity: number; stock: number },
): number {
  if (state === 'held') return -line.stock
  if (held >= 0) return 0

  // The whole reservation is released. An order is 'placed' once it is paid, and the customer may have paid for fewer units
  // than were reserved. So the reservation was the units bought (`quantity`) plus the units put back into stock (`stock`).
  return state === 'placed' ? -line.quantity - line.stock : -line.quantity
}

/** How a log entry changes the stock of each product. Returns [] for an entry that creates a product, even with initial stock. */
export function getStockChanges(fact: LogEvent): readonly { name: string; stock: number }[] {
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
