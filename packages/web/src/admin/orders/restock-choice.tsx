/** Whether a dialog puts an order's items back in stock. By default, it doesn't if one is short, missing or replaced. */
import type { OrderDetails } from '@bazaar/contract'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { findShortProducts } from '../state/short-counts.ts'
import { Checkbox } from '../ui/form.tsx'
import { Notice } from '../ui/layout.tsx'
import { describeShortage } from './cancel-order.ts'
import { getPossiblyLostProducts } from './missing-products.ts'
import { getUnreturnedLines, isReplacement } from './order-helpers.ts'
import type { Quantities } from './refund-plan.ts'
import { type Replacements, useReplacements } from './replacement-links.tsx'

interface RestockChoice {
  readonly restock: boolean
  readonly toggle: () => void
  /** The dialog must not be submitted until the products' counts and the replacements have been checked. */
  readonly isChecking: boolean
  readonly warning: { title: string; text: string } | null
  readonly replacements: Replacements
}

interface RestockOptions {
  /** The items that come back. If there are none, the choice is about the whole order. */
  readonly selected?: Quantities | undefined
  readonly isOnByDefault?: boolean
}

export function useRestockChoice(
  order: OrderDetails,
  { selected, isOnByDefault = true }: RestockOptions,
): RestockChoice {
  const [chosen, setChosen] = useState<boolean | null>(null)
  const { data, error } = useAsyncData(() => findShortProducts(getUnreturnedLines(order)), [order.version])
  const replacements = useReplacements(order)

  const isSelected = (name: string) => !selected?.size || selected.has(name)
  const shortNames = (data ?? []).filter(isSelected)
  const missingNames = getPossiblyLostProducts(order).filter(isSelected)
  const warning =
    chooseWarning(describeShortage(order, shortNames, missingNames), error !== null) ??
    describeReplaced(order, replacements)
  const restock = chosen ?? (isOnByDefault && warning === null)
  const isChecking = (data === null && error === null) || replacements.isLoading
  return { restock, toggle: () => setChosen(!restock), isChecking, warning, replacements }
}

function chooseWarning(shortage: string | null, hasCheckFailed: boolean): RestockChoice['warning'] {
  if (shortage === null) return hasCheckFailed ? describeFailedCheck() : null

  return {
    title: shortage,
    text: t('Restocking could sell units that don’t exist. Leave it off, and then count these items again.'),
  }
}

/** Warns if the order was replaced. Its items may be lost or broken even if that replacement was then canceled. */
function describeReplaced(order: OrderDetails, { orders, hasFailed }: Replacements): RestockChoice['warning'] {
  if (isReplacement(order) && !order.packed) return null
  if (!hasFailed && !orders.some(({ number }) => number > order.number)) return null

  return { title: t('Replaced items may be lost or broken.'), text: t('Put them back in stock only if you have them.') }
}

const describeFailedCheck = (): RestockChoice['warning'] => ({
  title: t('Couldn’t check the last count of these items.'),
  text: t('Put them back in stock only if you have them.'),
})

export const RestockField = ({ choice, label }: { choice: RestockChoice; label: string }) => (
  <>
    <Checkbox checked={choice.restock} onChange={choice.toggle} label={label} />
    {choice.warning && (
      <Notice isAlert title={choice.warning.title}>
        {choice.warning.text}
      </Notice>
    )}
  </>
)
