import type { OrderDetails, OrderLine } from '@bazaar/contract'
import { sumLineItems, sumRefundsByPurpose } from '@bazaar/contract/rules/money'
import { isPickup } from '@bazaar/contract/rules/order-status'
import { isStoreAdjustment, translateAdjustmentTitle } from '../../../shared/adjustments.ts'
import { t } from '../../../shared/i18n.ts'
import type { Slots } from '../../../shared/ui/components.tsx'
import { formatCurrency } from '../../state/format.ts'
import { SumRow } from '../../ui/layout.tsx'
import { getDisplayedSku } from '../../ui/sku.ts'
import { Thumbnail } from '../../ui/thumbnail.tsx'
import { useDebitAmounts } from '../model/debit-amounts.ts'
import { getExchangedStates } from '../model/item-states.ts'
import { getLineTitle, isOnlineOrder } from '../model/order-helpers.ts'
import { hasBeenCharged, type Quantities } from '../model/refund-plan.ts'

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

export const OrderLineItems = ({ order, removed }: { order: OrderDetails; removed: Quantities }) => (
  <>
    <ul class="items">
      {order.lines.map(line => (
        <ItemRow key={line.name} line={line} detail={describeLine(order, line, removed.get(line.name) ?? 0)}>
          <span class="money">{formatCurrency(sumLineItems([line], ({ quantity }) => quantity))}</span>
        </ItemRow>
      ))}
    </ul>
    <OrderTotals order={order} />
  </>
)

function describeLine(order: OrderDetails, line: OrderLine, removed: number): string {
  const state = getExchangedStates(order)?.find(({ item }) => item.line === line)
  const { away = 0, writtenOff = 0, exchanged = 0 } = state ?? {}
  const returned = Math.min(line.returned, state?.returned ?? line.returned)
  const details = [
    getDisplayedSku(line),
    t('Qty {count}', { count: line.quantity }),
    removed > 0 && t('{count} removed', { count: removed }),
    returned > removed && t('{count} returned', { count: returned - removed }),
    exchanged > 0 && t('{count} exchanged', { count: exchanged }),
    away > 0 && t('{count} not back yet', { count: away }),
    writtenOff > 0 && t('{count} written off', { count: writtenOff }),
  ]
  return details.filter(Boolean).join(' · ')
}

/** An online order's first extra is its shipping method, whose name alone may be just "Standard". */
function describeExtra(order: OrderDetails, title: string, index: number): string {
  const isShipping = index === 0 && isOnlineOrder(order) && !isPickup(order) && !isStoreAdjustment(title)
  return isShipping ? t('Shipping ({method})', { method: title }) : translateAdjustmentTitle(title)
}

function OrderTotals({ order }: { order: OrderDetails }) {
  const { extras = [], total, refunded = 0, payment, type, isEstimated } = useDebitAmounts(order)
  const isTaxIncluded = !extras.some(({ title }) => title === 'Tax')
  const isPaid = hasBeenCharged(order) && type !== 'sell' && (payment?.amount ?? total) === total
  const unpaidLabel = isEstimated ? t('Total before any discount or added tax') : t('Total')

  const { shipping, goodwill } = sumRefundsByPurpose(order, refunded)
  const { cash = 0, card = 0, other = 0 } = order.refundsByMethod ?? {}
  const followingRows = [
    [t('Included tax'), isTaxIncluded ? payment?.tax : 0],
    [t('Charged by Stripe'), isPaid ? 0 : payment?.amount],
    [t('Refunded'), -refunded],
    [t('Of that, in cash'), -cash],
    [t('Of that, by card terminal'), -card],
    [t('Of that, by bank transfer or other'), -other],
    [t('Of that, for shipping'), -shipping],
    [t('Of that, as goodwill'), -goodwill],
    [t('Refund pending'), -(payment?.pendingRefunds ?? 0)],
    [t('Lost dispute'), -(payment?.chargedBack ?? 0)],
    [t('Settled without a refund'), order.waived],
  ] as const

  return (
    <div class="sums">
      {extras.map(({ title, price }, index) => (
        <SumRow key={index} class="quiet" label={describeExtra(order, title, index)} amount={formatCurrency(price)} />
      ))}
      <SumRow class="total" label={isPaid ? t('Total paid') : unpaidLabel} amount={formatCurrency(total)} />
      {followingRows.map(([label, amount]) =>
        amount ? <SumRow key={label} class="quiet" label={label} amount={formatCurrency(amount)} /> : null,
      )}
    </div>
  )
}
