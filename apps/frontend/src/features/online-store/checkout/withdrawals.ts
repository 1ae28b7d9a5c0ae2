import {
  BazaarError,
  type BuyerWithdrawal,
  hasOpenWithdrawal,
  listStandingWithdrawals,
  listWithdrawals,
  maxWithdrawals,
  type OrderPayment,
  type Withdrawal,
  type WithdrawnItems,
} from '@bazaar/contract'
import type { StoreOrder } from '../payments/settlement-types.ts'

/** Returns the order's payment with one more withdrawal, or null if the order already has or covers it. */
export function addWithdrawal(order: StoreOrder, added: Withdrawal): OrderPayment | null {
  const { payment } = order
  const earlier = listWithdrawals(payment)
  if (findCoveringWithdrawal(order, added) !== undefined) return null
  assertRoomForWithdrawal(payment)

  // A first withdrawal from the whole order is saved as only `withdrawnAt`, without the list `withdrawals`.
  if (earlier.length === 0 && !added.isPartial) return { ...payment, withdrawnAt: added.at }

  // The new withdrawal gets its own deadline, unless the seller still owes the refund for an earlier one.
  const kept = hasOpenWithdrawal(order) ? earlier : earlier.map(other => ({ ...other, isSettled: true as const }))
  return {
    ...payment,
    withdrawnAt: payment.withdrawnAt ?? added.at,
    withdrawals: [...kept, added],
    withdrawalResolvedAt: undefined,
  }
}

/** Finds the same withdrawal, or a standing one from the whole order, which leaves nothing to withdraw from. */
export function findCoveringWithdrawal(order: StoreOrder, { at, isPartial }: Withdrawal): Withdrawal | undefined {
  return listStandingWithdrawals(order).find(other => !other.isPartial || (isPartial && other.at === at))
}

/** The times of the withdrawals that the seller is done with. */
export function listResolvedTimes(order: StoreOrder): string[] {
  const standing = new Set(listStandingWithdrawals(order).map(({ at }) => at))
  return listWithdrawals(order.payment).flatMap(({ at }) => (standing.has(at) ? [] : at))
}

/** Adds the buyer's own words, which the order log must not hold, to an order's withdrawals. */
export function describeWithdrawals(
  order: StoreOrder,
  withdrawnItems: readonly WithdrawnItems[] = [],
): BuyerWithdrawal[] {
  const resolvedTimes = listResolvedTimes(order)

  return listWithdrawals(order.payment).map(({ at, isPartial }) => {
    const items = isPartial ? withdrawnItems.find(named => named.at === at)?.items : undefined
    return { at, isPartial, items: items ?? null, ...(resolvedTimes.includes(at) && { isResolved: true }) }
  })
}

function assertRoomForWithdrawal(payment: OrderPayment): void {
  if (listWithdrawals(payment).length < maxWithdrawals) return

  const message = `this order already has ${maxWithdrawals} withdrawals; write to the seller`
  throw new BazaarError('INVALID', message, { cause: 'withdrawal-limit' })
}
