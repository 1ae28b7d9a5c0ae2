/** Refunds a product in many orders. Every request names a total, so repeated or concurrent runs pay only once. */
import type { OrderDetails } from '@bazaar/contract'
import { sumIssuedRefunds } from '@bazaar/contract/api/money'
import { ApiRequestError, delay, requestConcurrently } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { refundOrder, sendOrderUpdate, settleOrder } from '../orders/order-updates.ts'
import { createReturnChange } from '../orders/refund-plan.ts'
import { BulkRun } from '../state/bulk-run.ts'
import { type ProductOrder, sumPlannedRefunds } from './product-orders.ts'
import { type PlannedRefund, planProductRefund } from './product-refund-plan.ts'

/**
 * With four orders at a time, this allows four per second. Each costs four of the 25 requests per second that Stripe
 * accepts from all servers together, which leaves some for checkouts.
 */
const minOrderDurationMs = 1000

export interface RefundRunResult {
  /** The orders that this run has finished, as they were previewed. Their refunds may be pending. */
  readonly finished: readonly ProductOrder[]
  readonly errors: readonly ApiRequestError[]
}

interface RefundRunOptions {
  readonly skus: readonly string[]
  /** Ends the run after the orders that it has begun. */
  readonly signal: AbortSignal
  readonly onProgress: (orderCount: number) => void
}

export async function refundProduct(
  previewed: readonly ProductOrder[],
  { skus, signal, onProgress }: RefundRunOptions,
): Promise<RefundRunResult> {
  const run = new BulkRun<ProductOrder>()
  const finished: ProductOrder[] = []
  let orderCount = 0

  await requestConcurrently(previewed, async row => {
    if (signal.aborted || run.fatalError !== null) return
    const pause = delay(minOrderDurationMs)

    await run.attempt([row], async () => {
      const outcome = await refundAsPreviewed(row, skus)
      if (outcome === 'finished') finished.push(row)
      if (outcome === 'failed') run.fatalError = createStoppedError(row.order)
    })

    onProgress(++orderCount)
    await pause
  })

  // An order that someone else has changed is no error. The result lists it as it is now.
  const failures = [...run.failures.values()].filter(({ reason }) => reason !== 'CHANGED')
  return { finished, errors: run.fatalError === null ? failures : [run.fatalError] }
}

const createStoppedError = ({ number }: OrderDetails): ApiRequestError =>
  new ApiRequestError('INVALID', t('Stopped, because the refund for order #{number} didn’t go through.', { number }))

/** The return comes first. If the tab then closes, the order shows what is due, and the next run pays it. */
async function refundAsPreviewed(
  previewed: ProductOrder,
  skus: readonly string[],
): Promise<'finished' | 'changed' | 'failed'> {
  const confirmPlan = (order: OrderDetails): PlannedRefund | null => {
    const plan = planProductRefund(order, skus)
    return plan.status === 'ready' && plan.amount === sumPlannedRefunds([previewed]) ? plan : null
  }

  const settled = await settleOrder(previewed.order.number)
  const plan = confirmPlan(settled)
  if (plan === null) return 'changed'

  const change = createReturnChange(settled, plan.quantities, false)
  const returned = change === null ? settled : await sendOrderUpdate(settled, change)
  if (plan.amount === 0) return 'finished'

  // A return that a colleague has just recorded succeeds whatever the version. They may have refunded it, too.
  if (confirmPlan(returned) === null) return 'changed'

  const refunded = await refundOrder(returned, plan.amount)
  return sumIssuedRefunds(refunded) > sumIssuedRefunds(returned) ? 'finished' : 'failed'
}
