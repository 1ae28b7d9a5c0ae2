/** The customer's country, the shipping methods that serve it, and what the cart costs. */

import {
  findDeliveryOption,
  getCartDelivery,
  isPickupMethod,
  listDeliveryOptions,
} from '@bazaar/contract/cart-delivery'
import { computed } from '@preact/signals'
import { storefrontInfo } from '../store-info.ts'
import { cart } from './cart.ts'
import { orderableLines } from './cart-items.ts'

/** ISO 3166 leaves this code to its users. Here it stands for every country that the store doesn't list. */
export const otherCountry = 'ZZ'

export const cartDelivery = computed(() => getCartDelivery(orderableLines.value))

/** The countries that this cart can be shipped to. */
export const shippingCountries = computed(() => {
  const options = listDeliveryOptions(storefrontInfo.value.delivery, orderableLines.value)
  return [...new Set(options.flatMap(({ countries }) => countries))]
})

export const cartCountry = computed(() => cart.value.country ?? guessCountry())

/** The country that the visitor chose for shipping, and that of their browser's first language. */
export const listVisitorCountries = () => [cart.value.country, navigator.languages.flatMap(listRegions)[0]]

function guessCountry(): string {
  const regions = navigator.languages.flatMap(listRegions)

  // A cart from an older release has a shipping method, but no country.
  const chosen = storefrontInfo.value.delivery.find(({ title }) => title === cart.value.delivery)
  const chosenCountries = shippingCountries.value.filter(code => chosen?.countries.includes(code))
  const served = chosenCountries.length > 0 ? chosenCountries : shippingCountries.value

  return regions.find(code => served.includes(code)) ?? chosenCountries[0] ?? regions[0] ?? otherCountry
}

/** Returns `AT` for `de-AT`, and `DE` for `de`. Plain `en` says nothing about where someone lives. */
function listRegions(tag: string): string[] {
  try {
    const { region = '' } = new Intl.Locale(tag).maximize()
    return tag !== 'en' && /^[A-Z]{2}$/.test(region) ? [region] : []
  } catch {
    return []
  }
}

export const deliveryOptions = computed(() =>
  listDeliveryOptions(storefrontInfo.value.delivery, orderableLines.value, cartCountry.value),
)

/** True if the store ships, but not to the customer's country. */
export const isCountryUnserved = computed(
  () => shippingCountries.value.length > 0 && deliveryOptions.value.every(isPickupMethod),
)

/** Someone whom the store can't ship to has to choose pickup themselves, or they might expect a package. */
export const selectedDelivery = computed(() => {
  const { delivery, deliveryIndex } = cart.value
  const chosen = findDeliveryOption(deliveryOptions.value, delivery, deliveryIndex)
  if (chosen !== undefined || isCountryUnserved.value) return chosen

  return deliveryOptions.value.find(option => !isPickupMethod(option)) ?? deliveryOptions.value[0]
})

export const cartSubtotal = computed(() =>
  orderableLines.value.reduce((sum, { price, quantity }) => sum + quantity * price, 0),
)

/** The total before any discount code, and before the tax that Stripe adds. */
export const cartTotal = computed(() => cartSubtotal.value + (selectedDelivery.value?.price ?? 0))
