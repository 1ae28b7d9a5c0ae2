import { normalizeTimeZone } from '@bazaar/contract/util/days'

/** These zones have their sign reversed: `Etc/GMT-5` is five hours ahead of UTC. Firefox lists them. */
const isReversed = (zone: string): boolean => /^Etc\/GMT[+-]/.test(zone)

export const listTimeZones = (): string[] => Intl.supportedValuesOf('timeZone').filter(zone => !isReversed(zone))

/**
 * Returns the time zone with this name, or the only one that is named after this city. A zone with a reversed sign is
 * found only if it's already the shop's.
 */
export function findTimeZone(text: string, currentZone: string): string | undefined {
  const name = text
    .normalize('NFD')
    .replace(/[\p{M}.'’]/gu, '')
    .replace(/\s+/g, '_')
    .toLowerCase()
  const zones = listTimeZones()
  const listed = zones.filter(zone => zone.toLowerCase().endsWith(`/${name}`))

  // Some browsers list a renamed city under its old name only, such as Calcutta, but understand the new one too.
  const regions = new Set(zones.map(zone => zone.split('/')[0]))
  const unlisted = new Set([...regions].flatMap(region => normalizeTimeZone(`${region}/${name}`) ?? []))

  const matches = listed.length > 0 ? listed : [...unlisted]
  const found = normalizeTimeZone(name) ?? (matches.length === 1 ? matches[0] : undefined)
  return found !== undefined && isReversed(found) && found !== currentZone ? undefined : found
}
