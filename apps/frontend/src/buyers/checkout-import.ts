import { BazaarError, getBuyerPagePath, recordPaths, rethrowUnexpected } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { PaymentAccount } from '../store/payments/payment-account.ts'
import type { ReadAllowance } from '../store/payments/read-allowance.ts'
import type { StoreOrder } from '../store/payments/settlement-types.ts'
import type { ValueRecords } from '../store/shared-value.ts'
import { type StoreOrders, withPayment } from '../store/store-orders.ts'
import type { StripeGateway } from '../store/stripe/gateway.ts'
import { type CheckoutSession, StripeError } from '../store/stripe/types.ts'
import type { BuyerDirectory } from './buyer-directory.ts'
import type { BuyerRecord } from './buyer-entry.ts'
import { addCheckout, type CheckoutDetails, isComplete, toBuyerRecord } from './buyer-entry.ts'

/** The most buyers that wait in memory after a failed write. Reconciliation finds the others within a day. */
const maxUnsavedBuyers = 2000

/** The pause before those writes are tried again. */
const saveRetryMs = 5000

/** The pause after the backfill has failed. Each attempt costs reads. */
const backfillRetryMs = 5 * 60_000

/** How many orders the backfill handles at once. It equals one of Stripe's pages. */
const backfillBatchSize = 100

/** A session is created within minutes of its order. The rest allows for a server whose clock was wrong. */
const clockMarginMs = 24 * 60 * 60 * 1000

/** How many sessions that Stripe doesn't have are remembered, so that opening their orders costs no further reads. */
const maxMissingSessions = 2000

export interface CheckoutImportDeps {
  readonly buyers: BuyerDirectory
  readonly account: PaymentAccount
  readonly orders: StoreOrders
  readonly allowance: Pick<ReadAllowance, 'hasSpareReads'>
  readonly records: ValueRecords
  readonly isJobRunner: () => boolean
  readonly now: () => number
  readonly warn: (message: string) => void
}

/** Copies the buyers of completed Checkout Sessions into the directory. */
export class CheckoutImport {
  readonly #deps: CheckoutImportDeps
  /** By order number. */
  readonly #unsaved = new Map<number, CheckoutDetails>()
  /** Each with the connection that asked, since another key may find it. */
  readonly #missingSessions = new LRUCache<string, StripeGateway>({ max: maxMissingSessions })
  #retriedAt = Number.NEGATIVE_INFINITY
  #backfillFailedAt = Number.NEGATIVE_INFINITY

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
    const { buyers, now } = this.#deps
    if (this.#unsaved.size === 0 || Math.abs(now() - this.#retriedAt) < saveRetryMs) return
    this.#retriedAt = now()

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

  /** Whether the earlier orders that the current API key can see have been filled in. */
  get isBackfilled(): boolean {
    const { account, records } = this.#deps
    return account.stripe !== null && records.get(recordPaths.buyerBackfill)?.value === getDoneValue(account.stripe)
  }

  /** Fills in the buyers of orders from older releases, at one read per hundred. An interrupted run resumes. */
  async backfillIfDue(): Promise<void> {
    const { account, allowance, now } = this.#deps
    const isWaiting = !allowance.hasSpareReads || Math.abs(now() - this.#backfillFailedAt) < backfillRetryMs
    if (account.stripe === null || this.isBackfilled || isWaiting) return

    try {
      await this.#backfill(account.stripe)
    } catch (error) {
      // An upgrade ends soon, and it rejects the first write, before any read has been spent.
      if (error instanceof BazaarError && error.reason === 'UPGRADING') return

      if (error instanceof StripeError) this.#backfillFailedAt = now()
      throw error
    }
  }

  async #backfill(stripe: StripeGateway): Promise<void> {
    const { records } = this.#deps
    const path = recordPaths.buyerBackfill
    if (records.get(path)?.value !== 'started') await records.write([{ path, value: 'started' }])

    const missing = await this.#findOrdersWithoutBuyer(stripe)
    const isFinished = missing.size === 0 || (await this.#importSessions(stripe, missing))
    if (isFinished) await records.write([{ path, value: getDoneValue(stripe) }])
  }

  /** Returns them by the ids of their sessions. */
  async #findOrdersWithoutBuyer(stripe: StripeGateway): Promise<Map<string, EarlierOrder>> {
    const { orders, buyers } = this.#deps
    const missing = new Map<string, EarlierOrder>()
    await buyers.pages.refresh()

    for await (const listed of orders.listSince(0)) {
      const order = withPayment(listed)
      if (order === null || !hasBuyerAtStripe(order, stripe)) continue

      const { number, created, payment } = order
      const { entries } = await buyers.pages.read(getBuyerPagePath(number))
      if (!isComplete(entries.get(number))) missing.set(payment.sessionId, { number, created })
    }

    return missing
  }

  /** Returns false if it had to stop early. Stripe lists the newest first, so the next run starts further back. */
  async #importSessions(stripe: StripeGateway, missing: Map<string, EarlierOrder>): Promise<boolean> {
    const { buyers, allowance, isJobRunner } = this.#deps
    const times = Array.from(missing.values(), ({ created }) => created).sort((a, b) => a - b)
    const since = (times[0] as number) - clockMarginMs
    const until = (times.at(-1) as number) + clockMarginMs

    const batch: [number, CheckoutDetails][] = []
    const saveBatch = () => Promise.all(batch.splice(0).map(save => buyers.saveCheckout(...save)))
    let listedCount = 0

    for await (const session of stripe.listSessions('complete', since, until)) {
      const order = missing.get(session.id)
      if (order !== undefined) batch.push([order.number, toCheckoutDetails(session)])

      missing.delete(session.id)
      if (missing.size === 0) break
      if (++listedCount % backfillBatchSize !== 0) continue

      await saveBatch()
      if (!allowance.hasSpareReads || !isJobRunner()) return false
    }

    await saveBatch()
    return true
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

type EarlierOrder = Pick<StoreOrder, 'number' | 'created'>

/** A test key can't see live sessions, so a store that goes live is filled in once more. */
function getDoneValue({ isTest }: StripeGateway): string {
  return isTest ? 'done for test orders' : 'done'
}

function isCompleted({ status }: CheckoutSession): boolean {
  return status === 'paid' || status === 'processing'
}

function hasBuyerAtStripe({ payment }: StoreOrder, stripe: StripeGateway): boolean {
  const isCheckoutComplete = payment.status === 'paid' || payment.status === 'processing'
  return isCheckoutComplete && !payment.isVoid && payment.isTest === stripe.isTest
}

function toCheckoutDetails({ id, buyer, billingCountry, metadata, successUrl }: CheckoutSession): CheckoutDetails {
  return {
    buyer,
    country: buyer.address?.country ?? billingCountry ?? null,
    language: metadata.language ?? null,
    orderUrl: successUrl?.replace('{CHECKOUT_SESSION_ID}', id) ?? null,
  }
}
