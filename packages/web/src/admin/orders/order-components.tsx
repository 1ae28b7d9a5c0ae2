import type { OrderChange, OrderDetails, OrderHistoryEntry } from '@bazaar/contract'
import { sumLineItems } from '@bazaar/contract/money'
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
  isOnlineStoreOrder,
  orderStatusLabels,
  parsePackerName,
} from './order-helpers.ts'

const newsMs = 60_000
const openedMs = Date.now()

export function OrderStatusBadge({ order }: { order: OrderDetails }) {
  const { expiresAt, createdAt, updatedAt } = order
  const state = getDisplayStatus(order)
  const left = state === 'unpaid' && expiresAt !== null ? `, ${timeUntil(expiresAt)}` : ''
  const updatedMs = Date.parse(updatedAt ?? '')
  const isNews = updatedAt !== createdAt && updatedMs > openedMs && serverNow.value - updatedMs < newsMs

  return (
    <>
      <span class={`pill ${state}`}>{orderStatusLabels[state] + left}</span>
      {isNews && <small class="now">{t('just now')}</small>}
    </>
  )
}

function timeUntil(end: string): string {
  const minutes = Math.max(0, Math.ceil((Date.parse(end) - serverNow.value) / 60_000))
  const hours = Math.round(minutes / 60)
  if (hours >= 48) return t('{days} days left', { days: Math.round(hours / 24) })
  return minutes < 120 ? t('{minutes} min left', { minutes }) : t('{count} hours left', { count: hours })
}

export function OrderTimeline({ order }: { order: OrderDetails }) {
  const read = () => apiGet<{ data: OrderHistoryEntry[] }>(`/page/orders/${order.number}/history`)
  const { data: moments } = useAsyncData(read, [order]) ?? { data: [] }
  return (
    <section class="cut">
      <h2>{t('History')}</h2>
      <SummaryTable
        class="why"
        rows={moments.map(moment => [
          <span class="quiet">{moment.at > 0 && formatDateTime(moment.at)}</span>,
          wordsFor(moment, order),
          <span class="quiet">{moment.by}</span>,
        ])}
      />
    </section>
  )
}

function wordsFor({ state, hold, change }: OrderHistoryEntry, { type, data: carried }: OrderDetails): string {
  const unitsOf = (lines: readonly { name: string; quantity?: number; returned?: number }[]) =>
    lines
      .map(({ name, quantity = 0, returned = quantity }) => `${formatInteger(returned)} ${getProductTitle(name)}`)
      .join(', ')
  if (change === undefined) {
    if (state === 'expired') return t('Not paid in time; for sale again')
    // The deadline would mislead for an online order, because its Stripe payment page closes before the reservation ends.
    if (hold !== undefined && carried?.page !== undefined) return t('Ordered in the store')
    if (hold !== undefined) return t('Ordered, to be paid within {time}', { time: span(hold) })
    return type === 'sell' ? t('Given back') : t('Ordered and paid')
  }

  const { lines, data, packed, refunded, extras } = change
  const where = change.restock === false ? t('not for sale again') : t('for sale again')
  if (change.state === 'placed') return t('Paid')
  if (change.state === 'cancelled') return `${t('Cancelled')}; ${where}`
  if (change.hold !== undefined) return t('Another {time} to pay', { time: span(change.hold) })
  if (packed !== undefined) return packed ? t('Packed') : t('To pack')
  if (refunded !== undefined) return t('{sum} given back in all', { sum: formatCurrency(refunded) })
  if (lines?.some(({ returned }) => returned !== undefined)) {
    return `${t('{units} came back in all', { units: unitsOf(lines) })}, ${where}`
  }
  if (lines !== undefined) return t('Changed to {units}', { units: unitsOf(lines) })
  if (extras !== undefined) return t('Discounts or shipping changed')
  if (data?.page) return t('Went to pay at Stripe')
  if (data?.withdrawn) return t('Withdrawn from the contract by the customer')
  if (data?.missing !== undefined) return data.missing ? t('A product is missing') : t('It is there again')
  if (data?.packer !== undefined) {
    return data.packer ? t('Packer: {name}', { name: parsePackerName(data) ?? '' }) : t('Left to other packers')
  }

  const notes = Object.entries(data ?? {}).map(([name, text]) => text ?? name)
  return notes.length === 0 ? t('Changed') : t('Noted: {notes}', { notes: notes.join(', ') })
}

function span(seconds: number): string {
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
  const [back, setBack] = useState<ReadonlyMap<string, number>>(new Map())
  const [restock, setRestock] = useState(true)
  const unitsOf = ({ name }: { name: string }) => back.get(name) ?? 0
  const price = sumLineItems(order.lines, unitsOf)

  // Sends the total of returned units, not the increase, so that a retry does not count a return twice.
  const lines = order.lines
    .filter(line => unitsOf(line) > 0)
    .map(line => ({ name: line.name, returned: line.returned + unitsOf(line) }))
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
              value={back.get(name) ?? 0}
              onInput={event => setBack(new Map(back).set(name, event.currentTarget.valueAsNumber || 0))}
            />
            {t('of {all}', { all: formatInteger(quantity - returned) })}
          </>,
        ])}
      />
      <Checkbox checked={restock} onChange={() => setRestock(!restock)} label={t('Put it back into stock')} />
      <p class="note" role="status">
        {t('Refund {sum}.', { sum: formatCurrency(getOutstandingRefund(order, price)) })}{' '}
        {!isOnlineStoreOrder(order) && manualRefundHint}
      </p>
      <div class="row">
        <Button type="submit" class="main" disabled={isBusy || lines.length === 0} label={t('Take it back')} />
        <Button onClick={onBack} label={t('Keep it')} />
      </div>
    </Form>
  )
}
