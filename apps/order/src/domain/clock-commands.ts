import {
  BazaarError,
  type Command,
  createFormatEvent,
  getTimeZoneName,
  normalizeTimeZone,
  timeZoneHint,
  toLocalDate,
} from '@bazaar/contract'
import type { Batch, Decision } from './batch.ts'
import { keyReusedError } from './errors.ts'

/** The maximum number of time zone changes in a shop. Limited because status responses list every change. */
const zoneChoicesMax = 1000

/** Accepts or refuses a `clock` command. Such a command either sets the time zone or corrects timestamps in the future. */
export function processClockCommand(batch: Batch, command: Command & { type: 'clock' }): Decision {
  const { key } = command
  const { latest, zoneByKey } = batch.ledger.times
  if ('today' in command) {
    const today = toLocalDate(batch.now, batch.zone)
    if (command.today !== today) {
      const why = `today is ${today} in ${getTimeZoneName(batch.zone)} by the shop's clock, not ${command.today}`
      throw new BazaarError('INVALID', `${why}: if that is wrong, set the clock of the shop's machine first`)
    }

    return latest > batch.now ? batch.accept({ type: 'clock', at: batch.now, key }, {}) : batch.confirm()
  }

  const zone = normalizeTimeZone(command.timeZone)
  if (zone === undefined) {
    throw new BazaarError('INVALID', `timeZone must be ${timeZoneHint}, got ${JSON.stringify(command.timeZone)}`)
  }
  if (zoneByKey.get(key) === zone) return batch.confirm()
  if (zoneByKey.has(key)) throw keyReusedError(key)
  if (zoneByKey.size >= zoneChoicesMax) {
    throw new BazaarError('INVALID', `timeZone can be set ${zoneChoicesMax} times at most`)
  }

  // `since` is when the time zone takes effect. A new shop or an unchanged zone needs no such date and gets 0 ("always"),
  // which older releases can read too.
  const isNewShop = latest === 0 && batch.nextOrderNumber === batch.ledger.lastOrderNumber + 1
  const since = isNewShop || zone === getTimeZoneName(batch.zone) ? 0 : Math.max(batch.now, latest + 1)
  const version = Math.max(batch.format, since === 0 ? 3 : 5)
  return batch.accept({ ...createFormatEvent(version, { zone }), since, chosenBy: key }, {})
}
