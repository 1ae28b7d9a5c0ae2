// What the model knows about the shop. All amounts are in cents.
import type { OrderDetails } from '@bazaar/contract'
import { sumBy } from '../values.ts'

/** Whose token a request has. */
export type Caller = 'owner' | 'register'

export interface Product {
  name: string
  title?: string
  price: number
  quantity: number
  shortage: number
  isActive: boolean
  perCustomer?: number
  hasHadLimit?: boolean
  corrections: number
  counts: number
  /** Newest first, with the stock after each move. */
  history: (Omit<StockMove, 'name'> & { quantity: number; shortage?: number; shortageChange?: number; by?: string })[]
}

export interface StockMove {
  name: string
  what: string
  change: number
  order?: number
  price?: number
  reason?: string
}

export interface Line {
  name: string
  title?: string
  price: number
  quantity: number
  returned: number
}

export interface Adjustment {
  title: string
  price: number
}

export interface Order {
  number: number
  state: OrderDetails['state']
  /** A cart has no type. */
  type?: 'buy' | 'sell'
  key: string
  by: Caller
  reference?: string
  customer?: string
  data: Record<string, string>
  lines: Line[]
  extras: Adjustment[]
  wasPaid: boolean
  packed?: boolean
  tracking?: { carrier: string; number: string }
  refunded: number
  waived: number
  refundsByMethod: Record<string, number>
  refundPurposes: { purpose: string; from: number; to: number }[]
  /** The units that count toward the customer's limit, by SKU. */
  limitedUnits: Record<string, number>
  /** Every product's title when the order was created, by SKU. */
  titles: Record<string, string | undefined>
}

export interface Sale {
  name: string
  price: number
  sold: number
  returned: number
}

export interface Payment {
  order: number
  /** A refund is negative. */
  amount: number
  extras: Adjustment[]
}

export class Model {
  readonly products = new Map<string, Product>()
  /** Order 1 is at index 0. */
  readonly orders: Order[] = []
  readonly sales: Sale[] = []
  readonly payments: Payment[] = []
  /** Each version of each order as the shop showed it, oldest first. All of them have been checked. */
  readonly events: OrderDetails[] = []

  /** Finds an active product by its SKU, or by a title that no other active product has. */
  findProduct(name: string): Product | undefined {
    const active = [...this.products.values()].filter(product => product.isActive)
    const titled = active.filter(product => product.title === name)
    return active.find(product => product.name === name) ?? (titled.length === 1 ? titled[0] : undefined)
  }

  /** Negative if more has shipped than the shop knew of. */
  countOnHand({ name, quantity, shortage }: Product): number {
    const waiting = this.orders.filter(order => order.state === 'held' || isToShip(order))
    const lines = waiting.flatMap(order => order.lines).filter(line => line.name === name)
    return quantity - shortage + sumBy(lines, countKeptUnits)
  }

  listVersions(number: number): OrderDetails[] {
    return this.events.filter(event => event.number === number)
  }

  getLatestVersion(number: number): OrderDetails | undefined {
    return this.events.findLast(event => event.number === number)
  }
}

export function countKeptUnits(line: Line): number {
  return line.quantity - line.returned
}

export function isToShip({ state, packed, lines }: Order): boolean {
  return state === 'placed' && packed === false && sumBy(lines, countKeptUnits) > 0
}

export function getTotal({ lines, extras }: Order): number {
  return sumBy(lines, line => line.quantity * line.price) + sumBy(extras, extra => extra.price)
}

export function getReturnedValue({ lines }: Order): number {
  return sumBy(lines, line => line.returned * line.price)
}

export function getRefundedFor({ refundPurposes }: Order, wanted: 'shipping' | 'goodwill'): number {
  return sumBy(refundPurposes, ({ purpose, from, to }) => (purpose === wanted ? to - from : 0))
}

/** What the shop owes for a cancellation or for returns, before any waiver. */
export function getRefundDue(order: Order): number {
  if (!order.wasPaid || order.type === 'sell') return 0

  const refundable = getTotal(order) - order.refunded
  if (order.state === 'cancelled') return refundable

  const refundedForReturns = order.refunded - getRefundedFor(order, 'shipping') - getRefundedFor(order, 'goodwill')
  return Math.max(0, Math.min(refundable, getReturnedValue(order) - refundedForReturns))
}
