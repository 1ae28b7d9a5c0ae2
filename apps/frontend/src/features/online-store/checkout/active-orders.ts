import { CoalescedCall, isPaymentActive, type LoggedOrder, normalizeProductName, wasPaid } from '@bazaar/contract'
import type { ProductCache } from '../../../products/cache.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import { type StoreOrders, withPayment } from '../payments/store-orders.ts'
import type { CartTicket, ReservationLimits } from './reservation-limits.ts'

/** The list of reserved orders repeats every cart, so with more carts than this, some refreshes skip it. */
const manyCarts = 100
const maxSkippedRefreshes = 9

export interface ActiveOrdersDeps {
  readonly orders: StoreOrders
  readonly limits: ReservationLimits
  readonly cache: Pick<ProductCache, 'getProduct'>
}

/** Every frontend's view of the store's unfinished orders, whichever server opened them. */
export class ActiveOrders {
  readonly #deps: ActiveOrdersDeps
  readonly #refreshing = new CoalescedCall(() => this.#refresh())
  /** How far the log went before the last successful `refreshIfChanged`. */
  #refreshedAtIndex = -1
  /** The orders for which `isPaymentActive` held at the last refresh. */
  all: readonly LoggedOrder[] = []
  /** The store's orders that reserve items. Unlike `all`, this has the ones that this server has opened since. */
  carts: readonly LoggedOrder[] = []
  /** The carts that the latest refresh may have started too early to find. */
  #newCarts: LoggedOrder[] = []
  /** The reserved orders that `carts` lacks, such as the Register's. They can last days in an idle shop. */
  #otherReservations: readonly LoggedOrder[] = []
  #otherReservationsIndex = -1
  #skippedRefreshes = 0

  constructor(deps: ActiveOrdersDeps) {
    this.#deps = deps
  }

  get withSessions(): StoreOrder[] {
    return this.all.flatMap(order => withPayment(order) ?? [])
  }

  /** The stock drops at once, so without this, the last unit would look sold out until the next refresh. */
  addCart(order: LoggedOrder, replacedNumber?: number): void {
    this.#newCarts.push(order)
    this.carts = listCarts([...this.carts.filter(({ number }) => number !== replacedNumber), order])
  }

  /** How many units are reserved, by product name. */
  countReservedUnits(): Map<string, number> {
    const units = new Map<string, number>()
    for (const { lines } of listCarts([...this.#otherReservations, ...this.carts])) {
      // A returned item has a negative quantity, and reserves nothing.
      for (const { name, quantity } of lines) units.set(name, (units.get(name) ?? 0) + Math.max(0, quantity))
    }

    return units
  }

  refresh(): Promise<void> {
    return this.#refreshing.run()
  }

  /** Spares an idle shop the query, which wakes every replica. `logIndex` is how far the order log is known to go. */
  async refreshIfChanged(logIndex: number): Promise<void> {
    const isIdle = this.all.length + this.carts.length === 0 && this.#deps.limits.tickets.length === 0
    if (logIndex !== this.#otherReservationsIndex) await this.#refreshOtherReservations(logIndex)
    else if (isIdle && logIndex === this.#refreshedAtIndex) return

    await this.refresh()
    this.#refreshedAtIndex = logIndex
  }

  async #refreshOtherReservations(logIndex: number): Promise<void> {
    if (this.carts.length > manyCarts && this.#skippedRefreshes++ < maxSkippedRefreshes) return

    const reservations: LoggedOrder[] = []
    for await (const order of this.#deps.orders.listReserved()) {
      if (!isPaymentActive(order)) reservations.push(order)
    }

    this.#otherReservations = reservations
    this.#otherReservationsIndex = logIndex
    this.#skippedRefreshes = 0
  }

  async #refresh(): Promise<void> {
    const { orders, limits } = this.#deps

    // A ticket whose order is created during the query may be missing from the result, so it waits for the next round.
    const tickets = limits.tickets.filter(({ orderNumber }) => orderNumber !== null)

    this.#newCarts = []
    const activeOrders: LoggedOrder[] = []
    for await (const order of orders.listActive()) activeOrders.push(order)
    this.all = activeOrders
    this.carts = listCarts([...this.#newCarts, ...activeOrders])

    const unpaidOrders = new Map(activeOrders.filter(isUnpaidCart).map(order => [order.number, order]))
    for (const ticket of tickets) await this.#updateTicket(ticket, unpaidOrders.get(ticket.orderNumber as number))
  }

  async #updateTicket(ticket: CartTicket, unpaidOrder: LoggedOrder | undefined): Promise<void> {
    const { orders, limits, cache } = this.#deps

    if (unpaidOrder !== undefined) {
      for (const { name } of unpaidOrder.lines) {
        const product = await cache.getProduct(name)
        if (product?.quantity === 0) ticket.soldOutProducts.add(normalizeProductName(name))
      }
      return
    }

    // A cart that never got a session wasn't abandoned by its buyer.
    const order = await orders.findWithPayment(ticket.orderNumber as number)
    const isAbandoned = order !== null && order.state === 'cancelled' && !wasPaid(order) && !order.payment.isVoid
    if (isAbandoned) limits.abandon(ticket)
    else limits.release(ticket)
  }
}

/** Of several versions of an order, the last one counts. */
function listCarts(orders: readonly LoggedOrder[]): LoggedOrder[] {
  const ordersByNumber = new Map(orders.map(order => [order.number, order]))
  return [...ordersByNumber.values()].filter(({ state }) => state === 'held')
}

function isUnpaidCart(order: LoggedOrder): boolean {
  return order.state === 'held' && withPayment(order)?.payment.status !== 'processing'
}
