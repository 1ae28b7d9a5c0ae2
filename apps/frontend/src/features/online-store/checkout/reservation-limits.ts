import { BazaarError, type LineRequest, normalizeProductName } from '@bazaar/contract'

/** The most unpaid carts from one network. It is generous, because a whole school may share an address. */
const maxUnpaidCartsPerNetwork = 12

/** The most waiting periods that are remembered. The oldest are forgotten first. */
const maxWaitingPeriods = 10_000

/** One unpaid cart, from the moment its request is admitted. */
export interface CartTicket {
  readonly id: string
  readonly network: string
  /** By normalized product name. */
  readonly quantities: ReadonlyMap<string, number>
  /** When the network began to hold these items, on the timers' clock. A replacement inherits it. */
  readonly heldSince: number
  /** When the time to pay is over. A replacement inherits it too. */
  deadline: number
  /** Until the customer has a payment page, the deadline is only an estimate. */
  isDeadlineFinal: boolean
  /** The cart that this one replaces. It is released once this cart's order exists. */
  replaces: CartTicket | undefined
  /** Null until the order exists. */
  orderNumber: number | null
  /** The products that were sold out while this cart held some of them. */
  readonly soldOutProducts: Set<string>
}

export interface CartAdmission {
  /** The same for a retry, which gets the ticket of the first request, and different for any other cart. */
  readonly id: string
  /** '' if the buyer's address is unknown, as behind a proxy that isn't trusted. Then only the cart is limited. */
  readonly network: string
  readonly lines: readonly LineRequest[]
  readonly maxItemsPerProduct: number
  readonly paymentWindowMs: number
  /** The number of the unpaid order that this cart replaces. */
  readonly replaces: number | null
}

/** Keeps one network from reserving the stock without paying. Each server limits only the carts that it has opened. */
export class ReservationLimits {
  readonly #wallClock: () => number
  readonly #ticketsByNetwork = new Map<string, Set<CartTicket>>()
  /** Until when a network may not reserve a product, by network and product. */
  readonly #waitingUntil = new Map<string, number>()

  constructor(wallClock: () => number) {
    this.#wallClock = wallClock
  }

  get tickets(): CartTicket[] {
    return [...this.#ticketsByNetwork.values()].flatMap(tickets => [...tickets])
  }

  /**
   * Counts the cart at once, so that simultaneous requests can't all pass. Returns null without a network.
   *
   * @throws BazaarError `INVALID` if the cart itself is too large, and `TOO_MANY_REQUESTS` if the network has too much
   */
  admit({ id, network, lines, maxItemsPerProduct, paymentWindowMs, replaces }: CartAdmission): CartTicket | null {
    const quantities = sumQuantities(lines)
    for (const [name, quantity] of quantities) {
      if (quantity <= maxItemsPerProduct) continue
      const product = findTypedName(lines, name)
      throw new BazaarError(
        'INVALID',
        `you can buy at most ${maxItemsPerProduct} of ${product} at a time, got ${quantity}`,
        { cause: 'quantity-limit', name: product },
      )
    }
    if (network === '') return null

    const tickets = this.#ticketsByNetwork.get(network) ?? new Set()
    const retried = [...tickets].find(ticket => ticket.id === id)
    if (retried !== undefined) return retried

    // An overdue cart counts as abandoned, or replacing it just in time would keep its items reserved forever.
    const now = this.#wallClock()
    const replaced = [...tickets].find(
      ({ orderNumber, deadline }) => replaces !== null && orderNumber === replaces && deadline > now,
    )
    const others = [...tickets].filter(ticket => ticket !== replaced)
    if (others.length >= maxUnpaidCartsPerNetwork) {
      const message = `your network has ${others.length} unpaid carts; pay for one, or wait`
      throw new BazaarError('TOO_MANY_REQUESTS', message, { cause: 'unpaid-carts' })
    }

    for (const [name, quantity] of quantities) {
      const product = findTypedName(lines, name)
      const reserved = others.reduce((sum, ticket) => sum + (ticket.quantities.get(name) ?? 0), 0)
      if (reserved + quantity > maxItemsPerProduct) {
        const message = `your network already has ${reserved} of ${product} in unpaid carts; pay for them, or wait`
        throw new BazaarError('TOO_MANY_REQUESTS', message, { cause: 'unpaid-items', name: product })
      }
      this.#assertNotWaiting(network, others, name, product)
    }

    const ticket: CartTicket = {
      id,
      network,
      quantities,
      heldSince: replaced?.heldSince ?? now,
      deadline: replaced?.deadline ?? now + paymentWindowMs,
      isDeadlineFinal: replaced !== undefined,
      replaces: replaced,
      orderNumber: null,
      soldOutProducts: new Set(),
    }
    this.#ticketsByNetwork.set(network, tickets.add(ticket))
    return ticket
  }

  /** Links a ticket to the order that now reserves its items. */
  attach(ticket: CartTicket, orderNumber: number): void {
    ticket.orderNumber = orderNumber
    if (ticket.replaces === undefined) return

    // Dropping a sold-out product from the cart must not avoid the wait.
    for (const name of ticket.replaces.soldOutProducts) ticket.soldOutProducts.add(name)
    this.release(ticket.replaces)
    ticket.replaces = undefined
  }

  /** The time to pay begins with the payment page, which may have waited long for Stripe. */
  beginPayment(ticket: CartTicket, paymentWindowMs: number): void {
    if (!ticket.isDeadlineFinal) ticket.deadline = this.#wallClock() + paymentWindowMs
    ticket.isDeadlineFinal = true
  }

  /** Stops counting a cart that was paid, replaced, or never reserved. */
  release(ticket: CartTicket): void {
    const tickets = this.#ticketsByNetwork.get(ticket.network)
    tickets?.delete(ticket)
    if (tickets?.size === 0) this.#ticketsByNetwork.delete(ticket.network)
  }

  /** A network that kept a sold-out product from others, and didn't pay, waits as long as it held the product. */
  abandon(ticket: CartTicket): void {
    const now = this.#wallClock()
    const tickets = [...(this.#ticketsByNetwork.get(ticket.network) ?? [])]
    const isReplaced = !tickets.includes(ticket) || tickets.some(({ replaces }) => replaces === ticket)
    this.release(ticket)
    if (isReplaced) return

    for (const name of ticket.soldOutProducts) {
      const key = `${ticket.network} ${name}`
      this.#waitingUntil.delete(key)
      this.#waitingUntil.set(key, now + (now - ticket.heldSince))
    }

    for (const [key, until] of this.#waitingUntil) {
      if (until > now && this.#waitingUntil.size <= maxWaitingPeriods) break
      this.#waitingUntil.delete(key)
    }
  }

  #assertNotWaiting(network: string, tickets: readonly CartTicket[], name: string, product: string): void {
    const now = this.#wallClock()

    // An overdue cart's items are on sale again a moment before this server learns that the cart was abandoned.
    const overdue = tickets.find(({ deadline, soldOutProducts }) => deadline <= now && soldOutProducts.has(name))
    const waitMs = overdue ? now - overdue.heldSince : (this.#waitingUntil.get(`${network} ${name}`) ?? 0) - now
    if (waitMs <= 0) return

    const minutes = Math.ceil(waitMs / 60_000)
    const wait = minutes === 1 ? 'a minute' : `${minutes} minutes`
    const message = `your network reserved ${product} and didn't pay; try again in ${wait}`
    throw new BazaarError('TOO_MANY_REQUESTS', message, { cause: 'abandoned-item', name: product })
  }
}

function sumQuantities(lines: readonly LineRequest[]): Map<string, number> {
  const quantities = new Map<string, number>()
  for (const { name, quantity } of lines) {
    const normalized = normalizeProductName(name)
    quantities.set(normalized, (quantities.get(normalized) ?? 0) + quantity)
  }

  return quantities
}

function findTypedName(lines: readonly LineRequest[], normalized: string): string {
  return lines.find(({ name }) => normalizeProductName(name) === normalized)?.name ?? normalized
}
