import { BazaarError, type Buyer, type OrderTerms } from '@bazaar/contract'

// What the store needs to know about Stripe's objects. Amounts are in minor units, and times in ms since 1970.

export interface CheckoutSession extends PersonalFields {
  readonly id: string
  readonly isTest: boolean
  /** `processing`: a bank debit is pending. `failed`: the debit has failed. */
  readonly status: 'open' | 'expired' | 'processing' | 'failed' | 'paid'
  /** Null once nobody can pay there. */
  readonly url: string | null
  readonly successUrl: string | null
  readonly createdAt: number
  readonly metadata: Readonly<Partial<SessionMetadata>>
  readonly intentId: string | null
  readonly total: number
  readonly discount: number
  readonly tax: number
  /** The price of the shipping rate, before any tax is added. */
  readonly shipping: number
  /** The sum of succeeded and pending refunds, according to the charge. */
  readonly refunded: number
  readonly isDisputed: boolean
  /** Whether the buyer has to enter a shipping address. */
  readonly needsAddress: boolean
}

/** Everything in a session that describes a person. */
interface PersonalFields {
  readonly buyer: Buyer
  /** `buyer.name` is the recipient's, who may be someone else. */
  readonly billingName?: string | undefined
  readonly billingCountry?: string | undefined
}

/** Its type makes it cover every personal field, including the optional ones. */
export const blankPersonalFields = {
  buyer: { name: null, email: null, phone: null, address: null },
  billingName: undefined,
  billingCountry: undefined,
} satisfies Record<keyof PersonalFields, unknown>

/** What the store writes on each session and its payment, to find or rebuild the order. */
type SessionMetadata = Record<'order' | 'shop' | 'language' | 'delivery', string> &
  Partial<Record<keyof OrderTerms, string>>

export interface SessionLine {
  /** The product's name in the shop. Null in an old session, which lacks it. */
  readonly name: string | null
  /** What the buyer saw. */
  readonly title: string
  readonly quantity: number
  readonly unitPrice: number
  /** After discounts, and with tax. */
  readonly total: number
  /** The tax in `total`. */
  readonly tax: number
  readonly isTaxIncluded: boolean
}

export interface Refund {
  readonly status: 'succeeded' | 'pending' | 'failed'
  readonly amount: number
  /** Null for a refund that was made in Stripe's Dashboard. */
  readonly attemptId: string | null
  /** The name of the token that requested it. */
  readonly by?: string | undefined
  readonly failureReason: string | null
  /** Whether Stripe holds the refund until the account's balance covers it. */
  readonly isWaitingForFunds: boolean
}

export interface Dispute {
  /** A status that the store doesn't know counts as `open`. An inquiry that was closed counts as `won`. */
  readonly status: 'open' | 'won' | 'lost'
  readonly amount: number
  readonly reason: string
  readonly createdAt: number
  /** When the seller's response is due. Omitted once they have responded, or if the bank allows none. */
  readonly respondBy?: number | undefined
  /** Whether Stripe accepts a refund all the same, as it does during an inquiry. */
  readonly isRefundable: boolean
}

/** Everything that Stripe knows about one checkout. Refunds are oldest first. */
export interface PaymentSnapshot {
  readonly session: CheckoutSession
  readonly lines: readonly SessionLine[]
  readonly refunds: readonly Refund[]
  readonly disputes: readonly Dispute[]
}

/** Says only which payment to read again. It has a session id or a PaymentIntent id. */
export interface PaymentEvent {
  readonly id: string
  readonly createdAt: number
  readonly sessionId: string | null
  readonly intentId: string | null
  /** The shop tag in a session's metadata. */
  readonly shopTag: string | null
}

interface RequestedLine extends Pick<SessionLine, 'title' | 'quantity' | 'unitPrice'> {
  readonly name: string
  readonly imageUrl?: string
  readonly taxCode?: string | null
}

export interface SessionRequest {
  readonly currency: string
  readonly lines: readonly RequestedLine[]
  readonly shipping: { readonly title: string; readonly price: number; readonly countries: readonly string[] } | null
  readonly metadata: SessionMetadata
  readonly successUrl: string
  readonly cancelUrl: string
  readonly allowsPromotionCodes: boolean
  readonly stripeTax: 'inclusive' | 'exclusive' | null
}

export interface RefundAttempt {
  readonly id: string
  readonly intentId: string
  readonly amount: number
  readonly by?: string | undefined
}

/** Stripe rejected a request, or didn't respond. `status` is null if there was no response. */
export class StripeError extends BazaarError {
  readonly status: number | null
  readonly stripeCode: string
  /** Stripe's own explanation. */
  readonly detail: string
  /** The request's parameter that Stripe objects to, or ''. */
  readonly parameter: string
  /** Whether Stripe may have carried out the request, or may still do so. */
  override readonly isOutcomeUnknown: boolean

  constructor(status: number | null, stripeCode: string, detail: string, parameter = '') {
    super('PAYMENT_DOWN', status === null ? `Stripe isn't responding: ${detail}` : `Stripe says: ${detail}`)
    this.status = status
    this.stripeCode = stripeCode
    this.detail = detail
    this.parameter = parameter
    this.isOutcomeUnknown = status === null || status >= 500
  }

  /** Whether Stripe has looked at the request and won't carry it out, so that repeating it is pointless. */
  get isRejection(): boolean {
    return [400, 402, 404].includes(this.status ?? 0) && this.stripeCode !== 'idempotency_error'
  }
}
