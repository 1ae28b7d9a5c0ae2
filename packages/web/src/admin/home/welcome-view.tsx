import { t } from '../../shared/i18n.ts'
import { buildHref } from '../state/router.ts'
import { isTrial } from '../state/sample-products.ts'
import { canPlaceOrders, isOwner, isSignedIn } from '../state/shop-info.ts'
import { Icon } from '../ui/icon.tsx'
import { PageHeader } from '../ui/layout.tsx'
import { NextSteps } from './setup-checklist.tsx'
import { TaskRow } from './task-row.tsx'

/** The first screen of the sample shop. It says what Bazaar is, and where to go next. */
export function WelcomeView() {
  return (
    <div class="narrow home">
      <PageHeader
        title={t('Welcome to Bazaar')}
        subtitle={t(
          'Bazaar is a self-hosted online store and order API. This shop is new, and has only sample products.',
        )}
      />
      <section aria-labelledby="look-around">
        <h2 id="look-around" class="heading">
          {t('Look around')}
        </h2>
        <div class="card list tasks">
          {canPlaceOrders.value && isTrial.value && (
            <TaskRow mark={<Icon name="register" />} title={t('Try an order')} href={buildHref('register')}>
              {t('Sell a sample product in the Register. No money changes hands.')}
            </TaskRow>
          )}
          <TaskRow mark={<Icon name="system" />} title={t('Watch the replicas')} href={buildHref('settings', 'system')}>
            {t('See the processes that keep the orders, and which one leads.')}
          </TaskRow>
          <TaskRow mark={<Icon name="out" />} title={t('Explore the API')} href="docs">
            {t('Read about each route, and send requests from your browser.')}
          </TaskRow>
          {!isSignedIn.value && (
            <TaskRow mark={<Icon name="user" />} title={t('Set up your shop')} href={buildHref('home')}>
              {t('Sign in as the owner to add your products and open an online store.')}
            </TaskRow>
          )}
        </div>
      </section>
      {isOwner.value && <NextSteps />}
    </div>
  )
}
