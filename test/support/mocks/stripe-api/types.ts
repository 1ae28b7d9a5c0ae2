/** The members of Stripe's objects that the mock reads back. Amounts are in minor units, and times in seconds. */

export type Metadata = Record<string, string>

/** A decoded form. Its shape is up to the client, so each endpoint validates what it reads. */
// biome-ignore lint/suspicious/noExplicitAny: forms nest to any depth
export type Params = Record<string, any>

export interface StripeObject {
  id: string
  object: string
  created: number
  livemode: boolean
  [member: string]: unknown
}

export interface Session extends StripeObject {
  status: 'open' | 'complete' | 'expired'
  payment_status: 'unpaid' | 'paid' | 'no_payment_required'
  expires_at: number
  currency: string
  amount_total: number
  metadata: Metadata
  success_url: string | null
  allow_promotion_codes: boolean
  automatic_tax: { enabled: boolean; status: string | null }
  shipping_address_collection: { allowed_countries?: string[] } | null
  payment_intent: string | null
}

interface Price extends StripeObject {
  currency: string
  unit_amount: number
  tax_behavior: string
}

export interface ShippingRate extends StripeObject {
  fixed_amount: { amount: number; currency: string }
  tax_behavior: string
}

export interface LineItem {
  id: string
  object: 'item'
  description: string
  metadata: Metadata
  currency: string
  price: Price
  quantity: number
  amount_subtotal: number
  amount_discount: number
  amount_tax: number
  amount_total: number
}

/** What a session was created with, but doesn't show. */
export interface Cart {
  items: LineItem[]
  rates: ShippingRate[]
  intentMetadata: Metadata
}

export interface PaymentIntent extends StripeObject {
  latest_charge: string | null
}

export interface Charge extends StripeObject {
  status: 'pending' | 'succeeded' | 'failed'
  paid: boolean
  amount: number
  amount_refunded: number
  currency: string
  payment_intent: string
}

export type RefundStatus = 'succeeded' | 'pending' | 'requires_action' | 'failed' | 'canceled'

export interface Refund extends StripeObject {
  status: RefundStatus
  amount: number
  charge: string
  payment_intent: string
  metadata: Metadata
}

export interface Dispute extends StripeObject {
  charge: string
  is_charge_refundable: boolean
}

export interface StripeEvent extends StripeObject {
  type: string
}

/** The objects by the name in their `object` member. */
export interface ObjectTypes {
  'checkout.session': Session
  charge: Charge
  dispute: Dispute
  event: StripeEvent
  payment_intent: PaymentIntent
  price: Price
  product: StripeObject
  promotion_code: StripeObject
  refund: Refund
  shipping_rate: ShippingRate
}

export type ObjectType = keyof ObjectTypes

export interface ApiRequest {
  method: string
  path: string
  params: Params
  headers: Record<string, string>
  /** Undefined if the API key is invalid. */
  livemode: boolean | undefined
  idempotencyKey: string | undefined
  /** When the request arrived, in milliseconds on the mock's clock. */
  at: number
  isReplay?: boolean
  status?: number | 'cut'
}

export interface ApiResponse {
  status: number
  body: unknown
  headers?: Record<string, string>
}

/**
 * Sees every API request first, and returns one of:
 * - nothing, for the usual response;
 * - a response such as `refusal(500, 'Oops')`, which is saved under the idempotency key as usual;
 * - `'cut'`, to drop the connection.
 *
 * Calling `proceed` carries out the request, now or later, whatever the rule returns.
 */
export type Rule = (request: ApiRequest, proceed: () => ApiResponse) => RuleResult | Promise<RuleResult>

type RuleResult = ApiResponse | 'cut' | undefined

/** What a test may change at any time. */
export interface Settings {
  account: Record<string, unknown>
  managedPaymentsByDefault: boolean
  defaultTaxBehavior: 'exclusive' | 'inclusive'
  /** The status of new refunds. */
  refundStatus: RefundStatus
  /** Seconds added to the clock. A negative number backdates whatever happens next. */
  clockOffset: number
}
