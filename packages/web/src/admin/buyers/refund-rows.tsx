import { t } from '../../shared/i18n.ts'
import { describeRefundFailure } from '../orders/model/stripe-reasons.ts'
import { formatCurrency } from '../state/format.ts'
import { OrderRow, OrderSection } from './order-rows.tsx'
import { type ProductOrder, putNotesFirst } from './product-orders.ts'
import type { PlannedRefund, ProductRefundPlan } from './product-refund-plan.ts'

const reasons: Record<Exclude<ProductRefundPlan, PlannedRefund>['reason'], string> = {
  refunded: t('Refunded'),
  pending: t('Refund pending'),
  removed: t('Nothing to refund'),
  inCheckout: t('Still in checkout'),
  debit: t('Awaiting a bank debit'),
  reserved: t('Reserved, but not paid'),
  disputed: t('The customer disputed the payment.'),
  refundUnconfirmed: t('Stripe hasn’t confirmed the last refund yet.'),
  refundFailed: t('A refund failed.'),
  replacement: t('A replacement at no charge. Cancel it if it shouldn’t ship.'),
  register: t('Paid in the Register. Pay the customer back yourself.'),
  paidOutside: t('Not paid through Stripe. Pay the customer back yourself.'),
  otherMode: t('Paid in test mode while your store is live, or the reverse.'),
  withdrawn: t('The customer has withdrawn.'),
  mismatch: t('The payment needs to be checked.'),
  goodwill: t('The customer already got a goodwill refund.'),
  waived: t('A return was settled without a refund.'),
  otherAmount: t('Because of another refund, return, or cancellation, a different amount is owed.'),
  freeItems: t('A refund would also cancel the order’s free items.'),
  unusedShipping: t('The remaining items need no shipping, so you may also owe the shipping cost.'),
}

/** A titled list of orders, each with its refund or the reason why it gets none. */
export const RefundRows = ({ title, rows }: { title: string; rows: readonly ProductOrder[] }) => (
  <OrderSection title={title} count={rows.length}>
    {putNotesFirst(rows).map(({ order, plan }) => (
      <OrderRow key={order.number} order={order} detail={describePlan({ order, plan })}>
        {plan.status === 'ready' && <span class="money">{formatCurrency(plan.amount)}</span>}
      </OrderRow>
    ))}
  </OrderSection>
)

function describePlan({ order, plan }: ProductOrder): string {
  if (plan.status !== 'ready') {
    const failure = plan.reason === 'refundFailed' ? order.payment?.failedRefund : undefined
    return failure ? `${reasons[plan.reason]} ${describeRefundFailure(failure.reason)}` : reasons[plan.reason]
  }

  if (plan.amount === 0 && plan.quantities.size === 0) return t('Only needs to be canceled')
  return plan.shipping === 0
    ? ''
    : t('Includes {amount} for shipping or pickup', { amount: formatCurrency(plan.shipping) })
}
