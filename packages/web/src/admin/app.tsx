import type { TokenPermission } from '@bazaar/contract'
import type { ComponentType } from 'preact'
import { useEffect } from 'preact/hooks'
import { isServerUnresponsive, startPolling } from '../shared/api.ts'
import { t } from '../shared/i18n.ts'
import { Button, Link, PageHeader } from '../shared/ui/components.tsx'
import { ClockBanner, TimeZoneButton } from './clock-banner.tsx'
import { formatInteger } from './format.ts'
import { loadOrdersToShip, ordersToShip } from './orders/order-cache.ts'
import { OrdersView } from './orders/orders-view.tsx'
import { OutboxNotices } from './outbox-notices.tsx'
import { PauseBanner } from './pause-banner.tsx'
import { ImportView } from './products/import-view.tsx'
import { ProductsView } from './products/products-view.tsx'
import { RegisterView } from './register/register-view.tsx'
import { type AdminView, adminViews, buildHref, route } from './router.ts'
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
import { LanguageSelect } from './ui/language-select.tsx'

/** How often the number of orders to ship is polled. Views that list orders update it sooner. */
const shipCountPollIntervalMs = 60_000

interface ViewConfig {
  component: ComponentType
  label: string
  /** The permission that the view requires, and the heading for users who lack it. Public views have none. */
  access?: { permission: 'owner' | Extract<TokenPermission, 'orders' | 'stock'>; deniedTitle: string }
}

const views: Record<AdminView, ViewConfig> = {
  shop: { component: RegisterView, label: t('Shop') },
  pack: {
    component: ShipView,
    label: t('Pack'),
    access: { permission: 'orders', deniedTitle: t('Packing is for who runs the shop.') },
  },
  orders: {
    component: OrdersView,
    label: t('Orders'),
    access: { permission: 'orders', deniedTitle: t('Orders are for who runs the shop.') },
  },
  day: {
    component: SalesView,
    label: t('Day'),
    access: { permission: 'orders', deniedTitle: t('The books are for who runs the shop.') },
  },
  products: {
    component: ProductsView,
    label: t('Products'),
    access: { permission: 'stock', deniedTitle: t('Prices and stock are for who runs the shop.') },
  },
  start: {
    component: ImportView,
    label: t('Start'),
    access: { permission: 'stock', deniedTitle: t('Products are for who runs the shop.') },
  },
  online: {
    component: OnlineStoreView,
    label: t('Online'),
    access: { permission: 'owner', deniedTitle: t('The store for customers is up to its owner.') },
  },
  access: {
    component: StaffView,
    label: t('Access'),
    access: { permission: 'owner', deniedTitle: t('Who may use the shop is up to its owner.') },
  },
  cluster: { component: SystemView, label: t('Cluster') },
}

const signInPrompts = {
  owner: t('Sign in as the owner.'),
  orders: t('Sign in with a token for orders.'),
  stock: t('Sign in with a token for stock.'),
}

export function App() {
  const { view: currentView } = route.value
  const { label, outage } = shopHealth.value
  const canShip = userCan('orders')
  const shipCount = ordersToShip.value.length

  useEffect(() => {
    const badge = shipCount > 0 ? `(${formatInteger(shipCount)}) ` : ''
    document.title = `${badge}${views[currentView].label} · Bazaar`
  }, [currentView, shipCount])
  useEffect(() => (canShip ? startPolling(shipCountPollIntervalMs, loadOrdersToShip) : undefined), [canShip])

  return (
    <>
      <header>
        <b>Bazaar</b>
        <nav aria-label={t('Views')}>
          {adminViews.filter(isInNavigation).map(view => (
            <a key={view} href={buildHref(view)} aria-current={view === currentView ? 'page' : undefined}>
              {views[view].label}
              {view === 'pack' && shipCount > 0 && <b> {formatInteger(shipCount)}</b>}
            </a>
          ))}
        </nav>
        <Link
          class="health small quiet"
          to={buildHref('cluster')}
          label={isServerUnresponsive.value && !outage ? t('Waiting for the shop…') : label}
        />
        {shopInfo.value && <AccountMenu />}
      </header>
      {outage && (
        <p class="row between stop" role="alert">
          <span>
            <b class="large">{outage.title}</b> {outage.advice}
          </span>
        </p>
      )}
      <PauseBanner />
      {isSignedOut.value && <SignInForm title={t('You are signed out.')} />}
      {pendingInvitation.value && <AcceptInvitationForm invitation={pendingInvitation.value} />}
      {isOwner.value && <ClockBanner />}
      <OutboxNotices />
      <main>{shopInfo.value === null ? <h1>{t('Opening the shop…')}</h1> : <CurrentView />}</main>
      <footer class="row small quiet">
        <a href="docs">{t('API for programs')}</a>
        <LanguageSelect />
        {isOwner.value && <TimeZoneButton />}
      </footer>
    </>
  )
}

/** The System view is a demo, so it leaves the navigation once the shop has real products. */
const isInNavigation = (view: AdminView): boolean =>
  view !== 'start' && canAccess(view) && (view !== 'cluster' || hasOnlySampleProducts.value)

function canAccess(view: AdminView): boolean {
  const { access } = views[view]
  if (access === undefined) return true
  return access.permission === 'owner' ? isOwner.value : userCan(access.permission)
}

function AccountMenu() {
  const permissions = shopInfo.value?.may ?? []
  if (permissions.length === 0) return <Link class="small" to={buildHref('orders')} label={t('Sign in')} />

  const userName = shopInfo.value?.by ?? t('owner')
  return (
    <details class="me small quiet">
      <summary>{userName}</summary>
      <div class="card">
        {t('You are signed in as {name} in this browser.', { name: userName })}
        <Button onClick={signOut} label={t('Sign out')} />
      </div>
    </details>
  )
}

function CurrentView() {
  const { view } = route.value
  const { component: View, access } = views[view]
  if (access === undefined || canAccess(view)) return <View />

  return (
    <>
      <PageHeader title={access.deniedTitle} />
      <SignInForm key={view} title={signInPrompts[access.permission]} />
    </>
  )
}
