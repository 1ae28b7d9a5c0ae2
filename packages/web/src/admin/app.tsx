import { useEffect } from 'preact/hooks'
import { isServerUnresponsive, startPolling } from '../shared/api.ts'
import { t } from '../shared/i18n.ts'
import { Button, Link, PageHeader } from '../shared/ui/components.tsx'
import { ClockBanner, TimeZoneButton } from './clock-banner.tsx'
import { formatInteger } from './format.ts'
import { loadOrdersToShip, ordersToShip } from './orders/order-cache.ts'
import { OrdersView } from './orders/orders-view.tsx'
import { dismissNotice, isNoticePending, type OutboxNotice, outboxNotices } from './outbox.ts'
import { ImportView } from './products/import-view.tsx'
import { ProductsView } from './products/products-view.tsx'
import { RegisterView } from './register/register-view.tsx'
import { adminViews, buildHref, route, type AdminView as ViewName } from './router.ts'
import { SalesView } from './sales/sales-view.tsx'
import { OnlineStoreView } from './settings/online-store/online-store-view.tsx'
import { StaffView } from './settings/staff/staff-view.tsx'
import { SystemView } from './settings/system/system-view.tsx'
import { ShipView } from './shipping/ship-view.tsx'
import {
  hasOnlySampleProducts,
  isOwner,
  isSignedOut,
  pendingInvitation,
  shopHealth,
  shopInfo,
  signOut,
  userCan,
} from './shop-state.ts'
import { AcceptInvitationForm, SignInForm } from './sign-in.tsx'
import { getErrorMessages } from './ui/form.tsx'
import { LanguageSelect } from './ui/language-select.tsx'

/** How often the number of orders to pack is polled. Views that list orders update it sooner. */
const countedEveryMs = 60_000

export function App() {
  const { view } = route.value
  const mayPack = userCan('orders')
  const packs = ordersToShip.value.length
  useEffect(() => {
    document.title = `${packs > 0 ? `(${formatInteger(packs)}) ` : ''}${rooms[view][2]} · Bazaar`
  }, [view, packs])
  useEffect(() => (mayPack ? startPolling(countedEveryMs, loadOrdersToShip) : undefined), [mayPack])

  const { label, outage } = shopHealth.value
  return (
    <>
      <header>
        <b>Bazaar</b>
        <nav aria-label={t('Views')}>
          {adminViews.filter(isShown).map(each => (
            <a key={each} href={buildHref(each)} aria-current={each === view ? 'page' : undefined}>
              {rooms[each][2]}
              {each === 'pack' && packs > 0 && <b> {formatInteger(packs)}</b>}
            </a>
          ))}
        </nav>
        <Link
          class="health small quiet"
          to={buildHref('cluster')}
          label={isServerUnresponsive.value && !outage ? t('Waiting for the shop…') : label}
        />
        {shopInfo.value && <Me />}
      </header>
      {outage && (
        <p class="row between stop" role="alert">
          <span>
            <b class="large">{outage.title}</b> {outage.advice}
          </span>
        </p>
      )}
      {isSignedOut.value && <SignInForm title={t('You are signed out.')} />}
      {pendingInvitation.value && <AcceptInvitationForm invitation={pendingInvitation.value} />}
      {isOwner.value && <ClockBanner />}
      <OutboxNotes />
      <main>{shopInfo.value === null ? <h1>{t('Opening the shop…')}</h1> : <View />}</main>
      <footer class="row small quiet">
        <a href="docs">{t('API for programs')}</a>
        <LanguageSelect />
        {isOwner.value && <TimeZoneButton />}
      </footer>
    </>
  )
}

/** Whether a view appears in the navigation. The cluster view is a demo, so it is hidden once the shop has real products. */
const isShown = (view: ViewName): boolean =>
  view !== 'start' && mayEnter(view) && (view !== 'cluster' || hasOnlySampleProducts.value)

function Me() {
  const { by = t('owner'), may } = shopInfo.value ?? { may: [] }
  if (may.length === 0) return <Link class="small" to={buildHref('orders')} label={t('Sign in')} />
  return (
    <details class="me small quiet">
      <summary>{by}</summary>
      <div class="card">
        {t('You are signed in as {name} in this browser.', { name: by })}
        <Button onClick={signOut} label={t('Sign out')} />
      </div>
    </details>
  )
}

/** For each view: its component, the permission it needs, its label, and the heading for users without that permission */
const rooms = {
  shop: [RegisterView, 'nothing', t('Shop'), ''],
  pack: [ShipView, 'orders', t('Pack'), t('Packing is for who runs the shop.')],
  orders: [OrdersView, 'orders', t('Orders'), t('Orders are for who runs the shop.')],
  day: [SalesView, 'orders', t('Day'), t('The books are for who runs the shop.')],
  products: [ProductsView, 'stock', t('Products'), t('Prices and stock are for who runs the shop.')],
  start: [ImportView, 'stock', t('Start'), t('Products are for who runs the shop.')],
  online: [OnlineStoreView, 'owner', t('Online'), t('The store for customers is up to its owner.')],
  access: [StaffView, 'owner', t('Access'), t('Who may use the shop is up to its owner.')],
  cluster: [SystemView, 'nothing', t('Cluster'), ''],
} as const

const howToEnter = {
  owner: t('Sign in as the owner.'),
  orders: t('Sign in with a token for orders.'),
  stock: t('Sign in with a token for stock.'),
}

function mayEnter(view: ViewName): boolean {
  const [, right] = rooms[view]
  return right === 'nothing' || (right === 'owner' ? isOwner.value : userCan(right))
}

function View() {
  const { view } = route.value
  const [Room, right, , why] = rooms[view]
  if (right === 'nothing' || mayEnter(view)) return <Room />

  return (
    <>
      <PageHeader head={why} />
      <SignInForm key={view} title={howToEnter[right]} />
    </>
  )
}

/** The notice about pending write requests names at most this many of them. */
const namedMax = 5
const justWait = t('You need not do anything. Nothing can be done twice.')

/** Messages about the user's changes that the shop has not answered yet, or has answered late */
function OutboxNotes() {
  const told = outboxNotices.value.filter(({ state }) => state !== 'sent')
  const waiting = told.filter(isNoticePending)
  const known = told.filter(note => waiting.length < 2 || !isNoticePending(note))
  const names = waiting.slice(0, namedMax).map(({ request }) => request.what)
  if (waiting.length > namedMax) names.push('…')

  return (
    <div class="outbox" role="status">
      {waiting.length > 1 && (
        <div class="refused unknown">
          <Words
            head={t('{count} changes wait for the shop.', { count: waiting.length })}
            more={`${names.join('; ')} ${justWait}`}
          />
        </div>
      )}
      {known.map(note => (
        <div
          key={note.request.key}
          class={`refused ${isNoticePending(note) ? 'unknown' : note.state === 'done' ? 'done' : ''}`}
        >
          <Words {...wordsOf(note)} />
          {!isNoticePending(note) && <Button class="bare" onClick={() => dismissNotice(note)} label={t('Close')} />}
        </div>
      ))}
    </div>
  )
}

const Words = ({ head, more }: ReturnType<typeof wordsOf>) => (
  <p>
    <b>{head}</b> <span class="quiet">{more}</span>
  </p>
)

function wordsOf({ state, request, orderNumber, error }: OutboxNotice): { head: string; more: string } {
  const { what, key } = request
  const search = request.path.startsWith('/orders')
    ? t('Before you do it again, search the orders for {key}.', { key })
    : t('Before you do it again, look at the products.')
  const doubt = t('We do not know yet whether this was done: {what}.', { what })
  const words: Record<OutboxNotice['state'], readonly [string, string]> = {
    sent: ['', ''],
    slow: [t('Still waiting for the shop…'), ''],
    doubt: [doubt, justWait],
    silent: [doubt, `${t('The shop does not answer, and this page goes on asking.')} ${search}`],
    'signed out': [doubt, t('The shop has another token now. Sign in, and the page goes on asking.')],
    done: [
      t('Done, once: {what}.', { what }),
      orderNumber === undefined ? '' : t('Order {number} is safe.', { number: orderNumber }),
    ],
    refused: [t('Not done: {what}.', { what }), error ? getErrorMessages(error).join(' ') : ''],
    'too late': [t('It is too late to ask whether this was done: {what}.', { what }), search],
  }

  const [head, more] = words[state]
  return { head, more }
}
