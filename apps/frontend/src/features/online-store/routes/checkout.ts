import {
  type Address,
  BazaarError,
  BuyerOrder,
  CheckoutBody,
  CheckoutResponse,
  CheckoutSessionId,
  calculateOrderTotal,
  chooseLanguage,
  dataEnvelope,
  isPickup,
  type LoggedOrder,
  maxCartLookupItems,
  member,
  rethrowUnexpected,
  sumAmounts,
  sumStripeRefunds,
  WithdrawalReceipt,
  WithdrawalRequest,
  wasPaid,
} from '@bazaar/contract'
import { getOriginalNumber } from '@bazaar/contract/log/original-numbers'
import { isPickedUp } from '@bazaar/contract/rules/order-status'
import type { FastifyRequest } from 'fastify'
import Type from 'typebox'
import { KeyHeaders, withRetryKey } from '../../../http/idempotency-key.ts'
import { listAcceptedLanguages } from '../../../http/negotiation.ts'
import { findLocalProxyClient } from '../../../http/proxy-watch.ts'
import type { PublicApp } from '../../../http/public-app.ts'
import { getClientKey, isPrivateClient, parseClientAddress, RateLimiter } from '../../../http/rate-limit.ts'
import { publicRoute, readErrors, writeErrors } from '../../../http/route-options.ts'
import type { BuyerRecord } from '../../../orders/buyers/buyer-entry.ts'
import { toTrackingDetails } from '../../../orders/order-details.ts'
import type { FeatureContext } from '../../../wiring/feature-context.ts'
import { findCartItems } from '../checkout/cart-items.ts'
import { getOrderTerms } from '../checkout/order-terms.ts'
import { describeWithdrawals } from '../checkout/withdrawals.ts'
import { sumUnfinishedRefunds } from '../payments/refund-settlement.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { StoreSettings } from '../storage/stored-settings.ts'
import type { StoreServices } from './deps.ts'
import { AnyQuery } from './schemas.ts'

/** Someone could withdraw from another buyer's order by guessing its number and email address. */
const maxWithdrawalsPerSecond = 1

const SessionParams = Type.Object({ page: member(CheckoutSessionId, 'The ID of the Checkout Session.') })
const CartQuery = Type.Object({ name: Type.Optional(Type.Union([Type.String(), Type.Array(Type.String())])) })

type CheckoutRouteDeps = Pick<FeatureContext, 'access' | 'publicUrl' | 'proxyWatch' | 'cache'> &
  Pick<StoreServices, 'store' | 'listings' | 'payments'>
type BuyerOrderDeps = Pick<FeatureContext, 'buyers' | 'orderNumbers'> & Pick<StoreServices, 'store' | 'payments'>

/**
 * The routes that buyers use until they pay. Stripe calls no webhook afterward: `Settler` marks the order as paid
 * when the buyer returns (`BuyerOrders.find`), or when polling finds the payment (`StripeEventFeed`).
 */
export async function checkoutRoutes(app: PublicApp, deps: CheckoutRouteDeps): Promise<void> {
  registerCartRoute(app, deps)
  registerBeginRoute(app, deps)
  registerSessionRoutes(app, deps)
}

function registerCartRoute(app: PublicApp, { cache, store, listings }: CheckoutRouteDeps): void {
  app.get(
    '/page/cart',
    { ...publicRoute, schema: { hide: true, querystring: CartQuery } },
    async ({ query }, reply) => {
      const names = [query.name ?? []].flat()
      if (names.length > maxCartLookupItems) {
        throw new BazaarError('INVALID', `name may be given at most ${maxCartLookupItems} times, got ${names.length}`)
      }

      reply.header('cache-control', 'no-store')
      return { data: await findCartItems({ store, listings, cache }, names), state: store.state }
    },
  )
}

function registerBeginRoute(app: PublicApp, deps: CheckoutRouteDeps): void {
  const { checkout } = deps.payments

  app.post(
    '/checkout',
    {
      config: { requires: 'nothing', acceptsToken: true },
      schema: {
        operationId: 'beginCheckout',
        tags: ['checkout'],
        summary: 'Reserve items for a customer, and open a Stripe Checkout Session to pay for them',
        description:
          'Send the customer to `url`. After paying, they return to `home` with `?paid=cs_…`. During a rush, the response may take several seconds. A token with the `orders` permission is exempt from the limits on unpaid carts per network.',
        body: CheckoutBody,
        headers: KeyHeaders,
        requestExamples: { 'one item': { lines: [{ name: 'LP-01', quantity: 1 }] } },
        response: { 200: dataEnvelope(CheckoutResponse) },
        errors: [
          'PRODUCT_NOT_FOUND',
          'OUT_OF_STOCK',
          'PRICE_CHANGED',
          'STORE_CLOSED',
          'PAYMENT_DOWN',
          'ALREADY_PAID',
          'CUSTOMER_LIMIT',
          'WRONG_STATE',
          'KEY_REUSED',
          ...writeErrors,
        ],
      },
    },
    async (request, reply) => {
      const { cancelUrl } = request.body
      const home = requireReturnUrl(request, 'home', deps)
      const proxyClient = findLocalProxyClient(request)
      const address = proxyClient ?? request.ip
      const servesManyBuyers = isPrivateClient(address) || deps.access.hasPermission('orders', request)

      const cart = {
        ...request.body,
        home,
        cancelUrl: cancelUrl === undefined ? home : requireReturnUrl(request, 'cancelUrl', deps),
        imageBaseUrl: deps.publicUrl.getImageBaseUrl(request, home),
        clientAddress: parseClientAddress(request.ip)?.toString() ?? '',
        network: servesManyBuyers ? '' : getClientKey(address),
        language: chooseLanguage(request.body.language ?? listAcceptedLanguages(request)),
      }

      try {
        return { data: await withRetryKey(request, reply, key => checkout.begin({ ...cart, key })) }
      } catch (error) {
        const isLimited = error instanceof BazaarError && error.reason === 'TOO_MANY_REQUESTS'
        if (isLimited && proxyClient !== null) deps.proxyWatch.observeLimitedCart()
        throw error
      }
    },
  )
}

function registerSessionRoutes(app: PublicApp, { payments }: CheckoutRouteDeps): void {
  app.get(
    '/page/checkout/:page',
    { ...publicRoute, schema: { hide: true, params: SessionParams } },
    async ({ params: { page } }, reply) => {
      reply.header('cache-control', 'no-store')
      return { data: { isOpen: await payments.buyerOrders.isOpen(page) } }
    },
  )

  app.delete(
    '/page/checkout/:page',
    { ...publicRoute, schema: { hide: true, params: SessionParams } },
    async ({ params: { page } }) => {
      await payments.checkout.release(page)
      return { data: { page } }
    },
  )
}

/** The routes that buyers use after they have paid. */
export async function buyerOrderRoutes(app: PublicApp, deps: BuyerOrderDeps): Promise<void> {
  const { buyers, orderNumbers, store } = deps
  const { buyerOrders } = deps.payments

  app.get(
    '/checkout/:page',
    {
      config: { requires: 'nothing' },
      schema: {
        operationId: 'getCheckout',
        tags: ['checkout'],
        summary: 'Get the order for a Checkout Session',
        params: SessionParams,
        response: { 200: dataEnvelope(BuyerOrder) },
        errors: ['ORDER_NOT_FOUND', 'STORE_CLOSED', 'PAYMENT_DOWN', ...readErrors],
      },
    },
    async ({ params: { page } }) => {
      if (!store.exists) throw new BazaarError('STORE_CLOSED', 'this shop has no online store')

      // The page is still useful without the address, and an open cart has none.
      const found = await buyerOrders.find(page)
      const { status, isVoid } = found.payment
      const isOpenCart = status === 'open' && !wasPaid(found)
      const record = isOpenCart ? null : await buyers.get(found.number).catch(rethrowUnexpected)

      // An abandoned cart is `unpaid` too, but only a completed checkout saves a buyer.
      const hasDebitFailed = status === 'unpaid' && !isVoid && record?.isComplete === true
      const { order, isTotalEstimated } =
        status === 'unpaid' && !hasDebitFailed
          ? { order: found, isTotalEstimated: false }
          : await buyerOrders.addDebitAmounts(found)

      const { takenBack, replacements: orders } = await buyerOrders.readExchanges(order)
      const data = {
        ...toBuyerOrder(order, record ?? null, store.settings),
        ...(hasDebitFailed && { hasDebitFailed }),
        ...(isTotalEstimated && { isTotalEstimated }),
        takenBack,
      }
      const replacements = orders.map(other => toShipment(other, record?.buyer?.address))
      return { data: replacements.length === 0 ? data : { ...data, replacements } }
    },
  )

  const withdrawalLimiter = new RateLimiter(maxWithdrawalsPerSecond)
  app.post(
    '/withdrawals',
    {
      config: { requires: 'nothing' },
      schema: {
        operationId: 'createWithdrawal',
        tags: ['checkout'],
        summary: "Record a customer's withdrawal from an order",
        description:
          'Retrying is safe: until the seller resolves the withdrawal, the same `items` within an hour return the first receipt. Each client can send one request per second.',
        querystring: AnyQuery,
        body: WithdrawalRequest,
        requestExamples: { 'the whole order': { number: 13, email: 'customer@example.com' } },
        errors: ['ORDER_NOT_FOUND', 'WRONG_STATE', 'STORE_CLOSED', 'PAYMENT_DOWN', ...writeErrors],
        response: { 200: dataEnvelope(WithdrawalReceipt) },
      },
    },
    async request => {
      if (!withdrawalLimiter.tryAcquire(getClientKey(request.ip), performance.now())) {
        throw new BazaarError('TOO_MANY_REQUESTS', 'you can send one withdrawal per second; try again')
      }

      const { body } = request
      const resolved = body.number === undefined ? body : { ...body, number: await orderNumbers.resolve(body.number) }
      return { data: await buyerOrders.withdraw(resolved) }
    },
  )
}

function toBuyerOrder(order: StoreOrder, record: BuyerRecord | null, settings: StoreSettings): BuyerOrder {
  const buyer = record?.buyer
  const { number, extras = [], refunded = 0, created, payment } = order
  const address = isPickup(order) ? null : (buyer?.address ?? null)
  const state = getBuyerState(order)

  return {
    number,
    originalNumber: getOriginalNumber(order),
    state,
    isSlow: payment.status === 'processing' && !payment.isVoid,
    ...toShipment(order, address),
    extras: [...extras],
    total: calculateOrderTotal(order),
    refunded,
    refundedOutside: Math.max(0, sumAmounts([refunded, -sumStripeRefunds(order)])) || undefined,
    ...(state === 'refunded' && { pendingRefunds: sumUnfinishedRefunds(order, Date.now()) }),
    ...(state === 'refunded' && !wasPaid(order) && { isPaidTooLate: true }),
    withdrawnAt: payment.withdrawnAt ?? null,
    withdrawals: describeWithdrawals(order, record?.withdrawnItems),
    tax: payment.tax ?? 0,
    needsShipping: order.packed !== undefined,
    createdAt: new Date(created).toISOString(),
    delivery: payment.delivery ?? null,
    terms: getOrderTerms(order, record, settings),
    ...(isPickedUp(order) && { isPickedUp: true }),
    shippingAddress: address && { name: buyer?.name ?? null, ...address },
  }
}

function toShipment({ lines, shipped, tracking }: LoggedOrder, address: Address | null | undefined) {
  return {
    lines: [...lines],
    shippedAt: shipped ? new Date(shipped).toISOString() : null,
    tracking: tracking ? toTrackingDetails(tracking, address) : null,
  }
}

function getBuyerState(order: StoreOrder): BuyerOrder['state'] {
  const { state, packed, refunded = 0, payment } = order
  if (payment.isVoid) return 'ended'

  // A debit can outlast its reservation, and still places the order if the items are there when it arrives.
  if (state === 'held' || (state === 'expired' && payment.status === 'processing')) return 'unpaid'
  if (state !== 'placed') return payment.status === 'paid' || refunded > 0 ? 'refunded' : 'ended'
  if (refunded > 0 && refunded >= calculateOrderTotal(order)) return 'refunded'

  return packed ? 'packed' : 'paid'
}

/** The URL to which buyers return from Stripe Checkout. */
function requireReturnUrl(
  request: FastifyRequest<{ Body: CheckoutBody }>,
  field: 'home' | 'cancelUrl',
  { publicUrl, proxyWatch }: CheckoutRouteDeps,
): string {
  const requested = request.body[field]
  const url = publicUrl.resolveReturnUrl(request, requested)
  if (url !== null) return url

  const rule = `${field} must be a page of this shop or of a site in --cors`
  const problem = `${rule}, got ${JSON.stringify(requested)}`
  const isBehindProxy = publicUrl.base === null && proxyWatch.observeRejectedReturn(request, requested ?? '')
  if (!isBehindProxy) throw new BazaarError('INVALID', problem)

  const fix = 'if a proxy serves the shop at that URL, set the option --public-url'
  throw new BazaarError('INVALID', `${problem}; ${fix}`, { cause: 'public-url' })
}
