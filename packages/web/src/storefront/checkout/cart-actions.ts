import { catchApiError } from '../../shared/api.ts'
import { reloadStorefrontInfo } from '../state/live-data.ts'
import { storeState } from '../state/store-info.ts'
import { addLinkProblem } from './add-link.ts'
import { cartMessage, checkoutStatus } from './begin-checkout.ts'
import { cart, countUnits, setCartQuantities, type UnitsByName } from './cart.ts'
import { isCartLoaded, loadCartItems, reducedLines, upcomingLine } from './cart-items.ts'
import { isCountryUnserved, isUndeliverable, selectedDelivery } from './cart-totals.ts'

/** While a checkout is being opened, the cart must stay what was sent. */
export function changeQuantities(changes: UnitsByName): void {
  if (checkoutStatus.value !== 'none') return

  setCartQuantities(changes)
  cartMessage.value = ''
  addLinkProblem.value = ''
}

export async function swapVariant(name: string, otherName: string): Promise<void> {
  await catchApiError(() => loadCartItems([otherName]))

  const { units } = cart.value
  changeQuantities({ [name]: 0, [otherName]: countUnits(units, otherName) + countUnits(units, name) })
}

export function reduceToAvailable(): void {
  changeQuantities(Object.fromEntries(reducedLines.value.map(({ name, quantity }) => [name, quantity])))
}

/**
 * Reloads the store's settings while they block this cart. Otherwise, only a checkout would reload them, and a blocked
 * customer can't start one.
 */
export async function reloadBlockingSettings(): Promise<void> {
  if (isUndeliverable.value || isCountryUnserved.value || storeState.value === 'soon') await reloadStorefrontInfo()
}

export function canOrder(): boolean {
  const isOpen = storeState.value === 'open' || storeState.value === 'down'
  const lacksDelivery = isUndeliverable.value || (isCountryUnserved.value && selectedDelivery.value === undefined)
  return checkoutStatus.value === 'none' && isOpen && isCartLoaded.value && !lacksDelivery && !upcomingLine.value
}
