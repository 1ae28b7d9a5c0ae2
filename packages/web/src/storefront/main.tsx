import { effect, signal } from '@preact/signals'
import { render } from 'preact'
import { isServerUnresponsive } from '../shared/api.ts'
import { language, supportedLanguages, t } from '../shared/i18n.ts'
import { installClickGuard } from '../shared/ui/click-guard.ts'
import { Link } from '../shared/ui/components.tsx'
import { installFocusRecovery } from '../shared/ui/focus.ts'
import { pollStorefrontProducts, storefrontInfo } from './catalog.ts'
import { CatalogView } from './catalog-view.tsx'
import { CartView } from './checkout/cart-view.tsx'
import { checkPreviousCheckout, OrderStatusView, pollCheckoutOrder } from './checkout/order-status-view.tsx'
import { WithdrawalView } from './checkout/withdrawal-view.tsx'

/** A shop without an online store serves the admin at this URL, so saved admin links are redirected to it. */
const adminHashPattern = /^#(shop|pack|orders|day|products|online|access|people|cluster|state|start)\b|^#(code|token)=/

/** The URL's hash: `basket`, `withdraw`, or a policy such as `page/Imprint`. Any other value shows the products. */
const currentHash = signal('')
const checkoutSessionId = new URLSearchParams(location.search).get('paid')

function syncHash(): void {
  if (adminHashPattern.test(location.hash)) location.replace(`shop${location.hash}`)
  currentHash.value = location.hash.slice(1)
}

function Storefront() {
  if (storefrontInfo.value === null) {
    return (
      <main>{isServerUnresponsive.value && <h1>{t('The shop does not answer. This page keeps trying.')}</h1>}</main>
    )
  }

  const { name, pages: policies, isTest } = storefrontInfo.value
  const view = renderView(currentHash.value)
  return (
    <>
      <header>
        {isTest && <p class="test small">{t('Test. Nobody pays.')}</p>}
        {view !== null && (
          <a class="home" href="#all">
            <b>{name}</b>
          </a>
        )}
      </header>
      <main class={view === null ? 'wide' : ''}>{view ?? <CatalogView />}</main>
      <nav class="small quiet" aria-label={t('More about this shop')}>
        {policies.map(({ title }) => (
          <Link key={title} class="" to={`#page/${encodeURIComponent(title)}`} label={title} />
        ))}
        <a href="#withdraw">{t('Withdraw from contract here')}</a>
        {supportedLanguages.filter(code => code !== language).map(renderLanguageLink)}
      </nav>
    </>
  )
}

/** Returns the view for a hash, or null for the product catalog. */
function renderView(hash: string) {
  if (hash === 'basket') return <CartView />
  if (hash === 'withdraw') return <WithdrawalView checkoutSessionId={checkoutSessionId} />
  if (hash === '' && checkoutSessionId !== null) return <OrderStatusView />

  const policy = storefrontInfo.value?.pages.find(({ title }) => hash === `page/${encodeURIComponent(title)}`)
  if (policy === undefined) return null
  return (
    <>
      <h1>{policy.title}</h1>
      <p class="text why">{policy.text}</p>
    </>
  )
}

function renderLanguageLink(code: string) {
  const url = new URL(location.href)
  url.searchParams.set('lang', code)
  return (
    <a key={code} href={url.href} lang={code}>
      {new Intl.DisplayNames(code, { type: 'language' }).of(code)}
    </a>
  )
}

syncHash()

// Scroll to the top after a click on a link. After Back, let the browser restore the scroll position.
let wasLinkClicked = false

addEventListener('click', ({ target }) => {
  wasLinkClicked = (target as Element).closest('a') !== null
})

addEventListener('hashchange', () => {
  syncHash()
  if (wasLinkClicked) scrollTo(0, 0)
  wasLinkClicked = false
})

// After Back, the browser may restore the page as it was hours ago, so reload it.
addEventListener('pageshow', ({ persisted }) => {
  if (persisted) location.reload()
})

effect(() => {
  document.title = storefrontInfo.value?.name ?? ''
})

installFocusRecovery()
installClickGuard()
render(<Storefront />, document.body)
void pollStorefrontProducts()
void (checkoutSessionId === null ? checkPreviousCheckout() : pollCheckoutOrder(checkoutSessionId))
