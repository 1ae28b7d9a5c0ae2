/** The browser's entry point. It hydrates the page that the server rendered. */

import '../shared/script-errors.ts'
import type { StorefrontPageData } from '@bazaar/contract'
import { effect } from '@preact/signals'
import { hydrate } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { catchApiError } from '../shared/api.ts'
import { installClickGuard } from '../shared/ui/click-guard.ts'
import { installFocusRecovery } from '../shared/ui/focus.ts'
import { addToStoreCart, cart, countOwnUnits, rememberTitles } from './checkout/cart.ts'
import { countOwnUnitsByListing, formatItemTitle, loadCartItems, pricedCartCount } from './checkout/cart-items.ts'
import { listBrowserRegions } from './checkout/cart-totals.ts'
import { CheckoutPage } from './checkout/checkout-page.tsx'
import { checkPreviousCheckout, hasPreviousCheckoutClosed } from './checkout/previous-checkout.ts'
import { findLegacyRedirect } from './legacy-urls.ts'
import type { ChosenItem } from './pages/product-page.tsx'
import { pollWhileVisible, startStoreClock, watchStock } from './state/live-data.ts'
import { StockWatcher } from './state/live-stock.ts'
import {
  browserRegion,
  chosenCountry,
  ownListingUnits,
  ownReservedUnits,
  setPageData,
  toStoreUrl,
} from './state/store-info.ts'
import { Storefront } from './storefront.tsx'

/** How long the other images wait for a page's first ones, which can be large if they have no thumbnails. */
const maxImageDeferralMs = 1500

const data: StorefrontPageData = JSON.parse(document.getElementById('page-data')?.textContent ?? '')
const { kind } = data.content
const checkoutKind = kind === 'cart' || kind === 'order' || kind === 'withdraw' ? kind : null

/** The button still works while the cart page loads, and a second tap mustn't add the item again. */
const addedNames = new Set<string>()

function addAndShowCart(item: ChosenItem): void {
  if (!addedNames.has(item.name)) addToStoreCart(item.name, 1)
  addedNames.add(item.name)
  rememberTitles([[item.name, formatItemTitle(item)]])
  location.assign(toStoreUrl('cart'))
}

/** The first render has to match the server's, which knows nothing of this visitor. */
function HydratedStorefront() {
  const [isHydrated, setIsHydrated] = useState(false)
  useLayoutEffect(() => setIsHydrated(true), [])
  if (!isHydrated) return <Storefront data={data} />

  // These pages keep their query when the language changes, because it names the order.
  const orderId = new URLSearchParams(location.search).get('paid')
  const link = checkoutKind && orderId ? `${data.link}?${new URLSearchParams({ paid: orderId })}` : data.link

  return (
    <Storefront
      data={{ ...data, link }}
      cartCount={pricedCartCount.value}
      checkoutPage={checkoutKind && <CheckoutPage kind={checkoutKind} />}
      onAddToCart={addAndShowCart}
    />
  )
}

function followLegacyUrl(): boolean {
  const url = findLegacyRedirect(kind)
  if (url !== null) location.replace(url)
  return url !== null
}

/** Once the visitor's checkout has closed, the units that are reserved are someone else's. */
async function watchPreviousCheckout(): Promise<void> {
  await checkPreviousCheckout(kind === 'home')
  pollWhileVisible(async () => (await hasPreviousCheckoutClosed()) && checkPreviousCheckout(false))
}

function showDeferredImages(): void {
  document.documentElement.classList.add('loaded')
}

addEventListener('load', showDeferredImages)
setTimeout(showDeferredImages, maxImageDeferralMs)

setPageData(data)
addEventListener('hashchange', followLegacyUrl)

// After Back, the browser may restore the page as it was hours ago, with an outdated cart.
addEventListener('pageshow', ({ persisted }) => {
  if (persisted) location.reload()
})

if (!followLegacyUrl()) {
  installFocusRecovery()
  installClickGuard()
  hydrate(
    <StockWatcher.Provider value={watchStock}>
      <HydratedStorefront />
    </StockWatcher.Provider>,
    document.getElementById('app') as HTMLElement,
  )
  startStoreClock()
  browserRegion.value = listBrowserRegions()[0]
  effect(() => {
    chosenCountry.value = cart.value.country
    ownReservedUnits.value = countOwnUnits()
    ownListingUnits.value = countOwnUnitsByListing()
  })
  if (checkoutKind === null) void watchPreviousCheckout()

  // The number on the cart's link depends on the items' limits and stock. The cart page loads them itself.
  const names = new Set([...Object.keys(cart.value.units), ...countOwnUnits().keys()])
  if (kind !== 'cart' && names.size > 0) void catchApiError(() => loadCartItems([...names]))
}
