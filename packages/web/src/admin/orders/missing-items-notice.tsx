import type { OrderDetails } from '@bazaar/contract'
import { hasItemsToShip, isPickup } from '@bazaar/contract/api/order-status'
import { t } from '../../shared/i18n.ts'
import { Notice } from '../ui/layout.tsx'
import { getMissingProducts, lateItemHint } from './missing-products.ts'
import { getOrderedTitle } from './order-helpers.ts'

export function MissingItemsNotice({ order }: { order: OrderDetails }) {
  const names = hasItemsToShip(order) ? getMissingProducts(order) : []
  if (names.length === 0) return null

  const products = names.map(name => getOrderedTitle(order, name)).join(', ')
  return <Notice title={t('Reported missing: {products}', { products })}>{!isPickup(order) && lateItemHint}</Notice>
}
