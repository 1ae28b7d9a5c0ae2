import { isDeepStrictEqual } from 'node:util'
import {
  type Extra,
  type LoggedOrder,
  maxHoldSeconds,
  type OrderPayment,
  type PaymentUpdate,
  wasPaid,
} from '@bazaar/contract'
import type { CheckoutSession, PaymentSnapshot, SessionLine } from '../stripe/types.ts'
import { fromMinorUnits, getOrderAmount, getRefundDecimals, toMinorUnits } from './amounts.ts'
import { decideRefund, syncRefunds } from './refund-settlement.ts'
import type { SettlementAction, SettlementContext, StoreOrder } from './settlement-types.ts'

/** A bank debit takes up to 14 business days. One that is still pending after this long raises an alert. */
export const debitReservationSeconds = maxHoldSeconds

/**
 * Decides on the next step that brings an order in line with Stripe. The caller carries it out and asks again, until
 * the result is `none`. `snapshot` is null if Stripe has no such session.
 */
export function decide(
  order: StoreOrder,
  snapshot: PaymentSnapshot | null,
  context: SettlementContext,
): SettlementAction {
  if (order.payment.isVoid) return { type: 'none' }

  // A missing session may be paid all the same, because the API key may now be another account's.
  if (snapshot === null) return order.state === 'held' ? { type: 'none' } : closeUnpaid(order)

  switch (snapshot.session.status) {
    case 'open':
      return isSessionOverdue(order, context) ? { type: 'expireSession' } : { type: 'none' }
    case 'expired':
    case 'failed':
      return closeUnpaid(order)
    case 'processing':
      return awaitDebit(order, context)
    case 'paid':
      return settlePaid(order, snapshot, context)
  }
}

/** Whether the buyer must no longer be able to pay. Only the job runner has the clock that set the deadline. */
export function isSessionOverdue(
  { state, payment }: StoreOrder,
  { now, isJobRunner }: Pick<SettlementContext, 'now' | 'isJobRunner'>,
): boolean {
  return state !== 'held' || (isJobRunner && (payment.deadline ?? Number.POSITIVE_INFINITY) <= now)
}

/** Takes a test order out of the stock, the shipping list and the reports. */
export function createVoidUpdate({ state, payment }: StoreOrder): PaymentUpdate {
  const voided = { ...payment, isVoid: true as const }
  return state === 'cancelled' ? { payment: voided } : { payment: voided, change: { state: 'cancelled' } }
}

function closeUnpaid(order: StoreOrder): SettlementAction {
  const { payment, state } = order

  // A paid session can only go missing if the key is now another account's. Reconciliation reports that.
  if (payment.status !== 'open' && payment.status !== 'processing') return { type: 'none' }
  if (wasPaid(order)) return { type: 'update', update: { payment: { ...payment, status: 'paidOutside' } } }

  const change = state === 'cancelled' ? undefined : { state: 'cancelled' as const }
  return { type: 'update', update: { payment: { ...payment, status: 'unpaid' }, change } }
}

function awaitDebit({ payment, state }: StoreOrder, { wasRejected }: SettlementContext): SettlementAction {
  if (payment.status === 'processing') return { type: 'none' }

  const canReserve = (state === 'held' || state === 'expired') && !wasRejected
  const change = canReserve ? { hold: debitReservationSeconds } : undefined
  return { type: 'update', update: { payment: { ...payment, status: 'processing' }, change } }
}

function settlePaid(order: StoreOrder, snapshot: PaymentSnapshot, context: SettlementContext): SettlementAction {
  if (order.payment.amount === undefined) return { type: 'update', update: recordPayment(order, snapshot, context) }

  const { update, by } = syncRefunds(order, snapshot, context)
  const isCurrent = isSamePayment(update.payment, order.payment) && update.refunded === undefined
  if (!isCurrent || update.change !== undefined) return { type: 'update', update, by }

  return context.isJobRunner ? decideRefund(order, context) : { type: 'none' }
}

/** The first update after Stripe has taken the money. */
function recordPayment(order: StoreOrder, snapshot: PaymentSnapshot, context: SettlementContext): PaymentUpdate {
  const { session } = snapshot
  const amount = fromMinorUnits(session.total, context.currency)
  const payment: OrderPayment = { ...order.payment, ...describeCharge(session, context.currency) }

  if (wasPaid(order)) return { payment: { ...payment, mismatch: findMismatchInPaidOrder(order, amount, context) } }
  if (order.state !== 'cancelled' && !context.wasRejected) return markAsPaid(order, payment, snapshot, context)

  // The payment came too late, and the items are gone. A shop that went back in time may have confirmed it, though.
  const message = 'It was paid, but its items had been released, so the shop refunds it. Check that it has not shipped.'
  const refund = amount > 0 ? { refundRequest: { total: amount }, mismatch: { message, since: context.now } } : {}
  const change = order.state === 'cancelled' ? undefined : { state: 'cancelled' as const }
  return { payment: { ...payment, ...describeLines(order, snapshot, context.currency), ...refund }, change }
}

/** The members of a payment that a paid session determines. */
export function describeCharge(
  { intentId, total, tax }: CheckoutSession,
  currency: string,
): Pick<OrderPayment, 'status' | 'intentId' | 'amount' | 'currency' | 'decimals' | 'tax'> {
  return {
    status: 'paid',
    intentId: intentId ?? undefined,
    amount: fromMinorUnits(total, currency),
    currency,
    decimals: getRefundDecimals(currency),
    tax: tax > 0 ? fromMinorUnits(tax, currency) : undefined,
  }
}

function findMismatchInPaidOrder(
  order: StoreOrder,
  amount: number,
  { now, currency }: SettlementContext,
): OrderPayment['mismatch'] {
  if (order.payment.status !== 'paid') {
    return { message: 'This order was marked as paid, and the customer also paid through Stripe.', since: now }
  }

  const total = fromMinorUnits(getOrderAmount(order, currency), currency)
  if (total === amount) return order.payment.mismatch
  return { message: `Stripe charged ${amount} ${currency}, but the order total is ${total} ${currency}.`, since: now }
}

function markAsPaid(
  order: StoreOrder,
  payment: OrderPayment,
  snapshot: PaymentSnapshot,
  context: SettlementContext,
): PaymentUpdate {
  const { currency, now } = context
  const { extras, difference } = bookAdjustments(order, snapshot, currency)
  const message = `Stripe charged ${payment.amount} ${currency}, which differs from the order by ${difference} ${currency}.`

  return {
    change: { state: 'placed', extras },
    payment: {
      ...payment,
      ...describeLines(order, snapshot, currency),
      mismatch: difference === 0 ? payment.mismatch : { message, since: now },
    },
  }
}

/** Adds Stripe's discount and tax to an order's adjustments, and whatever else it takes to match Stripe's total. */
export function bookAdjustments(
  order: Pick<LoggedOrder, 'lines' | 'extras'>,
  { session, lines }: PaymentSnapshot,
  currency: string,
): { extras: Extra[]; difference: number } {
  const addedTax = lines.every(line => line.isTaxIncluded) ? 0 : session.tax
  const difference = session.total - (getOrderAmount(order, currency) - session.discount + addedTax)

  const adjustments = Object.entries({ Discount: -session.discount, Tax: addedTax, 'Payment difference': difference })
    .filter(([, amount]) => amount !== 0)
    .map(([title, amount]) => ({ title, price: fromMinorUnits(amount, currency) }))

  return { extras: [...(order.extras ?? []), ...adjustments], difference: fromMinorUnits(difference, currency) }
}

/** Each line's tax and, unless all cost their list price, its total. Empty if the session has other lines. */
export function describeLines(
  order: Pick<LoggedOrder, 'lines'>,
  snapshot: PaymentSnapshot,
  currency: string,
): Pick<OrderPayment, 'lineTotals' | 'lineTaxes'> {
  const lines: SessionLine[] = []
  for (const { name, quantity } of order.lines) {
    const line = snapshot.lines.find(candidate => candidate.name === name && candidate.quantity === quantity)
    if (line === undefined) return {}
    lines.push(line)
  }

  const totals = lines.map(({ total }) => total)
  const listTotals = order.lines.map(({ price, quantity }) => toMinorUnits(price, currency) * quantity)
  return {
    lineTotals: isDeepStrictEqual(totals, listTotals)
      ? undefined
      : totals.map(total => fromMinorUnits(total, currency)),
    lineTaxes: snapshot.session.tax > 0 ? lines.map(({ tax }) => fromMinorUnits(tax, currency)) : undefined,
  }
}

/** Compares as JSON, in which a member that is undefined is the same as one that is missing. */
function isSamePayment(a: OrderPayment, b: OrderPayment): boolean {
  return isDeepStrictEqual(JSON.parse(JSON.stringify(a)), JSON.parse(JSON.stringify(b)))
}
