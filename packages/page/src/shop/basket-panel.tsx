import type { OrderDetails } from '@bazaar/contract'
import { sumOf } from '@bazaar/contract/money'
import { useState } from 'preact/hooks'
import { now } from '../clock.ts'
import { may, products, titleOf } from '../live.ts'
import { Ordered } from '../orders/order-panel.tsx'
import { typedPrice } from '../products/edits.tsx'
import { say } from '../say.ts'
import { type Fields, Form, RefusalNote } from '../ui/form.tsx'
import { Button, Lines, Stepper, TextField } from '../ui/parts.tsx'
import { count, money, plain, timeLeft } from '../words.ts'
import * as counter from './basket.ts'

const { basket, holds, holdSeconds, isBusy, refusal } = counter

export const BasketPanel = () => (
  <>
    <div class="holds">
      {holds.value.map(order => (
        <Hold key={order.number} order={order} />
      ))}
    </div>
    <Basket />
  </>
)

function Hold({ order }: { order: OrderDetails }) {
  const left = Date.parse(order.expiresAt ?? '') - now.value
  const { number } = order
  const payWords = say('Pay {total}', { total: money(order.total) })
  const isOver = order.state === 'expired' || left <= 0

  return (
    <section class="card" aria-label={say('Order {number}', { number })}>
      <small>
        {isOver
          ? say('Order {number} was not paid in time', { number })
          : say('Order {number} is held for you', { number })}
      </small>
      <p class="clock" role="timer">
        {timeLeft(left)}
      </p>
      <Ordered order={order} />
      {isOver && <p class="note">{say('Its units went back into stock.')}</p>}
      <div class="row">
        {isOver ? (
          <>
            <Button class="main" onClick={() => counter.holdAgain(order)} label={say('Hold again')} />
            <Button onClick={() => counter.forget(order)} label={say('Done')} />
          </>
        ) : (
          <>
            <Button class="main" disabled={isBusy.value} onClick={() => counter.pay(order)} label={payWords} />
            <Button disabled={isBusy.value} onClick={() => counter.release(order)} label={say('Release')} />
          </>
        )}
      </div>
    </section>
  )
}

function Basket() {
  const lines = Array.from(basket.value, ([name, units]) => {
    const { price = 0, quantity: left = 0 } = products.value.get(name) ?? {}
    return { name, units, left, price }
  })
  const total = sumOf(lines, ({ units }) => units)

  return (
    <section id="basket" class="plain">
      <h2>{say('Basket')}</h2>
      {lines.length === 0 && !refusal.value && (
        <p class="note">
          {say('Nothing yet. Add a product to begin.')}{' '}
          {!may('orders') && say('Without the shop’s token an order has one product.')}
        </p>
      )}
      {lines.length > 0 && (
        <Lines
          rows={lines.map(({ name, units, left, price }) => [
            [titleOf(name), left < units && <small> {say('only {left} left', { left: count(left) })}</small>],
            <Stepper class="step" product={titleOf(name)} units={units} onSet={units => counter.put(name, units)} />,
            plain(price * units),
          ])}
          foot={[[say('Total'), '', money(total)]]}
        />
      )}
      <RefusalNote refusal={refusal.value} />
      {lines.length > 0 && <Next total={total} />}
    </section>
  )
}

/** The choices for how long the shop keeps an unpaid order, in days */
const keptDays = [1, 7, 14, 30]

/** The basket's action buttons. If there is too little stock, they offer to order only the remaining units. */
function Next({ total }: { total: number }) {
  const short = refusal.value?.details.short ?? []
  const [first] = short
  if (first !== undefined) {
    const { name, stock } = first
    const one =
      stock > 0
        ? say('Take {left} instead', { left: count(stock) })
        : say('Go on without {product}', { product: titleOf(name) })

    return (
      <Button
        class="main"
        onClick={counter.takeWhatIsThere}
        label={short.length === 1 ? one : say('Take what is there')}
      />
    )
  }

  const keep = (field: Fields) => counter.keepFor(field('reference'), field('note'), Number(field('days')))
  if (!may('orders')) return <Button class="main" disabled={isBusy.value} onClick={counter.buy} label={say('Buy')} />
  return (
    <>
      <Till total={total} />
      <Button
        disabled={isBusy.value}
        onClick={counter.hold}
        label={say('Hold for {count} minutes', { count: holdSeconds / 60 })}
      />
      <details class="later">
        <summary>{say('Pay later')}</summary>
        <Form about="telephone" isKept={false} onSend={keep}>
          <TextField label={say('Name or number, which stays noted for good')} name="reference" maxLength={255} />
          <TextField label={say('Note to the packer')} name="note" maxLength={255} />
          <label>
            {say('Kept for')}
            <select name="days">
              {keptDays.map(days => (
                <option key={days} value={days} selected={days === 7}>
                  {say('{count} days', { count: days })}
                </option>
              ))}
            </select>
          </label>
          <Button type="submit" label={say('Keep the order')} />
        </Form>
      </details>
    </>
  )
}

/** Payment at the counter. Calculates the change from the amount that the customer hands over. */
function Till({ total }: { total: number }) {
  const [typed, setTyped] = useState('')
  const given = typed.trim() === '' ? total : typedPrice(typed)
  const change = typeof given === 'number' ? given - total : 0
  const isEnough = typeof given === 'number' && given >= total
  const words =
    change < 0
      ? say('{money} are missing', { money: money(-change) })
      : say('Give back {change}.', { change: money(change) })

  return (
    <>
      <TextField label={say('Money given')} inputMode="decimal" data-field="given" value={typed} onText={setTyped} />
      {typed.trim() !== '' && (
        <p class="large" role="status">
          {typeof given === 'number' ? words : given}
        </p>
      )}
      <div class="row pay">
        <Button
          class="main"
          disabled={isBusy.value || !isEnough}
          onClick={() => counter.sell('cash', change)}
          label={say('Paid in cash')}
        />
        <Button class="main" disabled={isBusy.value} onClick={() => counter.sell('card')} label={say('Paid by card')} />
      </div>
    </>
  )
}
