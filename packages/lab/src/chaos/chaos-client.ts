import { setTimeout as sleep } from 'node:timers/promises'
import { BazaarError, type ErrorReason, type OrderChange, type OrderDetails, type Product } from '@bazaar/contract'
import type { ShopCall, ShopOutcome } from '../consistency/shop-call.ts'
import { type CheckoutClient, type CheckoutCommand, nullOnReason } from '../workload/checkout-client.ts'
import type { SeededRandom } from '../workload/seeded-random.ts'
import type { ChaosHistory, ChaosRequestKind } from './chaos-history.ts'

export interface ChaosClientOptions {
  checkout: CheckoutClient
  name: string
  random: SeededRandom
  products: readonly string[]
  /** False for a client that sends no product look-ups, so that a stalled catalog service never delays its orders. */
  shouldSendLookups: boolean
  record: ChaosHistory
  shouldStop(): boolean
}

/** How long a client retries an unanswered request, in ms. Each retry has the same idempotency key. */
const retryForMs = 30_000
const retryPauseMs = 25
const quantityMax = 3

/** The longest time for which an unpaid order reserves stock. Short, because the test waits until all reservations expire. */
const holdSecondsMax = 2

/** How many of its recent orders a client keeps, to pay, return or cancel them later. */
const ordersKept = 200

/**
 * The errors with which a healthy shop may refuse a request. After the test, the checker confirms each was justified.
 * `INVALID` occurs when an order names no customer although its product has a per-customer limit.
 */
const refusals: readonly ErrorReason[] = [
  'OUT_OF_STOCK',
  'PRODUCT_NOT_FOUND',
  'WRONG_STATE',
  'CUSTOMER_LIMIT',
  'INVALID',
]

const customers = ['ann', 'bob', 'eve']

/**
 * Runs one client of the chaos test. It sends random requests: look-ups, orders, payments, cancellations, returns and queries.
 * The seed determines the client's choices, but not their timing.
 */
export async function runChaosClient(options: ChaosClientOptions): Promise<void> {
  const { random, products, name } = options
  const orders: OrderDetails[] = []
  for (let turn = 0; !options.shouldStop(); turn += 1) {
    const key = `${name}-${turn}`
    const product = random.pick(products)
    const kind = random.next()

    if (kind < 0.3 && options.shouldSendLookups) {
      await lookUp(options, product)
    } else if (kind < 0.45) {
      await query(options)
    } else if (kind < 0.85 || orders.length === 0) {
      const asked = kind < 0.75 ? plainOrder(random, key, product) : basket(random, key, products)
      const order = await execute(options, asked)
      if (order !== null) orders.push(order)
      if (orders.length > ordersKept) orders.shift()
    } else {
      const order = random.pick(orders)
      const change = changeOf(random, order, product)

      // Sometimes sends the same change twice, like a payment provider that repeats a webhook.
      for (let times = random.next() < 0.2 ? 2 : 1; times > 0; times--) {
        await execute(options, { type: 'change', key, number: order.number, change })
      }
    }
  }
}

function plainOrder(random: SeededRandom, key: string, name: string): CheckoutCommand {
  return { type: random.next() < 0.55 ? 'buy' : 'sell', key, name, quantity: 1 + random.nextInt(quantityMax) }
}

function basket(random: SeededRandom, key: string, products: readonly string[]): CheckoutCommand {
  const names = new Set([random.pick(products), random.pick(products)])
  const lines = Array.from(names, name => ({ name, quantity: 1 + random.nextInt(quantityMax) }))
  return { type: 'order', key, lines, hold: 1 + random.nextInt(holdSecondsMax), customer: random.pick(customers) }
}

/** Picks a random change to an order, such as paying, cancelling or returning it. Some changes are deliberately invalid. */
function changeOf(random: SeededRandom, { state, lines }: OrderDetails, product: string): OrderChange {
  const wish = state === 'held' ? random.next() : 0.7 + 0.3 * random.next()
  if (wish < 0.4) return { state: 'placed' }
  if (wish < 0.5) return { state: 'cancelled', ifState: 'held' }
  if (wish < 0.6) {
    const names = new Set([product, ...lines.map(({ name }) => name)])
    return { lines: Array.from(names, name => ({ name, quantity: random.nextInt(quantityMax + 1) })) }
  }
  if (wish < 0.7) return { hold: 1 }

  const restock = random.next() < 0.5
  if (wish < 0.85) return { state: 'cancelled', restock }
  return { lines: lines.map(({ name, quantity }) => ({ name, returned: random.nextInt(quantity + 1) })), restock }
}

export async function setPerCustomerLimit(
  options: ChaosClientOptions,
  { name, price }: Product,
  perCustomer: number,
): Promise<void> {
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
  const number = random.next() < 0.7 ? 1 + random.nextInt(newest + 1) : newest + 1 + random.nextInt(3)
  const find = async () => ({ order: await checkout.findOrder(number).catch(nullOnReason('ORDER_NOT_FOUND')) })
  await call(options, { number, withKey: true }, find)
}

/** Sends a command and returns the resulting order; null if the shop refused it or never answered. */
async function execute(options: ChaosClientOptions, asked: CheckoutCommand): Promise<OrderDetails | null> {
  // The start time is that of the first attempt, because that attempt may have placed the order even if its response was lost.
  const invoked = performance.now()
  const outcome = await call(options, asked, () =>
    options.checkout.execute(asked).then(order => ({ order }), refusalIn),
  )
  if (outcome === null || !('order' in outcome) || outcome.order === null) return null

  const { order } = outcome
  if (asked.type !== 'change') {
    options.record.acknowledged.push({ order, key: asked.key, invoked, returned: performance.now() })
  }

  return order
}

function refusalIn(error: unknown): ShopOutcome {
  if (error instanceof BazaarError && refusals.includes(error.reason)) {
    return { refused: error.reason, ...error.details }
  }
  throw error
}

/** Retries a command or query until the shop answers, and records every attempt for the checks at the end. */
function call(
  { record, name: client }: ChaosClientOptions,
  asked: ShopCall['request'],
  send: () => Promise<ShopOutcome>,
) {
  return untilAnswered(record, 'type' in asked ? 'order' : 'query', asked, async attempt => {
    let outcome: ShopOutcome | null = null
    try {
      outcome = await send()
      return outcome
    } finally {
      record.calls.push({ ...attempt, client, request: asked, returned: outcome && performance.now(), outcome })
    }
  })
}

/** Sends a request again and again until the shop answers it, and counts the failures. Returns null if the client gives up. */
async function untilAnswered<Answer>(
  record: ChaosHistory,
  kind: ChaosRequestKind,
  asked: unknown,
  send: (attempt: Pick<ShopCall, 'invoked' | 'frontend'>) => Promise<Answer>,
): Promise<Answer | null> {
  for (const giveUpAt = performance.now() + retryForMs; performance.now() < giveUpAt; await sleep(retryPauseMs)) {
    const invoked = performance.now()
    record.requests += 1
    try {
      return await send({ invoked, frontend: record.getFrontendInstanceId() })
    } catch (error) {
      record.recordFailure(kind, asked, error, invoked)
    }
  }

  return null
}
