import { normalizeProductName } from '@bazaar/contract/product-name'
import { formatImportNotes, type ImportedProduct, type ImportNote, quoteValue } from './validation.ts'

export interface ShopProduct {
  name: string
  /** The article number in the owner's files, if it differs from `name`, as when the owner added article numbers later. */
  sku?: string
  title?: string
  price: number
  /** The units that customers can buy. */
  quantity: number
  /** The units physically in the shop: those for sale, those reserved for unpaid orders, and those paid but not yet packed. */
  onShelf?: number
  perCustomer?: number
}

export interface ImportPlan {
  /** The new products, and the changed values of products that the shop already has. `PUT /products` takes this list. */
  changes: { name: string; sku?: string; title?: string; price?: number; quantity?: number; perCustomer?: number }[]
  /** Stock corrections. `counted` is the quantity in the file; `seen` is the shop's own figure when the plan was made. */
  counts: { name: string; counted: number; seen: number }[]
  /** The names of the products that go off sale. */
  gone: string[]
  /** The whole plan in words for the owner, with a line for each kind of change. */
  lines: string[]
}

export interface ImportOptions {
  /** Whether the quantities in the file replace the stock of products that are in the shop already. */
  counted?: boolean
  /** Whether products that are not in the file go off sale. */
  removeOthers?: boolean
  /** True if the file has only SKUs and prices. Such an import updates existing products, but creates none. */
  isPriceList?: boolean
}

const compared = { price: 'new prices', title: 'new titles', perCustomer: 'new limits per customer' } as const

export function planImport(
  file: readonly ImportedProduct[],
  shop: readonly ShopProduct[],
  { counted = false, removeOthers = false, isPriceList = false }: ImportOptions,
): ImportPlan {
  const plan: ImportPlan = { changes: [], counts: [], gone: [], lines: [] }
  const remarks: ImportNote[] = []
  const known = matched(file, shop)

  for (const wanted of file) {
    const held = known.get(wanted)
    if (held === undefined) {
      const kind = isPriceList ? 'not in the shop, and not made, since the file has only their prices' : 'new'
      if (!isPriceList) plan.changes.push(wanted)
      remarks.push([kind, quoteValue(textOf(wanted))])
      continue
    }

    const { name, title = name, price, perCustomer, quantity, onShelf: seen = quantity } = held
    const before = { title, price, perCustomer }
    const change = { name }

    for (const [field, kind] of Object.entries(compared) as [keyof typeof compared, string][]) {
      const [from, to] = [before[field], wanted[field]]
      if (to === undefined || to === from) continue
      Object.assign(change, { [field]: to })
      const texts =
        field === 'title' ? [quoteValue(title), quoteValue(to)] : [`${quoteValue(title)} ${from ?? 'none'}`, to]
      remarks.push([kind, texts.join(' → ')])
    }

    if (wanted.title !== undefined && wanted.name !== name && wanted.name !== held.sku) {
      Object.assign(change, { sku: wanted.name })
      remarks.push(['article numbers from now on', `${quoteValue(title)} ${wanted.name}`])
    }

    if (Object.keys(change).length > 1) plan.changes.push(change)
    if (wanted.quantity === undefined || wanted.quantity === seen) continue

    if (counted) plan.counts.push({ name, counted: wanted.quantity, seen })
    const kind = counted ? 'counted' : 'quantities not taken (--counted takes them)'
    remarks.push([kind, `${quoteValue(title)} ${seen} → ${wanted.quantity}`])
  }

  const kept = new Set(known.values())
  for (const held of shop) {
    if (kept.has(held)) continue
    if (removeOthers) plan.gone.push(held.name)
    const kind = removeOthers ? 'off sale from now on' : 'still sold, though the file leaves them out'
    remarks.push([kind, quoteValue(textOf(held))])
  }

  return { ...plan, lines: formatImportNotes(remarks) }
}

/**
 * Pairs each product in the file with the same product in the shop. A product's `name` is its SKU, or its title if it has no SKU.
 * Adding SKUs to a file thus changes the names, so titles are compared as a fallback, to avoid creating duplicates.
 */
function matched(file: readonly ImportedProduct[], shop: readonly ShopProduct[]): Map<ImportedProduct, ShopProduct> {
  // Normalises the shop's names again, because an older release may have stored them in another form.
  const byName = new Map(shop.map(held => [normalizeProductName(held.name), held]))
  const bySku = new Map(shop.map(held => [held.sku, held]))
  const byTitle = Map.groupBy(shop, ({ title }) => title)
  const found = new Map<ImportedProduct, ShopProduct>()

  for (const wanted of file) {
    const held = byName.get(wanted.name) ?? bySku.get(wanted.name)
    if (held !== undefined) found.set(wanted, held)
  }

  const taken = new Set(found.values())
  for (const wanted of file) {
    if (found.has(wanted)) continue

    const [held, other] = wanted.title === undefined ? (byTitle.get(wanted.name) ?? []) : [byName.get(wanted.title)]
    if (held === undefined || other !== undefined || taken.has(held)) continue
    if (wanted.title !== undefined && held.sku !== undefined) continue

    taken.add(held)
    found.set(wanted, held)
  }

  return found
}

function textOf({ name, title = name }: { name: string; title?: string }): string {
  return title
}
