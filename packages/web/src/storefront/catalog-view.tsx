import { useState } from 'preact/hooks'
import { dayMs, serverNow } from '../shared/clock.ts'
import { formatCountdown } from '../shared/format.ts'
import { dateLocale, t } from '../shared/i18n.ts'
import type { StorefrontProduct } from '../shared/store-types.ts'
import { Link, PlainButton } from '../shared/ui/components.tsx'
import { formatStorePrice, type ProductGroup, productGroups, storefrontInfo, storeState } from './catalog.ts'
import { cart, cartItemCount, cartSubtotal, getAvailableQuantity, updateCartQuantities } from './checkout/cart.ts'
import { CartQuantityStepper, ProductImage } from './components.tsx'

/** The remaining stock is shown only when it's below this number. */
const lowStockThreshold = 10

export function CatalogView() {
  const { name = '', text = '' } = storefrontInfo.value ?? {}
  const state = storeState.value
  const cartUnits = cartItemCount.value

  return (
    <>
      <div class="intro">
        <h1>{name}</h1>
        {state === 'soon' && <LaunchCountdown opensAt={new Date(storefrontInfo.value?.opens ?? '')} />}
        <p class="text">{text}</p>
        {state === 'closed' && <p class="tell">{t('The shop is closed right now.')}</p>}
        {state === 'down' && <p class="tell">{t('The shop cannot take money right now. Here you see when it can.')}</p>}
      </div>
      <ul class="goods">
        {productGroups.value.map(group => (
          <ProductCard key={group.title} {...group} />
        ))}
      </ul>
      <p class="small quiet">{getPriceNote()}</p>
      {state !== 'soon' && cartUnits > 0 && (
        <aside class="bar" aria-label={t('Your basket')}>
          <span>{t('{count} pieces', { count: cartUnits })}</span>
          <b class="large">{formatStorePrice(cartSubtotal.value)}</b>
          <Link class="link main" to="#basket" label={t('Check out')} />
        </aside>
      )}
    </>
  )
}

function getPriceNote(): string {
  const { stripeTax, hasVAT } = storefrontInfo.value ?? {}
  if (stripeTax === 'exclusive') return t('Tax and shipping are added at checkout.')
  if (stripeTax === 'inclusive') return t('Prices include tax. Shipping is added at checkout.')
  return hasVAT ? t('All prices with VAT, plus delivery.') : t('Plus delivery. A small business charges no VAT.')
}

function LaunchCountdown({ opensAt }: { opensAt: Date }) {
  const remainingMs = opensAt.getTime() - serverNow.value
  const time = opensAt.toLocaleTimeString(dateLocale, { timeStyle: 'short' })
  const date = opensAt.toLocaleDateString(dateLocale, { weekday: 'long', day: 'numeric', month: 'long' })
  const isToday = opensAt.toDateString() === new Date(serverNow.value).toDateString()

  return (
    <>
      <p class="clock" role="timer">
        {remainingMs > dayMs
          ? t('{count} days', { count: Math.floor(remainingMs / dayMs) })
          : formatCountdown(remainingMs)}
      </p>
      <p>
        {isToday ? t('Opens today at {time}.', { time }) : t('Opens on {date} at {time}.', { date, time })}{' '}
        {t('You need not load this page again.')}
      </p>
    </>
  )
}

function ProductCard({ title, variants }: ProductGroup) {
  const [selectedName, setSelectedName] = useState('')
  const products = variants.map(({ product }) => product)
  const selected = products.length === 1 ? products[0] : products.find(({ name }) => name === selectedName)
  const description = (selected ?? products[0])?.text

  const lowestPrice = Math.min(...products.map(({ price }) => price))
  const hasPriceRange = selected === undefined && products.some(({ price }) => price > lowestPrice)

  const isSoldOut = products.every(product => getAvailableQuantity(product) === 0)
  const canOrder = storeState.value === 'open' && !isSoldOut
  const isInCart = selected !== undefined && Boolean(cart.value.units[selected.name])

  const addToCart = (event: Event) => {
    event.preventDefault()
    if (selected !== undefined) updateCartQuantities({ [selected.name]: 1 })
  }

  return (
    <li class={isSoldOut ? 'out' : ''}>
      <ProductImage src={selected?.picture ?? products.find(({ picture }) => picture)?.picture} title={title} />
      <div class="line">
        <h2>{title}</h2>
        <span>
          {hasPriceRange
            ? t('from {price}', { price: formatStorePrice(lowestPrice) })
            : formatStorePrice(selected?.price ?? lowestPrice)}
        </span>
      </div>
      {description && <p class="text small quiet">{description}</p>}
      <form onSubmit={addToCart}>
        {products.length > 1 && (
          <fieldset class="sizes" aria-label={title}>
            {variants.map(({ size, product }) => (
              <label key={product.name}>
                <input
                  type="radio"
                  name="size"
                  required
                  disabled={getAvailableQuantity(product) === 0}
                  onChange={() => setSelectedName(product.name)}
                />
                <span>{size}</span>
              </label>
            ))}
          </fieldset>
        )}
        {canOrder && isInCart && <CartQuantityStepper product={selected} />}
        {canOrder && !isInCart && (
          <PlainButton type="submit" aria-label={t('Add {title}', { title })} label={t('Add')} />
        )}
        <StockHint products={selected === undefined ? products : [selected]} />
        {variants.map(({ size, product }) => (
          <SoldOutNotice key={size} size={size} product={product} />
        ))}
      </form>
    </li>
  )
}

function StockHint({ products }: { products: readonly StorefrontProduct[] }) {
  const count = products.reduce((sum, product) => sum + getAvailableQuantity(product), 0)
  if (count === 0) return null
  if (storeState.value === 'soon') return <small>{t('{count} pieces', { count })}</small>
  return count < lowStockThreshold ? <small class="safe">{t('{count} left', { count })}</small> : null
}

/** Says that a product or size is sold out, and mentions units in unpaid carts, which may become available again. */
function SoldOutNotice({ size, product }: { size: string; product: StorefrontProduct }) {
  const count = product.inBaskets
  if (getAvailableQuantity(product) > 0 || (size !== '' && count === 0)) return null

  return (
    <p class="small quiet">
      <b>{size === '' ? t('Sold out.') : t('{size} is sold out.', { size })}</b>{' '}
      {count > 0 && t('{count} are in baskets that are not paid yet. If they come back, you see it here.', { count })}
    </p>
  )
}
