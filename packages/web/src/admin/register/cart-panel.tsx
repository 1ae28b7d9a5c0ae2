import type { OrderDetails } from '@bazaar/contract'
import { sumLineItems } from '@bazaar/contract/money'
import { useState } from 'preact/hooks'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { Button, QuantityStepper, SummaryTable, TextField } from '../../shared/ui/components.tsx'
import { formatCountdown, formatCurrency, formatInteger, formatPlainAmount } from '../format.ts'
import { OrderLineItems } from '../orders/order-panel.tsx'
import { parsePriceInput } from '../products/inline-edit.tsx'
import { getProductTitle, products, userCan } from '../shop-state.ts'
import { ErrorAlert, Form, type GetFormField } from '../ui/form.tsx'
import * as counter from './cart.ts'

const {
  registerCart: basket,
  registerReservations: holds,
  registerReservationSeconds: holdSeconds,
  isRegisterBusy: isBusy,
  registerError: refusal,
} = counter

export const CartPanel = () => (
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
  const left = Date.parse(order.expiresAt ?? '') - serverNow.value
  const { number } = order
  const payWords = t('Pay {total}', { total: formatCurrency(order.total) })
  const isOver = order.state === 'expired' || left <= 0

  return (
    <section class="card" aria-label={t('Order {number}', { number })}>
      <small>
        {isOver
          ? t('Order {number} was not paid in time', { number })
          : t('Order {number} is held for you', { number })}
      </small>
      <p class="clock" role="timer">
        {formatCountdown(left)}
      </p>
      <OrderLineItems order={order} />
      {isOver && <p class="note">{t('Its units went back into stock.')}</p>}
      <div class="row">
        {isOver ? (
          <>
            <Button class="main" onClick={() => counter.renewReservation(order)} label={t('Hold again')} />
            <Button onClick={() => counter.dismissReservation(order)} label={t('Done')} />
          </>
        ) : (
          <>
            <Button
              class="main"
              disabled={isBusy.value}
              onClick={() => counter.payReservation(order)}
              label={payWords}
            />
            <Button disabled={isBusy.value} onClick={() => counter.cancelReservation(order)} label={t('Release')} />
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
  const total = sumLineItems(lines, ({ units }) => units)

  return (
    <section id="basket" class="plain">
      <h2>{t('Basket')}</h2>
      {lines.length === 0 && !refusal.value && (
        <p class="note">
          {t('Nothing yet. Add a product to begin.')}{' '}
          {!userCan('orders') && t('Without the shop’s token an order has one product.')}
        </p>
      )}
      {lines.length > 0 && (
        <SummaryTable
          rows={lines.map(({ name, units, left, price }) => [
            [
              getProductTitle(name),
              left < units && <small> {t('only {left} left', { left: formatInteger(left) })}</small>,
            ],
            <QuantityStepper
              class="step"
              productTitle={getProductTitle(name)}
              quantity={units}
              onChange={units => counter.setCartQuantity(name, units)}
            />,
            formatPlainAmount(price * units),
          ])}
          footerRows={[[t('Total'), '', formatCurrency(total)]]}
        />
      )}
      <ErrorAlert error={refusal.value} />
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
        ? t('Take {left} instead', { left: formatInteger(stock) })
        : t('Go on without {product}', { product: getProductTitle(name) })

    return (
      <Button
        class="main"
        onClick={counter.reduceCartToAvailable}
        label={short.length === 1 ? one : t('Take what is there')}
      />
    )
  }

  const keep = (field: GetFormField) =>
    counter.createPayLaterOrder(field('reference'), field('note'), Number(field('days')))
  if (!userCan('orders'))
    return <Button class="main" disabled={isBusy.value} onClick={counter.buyAsGuest} label={t('Buy')} />
  return (
    <>
      <Till total={total} />
      <Button
        disabled={isBusy.value}
        onClick={counter.reserveCart}
        label={t('Hold for {count} minutes', { count: holdSeconds / 60 })}
      />
      <details class="later">
        <summary>{t('Pay later')}</summary>
        <Form draftKey="telephone" shouldKeepValues={false} onSubmit={keep}>
          <TextField label={t('Name or number, which stays noted for good')} name="reference" maxLength={255} />
          <TextField label={t('Note to the packer')} name="note" maxLength={255} />
          <label>
            {t('Kept for')}
            <select name="days">
              {keptDays.map(days => (
                <option key={days} value={days} selected={days === 7}>
                  {t('{count} days', { count: days })}
                </option>
              ))}
            </select>
          </label>
          <Button type="submit" label={t('Keep the order')} />
        </Form>
      </details>
    </>
  )
}

/** Payment at the counter. Calculates the change from the amount that the customer hands over. */
function Till({ total }: { total: number }) {
  const [typed, setTyped] = useState('')
  const given = typed.trim() === '' ? total : parsePriceInput(typed)
  const change = typeof given === 'number' ? given - total : 0
  const isEnough = typeof given === 'number' && given >= total
  const words =
    change < 0
      ? t('{money} are missing', { money: formatCurrency(-change) })
      : t('Give back {change}.', { change: formatCurrency(change) })

  return (
    <>
      <TextField
        label={t('Money given')}
        inputMode="decimal"
        data-field="given"
        value={typed}
        onValueChange={setTyped}
      />
      {typed.trim() !== '' && (
        <p class="large" role="status">
          {typeof given === 'number' ? words : given}
        </p>
      )}
      <div class="row pay">
        <Button
          class="main"
          disabled={isBusy.value || !isEnough}
          onClick={() => counter.completeSale('cash', change)}
          label={t('Paid in cash')}
        />
        <Button
          class="main"
          disabled={isBusy.value}
          onClick={() => counter.completeSale('card')}
          label={t('Paid by card')}
        />
      </div>
    </>
  )
}
