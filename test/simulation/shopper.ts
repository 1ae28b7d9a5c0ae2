import { type Command, maxLines, type OrderChange, type OrderDetails, type OrderQuery } from '@bazaar/contract'
import type { ShopOutcome } from '@bazaar/lab'
import type { History } from './history.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'
import type { ShopClient } from './shop-client.ts'
import type { WallClocks } from './wall-clocks.ts'

/** The relative frequency of each shopper action. */
export interface ActionWeights {
  /** Place a plain order for one product. */
  readonly order: number
  /** Order a cart, usually with a reservation. */
  readonly cart: number
  /** Pay, reserve, cancel, return, or otherwise change an order. */
  readonly changeOrder: number
  /** Send an earlier command again with the same idempotency key. */
  readonly retry: number
  /** Send a different order with an earlier idempotency key. */
  readonly reuseKey: number
  /** Change a product's stock or price. Setting the price also reactivates the product. */
  readonly stock: number
  /** Set or remove a per-customer limit. */
  readonly limit: number
  /** Deactivate a product. */
  readonly withdraw: number
  /** Look up one product. */
  readonly lookup: number
  /** List all products. */
  readonly list: number
  /** Read an order by its number. */
  readonly query: number
  /** Read a page of orders, or an order by its idempotency key. */
  readonly listOrders: number
}

export interface ShopperOptions {
  readonly shop: ShopClient
  readonly instance: ProcessInstance
  readonly random: Random
  readonly history: History
  readonly wallClocks: WallClocks
  readonly productNames: readonly string[]
  readonly actionWeights: ActionWeights
  /** The share of plain orders that sell units back to the shop. */
  readonly returnRate: number
  /** The average pause between requests. */
  readonly thinkTimeMs: number
}

/** The most attempts at a command whose outcome stays unknown. All use the same key, but any frontend. */
const maxAttempts = 4

/** The reservation lengths to pick from, in seconds. The last one outlasts the run. */
const reservationSeconds = [1, 1, 1, 2, 900]

/** The customer accounts, which all shoppers share. `undefined` is an anonymous customer. */
const customers = ['ann', 'bob', undefined]

/** How close to a reservation's deadline a last-moment payment is sent. */
const lastMomentMs = 5

/** The adjustments to pick from. The last discount exceeds most order totals. */
const adjustments = [
  { title: 'Shipping', price: 4.9 },
  { title: 'Code', price: -1.5 },
  { title: 'Gift', price: -90 },
]

/** The longest time after a reservation's deadline that a late payment is sent. */
const maxLatenessMs = 800

/** A simulated customer who looks up products, orders, pays on time or late, returns items, and retries failures. */
export class Shopper {
  readonly #options: ShopperOptions
  /** The commands sent so far. */
  readonly #sentCommands: Command[] = []
  /** The commands that were acknowledged. */
  readonly #acknowledgedCommands: Command[] = []
  /** The last known state of each of this shopper's orders. */
  readonly #orders = new Map<number, OrderDetails>()
  /** The last known price of each product. */
  readonly #prices = new Map<string, number>()
  #keyCount = 0
  #stopped = false
  /** The number of commands in flight, plus one while the main loop is running. */
  #inFlight = 0

  constructor(options: ShopperOptions) {
    this.#options = options
  }

  /** Stops the shopper once its current requests have finished. */
  stop(): void {
    this.#stopped = true
  }

  /** Whether the shopper has stopped and has no requests in flight. */
  get isFinished(): boolean {
    return this.#stopped && this.#inFlight === 0
  }

  async run(): Promise<void> {
    const { instance, random, thinkTimeMs } = this.#options
    this.#inFlight++
    while (!this.#stopped) {
      // Exponentially distributed pauses make the requests a Poisson process.
      const pauseMs = -Math.log(1 - random.next()) * thinkTimeMs
      await instance.resolveAfter(pauseMs, () => undefined)
      await this.#performAction()
    }

    this.#inFlight--
  }

  async #performAction(): Promise<unknown> {
    const { random, productNames, shop, actionWeights } = this.#options
    const action = random.pickWeighted(actionWeights)
    switch (action) {
      case 'lookup':
        return this.#lookUp(random.pick(productNames))
      case 'list':
        return random.chance(0.5) ? shop.listProducts(productNames) : shop.listProductsPaginated(2)
      case 'stock':
        return shop.execute(this.#createShortCount() ?? this.#createStockChange())
      case 'limit':
        return shop.execute(this.#createLimitChange())
      case 'withdraw':
        return shop.execute({ type: 'withdraw', key: this.#nextKey(), name: random.pick(productNames) })
      case 'query':
        return shop.queryOrders({ number: this.#pickOrderNumber(), withKey: random.chance(0.5) })
      case 'listOrders':
        return shop.queryOrders(this.#createListQuery())
      case 'reuseKey':
        return this.#reuseKey()
      case 'retry':
        return this.#send(this.#sentCommands.length > 0 ? random.pick(this.#sentCommands) : this.#createPlainOrder())
      case 'cart':
        return this.#orderCart()
      case 'changeOrder':
        return this.#changeOrder()
      case 'order':
        return this.#send(this.#createPlainOrder())
    }
  }

  async #lookUp(name: string): Promise<void> {
    const product = await this.#options.shop.getProduct(name)
    if (product) this.#prices.set(name, product.price)
  }

  #nextKey(): string {
    return `${this.#options.instance.name}-${++this.#keyCount}`
  }

  /** Picks an order number, often a recent one. It may be slightly higher than any that exists. */
  #pickOrderNumber(): number {
    const { random, history } = this.#options
    const next = history.highestOrderNumber + 2
    return random.chance(0.5) ? 1 + random.nextInt(next) : Math.max(1, next - random.nextInt(6))
  }

  #createListQuery(): OrderQuery {
    const { random, history } = this.#options
    if (this.#sentCommands.length > 0 && random.chance(0.5)) return { key: random.pick(this.#sentCommands).key }

    const cursor = random.chance(0.5)
      ? { after: random.nextInt(history.highestOrderNumber + 1) }
      : { before: 1 + random.nextInt(history.highestOrderNumber + 1) }
    const state = random.pick([undefined, 'held', 'placed', 'expired', 'cancelled'] as const)
    const packed = random.chance(0.2) ? { packed: false as const } : {}

    return { ...cursor, limit: 1 + random.nextInt(10), ...(state !== undefined && { state }), ...packed }
  }

  /** Creates a command that changes a product's stock or price, as the shop's owner would. */
  #createStockChange(): Command {
    const { random, productNames } = this.#options
    const name = random.pick(productNames)
    if (random.chance(0.5)) return { type: 'product', key: this.#nextKey(), name, price: 1 + random.nextInt(100) }

    const quantity = 1 + random.nextInt(5)
    if (random.chance(0.7)) return { type: 'stock', key: this.#nextKey(), name, quantity }
    return { type: 'stock', key: this.#nextKey(), name, quantity: -quantity, reason: 'damaged' }
  }

  /** Sometimes creates a count that misses many units of a product in one of this shopper's open orders. */
  #createShortCount(): Command | null {
    const { random } = this.#options
    const order = [...this.#orders.values()].findLast(({ state, packed }) => state === 'held' || packed === false)
    if (order === undefined || random.chance(0.3)) return null

    const { name } = random.pick(order.lines)
    const quantity = -random.pick([10, 100])
    return { type: 'stock', key: this.#nextKey(), name, quantity, counted: 0, allowShortage: true }
  }

  #createLimitChange(): Command {
    const { random, productNames } = this.#options
    const name = random.pick(productNames)
    const perCustomer = random.chance(0.8) ? 1 + random.nextInt(3) : null
    return { type: 'product', key: this.#nextKey(), name, price: 1 + random.nextInt(100), perCustomer }
  }

  #createPlainOrder(): Command {
    const { random, productNames, returnRate } = this.#options
    const type = random.chance(returnRate) ? 'sell' : 'buy'
    return { type, key: this.#nextKey(), name: random.pick(productNames), quantity: 1 + random.nextInt(4) }
  }

  #createCart(): Command {
    const { random, productNames } = this.#options
    const names = new Set(Array.from({ length: 1 + random.nextInt(3) }, () => random.pick(productNames)))
    const lines = Array.from(names, name => {
      const price = random.chance(0.3) ? this.#prices.get(name) : undefined
      return { name, quantity: 1 + random.nextInt(3), ...(price !== undefined && { price }) }
    })
    const customer = this.#options.actionWeights.limit > 0 ? random.pick(customers) : undefined

    return {
      type: 'order',
      key: this.#nextKey(),
      lines,
      ...(random.chance(0.8) && { hold: random.pick(reservationSeconds) }),
      ...(customer !== undefined && { customer }),
      ...(random.chance(0.2) && { extras: this.#pickAdjustments() }),
      ...(random.chance(0.3) && { packed: false }),
    }
  }

  #pickAdjustments(): typeof adjustments {
    return adjustments.filter(() => this.#options.random.chance(0.4))
  }

  /** Creates a payment, which sometimes also attaches data or changes the order's lines and adjustments. */
  #createPayment(lines: OrderDetails['lines']): OrderChange {
    const { random } = this.#options
    const payment: OrderChange = { state: 'placed' }
    if (random.chance(0.3)) payment.data = { payment: this.#nextKey() }
    if (random.chance(0.2))
      Object.assign(payment, { lines: this.#pickQuantities(lines), extras: this.#pickAdjustments() })

    return payment
  }

  /** Sends a command until its outcome is known or the shopper gives up. */
  async #send(command: Command): Promise<ShopOutcome | null> {
    const { random, shop } = this.#options
    this.#sentCommands.push(command)
    this.#inFlight++
    let outcome: ShopOutcome | null = null

    for (let attempt = 0; attempt < maxAttempts && outcome === null; attempt++) {
      if (attempt > 0 && random.chance(0.2)) break
      outcome = await shop.execute(command)
    }

    this.#inFlight--
    if (outcome !== null && 'order' in outcome && outcome.order !== null) {
      this.#orders.set(outcome.order.number, outcome.order)
      this.#acknowledgedCommands.push(command)
    }

    return outcome
  }

  async #orderCart(): Promise<void> {
    const outcome = await this.#send(this.#createCart())
    if (outcome !== null && 'order' in outcome && outcome.order?.state === 'held')
      void this.#followUpOnReservation(outcome.order)
  }

  /**
   * Decides what happens to a reservation: it's paid early, at the last moment, or too late, or it's canceled, resized,
   * extended, or forgotten. Like a payment provider's webhooks, some changes are sent twice.
   */
  async #followUpOnReservation({ number, expiresAt, lines }: OrderDetails): Promise<void> {
    const { random, instance, wallClocks } = this.#options
    const remainingMs = Date.parse(expiresAt as string) - wallClocks.now()
    const plan = random.pickWeighted({
      soon: 2,
      last: 4,
      late: 4,
      never: 2,
      cancels: 1,
      fails: 2,
      resizes: 2,
      longer: 1,
    })
    if (plan === 'never') return

    const waitMs = {
      soon: random.next() * remainingMs,
      last: remainingMs + random.between(-lastMomentMs, lastMomentMs),
      late: remainingMs + random.between(0, maxLatenessMs),
      cancels: random.next() * remainingMs,
      fails: remainingMs * random.between(0, 1.5),
      resizes: random.next() * remainingMs,
      longer: remainingMs - random.between(0, lastMomentMs),
    }[plan]

    await instance.resolveAfter(waitMs, () => undefined)
    if (this.#stopped) return

    const changeByPlan: Partial<Record<typeof plan, OrderChange>> = {
      cancels: { state: 'cancelled' },
      fails: { state: 'cancelled', ifState: 'held' },
      resizes: { lines: this.#pickQuantities(lines) },
      longer: { hold: 1 },
    }

    const createCommand = (change = this.#createPayment(lines)): Command => {
      return { type: 'change', key: this.#nextKey(), number, change }
    }

    const copies = random.chance(0.3) ? 2 : 1
    const commands = Array(copies).fill(createCommand(changeByPlan[plan]))

    // These changes race with a payment, as when one card is declined and a second succeeds.
    if (plan === 'fails' || plan === 'resizes') commands.unshift(createCommand())
    if (plan === 'cancels') commands.unshift(createCommand({ state: 'placed' }), createCommand({ state: 'placed' }))
    await Promise.all(commands.map(command => this.#send(command)))
  }

  /** Picks new quantities, possibly zero, for the cart's products and one random product. */
  #pickQuantities(lines: OrderDetails['lines']): NonNullable<OrderChange['lines']> {
    const { random, productNames } = this.#options
    const names = new Set([...lines.map(({ name }) => name), random.pick(productNames)])
    return Array.from(names, name => ({ name, quantity: random.nextInt(4) }))
  }

  /** Sends a random change to one of this shopper's orders, which may be invalid. */
  async #changeOrder(): Promise<void> {
    const { random } = this.#options
    if (this.#orders.size === 0) return

    const [number, order] = random.pick([...this.#orders])
    const change = this.#pickChange(order)
    await this.#send({ type: 'change', key: this.#nextKey(), number, change })
  }

  #pickChange(order: OrderDetails): OrderChange {
    const { random } = this.#options
    const weights = { returned: 6, placed: 1, held: 1, cancelled: 2, resized: 1, packed: 3, refunded: 2, extras: 1 }
    const kind = random.pickWeighted(weights)
    const restock = random.chance(0.3) ? { restock: random.chance(0.5) } : {}

    switch (kind) {
      case 'packed':
        return { packed: random.chance(0.8) }
      case 'refunded':
        return { refunded: Math.round(random.next() * 110 * order.total) / 100 }
      case 'extras':
        return { extras: this.#pickAdjustments() }
      case 'returned':
        return { lines: this.#pickReturns(order), ...restock }
      case 'held':
        return { hold: random.pick(reservationSeconds) }
      case 'resized':
        return { lines: this.#pickQuantities(order.lines) }
      case 'placed':
      case 'cancelled': {
        const condition = random.chance(0.3) ? { ifState: random.pick(['held', 'placed'] as const) } : {}
        return { state: kind, ...restock, ...condition }
      }
    }
  }

  /** Usually returns a few more units than before, but sometimes fewer, or more than were ordered. */
  #pickReturns({ lines }: OrderDetails): NonNullable<OrderChange['lines']> {
    const { random } = this.#options
    const picked = lines.filter(() => random.chance(0.7)).slice(0, maxLines)
    return (picked.length > 0 ? picked : lines.slice(0, 1)).map(({ name, quantity, returned }) => {
      const extraUnits = random.chance(0.1) ? random.between(-1, 2) : random.next() * (quantity - returned)
      return { name, returned: Math.max(0, returned + Math.round(extraUnits)) }
    })
  }

  /** Sends a different order with the key of an acknowledged command, which must never be accepted (I2). */
  async #reuseKey(): Promise<void> {
    const { random, shop } = this.#options
    if (this.#acknowledgedCommands.length > 0)
      await shop.execute({ ...this.#createPlainOrder(), key: random.pick(this.#acknowledgedCommands).key })
  }
}
