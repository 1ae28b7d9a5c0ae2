import { t } from '../../../shared/i18n.ts'
import { formatCurrency } from '../../state/format.ts'
import { recordPayment } from '../../state/sample-products.ts'
import { Button } from '../../ui/button.tsx'
import { type DialogState, OrderDialog } from '../components/order-dialog.tsx'
import { paymentMethodLabels } from '../model/order-helpers.ts'
import { updateOrderIfUnchanged } from '../model/order-updates.ts'

/** Asks how an order from the Register was paid, so that Close out matches the cash drawer and the card terminal. */
export function PaidDialog({ state }: { state: DialogState }) {
  const { order, isBusy, submit } = state
  const isDisabled = isBusy || !['held', 'expired'].includes(order.state)
  const markAsPaid = (payment: string) =>
    submit(() => updateOrderIfUnchanged(order, { state: 'placed', ...recordPayment(payment) }))

  return (
    <OrderDialog state={state} title={t('How did the customer pay {total}?', { total: formatCurrency(order.total) })}>
      {Array.from(paymentMethodLabels, ([method, label]) => (
        <Button key={method} disabled={isDisabled} onClick={() => markAsPaid(method)} label={label} />
      ))}
      <Button disabled={isDisabled} onClick={() => markAsPaid('other')} label={t('Bank transfer or other')} />
    </OrderDialog>
  )
}
