/** What depends on where a store sells, and on where its buyer lives. */

import { euCountries } from '../rules/shipping-rules.ts'

const europeanCurrencies = 'ALL BAM BGN CHF CZK DKK EUR GBP GIP HUF ISK MDL MKD NOK PLN RON RSD SEK UAH'.split(' ')

/** The EU, those of its regions that have a code of their own, and the rest of the European Economic Area. */
const eeaCountries = new Set([...euCountries, ...'AX GF GP MF MQ RE YT IS LI NO'.split(' ')])

/** Where `$` means a local dollar or peso. */
const otherDollarCountries = new Set(
  'AG AR AU BB BM BN BS BZ CA CL CO DM DO FJ GD GY HK JM KN KY LC LR MX NA NZ SB SG SR TT TW UY VC'.split(' '),
)

export interface RegionSettings {
  readonly euRules: boolean | null
  readonly currency: string
  readonly delivery: readonly { readonly countries: readonly string[] }[]
}

/** Whether the store shows the withdrawal link and its wording, and asks for the EU's product details. */
export function followsEuRules({ euRules, currency, delivery }: RegionSettings): boolean {
  if (euRules !== null) return euRules

  const shipsToEea = delivery.some(({ countries }) => countries.some(code => eeaCountries.has(code)))
  return shipsToEea || europeanCurrencies.includes(currency)
}

/** Whether the store calls its tax VAT. Shipping to Europe doesn't change what a seller's own tax is called. */
export function callsTaxVat({ euRules, currency }: Omit<RegionSettings, 'delivery'>): boolean {
  return euRules === true || europeanCurrencies.includes(currency)
}

/** US dollars are the only currency with a bare `$` in the store's languages. The others have `CA$` and the like. */
export function chooseCurrencyDisplay(
  currency: string,
  buyerCountries: readonly (string | null | undefined)[],
): 'code' | 'symbol' {
  return currency === 'USD' && buyerCountries.some(code => otherDollarCountries.has(code ?? '')) ? 'code' : 'symbol'
}
