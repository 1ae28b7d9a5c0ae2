import { effect, signal } from '@preact/signals'
import { render } from 'preact'
import { isSilent } from '../api.ts'
import { language, languages, say } from '../say.ts'
import { keepFocus } from '../ui/focus.ts'
import { guardClicks } from '../ui/hand.ts'
import { Go } from '../ui/parts.tsx'
import { BasketView } from './basket-view.tsx'
import { followGoods, storeFacts } from './goods.ts'
import { GoodsView } from './goods-view.tsx'
import { followOrder, lookBack, OrderView } from './order-view.tsx'
import { WithdrawView } from './withdraw-view.tsx'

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
  if (storeFacts.value === null) {
    return <main>{isSilent.value && <h1>{say('The shop does not answer. This page keeps trying.')}</h1>}</main>
  }

  const { name, pages, isTest } = storeFacts.value
  const view = viewAt(place.value)
  return (
    <>
      <header>
        {isTest && <p class="test small">{say('Test. Nobody pays.')}</p>}
        {view !== null && (
          <a class="home" href="#all">
            <b>{name}</b>
          </a>
        )}
      </header>
      <main class={view === null ? 'wide' : ''}>{view ?? <GoodsView />}</main>
      <nav class="small quiet" aria-label={say('More about this shop')}>
        {pages.map(({ title }) => (
          <Go key={title} class="" to={`#page/${encodeURIComponent(title)}`} label={title} />
        ))}
        <a href="#withdraw">{say('Withdraw from contract here')}</a>
        {languages.filter(each => each !== language).map(linkTo)}
      </nav>
    </>
  )
}

function viewAt(at: string) {
  if (at === 'basket') return <BasketView />
  if (at === 'withdraw') return <WithdrawView page={paid} />
  if (at === '' && paid !== null) return <OrderView />

  const page = storeFacts.value?.pages.find(({ title }) => at === `page/${encodeURIComponent(title)}`)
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
  document.title = storeFacts.value?.name ?? ''
})

keepFocus()
guardClicks()
render(<Store />, document.body)
void followGoods()
void (paid === null ? lookBack() : followOrder(paid))
