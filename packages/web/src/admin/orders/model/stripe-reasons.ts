/** Words the reasons that Stripe and the store give as codes or in English. */
import { t } from '../../../shared/i18n.ts'

/** See `reason` in https://docs.stripe.com/api/disputes/object. */
const disputeReasons: ReadonlyMap<string, string> = new Map([
  ['fraudulent', t('The customer told their bank that they didn’t authorize this payment.')],
  ['debit_not_authorized', t('The customer told their bank that they didn’t authorize this payment.')],
  ['unrecognized', t('The customer doesn’t recognize this payment.')],
  ['duplicate', t('The customer says that they were charged twice.')],
  ['product_not_received', t('The customer says that the order never arrived.')],
  ['product_unacceptable', t('The customer says that the items were damaged or not as described.')],
  ['credit_not_processed', t('The customer says they never received a refund.')],
  ['insufficient_funds', t('The customer’s account didn’t have enough funds.')],
  ['incorrect_account_details', t('The customer’s account details were incorrect.')],
  ['bank_cannot_process', t('The customer’s bank couldn’t process this payment.')],
])

/** See `failure_reason` in https://docs.stripe.com/api/refunds/object. */
const refundFailures: ReadonlyMap<string, string> = new Map([
  ['expired_or_canceled_card', t('The card has expired or was canceled.')],
  ['lost_or_stolen_card', t('The card was reported lost or stolen.')],
  ['insufficient_funds', t('Your Stripe balance was too low.')],
  ['declined', t('The customer’s bank declined it.')],
  ['merchant_request', t('It was canceled in Stripe.')],
  ['charge_for_pending_refund_disputed', t('The customer disputed the payment.')],
  ['the payment is disputed', t('The customer disputed the payment.')],
])

/** Another refund would go to the same card, and fail in the same way. */
export const isCardClosed = (reason: string): boolean =>
  reason === 'expired_or_canceled_card' || reason === 'lost_or_stolen_card'

export const describeDispute = (reason: string): string =>
  disputeReasons.get(reason) ?? t('The customer disputed the payment.')

/** Stripe explains a refund that it rejects at once in an English sentence, which is worth passing on. */
export function describeRefundFailure(reason: string): string {
  const isCode = /^\w+$/.test(reason)
  const fallback = isCode ? t('Stripe gave no reason.') : t('Stripe’s message: “{message}”', { message: reason })
  return refundFailures.get(reason) ?? fallback
}
