import { t } from '../../shared/i18n.ts'
import { buildHref, route } from '../state/router.ts'
import { isSampleShop, isTrial } from '../state/sample-products.ts'
import { isOwner } from '../state/shop-info.ts'
import { isTestMode } from '../state/store-info.ts'
import { Notice } from '../ui/layout.tsx'
import { ClockBanner } from './clock-banner.tsx'
import { PauseBanner } from './pause-banner.tsx'
import { shopHealth } from './shop-health.ts'

/** What applies to the whole shop, and so appears above every screen. */
export function Banners() {
  const { outage } = shopHealth.value

  return (
    <section class="banners" aria-label={t('Shop status')}>
      {isTestMode.value && (
        <p class="test-mode">
          {t('<b>Test mode.</b> No one can pay real money in your online store.')}{' '}
          {isOwner.value && <a href={buildHref('settings', 'payments')}>{t('Go live')}</a>}
        </p>
      )}
      {isOwner.value && isSampleShop.value && isTrial.value && route.value.view === 'register' && (
        <p class="test-mode">
          {t('<b>These are sample products.</b> Try a sale, or start with your own.')}{' '}
          <a href={buildHref('home', 'setup')}>{t('Set up your store')}</a>
        </p>
      )}
      {outage && (
        <Notice isAlert title={outage.title}>
          {outage.advice}
        </Notice>
      )}
      <PauseBanner />
      {isOwner.value && <ClockBanner />}
    </section>
  )
}
