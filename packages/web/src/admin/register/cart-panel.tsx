import { sumLineItems } from '@bazaar/contract/api/money'
import { useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { QuantityStepper } from '../../shared/ui/components.tsx'
import { formatCurrency, formatInteger, formatPlainAmount } from '../state/format.ts'
import { getProductTitle, products, userCan } from '../state/shop-state.ts'
import { Button } from '../ui/button.tsx'
import { MoneyInput } from '../ui/fields.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { SumRow } from '../ui/layout.tsx'
import { parsePriceInput } from '../ui/number-input.ts'
import {
  buyAsGuest,
  completeSale,
  isRegisterBusy,
  reduceCartToAvailable,
  registerCart,
  registerError,
  registerMessage,
  registerReservationSeconds,
  reserveCart,
  setCartQuantity,
} from './cart.ts'
import { PayLaterDialog } from './pay-later-dialog.tsx'

type CartLine = { name: string; units: number; available: number; price: number; perCustomer: number | undefined }

export function CartPanel() {
  const lines = Array.from(registerCart.value, ([name, units]): CartLine => {
    const { price = 0, quantity: available = 0, perCustomer } = products.value.get(name) ?? {}
    return { name, units, available, price, perCustomer }
  })
  const total = sumLineItems(lines, ({ units }) => units)
  const count = lines.reduce((sum, { units }) => sum + units, 0)
  const message = registerMessage.value
  const isIdle = lines.length === 0 && message === null && registerError.value === null

  return (
    <section class={`card padded stack till ${isIdle ? 'idle' : ''}`} aria-label={t('Current sale')}>
      <h2>{t('Current sale')}</h2>
      <div class="outcome" role="status">
        {message && (
          <p class={message.isProblem ? 'alert' : 'alert sold'}>
            <b>{message.title}</b> {message.detail}
          </p>
        )}
      </div>
      {message?.onUndo && <Button variant="link" class="undo" onClick={message.onUndo} label={t('Undo sale')} />}
      {isIdle && (
        <p class="quiet">
          {t('Choose or scan a product to start.')} {!userCan('orders') && t('Guests can buy one product at a time.')}
        </p>
      )}
      {lines.length > 0 && (
        <>
          <ul class="items">
            {lines.map(line => (
              <CartRow key={line.name} line={line} />
            ))}
          </ul>
          <div class="sums">
            <SumRow class="total" label={t('Total, {count} items', { count })} amount={formatCurrency(total)} />
          </div>
        </>
      )}
      <ErrorAlert error={registerError.value} />
      {lines.length > 0 && <CartActions total={total} obstacle={describeObstacle(lines)} />}
    </section>
  )
}

function CartRow({ line: { name, units, available, price, perCustomer } }: { line: CartLine }) {
  const title = getProductTitle(name)

  return (
    <li class="row">
      <span class="grow">
        {title}
        <small>{formatCurrency(price)}</small>
        {available < units && <small class="due">{t('Only {units} left', { units: formatInteger(available) })}</small>}
        {perCustomer !== undefined && (
          <small class={units > perCustomer ? 'due' : undefined}>
            {t('Limit {units} per customer', { units: formatInteger(perCustomer) })}
          </small>
        )}
      </span>
      <QuantityStepper
        class="stepper"
        productTitle={title}
        quantity={units}
        onChange={quantity => setCartQuantity(name, quantity)}
      />
    </li>
  )
}

/** Says why the shop would reject the sale, so that nobody takes money for it. Null if it wouldn't. */
function describeObstacle(lines: readonly CartLine[]): string | null {
  for (const { name, units, available, perCustomer = available } of lines) {
    const maxUnits = Math.min(available, perCustomer)
    if (units <= maxUnits) continue

    const values = { product: getProductTitle(name), units: formatInteger(maxUnits) }
    return maxUnits === 0
      ? t('To take payment, remove {product}.', values)
      : t('To take payment, reduce {product} to {units}.', values)
  }
  return null
}

type PaymentProps = { total: number; obstacle: string | null }

/** The cart's buttons. If there isn't enough stock, they offer to order only the available units. */
function CartActions(payment: PaymentProps) {
  const [isPayingLater, setPayingLater] = useState(false)
  const shortages = registerError.value?.details.short ?? []
  const isBusy = isRegisterBusy.value

  if (shortages.length > 0) {
    return <Button variant="primary" onClick={reduceCartToAvailable} label={describeReduction(shortages)} />
  }
  if (!userCan('orders')) return <Button variant="primary" disabled={isBusy} onClick={buyAsGuest} label={t('Buy')} />

  return (
    <>
      <PaymentControls {...payment} />
      <div class="row wrap between">
        <Button
          variant="link"
          disabled={isBusy}
          onClick={reserveCart}
          label={t('Reserve for {count} minutes', { count: registerReservationSeconds / 60 })}
        />
        <Button variant="link" disabled={isBusy} onClick={() => setPayingLater(true)} label={t('Pay later')} />
      </div>
      {isPayingLater && <PayLaterDialog onClose={() => setPayingLater(false)} />}
    </>
  )
}

function describeReduction([shortage, ...others]: readonly { name: string; stock: number }[]): string {
  if (shortage === undefined || others.length > 0) return t('Keep what’s in stock')
  if (shortage.stock > 0) return t('Reduce to {units}', { units: formatInteger(shortage.stock) })
  return t('Remove {product}', { product: getProductTitle(shortage.name) })
}

/** Takes an in-person payment, and calculates the change from the amount that the customer hands over. */
function PaymentControls({ total, obstacle }: PaymentProps) {
  const [input, setInput] = useState('')
  const hasInput = input.trim() !== ''
  const tendered = hasInput ? parsePriceInput(input) : total
  const change = typeof tendered === 'number' ? tendered - total : 0
  const isEnough = typeof tendered === 'number' && change >= 0
  const isBlocked = isRegisterBusy.value || obstacle !== null

  const changeMessage = isEnough
    ? t('Change due: {amount}', { amount: formatCurrency(change) })
    : t('{amount} short', { amount: formatCurrency(-change) })

  return (
    <>
      {/* biome-ignore lint/a11y/noLabelWithoutControl: `MoneyInput` renders the control. */}
      <label class="row tendered">
        <span class="grow quiet">{t('Cash received')}</span>
        <MoneyInput data-field="given" placeholder={formatPlainAmount(total)} value={input} onValueChange={setInput} />
      </label>
      {hasInput && (
        <p class={isEnough ? 'change' : 'due'} role="status">
          {typeof tendered === 'number' ? changeMessage : tendered}
        </p>
      )}
      <div class="pair">
        <Button
          variant="primary"
          disabled={isBlocked || !isEnough}
          onClick={() => completeSale('cash', change)}
          label={t('Cash')}
        />
        <Button variant="primary" disabled={isBlocked} onClick={() => completeSale('card')} label={t('Card')} />
      </div>
      <small class={obstacle === null ? undefined : 'due'} aria-live="polite">
        {obstacle ?? t('Charge cards on your own terminal first.')}
      </small>
    </>
  )
}
