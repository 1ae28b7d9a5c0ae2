import type { OrderChange, OrderDetails, OrderMoment } from '@bazaar/contract'
import { sumOf } from '@bazaar/contract/money'
import { useState } from 'preact/hooks'
import { call } from '../api.ts'
import { now } from '../clock.ts'
import { titleOf } from '../live.ts'
import { say } from '../say.ts'
import { Choice, Form } from '../ui/form.tsx'
import { Button, Lines } from '../ui/parts.tsx'
import { useRead } from '../ui/requests.ts'
import { count, money, timeOf } from '../words.ts'
import { isOfStore, owedOf, packerIn, stateOf, stateWords } from './order.ts'

const newsMs = 60_000
const openedMs = Date.now()

export function StatePill({ order }: { order: OrderDetails }) {
  const { expiresAt, createdAt, updatedAt } = order
  const state = stateOf(order)
  const left = state === 'unpaid' && expiresAt !== null ? `, ${timeUntil(expiresAt)}` : ''
  const updatedMs = Date.parse(updatedAt ?? '')
  const isNews = updatedAt !== createdAt && updatedMs > openedMs && now.value - updatedMs < newsMs

  return (
    <>
      <span class={`pill ${state}`}>{stateWords[state] + left}</span>
      {isNews && <small class="now">{say('just now')}</small>}
    </>
  )
}

function timeUntil(end: string): string {
  const minutes = Math.max(0, Math.ceil((Date.parse(end) - now.value) / 60_000))
  const hours = Math.round(minutes / 60)
  if (hours >= 48) return say('{days} days left', { days: Math.round(hours / 24) })
  return minutes < 120 ? say('{minutes} min left', { minutes }) : say('{count} hours left', { count: hours })
}

export function History({ order }: { order: OrderDetails }) {
  const read = () => call<{ data: OrderMoment[] }>(`/page/orders/${order.number}/history`)
  const { data: moments } = useRead(read, [order]) ?? { data: [] }
  return (
    <section class="cut">
      <h2>{say('History')}</h2>
      <Lines
        class="why"
        rows={moments.map(moment => [
          <span class="quiet">{moment.at > 0 && timeOf(moment.at)}</span>,
          wordsFor(moment, order),
          <span class="quiet">{moment.by}</span>,
        ])}
      />
    </section>
  )
}

function wordsFor({ state, hold, change }: OrderMoment, { type, data: carried }: OrderDetails): string {
  const unitsOf = (lines: readonly { name: string; quantity?: number; returned?: number }[]) =>
    lines.map(({ name, quantity = 0, returned = quantity }) => `${count(returned)} ${titleOf(name)}`).join(', ')
  if (change === undefined) {
    if (state === 'expired') return say('Not paid in time; for sale again')
    // The deadline would mislead for an online order, because its Stripe payment page closes before the reservation ends.
    if (hold !== undefined && carried?.page !== undefined) return say('Ordered in the store')
    if (hold !== undefined) return say('Ordered, to be paid within {time}', { time: span(hold) })
    return type === 'sell' ? say('Given back') : say('Ordered and paid')
  }

  const { lines, data, packed, refunded, extras } = change
  const where = change.restock === false ? say('not for sale again') : say('for sale again')
  if (change.state === 'placed') return say('Paid')
  if (change.state === 'cancelled') return `${say('Cancelled')}; ${where}`
  if (change.hold !== undefined) return say('Another {time} to pay', { time: span(change.hold) })
  if (packed !== undefined) return packed ? say('Packed') : say('To pack')
  if (refunded !== undefined) return say('{sum} given back in all', { sum: money(refunded) })
  if (lines?.some(({ returned }) => returned !== undefined)) {
    return `${say('{units} came back in all', { units: unitsOf(lines) })}, ${where}`
  }
  if (lines !== undefined) return say('Changed to {units}', { units: unitsOf(lines) })
  if (extras !== undefined) return say('Discounts or shipping changed')
  if (data?.page) return say('Went to pay at Stripe')
  if (data?.withdrawn) return say('Withdrawn from the contract by the customer')
  if (data?.missing !== undefined) return data.missing ? say('A product is missing') : say('It is there again')
  if (data?.packer !== undefined) {
    return data.packer ? say('Packer: {name}', { name: packerIn(data) ?? '' }) : say('Left to other packers')
  }

  const notes = Object.entries(data ?? {}).map(([name, text]) => text ?? name)
  return notes.length === 0 ? say('Changed') : say('Noted: {notes}', { notes: notes.join(', ') })
}

function span(seconds: number): string {
  if (seconds % 86_400 === 0) return say('{count} days', { count: seconds / 86_400 })
  return seconds % 60 === 0
    ? say('{count} minutes', { count: seconds / 60 })
    : say('{count} seconds', { count: seconds })
}

export const moneyIsElsewhere = say('The shop does not move this money: do it where the customer paid.')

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
  const price = sumOf(order.lines, unitsOf)

  // Sends the total of returned units, not the increase, so that a retry does not count a return twice.
  const lines = order.lines
    .filter(line => unitsOf(line) > 0)
    .map(line => ({ name: line.name, returned: line.returned + unitsOf(line) }))
  return (
    <Form class="cut" onSend={() => onSave({ lines, restock })}>
      <h2>{say('What came back?')}</h2>
      <Lines
        rows={order.lines.map(({ name, quantity, returned }) => [
          titleOf(name),
          <>
            <input
              class="amount"
              type="number"
              aria-label={say('{product} that came back', { product: titleOf(name) })}
              min="0"
              max={quantity - returned}
              value={back.get(name) ?? 0}
              onInput={event => setBack(new Map(back).set(name, event.currentTarget.valueAsNumber || 0))}
            />
            {say('of {all}', { all: count(quantity - returned) })}
          </>,
        ])}
      />
      <Choice checked={restock} onChange={() => setRestock(!restock)} label={say('Put it back into stock')} />
      <p class="note" role="status">
        {say('Refund {sum}.', { sum: money(owedOf(order, price)) })} {!isOfStore(order) && moneyIsElsewhere}
      </p>
      <div class="row">
        <Button type="submit" class="main" disabled={isBusy || lines.length === 0} label={say('Take it back')} />
        <Button onClick={onBack} label={say('Keep it')} />
      </div>
    </Form>
  )
}
