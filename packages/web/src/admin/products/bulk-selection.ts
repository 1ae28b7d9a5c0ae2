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

/**
 * Unlike a group's `key`, this doesn't depend on the search, and stays when a bare SKU gets a listing. It changes with
 * the variants, so a product that someone has merged or split is no longer selected.
 */
export function getRowId({ key, listing }: Pick<ProductGroup, 'key' | 'listing'>): string {
  return JSON.stringify(listing?.variants.map(({ name }) => name).sort() ?? [key])
}

/** No action includes a product that the search hides. A new search clears the selection. */
export function useProductSelection(
  allGroups: readonly ProductGroup[],
  found: readonly ProductGroup[],
  query: string,
): ProductSelection {
  const [ids, setIds] = useState<ReadonlySet<string>>(new Set())
  useLayoutEffect(() => setIds(new Set()), [query])

  const has = (group: ProductGroup) => ids.size > 0 && ids.has(getRowId(group))
  const shownIds = new Set(ids.size === 0 ? [] : found.map(getRowId).filter(id => ids.has(id)))

  return {
    groups: shownIds.size === 0 ? [] : allGroups.filter(group => shownIds.has(getRowId(group))),
    has,
    toggle: (group, isSelected) => setIds(current => toggleInSet(current, [getRowId(group)], isSelected)),
    replace: groups => setIds(new Set(groups.map(getRowId))),
  }
}
