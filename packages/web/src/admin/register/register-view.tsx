import type { Product } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { Button, Link, PageHeader, SearchBar, useShowMore } from '../../shared/ui/components.tsx'
import { formatCurrency, formatInteger } from '../format.ts'
import { useProductSearch } from '../products/product-search.tsx'
import { buildHref } from '../router.ts'
import { areProductsLoaded, hasOnlySampleProducts, isStockLive, products, shopInfo, userCan } from '../shop-state.ts'
import { SignInForm } from '../sign-in.tsx'
import { useBarcodeScanner } from '../ui/barcode-scanner.ts'
import { getCartQuantity, loadReservations, registerCart, registerMessage, setCartQuantity } from './cart.ts'
import { CartPanel } from './cart-panel.tsx'

/** Below this number of units the page says how many are left. */
const lowBelow = 10
const searchFrom = 20

export function RegisterView() {
  const [sought, setSought] = useState('')
  useEffect(() => void (userCan('orders') && loadReservations()), [userCan('orders')])
  useBarcodeScanner((name, code) => {
    if (name !== undefined) return setCartQuantity(name, getCartQuantity(name) + 1)
    registerMessage.value = { head: t('No product has the code {code}.', { code }), why: '' }
  })

  const all = [...products.value.values()]
  const [shown, more] = useShowMore(useProductSearch(products.value, sought))
  const mayBuy = userCan('orders') || shopInfo.value?.ordersNeedToken === false
  const units = [...registerCart.value.values()].reduce((sum, quantity) => sum + quantity, 0)
  const state = isStockLive.value
    ? t('Stock is live.')
    : t('The shop does not answer; this is how it was. The page goes on by itself.')

  return (
    <>
      <PageHeader
        isLiveRegion
        head={registerMessage.value?.head ?? headline(all)}
        why={registerMessage.value?.why ?? state}
      >
        {hasOnlySampleProducts.value && userCan('stock') && (
          <Link to={buildHref('start')} label={t('Bring your products')} />
        )}
      </PageHeader>
      <div class="split">
        <div>
          {all.length >= searchFrom && <SearchBar label={t('Find a product')} onValueChange={setSought} />}
          <ul class="goods">
            {shown.map(product => (
              <Row key={product.name} product={product} mayBuy={mayBuy} />
            ))}
          </ul>
          {more}
          {units > 0 && (
            <Button class="bar main" onClick={showBasket} label={t('Basket, {count} units', { count: units })} />
          )}
        </div>
        <aside aria-label={t('Basket')}>
          {mayBuy ? <CartPanel /> : <SignInForm title={t('Orders need the shop’s token.')} />}
        </aside>
      </div>
    </>
  )
}

const showBasket = (): void => document.querySelector('#basket')?.scrollIntoView()

function Row({ product, mayBuy }: { product: Product; mayBuy: boolean }) {
  const { name, title = name, price, quantity } = product
  const state = quantity === 0 ? 'out' : quantity < lowBelow ? 'few' : ''
  return (
    <li class={state}>
      <h2>
        {title}{' '}
        {getCartQuantity(name) > 0 && (
          <small>{t('{units} in basket', { units: formatInteger(getCartQuantity(name)) })}</small>
        )}
      </h2>
      <span class="num price">{formatCurrency(price)}</span>
      <span class="num stock">
        <b>{formatInteger(quantity)}</b> <span>{quantity < lowBelow ? t('left') : t('in stock')}</span>
      </span>
      <span class="num act">
        {mayBuy && quantity > 0 && (
          <Button
            aria-label={t('Add {product}', { product: title })}
            onClick={() => setCartQuantity(name, getCartQuantity(name) + 1)}
            label="+"
          />
        )}
      </span>
    </li>
  )
}

function headline(all: readonly Product[]): string {
  const out = all.filter(({ quantity }) => quantity === 0).length
  if (!areProductsLoaded.value) return t('Nobody can say yet what is on sale.')
  if (all.length === 0) return t('Nothing is on sale yet.')
  const given = { count: all.length, out: formatInteger(out) }

  return out === 0 ? t('{count} products, all in stock.', given) : t('{count} products, {out} out of stock.', given)
}
