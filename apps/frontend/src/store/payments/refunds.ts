import {
  addRefundPurposes,
  BazaarError,
  type PaymentUpdate,
  type RefundParts,
  sleep,
  sumAmounts,
  sumIssuedRefunds,
} from '@bazaar/contract'
import { BackgroundTask } from '../../tasks/background-task.ts'
import { fromMinorUnits, getOrderAmount, toMinorUnits } from './amounts.ts'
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

export interface RefundsDeps extends PaymentBasics<'account' | 'orders' | 'isJobRunner' | 'now' | 'clock' | 'warn'> {
  readonly settler: Settler
}

/** Takes refund requests on any server. It logs each in its order, and the job runner sends it to Stripe. */
export class Refunds {
  readonly #deps: RefundsDeps

  constructor(deps: RefundsDeps) {
    this.#deps = deps
  }

  /** Resolves with the order once Stripe has accepted the refund. Repeating a request is safe. */
  async request(request: RefundRequest): Promise<StoreOrder> {
    const { account, settler } = this.#deps
    const { number, by, key } = request
    requireStripe(account)

    const order = await settler.update(number, current => this.#createRequestUpdate(current, request), by, key)
    if (order === null) throw createNotPaidError(number)

    const finished = await this.#waitUntilFinished(order)
    const { failedRefund } = finished.payment
    if (failedRefund !== undefined) throw new BazaarError('INVALID', `the refund failed: ${failedRefund.reason}`)

    // The shop may have learned of a lost dispute only just now, when it read the payment from Stripe.
    this.#assertNotChargedBack(finished, request.total)

    return finished
  }

  #createRequestUpdate(order: StoreOrder, request: RefundRequest): PaymentUpdate {
    const { payment, state, packed } = order
    const { total, shipping, goodwill, cancel, release, by, key } = request
    this.#validate(order, request)

    // A total that another request asked for just before isn't lowered.
    const earlier = payment.refundRequest
    const refundRequest = earlier !== undefined && earlier.total >= total ? earlier : { total, by }
    const isReleased = release && isRefundAttemptStale(payment, this.#deps.now())

    return {
      payment: {
        ...payment,
        refundRequest,
        refundAttempt: isReleased ? undefined : payment.refundAttempt,
        failedRefund: undefined,
      },
      change: cancel && state !== 'cancelled' ? { state: 'cancelled', restock: packed !== true } : undefined,
      refundPurposes: addRefundPurposes(order, total, request),
      request: key && [total, shipping, goodwill, cancel, release].join(' '),
    }
  }

  #validate(order: StoreOrder, { total, release }: RefundRequest): void {
    const { account, now } = this.#deps
    const { currency } = account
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
    if (payment.isTest !== requireStripe(account).isTest) {
      reject(`it was paid in ${payment.isTest ? 'test' : 'live'} mode, and the store's API key is for the other mode`)
    }
    if (payment.dispute !== undefined) reject('the customer has disputed the payment; respond in Stripe first')
    if (isRefundAttemptStale(payment, now()) && !release) {
      reject(`Stripe never confirmed an earlier refund; if its Dashboard doesn't show one, add "release": true`)
    }

    this.#assertNotChargedBack(order, total)
  }

  /** What the buyer's bank has taken back can't be refunded too, so the refunds could never reach `total`. */
  #assertNotChargedBack(order: StoreOrder, total: number): void {
    const { number, state, payment } = order
    const { amount = 0, chargedBack = 0 } = payment
    const limit = Math.max(sumAmounts([amount, -chargedBack]), sumIssuedRefunds(order))
    if (chargedBack === 0 || total <= limit) return

    const reason = `the customer's bank returned ${chargedBack} after a lost dispute, so total must be at most ${limit}`
    throw new BazaarError('WRONG_STATE', `order ${number} can't be refunded: ${reason}`, undefined, { state })
  }

  async #waitUntilFinished(requested: StoreOrder): Promise<StoreOrder> {
    const { orders, settler, clock, isJobRunner } = this.#deps
    const { number } = requested
    const deadline = clock.now() + refundWaitMs

    // If this fails, the background job tries again.
    const task = new BackgroundTask(`update order ${number}`, this.#deps)
    if (isJobRunner()) void task.attempt(() => settler.settle(number, true))

    while (clock.now() < deadline) {
      await sleep(clock, refundPollMs)

      const order = (await orders.findWithPayment(number)) ?? requested
      if (order.payment.refundRequest === undefined && order.payment.refundAttempt === undefined) return order
    }

    throw new BazaarError(
      'PAYMENT_DOWN',
      "Stripe hasn't confirmed the refund yet. The shop keeps trying, so don't refund the customer another way.",
    )
  }
}

function createNotPaidError(number: number): BazaarError {
  return new BazaarError('ORDER_NOT_FOUND', `${number}: no order with this number was paid through Stripe`)
}
