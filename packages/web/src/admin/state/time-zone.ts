import { getSystemTimeZone, type ShopTimeZone, toLocalDate } from '@bazaar/contract/util/days'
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

export const today = computed(() => toLocalDate(serverNow.value, shopTimeZone.value))
