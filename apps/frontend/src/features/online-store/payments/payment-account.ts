import { BazaarError } from '@bazaar/contract'
import type { StripeGateway } from '../stripe/gateway.ts'

/** What the payment code needs to know about the online store. */
export interface PaymentAccount {
  /** Null while the store has no API key that this server can read. */
  readonly stripe: StripeGateway | null
  readonly currency: string
  /** How long a buyer has to pay. */
  readonly paymentWindowMs: number
  /** True if the shop is a copy that its owner hasn't confirmed. It must then leave Stripe alone. */
  readonly isPaused: boolean
  readonly sendsEmail: boolean
  /** Whether a session with this shop tag is ours. Several shops may share one Stripe account. */
  isOwnShopTag(shopTag: string): boolean
}

/** @throws BazaarError `STORE_CLOSED` if the store has no API key, or the shop is paused */
export function requireStripe({ stripe, isPaused }: PaymentAccount): StripeGateway {
  if (isPaused) {
    throw new BazaarError('STORE_CLOSED', 'this shop was restored or copied, and is paused until its owner confirms it')
  }
  if (stripe === null) throw new BazaarError('STORE_CLOSED', 'this shop has no Stripe API key')
  return stripe
}
