import { t } from '../../shared/i18n.ts'
import type { ProductGroup } from '../products/store-order.ts'
import { listVariants, type Variant } from './guests.ts'

interface SelectionSummaryProps {
  product: ProductGroup
  variants: readonly Variant[]
  leftOutCount: number
}

/** Says what a dialog covers, since the seller may have made the choices a while ago. */
export function SelectionSummary({ product, variants, leftOutCount }: SelectionSummaryProps) {
  const hasVariants = listVariants(product).length > 1
  if (!hasVariants && leftOutCount === 0) return null

  return (
    <p class="selection-summary">
      {hasVariants && (
        <span>{t('Variants: {variants}', { variants: variants.map(({ label }) => label).join(' · ') })}</span>
      )}
      {leftOutCount > 0 && <b>{t('{count} orders that you unchecked are left out.', { count: leftOutCount })}</b>}
    </p>
  )
}
