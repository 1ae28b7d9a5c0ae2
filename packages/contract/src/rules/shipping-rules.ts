/** Which countries and titles a shipping method may have. The admin and the server apply the same rules. */

export const euCountries: readonly string[] =
  'AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MT NL PL PT RO SE SI SK'.split(' ')

/**
 * Stripe doesn't collect shipping addresses in these regions (https://docs.stripe.com/api/checkout/sessions/create).
 */
const unsupportedByStripe = /* @__PURE__ */ new Set(
  /* @__PURE__ */ 'AS CC CP CQ CU CX DG EA FM HM IC IR KP MH MP NF PW SY UM VI'.split(' '),
)

/** These codes have a name, but stand for a group of countries or for nothing real. */
const groupCodes = new Set(['EU', 'EZ', 'QO', 'UN', 'XA', 'XB', 'ZZ'])

/** Created on first use, because loading the names slows down the start of every process. */
let regionNames: Intl.DisplayNames | undefined

/** Says what is wrong with a two-letter code and how to fix it. Returns null if the store can ship there. */
export function findCountryProblem(code: string): string | null {
  regionNames ??= new Intl.DisplayNames('en', { type: 'region', fallback: 'none' })

  if (code === 'EU') return `EU isn't a country, so list its members: ${euCountries.join(', ')}`
  if (groupCodes.has(code) || regionNames.of(code) === undefined) {
    return `${code} isn't a country, so use an ISO 3166 code such as DE or GB`
  }

  const currentCode = toCurrentCode(code)
  if (currentCode !== code) return `${code} isn't a country code, so use ${currentCode} for ${regionNames.of(code)}`

  return unsupportedByStripe.has(code) ? `Stripe doesn't accept addresses in ${regionNames.of(code)} (${code})` : null
}

/** Saved settings may have codes such as UK and EU. This returns the countries that the seller meant by them. */
export function expandCountries(codes: readonly string[]): string[] {
  const countries = codes.flatMap(code => (code === 'EU' ? euCountries : toCurrentCode(code)))
  return [...new Set(countries)]
}

/** `Intl.Locale` replaces a deprecated code with the current one, such as UK with GB. */
function toCurrentCode(code: string): string {
  return new Intl.Locale(`und-${code}`).region ?? code
}

/** Customers can't tell two titles apart if they differ only in case or spaces. */
export function normalizeShippingTitle(title: string): string {
  return title.normalize('NFKC').replaceAll(/\s/g, '').toLowerCase()
}

/** Returns the index of the first title that repeats an earlier one, or -1. Repeats that are already saved may stay. */
export function findNewDuplicateTitle(titles: readonly string[], savedTitles: readonly string[]): number {
  const keys = titles.map(normalizeShippingTitle)
  const savedKeys = savedTitles.map(normalizeShippingTitle)
  const count = (list: readonly string[], key: string) => list.filter(other => other === key).length

  return keys.findIndex((key, index) => count(keys.slice(0, index + 1), key) > Math.max(1, count(savedKeys, key)))
}
