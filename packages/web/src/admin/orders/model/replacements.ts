/** A replacement is a new order at no charge. The original order keeps the money. */
import type { OrderDetails, OrderWithBuyer } from '@bazaar/contract'
import { getReplacedNumber, isReplaceable } from '@bazaar/contract/rules/replacements'
import type { SentItem } from '@bazaar/contract/rules/sent-items'
import { getShopDecimals } from '../../state/format.ts'
import { cacheFetchedOrders, getCachedOriginal } from './order-cache.ts'
import { fetchReplacements } from './order-lookup.ts'
import { updateOrderIfUnchanged } from './order-updates.ts'
import { needsShipping } from './parcel-contents.ts'

export type Item = SentItem<OrderDetails>

/** The number of the order that was paid for: the original's for a replacement, and otherwise the order's own. */
export const getPaidOrderNumber = (order: OrderDetails): number => getReplacedNumber(order) ?? order.number

export function canReplace(order: OrderWithBuyer): boolean {
  const original = getCachedOriginal(order) ?? order
  const hasParcel = order.packed === true && order.lines.some(({ name }) => needsShipping(name))
  return hasParcel && isReplaceable(original, original.buyer)
}

export async function loadReplacements(original: number): Promise<OrderWithBuyer[]> {
  const replacements = await fetchReplacements(original)
  if (replacements.length > 0) cacheFetchedOrders(replacements)
  return replacements
}

/** After another return, the same item's share of a discount may differ by a cent. */
export const isRoundingError = (amount: number): boolean => Math.abs(amount) <= 1 / 10 ** getShopDecimals()

/** Restocks one old unit or writes it off. The request has totals, so a repeat changes nothing more. */
export function recordOldUnit({ order, line }: Item, options: { restock?: false } = {}): Promise<OrderDetails> {
  const back = order.replaces?.items.map((item, index) => item.back + (order.lines[index] === line ? 1 : 0))
  return updateOrderIfUnchanged(order, { back, ...options })
}
