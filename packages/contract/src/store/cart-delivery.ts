// The storefront and the checkout share these rules, so that the buyer is charged what the cart showed.

import { calculateShippingPrice, sumAmounts, sumLineItems } from '../rules/money.ts'
import { expandCountries } from '../rules/shipping-rules.ts'
import type { ListingDelivery } from './listing.ts'
import type { ShippingMethod } from './store-settings.ts'

/** How many products the cart looks up with one request. Their names have to fit in a URL. */
export const maxCartLookupItems = 25

export interface DeliveryLine {
  readonly quantity: number
  readonly delivery: ListingDelivery
  /** Per unit. */
  readonly extraShipping?: number
}

/** A shipping method with its price for one cart. It's a pickup if it has no countries. */
export interface DeliveryOption extends ShippingMethod {
  /** The position among the store's methods. Undefined for the fallback pickup. */
  readonly index: number | undefined
}

/** Pickup-only items must be sellable even if the store has no pickup location. */
const fallbackPickup: DeliveryOption = { title: 'Pickup', countries: [], price: 0, index: undefined }

export const isPickupMethod = ({ countries }: { countries: readonly string[] }): boolean => countries.length === 0

/** One pickup-only item makes the whole order a pickup. */
export function getCartDelivery(lines: readonly DeliveryLine[]): ListingDelivery {
  if (lines.some(({ delivery }) => delivery === 'pickup')) return 'pickup'
  return lines.some(({ delivery }) => delivery === 'ship') ? 'ship' : 'none'
}

/** The methods that can deliver a cart, in the seller's order. A pickup serves every country. */
export function listDeliveryOptions(
  methods: readonly ShippingMethod[],
  lines: readonly DeliveryLine[],
  country?: string,
): DeliveryOption[] {
  const need = getCartDelivery(lines)
  if (need === 'none') return []

  const itemCount = lines.reduce((sum, { quantity, delivery }) => (delivery === 'none' ? sum : sum + quantity), 0)
  const extraShipping = sumLineItems(
    lines.map(line => ({ ...line, price: line.extraShipping ?? 0 })),
    ({ quantity, delivery }) => (delivery === 'ship' ? quantity : 0),
  )

  const options = methods.map((method, index) => ({
    ...method,
    index,
    countries: expandCountries(method.countries),
    price: sumAmounts([calculateShippingPrice(method, itemCount), isPickupMethod(method) ? 0 : extraShipping]),
  }))

  if (need === 'pickup') return options.some(isPickupMethod) ? options.filter(isPickupMethod) : [fallbackPickup]
  return options.filter(option => country === undefined || isPickupMethod(option) || option.countries.includes(country))
}

/** The cheapest method that isn't a pickup. Of several at one price, it's the seller's first. */
export function findCheapestRate(options: readonly DeliveryOption[]): DeliveryOption | undefined {
  return options.filter(option => !isPickupMethod(option)).sort((a, b) => a.price - b.price)[0]
}

/** The rate that a product page quotes: the cheapest for one item, to `country` or else to anywhere. */
export function findQuotedRate(
  methods: readonly ShippingMethod[],
  country?: string,
  extraShipping = 0,
): DeliveryOption | undefined {
  return findCheapestRate(listDeliveryOptions(methods, [{ quantity: 1, delivery: 'ship', extraShipping }], country))
}

/**
 * The country that a cart starts with: one of the quoted rate. A browser's language says little about where its user
 * lives, so `browserRegions` only decides among that rate's countries, and only if the currency's isn't one of them.
 */
export function findDefaultCountry(
  methods: readonly ShippingMethod[],
  currency: string,
  browserRegions: readonly string[],
): string | undefined {
  const countries = findQuotedRate(methods)?.countries ?? []

  // An ISO 4217 code starts with the code of its country, as in AUD.
  return [currency.slice(0, 2), ...browserRegions].find(code => countries.includes(code)) ?? countries[0]
}

/** The title decides, because the seller may have reordered the methods. The index tells equal titles apart. */
export function findDeliveryOption(
  options: readonly DeliveryOption[],
  title: string | undefined,
  index: number | undefined,
): DeliveryOption | undefined {
  if (title === undefined) return index === undefined ? undefined : options.find(option => option.index === index)

  const namesakes = options.filter(option => option.title === title)
  return namesakes.find(option => option.index === index) ?? namesakes[0]
}
