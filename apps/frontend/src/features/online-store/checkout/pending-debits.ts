import { BazaarError, type Clock, waitAtMost, wasPaid } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import { fromMinorUnits, getOrderAmount, toMinorUnits } from '../payments/amounts.ts'
import { type PaymentAccount, requireStripe } from '../payments/payment-account.ts'
import { bookAdjustments, getSessionAmounts, type SessionAmounts } from '../payments/settlement.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import type { PaymentSnapshot } from '../stripe/types.ts'

/** How many debits' amounts stay in memory. The amounts never change, so they don't expire. */
const maxCachedDebits = 10_000

/** How long a page or an email waits for Stripe. Only a few emails are sent at once, so a waiting one delays others. */
const maxDebitWaitMs = 5000

interface DebitRead {
  readonly stripe: StripeGateway
  readonly amounts: Promise<SessionAmounts | null>
}

/**
 * Stripe's discount and tax are saved in an order only once it's paid. While a bank debit is pending, and after it has
 * failed, this reads them from Stripe for the customer's order page, the emails and the admin.
 */
export class PendingDebits {
  readonly #account: PaymentAccount
  readonly #clock: Clock
  readonly #amounts = new LRUCache<string, SessionAmounts>({ max: maxCachedDebits })
  /** Reads that are underway or found no session. A new API key may find it, so a read counts only for its gateway. */
  readonly #reads = new LRUCache<string, DebitRead>({ max: maxCachedDebits })

  constructor(account: PaymentAccount, clock: Clock) {
    this.#account = account
    this.#clock = clock
  }

  remember(snapshot: PaymentSnapshot): void {
    if (snapshot.session.status === 'processing') this.#amounts.set(snapshot.session.id, getSessionAmounts(snapshot))
  }

  /**
   * Takes an order whose checkout was completed, and returns a copy with Stripe's total, discount and tax. An order
   * that already has them, or whose session Stripe doesn't have, is returned unchanged. Never save the copy: settlement
   * treats a payment that has an `amount` as already recorded, and wouldn't place the order.
   *
   * @throws BazaarError if Stripe can't be asked, or doesn't respond in time
   */
  async addAmounts(order: StoreOrder): Promise<StoreOrder> {
    const { payment } = order
    const amounts = this.lacksAmounts(order) ? await this.#getAmounts(payment.sessionId) : null
    if (amounts === null) return order

    const { currency } = this.#account
    const tax = amounts.tax > 0 ? fromMinorUnits(amounts.tax, currency) : undefined
    return {
      ...order,
      extras: bookAdjustments(order, amounts, currency).extras,
      payment: { ...payment, amount: fromMinorUnits(amounts.total, currency), tax },
    }
  }

  /** Whether an order whose checkout was completed may lack Stripe's discount and tax. */
  lacksAmounts(order: StoreOrder): boolean {
    const { status, amount, isVoid, currency = this.#account.currency } = order.payment
    if (isVoid) return false
    if (amount === undefined) return status === 'processing' || status === 'unpaid'

    // Up to 2.0, a payment that arrived after its order was canceled was recorded without them.
    return !wasPaid(order) && toMinorUnits(amount, currency) !== getOrderAmount(order, currency)
  }

  async #getAmounts(sessionId: string): Promise<SessionAmounts | null> {
    const cached = this.#amounts.get(sessionId)
    if (cached !== undefined) return cached

    const stripe = requireStripe(this.#account)
    let read = this.#reads.get(sessionId)
    if (read?.stripe !== stripe) {
      read = { stripe, amounts: this.#read(stripe, sessionId) }
      this.#reads.set(sessionId, read)
    }

    const amounts = await waitAtMost(this.#clock, maxDebitWaitMs, read.amounts)
    if (amounts === undefined) throw new BazaarError('PAYMENT_DOWN', "Stripe hasn't responded yet; try again")
    return amounts
  }

  async #read(stripe: StripeGateway, sessionId: string): Promise<SessionAmounts | null> {
    const snapshot = await stripe.readPayment(sessionId, true).catch(error => {
      this.#reads.delete(sessionId)
      throw error
    })
    if (snapshot === null) return null

    const amounts = getSessionAmounts(snapshot)
    this.#amounts.set(sessionId, amounts)
    this.#reads.delete(sessionId)
    return amounts
  }
}
