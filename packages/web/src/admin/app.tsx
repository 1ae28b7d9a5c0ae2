import { useEffect } from 'preact/hooks'
import { isServerUnresponsive, startPolling } from '../shared/api.ts'
import { t } from '../shared/i18n.ts'
import { Button, Link } from '../shared/ui/components.tsx'
import { ClockBanner, TimeZoneButton } from './clock-banner.tsx'
import { formatInteger } from './format.ts'
import { loadOrdersToShip, ordersToShip } from './orders/order-cache.ts'
import { OutboxNotices } from './outbox-notices.tsx'
import { PauseBanner } from './pause-banner.tsx'
import { buildHref, route } from './router.ts'
import { SystemView } from './settings/system/system-view.tsx'
import { isOwner, isSignedOut, pendingInvitation, shopHealth, shopInfo, signOut, userCan } from './shop-state.ts'
import { AcceptInvitationForm, SignInForm } from './sign-in.tsx'
import { Icon } from './ui/icon.tsx'
import { LanguageSelect } from './ui/language-select.tsx'
import { ToastRegion } from './ui/toast.tsx'
import { views } from './views.tsx'

/** How often the number of orders to ship is polled. Views that list orders update it sooner. */
const shipCountPollIntervalMs = 60_000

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
    <div class="app">
      <nav class="side" aria-label={t('Views')}>
        <span class="brand">{isServerUnresponsive.value && !outage ? t('Waiting for the shop…') : label}</span>
        {(['home', 'orders', 'ship', 'products', 'register', 'sales', 'settings'] as const).map(view => (
          <a key={view} href={buildHref(view)} aria-current={view === currentView ? 'page' : undefined}>
            <Icon name={view} />
            {views[view].label}
          </a>
        ))}
        <div class="wide outside">{shopInfo.value && <AccountMenu />}</div>
      </nav>
      <div class="content">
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
        <footer hidden>
          <a href="docs">{t('API for programs')}</a>
          <LanguageSelect />
          {isOwner.value && <TimeZoneButton />}
        </footer>
      </div>
      <ToastRegion />
    </div>
  )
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
  const { view, itemId } = route.value
  const { component: View, permission } = views[view]
  if (permission === undefined || (permission === 'owner' ? isOwner.value : userCan(permission))) return <View />
  if (view === 'settings' && itemId === 'system') return <SystemView />

  return <SignInForm key={view} title={signInPrompts[permission]} />
}
