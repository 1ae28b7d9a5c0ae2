import { normalizeForSearch } from '@bazaar/contract/product-name'
import { language, t } from '../../../shared/i18n.ts'

/**
 * The regions for which Stripe doesn't collect shipping addresses.
 * See https://docs.stripe.com/api/checkout/sessions/create.
 */
const unsupportedByStripe = 'AS CC CP CQ CU CX DG EA EU EZ FM HM IC IR KP MH MP NF PW QO SD SY UM UN VI XA XB ZZ'.split(
  ' ',
)
const euCountries = 'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK'.split(' ')

const regionNames = new Intl.DisplayNames(language, { type: 'region', fallback: 'none' })
const letters = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ']

const allCountries = letters
  .flatMap(first => letters.map(second => first + second))
  // Leave out deprecated codes, which `Intl.Locale` replaces with current ones, such as UK with GB.
  .filter(
    code =>
      new Intl.Locale(`und-${code}`).region === code && regionNames.of(code) && !unsupportedByStripe.includes(code),
  )

/** The country codes for each text that a user may type, such as `germany`, `de`, or `eu`. */
const codesByName = new Map<string, readonly string[]>()

for (const displayNames of [new Intl.DisplayNames('en', { type: 'region' }), regionNames]) {
  for (const code of allCountries) {
    codesByName.set(normalizeForSearch(displayNames.of(code) ?? code), [code])
    codesByName.set(normalizeForSearch(code), [code])
  }
}

codesByName.set('usa', ['US'])
codesByName.set('uk', ['GB'])
codesByName.set('eu', euCountries)
codesByName.set(normalizeForSearch(t('everywhere')), allCountries)

/** Parses "Germany, AT and France", "EU", or "everywhere". `unknown` is the first part that isn't a country. */
export function parseCountries(text: string): { codes: readonly string[]; unknown?: string | undefined } {
  const lookUpCodes = (part: string) => codesByName.get(normalizeForSearch(part.trim()))

  // Split at "and" only if the whole part isn't a country, because some countries have "and" in their names.
  const parts = text.split(/[,;]/).flatMap(part => (lookUpCodes(part) ? part : part.split(/ (?:and|und|&) /)))
  const entries = parts.filter(part => part.trim() !== '')
  const unknown = entries.find(part => lookUpCodes(part) === undefined)?.trim()

  return { codes: [...new Set(entries.flatMap(part => lookUpCodes(part) ?? []))], unknown }
}

export function formatCountries(codes: readonly string[]): string {
  const isExactly = (sortedCodes: readonly string[]) => String([...codes].sort()) === String(sortedCodes)
  if (isExactly(euCountries)) return 'EU'
  return isExactly(allCountries) ? t('everywhere') : codes.map(code => regionNames.of(code) ?? code).join(', ')
}
