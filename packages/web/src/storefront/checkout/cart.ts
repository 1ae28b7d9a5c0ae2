import type { CheckoutResponse, ShippingMethod } from '@bazaar/contract'
import { calculateShippingPrice } from '@bazaar/contract/money'
import { computed, signal } from '@preact/signals'
import { ApiRequestError, delay, generateIdempotencyKey, isRetryableApiError, requestOnce } from '../../shared/api.ts'
import { language, t } from '../../shared/i18n.ts'
import { getStorageKey, persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import type { StorefrontProduct } from '../../shared/store-types.ts'
import { loadStorefrontInfo, loadStorefrontProducts, storefrontInfo, storefrontProducts } from '../catalog.ts'

/** How long a checkout request is retried. During a flash sale, a customer may have to wait a minute. */
const checkoutRetryTimeoutMs = 90_000

/** How long an unanswered checkout keeps its idempotency key. After that, it's sent as a new order. */
const keyReuseWindowMs = 10 * 60_000

/** If Stripe Checkout takes longer than this to open, the customer is asked to wait. */
const slowAfterMs = 1_500

type Quantities = Readonly<Record<string, number>>

interface StoredCart {
  readonly units: Quantities
  readonly delivery?: string
  /** The ID of a Checkout Session that the customer left without paying. */
  readonly page?: string
  /** The units that are still reserved for that Checkout Session. */
  readonly kept?: Quantities
  /** The checkout request that has no response yet. A retry reuses its key, so it can't create a second order. */
  readonly sent?: { readonly key: string; readonly body: object; readonly at: number }
}

export const cart = persistedSignal<StoredCart>('store', { units: {} }, safeLocalStorage)

function updateCart(change: Partial<StoredCart>): void {
  cart.value = { ...cart.value, ...change }
}

/** Forgets a closed Checkout Session and the units that were reserved for it. */
export const clearCheckoutSession = (): void => updateCart({ page: undefined, kept: undefined, sent: undefined })

/** A message that the customer has to read before continuing. */
export const checkoutError = signal('')
const priceChangedMessage = t('A price has just changed. Please look at the total again.')
export const checkoutStatus = signal<'none' | 'asking' | 'waiting'>('none')

/** Returns how many units this customer can order, including those already reserved for them. */
export const getAvailableQuantity = ({ name, quantity }: StorefrontProduct): number =>
  quantity + (cart.value.kept?.[name] ?? 0)

/** Returns how many units of a product one order may have, whatever the stock. */
export const getQuantityLimit = ({ perCustomer = Infinity }: StorefrontProduct): number =>
  Math.min(perCustomer, storefrontInfo.value?.maxItemsPerProduct ?? Infinity)

export function updateCartQuantities(changes: Quantities): void {
  const units = Object.entries({ ...cart.value.units, ...changes }).filter(([, quantity]) => quantity > 0)
  updateCart({ units: Object.fromEntries(units), sent: undefined })
  checkoutError.value = ''
}

export const selectShippingMethod = ({ title }: ShippingMethod): void =>
  updateCart({ delivery: title, sent: undefined })

export const cartLines = computed(() =>
  Object.entries(cart.value.units).flatMap(([name, requested]) => {
    const product = storefrontProducts.value.get(name)
    if (product === undefined) return []
    return [
      { product, requested, quantity: Math.min(requested, getAvailableQuantity(product), getQuantityLimit(product)) },
    ]
  }),
)

/** The cart lines that ask for more units than are available or allowed. */
export const reducedLines = computed(() => cartLines.value.filter(({ requested, quantity }) => quantity < requested))

export const cartSubtotal = computed(() =>
  cartLines.value.reduce((sum, { product, quantity }) => sum + quantity * product.price, 0),
)

export const selectedShippingMethod = computed((): ShippingMethod | undefined => {
  const methods = storefrontInfo.value?.delivery ?? []
  return methods.find(({ title }) => title === cart.value.delivery) ?? methods[0]
})

export const cartItemCount = computed(() => cartLines.value.reduce((sum, { quantity }) => sum + quantity, 0))

export const getShippingPrice = (method: ShippingMethod | undefined): number =>
  method === undefined ? 0 : calculateShippingPrice(method, cartItemCount.value)

/** The total before any discount code, and before the tax that Stripe adds. */
export const cartTotal = computed(() => cartSubtotal.value + getShippingPrice(selectedShippingMethod.value))

/** Returns the storefront's URL or, given a Checkout Session ID, the URL of that order's confirmation. */
export function getStorefrontUrl(checkoutSessionId?: string): string {
  const url = new URL(location.href)
  url.searchParams.delete('paid')
  if (checkoutSessionId !== undefined) url.searchParams.set('paid', checkoutSessionId)
  url.hash = ''

  return url.href
}

/** Reserves the cart and redirects to Stripe Checkout, or sets `checkoutError`. */
export async function beginCheckout(): Promise<void> {
  if (checkoutStatus.value !== 'none') return

  checkoutStatus.value = 'asking'
  checkoutError.value = ''
  const slowTimer = setTimeout(() => {
    checkoutStatus.value = 'waiting'
  }, slowAfterMs)

  try {
    const expectedTotal = cartTotal.value
    const session = await createCheckoutSession()
    updateCart({ page: session.page, kept: cart.value.units, sent: undefined })

    // Never send the customer to pay a total that differs from the one they saw.
    const isTotalUnchanged = Math.abs(session.total - expectedTotal) < 0.005
    if (isTotalUnchanged) return location.assign(session.url)

    await Promise.all([loadStorefrontInfo(), loadStorefrontProducts()])
    checkoutError.value = priceChangedMessage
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
  updateCart({ sent: request })

  const options = { idempotencyKey: request.key, body: request.body, authToken: null }
  const deadline = performance.now() + checkoutRetryTimeoutMs

  while (true) {
    const result = await requestOnce<{ data: CheckoutResponse }>('POST', '/checkout', options)
    if (!(result instanceof ApiRequestError)) return result.data

    const shouldGiveUp =
      isDefiniteFailure(result) || result.reason === 'TOO_MANY_REQUESTS' || performance.now() > deadline
    if (shouldGiveUp) throw result

    // The jitter keeps a crowd of waiting customers from retrying all at once.
    await delay(500 + 1000 * Math.random())
  }
}

/** Returns the unanswered checkout request if there is a recent one, and otherwise builds a new one from the cart. */
function getCheckoutRequest(): NonNullable<StoredCart['sent']> {
  // Read browser storage directly: if another tab has just sent this order, its idempotency key must be reused.
  const stored: Partial<StoredCart> = JSON.parse(safeLocalStorage.getItem(getStorageKey('store')) ?? '{}')
  if (stored.sent !== undefined && Date.now() - stored.sent.at < keyReuseWindowMs) return stored.sent

  const lines = cartLines.value.map(({ product: { name, price }, quantity }) => ({ name, quantity, price }))
  const delivery = selectedShippingMethod.value?.title
  const body = { lines, delivery, language, home: getStorefrontUrl(), instead: stored.page }
  return { key: generateIdempotencyKey('store'), body, at: Date.now() }
}

/** Returns whether this error proves that no order was created. After a timeout, for example, one may exist. */
const isDefiniteFailure = (error: ApiRequestError): boolean =>
  error.reason === 'PAYMENT_DOWN' || !isRetryableApiError(error)

const messagesByReason: Readonly<Record<string, string>> = {
  // The cart view explains a shortage itself, line by line.
  OUT_OF_STOCK: '',
  PRICE_CHANGED: priceChangedMessage,
  STORE_CLOSED: t('The shop is closed right now. You have not paid anything.'),
  PAYMENT_DOWN: t('The shop cannot take money right now. You have not paid anything, and your basket stays.'),
  TOO_MANY_REQUESTS: t('Your network has too many unpaid items reserved. Pay for them, or try again in a few minutes.'),
  UNREACHABLE: t('The shop does not answer. Please try again: it stays one order.'),
}

/** These rejections all have the reason `INVALID`, so only their English messages tell them apart. */
const invalidCartMessages: readonly [pattern: RegExp, message: string][] = [
  [/Stripe's minimum/, t('Your total is below the minimum that we can charge. Add something to your cart.')],
  [/Stripe's maximum/, t('Your total is above the maximum that we can charge. Split it into several orders.')],
  [/different products|^lines must/, t('Your cart has too many different products. Split it into several orders.')],
]

function describeCheckoutError({ reason, message }: ApiRequestError): string | undefined {
  if (reason !== 'INVALID') return messagesByReason[reason]
  return invalidCartMessages.find(([pattern]) => pattern.test(message))?.[1]
}

async function handleCheckoutError(error: ApiRequestError): Promise<void> {
  const { reason, details } = error
  if (reason === 'ALREADY_PAID') return location.assign(getStorefrontUrl(cart.value.page))

  const reserved = applyReportedChanges(details)
  updateCart({ kept: reserved, sent: isDefiniteFailure(error) ? undefined : cart.value.sent })

  const message = describeCheckoutError(error)
  checkoutError.value = message ?? t('Something has changed in the shop. Please look at your basket again.')
  if (message === undefined || reason === 'STORE_CLOSED')
    await Promise.all([loadStorefrontInfo(), loadStorefrontProducts()])
}

/** Applies the prices and stock that a rejected checkout reports. Returns the units that are still reserved. */
function applyReportedChanges(details: ApiRequestError['details']): Quantities {
  const reserved = { ...cart.value.kept }
  const products = new Map(storefrontProducts.value)

  const updateProduct = (name: string, update: Partial<StorefrontProduct>) => {
    const product = products.get(name)
    if (product !== undefined) products.set(name, { ...product, ...update })
  }

  for (const { name, price } of details.prices ?? []) updateProduct(name, { price })
  for (const { name, stock } of details.short ?? []) {
    // The reported stock includes the units reserved for this customer. Anyone can buy the rest.
    reserved[name] = Math.min(reserved[name] ?? 0, stock)
    updateProduct(name, { quantity: stock - reserved[name] })
  }

  storefrontProducts.value = products
  return reserved
}
