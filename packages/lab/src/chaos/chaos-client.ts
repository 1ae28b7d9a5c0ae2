import { setTimeout as sleep } from 'node:timers/promises'
import { BazaarError, type ErrorReason, type OrderChange, type OrderDetails, type Product } from '@bazaar/contract'
import type { ShopCall, ShopOutcome } from '../histories/shop-call.ts'
import type { Random } from '../workload/seeded-random.ts'
import { type CheckoutClient, type CheckoutCommand, nullIf } from '../workload/shopper.ts'
import type { ChaosRecord, RequestKind } from './chaos-record.ts'

export interface ChaosClientOptions {
  checkout: CheckoutClient
  name: string
  random: Random
  products: readonly string[]
  /** True if this client looks products up. A client that only orders never has to wait for a catalog. */
  looksUp: boolean
  record: ChaosRecord
  isOver(): boolean
}

/** For how many ms a client repeats a request that the shop has not answered. Each repeat has the same key. */
const retryForMs = 30_000
const retryPauseMs = 25
const quantityMax = 3
/** For how many seconds an order may hold its units unpaid. Few, because the run waits at its end until no units are held. */
const holdSecondsMax = 2
/** How many orders a client remembers, to pay, return or cancel them later. For some, the time to pay is over by then. */
const ordersKept = 200
/**
 * Reasons for which the shop may refuse an order. They are not failures: a check at the end finds out whether the shop was right.
 * `INVALID` is the answer to an order that names no customer, if each customer can have only some units of the product.
 */
const refusals: readonly ErrorReason[] = ['OUT_OF_STOCK', 'PRODUCT_NOT_FOUND', 'WRONG_STATE', 'CUSTOMER_LIMIT', 'INVALID']
/** The customers that orders are for. Several clients may order for the same customer. */
const customers = ['ann', 'bob', 'eve']

/**
 * One client of a chaos run. It looks products up, buys, sells, and places baskets that it can pay for later. It changes these
 * baskets and pays for them in time, late, twice or never. It also cancels orders, sends units back, and reads orders, even some
 * that do not exist yet. The seed decides what the client does, but not when.
 */
export async function runChaosClient(options: ChaosClientOptions): Promise<void> {
  const { random, products, name } = options
  const orders: OrderDetails[] = []
  for (let turn = 0; !options.isOver(); turn += 1) {
    const key = `${name}-${turn}`
    const product = random.pick(products)
    const kind = random.next()
    if (kind < 0.3 && options.looksUp) await lookUp(options, product)
    else if (kind < 0.45) await query(options)
    else if (kind < 0.85 || orders.length === 0) {
      const asked = kind < 0.75 ? plainOrder(random, key, product) : basket(random, key, products)
      const order = await execute(options, asked)
      if (order !== null) orders.push(order)
      if (orders.length > ordersKept) orders.shift()
    } else {
      const order = random.pick(orders)
      const change = changeOf(random, order, product)
      // Sometimes sends the same change twice, as payment services do with their messages.
      for (let times = random.next() < 0.2 ? 2 : 1; times > 0; times--) {
        await execute(options, { type: 'change', key, number: order.number, change })
      }
    }
  }
}

function plainOrder(random: Random, key: string, name: string): CheckoutCommand {
  return { type: random.next() < 0.55 ? 'buy' : 'sell', key, name, quantity: 1 + random.below(quantityMax) }
}

function basket(random: Random, key: string, products: readonly string[]): CheckoutCommand {
  const names = new Set([random.pick(products), random.pick(products)])
  const lines = Array.from(names, name => ({ name, quantity: 1 + random.below(quantityMax) }))
  return { type: 'order', key, lines, hold: 1 + random.below(holdSecondsMax), customer: random.pick(customers) }
}

/** Chooses a random change. Orders that wait for payment are mostly paid, in time or late. Some changes must be refused. */
function changeOf(random: Random, { state, lines }: OrderDetails, product: string): OrderChange {
  const wish = state === 'held' ? random.next() : 0.7 + 0.3 * random.next()
  if (wish < 0.4) return { state: 'placed' }
  if (wish < 0.5) return { state: 'cancelled', ifState: 'held' }
  if (wish < 0.6) {
    const names = new Set([product, ...lines.map(({ name }) => name)])
    return { lines: Array.from(names, name => ({ name, quantity: random.below(quantityMax + 1) })) }
  }
  if (wish < 0.7) return { hold: 1 }
  const restock = random.next() < 0.5
  if (wish < 0.85) return { state: 'cancelled', restock }
  return { lines: lines.map(({ name, quantity }) => ({ name, returned: random.below(quantity + 1) })), restock }
}

export async function limitProduct(options: ChaosClientOptions, { name, price }: Product, perCustomer: number): Promise<void> {
  const asked = { type: 'product', key: `${options.name}-limit`, name, price, perCustomer } as const
  await call(options, asked, () => options.checkout.setProduct(asked).then(() => ({ done: true })))
}

async function lookUp({ checkout, record }: ChaosClientOptions, name: string): Promise<void> {
  await untilAnswered(record, 'look-up', name, async attempt => {
    const { product } = await checkout.lookUp(name)
    record.lookups.push({ ...attempt, name, returned: performance.now(), product })
  })
}

async function query(options: ChaosClientOptions): Promise<void> {
  const { checkout, record, random } = options
  const newest = record.acknowledged.at(-1)?.order.number ?? 0
  // Sometimes asks for an order that does not exist yet, so that this answer is checked, too.
  const number = random.next() < 0.7 ? 1 + random.below(newest + 1) : newest + 1 + random.below(3)
  const find = async () => ({ order: await checkout.findOrder(number).catch(nullIf('ORDER_NOT_FOUND')) })
  await call(options, { number, withKey: true }, find)
}

/** Returns the order as it is after the command; null if the shop refused, or if the client gave up. */
async function execute(options: ChaosClientOptions, asked: CheckoutCommand): Promise<OrderDetails | null> {
  // Even if the first answer is lost, the shop may have placed the order. So others may see it from the first attempt on.
  const invoked = performance.now()
  const outcome = await call(options, asked, () => options.checkout.execute(asked).then(order => ({ order }), refusalIn))
  if (outcome === null || !('order' in outcome) || outcome.order === null) return null
  const { order } = outcome
  if (asked.type !== 'change') options.record.acknowledged.push({ order, key: asked.key, invoked, returned: performance.now() })
  return order
}

function refusalIn(error: unknown): ShopOutcome {
  if (error instanceof BazaarError && refusals.includes(error.reason)) return { refused: error.reason, ...error.details }
  throw error
}

/** Sends a command or a query until it is answered, and puts every attempt on the record. */
function call({ record, name: client }: ChaosClientOptions, asked: ShopCall['asked'], send: () => Promise<ShopOutcome>) {
  return untilAnswered(record, 'type' in asked ? 'order' : 'query', asked, async attempt => {
    let outcome: ShopOutcome | null = null
    try {
      outcome = await send()
      return outcome
    } finally {
      record.calls.push({ ...attempt, client, asked, returned: outcome && performance.now(), outcome })
    }
  })
}

/** Sends a request again and again until the shop answers it, and counts the failures. Returns null if the client gives up. */
async function untilAnswered<Answer>(
  record: ChaosRecord,
  kind: RequestKind,
  asked: unknown,
  send: (attempt: Pick<ShopCall, 'invoked' | 'frontend'>) => Promise<Answer>,
): Promise<Answer | null> {
  for (const giveUpAt = performance.now() + retryForMs; performance.now() < giveUpAt; await sleep(retryPauseMs)) {
    const invoked = performance.now()
    record.requests += 1
    try {
      return await send({ invoked, frontend: record.frontend() })
    } catch (error) {
      record.noteFailure(kind, asked, error, invoked)
    }
  }
  return null
}
