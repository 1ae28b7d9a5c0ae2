import type { CheckoutResponse } from '@bazaar/contract'
import { isPickupMethod } from '@bazaar/contract/store/cart-delivery'
import { signal } from '@preact/signals'
import {
  ApiRequestError,
  catchApiError,
  delay,
  generateIdempotencyKey,
  isRetryableApiError,
  requestOnce,
} from '../../shared/api.ts'
import { language, t } from '../../shared/i18n.ts'
import { reloadStorefrontInfo } from '../state/live-data.ts'
import { toStoreUrl } from '../state/store-info.ts'
import { cart, clearCheckoutSession, countUnits, readStoredCart, type StoredCart, updateCart } from './cart.ts'
import { cartItems, loadCartItems, orderableLines, updateCartItem } from './cart-items.ts'
import { cartCountry, cartTotal, selectedDelivery } from './cart-totals.ts'
import { describeCheckoutError } from './checkout-errors.ts'

/** How long a checkout request is retried. During a flash sale, a customer may have to wait a minute. */
const checkoutRetryTimeoutMs = 90_000

/** How long an unanswered checkout keeps its idempotency key. After that, it's sent as a new order. */
const keyReuseWindowMs = 10 * 60_000

/** If Stripe Checkout takes longer than this to open, the customer is asked to wait. */
const slowAfterMs = 1_500

/** After these, the page's products or settings are probably out of date. */
const outdatedPageReasons = ['INVALID', 'PRODUCT_NOT_FOUND', 'CUSTOMER_LIMIT', 'STORE_CLOSED']

/** The server sends these without looking up the key, so they say nothing about an earlier attempt. */
const closedStoreReasons = ['PAYMENT_DOWN', 'STORE_CLOSED']

/** A message that the customer has to read before continuing. */
export const cartMessage = signal('')
/** `waiting` starts after `slowAfterMs`, as when a reserved cart waits its turn under Stripe's rate limit. */
export const checkoutStatus = signal<'none' | 'asking' | 'waiting'>('none')

/** Reserves the cart and redirects to Stripe Checkout, or sets `cartMessage`. */
export async function beginCheckout(): Promise<void> {
  if (checkoutStatus.value !== 'none') return

  checkoutStatus.value = 'asking'
  cartMessage.value = ''
  const slowTimer = setTimeout(() => {
    checkoutStatus.value = 'waiting'
  }, slowAfterMs)

  try {
    const expectedTotal = cartTotal.value
    const { units } = cart.value
    const session = await createCheckoutSession()
    updateCart({ page: session.page, kept: units, sent: undefined })

    // Never send the customer to pay a total that differs from the one they saw.
    const isTotalUnchanged = Math.abs(session.total - expectedTotal) < 0.005
    if (isTotalUnchanged) return location.assign(session.url)

    await reloadCart()
    cartMessage.value = t('The shipping cost has changed. Please review your total.')
  } catch (error) {
    if (!(error instanceof ApiRequestError)) throw error
    await handleCheckoutError(error)
  } finally {
    clearTimeout(slowTimer)
  }

  checkoutStatus.value = 'none'
}

async function createCheckoutSession(): Promise<CheckoutResponse> {
  const request = getCheckoutRequest()
  let isInDoubt = request.key === readStoredCart().sent?.key
  updateCart({ sent: request })

  const options = { idempotencyKey: request.key, body: request.body, authToken: null }
  const deadline = performance.now() + checkoutRetryTimeoutMs

  while (true) {
    const result = await requestOnce('POST', '/checkout', options)
    if (!(result instanceof ApiRequestError)) return result.data

    const shouldGiveUp =
      isDefiniteFailure(result) || result.reason === 'TOO_MANY_REQUESTS' || performance.now() > deadline
    if (!isDefiniteFailure(result)) isInDoubt ||= result.isOutcomeUnknown
    if (shouldGiveUp) throw Object.assign(result, { isOutcomeUnknown: isInDoubt })

    // The jitter keeps a crowd of waiting customers from retrying all at once.
    await delay(500 + 1000 * Math.random())
  }
}

/** Returns the unanswered checkout request if there is a recent one, and otherwise builds a new one from the cart. */
function getCheckoutRequest(): NonNullable<StoredCart['sent']> {
  // If another tab has just sent this order, its idempotency key must be reused.
  const { sent, page } = readStoredCart()
  if (sent !== undefined && Date.now() - sent.at < keyReuseWindowMs) return sent

  const method = selectedDelivery.value
  const toAbsoluteUrl = (path: 'order' | 'cart') => new URL(toStoreUrl(path), document.baseURI).href
  const body = {
    lines: orderableLines.value.map(({ name, quantity, price }) => ({ name, quantity, price })),
    delivery: method?.title,
    deliveryIndex: method?.index,
    country: method === undefined || isPickupMethod(method) ? undefined : cartCountry.value,
    language,
    home: toAbsoluteUrl('order'),
    cancelUrl: toAbsoluteUrl('cart'),
    instead: page,
  }

  return { key: generateIdempotencyKey('store'), body, at: Date.now() }
}

/** Returns whether the server turned this attempt down. After a timeout, for example, an order may exist. */
const isDefiniteFailure = (error: ApiRequestError): boolean =>
  error.reason === 'PAYMENT_DOWN' || !isRetryableApiError(error)

/** If this fails, the next poll catches up. */
const reloadCart = () => catchApiError(() => Promise.all([reloadStorefrontInfo(), loadCartItems()]))

async function handleCheckoutError(error: ApiRequestError): Promise<void> {
  const { reason, details } = error
  const { page: paid } = cart.value
  if (reason === 'ALREADY_PAID' && paid !== undefined) return location.assign(toStoreUrl('order', { paid }))

  // With the same key, the customer gets the items that an earlier attempt may have reserved.
  const keepsKey = !isDefiniteFailure(error) || (error.isOutcomeUnknown && closedStoreReasons.includes(reason))
  if (reason === 'WRONG_STATE') clearCheckoutSession()
  else if (!keepsKey) updateCart({ sent: undefined })

  applyReportedChanges(details)
  if (outdatedPageReasons.includes(reason)) await reloadCart()
  cartMessage.value = describeCheckoutError(error)
}

/** Applies the prices and stock that a rejected checkout reports, which are newer than the last poll's. */
function applyReportedChanges({ prices = [], short = [] }: ApiRequestError['details']): void {
  for (const { name, price } of prices) updateCartItem(name, { price })

  for (const { name, stock } of short) {
    // The reported stock includes the units reserved for this customer. Anyone can buy the rest.
    const reserved = Math.min(countUnits(cart.value.kept, name), stock)
    updateCart({ kept: { ...cart.value.kept, [name]: reserved } })

    // Units that were there a moment ago have gone to a faster customer, who can't have paid yet.
    const { available: before = 0, inCarts = 0 } = cartItems.value.get(name) ?? {}
    const available = stock - reserved
    updateCartItem(name, { available, inCarts: inCarts + Math.max(0, before - available) })
  }
}
