import { useState } from 'preact/hooks'
import { dayMs, serverNow } from '../shared/clock.ts'
import { formatCountdown } from '../shared/format.ts'
import { dateLocale, t } from '../shared/i18n.ts'
import { Button, Link } from '../shared/ui/components.tsx'
import { cart, cartLines, cartSubtotal, getAvailableQuantity, updateCartQuantities } from './cart.ts'
import {
  formatStorePrice,
  type ProductGroup,
  productGroups,
  type StorefrontProduct,
  storeInfo,
  storeState,
} from './catalog.ts'
import { CartQuantityStepper, ProductImage } from './components.tsx'

/** With this many units or more, the page does not say how many are left. */
const manyUnits = 10

export function CatalogView() {
  const { name = '', text = '', hasVAT = true } = storeInfo.value ?? {}
  const state = storeState.value
  const count = cartLines.value.reduce((sum, { quantity }) => sum + quantity, 0)
  return (
    <>
      <div class="intro">
        <h1>{name}</h1>
        {state === 'soon' && <Opening at={new Date(storeInfo.value?.opens ?? '')} />}
        <p class="text">{text}</p>
        {state === 'closed' && <p class="tell">{t('The shop is closed right now.')}</p>}
        {state === 'down' && <p class="tell">{t('The shop cannot take money right now. Here you see when it can.')}</p>}
      </div>
      <ul class="goods">
        {productGroups.value.map(card => (
          <Item key={card.title} {...card} />
        ))}
      </ul>
      <p class="small quiet">
        {hasVAT ? t('All prices with VAT, plus delivery.') : t('Plus delivery. A small business charges no VAT.')}
      </p>
      {state !== 'soon' && count > 0 && (
        <aside class="bar" aria-label={t('Your basket')}>
          <span>{t('{count} pieces', { count })}</span>
          <b class="large">{formatStorePrice(cartSubtotal.value)}</b>
          <Link class="link main" to="#basket" label={t('Check out')} />
        </aside>
      )}
    </>
  )
}

function Opening({ at }: { at: Date }) {
  const left = at.getTime() - serverNow.value
  const time = at.toLocaleTimeString(dateLocale, { timeStyle: 'short' })
  const date = at.toLocaleDateString(dateLocale, { weekday: 'long', day: 'numeric', month: 'long' })
  const isToday = at.toDateString() === new Date(serverNow.value).toDateString()

  return (
    <>
      <p class="clock" role="timer">
        {left > dayMs ? t('{count} days', { count: Math.floor(left / dayMs) }) : formatCountdown(left)}
      </p>
      <p>
        {isToday ? t('Opens today at {time}.', { time }) : t('Opens on {date} at {time}.', { date, time })}{' '}
        {t('You need not load this page again.')}
      </p>
    </>
  )
}

function Item({ title, variants }: ProductGroup) {
  const [chosen, choose] = useState('')
  const all = variants.map(({ product }) => product)
  const piece = all.find(({ name }) => all.length === 1 || name === chosen)
  const lowest = Math.min(...all.map(({ price }) => price))
  const isRange = piece === undefined && all.some(({ price }) => price > lowest)
  const isOut = all.every(each => getAvailableQuantity(each) === 0)
  const text = (piece ?? all[0])?.text

  const add = (event: Event) => {
    event.preventDefault()
    if (piece !== undefined) updateCartQuantities({ [piece.name]: 1 })
  }

  return (
    <li class={isOut ? 'out' : ''}>
      <ProductImage src={piece?.picture ?? all.find(({ picture }) => picture)?.picture} title={title} />
      <div class="line">
        <h2>{title}</h2>
        <span>
          {isRange ? t('from {price}', { price: formatStorePrice(lowest) }) : formatStorePrice(piece?.price ?? lowest)}
        </span>
      </div>
      {text && <p class="text small quiet">{text}</p>}
      <form onSubmit={add}>
        {all.length > 1 && (
          <fieldset class="sizes" aria-label={title}>
            {variants.map(({ size, product }) => (
              <label key={product.name}>
                <input
                  type="radio"
                  name="size"
                  required
                  disabled={getAvailableQuantity(product) === 0}
                  onChange={() => choose(product.name)}
                />
                <span>{size}</span>
              </label>
            ))}
          </fieldset>
        )}
        {storeState.value !== 'open' || isOut ? null : piece !== undefined && cart.value.units[piece.name] ? (
          <CartQuantityStepper product={piece} />
        ) : (
          <Button type="submit" aria-label={t('Add {title}', { title })} label={t('Add')} />
        )}
        <Left pieces={piece === undefined ? all : [piece]} />
        {variants.map(({ size, product }) => (
          <SoldOut key={size} size={size} piece={product} />
        ))}
      </form>
    </li>
  )
}

function Left({ pieces }: { pieces: readonly StorefrontProduct[] }) {
  const count = pieces.reduce((sum, piece) => sum + getAvailableQuantity(piece), 0)
  if (count === 0) return null
  if (storeState.value === 'soon') return <small>{t('{count} pieces', { count })}</small>
  return count < manyUnits ? <small class="safe">{t('{count} left', { count })}</small> : null
}

/** The "Sold out" notice for a product or one of its sizes. Mentions units in unpaid baskets, which may become available. */
function SoldOut({ size, piece }: { size: string; piece: StorefrontProduct }) {
  const { inBaskets: count } = piece
  if (getAvailableQuantity(piece) > 0 || (size !== '' && count === 0)) return null
  return (
    <p class="small quiet">
      <b>{size === '' ? t('Sold out.') : t('{size} is sold out.', { size })}</b>{' '}
      {count > 0 && t('{count} are in baskets that are not paid yet. If they come back, you see it here.', { count })}
    </p>
  )
}
