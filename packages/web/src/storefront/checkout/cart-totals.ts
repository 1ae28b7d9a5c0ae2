/** The customer's country, the shipping methods that serve it, and what the cart costs. */

import {
  findCheapestRate,
  findDefaultCountry,
  findDeliveryOption,
  getCartDelivery,
  isPickupMethod,
  listDeliveryOptions,
} from '@bazaar/contract/store/cart-delivery'
import { computed } from '@preact/signals'
import { otherCountry, storefrontInfo } from '../state/store-info.ts'
import { cart } from './cart.ts'
import { orderableLines } from './cart-items.ts'

export const cartDelivery = computed(() => getCartDelivery(orderableLines.value))

/** The countries that this cart can be shipped to. */
export const shippingCountries = computed(() => {
  const options = listDeliveryOptions(storefrontInfo.value.delivery, orderableLines.value)
  return [...new Set(options.flatMap(({ countries }) => countries))]
})

export const cartCountry = computed(() => cart.value.country ?? getDefaultCountry())

export const listBrowserRegions = (): string[] => navigator.languages.flatMap(listRegions)

function getDefaultCountry(): string {
  const { delivery: methods, currency } = storefrontInfo.value

  // An old cart has a shipping method, but no country.
  const chosen = methods.filter(method => method.title === cart.value.delivery && !isPickupMethod(method))

  return findDefaultCountry(chosen.length > 0 ? chosen : methods, currency, listBrowserRegions()) ?? otherCountry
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

/** True if the cart needs shipping, and the store has neither a rate nor a pickup location. */
export const isUndeliverable = computed(
  () => cartDelivery.value === 'ship' && storefrontInfo.value.delivery.length === 0,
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

  return findCheapestRate(deliveryOptions.value) ?? deliveryOptions.value[0]
})

export const cartSubtotal = computed(() =>
  orderableLines.value.reduce((sum, { price, quantity }) => sum + quantity * price, 0),
)

/** The total before any discount code, and before the tax that Stripe adds. */
export const cartTotal = computed(() => cartSubtotal.value + (selectedDelivery.value?.price ?? 0))
