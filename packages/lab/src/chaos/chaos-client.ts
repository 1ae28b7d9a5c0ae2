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
  /** False for a client that sends no lookups, so that a stalled catalog never delays its orders. */
  shouldSendLookups: boolean
  history: ChaosHistory
  shouldStop(): boolean
}

/** How long a client retries a request that got no response. Every retry has the same idempotency key. */
const retryTimeoutMs = 30_000
const retryDelayMs = 25
const maxQuantity = 3

/** The longest reservation. It's short because the test waits for all reservations to expire. */
const maxReservationSeconds = 2

/** How many recent orders a client remembers, so that it can pay, return, or cancel them later. */
const maxRecentOrders = 200

/**
 * The reasons for which a healthy shop may reject a request. Afterward, the checker confirms that each was justified.
 * `INVALID` occurs when an order names no customer even though its product has a per-customer limit.
 */
const expectedRejections: readonly ErrorReason[] = [
  'OUT_OF_STOCK',
  'PRODUCT_NOT_FOUND',
  'WRONG_STATE',
  'CUSTOMER_LIMIT',
  'INVALID',
]

const customers = ['ann', 'bob', 'eve']

/** Choices with their relative weights. Changing the order or a weight changes what a seed produces. */
type WeightedChoices<Choice> = readonly (readonly [choice: Choice, weight: number])[]

const actionWeights = [
  ['lookup', 30],
  ['query', 15],
  ['plainOrder', 30],
  ['cartOrder', 10],
  ['change', 15],
] as const

const placedOrderChangeWeights = [
  ['cancel', 15],
  ['return', 15],
] as const
const reservationChangeWeights = [
  ['pay', 40],
  ['release', 10],
  ['editLines', 10],
  ['renew', 10],
  ...placedOrderChangeWeights,
] as const

/** The share of changes that are sent twice, as when a payment provider redelivers a webhook. */
const duplicateChangeShare = 0.2

/**
 * Runs one client of the chaos test. It sends random lookups, orders, payments, cancellations, returns, and queries.
 * The seed determines the client's choices, but not their timing.
 */
export async function runChaosClient(options: ChaosClientOptions): Promise<void> {
  const { random, products, name } = options
  const recentOrders: OrderDetails[] = []

  const placeOrder = async (command: CheckoutCommand) => {
    const order = await execute(options, command)
    if (order !== null) recentOrders.push(order)
    if (recentOrders.length > maxRecentOrders) recentOrders.shift()
  }

  for (let iteration = 0; !options.shouldStop(); iteration += 1) {
    const key = `${name}-${iteration}`
    const product = random.pick(products)

    switch (pickAction(options, recentOrders)) {
      case 'lookup':
        await lookUp(options, product)
        break
      case 'query':
        await queryOrder(options)
        break
      case 'plainOrder':
        await placeOrder(createPlainOrder(random, key, product))
        break
      case 'cartOrder':
        await placeOrder(createCartOrder(random, key, products))
        break
      case 'change':
        await changeOrder(options, key, random.pick(recentOrders), product)
        break
    }
  }
}

/** Picks the client's next action, and substitutes another for one that the client can't perform. */
function pickAction({ random, shouldSendLookups }: ChaosClientOptions, recentOrders: readonly OrderDetails[]) {
  const action = pickWeighted(random, actionWeights)
  if (action === 'lookup' && !shouldSendLookups) return 'query'
  if (action === 'change' && recentOrders.length === 0) return 'cartOrder'
  return action
}

function pickWeighted<Choice>(random: SeededRandom, choices: WeightedChoices<Choice>): Choice {
  const totalWeight = choices.reduce((sum, [, weight]) => sum + weight, 0)
  let remaining = random.nextInt(totalWeight)
  for (const [choice, weight] of choices) {
    if (remaining < weight) return choice
    remaining -= weight
  }

  throw new RangeError('pickWeighted needs at least one choice')
}

async function changeOrder(
  options: ChaosClientOptions,
  key: string,
  order: OrderDetails,
  product: string,
): Promise<void> {
  const change = pickOrderChange(options.random, order, product)
  const command = { type: 'change', key, number: order.number, change } as const
  const isSentTwice = options.random.next() < duplicateChangeShare

  await execute(options, command)
  if (isSentTwice) await execute(options, command)
}

function createPlainOrder(random: SeededRandom, key: string, name: string): CheckoutCommand {
  return { type: random.next() < 0.55 ? 'buy' : 'sell', key, name, quantity: 1 + random.nextInt(maxQuantity) }
}

function createCartOrder(random: SeededRandom, key: string, products: readonly string[]): CheckoutCommand {
  const names = new Set([random.pick(products), random.pick(products)])
  const lines = Array.from(names, name => ({ name, quantity: 1 + random.nextInt(maxQuantity) }))
  return {
    type: 'order',
    key,
    lines,
    hold: 1 + random.nextInt(maxReservationSeconds),
    customer: random.pick(customers),
  }
}

/** Picks a random change to an order, such as paying, canceling, or returning it. Some are deliberately invalid. */
function pickOrderChange(random: SeededRandom, { state, lines }: OrderDetails, product: string): OrderChange {
  const weights = state === 'held' ? reservationChangeWeights : placedOrderChangeWeights

  switch (pickWeighted(random, weights)) {
    case 'pay':
      return { state: 'placed' }
    case 'release':
      return { state: 'cancelled', ifState: 'held' }
    case 'editLines': {
      const names = new Set([product, ...lines.map(({ name }) => name)])
      return { lines: Array.from(names, name => ({ name, quantity: random.nextInt(maxQuantity + 1) })) }
    }
    case 'renew':
      return { hold: 1 }
    case 'cancel':
      return { state: 'cancelled', restock: random.next() < 0.5 }
    case 'return': {
      const restock = random.next() < 0.5
      return { lines: lines.map(({ name, quantity }) => ({ name, returned: random.nextInt(quantity + 1) })), restock }
    }
  }
}

export async function setPerCustomerLimit(
  options: ChaosClientOptions,
  { name, price }: Product,
  perCustomer: number,
): Promise<void> {
  const request = { type: 'product', key: `${options.name}-limit`, name, price, perCustomer } as const
  await sendAndRecord(options, request, () => options.checkout.setProduct(request).then(() => ({ done: true })))
}

async function lookUp({ checkout, history }: ChaosClientOptions, name: string): Promise<void> {
  await retryUntilResponse(history, 'lookup', name, async attempt => {
    const { product } = await checkout.lookUp(name)
    history.lookups.push({ ...attempt, name, returned: performance.now(), product })
  })
}

async function queryOrder(options: ChaosClientOptions): Promise<void> {
  const { checkout, history, random } = options
  const newestNumber = history.acknowledged.at(-1)?.order.number ?? 0

  // Some queries ask for an order that doesn't exist yet, so that this response is checked too.
  const number = random.next() < 0.7 ? 1 + random.nextInt(newestNumber + 1) : newestNumber + 1 + random.nextInt(3)
  const find = async () => ({ order: await checkout.findOrder(number).catch(nullOnReason('ORDER_NOT_FOUND')) })
  await sendAndRecord(options, { number, withKey: true }, find)
}

/** Sends a command and returns the resulting order, or null if the shop rejected it or never responded. */
async function execute(options: ChaosClientOptions, request: CheckoutCommand): Promise<OrderDetails | null> {
  // The clock starts at the first attempt, which may have placed the order even if its response was lost.
  const invoked = performance.now()
  const outcome = await sendAndRecord(options, request, () =>
    options.checkout.execute(request).then(order => ({ order }), toRejectedOutcome),
  )
  if (outcome === null || !('order' in outcome) || outcome.order === null) return null

  const { order } = outcome
  if (request.type !== 'change') {
    options.history.acknowledged.push({ order, key: request.key, invoked, returned: performance.now() })
  }

  return order
}

function toRejectedOutcome(error: unknown): ShopOutcome {
  if (error instanceof BazaarError && expectedRejections.includes(error.reason)) {
    return { refused: error.reason, ...error.details }
  }
  throw error
}

/** Retries a command or query until the shop responds, and records every attempt for the final checks. */
function sendAndRecord(
  { history, name: client }: ChaosClientOptions,
  request: ShopCall['request'],
  send: () => Promise<ShopOutcome>,
) {
  const isCommand = 'type' in request
  const kind = isCommand ? 'order' : 'query'
  return retryUntilResponse(history, kind, request, async attempt => {
    let outcome: ShopOutcome | null = null
    try {
      outcome = await send()
      return outcome
    } finally {
      const returned = outcome === null ? null : performance.now()
      history.calls.push({ ...attempt, client, request, returned, outcome })
    }
  })
}

/** Retries a request until the shop responds, and counts the failures. Returns null if the client gives up. */
async function retryUntilResponse<Result>(
  history: ChaosHistory,
  kind: ChaosRequestKind,
  request: unknown,
  send: (attempt: Pick<ShopCall, 'invoked' | 'frontend'>) => Promise<Result>,
): Promise<Result | null> {
  const deadline = performance.now() + retryTimeoutMs
  while (performance.now() < deadline) {
    const invoked = performance.now()
    history.requests += 1
    try {
      return await send({ invoked, frontend: history.getFrontendInstanceId() })
    } catch (error) {
      history.recordFailure(kind, request, error, invoked)
    }

    await sleep(retryDelayMs)
  }

  return null
}
