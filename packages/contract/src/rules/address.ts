import { formatAddress } from 'localized-address-format'
import type { Address } from '../api/buyer.ts'

/** A recipient's name and address, line by line, with the country's name in `language`. */
export function formatAddressLines(
  name: string | null | undefined,
  address: Partial<Address> | null | undefined,
  language: string,
): string[] {
  const { line1, line2, postal_code: postalCode, city, state } = address ?? {}
  const country = address?.country ?? ''

  const place = isPostalCodeLast(country) ? [city, state, postalCode] : [postalCode, city, state]
  const isCountryCode = /^[A-Z]{2}$/.test(country)
  const countryName = isCountryCode ? new Intl.DisplayNames(language, { type: 'region' }).of(country) : country

  return [name, line1, line2, place.filter(Boolean).join(' '), countryName].flatMap(line => line || [])
}

/**
 * Looks the order up in the formats of Google's libaddressinput. The formats don't lay out the address itself, because
 * they drop what a country doesn't require, such as a British county or a Japanese city.
 */
function isPostalCodeLast(country: string): boolean {
  const sample = formatAddress({ postalCountry: country, locality: '{city}', postalCode: '{code}' }, 'latin').join()
  return sample.indexOf('{code}') > sample.indexOf('{city}')
}
