import type { OrderDetails } from '@bazaar/contract'
import { sumLineItems } from '@bazaar/contract/money'
import { useState } from 'preact/hooks'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { Button, QuantityStepper, SummaryTable, TextField } from '../../shared/ui/components.tsx'
import { formatCountdown, formatCurrency, formatInteger, formatPlainAmount } from '../format.ts'
import { OrderLineItems } from '../orders/order-panel.tsx'
import { parsePriceInput } from '../products/number-input.ts'
import { getProductTitle, products, userCan } from '../shop-state.ts'
import { ErrorAlert, Form, type GetFormField } from '../ui/form.tsx'
import {
  buyAsGuest,
  cancelReservation,
  completeSale,
  createPayLaterOrder,
  dismissReservation,
  isRegisterBusy,
  payReservation,
  reduceCartToAvailable,
  registerCart,
  registerError,
  registerReservationSeconds,
  registerReservations,
  renewReservation,
  reserveCart,
  setCartQuantity,
} from './cart.ts'

export const CartPanel = () => (
  <>
    <div class="holds">
      {registerReservations.value.map(order => (
        <ReservationCard key={order.number} order={order} />
      ))}
    </div>
    <Cart />
  </>
)

function ReservationCard({ order }: { order: OrderDetails }) {
  const remainingMs = Date.parse(order.expiresAt ?? '') - serverNow.value
  const { number } = order
  const payLabel = t('Pay {total}', { total: formatCurrency(order.total) })
  const isExpired = order.state === 'expired' || remainingMs <= 0

  return (
    <section class="card" aria-label={t('Order {number}', { number })}>
      <small>
        {isExpired
          ? t('Order {number} was not paid in time', { number })
          : t('Order {number} is held for you', { number })}
      </small>
      <p class="clock" role="timer">
        {formatCountdown(remainingMs)}
      </p>
      <OrderLineItems order={order} />
      {isExpired && <p class="note">{t('Its units went back into stock.')}</p>}
      <div class="row">
        {isExpired ? (
          <>
            <Button class="main" onClick={() => renewReservation(order)} label={t('Hold again')} />
            <Button onClick={() => dismissReservation(order)} label={t('Done')} />
          </>
        ) : (
          <>
            <Button
              class="main"
              disabled={isRegisterBusy.value}
              onClick={() => payReservation(order)}
              label={payLabel}
            />
            <Button disabled={isRegisterBusy.value} onClick={() => cancelReservation(order)} label={t('Release')} />
          </>
        )}
      </div>
    </section>
  )
}

function Cart() {
  const lines = Array.from(registerCart.value, ([name, units]) => {
    const { price = 0, quantity: available = 0 } = products.value.get(name) ?? {}
    return { name, units, available, price }
  })
  const total = sumLineItems(lines, ({ units }) => units)

  return (
    <section id="basket" class="plain">
      <h2>{t('Basket')}</h2>
      {lines.length === 0 && !registerError.value && (
        <p class="note">
          {t('Nothing yet. Add a product to begin.')}{' '}
          {!userCan('orders') && t('Without the shop’s token an order has one product.')}
        </p>
      )}
      {lines.length > 0 && (
        <SummaryTable
          rows={lines.map(({ name, units, available, price }) => [
            [
              getProductTitle(name),
              available < units && <small> {t('only {left} left', { left: formatInteger(available) })}</small>,
            ],
            <QuantityStepper
              class="step"
              productTitle={getProductTitle(name)}
              quantity={units}
              onChange={units => setCartQuantity(name, units)}
            />,
            formatPlainAmount(price * units),
          ])}
          footerRows={[[t('Total'), '', formatCurrency(total)]]}
        />
      )}
      <ErrorAlert error={registerError.value} />
      {lines.length > 0 && <CartActions total={total} />}
    </section>
  )
}

/** The choices for how long an unpaid order stays reserved. */
const payLaterDayOptions = [1, 7, 14, 30]
const defaultPayLaterDays = 7

/** The cart's buttons. If there isn't enough stock, they offer to order only the available units. */
function CartActions({ total }: { total: number }) {
  const shortages = registerError.value?.details.short ?? []
  const [firstShortage] = shortages
  if (firstShortage !== undefined) {
    const { name, stock } = firstShortage
    const singleShortageLabel =
      stock > 0
        ? t('Take {left} instead', { left: formatInteger(stock) })
        : t('Go on without {product}', { product: getProductTitle(name) })

    return (
      <Button
        class="main"
        onClick={reduceCartToAvailable}
        label={shortages.length === 1 ? singleShortageLabel : t('Take what is there')}
      />
    )
  }

  if (!userCan('orders')) {
    return <Button class="main" disabled={isRegisterBusy.value} onClick={buyAsGuest} label={t('Buy')} />
  }

  return (
    <>
      <PaymentControls total={total} />
      <Button
        disabled={isRegisterBusy.value}
        onClick={reserveCart}
        label={t('Hold for {count} minutes', { count: registerReservationSeconds / 60 })}
      />
      <PayLaterForm />
    </>
  )
}

function PayLaterForm() {
  const submit = (getField: GetFormField) =>
    createPayLaterOrder(getField('reference'), getField('note'), Number(getField('days')))

  return (
    <details class="later">
      <summary>{t('Pay later')}</summary>
      <Form draftKey="telephone" shouldKeepValues={false} onSubmit={submit}>
        <TextField label={t('Name or number, which stays noted for good')} name="reference" maxLength={255} />
        <TextField label={t('Note to the packer')} name="note" maxLength={255} />
        <label>
          {t('Kept for')}
          <select name="days">
            {payLaterDayOptions.map(days => (
              <option key={days} value={days} selected={days === defaultPayLaterDays}>
                {t('{count} days', { count: days })}
              </option>
            ))}
          </select>
        </label>
        <Button type="submit" label={t('Keep the order')} />
      </Form>
    </details>
  )
}

/** Takes an in-person payment, and calculates the change from the amount that the customer hands over. */
function PaymentControls({ total }: { total: number }) {
  const [input, setInput] = useState('')
  const tendered = input.trim() === '' ? total : parsePriceInput(input)
  const change = typeof tendered === 'number' ? tendered - total : 0
  const isEnough = typeof tendered === 'number' && tendered >= total
  const changeMessage =
    change < 0
      ? t('{money} are missing', { money: formatCurrency(-change) })
      : t('Give back {change}.', { change: formatCurrency(change) })

  return (
    <>
      <TextField
        label={t('Money given')}
        inputMode="decimal"
        data-field="given"
        value={input}
        onValueChange={setInput}
      />
      {input.trim() !== '' && (
        <p class="large" role="status">
          {typeof tendered === 'number' ? changeMessage : tendered}
        </p>
      )}
      <div class="row pay">
        <Button
          class="main"
          disabled={isRegisterBusy.value || !isEnough}
          onClick={() => completeSale('cash', change)}
          label={t('Paid in cash')}
        />
        <Button
          class="main"
          disabled={isRegisterBusy.value}
          onClick={() => completeSale('card')}
          label={t('Paid by card')}
        />
      </div>
    </>
  )
}
