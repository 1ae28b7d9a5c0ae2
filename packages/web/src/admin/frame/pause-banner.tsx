import { useEffect } from 'preact/hooks'
import { requestWithRetry, startPolling } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { isOwner, loadShopInfo, shopInfo } from '../state/shop-info.ts'
import { Button } from '../ui/button.tsx'
import { Form } from '../ui/form.tsx'

/** How often a paused or starting shop is checked, because the owner may confirm it somewhere else. */
const pausePollIntervalMs = 3000

/** Tells everyone that a restored or copied shop is paused, and lets the owner confirm that it is the real one. */
export function PauseBanner() {
  const isPaused = shopInfo.value?.isPaused === true
  const shouldPoll = isPaused || shopInfo.value?.isLoaded === false
  useEffect(() => (shouldPoll ? startPolling(pausePollIntervalMs, loadShopInfo) : undefined), [shouldPoll])
  if (!isPaused) return null

  return (
    <Form class="alert row wrap" aria-label={t('Paused shop')} onSubmit={confirmRealShop}>
      <div class="grow" role="status">
        <b>{t('This shop is paused because it was restored or copied.')}</b>
        <p>{t('Checkout is off, nothing is changed in Stripe, and no emails or webhooks are sent.')}</p>
        <p>
          {isOwner.value
            ? t('Confirm only if the original shop is shut down for good. If this is a trial copy, leave it paused.')
            : t('To resume, the owner has to sign in here and confirm that this is the real shop.')}
        </p>
      </div>
      {isOwner.value && <Button type="submit" variant="primary" label={t('Confirm this is the real shop')} />}
    </Form>
  )
}

async function confirmRealShop(): Promise<void> {
  await requestWithRetry('PUT', '/store', { body: { oldIsGone: true } })
  await loadShopInfo()
}
