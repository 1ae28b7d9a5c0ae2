import { t } from '../../shared/i18n.ts'
import type { StorefrontProduct } from '../../shared/store-types.ts'
import { Link, PlainButton } from '../../shared/ui/components.tsx'
import { formatStorePrice, getDisplayName, productGroups, storefrontInfo } from '../catalog.ts'
import { CartQuantityStepper, LineItemRow, SummaryRow } from '../components.tsx'
import {
  beginCheckout,
  cartLines,
  cartTotal,
  checkoutError,
  checkoutStatus,
  getAvailableQuantity,
  getQuantityLimit,
  getShippingPrice,
  reducedLines,
  selectedShippingMethod,
  selectShippingMethod,
  updateCartQuantities,
} from './cart.ts'

export function CartView() {
  const lines = cartLines.value
  const shortages = reducedLines.value
  const { delivery: shippingMethods = [], stripeTax, promotionCodes, payMinutes = 15 } = storefrontInfo.value ?? {}
  if (lines.length === 0) return <h1>{t('Your basket is empty.')}</h1>

  const submit = (event: Event) => {
    event.preventDefault()
    void beginCheckout()
  }

  const reduceToAvailable = () =>
    updateCartQuantities(Object.fromEntries(shortages.map(({ product, quantity }) => [product.name, quantity])))

  const total = formatStorePrice(cartTotal.value)
  const submitLabels = {
    none:
      stripeTax === 'exclusive'
        ? t('Order and pay {sum} plus tax', { sum: total })
        : t('Order and pay {sum}', { sum: total }),
    asking: t('One moment…'),
    waiting: t('It is your turn soon…'),
  }

  return (
    <form onSubmit={submit}>
      <h1>{t('Your basket')}</h1>
      <div role="alert">
        {shortages.length > 0 && (
          <p class="tell">
            {shortages.map(({ product, quantity }) => (
              <b key={product.name}>{describeShortage(product, quantity)} </b>
            ))}
            {t('You have not paid anything.')}
          </p>
        )}
        {shortages.length === 0 && checkoutError.value && <p class="tell">{checkoutError.value}</p>}
      </div>
      <ul class="pieces">
        {lines.map(({ product, quantity }) => (
          <LineItemRow
            key={product.name}
            imageSrc={product.picture}
            title={getDisplayName(product)}
            amount={quantity > 0 ? formatStorePrice(quantity * product.price) : t('Sold out')}
          >
            {quantity > 0 ? <CartQuantityStepper product={product} /> : <AlternativeSizeButton soldOut={product} />}
          </LineItemRow>
        ))}
      </ul>
      <fieldset class="ways" aria-label={t('Delivery')}>
        {shippingMethods.map(method => (
          <label key={method.title}>
            <input
              type="radio"
              name="way"
              checked={method === selectedShippingMethod.value}
              onChange={() => selectShippingMethod(method)}
            />
            <span>
              {method.title}
              <small>{method.text}</small>
            </span>
            <span>{getShippingPrice(method) > 0 ? formatStorePrice(getShippingPrice(method)) : t('free')}</span>
          </label>
        ))}
      </fieldset>
      <SummaryRow label={getTotalLabel()} amount={cartTotal.value} isTotal />
      {stripeTax === 'exclusive' && <p class="small">{t('Tax is added at checkout.')}</p>}
      {promotionCodes && <p class="small">{t('You can enter a discount code at checkout.')}</p>}
      <p class="small quiet">
        {t(
          'When you go on, these pieces are yours for {count} minutes. You pay at Stripe, with a card or what else it offers.',
          { count: payMinutes },
        )}
      </p>
      <div class="bar">
        <Link to="#all" label={t('Back')} />
        {shortages.length > 0 ? (
          // Without distinct keys, Preact would turn this into the submit button mid-click and submit the form.
          <PlainButton
            key="go on"
            class="main"
            onClick={reduceToAvailable}
            label={t('Go on with the rest, {sum}', { sum: total })}
          />
        ) : (
          <PlainButton
            key="order"
            class="main"
            type="submit"
            disabled={checkoutStatus.value !== 'none'}
            label={submitLabels[checkoutStatus.value]}
          />
        )}
      </div>
    </form>
  )
}

function getTotalLabel(): string {
  const { stripeTax, hasVAT } = storefrontInfo.value ?? {}
  if (stripeTax) return stripeTax === 'inclusive' ? t('Total, including tax') : t('Total before tax')
  return hasVAT ? t('Total, with VAT') : t('Total')
}

/** Explains why the customer can have only `count` units. */
function describeShortage(product: StorefrontProduct, count: number): string {
  const title = getDisplayName(product)
  if (count === 0) return t('The last “{title}” has just been sold.', { title })
  if (count === getQuantityLimit(product))
    return t('You can buy at most {limit} of “{title}” at a time.', { limit: count, title })
  return t('Only {count} of “{title}” are left.', { count, title })
}

/** Offers another size of a product that is sold out. */
function AlternativeSizeButton({ soldOut }: { soldOut: StorefrontProduct }) {
  const isSoldOutVariant = ({ product }: { product: StorefrontProduct }) => product.name === soldOut.name
  const variants = productGroups.value.find(group => group.variants.some(isSoldOutVariant))?.variants ?? []
  const index = variants.findIndex(isSoldOutVariant)

  // Prefer the next larger size, and fall back to the next smaller one.
  const candidates = [...variants.slice(index + 1), ...variants.slice(0, index).reverse()]
  const alternative = candidates.find(({ product }) => getAvailableQuantity(product) > 0)
  if (alternative === undefined) return null

  const { size, product } = alternative
  return (
    <PlainButton
      onClick={() => updateCartQuantities({ [soldOut.name]: 0, [product.name]: 1 })}
      label={t('Take {size} instead', { size })}
    />
  )
}
