import { type Alert, createMoneyFormatter } from '@bazaar/contract'

/** How the shop writes amounts and days. */
export interface AlertFormat {
  readonly currency: string
  readonly timeZone: string
}

/** See `reason` in https://docs.stripe.com/api/disputes/object. */
const disputeReasons: ReadonlyMap<string, string> = new Map([
  ['fraudulent', 'They say that they didn’t authorize the payment.'],
  ['debit_not_authorized', 'They say that they didn’t authorize the payment.'],
  ['unrecognized', 'They don’t recognize the payment.'],
  ['duplicate', 'They say that they were charged twice.'],
  ['product_not_received', 'They say that the order never arrived.'],
  ['product_unacceptable', 'They say that the items were damaged or not as described.'],
  ['credit_not_processed', 'They say that a refund is missing.'],
])

const payAnotherWay = 'Ask the customer how to pay them, and record that refund on the order.'

/** See `failure_reason` in https://docs.stripe.com/api/refunds/object. */
const refundFailures: ReadonlyMap<string, string> = new Map([
  ['expired_or_canceled_card', `The card has expired or was canceled. ${payAnotherWay}`],
  ['lost_or_stolen_card', `The card was reported lost or stolen. ${payAnotherWay}`],
  ['declined', `The customer’s bank declined it. ${payAnotherWay}`],
  ['insufficient_funds', 'Your Stripe balance was too low. Add funds in Stripe, and refund the order again.'],
  ['merchant_request', 'It was canceled in Stripe. Refund the order again if you still owe the money.'],
  ['charge_for_pending_refund_disputed', 'The customer disputed the payment. Respond to the dispute first.'],
])

/** Words an alert for the seller. The API's `message` has Stripe's codes and ISO dates, which suit a program. */
export function describeAlertToSeller(alert: Alert, { currency, timeZone }: AlertFormat): string {
  const { kind, order, cause, detail = '', deadline, message } = alert
  const day = deadline && new Intl.DateTimeFormat('en', { dateStyle: 'long', timeZone }).format(new Date(deadline))

  if (kind === 'withdrawal' && cause === 'partial') {
    return `The customer withdrew from part of order #${order}. Open it to see which items, and refund those by ${day}.`
  }
  if (order === undefined || alert.amount === undefined) return message

  const amount = createMoneyFormatter('en', currency).format(alert.amount)

  if (kind === 'withdrawal') {
    const state = cause === 'shipped' ? 'which has already shipped' : 'so anything that was waiting to ship is on hold'
    return `The customer withdrew from order #${order}, ${state}. Refund ${amount} by ${day}.`
  }

  if (kind === 'dispute') {
    const problem = `The customer disputed ${amount} of order #${order} with their bank.`
    const fix = day ? `Respond in Stripe by ${day}, or you lose the dispute.` : 'Follow up in Stripe.'
    return [problem, disputeReasons.get(detail), fix, 'If the order hasn’t shipped, it’s on hold.']
      .filter(Boolean)
      .join(' ')
  }

  if (kind !== 'refund-failed') return message

  const refund = `refund of ${amount} for order #${order}`
  if (cause === 'unconfirmed') return `Stripe never confirmed the ${refund}. Check in Stripe whether it was sent.`

  const advice = refundFailures.get(detail) ?? 'Open the order to see why, and refund it again or pay another way.'
  return `The ${refund} didn’t reach the customer. ${advice}`
}
