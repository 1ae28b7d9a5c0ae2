import { normalizeForSearch } from '@bazaar/contract/product-name'
import { language, t } from '../../../shared/i18n.ts'

/** Country codes to leave out, because Stripe takes no address there (https://docs.stripe.com/api/checkout/sessions/create). */
const notAtStripe = 'AS CC CP CQ CU CX DG EA EU EZ FM HM IC IR KP MH MP NF PW QO SD SY UM UN VI XA XB ZZ'.split(' ')
const union = 'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK'.split(' ')

const names = new Intl.DisplayNames(language, { type: 'region', fallback: 'none' })
const letters = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ']

const everywhere = letters
  .flatMap(first => letters.map(second => first + second))
  // Leaves out old codes, which `Intl.Locale` replaces by newer ones, such as UK by GB.
  .filter(code => new Intl.Locale(`und-${code}`).region === code && names.of(code) && !notAtStripe.includes(code))

/** The country codes for each text that people may type, such as `germany`, `de` or `eu` */
const known = new Map<string, readonly string[]>(
  [new Intl.DisplayNames('en', { type: 'region' }), names].flatMap(names =>
    everywhere.flatMap((code): [string, string[]][] => [
      [normalizeForSearch(names.of(code) ?? code), [code]],
      [normalizeForSearch(code), [code]],
    ]),
  ),
)

for (const [name, codes] of [
  ['usa', ['US']],
  ['uk', ['GB']],
  ['eu', union],
  [normalizeForSearch(t('everywhere')), everywhere],
] as const) {
  known.set(name, codes)
}

/** Reads “Germany, AT and France”, “EU” or “everywhere” as codes. A text that is no country comes back as `unknown`. */
export function parseCountries(text: string): { codes: readonly string[]; unknown?: string | undefined } {
  const codesOf = (part: string) => known.get(normalizeForSearch(part.trim()))
  // Splits a part at “and” only if the whole part is no country, because some countries have an “and” in their names.
  const parts = text.split(/[,;]/).flatMap(part => (codesOf(part) ? part : part.split(/ (?:and|und|&) /)))
  const typed = parts.filter(part => part.trim() !== '')
  const unknown = typed.find(part => codesOf(part) === undefined)?.trim()

  return { codes: [...new Set(typed.flatMap(part => codesOf(part) ?? []))], unknown }
}

export function formatCountries(codes: readonly string[]): string {
  const isSame = (others: readonly string[]) => String([...codes].sort()) === String(others)
  if (isSame(union)) return 'EU'
  return isSame(everywhere) ? t('everywhere') : codes.map(code => names.of(code) ?? code).join(', ')
}
