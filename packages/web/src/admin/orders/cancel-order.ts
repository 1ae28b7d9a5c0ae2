import type { OrderDetails } from '@bazaar/contract'
import { t } from '../../shared/i18n.ts'
import { findShortProducts } from '../state/short-counts.ts'
import { getOrderedTitle } from './order-helpers.ts'

interface Cancellation {
  readonly change: { state: 'cancelled'; restock?: false }
  /** Asks for a recount if the items don't go back in stock. */
  readonly warning: string | null
}

/** Plans a cancellation that has no dialog. It restocks the items, unless a count has left one of them short. */
export async function planCancellation(order: OrderDetails): Promise<Cancellation> {
  const shortNames = await findShortProducts(order.lines)
  if (shortNames.length === 0) return { change: { state: 'cancelled' }, warning: null }

  const products = shortNames.map(name => getOrderedTitle(order, name)).join(', ')
  const sentences = [
    t('The last count found too few for open orders: {products}.', { products }),
    t('Nothing from order #{number} went back in stock, so count its items again.', { number: order.number }),
  ]
  return { change: { state: 'cancelled', restock: false }, warning: sentences.join(' ') }
}
