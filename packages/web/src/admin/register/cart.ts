import type { BasketRequest, OrderDetails, OrderRequest } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import { type ApiRequestError, catchApiError, forEachConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal } from '../../shared/storage.ts'
import { formatCurrency, formatDateTime, formatElapsedTime, formatInteger } from '../format.ts'
import { cachedOrders, cacheOrders, loadOrder } from '../orders/order-cache.ts'
import { countUnreturnedUnits } from '../orders/order-helpers.ts'
import { updateOrderIfUnchanged } from '../orders/order-updates.ts'
import { hasPendingRequest, sendMutation, settledListeners } from '../outbox.ts'
import { getProductTitle, products, userCan } from '../shop-state.ts'

export const registerReservationSeconds = 900
export const registerCart = persistedSignal<ReadonlyMap<string, number>>('basket', new Map())

/** The numbers of the unpaid orders (reservations) made in this tab, newest first */
const heldHere = persistedSignal<readonly number[]>('holds', [])
const holdsKept = 20

export const registerError = signal<ApiRequestError | null>(null)

/** This tab's unpaid orders, newest first. An expired order stays listed until the user dismisses it. */
export const registerReservations = computed(() =>
  heldHere.value.filter(isUnsettled).flatMap(number => cachedOrders.value.get(number) ?? []),
)

export const registerMessage = signal<{ head: string; why: string } | null>(null)
export const isRegisterBusy = computed(() => hasPendingRequest('/orders'))

/** Sets quantities in the basket; 0 removes the product. */
function refill(quantities: readonly (readonly [name: string, quantity: number])[]): void {
  const next = new Map([...registerCart.value, ...quantities])
  registerCart.value = new Map([...next].filter(([, quantity]) => quantity > 0))
}

export function setCartQuantity(name: string, quantity: number): void {
  // Users without the `orders` permission can order only one product at a time, so the basket is emptied first.
  if (!userCan('orders')) registerCart.value = new Map()
  refill([[name, quantity]])
  registerError.value = null
  registerMessage.value = null
}

export const getCartQuantity = (name: string): number => registerCart.value.get(name) ?? 0

export function reduceCartToAvailable(): void {
  refill((registerError.value?.details.short ?? []).map(({ name, stock }) => [name, stock]))
  registerError.value = null
}

/** Places an order for the basket. The whole order fails if a product lacks stock or its price has changed. */
async function order(options?: Partial<BasketRequest>): Promise<OrderDetails> {
  const all = Array.from(registerCart.value, ([name, quantity]) => ({
    name,
    quantity,
    price: products.value.get(name)?.price,
  }))

  // Visitors who are not signed in may order only one product at a time. Their "Buy" button passes no `options`.
  const lines = options === undefined ? all.slice(0, 1) : all
  const body = options === undefined ? lines[0] : { ...options, lines }
  const what = t('{products} ordered', { products: wordsOf(lines) })
  return (await sendMutation<{ data: OrderDetails }>(what, 'POST', '/orders', body)).data
}

export const reserveCart = (): Promise<void> => acting(() => order({ hold: registerReservationSeconds }))

/** Sells the basket at the counter. `change` is the money handed back to the customer. */
export const completeSale = (payment: 'cash' | 'card', change = 0): Promise<void> =>
  acting(async () => {
    const { number, total } = await order({ data: { payment } })
    const head = t('Order {number} is paid: {total}.', { number, total: formatCurrency(total) })
    registerMessage.value = {
      head,
      why: change > 0 ? t('Give back {change}.', { change: formatCurrency(change) }) : '',
    }
  })

/** Reserves the basket for a customer who pays later, as with an order by telephone. Once paid, the order can be packed. */
export async function createPayLaterOrder(reference: string, note: string, days: number): Promise<void> {
  const more = { ...(reference !== '' && { reference }), ...(note !== '' && { data: { note } }) }
  const { number, expiresAt } = await order({ hold: days * 86_400, packed: false, ...more })
  const why = t('You find it among the unpaid orders. Mark it as paid there, and it waits to be packed.')
  registerMessage.value = {
    head: t('Order {number} is kept until {until}.', { number, until: formatDateTime(expiresAt) }),
    why,
  }
}

export const buyAsGuest = (): Promise<void> =>
  acting(async beganMs => {
    const { number, total, lines } = await order()
    tell(
      t('{products}, {total}: order {number}.', { products: wordsOf(lines), total: formatCurrency(total), number }),
      beganMs,
    )
  })

export const payReservation = (order: OrderDetails): Promise<void> =>
  acting(async beganMs => {
    await updateOrderIfUnchanged(order, { state: 'placed' })
    tell(t('Order {number} is paid.', { number: order.number }), beganMs)
  })

export const cancelReservation = (order: OrderDetails): Promise<void> =>
  acting(async () => {
    await updateOrderIfUnchanged(order, { state: 'cancelled' })
    const why = t('{count} units went back into stock.', { count: countUnreturnedUnits(order) })
    registerMessage.value = { head: t('Order {number} is released.', { number: order.number }), why }
  })

export const renewReservation = (order: OrderDetails): Promise<void> =>
  acting(() => updateOrderIfUnchanged(order, { hold: registerReservationSeconds }))

export function dismissReservation({ number }: OrderDetails): void {
  heldHere.value = heldHere.value.filter(other => other !== number)
}

/** Refetches this tab's unpaid orders, which may have been paid or cancelled elsewhere, or have expired. */
export const loadReservations = (): Promise<void> => forEachConcurrently(heldHere.peek().filter(isUnsettled), loadOrder)

const isUnsettled = (number: number): boolean =>
  ['held', 'expired'].includes(cachedOrders.value.get(number)?.state ?? 'held')

settledListeners.push(({ method, path, body }, answer) => {
  const order = (answer as { data?: OrderDetails } | null)?.data
  if (order === undefined || !path.startsWith('/orders')) return

  if (method === 'POST') {
    const { lines = [body as OrderRequest], hold } = body as Partial<BasketRequest>
    // Removes only the ordered units. Units that were added to the basket during the request stay.
    refill(lines.map(({ name, quantity }) => [name, getCartQuantity(name) - quantity]))
    if (hold === registerReservationSeconds && order.number) {
      heldHere.value = [order.number, ...heldHere.value.filter(isUnsettled)].slice(0, holdsKept)
    }
  }

  if (heldHere.value.includes(order.number)) cacheOrders([order])
})

const wordsOf = (lines: readonly { name: string; quantity: number }[]): string =>
  lines.map(({ name, quantity }) => `${formatInteger(quantity)} ${getProductTitle(name)}`).join(', ')

function tell(head: string, beganMs: number): void {
  const time = formatElapsedTime(performance.now() - beganMs)
  registerMessage.value = { head, why: t('Two of three disks have it, so it counts. This took {time}.', { time }) }
}

/** Runs a button's action, and shows the error if the server rejects it. Does nothing while an order request is pending. */
async function acting(action: (beganMs: number) => Promise<unknown>): Promise<void> {
  if (isRegisterBusy.value) return

  registerError.value = null
  registerMessage.value = null
  registerError.value = await catchApiError(() => action(performance.now()))

  // `CHANGED` means that somebody else has paid or cancelled the reserved order, so the reservations are reloaded.
  if (registerError.value?.reason === 'CHANGED') await loadReservations()
}
