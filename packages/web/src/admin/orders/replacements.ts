/** A replacement is a new order at no charge. Its key names the original order, which keeps the money. */
import type { OrderDetails, OrderWithBuyer } from '@bazaar/contract'
import { maxOrdersPerPage } from '@bazaar/contract/api/limits'
import { hasOpenWithdrawal, isPickup, sumPaidBack } from '@bazaar/contract/api/order-status'
import { getReplacementReference } from '@bazaar/contract/api/replacements'
import { ApiRequestError, apiGetAll } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { sendOrder } from '../state/outbox.ts'
import { products } from '../state/product-state.ts'
import { cacheFetchedOrders, getCachedOriginal, loadOrder } from './order-cache.ts'
import { getReplacedNumber } from './order-helpers.ts'
import { isRefundUnderway } from './order-status.ts'
import { needsShipping } from './parcel-contents.ts'
import { getRefundableAmount } from './refund-plan.ts'

export interface ReplacementLine {
  readonly name: string
  readonly quantity: number
}

export const notReplaceableMessage = t('You can’t send a replacement for this order in its current state.')

/** The number of the order that was paid for: the original's for a replacement, and otherwise the order's own. */
export const getFirstOrderNumber = (order: OrderDetails): number => getReplacedNumber(order) ?? order.number

export function canReplace(order: OrderWithBuyer): boolean {
  const isShipped = order.packed === true && !isPickup(order) && order.lines.some(({ name }) => needsShipping(name))
  const hasAddress = Boolean(order.buyer?.address?.line1)
  return isShipped && hasAddress && isSaleIntact(order) && isSaleIntact(getCachedOriginal(order) ?? order)
}

function isSaleIntact(order: OrderWithBuyer): boolean {
  const { state, payment, isErased } = order
  if (state !== 'placed' || isErased || payment?.isTest || payment?.dispute || payment?.chargedBack) return false

  const isFullyRefunded = sumPaidBack(order) > 0 && getRefundableAmount(order) === 0
  return !isFullyRefunded && !isRefundUnderway(order) && !hasOpenWithdrawal(order)
}

/** How many units of a SKU the stock and the purchase limit allow, beside the replacement's other lines. */
export function countAvailableUnits(name: string, otherLines: readonly ReplacementLine[]): number {
  const { quantity: stock = 0, perCustomer = Infinity } = products.value.get(name) ?? {}
  const taken = otherLines.filter(line => line.name === name).reduce((sum, { quantity }) => sum + quantity, 0)
  return Math.max(0, Math.min(stock, perCustomer) - taken)
}

/** Searches by reference, and then checks each key, because an integration's order may have the same reference. */
export async function loadReplacements(original: number): Promise<OrderWithBuyer[]> {
  const orders = await apiGetAll(`/orders?reference=${getReplacementReference(original)}&limit=${maxOrdersPerPage}`)
  const replacements = orders.filter(order => getReplacedNumber(order) === original)
  if (replacements.length > 0) cacheFetchedOrders(replacements)
  return replacements
}

/** Safe to repeat with the same key. @throws ApiRequestError */
export async function sendReplacement(number: number, lines: readonly ReplacementLine[], key: string): Promise<void> {
  // Someone may have refunded the order, or corrected or erased its address, since the dialog opened.
  const order = await loadOrder(number)
  const original = getFirstOrderNumber(order)
  if (getCachedOriginal(order) !== undefined) await loadOrder(original)
  if (order.buyer === undefined || !canReplace(order)) throw new ApiRequestError('INVALID', notReplaceableMessage)

  const body = {
    lines: lines.map(line => ({ ...line, price: 0 })),
    keepPrices: true,
    packed: false,
    reference: getReplacementReference(original),
    // A purchase limit needs a customer ID. With a new one, earlier purchases don't count toward it.
    customer: key,
  }
  const address = { resource: 'address', body: order.buyer, what: t('Shipping address') } as const
  await sendOrder(t('Replacement for order #{number}', { number: original }), body, [address], key)
}
