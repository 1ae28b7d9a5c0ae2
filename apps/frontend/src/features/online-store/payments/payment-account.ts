import { BazaarError } from '@bazaar/contract'
import type { StripeGateway } from '../stripe/gateway.ts'

/** What the payment code needs to know about the online store. */
export interface PaymentAccount {
  /** Null while the store has no API key that this server can read. */
  readonly stripe: StripeGateway | null
  readonly currency: string
  /** How long a buyer has to pay. */
  readonly paymentWindowMs: number
  /**
   * True if the shop was restored or copied, and its owner hasn't confirmed yet that the original is gone. The original
   * may still be using the Stripe account, so a paused shop must not call Stripe.
   */
  readonly isPaused: boolean
  readonly sendsEmail: boolean
  /**
   * Several shops may share one Stripe account, so each puts a tag in the metadata of its Checkout Sessions. Returns
   * whether a tag is this shop's.
   */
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
