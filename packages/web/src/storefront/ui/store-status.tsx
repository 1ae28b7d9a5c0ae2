import { dayMs } from '@bazaar/contract/util/days'
import { formatCountdown } from '../../shared/format.ts'
import { t } from '../../shared/i18n.ts'
import { isUpcoming, storefrontInfo, storeState, storeTime } from '../state/store-info.ts'
import { formatLaunchTime } from './launch-time.ts'

/** Says why the store takes no orders right now. An open store shows nothing. */
export function StoreStatus() {
  const state = storeState.value
  if (state === 'open') return null

  return (
    <div class="notice store-status">
      {state === 'soon' && <LaunchCountdown opensAt={new Date(storefrontInfo.value.opens ?? '')} />}
      {state === 'down' && t('We can’t accept payments right now. Please check back in a few minutes.')}
      {(state === 'closed' || state === 'none') && t('The store is closed right now.')}
    </div>
  )
}

/** Counts down to a listing's launch, unless the store's own countdown ends later. */
export function ProductLaunch({ opens }: { opens: string | null }) {
  const isStoreLater = storeState.value === 'soon' && (storefrontInfo.value.opens ?? '') >= (opens ?? '')
  if (!isUpcoming(opens) || isStoreLater) return null

  return (
    <div class="notice store-status">
      <LaunchCountdown opensAt={new Date(opens)} isProduct />
    </div>
  )
}

function LaunchCountdown({ opensAt, isProduct = false }: { opensAt: Date; isProduct?: boolean }) {
  const now = storeTime.value
  const { date, time } = formatLaunchTime(opensAt, 'long')
  const soon = isProduct ? t('Coming soon') : t('Opening soon')

  return (
    <>
      <b class="countdown" role="timer">
        {now === null ? soon : formatTimeLeft(opensAt.getTime() - now)}
      </b>
      <p>
        {isProduct ? t('Available {date} at {time}.', { date, time }) : t('Opens {date} at {time}.', { date, time })}
      </p>
      <small>{t('This page updates automatically.')}</small>
    </>
  )
}

function formatTimeLeft(ms: number): string {
  return ms >= dayMs ? t('{count} days', { count: Math.floor(ms / dayMs) }) : formatCountdown(ms)
}
