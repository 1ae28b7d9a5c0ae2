import type { CheckoutBody, CheckoutResponse } from '@bazaar/contract'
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
import { persistedSignal } from '../../shared/storage.ts'
import { reloadStorefrontInfo } from '../state/live-data.ts'
import { toStoreUrl } from '../state/store-info.ts'
import {
  cart,
  clearCheckoutSession,
  countUnits,
  findUnansweredCheckout,
  hasNewItems,
  readStoredCart,
  type SentCheckout,
  updateCart,
} from './cart.ts'
import { cartItems, loadCartItems, orderableLines, updateCartItem } from './cart-items.ts'
import { cartCountry, cartTotal, selectedDelivery } from './cart-totals.ts'
import { describeCheckoutError } from './checkout-errors.ts'
import { checkPreviousCheckout } from './previous-checkout.ts'

/** How long a checkout request is retried. During a flash sale, a customer may have to wait a minute. */
const checkoutRetryTimeoutMs = 90_000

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

/** Whether this tab is waiting for a checkout. Unlike `checkoutStatus`, it survives a reload. */
const isInLine = persistedSignal('in-line', false)

/** Resumes a checkout that a reload interrupted, unless the cart has changed. Load the cart's items first. */
export async function resumeCheckout(): Promise<void> {
  if (!isInLine.value || checkoutStatus.value !== 'none') return

  isInLine.value = false
  const sent = findUnansweredCheckout(readStoredCart())
  if (sent !== undefined && isSameOrder(sent.body, describeCart())) await beginCheckout()
}

/** Reserves the cart and redirects to Stripe Checkout, or sets `cartMessage`. */
export async function beginCheckout(): Promise<void> {
  if (checkoutStatus.value !== 'none') return

  checkoutStatus.value = 'asking'
  isInLine.value = true
  cartMessage.value = ''
  const slowTimer = setTimeout(() => {
    checkoutStatus.value = 'waiting'
  }, slowAfterMs)

  try {
    const body = describeCart()

    // The earlier checkout may have been paid or have ended since the last poll, which changes what is left to order.
    if (cart.value.page !== undefined) {
      await checkPreviousCheckout(false)
      if (cart.value.page === undefined) await reloadCart()
    }

    const session = isSameOrder(body, describeCart()) ? await openSession(body) : null

    // Never send the customer to pay for anything but what they see. Another tab or a new price can change the cart.
    const isCartUnchanged = session !== null && isSameOrder(body, describeCart())
    if (isCartUnchanged && Math.abs(session.total - cartTotal.value) < 0.005) return location.assign(session.url)

    await reloadCart()
    cartMessage.value = isCartUnchanged
      ? t('The shipping cost has changed. Please review your total.')
      : t('Your cart has changed. Please review it.')
  } catch (error) {
    if (!(error instanceof ApiRequestError)) throw error
    await handleCheckoutError(error)
  } finally {
    clearTimeout(slowTimer)
    isInLine.value = false
  }

  checkoutStatus.value = 'none'
}

/**
 * Returns a Checkout Session for the cart. An earlier request without a response is retried first, even if the cart has
 * changed. It may have reserved items, and a new checkout needs its session's ID to take them over.
 */
async function openSession(body: CheckoutBody): Promise<CheckoutResponse> {
  // This reads the storage, because another tab may have just sent a checkout.
  const earlier = findUnansweredCheckout(readStoredCart())
  if (earlier !== undefined) {
    const result = await sendCheckout(earlier)
    const isSame = isSameOrder(earlier.body, body)

    if (!(result instanceof ApiRequestError)) {
      if (isSame) return result
    } else if (!canStartOver(result, isSame)) {
      throw result
    }
  }

  const key = generateIdempotencyKey('store')
  const result = await sendCheckout({ key, body: { ...body, instead: readStoredCart().page }, at: Date.now() })
  if (result instanceof ApiRequestError) throw result
  return result
}

/** Whether to send a new checkout after the retry of an unanswered one has failed with this error. */
function canStartOver(error: ApiRequestError, isSameCart: boolean): boolean {
  // The earlier checkout has ended. If another tab has replaced it, a new one would close the session in that tab.
  if (error.reason === 'WRONG_STATE') {
    const { sent, page } = readStoredCart()
    return sent === undefined && page === undefined
  }
  if (isSameCart) return false

  // The cart has changed, and may no longer have the item that hit a limit or hasn't launched yet.
  const dependsOnItems = error.reason === 'TOO_MANY_REQUESTS' || error.details.cause === 'before-launch'
  return dependsOnItems || !mayHaveReserved(error)
}

/** Keeps the request in the stored cart for as long as its outcome is unknown. */
async function sendCheckout(request: SentCheckout): Promise<CheckoutResponse | ApiRequestError> {
  const isStored = () => readStoredCart().sent?.key === request.key
  const wasSentBefore = isStored()
  updateCart({ sent: request })

  const result = await postUntilAnswered(request, wasSentBefore)

  // A checkout that fails at Stripe reserves its items briefly, and a poll may have seen them as reserved. Reload the
  // stock before forgetting the request, or those units would look like another customer's.
  const hasFailedAtStripe = result instanceof ApiRequestError && result.reason === 'PAYMENT_DOWN'
  const showsReserved = request.body.lines.some(({ name }) => cartItems.value.get(name)?.inCarts)
  if (hasFailedAtStripe && showsReserved) await catchApiError(() => loadCartItems())

  // Another tab got the response first, and may have moved on to another checkout.
  if (!isStored()) return result

  if (!(result instanceof ApiRequestError)) {
    const kept = Object.fromEntries(request.body.lines.map(({ name, quantity }) => [name, quantity]))
    updateCart({ page: result.page, kept, sent: undefined })
  } else if (!mayHaveReserved(result)) {
    updateCart({ sent: undefined })
    if (result.reason === 'WRONG_STATE') clearCheckoutSession()
  }
  return result
}

async function postUntilAnswered(
  { key, body }: SentCheckout,
  wasSentBefore: boolean,
): Promise<CheckoutResponse | ApiRequestError> {
  const deadline = performance.now() + checkoutRetryTimeoutMs
  let isInDoubt = wasSentBefore

  while (true) {
    const result = await requestOnce('POST', '/checkout', { idempotencyKey: key, body, authToken: null })
    if (!(result instanceof ApiRequestError)) return result.data

    const shouldGiveUp =
      isDefiniteFailure(result) || result.reason === 'TOO_MANY_REQUESTS' || performance.now() > deadline
    if (!isDefiniteFailure(result)) isInDoubt ||= result.isOutcomeUnknown
    if (shouldGiveUp) return Object.assign(result, { isOutcomeUnknown: isInDoubt })

    // The jitter keeps a crowd of waiting customers from retrying all at once.
    await delay(500 + 1000 * Math.random())
  }
}

/** The checkout request for the cart as the page shows it. */
function describeCart(): CheckoutBody {
  const method = selectedDelivery.value
  const toAbsoluteUrl = (path: 'order' | 'cart') => new URL(toStoreUrl(path), document.baseURI).href

  return {
    lines: orderableLines.value.map(({ name, quantity, price }) => ({ name, quantity, price })),
    delivery: method?.title,
    deliveryIndex: method?.index,
    country: method === undefined || isPickupMethod(method) ? undefined : cartCountry.value,
    language,
    home: toAbsoluteUrl('order'),
    cancelUrl: toAbsoluteUrl('cart'),
  }
}

function isSameOrder(a: CheckoutBody, b: CheckoutBody): boolean {
  const summarize = ({ lines, delivery, deliveryIndex, country }: CheckoutBody) =>
    JSON.stringify([lines, delivery, deliveryIndex, country])
  return summarize(a) === summarize(b)
}

/** Returns whether the server turned this attempt down. After a timeout, for example, an order may exist. */
const isDefiniteFailure = (error: ApiRequestError): boolean =>
  error.reason === 'PAYMENT_DOWN' || !isRetryableApiError(error)

/** Whether an attempt may have reserved the items. If so, only a retry with the same idempotency key can get them. */
const mayHaveReserved = (error: ApiRequestError): boolean =>
  error.isOutcomeUnknown && (!isDefiniteFailure(error) || closedStoreReasons.includes(error.reason))

/** If this fails, the next poll catches up. */
const reloadCart = () => catchApiError(() => Promise.all([reloadStorefrontInfo(), loadCartItems()]))

async function handleCheckoutError(error: ApiRequestError): Promise<void> {
  const { reason, details } = error
  const { page: paid } = cart.value
  if (reason === 'ALREADY_PAID' && paid !== undefined) {
    if (!hasNewItems()) return location.assign(toStoreUrl('order', { paid }))

    await checkPreviousCheckout(false)
    cartMessage.value = t('Your cart has changed. Please review it.')
    return
  }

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
