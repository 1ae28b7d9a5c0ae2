import { chooseLanguage, languages } from '@bazaar/contract'
import { translateTitle } from '@bazaar/contract/store/standard-titles'
import type Stripe from 'stripe'
import type { CheckoutSession, Dispute, PaymentEvent, Refund, SessionLine, SessionRequest } from './types.ts'

/** Stripe's tax code for shipping. */
const shippingTaxCode = 'txcd_92010001'

/** The statuses of a PaymentIntent after its bank debit has failed. */
const failedIntentStatuses = ['requires_payment_method', 'canceled']

/** The dispute statuses after which the seller keeps the money. */
const wonDisputeStatuses = ['won', 'warning_closed', 'prevented']

type SessionParams = Stripe.Checkout.SessionCreateParams
type AllowedCountries = NonNullable<SessionParams['shipping_address_collection']>['allowed_countries']

export function toSessionParams(request: SessionRequest): SessionParams {
  const { lines, shipping, metadata, stripeTax } = request
  const currency = request.currency.toLowerCase()

  // Without it, the account's default would decide whether tax is added. Prices without Stripe Tax are final.
  const taxBehavior = stripeTax ?? 'inclusive'

  const params: SessionParams = {
    mode: 'payment',
    // Managed Payments is only for digital goods, but some accounts turn it on by default.
    managed_payments: { enabled: false },
    success_url: request.successUrl,
    cancel_url: request.cancelUrl,
    locale: languages[chooseLanguage(metadata.language)].stripeLocale,
    metadata,
    payment_intent_data: { metadata },
    allow_promotion_codes: request.allowsPromotionCodes,
    automatic_tax: { enabled: stripeTax !== null },
    line_items: lines.map(({ name, title, unitPrice, quantity, imageUrl, taxCode }) => ({
      quantity,
      metadata: { name },
      price_data: {
        currency,
        unit_amount: unitPrice,
        tax_behavior: taxBehavior,
        product_data: {
          name: title,
          ...(imageUrl && { images: [imageUrl] }),
          ...(stripeTax !== null && taxCode && { tax_code: taxCode }),
        },
      },
    })),
  }
  if (shipping === null) return params

  const rate = {
    type: 'fixed_amount' as const,
    display_name: translateTitle(shipping.title, metadata.language),
    fixed_amount: { amount: shipping.price, currency },
    tax_behavior: taxBehavior,
    tax_code: shippingTaxCode,
  }
  params.shipping_options = [{ shipping_rate_data: rate }]
  if (shipping.countries.length > 0) {
    params.shipping_address_collection = { allowed_countries: [...shipping.countries] as AllowedCountries }
  }

  return params
}

export function toCheckoutSession(session: Stripe.Checkout.Session): CheckoutSession {
  const { customer_details: customer, total_details: totals } = session
  const recipient = session.collected_information?.shipping_details
  const charge = getExpandedCharge(session)

  return {
    id: session.id,
    isTest: !session.livemode,
    status: getSessionStatus(session),
    url: session.url,
    successUrl: session.success_url,
    createdAt: session.created * 1000,
    metadata: session.metadata ?? {},
    intentId: getId(session.payment_intent),
    total: session.amount_total ?? 0,
    discount: totals?.amount_discount ?? 0,
    tax: totals?.amount_tax ?? 0,
    shipping: session.shipping_options[0]?.shipping_amount ?? 0,
    refunded: charge?.amount_refunded ?? 0,
    isDisputed: charge?.disputed ?? false,
    needsAddress: Boolean(session.shipping_address_collection),
    buyer: {
      name: recipient?.name ?? customer?.name ?? null,
      email: customer?.email ?? null,
      phone: customer?.phone ?? null,
      address: recipient?.address ?? null,
    },
    billingName: customer?.name ?? undefined,
    billingCountry: customer?.address?.country ?? undefined,
  }
}

/** A free session has the payment status `no_payment_required`, so anything but `unpaid` counts as paid. */
function getSessionStatus(session: Stripe.Checkout.Session): CheckoutSession['status'] {
  if (session.status === 'expired') return 'expired'
  if (session.status !== 'complete') return 'open'
  if (session.payment_status !== 'unpaid') return 'paid'

  const intentStatus = getExpanded(session.payment_intent)?.status ?? ''
  return failedIntentStatuses.includes(intentStatus) ? 'failed' : 'processing'
}

export function getExpandedCharge(session: Stripe.Checkout.Session): Stripe.Charge | null {
  return getExpanded(getExpanded(session.payment_intent)?.latest_charge)
}

export function toSessionLine(item: Stripe.LineItem): SessionLine {
  return {
    name: item.metadata?.name ?? null,
    title: item.description ?? '',
    quantity: item.quantity ?? 0,
    unitPrice: item.price?.unit_amount ?? 0,
    total: item.amount_total,
    tax: item.amount_tax,
    isTaxIncluded: item.price?.tax_behavior !== 'exclusive',
  }
}

export function toRefund(refund: Stripe.Refund): Refund {
  const hasFailed = refund.status === 'failed' || refund.status === 'canceled'
  const unfinishedStatus = hasFailed ? 'failed' : 'pending'

  return {
    status: refund.status === 'succeeded' ? 'succeeded' : unfinishedStatus,
    amount: refund.amount,
    attemptId: refund.metadata?.attempt ?? null,
    by: refund.metadata?.by,
    failureReason: hasFailed ? (refund.failure_reason ?? refund.status) : null,
    isWaitingForFunds: refund.status === 'pending' && refund.pending_reason === 'insufficient_funds',
  }
}

export function toDispute(dispute: Stripe.Dispute): Dispute {
  const { status, amount, reason, created, evidence_details, is_charge_refundable } = dispute
  const unlostStatus = wonDisputeStatuses.includes(status) ? 'won' : 'open'
  const dueBy = status.endsWith('needs_response') ? evidence_details?.due_by : null

  return {
    status: status === 'lost' ? 'lost' : unlostStatus,
    amount: status === 'lost' ? getLostAmount(dispute) : amount,
    reason,
    createdAt: created * 1000,
    isRefundable: is_charge_refundable,
    ...(dueBy && { respondBy: dueBy * 1000 }),
  }
}

/**
 * A dispute that is partly won, as when the seller proves an earlier refund, is `lost` and keeps its amount. Only its
 * balance transactions show what Stripe gave back. They are in the account's currency, which may not be the payment's.
 */
function getLostAmount({ amount, currency, balance_transactions: transactions = [] }: Stripe.Dispute): number {
  const withdrawal = transactions.find(transaction => transaction.amount < 0)
  if (withdrawal === undefined) return amount

  const changes = transactions.map(transaction => {
    if (transaction.currency === currency) return transaction.amount

    // The withdrawal was rounded to the account's currency, so converting it back could miss the disputed amount.
    if (transaction === withdrawal) return -amount
    return transaction.amount / (transaction.exchange_rate ?? -withdrawal.amount / amount)
  })
  const lost = Math.round(changes.reduce((sum, change) => sum - change, 0))
  return Math.min(Math.max(lost, 0), amount)
}

/** An event has the API version of the seller's account, not ours, so this reads only fields that every version has. */
export function toPaymentEvent({ id, type, created, data }: Stripe.Event): PaymentEvent {
  const subject = data.object as { id: string; payment_intent?: string | null; metadata?: Stripe.Metadata | null }
  const isSession = type.startsWith('checkout.session.')

  return {
    id,
    createdAt: created * 1000,
    sessionId: isSession ? subject.id : null,
    intentId: isSession ? null : (subject.payment_intent ?? null),
    shopTag: isSession ? (subject.metadata?.shop ?? null) : null,
  }
}

function getExpanded<Expanded extends object>(field: string | Expanded | null | undefined): Expanded | null {
  return typeof field === 'object' ? field : null
}

function getId(field: string | { id: string } | null): string | null {
  return typeof field === 'string' ? field : (field?.id ?? null)
}
