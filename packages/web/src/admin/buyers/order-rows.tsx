import type { ComponentChildren } from 'preact'
import { t } from '../../shared/i18n.ts'
import { describeUnknownCustomer, getCustomerName } from '../orders/order-labels.tsx'
import { formatCurrency } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import type { ProductOrder } from './product-orders.ts'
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
  register: t('Paid in the Register. Pay the customer back yourself.'),
  paidOutside: t('Not paid through Stripe. Pay the customer back yourself.'),
  otherMode: t('Paid in test mode while your store is live, or the reverse.'),
  withdrawn: t('The customer has withdrawn.'),
  mismatch: t('The payment needs to be checked.'),
  goodwill: t('The customer already got a goodwill refund.'),
  settled: t('A return was settled without a refund.'),
  otherAmount: t('Because of another refund, return, or cancellation, a different amount is owed.'),
  freeItems: t('A refund would also cancel the order’s free items.'),
}

interface OrderRowsProps {
  title: string
  rows: readonly ProductOrder[]
  /** Renders the checkbox for one row, or for all of them. */
  renderCheckbox?: (rows: readonly ProductOrder[], label: string) => ComponentChildren
}

/** A titled list of orders, each with its refund or the reason why it gets none. */
export function OrderRows({ title, rows, renderCheckbox }: OrderRowsProps) {
  if (rows.length === 0) return null

  return (
    <section class="card buyer-orders">
      <div class="row">
        {renderCheckbox?.(rows, t('Select all: {title}', { title }))}
        <h2>
          {title} <span class="quiet">{rows.length}</span>
        </h2>
      </div>
      <ul>
        {rows.map(row => (
          <OrderRow key={row.order.number} {...row}>
            {renderCheckbox?.([row], t('Select order #{number}', { number: row.order.number }))}
          </OrderRow>
        ))}
      </ul>
    </section>
  )
}

const OrderRow = ({ order, plan, children }: ProductOrder & { children: ComponentChildren }) => (
  <li class="row">
    {children}
    <a href={buildHref('orders', order.number)}>#{order.number}</a>
    <span class="grow">
      <bdi>{getCustomerName(order) ?? describeUnknownCustomer(order)}</bdi>
      <small>{describePlan(plan)}</small>
    </span>
    {plan.status === 'ready' && <span class="money">{formatCurrency(plan.amount)}</span>}
  </li>
)

function describePlan(plan: ProductRefundPlan): string {
  if (plan.status !== 'ready') return reasons[plan.reason]
  return plan.shipping === 0
    ? ''
    : t('Includes {amount} for shipping or pickup', { amount: formatCurrency(plan.shipping) })
}
