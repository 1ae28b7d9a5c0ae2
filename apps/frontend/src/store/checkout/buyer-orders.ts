import { BazaarError, rethrowUnexpected, type WithdrawalRequest, wasPaid } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { OrderEmails } from '../email/order-emails.ts'
import type { PaymentAccount } from '../payments/payment-account.ts'
import type { ReadAllowance } from '../payments/read-allowance.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { Settler } from '../payments/settler.ts'
import type { StoreOrders } from '../store-orders.ts'
import type { Buyer } from '../stripe/types.ts'
import type { SessionCache } from './session-cache.ts'

/** The shortest pause between two reads for one buyer whose session is open. */
const minReadIntervalMs = 5000

/** How many sessions' last reads are remembered. */
const maxTrackedSessions = 10_000

export interface BuyerOrdersDeps {
  readonly account: PaymentAccount
  readonly orders: StoreOrders
  readonly settler: Settler
  readonly sessions: SessionCache
  readonly allowance: ReadAllowance
  readonly emails: Pick<OrderEmails, 'sendWithdrawalReceipt'>
  readonly now: () => number
}

/** What happens after the checkout. An id that no order has never reaches Stripe. */
export class BuyerOrders {
  readonly #deps: BuyerOrdersDeps
  readonly #lastReadAt = new LRUCache<string, number>({ max: maxTrackedSessions })

  constructor(deps: BuyerOrdersDeps) {
    this.#deps = deps
  }

  /** Returns a session's order. If that is unpaid, asks Stripe first, because the buyer has probably just paid. */
  async find(sessionId: string): Promise<StoreOrder> {
    const { orders, settler } = this.#deps
    const order = await orders.findByStripeId(sessionId)

    // Only the session's id is the buyer's secret. That of the PaymentIntent is also on receipts.
    if (order?.payment.sessionId !== sessionId) {
      throw new BazaarError('ORDER_NOT_FOUND', 'this shop has no order with this Checkout Session')
    }
    if (!this.#beginRead(order)) return order

    // If Stripe is down, the buyer still sees their order as the shop knows it.
    return (await settler.settle(order.number, true).catch(rethrowUnexpected)) ?? order
  }

  /** Only Stripe has a buyer's details, because the order log can't be erased. Null for an order from elsewhere. */
  async getBuyer(number: number): Promise<Buyer | null> {
    const { orders, sessions } = this.#deps
    const order = await orders.findWithPayment(number)
    return (order && (await sessions.get(order)))?.buyer ?? null
  }

  /** Records that a buyer withdraws from a purchase, and emails a receipt. A second call returns the first time. */
  async withdraw(request: WithdrawalRequest): Promise<{ number: number; at: string; isMailed: boolean }> {
    const { settler, sessions, emails, now } = this.#deps
    const order = await this.#findWithdrawable(request)
    const { number } = order
    if (!wasPaid(order)) throw new BazaarError('WRONG_STATE', `order ${number} wasn't paid, so there is no contract`)

    const withdrawnAt = new Date(now()).toISOString()
    const updated = await settler.update(number, ({ payment }) =>
      payment.withdrawnAt === undefined ? { payment: { ...payment, withdrawnAt } } : null,
    )

    const at = updated?.payment.withdrawnAt ?? withdrawnAt
    const session = await sessions.get(order).catch(rethrowUnexpected)
    const isMailed = session
      ? await emails.sendWithdrawalReceipt(order, session, { name: request.name ?? '', at })
      : false
    return { number, at, isMailed }
  }

  async #findWithdrawable({ page: sessionId, number, email }: WithdrawalRequest): Promise<StoreOrder> {
    const { orders, sessions } = this.#deps
    if (sessionId !== undefined) return this.find(sessionId)

    const order = number === undefined || email === undefined ? null : await orders.findWithPayment(number)
    const buyerEmail = order?.payment.status === 'paid' ? (await sessions.get(order))?.buyer.email : null
    if (order !== null && buyerEmail && buyerEmail.toLowerCase() === email?.trim().toLowerCase()) return order

    throw new BazaarError('ORDER_NOT_FOUND', 'no order has this number and this email address')
  }

  /** The first read for a session is always allowed. Further ones are spaced out, and need spare reads. */
  #beginRead({ payment: { sessionId, status } }: StoreOrder): boolean {
    const { account, allowance, now } = this.#deps
    if (status !== 'open' || account.isPaused) return false

    const lastReadAt = this.#lastReadAt.get(sessionId)
    if (lastReadAt !== undefined) {
      const isTooSoon = Math.abs(now() - lastReadAt) < minReadIntervalMs
      if (isTooSoon || !allowance.hasSpareReads) return false
    }

    this.#lastReadAt.set(sessionId, now())
    return true
  }
}
