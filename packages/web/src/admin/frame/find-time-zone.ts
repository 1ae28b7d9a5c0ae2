import { normalizeTimeZone } from '@bazaar/contract/util/days'

/** Returns the time zone with this name, or the only one that is named after this city. */
export function findTimeZone(text: string): string | undefined {
  const name = text
    .normalize('NFD')
    .replace(/[\p{M}.'’]/gu, '')
    .replace(/\s+/g, '_')
    .toLowerCase()
  const zones = Intl.supportedValuesOf('timeZone')
  const listed = zones.filter(zone => zone.toLowerCase().endsWith(`/${name}`))

  // Some browsers list a renamed city under its old name only, such as Calcutta, but understand the new one too.
  const regions = new Set(zones.map(zone => zone.split('/')[0]))
  const unlisted = new Set([...regions].flatMap(region => normalizeTimeZone(`${region}/${name}`) ?? []))

  const matches = listed.length > 0 ? listed : [...unlisted]
  return normalizeTimeZone(name) ?? (matches.length === 1 ? matches[0] : undefined)
}
