import { dayMs } from '@bazaar/contract/days'
import { formatCountdown } from '../shared/format.ts'
import { dateLocale, t } from '../shared/i18n.ts'
import { storefrontInfo, storeState, storeTime } from './store-info.ts'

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

function LaunchCountdown({ opensAt }: { opensAt: Date }) {
  const now = storeTime.value

  // The server doesn't know the visitor's time zone.
  const timeZone = now === null ? 'UTC' : undefined
  const date = opensAt.toLocaleDateString(dateLocale, { day: 'numeric', month: 'long', timeZone })
  const timeFormat = { hour: 'numeric', minute: '2-digit', timeZoneName: 'short', timeZone } as const
  const time = opensAt.toLocaleTimeString(dateLocale, timeFormat)

  return (
    <>
      <b class="countdown" role="timer">
        {now === null ? t('Opening soon') : formatTimeLeft(opensAt.getTime() - now)}
      </b>
      <p>{t('Opens {date} at {time}.', { date, time })}</p>
      <small>{t('This page updates automatically.')}</small>
    </>
  )
}

function formatTimeLeft(ms: number): string {
  return ms >= dayMs ? t('{count} days', { count: Math.floor(ms / dayMs) }) : formatCountdown(ms)
}
