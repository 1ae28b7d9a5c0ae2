/** A row without a price may only describe other rows. This file finds those that stand for a product of their own. */
import { maxNameLength } from '@bazaar/contract/api/limits'
import { toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import { getRowValues, type RowGroup } from './groups.ts'
import type { ProductRow } from './table.ts'

/** Gives a reason for each parent row or Shopify image row whose product no other row carries. */
export function explainUnpricedRows(
  rows: readonly ProductRow[],
  groups: ReadonlyMap<ProductRow, RowGroup>,
): Map<ProductRow, string> {
  const unlinkedParents = findParentsOfUnlinkedVariations(groups)
  const reasons = new Map<ProductRow, string>()

  for (const row of rows) {
    const group = groups.get(row) as RowGroup
    const type = row.get('type')

    if (/^grouped\b/i.test(type)) {
      reasons.set(row, phrase('skipped because they only group other products'))
    } else if (/^variable\b/i.test(type)) {
      const keys = [row.get('sku'), `id:${row.get('id')}`, toSingleLine(row.get('title'))]
      const hasVariations = group.rows.length > 1 || keys.some(key => unlinkedParents.has(key))
      if (!hasVariations) reasons.set(row, phrase("skipped because their variations aren't in the file"))
    } else if (!isOnlyImageRow(row, group)) {
      reasons.set(row, phrase('skipped because they have no price'))
    }
  }

  return reasons
}

/**
 * Returns each unlinked variation's parent reference, or else its possible parent titles, such as `Cap` for
 * `Cap - Red`. Variations are unlinked if they are subscriptions, or if the file's headers aren't known.
 */
function findParentsOfUnlinkedVariations(groups: ReadonlyMap<ProductRow, RowGroup>): Set<string> {
  const keys = new Set<string>()

  for (const [row, { head }] of groups) {
    if (row !== head || !/variation\b/i.test(row.get('type'))) continue

    const parent = row.get('parent')
    const title = toSingleLine(row.get('title')).slice(0, maxNameLength)
    const starts = Array.from(title.matchAll(/ - |$/g), ({ index }) => title.slice(0, index))
    for (const key of parent === '' ? starts : [parent]) keys.add(key)
  }

  keys.delete('')
  return keys
}

/** Some tools repeat the first row's title and SKU in the rows of its images. */
function isOnlyImageRow(row: ProductRow, { head }: RowGroup): boolean {
  const addsNothing = (field: 'sku' | 'title') => row.get(field) === '' || row.get(field) === head.get(field)
  return addsNothing('sku') && addsNothing('title') && getRowValues(row).length === 0 && row.get('salePrice') === ''
}
