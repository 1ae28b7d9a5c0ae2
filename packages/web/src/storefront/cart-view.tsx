import { t } from '../shared/i18n.ts'
import { Button, Link } from '../shared/ui/components.tsx'
import {
  beginCheckout,
  cartLines,
  cartTotal,
  checkoutError,
  checkoutStatus,
  getAvailableQuantity,
  selectedShippingMethod,
  selectShippingMethod,
  understockedLines,
  updateCartQuantities,
} from './cart.ts'
import { formatStorePrice, getDisplayName, productGroups, type StorefrontProduct, storeInfo } from './catalog.ts'
import { CartQuantityStepper, LineItemRow, SummaryRow } from './components.tsx'

export function CartView() {
  const lines = cartLines.value
  const short = understockedLines.value
  const { delivery = [], hasVAT = true, payMinutes = 15 } = storeInfo.value ?? {}
  if (lines.length === 0) return <h1>{t('Your basket is empty.')}</h1>

  const send = (event: Event) => {
    event.preventDefault()
    void beginCheckout()
  }

  const goOn = () =>
    updateCartQuantities(Object.fromEntries(short.map(({ piece, quantity }) => [piece.name, quantity])))
  const sum = formatStorePrice(cartTotal.value)
  const words = {
    none: t('Order and pay {sum}', { sum }),
    asking: t('One moment…'),
    waiting: t('It is your turn soon…'),
  }

  return (
    <form onSubmit={send}>
      <h1>{t('Your basket')}</h1>
      <div role="alert">
        {short.length > 0 && (
          <p class="tell">
            {short.map(({ piece, quantity: count }) => (
              <b key={piece.name}>
                {count > 0
                  ? t('Only {count} of “{title}” are left.', { count, title: getDisplayName(piece) })
                  : t('The last “{title}” has just been sold.', { title: getDisplayName(piece) })}{' '}
              </b>
            ))}
            {t('You have not paid anything.')}
          </p>
        )}
        {checkoutError.value && <p class="tell">{checkoutError.value}</p>}
      </div>
      <ul class="pieces">
        {lines.map(({ piece, quantity }) => (
          <LineItemRow
            key={piece.name}
            imageSrc={piece.picture}
            title={getDisplayName(piece)}
            sum={quantity > 0 ? formatStorePrice(quantity * piece.price) : t('Sold out')}
          >
            {quantity > 0 ? <CartQuantityStepper product={piece} /> : <Instead of={piece} />}
          </LineItemRow>
        ))}
      </ul>
      <fieldset class="ways" aria-label={t('Delivery')}>
        {delivery.map(each => (
          <label key={each.title}>
            <input
              type="radio"
              name="way"
              checked={each === selectedShippingMethod.value}
              onChange={() => selectShippingMethod(each)}
            />
            <span>
              {each.title}
              <small>{each.text}</small>
            </span>
            <span>{each.price > 0 ? formatStorePrice(each.price) : t('free')}</span>
          </label>
        ))}
      </fieldset>
      <SummaryRow label={hasVAT ? t('Total, with VAT') : t('Total')} amount={cartTotal.value} isTotal />
      <p class="small quiet">
        {t(
          'When you go on, these pieces are yours for {count} minutes. You pay at Stripe, with a card or what else it offers.',
          { count: payMinutes },
        )}
      </p>
      <div class="bar">
        <Link to="#all" label={t('Back')} />
        {short.length > 0 ? (
          // The `key` stops Preact from reusing this button as the submit button below, which would submit the form mid-click.
          <Button key="go on" class="main" onClick={goOn} label={t('Go on with the rest, {sum}', { sum })} />
        ) : (
          <Button
            key="order"
            class="main"
            type="submit"
            disabled={checkoutStatus.value !== 'none'}
            label={words[checkoutStatus.value]}
          />
        )}
      </div>
    </form>
  )
}

/** Offers another size of a product that is sold out. */
function Instead({ of: gone }: { of: StorefrontProduct }) {
  const { variants = [] } =
    productGroups.value.find(({ variants }) => variants.some(({ product }) => product.name === gone.name)) ?? {}
  const at = variants.findIndex(({ product }) => product.name === gone.name)

  // The next larger size, or else the next smaller one.
  const next = [...variants.slice(at + 1), ...variants.slice(0, at).reverse()].find(
    ({ product }) => getAvailableQuantity(product) > 0,
  )
  if (next === undefined) return null

  const { size, product } = next
  return (
    <Button
      onClick={() => updateCartQuantities({ [gone.name]: 0, [product.name]: 1 })}
      label={t('Take {size} instead', { size })}
    />
  )
}
