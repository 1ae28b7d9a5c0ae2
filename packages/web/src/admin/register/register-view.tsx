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

/** A product with fewer units than this is shown as low on stock. */
const lowStockThreshold = 10
const minProductsForSearch = 20

export function RegisterView() {
  const [query, setQuery] = useState('')

  useEffect(() => {
    if (userCan('orders')) void loadReservations()
  }, [userCan('orders')])
  useBarcodeScanner((name, code) => {
    if (name !== undefined) return setCartQuantity(name, getCartQuantity(name) + 1)
    registerMessage.value = { title: t('No product has the code {code}.', { code }), subtitle: '' }
  })

  const allProducts = [...products.value.values()]
  const [visibleProducts, showMoreButton] = useShowMore(useProductSearch(products.value, query))
  const canBuy = userCan('orders') || shopInfo.value?.ordersNeedToken === false
  const cartUnits = [...registerCart.value.values()].reduce((sum, quantity) => sum + quantity, 0)
  const connectionNote = isStockLive.value
    ? t('Stock is live.')
    : t('The shop does not answer; this is how it was. The page goes on by itself.')

  return (
    <>
      <PageHeader
        isLiveRegion
        title={registerMessage.value?.title ?? summarizeStock(allProducts)}
        subtitle={registerMessage.value?.subtitle ?? connectionNote}
      >
        {hasOnlySampleProducts.value && userCan('stock') && (
          <Link to={buildHref('start')} label={t('Bring your products')} />
        )}
      </PageHeader>
      <div class="split">
        <div>
          {allProducts.length >= minProductsForSearch && (
            <SearchBar label={t('Find a product')} onValueChange={setQuery} />
          )}
          <ul class="goods">
            {visibleProducts.map(product => (
              <ProductRow key={product.name} product={product} canBuy={canBuy} />
            ))}
          </ul>
          {showMoreButton}
          {cartUnits > 0 && (
            <Button class="bar main" onClick={scrollToCart} label={t('Basket, {count} units', { count: cartUnits })} />
          )}
        </div>
        <aside aria-label={t('Basket')}>
          {canBuy ? <CartPanel /> : <SignInForm title={t('Orders need the shop’s token.')} />}
        </aside>
      </div>
    </>
  )
}

const scrollToCart = (): void => document.querySelector('#basket')?.scrollIntoView()

function getStockClass(quantity: number): string {
  if (quantity === 0) return 'out'
  return quantity < lowStockThreshold ? 'few' : ''
}

function ProductRow({ product, canBuy }: { product: Product; canBuy: boolean }) {
  const { name, title = name, price, quantity } = product
  return (
    <li class={getStockClass(quantity)}>
      <h2>
        {title}{' '}
        {getCartQuantity(name) > 0 && (
          <small>{t('{units} in basket', { units: formatInteger(getCartQuantity(name)) })}</small>
        )}
      </h2>
      <span class="num price">{formatCurrency(price)}</span>
      <span class="num stock">
        <b>{formatInteger(quantity)}</b> <span>{quantity < lowStockThreshold ? t('left') : t('in stock')}</span>
      </span>
      <span class="num act">
        {canBuy && quantity > 0 && (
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

function summarizeStock(allProducts: readonly Product[]): string {
  if (!areProductsLoaded.value) return t('Nobody can say yet what is on sale.')
  if (allProducts.length === 0) return t('Nothing is on sale yet.')

  const soldOutCount = allProducts.filter(({ quantity }) => quantity === 0).length
  const counts = { count: allProducts.length, out: formatInteger(soldOutCount) }
  return soldOutCount === 0
    ? t('{count} products, all in stock.', counts)
    : t('{count} products, {out} out of stock.', counts)
}
