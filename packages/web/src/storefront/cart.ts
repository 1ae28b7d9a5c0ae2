import { computed, signal } from '@preact/signals'
import { ApiRequestError, delay, generateIdempotencyKey, isRetryableApiError, requestOnce } from '../shared/api.ts'
import { t } from '../shared/i18n.ts'
import { getStorageKey, persistedSignal, safeLocalStorage } from '../shared/storage.ts'
import {
  loadStorefrontProducts,
  loadStoreInfo,
  type StorefrontProduct,
  type StorefrontShippingMethod,
  storefrontProducts,
  storeInfo,
} from './catalog.ts'

/** How long the request for a Stripe payment page is retried, in ms. In a rush, a customer may have to wait a minute. */
const orderPatienceMs = 90_000

/** How long an unanswered order is resent with the same idempotency key, in ms. After that, it is sent as a new order. */
const sentMaxMs = 10 * 60_000

/** If the payment page takes longer than this many ms to open, the customer sees a message asking him to wait. */
const slowAfterMs = 1_500

type Units = Readonly<Record<string, number>>

interface StoredCart {
  readonly units: Units
  readonly delivery?: string
  /** The id of a Stripe payment page that the customer left without paying. */
  readonly page?: string
  /** The units that are still reserved for the customer, who went to the payment page but has not paid. */
  readonly kept?: Units
  /** The checkout request that has no response yet. A retry reuses its idempotency key, so that no second order is made. */
  readonly sent?: { readonly key: string; readonly body: object; readonly at: number }
}

export const cart = persistedSignal<StoredCart>('store', { units: {} }, safeLocalStorage)

function note(change: Partial<StoredCart>): void {
  cart.value = { ...cart.value, ...change }
}

/** Forgets a closed Stripe payment page, and the units that were reserved for that payment. */
export const clearCheckoutSession = (): void => note({ page: undefined, kept: undefined, sent: undefined })

/** A message that the customer has to read before he can go on */
export const checkoutError = signal('')
const priceChanged = t('A price has just changed. Please look at the total again.')
export const checkoutStatus = signal<'none' | 'asking' | 'waiting'>('none')

/** How many units this customer can order, including those already reserved for him */
export const getAvailableQuantity = ({ name, quantity }: StorefrontProduct): number =>
  quantity + (cart.value.kept?.[name] ?? 0)

export function updateCartQuantities(changes: Units): void {
  const units = Object.entries({ ...cart.value.units, ...changes }).filter(([, quantity]) => quantity > 0)
  note({ units: Object.fromEntries(units), sent: undefined })
  checkoutError.value = ''
}

export const selectShippingMethod = ({ title }: StorefrontShippingMethod): void =>
  note({ delivery: title, sent: undefined })

export const cartLines = computed(() =>
  Object.entries(cart.value.units).flatMap(([name, wanted]) => {
    const piece = storefrontProducts.value.get(name)
    return piece === undefined ? [] : [{ piece, wanted, quantity: Math.min(wanted, getAvailableQuantity(piece)) }]
  }),
)

/** The basket items of which the customer wants more units than are still available */
export const understockedLines = computed(() => cartLines.value.filter(({ wanted, quantity }) => quantity < wanted))

export const cartSubtotal = computed(() =>
  cartLines.value.reduce((sum, { piece, quantity }) => sum + quantity * piece.price, 0),
)

export const selectedShippingMethod = computed((): StorefrontShippingMethod | undefined => {
  const ways = storeInfo.value?.delivery ?? []
  return ways.find(({ title }) => title === cart.value.delivery) ?? ways[0]
})

export const cartTotal = computed(() => cartSubtotal.value + (selectedShippingMethod.value?.price ?? 0))

/** The online store's URL. With `page`, the id of a Stripe payment page, returns the URL of that order's confirmation. */
export function getStorefrontUrl(page?: string): string {
  const url = new URL(location.href)
  url.searchParams.delete('paid')
  if (page !== undefined) url.searchParams.set('paid', page)
  url.hash = ''

  return url.href
}

export async function beginCheckout(): Promise<void> {
  if (checkoutStatus.value !== 'none') return

  checkoutStatus.value = 'asking'
  checkoutError.value = ''
  const timer = setTimeout(() => {
    checkoutStatus.value = 'waiting'
  }, slowAfterMs)

  try {
    const total = cartTotal.value
    const opened = await openPage()
    note({ page: opened.page, kept: cart.value.units, sent: undefined })
    if (Math.abs(opened.total - total) < 0.005) return location.assign(opened.url)

    await Promise.all([loadStoreInfo(), loadStorefrontProducts()])
    checkoutError.value = priceChanged
  } catch (error) {
    if (!(error instanceof ApiRequestError)) throw error
    await refused(error)
  } finally {
    clearTimeout(timer)
  }

  checkoutStatus.value = 'none'
}

async function openPage() {
  // Reads browser storage directly: if another tab has just sent this order, its idempotency key must be reused.
  const { page: instead, sent: last } = JSON.parse(
    safeLocalStorage.getItem(getStorageKey('store')) ?? '{}',
  ) as Partial<StoredCart>
  const lines = cartLines.value.map(({ piece: { name, price }, quantity }) => ({ name, quantity, price }))
  const body = { lines, delivery: selectedShippingMethod.value?.title, home: getStorefrontUrl(), instead }
  const isSame = last !== undefined && Date.now() - last.at < sentMaxMs
  const sent = isSame ? last : { key: generateIdempotencyKey('store'), body, at: Date.now() }
  note({ sent })

  const deadline = performance.now() + orderPatienceMs
  type Opened = { data: { page: string; url: string; total: number } }
  for (;;) {
    const answer = await requestOnce<Opened>('POST', '/checkout', {
      idempotencyKey: sent.key,
      body: sent.body,
      authToken: null,
    })
    if (!(answer instanceof ApiRequestError)) return answer.data
    const isOver = isNo(answer) || answer.reason === 'TOO_MANY_REQUESTS' || performance.now() > deadline
    if (isOver) throw answer
    await delay(500 + 1000 * Math.random())
  }
}

/** Whether this error proves that no order was created. After a timeout, for example, an order may exist. */
const isNo = (refusal: ApiRequestError): boolean => refusal.reason === 'PAYMENT_DOWN' || !isRetryableApiError(refusal)

const reasons: Readonly<Record<string, string>> = {
  OUT_OF_STOCK: '',
  PRICE_CHANGED: priceChanged,
  STORE_CLOSED: t('The shop is closed right now. You have not paid anything.'),
  PAYMENT_DOWN: t('The shop cannot take money right now. You have not paid anything, and your basket stays.'),
  TOO_MANY_REQUESTS: t('Too many people order from your network. Please try again in a few minutes.'),
  UNREACHABLE: t('The shop does not answer. Please try again: it stays one order.'),
}

async function refused(refusal: ApiRequestError): Promise<void> {
  const { reason, details } = refusal
  if (reason === 'ALREADY_PAID') return location.assign(getStorefrontUrl(cart.value.page))

  const kept = { ...cart.value.kept }
  const news = new Map(storefrontProducts.value)

  const change = (name: string, changed: Partial<StorefrontProduct>) => {
    const piece = news.get(name)
    if (piece !== undefined) news.set(name, { ...piece, ...changed })
  }

  for (const { name, price } of details.prices ?? []) change(name, { price })
  for (const { name, stock } of details.short ?? []) {
    // Splits the reported `stock` into the units reserved for this customer (`kept`) and the rest, which anyone can buy.
    kept[name] = Math.min(kept[name] ?? 0, stock)
    change(name, { quantity: stock - kept[name] })
  }

  storefrontProducts.value = news
  note({ kept, sent: isNo(refusal) ? undefined : cart.value.sent })
  const isKnown = reasons[reason] !== undefined
  checkoutError.value = reasons[reason] ?? t('Something has changed in the shop. Please look at your basket again.')
  if (!isKnown || reason === 'STORE_CLOSED') await Promise.all([loadStoreInfo(), loadStorefrontProducts()])
}
