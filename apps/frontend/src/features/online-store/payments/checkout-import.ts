import { type OrderTerms, rethrowUnexpected, taxNotes } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import {
  addCheckout,
  type BuyerRecord,
  type CheckoutDetails,
  toBuyerRecord,
} from '../../../orders/buyers/buyer-entry.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import type { CheckoutSession } from '../stripe/types.ts'
import type { PaymentBasics } from './basics.ts'
import type { StoreOrder } from './settlement-types.ts'

/**
 * The most buyers whose details are kept in memory for a retry after saving them has failed. Any others are saved by
 * the next daily reconciliation.
 */
const maxUnsavedBuyers = 2000

/** The pause between tries to save the buyers whose details couldn't be saved. */
const saveRetryMs = 5000

/**
 * If Stripe has no buyer for a session, the shop remembers that, so that it doesn't ask again each time staff open the
 * order. This is the most sessions that it remembers.
 */
const maxMissingSessions = 2000

export type CheckoutImportDeps = PaymentBasics<'account' | 'orders' | 'buyers' | 'wallClock' | 'warn'>

/** Copies each buyer's name, address and other details from a completed Checkout Session into the `BuyerDirectory`. */
export class CheckoutImport {
  readonly #deps: CheckoutImportDeps
  /** The buyers' details that couldn't be saved and are waiting for a retry, by order number. */
  readonly #unsaved = new Map<number, CheckoutDetails>()
  /**
   * The sessions for which Stripe had no buyer, by id, each with the gateway that asked. A new API key comes with a new
   * gateway and may find the session, so an entry counts only for its own gateway.
   */
  readonly #missingSessions = new LRUCache<string, StripeGateway>({ max: maxMissingSessions })
  #retriedAt = Number.NEGATIVE_INFINITY

  constructor(deps: CheckoutImportDeps) {
    this.#deps = deps
  }

  /**
   * Saves the buyer of a completed session. If the write fails, as on a full disk, it's retried later, and this doesn't
   * throw, so the payment can still be recorded.
   *
   * Call this before recording the payment. A crash in between then leaves an unpaid order, which will be settled
   * again. The other way around, it would leave a paid order without a buyer.
   */
  async save({ number, payment }: StoreOrder, session: CheckoutSession): Promise<void> {
    if (!isCompleted(session) || payment.isVoid) return

    const originalNumber = Number(session.metadata.order ?? number)
    const details = { ...toCheckoutDetails(session), ...(originalNumber !== number && { originalNumber }) }
    try {
      await this.#deps.buyers.saveCheckout(number, details)
    } catch (error) {
      rethrowUnexpected(error)
      if (this.#unsaved.size === 0)
        this.#deps.warn(`couldn't save a buyer, and will retry: ${(error as Error).message}`)
      if (this.#unsaved.size < maxUnsavedBuyers) this.#unsaved.set(number, details)
    }
  }

  async retryUnsavedIfDue(): Promise<void> {
    const { buyers, wallClock } = this.#deps
    if (this.#unsaved.size === 0 || Math.abs(wallClock() - this.#retriedAt) < saveRetryMs) return
    this.#retriedAt = wallClock()

    const saves = Array.from(this.#unsaved, async ([number, details]) => {
      await buyers.saveCheckout(number, details)
      this.#unsaved.delete(number)
    })
    await Promise.all(saves)
  }

  /**
   * Returns an order's buyer. If the details aren't saved yet, as for an old order that `BuyerBackfill` hasn't
   * reached, this fetches them from Stripe.
   *
   * @throws StripeError
   */
  async getOrFetch(number: number): Promise<BuyerRecord | null> {
    const { buyers, orders } = this.#deps
    const saved = await buyers.get(number)
    if (saved?.isComplete) return saved

    const order = await orders.findWithPayment(number)
    const details = this.#unsaved.get(number) ?? (order && (await this.#fetch(order)))
    if (!details) return saved

    // If saving failed, the unsaved details are returned, because staff need the address to ship the order.
    const record = await buyers.get(number)
    return record?.isComplete ? record : toBuyerRecord(addCheckout({}, details))
  }

  async #fetch(order: StoreOrder): Promise<CheckoutDetails | null> {
    const { stripe, isPaused } = this.#deps.account
    const { sessionId } = order.payment
    if (stripe === null || isPaused || !hasBuyerAtStripe(order, stripe)) return null
    if (this.#missingSessions.get(sessionId) === stripe) return null

    const session = (await stripe.readPayment(sessionId, true))?.session
    if (session === undefined || !isCompleted(session)) {
      this.#missingSessions.set(sessionId, stripe)
      return null
    }

    await this.save(order, session)
    return toCheckoutDetails(session)
  }
}

function isCompleted({ status }: CheckoutSession): boolean {
  return status === 'paid' || status === 'processing'
}

export function hasBuyerAtStripe({ payment }: StoreOrder, stripe: StripeGateway): boolean {
  const isCheckoutComplete = payment.status === 'paid' || payment.status === 'processing'
  return isCheckoutComplete && !payment.isVoid && payment.isTest === stripe.isTest
}

export function toCheckoutDetails({
  id,
  buyer,
  billingName,
  billingCountry,
  metadata,
  successUrl,
}: CheckoutSession): CheckoutDetails {
  return {
    buyer,
    payerName: billingName?.toLowerCase() === buyer.name?.toLowerCase() ? undefined : billingName,
    country: buyer.address?.country ?? billingCountry ?? null,
    language: metadata.language ?? null,
    orderUrl: successUrl?.replace('{CHECKOUT_SESSION_ID}', id) ?? null,
    terms: parseTerms(metadata),
  }
}

/**
 * Reads the delivery and tax terms that the buyer was shown from a session's metadata. Stripe drops empty values, so a
 * missing text means an empty one. Returns undefined for a session whose metadata lacks the terms.
 */
function parseTerms(metadata: CheckoutSession['metadata']): OrderTerms | undefined {
  const { deliveryText = '', taxText = '' } = metadata
  const taxNote = taxNotes.find(note => note === metadata.taxNote)
  const stripeTax = metadata.stripeTax === 'inclusive' || metadata.stripeTax === 'exclusive' ? metadata.stripeTax : null

  return taxNote && { deliveryText, taxNote, taxText, stripeTax }
}
