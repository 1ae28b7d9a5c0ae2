/** Whether a dialog puts an order's items back in stock. After a short count, that starts turned off. */
import type { OrderDetails } from '@bazaar/contract'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { findShortProducts } from '../state/short-counts.ts'
import { Checkbox } from '../ui/form.tsx'
import { Notice } from '../ui/layout.tsx'
import { getOrderedTitle, getUnreturnedLines } from './order-helpers.ts'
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

  const shortNames = (data ?? []).filter(name => !selected?.size || selected.has(name))
  const warning = error === null ? describeShortage(order, shortNames) : describeFailedCheck()
  const restock = chosen ?? (isOnByDefault && warning === null)
  return { restock, toggle: () => setChosen(!restock), isChecking: data === null && error === null, warning }
}

function describeShortage(order: OrderDetails, names: readonly string[]): RestockChoice['warning'] {
  if (names.length === 0) return null

  const products = names.map(name => getOrderedTitle(order, name)).join(', ')
  return {
    title: t('The last count found too few for open orders: {products}.', { products }),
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
