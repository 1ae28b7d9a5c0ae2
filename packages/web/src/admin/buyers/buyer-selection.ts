/** What the seller has chosen among a product's buyers. It lasts as long as the tab, so that they can open an order. */
import { persistedSignal, setMapEntry } from '../../shared/storage.ts'
import { isRefundUnderway } from '../orders/order-status.ts'
import { getOwedAmount, selectAllItems } from '../orders/refund-plan.ts'
import type { ProductGroup } from '../products/store-order.ts'
import { toggleInSet } from '../ui/selection.ts'
import { listVariants, type Variant } from './guests.ts'
import type { ProductOrder } from './product-orders.ts'

interface StoredChoices {
  readonly skippedSkus: readonly string[]
  /** Whether an order is checked, by its number. An order that isn't here follows `startsChecked`. */
  readonly orders: Readonly<Record<number, boolean>>
  readonly wantsArchiving: boolean
}

export interface BuyerSelection {
  /** The checked variants. */
  readonly variants: readonly Variant[]
  readonly skus: readonly string[]
  /** Whether a refund first archives the checked variants. */
  readonly wantsArchiving: boolean
  readonly has: (row: ProductOrder) => boolean
  /** Counts the orders that would be included if the seller hadn't unchecked them. */
  readonly countLeftOut: (rows: readonly ProductOrder[]) => number
  readonly setVariant: (sku: string, isChecked: boolean) => void
  readonly setOrders: (rows: readonly ProductOrder[], isChecked: boolean) => void
  readonly setArchiving: (wantsArchiving: boolean) => void
}

const noChoices: StoredChoices = { skippedSkus: [], orders: {}, wantsArchiving: true }
const choicesByProduct = persistedSignal<ReadonlyMap<string, StoredChoices>>('buyer-choices', new Map())

export function getBuyerSelection(product: ProductGroup): BuyerSelection {
  // A product's `key` is its first SKU, which changes when that variant is archived.
  const id = product.listing === undefined ? `sku ${product.key}` : `listing ${product.listing.id}`
  const choices = choicesByProduct.value.get(id) ?? noChoices
  const save = (change: Partial<StoredChoices>) => setMapEntry(choicesByProduct, id, { ...choices, ...change })

  const skippedSkus = new Set(choices.skippedSkus)
  const variants = listVariants(product).filter(({ name }) => !skippedSkus.has(name))
  const skus = variants.map(({ name }) => name)
  const has = (row: ProductOrder) => choices.orders[row.order.number] ?? startsChecked(row, skus)

  const setOrders = (rows: readonly ProductOrder[], isChecked: boolean) => {
    const orders = { ...choices.orders }

    // An order that is checked again goes back to its default, so that it drops out once it has been refunded.
    for (const row of rows) {
      if (isChecked && startsChecked(row, skus)) delete orders[row.order.number]
      else orders[row.order.number] = isChecked
    }
    save({ orders })
  }

  return {
    variants,
    skus,
    wantsArchiving: choices.wantsArchiving,
    has,
    countLeftOut: rows => rows.filter(row => !has(row) && startsChecked(row, skus)).length,
    setVariant: (sku, isChecked) => save({ skippedSkus: [...toggleInSet(skippedSkus, [sku], !isChecked)] }),
    setOrders,
    setArchiving: wantsArchiving => save({ wantsArchiving }),
  }
}

/**
 * A customer who returned these items and is owed nothing, as after an exchange, needs no refund and no message. An
 * interrupted run also leaves orders without the items, but those still have a refund or a cancellation ahead.
 */
function startsChecked({ order, plan }: ProductOrder, skus: readonly string[]): boolean {
  if (plan.status !== 'review') return plan.status !== 'done'

  const keptItems = selectAllItems(order)
  return skus.some(sku => keptItems.has(sku)) || getOwedAmount(order) > 0 || isRefundUnderway(order)
}
