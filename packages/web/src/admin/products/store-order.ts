/** Groups SKUs into the rows of the product list, and orders the rows as the store does. */
import type { Listing, Product } from '@bazaar/contract'

export interface ProductGroup {
  /** The name of a SKU, which identifies the row. */
  key: string
  title: string
  /** Undefined for a bare SKU. */
  listing: Listing | undefined
  skus: Product[]
  position: number
}

/** Keeps the order of `skus`: each group comes where its first SKU does. */
export function groupByListing(skus: Iterable<Product>, listingsBySku: ReadonlyMap<string, Listing>): ProductGroup[] {
  const groups = new Map<Listing | Product, ProductGroup>()

  for (const sku of skus) {
    const listing = listingsBySku.get(sku.name)
    const title = listing?.title ?? sku.title ?? sku.name
    const group = groups.get(listing ?? sku) ?? {
      key: sku.name,
      title,
      listing,
      skus: [],
      position: listing?.position ?? 0,
    }

    group.skus.push(sku)
    groups.set(listing ?? sku, group)
  }

  return [...groups.values()]
}

type Positioned = Pick<ProductGroup, 'position'>

export const sortByPosition = <Row extends Positioned>(rows: readonly Row[]): Row[] =>
  rows.toSorted((a, b) => a.position - b.position)

/** Moves a row, and changes as few positions as it can. Each changed position is a write to the shop's log. */
export function moveInStoreOrder<Row extends Positioned>(rows: readonly Row[], from: number, to: number): Row[] {
  const moved = rows[from]
  if (moved === undefined || to < 0 || to >= rows.length || to === from) return [...rows]

  const others = rows.toSpliced(from, 1)
  const before = others[to - 1]?.position
  const after = others[to]?.position
  if (before === undefined) return others.toSpliced(to, 0, { ...moved, position: (after ?? 0) - 1 })
  if (after === undefined) return [...others, { ...moved, position: before + 1 }]

  const middle = (before + after) / 2
  if (before < middle && middle < after) return others.toSpliced(to, 0, { ...moved, position: middle })

  // There is no room between the neighbors, so the earlier rows make way.
  const result = others.toSpliced(to, 0, { ...moved, position: after })
  for (let index = to, limit = after; index >= 0; index--, limit--) {
    const row = result[index]
    if (row === undefined || row.position < limit) break
    result[index] = { ...row, position: limit - 1 }
  }
  return result
}
