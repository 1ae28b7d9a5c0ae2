/** The seller's choices among a product's buyers. The tab keeps them until the seller signs out. */
import { onSignOut, persistedSignal } from '../../shared/storage.ts'
import { isRefundUnderway } from '../orders/model/order-status.ts'
import { getOwedAmount, selectAllItems } from '../orders/model/refund-plan.ts'
import type { ProductGroup } from '../products/store-order.ts'
import { toggleInSet } from '../ui/selection.ts'
import { listVariants, type Variant } from './guests.ts'
import type { ProductOrder } from './product-orders.ts'
import { isDueOnlyForOtherItems } from './product-refund-plan.ts'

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

const choicesByProduct = persistedSignal<ReadonlyMap<string, StoredChoices>>('buyer-choices', new Map())
onSignOut(() => (choicesByProduct.value = new Map()))

export function getBuyerSelection(product: ProductGroup): BuyerSelection {
  // A product's `key` is its first SKU, which changes when that variant is archived.
  const id = product.listing === undefined ? `sku ${product.key}` : `listing ${product.listing.id}`

  // The seller may have made choices for a bare SKU before it joined this listing.
  const ids = new Set([id, ...listVariants(product).map(({ name }) => `sku ${name}`)])
  const choices = mergeChoices([...ids].flatMap(key => choicesByProduct.value.get(key) ?? []))

  const save = (change: Partial<StoredChoices>) => {
    const otherProducts = [...choicesByProduct.peek()].filter(([key]) => !ids.has(key))
    choicesByProduct.value = new Map(otherProducts).set(id, { ...choices, ...change })
  }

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

/** Where they differ, whatever the seller unchecked stays unchecked. */
function mergeChoices(choices: readonly StoredChoices[]): StoredChoices {
  const orders: Record<string, boolean> = {}
  for (const [number, isChecked] of choices.flatMap(({ orders }) => Object.entries(orders))) {
    orders[number] = isChecked && orders[number] !== false
  }

  return {
    skippedSkus: choices.flatMap(({ skippedSkus }) => skippedSkus),
    orders,
    wantsArchiving: choices.every(({ wantsArchiving }) => wantsArchiving),
  }
}

/**
 * A customer who returned these items and is owed nothing for them, as after an exchange, needs no refund or message.
 * An interrupted run also leaves orders without the items, but those still have a refund or a cancellation ahead.
 */
function startsChecked({ order, plan }: ProductOrder, skus: readonly string[]): boolean {
  if (plan.status !== 'review') return plan.status !== 'done'
  if (isDueOnlyForOtherItems(order, skus)) return false

  const keptItems = selectAllItems(order)
  return skus.some(sku => keptItems.has(sku)) || getOwedAmount(order) > 0 || isRefundUnderway(order)
}
