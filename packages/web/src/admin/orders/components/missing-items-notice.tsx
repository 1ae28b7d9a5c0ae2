import type { OrderDetails } from '@bazaar/contract'
import { hasItemsToShip, isPickup } from '@bazaar/contract/rules/order-status'
import { t } from '../../../shared/i18n.ts'
import { Notice } from '../../ui/layout.tsx'
import { getOrderedTitle } from '../model/order-helpers.ts'
import { getMissingProducts, lateItemHint } from '../model/shortages.ts'
import { CountButton } from './count-dialog.tsx'

export function MissingItemsNotice({ order }: { order: OrderDetails }) {
  const names = hasItemsToShip(order) ? getMissingProducts(order) : []
  if (names.length === 0) return null

  const products = names.map(name => getOrderedTitle(order, name)).join(', ')
  return (
    <Notice title={t('Missing: {products}', { products })}>
      {!isPickup(order) && <p>{lateItemHint}</p>}
      {names.map(name => (
        <CountButton key={name} name={name} />
      ))}
    </Notice>
  )
}
