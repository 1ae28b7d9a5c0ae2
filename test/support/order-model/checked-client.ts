import type { OrderDetails } from '@bazaar/contract'
import type { ShopResponse } from '../test-shop.ts'
import { assertSame, type Comparison } from './checks/comparison.ts'
import { acceptOrder, checkOrder } from './checks/orders.ts'
import { checkProduct, showProduct, showWithOnHand } from './checks/products.ts'
import type { Operation, Sender } from './operations.ts'
import { Plan } from './rules/plan.ts'
import { omit } from './values.ts'

interface SentRequest {
  operation: Operation
  sender: Sender
  /** `ok`, or the reason of the error. */
  outcome: string
  orderNumber?: number
}

export const errorStatuses = {
  INVALID: 400,
  PRODUCT_NOT_FOUND: 404,
  ORDER_NOT_FOUND: 404,
  OUT_OF_STOCK: 409,
  PRICE_CHANGED: 409,
  CUSTOMER_LIMIT: 409,
  WRONG_STATE: 409,
  CHANGED: 412,
  KEY_REUSED: 422,
}

const maxDescribedRequests = 10

/** Gives each operation to both the shop and the model, and throws if they disagree. */
export class CheckedClient {
  readonly sent: SentRequest[] = []
  readonly #comparison: Comparison
  /** The request that has used each idempotency key. Every token has its own keys. */
  readonly #keyOwners = new Map<string, SentRequest>()

  constructor(comparison: Comparison) {
    this.#comparison = comparison
  }

  createSender(): Sender {
    return { by: this.#comparison.dice.pick(['owner', 'register']), key: `key-${this.sent.length + 1}` }
  }

  async send(operation: Operation, sender = this.createSender()): Promise<void> {
    const { shop, model } = this.#comparison
    const scopedKey = `${sender.by} ${sender.key}`
    const keyOwner = this.#keyOwners.get(scopedKey)
    const isRetry = keyOwner?.operation === operation

    const plan = new Plan(model, shop.clock.now())
    if (!isRetry) {
      operation.predict(plan, sender)
      plan.rejectIf(keyOwner !== undefined, 'KEY_REUSED')
    }

    const response = await shop.send(operation, sender)
    const orderNumber = plan.order?.number ?? keyOwner?.orderNumber
    const request = { operation, sender, outcome: response.error?.reason ?? 'ok', orderNumber }
    this.sent.push(request)

    if (response.status !== 200 || plan.rejections.length > 0) {
      checkRejection(plan, response)
    } else if (!isRetry) {
      const eventCount = model.events.length
      plan.commit(sender.by)
      if (plan.order) acceptOrder(plan, await this.#completeOrder(response.data))
      else if (operation.body?.allowShortage)
        assertSame('the count', response.data, showWithOnHand(model, plan.product))
      else if (plan.product.isActive) assertSame('the product', response.data, showProduct(plan.product))

      // A request that changes nothing uses its key only if the shop gives the order a new version for it.
      if (!plan.isRedundant || model.events.length > eventCount) this.#keyOwners.set(scopedKey, request)
    } else if (orderNumber !== undefined) {
      assertSame("a retry's order", await this.#completeOrder(response.data), model.getLatestVersion(orderNumber))
    }

    await this.#readBack(plan)
  }

  /** Lists the last request, after the earlier ones for the same order or key. */
  describeLastRequests(): string[] {
    const last = this.sent.at(-1)
    const related = this.sent.filter(
      ({ sender, orderNumber }) => sender.key === last.sender.key || (orderNumber && orderNumber === last.orderNumber),
    )

    return related.slice(-maxDescribedRequests).map(({ operation, sender, outcome }) => {
      const { method, path, body, ifMatch } = operation
      return `${method} ${path} ${JSON.stringify({ body, ifMatch, ...sender })}: ${outcome}`
    })
  }

  /** The response to a single-product order lacks the members that need a token, so they're looked up. */
  async #completeOrder(order: OrderDetails): Promise<OrderDetails> {
    if (order.version !== undefined) return order

    const { data: found } = await this.#comparison.shop.get(`/orders/${order.number}`)
    const privateMembers = ['version', 'key', 'data', 'tracking']
    const actual = omit(order, 'order_number', 'transaction_number', ...privateMembers)
    assertSame('the response to a single-product order', actual, omit(found, ...privateMembers))
    return found
  }

  /** Whatever the request has touched must be current at once, and unchanged if the request was rejected. */
  async #readBack({ order, product, moves }: Plan): Promise<void> {
    const touched = [...moves, ...(order?.lines ?? []), ...(product ? [product] : [])]
    const names = new Set(touched.map(({ name }) => name))
    const checks = Array.from(names, name => checkProduct(this.#comparison, name))
    if (order) checks.push(checkOrder(this.#comparison, order.number))
    await Promise.all(checks)
  }
}

const ruleAdvice =
  'A rule must be the same in the shop (step 1 in apps/order/src/domain/commands/order-changes.ts) ' +
  'and in test/support/order-model/rules/ (step 3).'

function checkRejection({ model, rejections }: Plan, { status, text, error }: ShopResponse): void {
  if (!rejections.includes(error?.reason)) {
    const problem = `The model expects ${rejections.join(' or ') || 'success'}, but the shop responded with ${text}`
    throw new Error(`${problem}. ${ruleAdvice}`)
  }

  assertSame(`the status of ${error.reason}`, status, errorStatuses[error.reason])
  for (const { name, stock } of error.short ?? []) {
    assertSame(`the stock of ${name} in the error`, stock, model.findProduct(name)?.quantity ?? 0)
  }
}
