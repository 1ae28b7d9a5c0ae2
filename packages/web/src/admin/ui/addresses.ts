import type { Buyer } from '@bazaar/contract'
import { formatAddressLines as formatLines } from '@bazaar/contract/rules/address'
import { language } from '../../shared/i18n.ts'

/** Codes that name groups of countries or nothing real, so no parcel can go there. */
const nonCountries = ['EU', 'EZ', 'QO', 'UN', 'XA', 'XB', 'ZZ']

const regionNames = new Intl.DisplayNames(language, { type: 'region' })

export const getCountryName = (code: string): string => (/^[A-Z]{2}$/.test(code) && regionNames.of(code)) || code

let sortedCountries: readonly string[] | undefined

/** Every country's code, sorted by its name. */
export function listCountries(): readonly string[] {
  const letters = [...'ABCDEFGHIJKLMNOPQRSTUVWXYZ']

  // `Intl.Locale` replaces deprecated codes with current ones, such as UK with GB.
  const isCountry = (code: string) =>
    getCountryName(code) !== code && new Intl.Locale(`und-${code}`).region === code && !nonCountries.includes(code)

  sortedCountries ??= letters
    .flatMap(first => letters.map(second => first + second))
    .filter(isCountry)
    .sort((a, b) => getCountryName(a).localeCompare(getCountryName(b), language))
  return sortedCountries
}

/** The recipient's name and address, line by line. */
export function formatAddressLines(buyer: Buyer | undefined): string[] {
  return formatLines(buyer?.name, buyer?.address, language)
}
