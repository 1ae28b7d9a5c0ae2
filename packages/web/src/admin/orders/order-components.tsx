import type { OrderChange, OrderDetails, OrderHistoryEntry } from '@bazaar/contract'
import { useState } from 'preact/hooks'
import { apiGet } from '../../shared/api.ts'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { Button, SummaryTable } from '../../shared/ui/components.tsx'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { formatCurrency, formatDateTime, formatInteger } from '../format.ts'
import { getProductTitle } from '../shop-state.ts'
import { Checkbox, Form } from '../ui/form.tsx'
import {
  getDisplayStatus,
  getOutstandingRefund,
  isPaidThroughStripe,
  orderStatusLabels,
  parsePackerName,
} from './order-helpers.ts'

/** An order that changed after the page was opened is labeled "just now" for this long. */
const recentChangeMs = 60_000
const pageOpenedAtMs = Date.now()

export function OrderStatusBadge({ order }: { order: OrderDetails }) {
  const { expiresAt, createdAt, updatedAt, payment } = order
  const status = getDisplayStatus(order)
  const timeLeftSuffix = status === 'unpaid' && expiresAt !== null ? `, ${formatTimeLeft(expiresAt)}` : ''
  const updatedAtMs = Date.parse(updatedAt ?? '')
  const isRecentlyChanged =
    updatedAt !== createdAt && updatedAtMs > pageOpenedAtMs && serverNow.value - updatedAtMs < recentChangeMs

  return (
    <>
      <span class={`pill ${status}`}>{orderStatusLabels[status] + timeLeftSuffix}</span>
      {payment?.isTest && <span class="pill test">{payment.isVoid ? t('Voided test') : t('Test')}</span>}
      {isRecentlyChanged && <small class="now">{t('just now')}</small>}
    </>
  )
}

function formatTimeLeft(deadline: string): string {
  const minutes = Math.max(0, Math.ceil((Date.parse(deadline) - serverNow.value) / 60_000))
  const hours = Math.round(minutes / 60)
  if (hours >= 48) return t('{days} days left', { days: Math.round(hours / 24) })
  return minutes < 120 ? t('{minutes} min left', { minutes }) : t('{count} hours left', { count: hours })
}

/** Lists everything that has happened to an order, with the time and the user. */
export function OrderTimeline({ order }: { order: OrderDetails }) {
  const fetchHistory = () => apiGet<{ data: OrderHistoryEntry[] }>(`/page/orders/${order.number}/history`)
  const { data: entries } = useAsyncData(fetchHistory, [order]) ?? { data: [] }
  return (
    <section class="cut">
      <h2>{t('History')}</h2>
      <SummaryTable
        class="why"
        rows={entries.map(entry => [
          <span class="quiet">{entry.at > 0 && formatDateTime(entry.at)}</span>,
          describeHistoryEntry(entry, order),
          <span class="quiet">{entry.by}</span>,
        ])}
      />
    </section>
  )
}

function describeHistoryEntry(entry: OrderHistoryEntry, order: OrderDetails): string {
  if (entry.change !== undefined) return describeChange(entry.change)
  if (entry.state === 'expired') return t('Not paid in time; for sale again')
  if (entry.hold === undefined) return order.type === 'sell' ? t('Given back') : t('Ordered and paid')

  // The deadline of an online order would mislead, because Stripe Checkout closes before the reservation expires.
  if (order.payment !== undefined) return t('Ordered in the store')
  return t('Ordered, to be paid within {time}', { time: formatDuration(entry.hold) })
}

type RecordedChange = NonNullable<OrderHistoryEntry['change']>

function describeChange({ state, hold, lines, data, packed, refunded, extras, restock }: RecordedChange): string {
  const restockNote = restock === false ? t('not for sale again') : t('for sale again')

  if (state === 'placed') return t('Paid')
  if (state === 'cancelled') return `${t('Cancelled')}; ${restockNote}`
  if (hold !== undefined) return t('Another {time} to pay', { time: formatDuration(hold) })
  if (packed !== undefined) return packed ? t('Packed') : t('To pack')
  if (refunded !== undefined) return t('{sum} given back in all', { sum: formatCurrency(refunded) })
  if (lines?.some(({ returned }) => returned !== undefined)) {
    return `${t('{units} came back in all', { units: formatLines(lines) })}, ${restockNote}`
  }
  if (lines !== undefined) return t('Changed to {units}', { units: formatLines(lines) })
  if (extras !== undefined) return t('Discounts or shipping changed')

  return describeDataChange(data)
}

function describeDataChange(data: RecordedChange['data']): string {
  if (data?.page) return t('Went to pay at Stripe')
  if (data?.withdrawn) return t('Withdrawn from the contract by the customer')
  if (data?.missing !== undefined) return data.missing ? t('A product is missing') : t('It is there again')
  if (data?.packer !== undefined) {
    return data.packer ? t('Packer: {name}', { name: parsePackerName(data) ?? '' }) : t('Left to other packers')
  }

  const notes = Object.entries(data ?? {}).map(([name, text]) => text ?? name)
  return notes.length === 0 ? t('Changed') : t('Noted: {notes}', { notes: notes.join(', ') })
}

const formatLines = (lines: readonly { name: string; quantity?: number; returned?: number }[]): string =>
  lines
    .map(({ name, quantity, returned }) => `${formatInteger(returned ?? quantity ?? 0)} ${getProductTitle(name)}`)
    .join(', ')

function formatDuration(seconds: number): string {
  if (seconds % 86_400 === 0) return t('{count} days', { count: seconds / 86_400 })
  return seconds % 60 === 0 ? t('{count} minutes', { count: seconds / 60 }) : t('{count} seconds', { count: seconds })
}

export const manualRefundHint = t('The shop does not move this money: do it where the customer paid.')

type ReturnFormProps = {
  order: OrderDetails
  isBusy: boolean
  onSave: (change: OrderChange) => Promise<unknown>
  onBack: () => void
}

export function ReturnForm({ order, isBusy, onSave, onBack }: ReturnFormProps) {
  const [returnQuantities, setReturnQuantities] = useState<ReadonlyMap<string, number>>(new Map())
  const [restock, setRestock] = useState(true)
  const getReturnQuantity = ({ name }: { name: string }) => returnQuantities.get(name) ?? 0
  const linesAfterReturn = order.lines.map(line => ({ ...line, returned: line.returned + getReturnQuantity(line) }))
  const refundDue = getOutstandingRefund({ ...order, lines: linesAfterReturn })

  // Send the total number of returned units rather than the increase, so a retry can't count a return twice.
  const lines = linesAfterReturn
    .filter(line => getReturnQuantity(line) > 0)
    .map(({ name, returned }) => ({ name, returned }))

  return (
    <Form class="cut" onSubmit={() => onSave({ lines, restock })}>
      <h2>{t('What came back?')}</h2>
      <SummaryTable
        rows={order.lines.map(({ name, quantity, returned }) => [
          getProductTitle(name),
          <>
            <input
              class="amount"
              type="number"
              aria-label={t('{product} that came back', { product: getProductTitle(name) })}
              min="0"
              max={quantity - returned}
              value={returnQuantities.get(name) ?? 0}
              onInput={event =>
                setReturnQuantities(new Map(returnQuantities).set(name, event.currentTarget.valueAsNumber || 0))
              }
            />
            {t('of {all}', { all: formatInteger(quantity - returned) })}
          </>,
        ])}
      />
      <Checkbox checked={restock} onChange={() => setRestock(!restock)} label={t('Put it back into stock')} />
      <p class="note" role="status">
        {t('Refund {sum}.', { sum: formatCurrency(refundDue) })} {!isPaidThroughStripe(order) && manualRefundHint}
      </p>
      <div class="row">
        <Button type="submit" class="main" disabled={isBusy || lines.length === 0} label={t('Take it back')} />
        <Button onClick={onBack} label={t('Keep it')} />
      </div>
    </Form>
  )
}
