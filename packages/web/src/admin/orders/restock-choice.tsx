/** Whether a dialog puts an order's items back in stock. If one is short or missing, that starts turned off. */
import type { OrderDetails } from '@bazaar/contract'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { findShortProducts } from '../state/short-counts.ts'
import { Checkbox } from '../ui/form.tsx'
import { Notice } from '../ui/layout.tsx'
import { describeShortage } from './cancel-order.ts'
import { getPossiblyLostProducts } from './missing-products.ts'
import { getUnreturnedLines } from './order-helpers.ts'
import type { Quantities } from './refund-plan.ts'

interface RestockChoice {
  readonly restock: boolean
  readonly toggle: () => void
  /** The dialog must not be submitted until the products' counts have been checked. */
  readonly isChecking: boolean
  readonly warning: { title: string; text: string } | null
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

  const isSelected = (name: string) => !selected?.size || selected.has(name)
  const shortNames = (data ?? []).filter(isSelected)
  const missingNames = getPossiblyLostProducts(order).filter(isSelected)
  const warning = chooseWarning(describeShortage(order, shortNames, missingNames), error !== null)
  const restock = chosen ?? (isOnByDefault && warning === null)
  return { restock, toggle: () => setChosen(!restock), isChecking: data === null && error === null, warning }
}

function chooseWarning(shortage: string | null, hasCheckFailed: boolean): RestockChoice['warning'] {
  if (shortage === null) return hasCheckFailed ? describeFailedCheck() : null

  return {
    title: shortage,
    text: t('Restocking could sell units that don’t exist. Leave it off, and then count these items again.'),
  }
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
