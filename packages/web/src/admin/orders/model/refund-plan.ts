/** Works out what a refund amounts to, and what it does to the order. */
import type { OrderChange, OrderDetails, RefundMethod, RefundParts } from '@bazaar/contract'
import {
  calculateRefundBalance,
  calculateReturnedValue,
  emptyRefundBalance,
  roundUpRefund,
  sumAmounts,
  sumIssuedRefunds,
  sumRefundsByPurpose,
} from '@bazaar/contract/rules/money'
import { hasOpenWithdrawal, isPartlyWithdrawn, isPickedUp, isPickup } from '@bazaar/contract/rules/order-status'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'

/** The units that the seller has selected, by SKU. */
export type Quantities = ReadonlyMap<string, number>

export interface RefundSelection {
  readonly quantities: Quantities
  readonly includesShipping: boolean
}

const getRefundBalance = (order: OrderDetails) =>
  hasBeenCharged(order) && order.type !== 'sell' && !getVoidReason(order)
    ? calculateRefundBalance(order)
    : emptyRefundBalance

export const getRefundableAmount = (order: OrderDetails): number => getRefundBalance(order).refundable
export const getOutstandingRefund = (order: OrderDetails): number => getRefundBalance(order).due
export const getFailedRefundAmount = (order: OrderDetails): number => getRefundBalance(order).failed

/** What the order will show as due once it's canceled. That leaves out whatever was waived. */
export const getDueAfterCancellation = (order: OrderDetails): number =>
  getOutstandingRefund({ ...order, state: 'cancelled' })

/** Orders of type `buy` are always paid, but old ones may lack `paidAt`. */
export const wasPaid = ({ state, paidAt, type }: OrderDetails): boolean =>
  state === 'placed' || Boolean(paidAt) || type === 'buy'

/** Stripe may also have charged for an order that was never placed, because the payment came too late. */
export const hasBeenCharged = (order: OrderDetails): boolean => wasPaid(order) || order.payment?.amount !== undefined

/** What the customer should get even if no further item is returned. */
export const getOwedAmount = (order: OrderDetails): number =>
  Math.max(getOutstandingRefund(order), getFailedRefundAmount(order))

export function selectAllItems({ state, lines }: OrderDetails): Quantities {
  const returnable = state === 'placed' ? lines.filter(({ quantity, returned }) => returned < quantity) : []
  return new Map(returnable.map(({ name, quantity, returned }) => [name, quantity - returned]))
}

/** The order as it will be once the selected units are returned. */
export function withReturns(order: OrderDetails, quantities: Quantities): OrderDetails {
  const lines = order.lines.map(line => ({ ...line, returned: line.returned + (quantities.get(line.name) ?? 0) }))
  return { ...order, lines }
}

/** What is left to pay for the selected units. It is a difference of totals, so that no cent is lost to rounding. */
function getItemsValue(order: OrderDetails, quantities: Quantities): number {
  const withSelected = getRefundForReturns(withReturns(order, quantities))
  return Math.max(0, sumAmounts([withSelected, -getRefundForReturns(order), -getAdvance(order)]))
}

/** What all returns so far entitle the customer to, less what was waived. */
function getRefundForReturns(order: OrderDetails): number {
  return roundUpRefund(sumAmounts([calculateReturnedValue(order), -(order.waived ?? 0)]), order.payment)
}

/** What has been refunded since an open withdrawal for items that are still on their way back. */
function getAdvance(order: OrderDetails): number {
  if (!hasOpenWithdrawal(order)) return 0

  const { chargedBack = 0, paidBackBeforeWithdrawal = 0 } = order.payment ?? {}
  const promised = sumAmounts([sumIssuedRefunds(order), getOwedAmount(order)])
  const sumOnTop = (total: number) => sumAmounts(Object.values(sumRefundsByPurpose(order, total)))

  // Shipping and goodwill come on top of the items, before the withdrawal and after it.
  const forReturns = getRefundForReturns(order)
  const earlier = sumAmounts([paidBackBeforeWithdrawal, -sumOnTop(Math.min(paidBackBeforeWithdrawal, promised))])
  return Math.max(0, sumAmounts([promised, chargedBack, -sumOnTop(promised), -Math.max(forReturns, earlier)]))
}

/** What can be refunded beyond the items: shipping with its tax, and any other fees. */
export function getRefundableShipping(order: OrderDetails, quantities: Quantities = new Map()): number {
  const itemsValue = getItemsValue(order, selectAllItems(order))
  const promised = sumAmounts([sumIssuedRefunds(order), getOwedAmount(order)])
  const { goodwill } = sumRefundsByPurpose(order, promised)
  const left = sumAmounts([getRefundableAmount(order), -getOwedAmount(order)])
  const leftAfterItems = roundUpRefund(sumAmounts([left, goodwill, -itemsValue, -(order.waived ?? 0)]), order.payment)

  // The money for the selected items may fill the place of a failed refund of shipping, which is then due again.
  const { shipping } = sumRefundsByPurpose(order, sumAmounts([promised, getItemsValue(order, quantities)]))
  const unrefundedFees = sumAmounts([getPaidFees(order), -shipping])
  return Math.max(0, Math.min(left, leftAfterItems, unrefundedFees))
}

function getPaidFees(order: OrderDetails): number {
  const lines = order.lines.map(line => ({ ...line, returned: line.quantity }))
  const itemsValue = roundUpRefund(calculateReturnedValue({ ...order, lines }), order.payment)
  return sumAmounts([order.payment?.amount ?? order.total, -itemsValue])
}

/** A refund that names no items, such as one in Stripe's Dashboard, counts toward shipping first. */
export function isShippingRefunded(order: OrderDetails): boolean {
  const fees = getPaidFees(order)
  const beyondReturns = sumAmounts([sumIssuedRefunds(order), -calculateReturnedValue(order)])
  return fees > 0 && beyondReturns >= fees && getRefundableShipping(order) === 0
}

/** What the refund dialog holds. The `…Chosen` flags mark the values that the seller set, as opposed to defaults. */
export interface RefundDraft extends RefundSelection {
  readonly typedAmount?: string | undefined
  readonly areItemsChosen?: boolean
  readonly isShippingChosen?: boolean
}

/** Items that are taken off such an order are removed rather than returned, since they never left. */
export const isUnshipped = ({ packed }: OrderDetails): boolean => packed === false

/** Whether the order's parcel, if it has one, has yet to be shipped or picked up. */
export const isStillInShop = (order: OrderDetails): boolean =>
  order.packed !== true || (isPickup(order) && !isPickedUp(order))

const isWholeOrderMeant = (order: OrderDetails): boolean =>
  order.state === 'cancelled' || (hasOpenWithdrawal(order) ? !isPartlyWithdrawn(order.payment) : isUnshipped(order))

/**
 * An order that is owed a refund starts with just that. Others start with everything only if that's evidently meant.
 */
export function startsWithEverything(order: OrderDetails): boolean {
  // With several products, the refund is often for just one, and a full one would cancel the others too.
  const isEvident = isWholeOrderMeant(order) && (selectAllItems(order).size <= 1 || hasOpenWithdrawal(order))
  return getOwedAmount(order) === 0 && isEvident
}

export function getDefaultSelection(order: OrderDetails): RefundSelection {
  const allItems = selectAllItems(order)
  if (startsWithEverything(order)) return { quantities: allItems, includesShipping: true }

  // A customer who has withdrawn and returned everything is owed their shipping too.
  return { quantities: new Map(), includesShipping: hasOpenWithdrawal(order) && allItems.size === 0 }
}

/** Until the seller decides otherwise, shipping is refunded only along with the whole order. */
export function chooseItems(order: OrderDetails, draft: RefundDraft, quantities: Quantities): RefundDraft {
  const isEverything = [...selectAllItems(order)].every(([name, units]) => quantities.get(name) === units)
  const includesShipping = draft.isShippingChosen ? draft.includesShipping : isEverything && isWholeOrderMeant(order)
  return { ...draft, quantities, includesShipping, areItemsChosen: true, typedAmount: undefined }
}

export function toggleShipping(draft: RefundDraft): RefundDraft {
  return { ...draft, includesShipping: !draft.includesShipping, isShippingChosen: true, typedAmount: undefined }
}

/** Typing an amount drops the preselection, so that it never records a return that the seller didn't choose. */
export function typeAmount(draft: RefundDraft, typedAmount: string): RefundDraft {
  return {
    ...draft,
    typedAmount,
    quantities: draft.areItemsChosen ? draft.quantities : new Map(),
    includesShipping: draft.isShippingChosen === true && draft.includesShipping,
  }
}

export function suggestRefundAmount(order: OrderDetails, { quantities, includesShipping }: RefundSelection): number {
  const shipping = includesShipping ? getRefundableShipping(order, quantities) : 0
  const amount = sumAmounts([getOwedAmount(order), getItemsValue(order, quantities), shipping])
  return Math.min(amount, getRefundableAmount(order))
}

/** A refund pays for the returned items first, and then for shipping if that's selected. The rest is goodwill. */
export function splitRefund(order: OrderDetails, selection: RefundSelection, amount: number): RefundParts {
  const rest = sumAmounts([amount, -getOwedAmount(order), -getItemsValue(order, selection.quantities)])
  if (rest <= 0 || amount >= getRefundableAmount(order)) return {}

  const shipping = selection.includesShipping ? Math.min(rest, getRefundableShipping(order, selection.quantities)) : 0

  // After a withdrawal, the money is for items that are still on their way back.
  const goodwill = hasOpenWithdrawal(order) ? 0 : sumAmounts([rest, -shipping])
  return { ...(shipping > 0 && { shipping }), ...(goodwill > 0 && { goodwill }) }
}

/** Undefined if the money goes back through Stripe, or in whichever other way an order outside the store was paid. */
export function getDefaultRefundMethod({ payment, data }: OrderDetails): RefundMethod | undefined {
  if (payment?.status === 'paid') return undefined
  if (data?.payment === 'cash' || data?.payment === 'card') return data.payment
  return payment !== undefined && (data?.payment ?? 'other') === 'other' ? 'other' : undefined
}

/** The change that records money that staff paid back. Unlike a total for Stripe, it leaves out pending refunds. */
export function createRefundChange(
  { refunded = 0 }: OrderDetails,
  amount: number,
  refundMethod: RefundMethod | undefined,
): OrderChange {
  return { refunded: sumAmounts([refunded, amount]), ...(refundMethod && { refundMethod }) }
}

/** The change that records a return, or null if nothing is selected. It has totals, so a retry can't count twice. */
export function createReturnChange(order: OrderDetails, quantities: Quantities, restock: boolean): OrderChange | null {
  const lines = withReturns(order, quantities)
    .lines.filter(({ name }) => (quantities.get(name) ?? 0) > 0)
    .map(({ name, returned }) => ({ name, returned }))

  return lines.length === 0 ? null : { lines, restock }
}

/**
 * An order that is refunded in full before it ships is canceled, so that nobody ships it. The shop also cancels a fully
 * refunded Stripe payment that had nothing to ship, such as one for tickets.
 */
export function isCanceledByRefund(order: OrderDetails, amount: number): boolean {
  const { state, packed, payment } = order
  const isCancelable = packed === false || (packed === undefined && payment?.status === 'paid')
  return state === 'placed' && isCancelable && amount > 0 && amount >= getRefundableAmount(order)
}
