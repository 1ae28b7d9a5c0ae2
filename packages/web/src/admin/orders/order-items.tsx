import type { OrderDetails, OrderLine } from '@bazaar/contract'
import { sumLineItems } from '@bazaar/contract/money'
import { translateAdjustmentTitle } from '../../shared/adjustments.ts'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { formatCurrency } from '../format.ts'
import { SumRow } from '../ui/layout.tsx'
import { Thumbnail } from '../ui/thumbnail.tsx'
import { getLineTitle } from './order-helpers.ts'
import { wasCharged } from './refund-plan.ts'

export const ItemRow = ({ line, detail, children }: { line: OrderLine } & Slots<'detail' | 'children'>) => (
  <li class="row">
    <Thumbnail sku={line.name} />
    <span class="grow">
      {getLineTitle(line)}
      <small>{detail}</small>
    </span>
    {children}
  </li>
)

export const OrderLineItems = ({ order }: { order: OrderDetails }) => (
  <>
    <ul class="items">
      {order.lines.map(line => (
        <ItemRow key={line.name} line={line} detail={describeLine(line)}>
          <span class="money">{formatCurrency(sumLineItems([line], ({ quantity }) => quantity))}</span>
        </ItemRow>
      ))}
    </ul>
    <OrderTotals order={order} />
  </>
)

function describeLine(line: OrderLine): string {
  const { name, quantity, returned } = line
  const details = [
    getLineTitle(line) !== name && name,
    t('Qty {count}', { count: quantity }),
    returned > 0 && t('{count} returned', { count: returned }),
  ]
  return details.filter(Boolean).join(' · ')
}

function OrderTotals({ order }: { order: OrderDetails }) {
  const { extras = [], total, refunded = 0, payment, type } = order
  const isTaxIncluded = !extras.some(({ title }) => title === 'Tax')
  const isPaid = wasCharged(order) && type !== 'sell' && (payment?.amount ?? total) === total

  const followingRows = [
    [t('Included tax'), isTaxIncluded ? payment?.tax : 0],
    [t('Charged by Stripe'), isPaid ? 0 : payment?.amount],
    [t('Refunded'), -refunded],
    [t('Refund pending'), -(payment?.pendingRefunds ?? 0)],
    [t('Charged back'), -(payment?.chargedBack ?? 0)],
  ] as const

  return (
    <div class="sums">
      {extras.map(({ title, price }, index) => (
        <SumRow key={index} class="quiet" label={translateAdjustmentTitle(title)} amount={formatCurrency(price)} />
      ))}
      <SumRow class="total" label={isPaid ? t('Total paid') : t('Total')} amount={formatCurrency(total)} />
      {followingRows.map(([label, amount]) =>
        amount ? <SumRow key={label} class="quiet" label={label} amount={formatCurrency(amount)} /> : null,
      )}
    </div>
  )
}
