import type { StorefrontInfo, StorefrontPageData } from '@bazaar/contract'
import { isBeforeLaunch } from '@bazaar/contract/store/launch-time'
import { chooseCurrencyDisplay } from '@bazaar/contract/store/region'
import { formatTaxNote } from '@bazaar/contract/store/tax-note'
import { computed, signal } from '@preact/signals'
import { getCurrencyFormatter } from '../../shared/format.ts'
import { language } from '../../shared/i18n.ts'

/** The store's public settings. `setPageData` fills this in before anything is rendered. */
export const storefrontInfo = signal({} as StorefrontInfo)

/** The server's time in ms, or null on the server and during hydration, since a cached page can't know it. */
export const storeTime = signal<number | null>(null)

/** ISO 3166 leaves this code to its users. Here it stands for every country that the store doesn't list. */
export const otherCountry = 'ZZ'

/** The country that the visitor chose in the cart. Undefined on the server and during hydration. */
export const chosenCountry = signal<string | undefined>(undefined)

/** The region of the browser's first language. Undefined on the server and during hydration. */
export const browserRegion = signal<string | undefined>(undefined)

let keepsLanguage = false

/** The server renders synchronously, so one page's data can't show up in another's. */
export function setPageData(data: StorefrontPageData): void {
  storefrontInfo.value = data.store
  keepsLanguage = data.keepsLanguage
}

/** The store's state. It switches to `open` locally at launch, so thousands of browsers don't all ask at once. */
export const storeState = computed(() => {
  const { state, opens } = storefrontInfo.value
  return state === 'soon' && (storeTime.value ?? 0) >= Date.parse(opens ?? '') ? 'open' : state
})

/** Whether a listing's launch is still to come. Until the page knows the time, it is. */
export const isUpcoming = (opens: string | null): opens is string =>
  opens !== null && isBeforeLaunch(opens, storeTime.value ?? 0)

/** The units that this visitor's own unpaid checkout holds, by name. Only the browser knows them. */
export const ownReservedUnits = signal<ReadonlyMap<string, number>>(new Map())

/** The same units, by the link of their listing. */
export const ownListingUnits = signal<ReadonlyMap<string, number>>(new Map())

export function formatStorePrice(amount: number): string {
  const { currency } = storefrontInfo.value
  const display = chooseCurrencyDisplay(currency, [chosenCountry.value, browserRegion.value])
  return getCurrencyFormatter(currency, display).format(amount)
}

/** The query that keeps the visitor's choice of language on the next page. */
export const getLanguageQuery = (): Record<string, string> => (keepsLanguage ? { lang: language } : {})

/** Returns a URL relative to the page's `<base>`, which is the shop's URL. `link` may have a query of its own. */
export function toStoreUrl(link: string, query: Record<string, string> = {}): string {
  const [path, ownQuery] = link.split('?')
  const addedQuery = new URLSearchParams({ ...getLanguageQuery(), ...query }).toString()
  const fullQuery = [ownQuery, addedQuery].filter(Boolean).join('&')

  return `${path || './'}${fullQuery && `?${fullQuery}`}`
}

/** Returns what the store says about tax next to its prices, or '' if it says nothing. */
export function getTaxNote(): string {
  return formatTaxNote(storefrontInfo.value, language)
}
