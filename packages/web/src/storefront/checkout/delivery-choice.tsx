import { language, t } from '../../shared/i18n.ts'
import { otherCountry } from '../state/store-info.ts'
import { cartMessage, checkoutStatus } from './begin-checkout.ts'
import { type StoredCart, updateCart } from './cart.ts'
import { orderableLines } from './cart-items.ts'
import {
  cartCountry,
  cartDelivery,
  deliveryOptions,
  isCountryUnserved,
  isUndeliverable,
  selectedDelivery,
  shippingCountries,
} from './cart-totals.ts'
import { formatCountry, formatShippingPrice, translateMethodTitle } from './components.tsx'

/** Asks for the country, and then offers the methods that serve it. */
export function DeliveryChoice() {
  const options = deliveryOptions.value
  const notice = describeRestriction()

  return (
    <>
      {shippingCountries.value.length > 0 && <CountrySelect />}
      {notice && (
        <p class={isCountryUnserved.value || isUndeliverable.value ? 'notice problem' : 'notice'} role="status">
          {notice}
        </p>
      )}
      {options.length > 0 && (
        <fieldset aria-label={t('Shipping method')} disabled={checkoutStatus.value !== 'none'}>
          {options.map(option => (
            <label key={option.index} class="method row">
              <input
                type="radio"
                name="method"
                checked={option === selectedDelivery.value}
                onChange={() => choose({ delivery: option.title, deliveryIndex: option.index })}
              />
              <span class="grow">
                {translateMethodTitle(option.title)}
                {option.text && <small>{option.text}</small>}
              </span>
              <span class="money">{formatShippingPrice(option.price)}</span>
            </label>
          ))}
        </fieldset>
      )}
    </>
  )
}

function choose(change: Partial<StoredCart>): void {
  updateCart({ country: cartCountry.value, ...change })
  cartMessage.value = ''
}

function CountrySelect() {
  const selected = cartCountry.value
  const codes = [...new Set([...shippingCountries.value, selected])].filter(code => code !== otherCountry)
  const collator = new Intl.Collator(language)
  const countries = codes.map(code => ({ code, name: formatCountry(code) }))

  return (
    <label class="field">
      {t('Ship to')}
      <select
        value={selected}
        autocomplete="country"
        disabled={checkoutStatus.value !== 'none'}
        onChange={event => choose({ country: event.currentTarget.value })}
      >
        {countries
          .sort((a, b) => collator.compare(a.name, b.name))
          .map(({ code, name }) => (
            <option key={code} value={code}>
              {name}
            </option>
          ))}
        <option value={otherCountry}>{t('Another country')}</option>
      </select>
    </label>
  )
}

function describeRestriction(): string {
  const lines = orderableLines.value
  if (lines.length === 0) return ''
  if (cartDelivery.value === 'none') return t('Nothing in your cart needs shipping.')
  if (isUndeliverable.value) return t('We can’t ship orders right now. Your cart is saved.')

  if (cartDelivery.value === 'pickup' && lines.some(({ delivery }) => delivery === 'ship')) {
    return t('Your cart has an item that is pickup only. To have the rest shipped, order it separately.')
  }
  if (!isCountryUnserved.value) return ''

  const country = cartCountry.value
  const problem =
    country === otherCountry
      ? t('We ship only to the countries in this list.')
      : t('We don’t ship to this country: {country}.', { country: formatCountry(country) })
  const fix = deliveryOptions.value.length > 0 ? t('Choose another country, or pick up your order.') : ''

  return `${problem} ${fix}`.trim()
}
