import { BazaarError, type Command, dayOf, formatFact, zoneName, zoneNamed, zoneRule } from '@bazaar/contract'
import type { Batch, Ruling } from './batch.ts'
import { keyReused } from './refusals.ts'

/** The maximum number of time zone changes in a shop. Limited because status responses list every change. */
const zoneChoicesMax = 1000

/** Accepts or refuses a `clock` command. Such a command either sets the time zone or corrects timestamps in the future. */
export function judgeClock(batch: Batch, command: Command & { type: 'clock' }): Ruling {
  const { key } = command
  const { latest, zoneOfKey } = batch.ledger.times
  if ('today' in command) {
    const today = dayOf(batch.now, batch.zone)
    if (command.today !== today) {
      const why = `today is ${today} in ${zoneName(batch.zone)} by the shop's clock, not ${command.today}`
      throw new BazaarError('INVALID', `${why}: if that is wrong, set the clock of the shop's machine first`)
    }

    return latest > batch.now ? batch.accept({ type: 'clock', at: batch.now, key }, {}) : batch.confirm()
  }

  const zone = zoneNamed(command.timeZone)
  if (zone === undefined) {
    throw new BazaarError('INVALID', `timeZone must be ${zoneRule}, got ${JSON.stringify(command.timeZone)}`)
  }
  if (zoneOfKey.get(key) === zone) return batch.confirm()
  if (zoneOfKey.has(key)) throw keyReused(key)
  if (zoneOfKey.size >= zoneChoicesMax) {
    throw new BazaarError('INVALID', `timeZone can be set ${zoneChoicesMax} times at most`)
  }

  // `since` is when the time zone takes effect. A new shop or an unchanged zone needs no such date and gets 0 ("always"),
  // which older releases can read too.
  const isNewShop = latest === 0 && batch.nextOrder === batch.ledger.lastOrder + 1
  const since = isNewShop || zone === zoneName(batch.zone) ? 0 : Math.max(batch.now, latest + 1)
  const version = Math.max(batch.format, since === 0 ? 3 : 5)
  return batch.accept({ ...formatFact(version, { zone }), since, chosenBy: key }, {})
}
