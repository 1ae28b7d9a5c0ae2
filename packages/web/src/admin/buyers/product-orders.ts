import type { OrderListPage, OrderWithBuyer } from '@bazaar/contract'
import { maxOrdersPerPage } from '@bazaar/contract/api/limits'
import { sumAmounts } from '@bazaar/contract/rules/money'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import { ApiRequestError, apiGet, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { buyerRevision } from '../orders/model/buyer-changes.ts'
import { groupReplacements, type ReplacementsByOriginal } from '../orders/model/item-states.ts'
import { fetchReplacementsFor } from '../orders/model/order-lookup.ts'
import { loadSkusWithoutShipping, needsShipping } from '../orders/model/parcel-contents.ts'
import { hasBeenCharged, isStillInShop } from '../orders/model/refund-plan.ts'
import { getNotes } from '../shipping/ship-orders.ts'
import { type ProductRefundPlan, planProductRefund } from './product-refund-plan.ts'

/** The most orders that the screen lists. Refunding them takes about 40 minutes. */
const maxProductOrders = 10_000

export interface ProductOrder {
  readonly order: OrderWithBuyer
  readonly plan: ProductRefundPlan
}

export interface ProductSales {
  readonly rows: readonly ProductOrder[]
  /** All replacements of these orders, including those that sent another variant or product. */
  readonly replacements: ReplacementsByOriginal
}

/** `revision` is the `buyerRevision` from before the sales were loaded. */
export type LoadedSales = ProductSales & { readonly revision: number }

export async function fetchProductSales(skus: readonly string[]): Promise<LoadedSales> {
  const revision = buyerRevision.peek()
  const rows = await fetchProductOrders(skus)
  const replacements = await fetchReplacementsFor(rows.map(({ order }) => order))
  return { rows, replacements: groupReplacements(replacements), revision }
}

/** The orders with any of these SKUs that are paid, or still may be, oldest first. */
export async function fetchProductOrders(skus: readonly string[]): Promise<ProductOrder[]> {
  const orders = new Map<number, OrderWithBuyer>()
  await loadSkusWithoutShipping()

  await requestConcurrently(skus, async sku => {
    const filter = `product=${encodeURIComponent(sku)}&limit=${maxOrdersPerPage}`

    for (let after: number | null = 0; after !== null;) {
      const page: OrderListPage = await apiGet(`/orders?${filter}&after=${after}`)
      for (const order of page.data) if (isPurchaseOf(order, sku)) orders.set(order.number, order)
      after = page.next

      if (orders.size > maxProductOrders) {
        const values = { count: maxProductOrders }
        throw new ApiRequestError('INVALID', t('This screen can’t list more than {count} orders.', values))
      }
    }
  })

  const sorted = [...orders.values()].sort((a, b) => a.number - b.number)
  return sorted.map(order => ({ order, plan: planProductRefund(order, skus) }))
}

function isPurchaseOf(order: OrderWithBuyer, sku: string): boolean {
  const { type, state, payment, lines } = order
  if (type === 'sell' || getVoidReason(order)) return false
  if (!lines.some(({ name, quantity }) => name === sku && quantity > 0)) return false

  if (payment?.status === 'processing') return state !== 'cancelled'
  return state === 'held' || hasBeenCharged(order)
}

export const selectByStatus = (rows: readonly ProductOrder[], status: ProductRefundPlan['status']): ProductOrder[] =>
  rows.filter(({ plan }) => plan.status === status)

/** Whether these SKUs were shipped or picked up. A ticket never is, even if the rest of its order was. */
export const hasLeftShop = ({ order }: Pick<ProductOrder, 'order'>, skus: readonly string[]): boolean =>
  !isStillInShop(order) && order.lines.some(({ name }) => skus.includes(name) && needsShipping(name))

/** A dialog shows only a few orders without scrolling, and a note such as "don't refund" must be among them. */
export function putNotesFirst(rows: readonly ProductOrder[]): ProductOrder[] {
  const hasNote = ({ order }: ProductOrder) => getNotes(order).length > 0
  return [...rows.filter(hasNote), ...rows.filter(row => !hasNote(row))]
}

export const listOrderNumbers = (rows: readonly ProductOrder[]): number[] => rows.map(({ order }) => order.number)

export const sumPlannedRefunds = (rows: readonly ProductOrder[]): number =>
  sumAmounts(rows.map(({ plan }) => (plan.status === 'ready' ? plan.amount : 0)))

interface RefundSummary {
  readonly amount: number
  readonly orderCount: number
  readonly includesPending: boolean
  /** How many of the product's refunded orders have a pending refund, from this run or an earlier one. */
  readonly pendingCount: number
}

/** What a run has refunded, given the orders as they are now. A pending refund counts, since it has been issued. */
export function summarizeRefunds(finished: readonly ProductOrder[], rows: readonly ProductOrder[]): RefundSummary {
  const done = selectByStatus(rows, 'done')
  const doneNumbers = new Set(listOrderNumbers(done))
  const pending = new Set(listOrderNumbers(done.filter(({ order }) => order.payment?.pendingRefunds)))
  const refunded = finished.filter(({ order }) => doneNumbers.has(order.number))

  return {
    amount: sumPlannedRefunds(refunded),
    orderCount: refunded.length,
    includesPending: sumPlannedRefunds(refunded.filter(({ order }) => pending.has(order.number))) > 0,
    pendingCount: pending.size,
  }
}
