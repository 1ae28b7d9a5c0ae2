import { LRUCache } from 'lru-cache'
import { type PaymentAccount, requireStripe } from '../payments/payment-account.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import { blankPersonalFields, type CheckoutSession } from '../stripe/types.ts'

/** How many sessions stay in memory. Each takes about 2 KB. */
const maxCachedSessions = 2000

/** The sessions that this server has seen last, so that repeating a request doesn't cost a read each time. */
export class SessionCache {
  readonly #account: PaymentAccount
  readonly #sessions = new LRUCache<string, CheckoutSession>({ max: maxCachedSessions })
  /** The sessions that Stripe doesn't have, each with the connection that asked, since another key may find it. */
  readonly #missing = new LRUCache<string, StripeGateway>({ max: maxCachedSessions })

  constructor(account: PaymentAccount) {
    this.#account = account
  }

  /** Leaves out personal data, because an erasure wouldn't reach this cache. */
  remember(session: CheckoutSession): void {
    this.#sessions.set(session.id, { ...session, ...blankPersonalFields })
  }

  /** Reads the session from Stripe only if the order says that it has changed. Null if Stripe doesn't have it. */
  async get({ payment }: StoreOrder): Promise<CheckoutSession | null> {
    const cached = this.#sessions.get(payment.sessionId)
    const hasEnded = cached?.status !== 'open' && cached?.status !== 'processing'
    if (cached !== undefined && (hasEnded || cached.status === payment.status)) return cached

    const stripe = requireStripe(this.#account)
    if (payment.isTest !== stripe.isTest || this.#missing.get(payment.sessionId) === stripe) return null

    const snapshot = await stripe.readPayment(payment.sessionId, true)
    if (snapshot === null) this.#missing.set(payment.sessionId, stripe)
    else this.remember(snapshot.session)

    return snapshot?.session ?? null
  }
}
