import {
  backoffDelayMs,
  dayMs,
  getOrderETag,
  hasLatePaymentNotice,
  type LoggedOrder,
  maxPayMinutes,
  minClockJumpMs,
} from '@bazaar/contract'
import { BackgroundTask } from '../../../tasks/background-task.ts'
import type { PaymentBasics } from './basics.ts'
import { settleConcurrently } from './concurrency.ts'
import { requireStripe } from './payment-account.ts'
import { isRefundAttemptStale } from './refund-settlement.ts'
import { isSessionOverdue } from './settlement.ts'
import type { StoreOrder } from './settlement-types.ts'
import { type Settler, withDeadline } from './settler.ts'
import { withPayment } from './store-orders.ts'
import type { TestOrders } from './test-orders.ts'

/** An order without a session after this long was left behind by a crash. In a rush, opening one takes minutes. */
const maxOpeningMs = 5 * 60_000

/** How long the alert about a late payment stays. The seller has nothing to resolve that would end it. */
const latePaymentNoticeMs = 7 * dayMs

/** The pauses before an order is tried again while its work is unfinished. Each try costs a read. */
const retryBackoff = { initialMs: 2000, maxMs: 10 * 60_000 }

/** The pauses once reads are scarce, so that orders that can never be finished don't use up the allowance. */
const sparingRetryBackoff = { ...retryBackoff, maxMs: 6 * 60 * 60_000 }

export interface OrderJobsDeps
  extends PaymentBasics<'account' | 'orders' | 'allowance' | 'wallClock' | 'clock' | 'warn'> {
  readonly settler: Settler
  readonly testOrders: TestOrders
}

/** The job runner's work on single orders: enforcing deadlines, sending refunds, and finishing what a crash left. */
export class OrderJobs {
  readonly #deps: OrderJobsDeps
  /** The orders that were tried in their current version, by number. */
  #attempts = new Map<number, { index: number; count: number; triedAt: number }>()
  /** When each active order was first seen, on the timers' clock, by number. */
  #firstSeenAt = new Map<number, number>()
  /** When the last complete run began, in ms since 1970. */
  checkedAt = 0

  constructor(deps: OrderJobsDeps) {
    this.#deps = deps
  }

  /** `activeOrders` are all orders for which `isPaymentActive` holds. */
  async runOnce(activeOrders: readonly LoggedOrder[]): Promise<void> {
    const startedAt = this.#deps.wallClock()
    const seenAt = this.#deps.clock.now()
    this.#firstSeenAt = new Map(activeOrders.map(({ number }) => [number, this.#firstSeenAt.get(number) ?? seenAt]))
    this.#attempts = new Map([...this.#attempts].filter(([number]) => this.#firstSeenAt.has(number)))

    await settleConcurrently(activeOrders, async order => {
      const work = this.#findWork(order)
      if (work === null || !this.#beginAttempt(order)) return

      await new BackgroundTask(`update order ${order.number}`, this.#deps).attempt(work)
    })
    this.checkedAt = startedAt
  }

  #findWork(listed: LoggedOrder): (() => Promise<unknown>) | null {
    const { account, orders, settler, testOrders, wallClock } = this.#deps
    const order = withPayment(listed)
    if (order === null) {
      const isLeftBehind = this.#getAgeMs(listed) > maxOpeningMs
      return isLeftBehind ? () => orders.cancelUnopened(listed, getOrderETag(listed)) : null
    }

    const { isTest, status, mismatch } = order.payment
    if (
      mismatch !== undefined &&
      hasLatePaymentNotice(order) &&
      Math.abs(wallClock() - mismatch.since) > latePaymentNoticeMs
    ) {
      return () => settler.update(order.number, ({ payment }) => ({ payment: { ...payment, mismatch: undefined } }))
    }

    if (this.#hasImpossibleDeadline(order)) {
      const deadline = wallClock() + account.paymentWindowMs
      return () => settler.update(order.number, ({ payment }) => ({ payment: { ...payment, deadline } }))
    }

    if (isTest === requireStripe(account).isTest) {
      return this.#needsSettling(order) ? () => settler.settle(order.number) : null
    }

    // This checkout was being opened with the test key while the store went live.
    const isUnpaidTestOrder = isTest && (status === 'open' || status === 'processing')
    return isUnpaidTestOrder ? () => testOrders.voidOrder(order.number) : null
  }

  /** An order that is dated in the future may be old, or brand new if this server's clock is behind the leader's. */
  #getAgeMs({ number, created }: LoggedOrder): number {
    const { clock, wallClock } = this.#deps
    const watchedMs = clock.now() - (this.#firstSeenAt.get(number) ?? clock.now())
    return Math.max(wallClock() - created, watchedMs)
  }

  /** A clock that was ahead set such a deadline, which would keep an abandoned cart's items reserved. */
  #hasImpossibleDeadline({ payment: { status, deadline = 0 } }: StoreOrder): boolean {
    const { account, wallClock } = this.#deps
    const maxWindowMs = Math.max(account.paymentWindowMs, maxPayMinutes * 60_000)
    return status === 'open' && deadline > wallClock() + maxWindowMs + minClockJumpMs
  }

  #needsSettling(order: StoreOrder): boolean {
    const { account, wallClock } = this.#deps
    const { status, refundRequest, refundAttempt, dispute, amount } = order.payment
    if (status === 'open') {
      return isSessionOverdue(withDeadline(order, account.paymentWindowMs), { now: wallClock(), isJobRunner: true })
    }

    const hasRefundToSend =
      (refundRequest ?? refundAttempt) !== undefined && !isRefundAttemptStale(order.payment, wallClock())

    // Older releases never closed a dispute.
    const hasLegacyDispute = dispute !== undefined && amount === undefined
    return hasRefundToSend || hasLegacyDispute
  }

  /** Returns false while the order has to wait after an earlier try. */
  #beginAttempt({ number, index }: LoggedOrder): boolean {
    const now = this.#deps.wallClock()
    const previous = this.#attempts.get(number)
    const count = previous?.index === index ? previous.count : 0

    const elapsedMs = Math.abs(now - (previous?.triedAt ?? 0))
    const backoff = count > 0 && !this.#deps.allowance.hasSpareReads ? sparingRetryBackoff : retryBackoff
    if (count > 0 && elapsedMs < backoffDelayMs(count, backoff)) return false

    this.#attempts.set(number, { index, count: count + 1, triedAt: now })
    return true
  }
}
