import { check } from './errors.ts'
import type { ObjectStore } from './object-store.ts'
import type { Charge, Dispute } from './types.ts'

/** Card networks give the seller between 7 and 21 days to respond. */
const responseSeconds = 10 * 24 * 60 * 60

export interface DisputeOptions {
  /** When the seller's response is due, in seconds since 1970. */
  dueBy?: number
  amount?: number
  reason?: string
  /** A status that starts with `warning_` opens an inquiry, which withdraws no funds. */
  status?: string
}

export type DisputeOutcome = 'won' | 'lost' | 'warning_closed'

export function openDispute(store: ObjectStore, charge: Charge, options: DisputeOptions): Dispute {
  const { amount = charge.amount, reason = 'fraudulent', status = 'needs_response' } = options
  const isInquiry = status.startsWith('warning_')

  charge.disputed = true
  const dispute = store.add('du', 'dispute', {
    amount,
    reason,
    status,
    currency: charge.currency,
    charge: charge.id,
    payment_intent: charge.payment_intent,
    is_charge_refundable: isInquiry,
    evidence_details: { due_by: options.dueBy ?? store.now + responseSeconds },
    metadata: {},
  })

  store.emit('charge.dispute.created', dispute)
  if (!isInquiry) store.emit('charge.dispute.funds_withdrawn', dispute)

  return dispute
}

export function closeDispute(store: ObjectStore, dispute: Dispute, status: DisputeOutcome): Dispute {
  check(['won', 'lost', 'warning_closed'].includes(status), 'A dispute closes as won, lost, or warning_closed.')
  Object.assign(dispute, { status, is_charge_refundable: status !== 'lost' })

  store.emit('charge.dispute.closed', dispute)
  if (status === 'won') store.emit('charge.dispute.funds_reinstated', dispute)

  return dispute
}
