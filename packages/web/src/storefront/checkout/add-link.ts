import { namePattern } from '@bazaar/contract/api/storefront-limits'
import { signal } from '@preact/signals'
import { t } from '../../shared/i18n.ts'
import { addToStoreCart, countUnits, readStoredCart } from './cart.ts'
import { cartItems, formatItemTitle, getMaxQuantity, loadCartItems } from './cart-items.ts'
import { describeShortage } from './checkout-errors.ts'

/** Why the link added less than it asked for. */
export const addLinkProblem = signal('')

export const hasAddLink = (): boolean => new URLSearchParams(location.search).has('add')

/** Handles `cart?add=SKU&quantity=1`, the link for other websites. It's safe to repeat until it has succeeded. */
export async function followAddLink(): Promise<void> {
  const url = new URL(location.href)
  const name = url.searchParams.get('add')
  if (name === null) return

  const [item = null] = new RegExp(namePattern, 'u').test(name) ? await loadCartItems([name]) : []
  if (!hasAddLink()) return

  const quantityText = url.searchParams.get('quantity') ?? ''
  const quantity = /^[1-9]\d*$/.test(quantityText) ? Number(quantityText) : 1

  // Otherwise, a reload or Back would add the product again.
  url.searchParams.delete('add')
  url.searchParams.delete('quantity')
  history.replaceState(history.state, '', url)

  if (item === null) {
    addLinkProblem.value = t('We couldn’t find the product from your link. It may no longer be available.')
    return
  }

  // The link may name the product by its title.
  cartItems.value = new Map(cartItems.value).set(item.name, item)

  const max = getMaxQuantity(item)
  const room = Math.max(0, max - countUnits(readStoredCart().units, item.name))
  if (room > 0) addToStoreCart(item.name, Math.min(quantity, room))
  if (quantity > room) addLinkProblem.value = describeShortage({ item, title: formatItemTitle(item), max })
}
