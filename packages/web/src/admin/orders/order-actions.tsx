import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/money'
import type { ComponentChildren } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { ApiRequestError, catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { Banner, Button, Link, TextField } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatCurrency } from '../format.ts'
import { hasPendingRequest } from '../outbox.ts'
import { parsePriceInput, requireValidNumber } from '../products/number-input.ts'
import { buildHref, route } from '../router.ts'
import { ErrorAlert, Form, type GetFormField } from '../ui/form.tsx'
import { cachedOrders, loadOrder } from './order-cache.ts'
import { manualRefundHint, ReturnForm } from './order-components.tsx'
import {
  countUnreturnedUnits,
  describePaymentMethod,
  getDisplayStatus,
  getIssuedRefunds,
  getOutstandingRefund,
  getRefundableAmount,
  isPaidThroughStripe,
} from './order-helpers.ts'
import { describeOrderConflict, refundViaStripe, updateOrderIfUnchanged } from './order-updates.ts'

type Step = 'overview' | 'cancel' | 'return' | 'refund'

interface StepProps {
  order: OrderDetails
  isBusy: boolean
  errorAlert: ComponentChildren
  goToStep: (step: Step) => void
  /** Resolves to whether the update succeeded. */
  update: (change: OrderChange) => Promise<boolean>
  /** Refunds an online order through Stripe. For other orders, it only records that the money was handed back. */
  refund: (amount: number, options?: { cancel: boolean }) => Promise<boolean>
}

/** The buttons in an order's panel, and the cancel, return, and refund steps that they lead to. */
export function OrderActions({ order }: { order: OrderDetails }) {
  const [step, setStep] = useState<Step>(route.value.action === 'cancel' ? 'cancel' : 'overview')
  const { run, isBusy, error } = useAction()

  // Updates are based on the order as the user saw it when the step began. If it has changed since, they're rejected.
  const orderAtStepStart = useMemo(() => order, [step])
  const baseOrder = step === 'overview' ? order : orderAtStepStart

  const submit = (action: () => Promise<void>) =>
    run(async () => {
      const failure = await catchApiError(action)
      if (failure !== null && failure.reason !== 'CHANGED') throw failure

      setStep('overview')
      if (failure === null) return

      const latest = await loadOrder(order.number)
      throw new ApiRequestError('CHANGED', describeOrderConflict(baseOrder, latest))
    })

  const update = (change: OrderChange) => submit(() => updateOrderIfUnchanged(baseOrder, change))

  const refund = (amount: number, { cancel } = { cancel: false }) => {
    const total = sumAmounts([getIssuedRefunds(order), amount])
    if (!isPaidThroughStripe(order)) return update({ refunded: total })
    return submit(() => refundViaStripe(baseOrder, { total, cancel }))
  }

  const hasConflict = error?.reason === 'CHANGED'
  const props: StepProps = {
    order,
    isBusy: isBusy || hasPendingRequest(`/orders/${order.number}`),
    errorAlert: (step === 'overview' || !hasConflict) && <ErrorAlert error={error} />,
    goToStep: setStep,
    update,
    refund,
  }

  if (step === 'cancel' && order.state === 'placed') return <CancelStep {...props} />
  if (step === 'return') return <ReturnStep {...props} />
  if (step === 'refund') return <RefundStep {...props} />
  return <OverviewStep {...props} hasConflict={hasConflict} />
}

function OverviewStep(props: StepProps & { hasConflict: boolean }) {
  const { order, isBusy, errorAlert, goToStep, update, refund, hasConflict } = props
  const { number, type, packed, payment } = order
  const status = getDisplayStatus(order)
  const isPaidPurchase = order.state === 'placed' && type !== 'sell'
  const isWithdrawn = payment?.withdrawnAt !== undefined
  const isDisputed = payment?.dispute !== undefined
  const canShipOrRefund = isPaidPurchase && !isDisputed
  // A bank debit can't be stopped, so the customer would pay twice.
  const canMarkPaid = payment?.status !== 'processing'

  // `PaymentNotices` explains a dispute, and a refund that Stripe has yet to confirm.
  const isRefundUnderway = (payment?.unconfirmedRefund ?? payment?.requestedRefundTotal) !== undefined
  const refundDue = isDisputed || isRefundUnderway ? 0 : getOutstandingRefund(order)
  const due = formatCurrency(refundDue)
  const refundLabel = isPaidThroughStripe(order) ? t('Pay back {due}', { due }) : t('I gave back {due}', { due })

  const actionButton = (label: string, onClick: () => unknown, className = '') => (
    <Button key={label} class={className} disabled={isBusy} onClick={onClick} label={label} />
  )
  const updateButton = (label: string, change: OrderChange, className = '') =>
    actionButton(label, () => update(change), className)
  const stepButton = (label: string, step: Step, className = '') => (
    <Button class={className} onClick={() => goToStep(step)} label={label} />
  )

  return (
    <>
      {errorAlert}
      <RefundDueBanner order={order} amount={refundDue} />
      <div class="row">
        {refundDue > 0 && actionButton(refundLabel, () => refund(refundDue))}
        {status === 'unpaid' && canMarkPaid && updateButton(t('Mark as paid'), { state: 'placed' }, 'main')}
        {status === 'unpaid' && updateButton(t('Cancel'), { state: 'cancelled' })}
        {status === 'late' && canMarkPaid && updateButton(t('Paid after all'), { state: 'placed' })}
        {isPaidPurchase && packed === undefined && updateButton(t('Have it packed'), { packed: false })}
        {canShipOrRefund && packed === false && updateButton(t('Packed'), { packed: true }, isWithdrawn ? '' : 'main')}
        {isPaidPurchase && packed && updateButton(t('Not packed yet'), { packed: false })}
        {isPaidPurchase && stepButton(t('Something came back'), 'return')}
        {canShipOrRefund &&
          !isRefundUnderway &&
          getRefundableAmount(order) > 0 &&
          stepButton(t('Give money back'), 'refund')}
        {canShipOrRefund &&
          stepButton(getCancelLabel(order, hasConflict), 'cancel', isWithdrawn && !packed ? 'main' : '')}
        {status !== 'cancelled' && status !== 'late' && (
          <Link to={buildHref('pack', 'sheets', number)} label={t('Print')} />
        )}
      </div>
    </>
  )
}

function getCancelLabel(order: OrderDetails, hasConflict: boolean): string {
  const values = { all: formatCurrency(getRefundableAmount(order)) }
  if (isPaidThroughStripe(order)) return t('Cancel and pay back {all}', values)

  // The user may have tried to cancel an unpaid order that was paid in the meantime, so point out the refund.
  return hasConflict ? t('Cancel and give back {all}', values) : t('Cancel')
}

function CancelStep({ order, isBusy, errorAlert, goToStep, update, refund }: StepProps) {
  const isOnline = isPaidThroughStripe(order)
  const refundable = getRefundableAmount(order)
  const willRestock = !(isOnline && order.packed)
  const label = isOnline ? t('Cancel and pay back {all}', { all: formatCurrency(refundable) }) : t('Cancel the order')
  const cancel = () => (isOnline ? refund(refundable, { cancel: true }) : update({ state: 'cancelled' }))

  return (
    <div class="cut">
      <h2>{t('Cancel order {number}?', { number: order.number })}</h2>
      <RefundDueBanner order={order} amount={refundable} />
      {errorAlert}
      <p class="note">
        {willRestock && t('{count} units are for sale again at once.', { count: countUnreturnedUnits(order) })}{' '}
        {t('This cannot be undone.')}
      </p>
      <div class="row">
        <Button key={label} class="main" disabled={isBusy} onClick={cancel} label={label} />
        <Button onClick={() => goToStep('overview')} label={t('Keep it')} />
      </div>
    </div>
  )
}

const ReturnStep = ({ order, isBusy, errorAlert, goToStep, update }: StepProps) => (
  <>
    <ReturnForm order={order} isBusy={isBusy} onSave={update} onBack={() => goToStep('overview')} />
    {errorAlert}
  </>
)

function RefundStep({ order, isBusy, errorAlert, goToStep, refund }: StepProps) {
  const isOnline = isPaidThroughStripe(order)
  const refundable = getRefundableAmount(order)
  const values = { all: formatCurrency(refundable) }

  const submit = async (getField: GetFormField) => {
    const amount = requireValidNumber(parsePriceInput(getField('sum')))
    if (amount > refundable) throw new ApiRequestError('INVALID', t('the customer has paid no more than {all}', values))

    const succeeded = await refund(amount)
    if (!succeeded) return

    const reason = getField('reason')
    const refundedOrder = cachedOrders.peek().get(order.number)
    if (refundedOrder && reason !== '') await updateOrderIfUnchanged(refundedOrder, { data: { refund: reason } })
  }

  return (
    <Form class="cut" onSubmit={submit}>
      <h2>{t('Give money back')}</h2>
      <TextField label={t('Amount, {all} at most', values)} name="sum" inputMode="decimal" required />
      <TextField label={t('Reason')} name="reason" maxLength={200} />
      {!isOnline && <p class="note">{manualRefundHint}</p>}
      {errorAlert}
      <div class="row">
        <Button
          type="submit"
          class="main"
          disabled={isBusy}
          label={isOnline ? t('Pay it back') : t('I gave it back')}
        />
        <Button onClick={() => goToStep('overview')} label={t('Back')} />
      </div>
    </Form>
  )
}

function RefundDueBanner({ order, amount }: { order: OrderDetails; amount: number }) {
  if (amount <= 0) return null

  const { payment } = order.data ?? {}
  const paymentNote = payment === undefined ? '' : describePaymentMethod(payment)
  const detail = isPaidThroughStripe(order)
    ? t('Stripe pays it to the customer at once.')
    : `${paymentNote} ${manualRefundHint}`

  return <Banner title={t('Give back {sum}.', { sum: formatCurrency(amount) })} detail={detail} />
}
