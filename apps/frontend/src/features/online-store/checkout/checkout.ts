import { hash } from 'node:crypto'
import { toUnknownOutcome } from '@bazaar/client'
import {
  BazaarError,
  type CheckoutResponse,
  type Clock,
  calculateOrderTotal,
  createUnknownProductError,
  type DeliveryLine,
  getCartDelivery,
  getOrderETag,
  isAwaitingDebit,
  isPickupMethod,
  type Language,
  type LineRequest,
  type LoggedOrder,
  normalizeProductName,
  type ShippingMethod,
  storeKeyPrefix,
  waitAtMost,
  wasPaid,
} from '@bazaar/contract'
import { isBeforeLaunch } from '@bazaar/contract/store/launch-time'
import type { TaxSettings } from '@bazaar/contract/store/tax-note'
import type { ProductCache } from '../../../products/cache.ts'
import { toMinorUnits } from '../payments/amounts.ts'
import { attachSession, type OpenSession } from '../payments/attach-session.ts'
import type { PaymentBasics } from '../payments/basics.ts'
import type { CatchUp } from '../payments/catch-up.ts'
import type { OrderRebuilder } from '../payments/order-rebuilder.ts'
import { type PaymentAccount, requireStripe } from '../payments/payment-account.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { Settler } from '../payments/settler.ts'
import { type Cart, ignoreRejection, type StoreOrders, withPayment } from '../payments/store-orders.ts'
import type { StripeHealth } from '../payments/stripe-health.ts'
import { type CheckoutSession, type SessionRequest, StripeError } from '../stripe/types.ts'
import type { ActiveOrders } from './active-orders.ts'
import { createTerms } from './order-terms.ts'
import type { CartTicket, ReservationLimits } from './reservation-limits.ts'
import type { SessionCache } from './session-cache.ts'
import { chooseShipping, type Shipping, type ShippingChoice } from './shipping-choice.ts'

/** How long a request waits for its Checkout Session. After that, the buyer is told to retry. */
const maxCheckoutWaitMs = 25_000

/** The most checkouts that are being opened at the same time. */
const maxOpeningCheckouts = 5000

/** A shorter idempotency key, such as `cart-7`, could be anybody's, so it counts only for the client's address. */
const minGlobalKeyLength = 16

/** The store's settings that a checkout depends on. */
interface CheckoutSettings extends TaxSettings {
  readonly delivery: readonly ShippingMethod[]
  readonly promotionCodes: boolean
  readonly maxItemsPerProduct: number
}

export interface CheckoutAccount extends PaymentAccount {
  readonly settings: CheckoutSettings
  /** The shop tag for new sessions. */
  readonly shopTag: string
  /** @throws BazaarError `STORE_CLOSED` unless the store takes orders right now */
  assertOpen(): void
}

/** What a checkout needs to know about a product's listing. */
interface ItemFacts {
  readonly isDraft?: boolean
  readonly delivery?: DeliveryLine['delivery']
  readonly opens?: string | null
  readonly extraShipping?: number
  readonly taxCode?: string | null
  /** Relative to the shop's URL. */
  readonly imageUrl?: string | undefined
}

export interface CheckoutRequest extends ShippingChoice {
  /** The buyer's `Idempotency-Key`. */
  readonly key: string
  readonly lines: readonly LineRequest[]
  /** The storefront's URL, to which Stripe sends the buyer back. */
  readonly home: string
  /** Where the customer returns if they leave without paying. Defaults to `home`. */
  readonly cancelUrl?: string | undefined
  /** The URL against which Stripe loads the products' images, if it can reach them. */
  readonly imageBaseUrl?: string | undefined
  /** The session that the buyer left without paying. The new order replaces its order. */
  readonly instead?: string | undefined
  readonly clientAddress: string
  /** The buyer's network, or '' if the address may be that of a proxy, or is that of a storefront's backend. */
  readonly network: string
  readonly language: Language
}

export interface CheckoutDeps extends PaymentBasics<'positions'> {
  readonly account: CheckoutAccount
  readonly orders: StoreOrders
  readonly settler: Settler
  readonly health: StripeHealth
  readonly activeOrders: Pick<ActiveOrders, 'addCart'>
  readonly limits: ReservationLimits
  readonly sessions: SessionCache
  readonly cache: Pick<ProductCache, 'getProduct'>
  /** Takes a product's own name. Null if the store knows nothing special about it. */
  readonly describeItem: (name: string) => ItemFacts | null
  readonly catchUp: Pick<CatchUp, 'isDone' | 'waitUntilDone'>
  readonly rebuilder: Pick<OrderRebuilder, 'isOwed'>
  readonly clock: Clock
  readonly wallClock: () => number
}

/** Reserves a buyer's items, and opens a Stripe Checkout Session to pay for them. */
export class Checkout {
  readonly #deps: CheckoutDeps
  readonly #openings = new Map<string, Promise<CheckoutResponse>>()

  constructor(deps: CheckoutDeps) {
    this.#deps = deps
  }

  /** A retry gets the same session. @throws BazaarError such as `OUT_OF_STOCK` or `PAYMENT_DOWN` */
  async begin(request: CheckoutRequest): Promise<CheckoutResponse> {
    const key = this.#scopeKey(request)

    // The cart is part of the id, so that a key that is reused for another cart doesn't get the first cart's session.
    const id = JSON.stringify([key, request.lines, request.delivery, request.deliveryIndex, request.country])
    let opening = this.#openings.get(id)
    if (opening === undefined) {
      this.#assertCanOpen()
      opening = this.#open(id, { ...request, key }).finally(() => this.#openings.delete(id))
      this.#openings.set(id, opening)
    }

    const response = await waitAtMost(this.#deps.clock, maxCheckoutWaitMs, opening)
    if (response !== undefined) return response

    // The checkout goes on, so this can't be OVERLOADED.
    throw new BazaarError('NO_QUORUM', 'the store is busy')
  }

  /** Closes an unpaid session, and puts its items back on sale. Safe to repeat. @throws BazaarError `ALREADY_PAID` */
  async release(sessionId: string): Promise<void> {
    // A paused copy's sessions belong to the shop that it was copied from.
    if (this.#deps.account.isPaused) throw createPaymentDownError()

    const order = await this.#findUnpaid(sessionId)
    const closed = order && (await this.#closePrevious(order))
    if (closed !== null) await this.#cancelPrevious(closed)
  }

  /** The key is logged forever, so it gets a hash of the address. The unlogged shop tag prevents guessing. */
  #scopeKey({ key, clientAddress }: CheckoutRequest): string {
    if (key.length >= minGlobalKeyLength) return key

    const scope = hash('sha256', `${this.#deps.account.shopTag} ${clientAddress}`, 'base64url')
    return `${scope.slice(0, minGlobalKeyLength)} ${key}`
  }

  #assertCanOpen(): void {
    const { account, health } = this.#deps
    account.assertOpen()

    if (health.isDown) throw createPaymentDownError()
    if (this.#openings.size >= maxOpeningCheckouts) {
      throw new BazaarError('OVERLOADED', `${maxOpeningCheckouts} customers are already waiting; try again in a minute`)
    }
  }

  async #open(id: string, request: CheckoutRequest): Promise<CheckoutResponse> {
    const { account, limits, cache, catchUp } = this.#deps
    const { key, network, lines } = request
    if (!(await catchUp.waitUntilDone())) throw createPaymentDownError()

    // A retry that names its own session must not cancel it.
    const unpaid = await this.#findUnpaid(request.instead)
    const previous = unpaid?.key === storeKeyPrefix + key ? null : unpaid
    const products = await Promise.all(lines.map(({ name }) => cache.getProduct(name)))

    // A product can be named in several ways, which must all count as one.
    const items = lines.map((line, index) => this.#toItem(products[index]?.name ?? line.name, line))
    const shipping = chooseShipping(account.settings.delivery, items, request)

    const ticket = limits.admit({
      id,
      network,
      lines: items,
      maxItemsPerProduct: account.settings.maxItemsPerProduct,
      paymentWindowMs: account.paymentWindowMs,
      replaces: previous?.number ?? null,
    })

    // Even free shipping is added to the order, because whoever packs it needs to know the method.
    const extras = shipping === null ? [] : [{ title: shipping.title, price: shipping.price }]
    const hasLimitedProduct = products.some(product => product?.perCustomer !== undefined)
    const needsShipping = getCartDelivery(items) !== 'none'
    const order = await this.#reserve({ key, lines, extras, hasLimitedProduct, needsShipping }, previous, ticket)
    if (order.state !== 'held') throw createEndedError(order)

    const session = await this.#getSession(order, request, shipping, previous?.payment.deadline)
    if (session?.url == null) throw createEndedError(order, session)
    if (ticket !== null) limits.beginPayment(ticket, account.paymentWindowMs)

    return { page: session.id, url: session.url, number: order.number, total: calculateOrderTotal(order) }
  }

  /** A draft gets the same error as a product that doesn't exist, which repeats only what the buyer sent. */
  #toItem(name: string, { name: requestedName, quantity }: LineRequest): LineRequest & DeliveryLine {
    const { isDraft, delivery = 'ship', opens = null, extraShipping = 0 } = this.#deps.describeItem(name) ?? {}
    if (isDraft) throw createUnknownProductError(normalizeProductName(requestedName))

    if (this.#deps.rebuilder.isOwed(name)) throw createPaymentDownError()

    if (isBeforeLaunch(opens, this.#deps.wallClock())) {
      const message = `${JSON.stringify(name)} goes on sale at ${opens}`
      throw new BazaarError('STORE_CLOSED', message, { cause: 'before-launch', name })
    }

    return { name, quantity, delivery, extraShipping }
  }

  /** Returns the order of a session that the buyer left without paying. Null if the id is unknown or it has ended. */
  async #findUnpaid(sessionId: string | undefined): Promise<StoreOrder | null> {
    const { orders, account } = this.#deps
    const order = sessionId === undefined ? null : await orders.findByStripeId(sessionId)
    if (order === null || order.payment.sessionId !== sessionId) return null
    if (order.payment.isVoid || order.payment.isTest !== requireStripe(account).isTest) return null
    assertNotOrdered(order)

    return order.state === 'held' && order.payment.status === 'open' ? order : null
  }

  async #reserve(cart: Cart, previous: StoreOrder | null, ticket: CartTicket | null): Promise<LoggedOrder> {
    const { orders, activeOrders, limits } = this.#deps

    try {
      const closed = previous && (await this.#closePrevious(previous))

      // The cancellation and the new order are sent back to back, so that nobody else gets the items in between.
      const canceling = closed && this.#cancelPrevious(closed)
      const [order] = await Promise.all([orders.reserve(cart), canceling])

      activeOrders.addCart(order, closed?.number)
      if (ticket !== null) limits.attach(ticket, order.number)
      return order
    } catch (error) {
      if (ticket?.orderNumber === null) limits.release(ticket)
      throw error
    }
  }

  /** Returns null if the earlier order has to stay, because Stripe doesn't have its session. */
  async #closePrevious(previous: StoreOrder): Promise<StoreOrder | null> {
    const { isClosed, order } = await this.#deps.settler.closeSession(previous)
    assertNotOrdered(order)
    return isClosed ? order : null
  }

  async #cancelPrevious(previous: StoreOrder): Promise<void> {
    const { orders } = this.#deps
    const payment = { ...previous.payment, status: 'unpaid' as const }

    await orders.updatePayment(previous, { payment, change: { state: 'cancelled' } }).catch(ignoreRejection)
  }

  /** Returns the order's session, and opens it first unless this is a retry. Null if Stripe no longer has it. */
  async #getSession(
    order: LoggedOrder,
    request: CheckoutRequest,
    shipping: Shipping | null,
    previousDeadline = 0,
  ): Promise<CheckoutSession | null> {
    const existing = withPayment(order)
    if (existing !== null) return this.#deps.sessions.get(existing)

    const session = await this.#createSession(order, request, shipping)
    this.#deps.sessions.remember(session)

    // The session is logged before the buyer gets its URL, so that every payment can be found after a crash.
    const delivery = shipping === null ? undefined : { title: shipping.title, isPickup: isPickupMethod(shipping) }
    const deadline = previousDeadline > order.created ? previousDeadline : undefined
    const attached = await this.#attach(order, { sessionId: session.id, isTest: session.isTest, deadline, delivery })

    if (attached?.state !== 'held') return null

    // If another server opened the same checkout at the same time, its session may be the one that was logged.
    return attached.payment.sessionId === session.id ? session : this.#deps.sessions.get(attached)
  }

  async #attach(order: LoggedOrder, session: OpenSession): Promise<StoreOrder | null> {
    const { orders } = this.#deps

    try {
      const updated = await attachSession(this.#deps, order, session)
      return updated ?? (await orders.findWithPayment(order.number))
    } catch (error) {
      // The items stay reserved.
      throw toUnknownOutcome(error)
    }
  }

  async #createSession(
    order: LoggedOrder,
    request: CheckoutRequest,
    shipping: Shipping | null,
  ): Promise<CheckoutSession> {
    const { account, orders, health, positions, catchUp } = this.#deps
    const idempotencyKey = hash('sha256', `${account.shopTag} ${order.key}`)

    try {
      // If the database has just lost data, or the key has just changed, the reserved items may already be sold.
      if ((await positions.hasNewDataLoss()) || !catchUp.isDone) throw createPaymentDownError()

      const sessionRequest = toSessionRequest(order, request, shipping, this.#deps)
      const session = await requireStripe(account).createSession(sessionRequest, idempotencyKey)
      health.observeCheckout(null)
      return session
    } catch (error) {
      // If this fails, the items stay reserved.
      await orders.cancelUnopened(order, getOrderETag(order)).catch(cause => Promise.reject(toUnknownOutcome(cause)))
      throw error instanceof StripeError ? this.#explainRejection(error) : error
    }
  }

  /** The buyer learns what is wrong with their cart. Any other reason is for the seller. */
  #explainRejection(error: StripeError): BazaarError {
    if (error.stripeCode === 'amount_too_small') {
      const message = `the total is below Stripe's minimum; add something to your cart. ${error.detail}`
      return new BazaarError('INVALID', message, { cause: 'minimum-total' })
    }

    // Stripe rejects a single price above its maximum before it adds up the total.
    const isPriceTooLarge = error.stripeCode === 'parameter_invalid_integer' && /amount\]?$/.test(error.parameter)
    if (error.stripeCode === 'amount_too_large' || isPriceTooLarge) {
      const message = `the total is above Stripe's maximum; split your order. ${error.detail}`
      return new BazaarError('INVALID', message, { cause: 'maximum-total' })
    }

    if (error.isRejection || error.status === 403) this.#deps.health.observeCheckout(error)
    return createPaymentDownError()
  }
}

function toSessionRequest(
  order: LoggedOrder,
  { home, cancelUrl = home, imageBaseUrl, language }: CheckoutRequest,
  shipping: Shipping | null,
  { account, describeItem }: CheckoutDeps,
): SessionRequest {
  const { currency, shopTag, settings } = account
  const terms = createTerms(settings, shipping?.text)

  return {
    currency,
    lines: order.lines.map(({ name, title = name, price, quantity }) => {
      const { imageUrl: imagePath, taxCode } = describeItem(name) ?? {}
      const imageUrl = imagePath && imageBaseUrl && new URL(imagePath, imageBaseUrl).href
      return { name, title, quantity, unitPrice: toMinorUnits(price, currency), imageUrl, taxCode }
    }),
    shipping: shipping && { ...shipping, price: toMinorUnits(shipping.price, currency) },
    metadata: {
      order: String(order.number),
      shop: shopTag,
      language,
      delivery: shipping?.title ?? '',
      ...terms,
      stripeTax: terms.stripeTax ?? '',
    },
    successUrl: `${home}${home.includes('?') ? '&' : '?'}paid={CHECKOUT_SESSION_ID}`,
    cancelUrl,
    allowsPromotionCodes: settings.promotionCodes,
    stripeTax: settings.stripeTax,
  }
}

/** A pending bank debit counts as paid here, because replacing its cart would order the items twice. */
function assertNotOrdered(order: StoreOrder): void {
  if (wasPaid(order) || isAwaitingDebit(order)) throw createAlreadyPaidError(order)
}

/** The error for a request whose order can no longer be paid. */
function createEndedError(order: LoggedOrder, session: CheckoutSession | null = null): BazaarError {
  const { number, state } = order
  if (wasPaid(order) || session?.status === 'paid' || session?.status === 'processing') {
    return createAlreadyPaidError(order)
  }

  const message = `the time to pay for order ${number} is over; order again with a new Idempotency-Key`
  return new BazaarError('WRONG_STATE', message, { state: state === 'held' ? 'expired' : state })
}

function createAlreadyPaidError({ number }: LoggedOrder): BazaarError {
  return new BazaarError('ALREADY_PAID', `order ${number} is already paid, or its bank debit is pending`)
}

function createPaymentDownError(): BazaarError {
  return new BazaarError('PAYMENT_DOWN', "this store can't take payments right now; try again in a few minutes")
}
