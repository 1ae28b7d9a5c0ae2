import { type RefundAttempt, StripeError } from '../../../../apps/frontend/src/features/online-store/stripe/types.ts'
import { sum } from './cents.ts'

/** What Stripe does with a request for a refund. If it's `unconfirmed`, the request never arrives. */
export type StripeAnswer = 'succeeded' | 'pending' | 'failed' | 'rejected' | 'unconfirmed'

/** One payment as Stripe has it, in cents. It takes the gateway's place. */
export class StripePayment {
  readonly isTest = false
  readonly session = { status: 'open', intentId: 'pi_1', total: 0, discount: 0, tax: 0, metadata: { order: '1' } }
  readonly lines: { name: string; quantity: number; total: number; tax: number; isTaxIncluded: boolean }[] = []
  readonly refunds: { status: string; amount: number; attemptId: string | null }[] = []
  readonly disputes: { status: string; amount: number; reason?: string; createdAt?: number }[] = []
  answer: StripeAnswer = 'succeeded'

  /** Adds up the refunds or the disputes that have this status. */
  sum(status: string): number {
    return sum([...this.refunds, ...this.disputes].map(item => (item.status === status ? item.amount : 0)))
  }

  async readPayment() {
    const { session, lines, refunds, disputes } = this
    return structuredClone({ session, lines, refunds, disputes })
  }

  async expireSession() {
    if (this.session.status !== 'open') return null

    this.session.status = 'expired'
    return structuredClone(this.session)
  }

  async createRefund({ id, amount }: RefundAttempt): Promise<void> {
    if (this.answer === 'unconfirmed') throw new StripeError(null, '', 'timeout')
    if (this.answer === 'rejected') throw new StripeError(400, '', 'declined')
    this.refunds.push({ status: this.answer, amount, attemptId: id })
  }
}
