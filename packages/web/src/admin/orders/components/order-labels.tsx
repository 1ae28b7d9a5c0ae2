/** The small parts that the order list and the order panel share. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'
import { Badge } from '../../ui/layout.tsx'
import { endedUnsent } from '../model/item-states.ts'
import { isLoadTestOrder, isOnlineOrder, isRegisterOrder, isReplacement } from '../model/order-helpers.ts'
import { getOrderStatus } from '../model/order-status.ts'

export function StatusBadge({ order }: { order: OrderWithBuyer }) {
  const { id, label, isProblem } = getOrderStatus(order)
  if (id === 'returned' && endedUnsent(order)) return <Badge>{t('Canceled')}</Badge>

  const openTone = ['unfulfilled', 'toPrepare', 'unpaid'].includes(id) ? 'todo' : undefined
  return <Badge tone={isProblem ? 'warn' : openTone}>{label}</Badge>
}

export const TestBadge = ({ order }: { order: OrderWithBuyer }) =>
  order.payment?.isTest && <Badge tone="test">{t('Test')}</Badge>

export const ReplacementBadge = ({ order }: { order: OrderWithBuyer }) =>
  isReplacement(order) && <Badge>{t('Replacement')}</Badge>

export function describeUnknownCustomer(order: OrderWithBuyer): string {
  if (order.isErased) return t('Personal data erased')
  if (isLoadTestOrder(order)) return t('Load test')
  if (isOnlineOrder(order)) return t('Online customer')
  return isRegisterOrder(order) ? t('Walk-in customer') : t('No customer')
}
