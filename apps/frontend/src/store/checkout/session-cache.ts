import { LRUCache } from 'lru-cache'
import { type PaymentAccount, requireStripe } from '../payments/payment-account.ts'
import type { StoreOrder } from '../payments/settlement-types.ts'
import type { CheckoutSession } from '../stripe/types.ts'

/** How many sessions stay in memory. Each takes about 2 KB. */
const maxCachedSessions = 2000

/** The sessions that this server has seen last, so that repeating a request doesn't cost a read each time. */
export class SessionCache {
  readonly #account: PaymentAccount
  readonly #sessions = new LRUCache<string, CheckoutSession>({ max: maxCachedSessions })

  constructor(account: PaymentAccount) {
    this.#account = account
  }

  remember(session: CheckoutSession): void {
    this.#sessions.set(session.id, session)
  }

  /** Reads the session from Stripe only if the order says that it has changed. Null if Stripe doesn't have it. */
  async get({ payment }: StoreOrder): Promise<CheckoutSession | null> {
    const cached = this.#sessions.get(payment.sessionId)
    const hasEnded = cached?.status !== 'open' && cached?.status !== 'processing'
    if (cached !== undefined && (hasEnded || cached.status === payment.status)) return cached

    const snapshot = await requireStripe(this.#account).readPayment(payment.sessionId, true)
    if (snapshot !== null) this.remember(snapshot.session)
    return snapshot?.session ?? null
  }
}
