import { type OrderTerms, rethrowUnexpected } from '@bazaar/contract'
import { taxNotes } from '@bazaar/contract/api/money'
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

/** The most buyers that wait in memory after a failed write. Reconciliation finds the others within a day. */
const maxUnsavedBuyers = 2000

/** The pause before those writes are tried again. */
const saveRetryMs = 5000

/** How many sessions that Stripe doesn't have are remembered, so that opening their orders costs no further reads. */
const maxMissingSessions = 2000

export type CheckoutImportDeps = PaymentBasics<'account' | 'orders' | 'buyers' | 'wallClock' | 'warn'>

/** Copies the buyers of completed Checkout Sessions into the directory. */
export class CheckoutImport {
  readonly #deps: CheckoutImportDeps
  /** By order number. */
  readonly #unsaved = new Map<number, CheckoutDetails>()
  /** Each with the connection that asked, since another key may find it. */
  readonly #missingSessions = new LRUCache<string, StripeGateway>({ max: maxMissingSessions })
  #retriedAt = Number.NEGATIVE_INFINITY

  constructor(deps: CheckoutImportDeps) {
    this.#deps = deps
  }

  /**
   * Call this before logging the session's payment. A crash in between then leaves an unpaid order, which is settled
   * again, and never a paid order without a buyer. A failed write, as on a full disk, doesn't hold up the payment.
   */
  async save({ number, payment }: StoreOrder, session: CheckoutSession): Promise<void> {
    if (!isCompleted(session) || payment.isVoid) return

    const details = toCheckoutDetails(session)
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

  /** Returns an order's buyer, and asks Stripe if the backfill hasn't reached the order. @throws StripeError */
  async getOrFetch(number: number): Promise<BuyerRecord | null> {
    const { buyers, orders } = this.#deps
    const saved = await buyers.get(number)
    if (saved?.isComplete) return saved

    const order = await orders.findWithPayment(number)
    const details = this.#unsaved.get(number) ?? (order && (await this.#fetch(order)))
    if (!details) return saved

    // While records can't be written, as during an upgrade, staff must still be able to ship.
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

/** Stripe leaves out empty values. Undefined for a session of an older release. */
function parseTerms(metadata: CheckoutSession['metadata']): OrderTerms | undefined {
  const { deliveryText = '', taxText = '' } = metadata
  const taxNote = taxNotes.find(note => note === metadata.taxNote)
  const stripeTax = metadata.stripeTax === 'inclusive' || metadata.stripeTax === 'exclusive' ? metadata.stripeTax : null

  return taxNote && { deliveryText, taxNote, taxText, stripeTax }
}
