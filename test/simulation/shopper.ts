import { type Command, linesMax, type OrderChange, type OrderDetails, type OrderQuery } from '@bazaar/contract'
import type { ShopOutcome } from '@bazaar/lab'
import type { History } from './history.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { Random } from './random.ts'
import type { ShopClient } from './shop-client.ts'
import type { WallClocks } from './wall-clocks.ts'

/**
 * Weights. `order`: of one product; `basket`: of several, or held; `alter`: pay, hold, cancel or return an order; `repeat`:
 * any of these once more with its key; `reuse`: the key with another order; `stock`: more or less of it, or another price,
 * which puts a product back on sale; `limit`: each customer gets only so many; `withdraw`: takes one off sale; `orders`: a page
 * of the list, or the order of a key.
 */
export type ActionWeights = Readonly<
  Record<
    | 'order'
    | 'basket'
    | 'alter'
    | 'repeat'
    | 'reuse'
    | 'stock'
    | 'limit'
    | 'withdraw'
    | 'lookup'
    | 'list'
    | 'query'
    | 'orders',
    number
  >
>

export interface ShopperOptions {
  readonly shop: ShopClient
  readonly instance: ProcessInstance
  readonly random: Random
  readonly history: History
  readonly wallClocks: WallClocks
  readonly productNames: readonly string[]
  /** How often it does what. */
  readonly actionWeights: ActionWeights
  /** Share of its orders of one product that sell. */
  readonly returnRate: number
  /** Milliseconds between two requests, on average. */
  readonly thinkTimeMs: number
}

/** Attempts at a command whose fate stays open, each with the same key, at any front-end. */
const attemptsMax = 4

/** Seconds for which a basket is held; the last outlives the run. */
const holds = [1, 1, 1, 2, 900]

/** Who orders, in however many shoppers at once: accounts of the shop, or nobody that it knows. */
const customers = ['ann', 'bob', undefined]

/** How far from the end of its hold a customer pays who waits until then, in ms. */
const lastMomentMs = 5

/** What orders cost beside their products; the last is more than most of them. */
const extras = [
  { title: 'Shipping', price: 4.9 },
  { title: 'Code', price: -1.5 },
  { title: 'Gift', price: -90 },
]

/** How late those pay whose hold has expired, in ms. */
const lateMsMax = 800

/** A customer: looks products up, orders, pays in time or late, sends things back, and repeats what failed with its key. */
export class Shopper {
  readonly #options: ShopperOptions
  /** Commands that it has given. */
  readonly #given: Command[] = []
  /** Those that it was told were carried out. */
  readonly #done: Command[] = []
  /** Its orders as it saw them last. */
  readonly #orders = new Map<number, OrderDetails>()
  /** What it saw that products cost. */
  readonly #prices = new Map<string, number>()
  #keys = 0
  #stopped = false
  /** Commands, and turns of its own, that are not over. */
  #underWay = 0

  constructor(options: ShopperOptions) {
    this.#options = options
  }

  /** Finishes what is under way and leaves. */
  stop(): void {
    this.#stopped = true
  }

  /** It has left the shop: nothing of its is under way. */
  get isFinished(): boolean {
    return this.#stopped && this.#underWay === 0
  }

  async run(): Promise<void> {
    const { instance, random, thinkTimeMs } = this.#options
    this.#underWay++
    while (!this.#stopped) {
      await instance.resolveAfter(-Math.log(1 - random.next()) * thinkTimeMs, () => undefined)
      await this.#act()
    }

    this.#underWay--
  }

  async #act(): Promise<unknown> {
    const { random, productNames, shop, actionWeights } = this.#options
    const draw = random.pickWeighted(actionWeights)
    switch (draw) {
      case 'lookup':
        return this.#lookUp(random.pick(productNames))
      case 'list':
        return random.chance(0.5) ? shop.listProducts(productNames) : shop.listProductsPaginated(2)
      case 'stock':
        return shop.execute(this.#newStock())
      case 'limit':
        return shop.execute(this.#newLimit())
      case 'withdraw':
        return shop.execute({ type: 'withdraw', key: this.#newKey(), name: random.pick(productNames) })
      case 'query':
        return shop.queryOrders({ number: this.#numberToAskFor(), withKey: random.chance(0.5) })
      case 'orders':
        return shop.queryOrders(this.#listQuestion())
      case 'reuse':
        return this.#reuse()
      case 'repeat':
        return this.#give(this.#given.length > 0 ? random.pick(this.#given) : this.#newOrder())
      case 'basket':
        return this.#holdBasket()
      case 'alter':
        return this.#alter()
      case 'order':
        return this.#give(this.#newOrder())
    }
  }

  async #lookUp(name: string): Promise<void> {
    const product = await this.#options.shop.getProduct(name)
    if (product) this.#prices.set(name, product.price)
  }

  #newKey(): string {
    return `${this.#options.instance.name}-${++this.#keys}`
  }

  /** Any number up to a little more than there are, but mostly a recent one. */
  #numberToAskFor(): number {
    const { random, history } = this.#options
    const next = history.highestOrderNumber + 2
    return random.chance(0.5) ? 1 + random.nextInt(next) : Math.max(1, next - random.nextInt(6))
  }

  #listQuestion(): OrderQuery {
    const { random, history } = this.#options
    if (this.#given.length > 0 && random.chance(0.5)) return { key: random.pick(this.#given).key }

    const from = random.chance(0.5)
      ? { after: random.nextInt(history.highestOrderNumber + 1) }
      : { before: 1 + random.nextInt(history.highestOrderNumber + 1) }
    const state = random.pick([undefined, 'held', 'placed', 'expired', 'cancelled'] as const)
    const packed = random.chance(0.2) ? { packed: false as const } : {}

    return { ...from, limit: 1 + random.nextInt(10), ...(state !== undefined && { state }), ...packed }
  }

  /** Changes the stock or a price, as the shop's owner does. */
  #newStock(): Command {
    const { random, productNames } = this.#options
    const name = random.pick(productNames)
    if (random.chance(0.5)) return { type: 'product', key: this.#newKey(), name, price: 1 + random.nextInt(100) }

    const quantity = 1 + random.nextInt(5)
    if (random.chance(0.7)) return { type: 'stock', key: this.#newKey(), name, quantity }
    return { type: 'stock', key: this.#newKey(), name, quantity: -quantity, reason: 'damaged' }
  }

  #newLimit(): Command {
    const { random, productNames } = this.#options
    const [name, perCustomer] = [random.pick(productNames), random.chance(0.8) ? 1 + random.nextInt(3) : null]
    return { type: 'product', key: this.#newKey(), name, price: 1 + random.nextInt(100), perCustomer }
  }

  #newOrder(): Command {
    const { random, productNames, returnRate } = this.#options
    const type = random.chance(returnRate) ? 'sell' : 'buy'
    return { type, key: this.#newKey(), name: random.pick(productNames), quantity: 1 + random.nextInt(4) }
  }

  #newBasket(): Command {
    const { random, productNames } = this.#options
    const names = new Set(Array.from({ length: 1 + random.nextInt(3) }, () => random.pick(productNames)))
    const lines = Array.from(names, name => {
      const price = random.chance(0.3) ? this.#prices.get(name) : undefined
      return { name, quantity: 1 + random.nextInt(3), ...(price !== undefined && { price }) }
    })
    const customer = this.#options.actionWeights.limit > 0 ? random.pick(customers) : undefined

    return {
      ...{ type: 'order', key: this.#newKey(), lines },
      ...(random.chance(0.8) && { hold: random.pick(holds) }),
      ...(customer !== undefined && { customer }),
      ...(random.chance(0.2) && { extras: this.#newExtras() }),
      ...(random.chance(0.3) && { packed: false }),
    }
  }

  #newExtras(): typeof extras {
    return extras.filter(() => this.#options.random.chance(0.4))
  }

  /** That the order is paid, now and then with all that the shop has to say of it. */
  #newPayment(lines: OrderDetails['lines']): OrderChange {
    const { random } = this.#options
    const payment: OrderChange = { state: 'placed' }
    if (random.chance(0.3)) payment.data = { payment: this.#newKey() }
    if (random.chance(0.2)) Object.assign(payment, { lines: this.#newSizes(lines), extras: this.#newExtras() })

    return payment
  }

  /** Gives a command until its fate is known, or it loses heart. */
  async #give(command: Command): Promise<ShopOutcome | null> {
    const { random, shop } = this.#options
    this.#given.push(command)
    this.#underWay++
    let outcome: ShopOutcome | null = null

    for (let attempt = 0; attempt < attemptsMax && outcome === null; attempt++) {
      if (attempt > 0 && random.chance(0.2)) break
      outcome = await shop.execute(command)
    }

    this.#underWay--
    if (outcome !== null && 'order' in outcome && outcome.order !== null) {
      this.#orders.set(outcome.order.number, outcome.order)
      this.#done.push(command)
    }

    return outcome
  }

  async #holdBasket(): Promise<void> {
    const outcome = await this.#give(this.#newBasket())
    if (outcome !== null && 'order' in outcome && outcome.order?.state === 'held') void this.#comeBack(outcome.order)
  }

  /**
   * What becomes of a held order: paid soon, at the very last moment or too late, given up, held for longer, or forgotten.
   * Payment services send their message twice now and then.
   */
  async #comeBack({ number, expiresAt, lines }: OrderDetails): Promise<void> {
    const { random, instance, wallClocks } = this.#options
    const leftMs = Date.parse(expiresAt as string) - wallClocks.now()
    const fate = random.pickWeighted({
      soon: 2,
      last: 4,
      late: 4,
      never: 2,
      cancels: 1,
      fails: 2,
      resizes: 2,
      longer: 1,
    })
    if (fate === 'never') return

    const waitMs = {
      soon: random.next() * leftMs,
      last: leftMs + random.between(-lastMomentMs, lastMomentMs),
      late: leftMs + random.between(0, lateMsMax),
      cancels: random.next() * leftMs,
      fails: leftMs * random.between(0, 1.5),
      resizes: random.next() * leftMs,
      longer: leftMs - random.between(0, lastMomentMs),
    }[fate]

    await instance.resolveAfter(waitMs, () => undefined)
    if (this.#stopped) return

    const wishes: Partial<Record<typeof fate, OrderChange>> = {
      cancels: { state: 'cancelled' },
      fails: { state: 'cancelled', ifState: 'held' },
      resizes: { lines: this.#newSizes(lines) },
      longer: { hold: 1 },
    }

    const message = (change = this.#newPayment(lines)): Command => {
      return { type: 'change', key: this.#newKey(), number, change }
    }

    const asked = Array(random.chance(0.3) ? 2 : 1).fill(message(wishes[fate]))
    // A first card was refused, and the second one pays: the messages come together, and in any order. Some come twice.
    if (fate === 'fails' || fate === 'resizes') asked.unshift(message())
    if (fate === 'cancels') asked.unshift(message({ state: 'placed' }), message({ state: 'placed' }))
    await Promise.all(asked.map(each => this.#give(each)))
  }

  /** Other units of what the basket has, none perhaps, and of another product. */
  #newSizes(lines: OrderDetails['lines']): NonNullable<OrderChange['lines']> {
    const { random, productNames } = this.#options
    const names = new Set([...lines.map(({ name }) => name), random.pick(productNames)])
    return Array.from(names, name => ({ name, quantity: random.nextInt(4) }))
  }

  /** Changes one of its orders in any way, the impossible included. */
  async #alter(): Promise<void> {
    const { random } = this.#options
    if (this.#orders.size === 0) return

    const [number, order] = random.pick([...this.#orders])
    const kinds = { returned: 6, placed: 1, held: 1, cancelled: 2, resized: 1, packed: 3, refunded: 2, extras: 1 }
    const draw = random.pickWeighted(kinds)
    const restock = random.chance(0.3) ? { restock: random.chance(0.5) } : {}
    const change: OrderChange =
      draw === 'packed'
        ? { packed: random.chance(0.8) }
        : draw === 'refunded'
          ? { refunded: Math.round(random.next() * 110 * order.total) / 100 }
          : draw === 'extras'
            ? { extras: this.#newExtras() }
            : draw === 'returned'
              ? { lines: this.#linesToReturn(order), ...restock }
              : draw === 'held'
                ? { hold: random.pick(holds) }
                : draw === 'resized'
                  ? { lines: this.#newSizes(order.lines) }
                  : {
                      state: draw,
                      ...restock,
                      ...(random.chance(0.3) && { ifState: random.pick(['held', 'placed'] as const) }),
                    }

    await this.#give({ type: 'change', key: this.#newKey(), number, change })
  }

  /** Mostly a little more than came back before; now and then less, or more than there is. */
  #linesToReturn({ lines }: OrderDetails): NonNullable<OrderChange['lines']> {
    const { random } = this.#options
    const some = lines.filter(() => random.chance(0.7)).slice(0, linesMax)
    return (some.length > 0 ? some : lines.slice(0, 1)).map(({ name, quantity, returned }) => {
      const more = random.chance(0.1) ? random.between(-1, 2) : random.next() * (quantity - returned)
      return { name, returned: Math.max(0, returned + Math.round(more)) }
    })
  }

  /** The key of a command that was carried out, with another one: never accepted (I2). */
  async #reuse(): Promise<void> {
    const { random, shop } = this.#options
    if (this.#done.length > 0) await shop.execute({ ...this.#newOrder(), key: random.pick(this.#done).key })
  }
}
