import type { Sales } from '@bazaar/client'
import type { Listing } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/rules/money'
import { sumOtherRefunds } from '@bazaar/products'
import { t } from '../../shared/i18n.ts'

/** What buyers kept of a SKU: returned items and canceled orders are subtracted. */
interface SkuTotal {
  name: string
  title: string
  units: number
  /** The units sent in exchanges, less those that were replaced. They aren't part of `units`. */
  exchanged: number
  amount: number
}

/** A product's sales. If it has variants, the figures are their sums, and `name` is the SKU of the first variant. */
export interface ProductTotal extends SkuTotal {
  variants: SkuTotal[]
}

type ListingOutline = Pick<Listing, 'title' | 'variants'>

/** Lists the products by amount, highest first. Their variants are in the store's order. */
export function listProductTotals(
  sales: Sales['data'],
  listingsBySku: ReadonlyMap<string, ListingOutline>,
): ProductTotal[] {
  const skus = sales
    .map(({ name, title = name, sold, returned, total, refund, exchanged = 0 }) => {
      return { name, title, units: sold - returned, exchanged, amount: sumAmounts([total, -refund]) }
    })
    .filter(({ units, exchanged, amount }) => units !== 0 || exchanged !== 0 || amount !== 0)

  const products: ProductTotal[] = []
  for (const [listing, group] of Map.groupBy(skus, ({ name }) => listingsBySku.get(name))) {
    if (listing?.variants.some(({ values }) => values.length > 0)) products.push(sumVariants(listing, group))
    else for (const sku of group) products.push({ ...sku, variants: [] })
  }

  return products.sort((a, b) => b.amount - a.amount)
}

function sumVariants(listing: ListingOutline, skus: readonly SkuTotal[]): ProductTotal {
  const variants = listing.variants.flatMap(({ name, values }) => {
    const sku = skus.find(sku => sku.name === name)
    return sku === undefined ? [] : { ...sku, title: getVariantLabel(sku, listing.title, values) }
  })

  return {
    name: variants[0]?.name ?? '',
    title: listing.title,
    units: variants.reduce((sum, { units }) => sum + units, 0),
    exchanged: variants.reduce((sum, { exchanged }) => sum + exchanged, 0),
    amount: sumAmounts(variants.map(({ amount }) => amount)),
    variants,
  }
}

/** A variant keeps the title that it was sold under, because a seller may reuse its SKU for next season's date. */
function getVariantLabel({ name, title }: SkuTotal, listingTitle: string, values: readonly string[]): string {
  const prefix = `${listingTitle} - `
  if (title.startsWith(prefix)) return title.slice(prefix.length)
  return title === name ? values.join(' / ') : title
}

/** Splits the net payments into three amounts, as the export by product does. */
export function splitNetPayments(report: Sales): { products: number; adjustments: number; difference: number } {
  return {
    products: sumAmounts([report.total, -report.refund]),
    adjustments: sumAmounts([...report.extras.map(({ total }) => total), report.otherExtras]),
    difference: sumAmounts([-sumOtherRefunds(report)]),
  }
}

/** A period without products may still have an amount to show, such as a goodwill refund. */
export const hasNetPayments = (report: Sales): boolean =>
  Object.values(splitNetPayments(report)).some(amount => amount !== 0)

/** Says what can be in the `difference` of `splitNetPayments`. The report doesn't tell the causes apart. */
export function explainDifference(report: Sales): string {
  // A total is negative if money that was paid back in an earlier period has come back in this one.
  const totals = [report.refunded, report.chargedBack]
  const paidBack = sumAmounts(totals.filter(total => total > 0))

  const reasons: string[] = []
  if (paidBack !== report.refund) {
    reasons.push(t('Refunds can differ from item prices because of discounts, shipping, tax, goodwill, or exchanges.'))
  }
  if (totals.some(total => total < 0)) reasons.push(t('Money came back from a failed refund or a reversed dispute.'))
  return reasons.join(' ')
}
