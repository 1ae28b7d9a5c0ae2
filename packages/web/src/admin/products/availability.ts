/** What the product list says about the units that can still be sold. */
import type { Product } from '@bazaar/contract'
import { t } from '../../shared/i18n.ts'
import { formatInteger } from '../state/format.ts'
import { getCommittedUnits } from '../state/product-state.ts'

/** A product counts as low on stock if it's expected to sell out within this many days. */
export const lowStockDays = 10

/** From this many units down, the list says how many are left, as the store does. */
const fewUnits = 5

/** `labels` come from `useUnavailableLabels`. The text is empty if the stock field says it all. */
export function describeAvailability(
  skus: readonly Product[],
  daysOfStock: number,
  labels: ReadonlyMap<string, string>,
): { text: string; isUrgent: boolean } {
  const available = skus.reduce((sum, { quantity }) => sum + quantity, 0)
  const availableText = t('{units} available', { units: formatInteger(available) })
  const countLabeled = (label: string) => skus.filter(({ name }) => labels.get(name) === label).length
  const soldOutCount = countLabeled(t('Sold out'))

  if (available === 0) {
    if (soldOutCount === skus.length) return { text: t('Sold out'), isUrgent: true }
    return { text: countLabeled(t('Reserved')) > 0 ? t('Reserved') : availableText, isUrgent: true }
  }
  if (available <= fewUnits) return { text: t('Only {count} left', { count: available }), isUrgent: true }

  // The stock field includes the units in open orders, so it overstates what is left.
  const hasOpenOrders = skus.some(sku => getCommittedUnits(sku) > 0)
  const parts = [hasOpenOrders && availableText, describeOutlook(soldOutCount, daysOfStock)]
  return { text: parts.filter(Boolean).join(' · '), isUrgent: false }
}

function describeOutlook(soldOutCount: number, daysOfStock: number): string | null {
  if (soldOutCount > 0) return t('{count} variants sold out', { count: soldOutCount })
  if (daysOfStock <= lowStockDays) return t('Sells out in about {count} days', { count: Math.max(1, daysOfStock) })
  return null
}
