import { closeDispute, openDispute } from './disputes.ts'
import { check } from './errors.ts'
import type { ObjectStore } from './object-store.ts'
import { parseInteger, parseMetadata } from './params.ts'
import { createCharge, finishCharge } from './payments.ts'
import type { Dispute, Params, PaymentIntent } from './types.ts'

/** Stripe's test cards whose payments are disputed, with the status that the dispute starts in. */
const disputedCards = new Map([
  ['pm_card_createDispute', 'needs_response'],
  ['pm_card_createDisputeInquiry', 'warning_needs_response'],
])

/** Pays with one of Stripe's test cards, which is the only way to make a payment without a browser. */
export function confirmTestPayment(store: ObjectStore, params: Params): PaymentIntent {
  const { currency, payment_method: card = '' } = params
  check(!store.livemode && card.startsWith('pm_card_'), 'The mock needs a test card.', { param: 'payment_method' })
  check(params.confirm === 'true', 'The mock supports only confirm=true.', { param: 'confirm' })

  const amount = parseInteger(params.amount, 'amount', 1)
  const charge = createCharge(store, {
    amount,
    currency,
    metadata: parseMetadata(params.metadata),
    payment_method: card,
  })
  finishCharge(store, charge, true)

  const status = disputedCards.get(card)
  if (status !== undefined) openDispute(store, charge, { status })

  return store.get('payment_intent', charge.payment_intent)
}

/** In test mode, the text `winning_evidence` decides a dispute for the seller. */
export function submitTestEvidence(store: ObjectStore, dispute: Dispute, params: Params): Dispute {
  const isWinning = params.evidence?.uncategorized_text === 'winning_evidence'
  check(!store.livemode && isWinning, 'The mock supports only winning_evidence.', { param: 'evidence' })

  return closeDispute(store, dispute, String(dispute.status).startsWith('warning_') ? 'warning_closed' : 'won')
}
