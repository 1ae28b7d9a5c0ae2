/** Keeps the cart in line with the Checkout Session that the customer last left, which can be paid or end at any time. */

import { signal } from '@preact/signals'
import { catchApiError, requestWithRetry } from '../../shared/api.ts'
import { getAnonymously } from '../state/live-data.ts'
import { toStoreUrl } from '../state/store-info.ts'
import { cart, clearCheckoutSession, readStoredCart, removePaidItems } from './cart.ts'
import { fetchOrder, isCheckoutOver } from './order-data.ts'

/** The order whose items this page has taken out of the cart. */
export const placedOrder = signal<{ number: number; sessionId: string } | null>(null)

/** Forgets the session if it has ended. If the customer did pay, shows the order or clears its items. */
export async function checkPreviousCheckout(shouldShowOrder: boolean): Promise<void> {
  const { page: sessionId } = cart.value
  if (sessionId === undefined) return

  // Another tab may have dealt with the session, or begun a new one, while this one waited.
  const isCurrent = () => readStoredCart().page === sessionId

  const error = await catchApiError(async () => {
    const order = await fetchOrder(sessionId)
    if (!isCheckoutOver(order) || !isCurrent()) return

    if (order.state === 'ended') return clearCheckoutSession()
    if (shouldShowOrder) return location.replace(toStoreUrl('order', { paid: sessionId }))

    removePaidItems(order.lines)
    placedOrder.value = { number: order.number, sessionId }
  })

  if (error?.reason === 'ORDER_NOT_FOUND' && isCurrent()) clearCheckoutSession()
}

/** Whether the session can't be paid anymore. Unlike `checkPreviousCheckout`, this never costs a read from Stripe. */
export async function hasPreviousCheckoutClosed(): Promise<boolean> {
  const { page: sessionId } = cart.value
  if (sessionId === undefined) return false

  let isOpen = true
  await catchApiError(async () => {
    isOpen = (await getAnonymously(`/page/checkout/${encodeURIComponent(sessionId)}`)).data.isOpen
  })
  return !isOpen
}

/** Gives up the session. If this fails, its reservation expires by itself. */
export async function releasePreviousCheckout(sessionId: string): Promise<void> {
  const path = `/page/checkout/${encodeURIComponent(sessionId)}` as const
  await catchApiError(() => requestWithRetry('DELETE', path, { authToken: null, isRepeatable: true }))
  await checkPreviousCheckout(false)
}
