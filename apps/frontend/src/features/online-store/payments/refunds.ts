import { toUnknownOutcome } from '@bazaar/client'
import {
  addRefundPurposes,
  BazaarError,
  calculateRefundBalance,
  type PaymentUpdate,
  type RefundParts,
  sleep,
  snapAmount,
  sumAmounts,
  sumIssuedRefunds,
} from '@bazaar/contract'
import { BackgroundTask } from '../../../tasks/background-task.ts'
import { fromMinorUnits, getOrderAmount, getRefundDecimals, toMinorUnits } from './amounts.ts'
import type { PaymentBasics } from './basics.ts'
import { requireStripe } from './payment-account.ts'
import { isRefundAttemptStale } from './refund-settlement.ts'
import type { StoreOrder } from './settlement-types.ts'
import type { Settler } from './settler.ts'

/** How long a request waits for its refund. The refund still goes ahead after that. */
const refundWaitMs = 20_000
const refundPollMs = 200

export interface RefundRequest extends RefundParts {
  readonly number: number
  /** What the buyer should have been refunded in total, including refunds made elsewhere. */
  readonly total: number
  /** Also cancels the order, and restocks its items unless they have been shipped. */
  readonly cancel: boolean
  /** The seller has checked that an earlier refund, which Stripe never confirmed, didn't happen. */
  readonly release: boolean
  /** The name of the caller's token. */
  readonly by: string | undefined
  /** The caller's idempotency key. */
  readonly key?: string | undefined
}

export interface RefundsDeps
  extends PaymentBasics<'account' | 'orders' | 'isJobRunner' | 'wallClock' | 'clock' | 'warn'> {
  readonly settler: Settler
  /** Ends the wait for a refund early. */
  readonly shutdownDeadline?: AbortSignal | undefined
}

/** Takes refund requests on any server. It logs each in its order, and the job runner sends it to Stripe. */
export class Refunds {
  readonly #deps: RefundsDeps

  constructor(deps: RefundsDeps) {
    this.#deps = deps
  }

  /** Resolves with the order once Stripe has accepted the refund. Repeating a request is safe. */
  async request(sent: RefundRequest): Promise<StoreOrder> {
    // Older releases describe a request by its total as it was sent, and a retry may reach another release.
    const description = describeRequest(sent)
    const request = { ...sent, total: snapAmount(sent.total) }

    const { account, settler } = this.#deps
    const { number, by, key } = request
    let isDone = false

    const createUpdate = (current: StoreOrder): PaymentUpdate | null => {
      isDone = this.#isDone(current, request)
      if (!isDone) return { ...this.#createRequestUpdate(current, request), request: key && description }

      // This changes nothing, but the leader rejects it if the key belongs to another request.
      return key === undefined ? null : { payment: current.payment, request: description }
    }

    const order = await settler.update(number, createUpdate, by, key)
    if (order === null) {
      requireStripe(account)
      throw createNotPaidError(number)
    }
    if (isDone) return (await this.#reload(number)) ?? order

    const finished = await this.#waitUntilFinished(order)
    if (isRefunded(finished, request.total)) return finished
    if (isRefundUnderway(finished)) {
      throw new BazaarError(
        'PAYMENT_DOWN',
        "Stripe hasn't confirmed the refund yet. The shop keeps trying, so don't refund the customer another way.",
      )
    }

    this.#assertRefunded(finished, request)
    return finished
  }

  #assertRefunded(order: StoreOrder, { total, cancel }: RefundRequest): void {
    const fail = (reason: string): never => {
      const outcome = cancel ? 'the refund failed, but the order stays canceled' : 'the refund failed'
      throw new BazaarError('INVALID', `${outcome}: ${reason}`)
    }

    const { failedRefund } = order.payment
    if (failedRefund !== undefined && this.#asksForMore(order, total)) fail(failedRefund.reason)

    // The shop may have learned of a lost dispute only just now, when it read the payment from Stripe.
    this.#assertNotChargedBack(order, total)

    // Someone else's smaller refund may have cleared `failedRefund`. Less than a cent may be missing from rounding.
    const issued = sumIssuedRefunds(order)
    const missingCents = sumAmounts([total, -issued]) * 10 ** getRefundDecimals(this.#deps.account.currency)
    if (missingCents >= 1) fail(`only ${issued} of ${total} has been refunded`)
  }

  /** Whether the order already is as the request wants it. A later dispute or failed refund doesn't change that. */
  #isDone(order: StoreOrder, { total, cancel, release }: RefundRequest): boolean {
    if (cancel && order.state !== 'cancelled') return false
    if (release && isRefundAttemptStale(order.payment, this.#deps.wallClock())) return false
    return isRefunded(order, total)
  }

  #asksForMore(order: StoreOrder, total: number): boolean {
    const missing = sumAmounts([total, -sumIssuedRefunds(order)])
    return toMinorUnits(missing, this.#deps.account.currency) > 0
  }

  #createRequestUpdate(order: StoreOrder, request: RefundRequest): PaymentUpdate {
    const { payment, state, packed } = order
    const { total, cancel, release, by } = request
    this.#validate(order, request)

    // A total that another request asked for just before isn't lowered.
    const earlier = payment.refundRequest
    const refundRequest = earlier !== undefined && earlier.total >= total ? earlier : { total, by }
    const isReleased = release && isRefundAttemptStale(payment, this.#deps.wallClock())

    // A request for more money clears a failed refund, unless it also releases an unconfirmed one.
    const replacesFailure = !isReleased && this.#asksForMore(order, total)

    // An older release would also send what staff have paid back. The amount isn't certain until Stripe has been read,
    // but even a 0 needs the log format that locks such a release out, or else this request is refused.
    const mayFollowOutsideRefund = (order.refunded ?? 0) > (payment.refunded ?? 0)

    return {
      payment: {
        ...(mayFollowOutsideRefund && { refundedOutside: 0 }),
        ...payment,
        refundRequest,
        refundAttempt: isReleased ? undefined : payment.refundAttempt,
        failedRefund: replacesFailure ? undefined : payment.failedRefund,
      },
      change: cancel && state !== 'cancelled' ? { state: 'cancelled', restock: packed !== true } : undefined,
      refundPurposes: addRefundPurposes(order, total, request),
    }
  }

  #validate(order: StoreOrder, { total, release }: RefundRequest): void {
    const { account, wallClock } = this.#deps
    const { currency } = account
    const { isTest } = requireStripe(account)
    const { number, state, payment } = order
    if (payment.status !== 'paid') throw createNotPaidError(number)

    const paid = payment.amount ?? fromMinorUnits(getOrderAmount(order, currency), currency)
    if (toMinorUnits(total, currency) > toMinorUnits(paid, currency)) {
      throw new BazaarError('INVALID', `total must be at most ${paid}, got ${total}`)
    }

    const reject = (reason: string): never => {
      throw new BazaarError('WRONG_STATE', `order ${number} can't be refunded: ${reason}`, undefined, { state })
    }

    if (payment.isVoid) reject('it was a test order')
    if (payment.isTest !== isTest) {
      reject(`it was paid in ${payment.isTest ? 'test' : 'live'} mode, and the store's API key is for the other mode`)
    }
    if (payment.dispute !== undefined) reject('the customer has disputed the payment; respond in Stripe first')
    if (isRefundAttemptStale(payment, wallClock()) && !release) {
      reject(`Stripe never confirmed an earlier refund; if its Dashboard doesn't show one, add "release": true`)
    }

    this.#assertNotChargedBack(order, total)
  }

  /** What the buyer's bank has taken back can't be refunded too, so the refunds could never reach `total`. */
  #assertNotChargedBack(order: StoreOrder, total: number): void {
    const { number, state, payment } = order
    const { chargedBack = 0 } = payment
    const limit = sumAmounts([sumIssuedRefunds(order), calculateRefundBalance(order).refundable])
    if (chargedBack === 0 || total <= limit) return

    const reason = `the customer's bank returned ${chargedBack} after a lost dispute, so total must be at most ${limit}`
    throw new BazaarError('WRONG_STATE', `order ${number} can't be refunded: ${reason}`, undefined, { state })
  }

  /** Returns the order once no refund is underway, or as it is when the wait is over. */
  async #waitUntilFinished(requested: StoreOrder): Promise<StoreOrder> {
    const { settler, clock, isJobRunner, shutdownDeadline } = this.#deps
    const { number } = requested
    const deadline = clock.now() + refundWaitMs

    // If this fails, the background job tries again.
    const task = new BackgroundTask(`update order ${number}`, this.#deps)
    if (isJobRunner()) void task.attempt(() => settler.settle(number, true))

    while (true) {
      await sleep(clock, refundPollMs)

      const order = (await this.#reload(number)) ?? requested
      if (!isRefundUnderway(order) || clock.now() >= deadline || shutdownDeadline?.aborted) return order
    }
  }

  /** The request is in the log by now, so a failed read must not look like its rejection. */
  async #reload(number: number): Promise<StoreOrder | null> {
    try {
      return await this.#deps.orders.findWithPayment(number)
    } catch (error) {
      throw toUnknownOutcome(error)
    }
  }
}

function isRefunded(order: StoreOrder, total: number): boolean {
  return order.payment.status === 'paid' && total > 0 && sumIssuedRefunds(order) >= total
}

function isRefundUnderway({ payment }: StoreOrder): boolean {
  return payment.refundRequest !== undefined || payment.refundAttempt !== undefined
}

/** The leader compares this to tell a retry from another request with the same key. */
function describeRequest({ total, shipping, goodwill, cancel, release }: RefundRequest): string {
  return [total, shipping, goodwill, cancel, release].join(' ')
}

function createNotPaidError(number: number): BazaarError {
  return new BazaarError('ORDER_NOT_FOUND', `${number}: no order with this number was paid through Stripe`)
}
