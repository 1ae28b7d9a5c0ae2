import { effect, signal } from '@preact/signals'
import { render } from 'preact'
import { isServerUnresponsive } from '../shared/api.ts'
import { language, supportedLanguages, t } from '../shared/i18n.ts'
import { installClickGuard } from '../shared/ui/click-guard.ts'
import { Link } from '../shared/ui/components.tsx'
import { installFocusRecovery } from '../shared/ui/focus.ts'
import { CartView } from './cart-view.tsx'
import { pollStorefrontProducts, storeInfo } from './catalog.ts'
import { CatalogView } from './catalog-view.tsx'
import { checkPreviousCheckout, OrderStatusView, pollCheckoutOrder } from './order-status-view.tsx'
import { WithdrawalView } from './withdrawal-view.tsx'

/** The owner's page used to be at the storefront's URL. Old links with these hashes are redirected to it. */
const ofOwner = /^#(shop|pack|orders|day|products|online|access|people|cluster|state|start)\b|^#(code|token)=/

/** The URL's hash: `basket`, `withdraw` or `page/Imprint`. Any other value shows the products. */
const place = signal('')
const paid = new URLSearchParams(location.search).get('paid')

function read(): void {
  if (ofOwner.test(location.hash)) location.replace(`shop${location.hash}`)
  place.value = location.hash.slice(1)
}

function Store() {
  if (storeInfo.value === null) {
    return (
      <main>{isServerUnresponsive.value && <h1>{t('The shop does not answer. This page keeps trying.')}</h1>}</main>
    )
  }

  const { name, pages, isTest } = storeInfo.value
  const view = viewAt(place.value)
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
        {pages.map(({ title }) => (
          <Link key={title} class="" to={`#page/${encodeURIComponent(title)}`} label={title} />
        ))}
        <a href="#withdraw">{t('Withdraw from contract here')}</a>
        {supportedLanguages.filter(each => each !== language).map(linkTo)}
      </nav>
    </>
  )
}

function viewAt(at: string) {
  if (at === 'basket') return <CartView />
  if (at === 'withdraw') return <WithdrawalView checkoutSessionId={paid} />
  if (at === '' && paid !== null) return <OrderStatusView />

  const page = storeInfo.value?.pages.find(({ title }) => at === `page/${encodeURIComponent(title)}`)
  if (page === undefined) return null
  return (
    <>
      <h1>{page.title}</h1>
      <p class="text why">{page.text}</p>
    </>
  )
}

function linkTo(other: string) {
  const url = new URL(location.href)
  url.searchParams.set('lang', other)
  return (
    <a key={other} href={url.href} lang={other}>
      {new Intl.DisplayNames(other, { type: 'language' }).of(other)}
    </a>
  )
}

read()

// After a click on a link, the page scrolls to the top. After “Back”, the browser scrolls to where the customer was.
let isLink = false

addEventListener('click', ({ target }) => {
  isLink = (target as Element).closest('a') !== null
})

addEventListener('hashchange', () => {
  read()
  if (isLink) scrollTo(0, 0)
  isLink = false
})

// After “Back”, the browser may show the page as it was hours ago. So the page loads itself again.
addEventListener('pageshow', ({ persisted }) => {
  if (persisted) location.reload()
})

effect(() => {
  document.title = storeInfo.value?.name ?? ''
})

installFocusRecovery()
installClickGuard()
render(<Store />, document.body)
void pollStorefrontProducts()
void (paid === null ? checkPreviousCheckout() : pollCheckoutOrder(paid))
