import type { OrderDetails } from '@bazaar/contract'
import { useEffect } from 'preact/hooks'
import { translateAdjustmentTitle } from '../../shared/adjustments.ts'
import { t } from '../../shared/i18n.ts'
import { SummaryTable } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatCurrency, formatInteger, formatPlainAmount } from '../format.ts'
import { getProductTitle } from '../shop-state.ts'
import { ErrorAlert } from '../ui/form.tsx'
import { DetailPanel } from '../ui/split-view.tsx'
import { CustomerDetails } from './customer.tsx'
import { OrderActions } from './order-actions.tsx'
import { cachedOrders, loadOrder } from './order-cache.ts'
import { OrderStatusBadge, OrderTimeline } from './order-components.tsx'
import { describePaymentMethod, parsePackerName } from './order-helpers.ts'
import { PaymentNotices } from './payment-notices.tsx'

export function OrderPanel({ number }: { number: number }) {
  const { run, error } = useAction()
  const order = cachedOrders.value.get(number)

  // Refetch the order, because the list may have an older version of it.
  useEffect(() => void run(() => loadOrder(number)), [number])

  return (
    <DetailPanel title={t('Order {number}', { number })} state={order && <OrderStatusBadge order={order} />}>
      <ErrorAlert error={error} />
      {order && (
        <>
          <OrderMetadata order={order} />
          <OrderLineItems order={order} />
          <OrderActions order={order} />
          <OrderTimeline order={order} />
        </>
      )}
    </DetailPanel>
  )
}

/** The fields of an online order's `data` that aren't listed, because they're internal or shown elsewhere. */
const hiddenOnlineFields = ['page', 'payment', 'withdrawn', 'dispute', 'took', 'mail']

function OrderMetadata({ order }: { order: OrderDetails }) {
  const { customer, reference, key, payment, data: { note, ...data } = {} } = order
  const isOnlineOrder = payment !== undefined
  const identifiers = [reference, customer && t('customer {customer}', { customer })].filter(Boolean).join(', ')
  const visibleFields = Object.entries(data).filter(([name]) => !(isOnlineOrder && hiddenOnlineFields.includes(name)))

  const formatField = (name: string, text: string) => {
    if (name === 'payment') return describePaymentMethod(text)
    if (name === 'packer') return t('Packer: {name}', { name: parsePackerName(data) ?? '' })
    if (name === 'missing') {
      return t('{product} is missing.', { product: text.split('\n').map(getProductTitle).join(', ') })
    }
    return t('<bdi>{name}</bdi>: <bdi>{text}</bdi>', { name: name === 'refund' ? t('Reason') : name, text })
  }

  return (
    <>
      {identifiers && <bdi class="known quiet">{identifiers}</bdi>}
      {note && <p class="tell">{note}</p>}
      {isOnlineOrder && <CustomerDetails order={order} />}
      {payment && <PaymentNotices order={order} payment={payment} />}
      {key && !isOnlineOrder && <small class="known">{t('Key <bdi>{key}</bdi>', { key })}</small>}
      {visibleFields.map(([name, text]) => (
        <small class="known" key={name}>
          {formatField(name, text)}
        </small>
      ))}
    </>
  )
}

export function OrderLineItems({ order }: { order: OrderDetails }) {
  const { lines, extras = [], total, refund, refunded = 0, payment } = order

  const productRows = lines.map(({ name, quantity, price, returned }) => [
    <>
      {formatInteger(quantity)} {getProductTitle(name)}
      {getProductTitle(name) !== name && <small>{name}</small>}
      {returned > 0 && <small>{t('{count} came back', { count: returned })}</small>}
    </>,
    formatPlainAmount(price * quantity),
  ])
  const adjustmentRows = extras.map(({ title, price }) => [
    <span class="quiet">{translateAdjustmentTitle(title)}</span>,
    formatPlainAmount(price),
  ])

  const footerRows = [[t('Total'), formatCurrency(total)]]
  if (refund > 0) footerRows.push([t('Came back'), formatCurrency(-refund)])
  if (refunded > 0) footerRows.push([t('Given back'), formatCurrency(-refunded)])
  if (payment?.chargedBack) footerRows.push([t('Chargebacks'), formatCurrency(-payment.chargedBack)])

  return <SummaryTable rows={[...productRows, ...adjustmentRows]} footerRows={footerRows} />
}
