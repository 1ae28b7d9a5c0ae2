import { sumLineItems } from '@bazaar/contract/rules/money'
import { t } from '../../shared/i18n.ts'
import { formatInteger } from '../state/format.ts'
import { getProductTitle, products } from '../state/product-state.ts'
import { getAvailableUnits } from './available-stock.ts'
import { getCartPrice, registerCart } from './cart.ts'
import { maxQueuedSales } from './sale-queue.ts'
import { queuedSales } from './sale-storage.ts'

export type CartLine = {
  name: string
  units: number
  available: number
  price: number
  usualPrice: number
  perCustomer: number | undefined
}

export function summarizeCart(): { lines: CartLine[]; total: number; count: number } {
  const lines = Array.from(registerCart.value, ([name, units]): CartLine => {
    const { price: usualPrice = 0, perCustomer } = products.value.get(name) ?? {}
    return { name, units, available: getAvailableUnits(name), price: getCartPrice(name) ?? 0, usualPrice, perCustomer }
  })
  const total = sumLineItems(lines, ({ units }) => units)
  const count = lines.reduce((sum, { units }) => sum + units, 0)
  return { lines, total, count }
}

/** Says why the shop would reject the sale, so that nobody takes money for it. Null if it wouldn't. */
export function describeObstacle(lines: readonly CartLine[]): string | null {
  if (queuedSales.value.length >= maxQueuedSales) return t('Too many sales are unconfirmed. Reconnect to take payment.')

  for (const { name, units, available, perCustomer = available } of lines) {
    const maxUnits = Math.min(available, perCustomer)
    if (units <= maxUnits) continue

    const values = { product: getProductTitle(name), units: formatInteger(maxUnits) }
    return maxUnits === 0
      ? t('To take payment, remove {product}.', values)
      : t('To take payment, reduce {product} to {units}.', values)
  }
  return null
}

export function describeReduction([shortage, ...others]: readonly { name: string; stock: number }[]): string {
  if (shortage === undefined || others.length > 0) return t('Keep what’s in stock')
  if (shortage.stock > 0) return t('Reduce to {units}', { units: formatInteger(shortage.stock) })
  return t('Remove {product}', { product: getProductTitle(shortage.name) })
}
