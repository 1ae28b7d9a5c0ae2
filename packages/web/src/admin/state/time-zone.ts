import { getSystemTimeZone, isChosenTimeZone, type ShopTimeZone, toLocalDate } from '@bazaar/contract/util/days'
import { computed, effect, signal } from '@preact/signals'
import { serverNow } from '../../shared/clock.ts'
import { preferredReplica } from './cluster-status.ts'

/** The time zone as JSON, so an equal zone in a new status object doesn't cause a re-render. */
const timeZoneJson = signal(JSON.stringify(getSystemTimeZone()))

// While every replica is down, the last known zone stays, or a launch time would be saved in the browser's.
effect(() => {
  const zone = preferredReplica.value?.chosenZone ?? preferredReplica.value?.zone
  if (zone !== undefined) timeZoneJson.value = JSON.stringify(zone)
})

/** The shop's time zone, which decides when a day begins. Until it has loaded, this is the browser's time zone. */
export const shopTimeZone = computed<ShopTimeZone>(() => JSON.parse(timeZoneJson.value))

/** How far `serverNow` can be behind the server. A change of zone that is further ahead was dated by a wrong clock. */
const maxClockLagMs = 60_000

export const today = computed(() => {
  const zone = shopTimeZone.value
  const now = serverNow.value
  const hasJustChanged = isChosenTimeZone(zone) && zone.since > now && zone.since - now < maxClockLagMs
  return toLocalDate(hasJustChanged ? zone.since : now, zone)
})
