/** The pickup orders that are ready and wait for their customers. */

import type { OrderDetails } from '@bazaar/contract'
import { isAwaitingPickup } from '@bazaar/contract/rules/order-status'
import { computed } from '@preact/signals'
import { dayMs, serverNow } from '../../../shared/clock.ts'
import { t } from '../../../shared/i18n.ts'
import { toShopDate } from '../../state/format.ts'
import { today } from '../../state/time-zone.ts'
import { showToast } from '../../ui/toast-state.ts'
import { cachedOrders, cacheOrders, loadList } from './order-cache.ts'
import { sendOrderUpdate, updateOrderIfUnchanged } from './order-updates.ts'

export const readyPickups = computed(() =>
  [...cachedOrders.value.values()].filter(isAwaitingPickup).sort((a, b) => a.number - b.number),
)

export const loadReadyPickups = (): Promise<void> => loadList('awaitingPickup=true', readyPickups)

/** Says how long a ready order has waited. Returns null if the time when it became ready is unknown. */
export function describePickupWait({ shippedAt }: OrderDetails): string | null {
  if (shippedAt === undefined) return null

  const count = (Date.parse(today.value) - Date.parse(toShopDate(shippedAt))) / dayMs
  return count > 0 ? t('Waiting for {count} days', { count }) : t('Became ready today')
}

/** Records the handover, and offers Undo. */
export async function markAsPickedUp(order: OrderDetails): Promise<void> {
  const pickedUpAt = new Date(serverNow.peek()).toISOString()
  const updated = await sendOrderUpdate(order, { data: { pickedUpAt } })
  cacheOrders([updated])

  showToast(t('Order #{number} was marked as picked up.', { number: String(order.number) }), {
    onUndo: () => updateOrderIfUnchanged(updated, { data: { pickedUpAt: null } }),
  })
}
