import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { sumAmounts } from '@bazaar/contract/money'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { ApiRequestError, catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { Banner, Button, Link, SummaryTable, TextField } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatCurrency, formatInteger, formatPlainAmount } from '../format.ts'
import { hasPendingRequest } from '../outbox.ts'
import { parsePriceInput, requireValidNumber } from '../products/inline-edit.tsx'
import { buildHref, route } from '../router.ts'
import { getProductTitle } from '../shop-state.ts'
import { ErrorAlert, Form, type GetFormField } from '../ui/form.tsx'
import { DetailPanel } from '../ui/split-view.tsx'
import { CustomerDetails } from './customer.tsx'
import { cachedOrders, loadOrder } from './order-cache.ts'
import { manualRefundHint, OrderStatusBadge, OrderTimeline, ReturnForm } from './order-components.tsx'
import {
  countUnreturnedUnits,
  getDisplayStatus,
  getOutstandingRefund,
  isOnlineStoreOrder,
  parsePackerName,
  paymentMethodLabels,
} from './order-helpers.ts'
import { describeOrderConflict, refundViaStripe, updateOrderIfUnchanged } from './order-updates.ts'

export function OrderPanel({ number }: { number: number }) {
  const { run, error: refusal } = useAction()
  const order = cachedOrders.value.get(number)

  // Reads the order again, because the list may have an older version of it.
  useEffect(() => void run(() => loadOrder(number)), [number])
  return (
    <DetailPanel title={t('Order {number}', { number })} state={order && <OrderStatusBadge order={order} />}>
      <ErrorAlert error={refusal} />
      {order && (
        <>
          <Carried order={order} />
          <OrderLineItems order={order} />
          <Steps order={order} />
          <OrderTimeline order={order} />
        </>
      )}
    </DetailPanel>
  )
}

type Step = 'look' | 'cancel' | 'return' | 'money'

function Steps({ order }: { order: OrderDetails }) {
  const { number, total, refunded = 0, type, packed, data = {} } = order
  const [step, setStep] = useState<Step>(route.value.action === 'cancel' ? 'cancel' : 'look')
  const { run, isBusy, error: refusal } = useAction()
  const atFirst = useMemo(() => order, [step])

  /** The order as the user saw it when he began this step. If it has changed since, the shop refuses his change. */
  const seen = step === 'look' ? order : atFirst

  const attempt = (action: () => Promise<void>) =>
    run(async () => {
      const refusal = await catchApiError(action)
      if (refusal !== null && refusal.reason !== 'CHANGED') throw refusal
      setStep('look')
      if (refusal !== null) throw new ApiRequestError('CHANGED', describeOrderConflict(seen, await loadOrder(number)))
    })

  const [state, isStore, isOvertaken] = [
    getDisplayStatus(order),
    isOnlineStoreOrder(order),
    refusal?.reason === 'CHANGED',
  ]
  const change = (wanted: OrderChange) => attempt(() => updateOrderIfUnchanged(seen, wanted))

  /** Refunds an online store order through Stripe. For other orders, only records that the money was handed back. */
  const giveBack = (sum: number, cancel = false) => {
    const total = sumAmounts([refunded, sum])
    return isStore ? attempt(() => refundViaStripe(seen, { total, cancel })) : change({ refunded: total })
  }

  const isWaiting = isBusy || hasPendingRequest(`/orders/${number}`)

  const act = (label: string, onClick: () => unknown, kind = '') => (
    <Button key={label} class={kind} disabled={isWaiting} onClick={onClick} label={label} />
  )

  const ask = (label: string, next: Step, kind = '') => (
    <Button class={kind} onClick={() => setStep(next)} label={label} />
  )

  const [left, owed] = [sumAmounts([total, -refunded]), getOutstandingRefund(order)]
  const [all, due] = [formatCurrency(left), formatCurrency(owed)]
  const problem = (step === 'look' || !isOvertaken) && <ErrorAlert error={refusal} />
  if (step === 'cancel' && (state === 'paid' || state === 'packed')) {
    const cancel = () => (isStore ? giveBack(left, true) : change({ state: 'cancelled' }))
    return (
      <div class="cut">
        <h2>{t('Cancel order {number}?', { number })}</h2>
        <GiveBack order={order} owed={left} />
        {problem}
        <p class="note">
          {!(isStore && packed) &&
            t('{count} units are for sale again at once.', { count: countUnreturnedUnits(order) })}{' '}
          {t('This cannot be undone.')}
        </p>
        <div class="row">
          {act(isStore ? t('Cancel and pay back {all}', { all }) : t('Cancel the order'), cancel, 'main')}
          {ask(t('Keep it'), 'look')}
        </div>
      </div>
    )
  }
  if (step === 'return') {
    return (
      <>
        <ReturnForm order={order} isBusy={isWaiting} onSave={change} onBack={() => setStep('look')} />
        {problem}
      </>
    )
  }
  if (step === 'money') {
    const give = async (field: GetFormField) => {
      const [sum, refund] = [requireValidNumber(parsePriceInput(field('sum'))), field('reason')]
      if (sum > left) throw new ApiRequestError('INVALID', t('the customer has paid no more than {all}', { all }))
      const now = (await giveBack(sum)) && cachedOrders.peek().get(number)
      if (now && refund !== '') await updateOrderIfUnchanged(now, { data: { refund } })
    }

    return (
      <Form class="cut" onSubmit={give}>
        <h2>{t('Give money back')}</h2>
        <TextField label={t('Amount, {all} at most', { all })} name="sum" inputMode="decimal" required />
        <TextField label={t('Reason')} name="reason" maxLength={200} />
        {!isStore && <p class="note">{manualRefundHint}</p>}
        {problem}
        <div class="row">
          <Button
            type="submit"
            class="main"
            disabled={isWaiting}
            label={isStore ? t('Pay it back') : t('I gave it back')}
          />
          {ask(t('Back'), 'look')}
        </div>
      </Form>
    )
  }

  const isBought = (state === 'paid' || state === 'packed') && type !== 'sell'
  /** False if the order has a payment page at Stripe: then it can be paid only there. */
  const isPaidHere = data.page === undefined
  const isWithdrawn = data.withdrawn !== undefined
  const cancelWords = isOvertaken ? t('Cancel and give back {all}', { all }) : t('Cancel')

  return (
    <>
      {problem}
      <GiveBack order={order} owed={owed} />
      <div class="row">
        {owed > 0 &&
          act(isStore ? t('Pay back {due}', { due }) : t('I gave back {due}', { due }), () => giveBack(owed))}
        {state === 'unpaid' && isPaidHere && act(t('Mark as paid'), () => change({ state: 'placed' }), 'main')}
        {state === 'unpaid' && act(t('Cancel'), () => change({ state: 'cancelled' }))}
        {state === 'late' && isPaidHere && act(t('Paid after all'), () => change({ state: 'placed' }))}
        {isBought && packed === undefined && act(t('Have it packed'), () => change({ packed: false }))}
        {isBought && packed === false && act(t('Packed'), () => change({ packed: true }), isWithdrawn ? '' : 'main')}
        {isBought && packed && act(t('Not packed yet'), () => change({ packed: false }))}
        {isBought && ask(t('Something came back'), 'return')}
        {isBought && left > 0 && ask(t('Give money back'), 'money')}
        {isBought &&
          ask(
            isStore ? t('Cancel and pay back {all}', { all }) : cancelWords,
            'cancel',
            isWithdrawn && !packed ? 'main' : '',
          )}
        {state !== 'cancelled' && state !== 'late' && (
          <Link to={buildHref('pack', 'sheets', number)} label={t('Print')} />
        )}
      </div>
    </>
  )
}

const paidBy = (payment: string): string =>
  t('Payment: {payment}.', { payment: paymentMethodLabels.get(payment) ?? payment })

function GiveBack({ order, owed }: { order: OrderDetails; owed: number }) {
  if (owed <= 0) return null
  const { payment } = order.data ?? {}
  const paid = payment === undefined ? '' : paidBy(payment)
  const how = isOnlineStoreOrder(order) ? t('Stripe pays it to the customer at once.') : `${paid} ${manualRefundHint}`

  return <Banner head={t('Give back {sum}.', { sum: formatCurrency(owed) })} more={how} />
}

/** Fields of an online order's `data` that the panel hides, because they are internal or are shown elsewhere */
const ofStore = ['page', 'payment', 'withdrawn', 'dispute', 'took', 'mail']

function Carried({ order }: { order: OrderDetails }) {
  const { customer, reference, key, data: { note, ...data } = {} } = order
  const isStore = data.page !== undefined
  const names = [reference, customer && t('customer {customer}', { customer })].filter(Boolean).join(', ')
  const listed = Object.entries(data).filter(([name]) => !(isStore && ofStore.includes(name)))

  const inWords = (name: string, text: string) => {
    if (name === 'payment') return paidBy(text)
    if (name === 'packer') return t('Packer: {name}', { name: parsePackerName(data) ?? '' })
    if (name === 'missing')
      return t('{product} is missing.', { product: text.split('\n').map(getProductTitle).join(', ') })
    return t('<bdi>{name}</bdi>: <bdi>{text}</bdi>', { name: name === 'refund' ? t('Reason') : name, text })
  }

  return (
    <>
      {names && <bdi class="known quiet">{names}</bdi>}
      {note && <p class="tell">{note}</p>}
      {isStore && <CustomerDetails order={order} />}
      {key && !isStore && <small class="known">{t('Key <bdi>{key}</bdi>', { key })}</small>}
      {listed.map(([name, text]) => (
        <small class="known" key={name}>
          {inWords(name, text)}
        </small>
      ))}
    </>
  )
}

export const OrderLineItems = ({
  order: { lines, extras = [], total, refund, refunded = 0 },
}: {
  order: OrderDetails
}) => (
  <SummaryTable
    rows={[
      ...lines.map(({ name, quantity, price, returned }) => [
        <>
          {formatInteger(quantity)} {getProductTitle(name)}
          {getProductTitle(name) !== name && <small>{name}</small>}
          {returned > 0 && <small>{t('{count} came back', { count: returned })}</small>}
        </>,
        formatPlainAmount(price * quantity),
      ]),
      ...extras.map(({ title, price }) => [<span class="quiet">{title}</span>, formatPlainAmount(price)]),
    ]}
    footerRows={[
      [t('Total'), formatCurrency(total)],
      ...(refund > 0 ? [[t('Came back'), formatCurrency(-refund)]] : []),
      ...(refunded > 0 ? [[t('Given back'), formatCurrency(-refunded)]] : []),
    ]}
  />
)
