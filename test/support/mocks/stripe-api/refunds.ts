import { check } from './errors.ts'
import type { ObjectStore } from './object-store.ts'
import { parseInteger, parseMetadata } from './params.ts'
import { findCharge } from './payments.ts'
import { sum } from './pricing.ts'
import type { Params, Refund, RefundStatus } from './types.ts'

/** Stripe's test cards whose refunds change their status later. */
const lateRefundCards = new Map<unknown, { first: RefundStatus; last: RefundStatus }>([
  ['pm_card_refundFail', { first: 'succeeded', last: 'failed' }],
  ['pm_card_pendingRefund', { first: 'pending', last: 'succeeded' }],
])

/** Assumed: integrators report about two minutes. */
const lateRefundSeconds = 120

export function createRefund(store: ObjectStore, params: Params, forcedStatus?: RefundStatus): Refund {
  check(params.payment_intent ?? params.charge, 'Send payment_intent or charge.', { code: 'parameter_missing' })
  const type = params.charge ? 'charge' : 'payment_intent'
  const charge = findCharge(store, store.get(type, params[type]).id)

  const isDisputed = store.all('dispute').some(dispute => dispute.charge === charge.id && !dispute.is_charge_refundable)
  const remaining = charge.amount - charge.amount_refunded
  check(charge.paid, 'This payment has not succeeded.')
  check(!isDisputed, 'This charge has been charged back.', { code: 'charge_disputed' })
  check(remaining > 0, 'This charge has already been refunded.', { code: 'charge_already_refunded' })

  const amount = parseInteger(params.amount ?? remaining, 'amount', 1)
  check(amount <= remaining, `The refund (${amount}) exceeds the unrefunded ${remaining}.`, { param: 'amount' })

  const refund = store.add('re', 'refund', {
    amount,
    currency: charge.currency,
    charge: charge.id,
    payment_intent: charge.payment_intent,
    reason: params.reason ?? null,
    metadata: parseMetadata(params.metadata),
  })
  const status = forcedStatus ?? lateRefundCards.get(charge.payment_method)?.first ?? store.settings.refundStatus
  setStatus(store, refund, status)

  store.emit('refund.created', refund)
  if (status === 'failed') store.emit('refund.failed', refund)
  else store.emit('charge.refunded', charge)

  return refund
}

export function updateRefund(store: ObjectStore, refund: Refund, status: RefundStatus, failureReason?: string): Refund {
  setStatus(store, refund, status, failureReason)

  store.emit('refund.updated', refund)
  if (status === 'failed') store.emit('refund.failed', refund)

  return refund
}

/** Gives a refund to one of the test cards its last status, once it's old enough. */
export function advanceRefund(store: ObjectStore, refund: Refund): void {
  const card = lateRefundCards.get(store.get('charge', refund.charge).payment_method)
  if (card === undefined || refund.status !== card.first || store.now < refund.created + lateRefundSeconds) return

  updateRefund(store, refund, card.last, 'expired_or_canceled_card')
}

/** Assumed: `amount_refunded` includes pending refunds, and falls again when a refund fails. */
function setStatus(store: ObjectStore, refund: Refund, status: RefundStatus, failureReason = 'unknown'): void {
  refund.status = status
  refund.pending_reason = status === 'pending' ? 'insufficient_funds' : undefined
  refund.failure_reason = status === 'failed' ? failureReason : undefined

  const charge = store.get('charge', refund.charge)
  const refunds = store.all('refund').filter(other => other.charge === charge.id)
  const counted = refunds.filter(other => other.status !== 'failed' && other.status !== 'canceled')
  charge.amount_refunded = sum(counted.map(({ amount }) => amount))
  charge.refunded = charge.amount_refunded === charge.amount
}
