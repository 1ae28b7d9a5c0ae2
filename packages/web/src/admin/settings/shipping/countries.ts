import { euCountries, findCountryProblem } from '@bazaar/contract/rules/shipping-rules'
import { t } from '../../../shared/i18n.ts'
import { getCountryName, listCountries } from '../../ui/addresses.ts'

/** A summary names this many countries, and counts the rest. */
const maxNamedCountries = 3

/** Every country that the store can ship to, sorted by name. */
export const allCountries = listCountries().filter(code => findCountryProblem(code) === null)

/** Summarizes countries, such as "Germany, Austria", "26 EU countries" or "Worldwide". */
export function summarizeCountries(codes: readonly string[]): string {
  const count = codes.length
  const missing = allCountries.filter(code => !codes.includes(code))
  const formatNames = (list: readonly string[]) => list.map(getCountryName).join(', ')

  if (count <= maxNamedCountries) return formatNames(codes)
  if (missing.length === 0) return t('Worldwide')
  if (missing.length <= maxNamedCountries) return t('Worldwide except {names}', { names: formatNames(missing) })
  if (codes.every(code => euCountries.includes(code))) {
    return count === euCountries.length ? t('European Union') : t('{count} EU countries', { count })
  }
  if (missing.length < count) return t('{count} countries', { count })

  const named = codes.slice(0, maxNamedCountries - 1)
  return t('{names}, and {count} more', { names: formatNames(named), count: count - named.length })
}
