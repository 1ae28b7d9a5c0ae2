import type { OrderWithBuyer } from '@bazaar/contract'
import { getHoldReason, hasItemsToShip, isAwaitingPickup, isPickedUp } from '@bazaar/contract/rules/order-status'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import { countUnreturnedUnits, isOnlineOrder } from './order-helpers.ts'
import { canRefund, listProblems } from './order-status.ts'
import { hasParcel } from './parcel-contents.ts'
import { canReplace } from './replacements.ts'
import { listReturnRows } from './return-plan.ts'

/** Which actions make sense for an order in its current state. */
export function getAvailableActions(order: OrderWithBuyer, replacements: readonly OrderWithBuyer[] = []) {
  const { state, type, packed, payment } = order
  const problems = listProblems(order)
  const isVoid = getVoidReason(order) !== null
  const isUnpaid = (state === 'held' || state === 'expired') && !isVoid
  const isPaidPurchase = state === 'placed' && type !== 'sell'
  const isDisputed = payment?.dispute !== undefined
  const holdReason = getHoldReason(order)
  const returnable = listReturnRows(order, replacements).reduce((sum, { units }) => sum + units, 0)
  const wasExchangedAgain = order.replaces !== undefined && returnable < countUnreturnedUnits(order)
  const hasRefundButton = problems.some(problem => ['withdrawn', 'refundFailed', 'refundDue'].includes(problem))

  return {
    hasProblem: problems.length > 0,
    // A bank debit can't be stopped, so the customer would pay twice.
    markPaid: isUnpaid && payment?.status !== 'processing',
    reserve: isUnpaid && !isOnlineOrder(order),
    ship: hasItemsToShip(order) && (holdReason === null || holdReason === 'mismatch'),
    shipAnyway: hasItemsToShip(order) && (holdReason === 'withdrawn' || holdReason === 'original'),
    addToShip: isPaidPurchase && packed === undefined && hasParcel(order) && !isVoid,
    unship: isPaidPurchase && packed === true && !isPickedUp(order) && !isVoid,
    handOver: isAwaitingPickup(order),
    refund: canRefund(order) && !hasRefundButton,
    // A waiting replacement is canceled instead, because removed items would count as returned.
    return: isPaidPurchase && !(order.replaces && !packed) && returnable > 0,
    replace: canReplace(order) && !isVoid,
    cancel: state === 'held' || (isPaidPurchase && !isDisputed && !wasExchangedAgain),
    print: isPaidPurchase && (holdReason === null || holdReason === 'original'),
  }
}
