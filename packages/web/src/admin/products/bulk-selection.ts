import { useLayoutEffect, useState } from 'preact/hooks'
import { toggleInSet } from '../ui/selection.ts'
import type { ProductGroup } from './store-order.ts'

/** How many products one action can change. */
export const maxSelectedProducts = 500

export interface ProductSelection {
  /** The selected products, each with all of its variants, even if the search found only some. */
  groups: readonly ProductGroup[]
  has: (group: ProductGroup) => boolean
  toggle: (group: ProductGroup, isSelected: boolean) => void
  replace: (groups: readonly ProductGroup[]) => void
}

/** Unlike a group's `key`, this doesn't depend on the search. It also stays when a bare SKU gets a listing. */
const getRowId = ({ key, listing }: ProductGroup): string => listing?.variants[0]?.name ?? key

/** A new search clears the selection, so that no action includes a product that the search hides. */
export function useProductSelection(allGroups: readonly ProductGroup[], query: string): ProductSelection {
  const [ids, setIds] = useState<ReadonlySet<string>>(new Set())
  useLayoutEffect(() => setIds(new Set()), [query])

  const has = (group: ProductGroup) => ids.has(getRowId(group))

  return {
    groups: allGroups.filter(has),
    has,
    toggle: (group, isSelected) => setIds(current => toggleInSet(current, [getRowId(group)], isSelected)),
    replace: groups => setIds(new Set(groups.map(getRowId))),
  }
}
