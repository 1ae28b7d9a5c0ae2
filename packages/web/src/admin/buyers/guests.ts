/** Works out who still has a product, and how much of it. */
import type { OrderDetails } from '@bazaar/contract'
import {
  getHoldReason,
  hasOpenWithdrawal,
  isAbandonedCart,
  isPartlyWithdrawn,
} from '@bazaar/contract/rules/order-status'
import { language, t } from '../../shared/i18n.ts'
import { getExchangedStates, listKeptLines, type ReplacementsByOriginal } from '../orders/model/item-states.ts'
import { getCustomerName, getUnreturnedLines, isRefundedWithoutReturn } from '../orders/model/order-helpers.ts'
import type { ProductGroup } from '../products/store-order.ts'
import { createSearchMatcher } from '../ui/search-matcher.ts'
import type { ProductOrder, ProductSales } from './product-orders.ts'

export interface Variant {
  readonly name: string
  readonly label: string
}

export interface VariantUnits extends Variant {
  readonly units: number
}

export interface BuyerRow extends ProductOrder {
  /** The chosen variants that the buyer still has, or has reserved. A replaced unit counts in its replacement's row. */
  readonly items: readonly VariantUnits[]
}

export interface BuyerGroups {
  readonly guests: readonly BuyerRow[]
  readonly inCheckout: readonly BuyerRow[]
  /** The orders whose remaining units of the chosen variants have all been replaced. */
  readonly replaced: readonly BuyerRow[]
  /** The buyers who have none of the chosen variants left. */
  readonly former: readonly BuyerRow[]
}

const collator = new Intl.Collator(language, { sensitivity: 'base', numeric: true })

export function listVariants({ key, title, listing }: ProductGroup): Variant[] {
  const variants = listing?.variants ?? [{ name: key, values: [] }]
  return variants.map(({ name, values }) => ({ name, label: values.join(' / ') || title }))
}

/** Each group is sorted by name, with nameless orders last. Orders with the same name keep their order. */
export function groupBuyers(sales: ProductSales, variants: readonly Variant[]): BuyerGroups {
  const rows = sales.rows
    .map(row => ({ ...row, items: listKeptItems(row.order, variants, sales.replacements) }))
    .sort(compareNames)
  const current = rows.filter(({ items }) => items.length > 0)
  const others = rows.filter(({ items }) => items.length === 0)
  const wasReplaced = ({ order }: BuyerRow) =>
    !hasEnded(order) && getUnreturnedLines(order).some(line => variants.some(({ name }) => name === line.name))

  return {
    guests: current.filter(({ order }) => !isAbandonedCart(order)),
    inCheckout: current.filter(({ order }) => isAbandonedCart(order)),
    replaced: others.filter(wasReplaced),
    former: others.filter(row => !wasReplaced(row)),
  }
}

export function countUnits(rows: readonly BuyerRow[], sku?: string): number {
  const items = rows.flatMap(row => row.items).filter(({ name }) => sku === undefined || name === sku)
  return items.reduce((sum, { units }) => sum + units, 0)
}

export function createBuyerMatcher(query: string): (row: ProductOrder) => boolean {
  const matches = createSearchMatcher(query)
  return ({ order }) => matches(`${getCustomerName(order) ?? ''} ${order.number}`)
}

/** What staff at the door should know before they let a guest in. */
export function listGuestWarnings({ order, plan }: ProductOrder): string[] {
  const { payment } = order
  const isWithdrawn = hasOpenWithdrawal(order) || getHoldReason(order) === 'withdrawn'

  return [
    plan.status === 'unpaid' && t('Unpaid'),
    isWithdrawn && (isPartlyWithdrawn(payment) ? t('Partly withdrawn') : t('Withdrawn')),
    payment?.dispute !== undefined && t('Disputed'),
    Boolean(payment?.chargedBack) && t('Lost dispute'),
    payment?.isTest === true && t('Test'),
  ].filter(warning => warning !== false)
}

const hasEnded = (order: OrderDetails): boolean => order.state === 'cancelled' || isRefundedWithoutReturn(order)

function listKeptItems(
  order: OrderDetails,
  variants: readonly Variant[],
  replacements: ReplacementsByOriginal,
): VariantUnits[] {
  if (hasEnded(order)) return []

  const lines = listKeptLines(order, getExchangedStates(order, replacements))
  return variants.flatMap(variant => {
    const line = lines.find(({ name }) => name === variant.name)
    return line === undefined ? [] : { ...variant, units: line.units }
  })
}

function compareNames(a: ProductOrder, b: ProductOrder): number {
  const first = getCustomerName(a.order)
  const second = getCustomerName(b.order)
  return first && second ? collator.compare(first, second) : Number(!first) - Number(!second)
}
