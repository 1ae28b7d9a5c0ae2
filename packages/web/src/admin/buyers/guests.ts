/** Works out who still has a product, and how much of it. */
import type { OrderDetails } from '@bazaar/contract'
import {
  getHoldReason,
  hasOpenWithdrawal,
  isAbandonedCart,
  isPartlyWithdrawn,
} from '@bazaar/contract/rules/order-status'
import { language, t } from '../../shared/i18n.ts'
import { getCustomerName, getUnreturnedLines, isRefundedWithoutReturn } from '../orders/model/order-helpers.ts'
import type { ProductGroup } from '../products/store-order.ts'
import { createSearchMatcher } from '../ui/search-matcher.ts'
import type { ProductOrder } from './product-orders.ts'

export interface Variant {
  readonly name: string
  readonly label: string
}

export interface VariantUnits extends Variant {
  readonly units: number
}

export interface BuyerRow extends ProductOrder {
  /** The chosen variants that the buyer still has, or has reserved. */
  readonly items: readonly VariantUnits[]
}

export interface BuyerGroups {
  readonly guests: readonly BuyerRow[]
  readonly inCheckout: readonly BuyerRow[]
  /** The buyers who have none of the chosen variants left. */
  readonly former: readonly BuyerRow[]
}

const collator = new Intl.Collator(language, { sensitivity: 'base', numeric: true })

export function listVariants({ key, title, listing }: ProductGroup): Variant[] {
  const variants = listing?.variants ?? [{ name: key, values: [] }]
  return variants.map(({ name, values }) => ({ name, label: values.join(' / ') || title }))
}

/** Each group is sorted by name, with nameless orders last. Orders with the same name keep their order. */
export function groupBuyers(orders: readonly ProductOrder[], variants: readonly Variant[]): BuyerGroups {
  const rows = orders.map(row => ({ ...row, items: listKeptItems(row.order, variants) })).sort(compareNames)
  const current = rows.filter(({ items }) => items.length > 0)

  return {
    guests: current.filter(({ order }) => !isAbandonedCart(order)),
    inCheckout: current.filter(({ order }) => isAbandonedCart(order)),
    former: rows.filter(({ items }) => items.length === 0),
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

function listKeptItems(order: OrderDetails, variants: readonly Variant[]): VariantUnits[] {
  if (order.state === 'cancelled' || isRefundedWithoutReturn(order)) return []

  const lines = getUnreturnedLines(order)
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
