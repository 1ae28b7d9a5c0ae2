import type { ProductContent } from '@bazaar/contract'
import { findQuotedRate, isPickupMethod } from '@bazaar/contract/store/cart-delivery'
import { language, t } from '../../shared/i18n.ts'
import { chosenCountry, formatStorePrice, otherCountry, storefrontInfo } from '../state/store-info.ts'

const regionNames = new Intl.DisplayNames(language, { type: 'region' })

/** Says how a product reaches the customer, and the least that this costs, to their country if they've chosen one. */
export function getShippingNote({
  delivery,
  extraShipping,
}: Pick<ProductContent, 'delivery' | 'extraShipping'>): string {
  if (delivery === 'none') return t('No shipping needed.')

  const methods = storefrontInfo.value.delivery
  const hasPickup = methods.some(isPickupMethod)
  if (delivery === 'pickup' || (hasPickup && methods.every(isPickupMethod))) return t('Pickup only.')
  if (methods.length === 0) return ''

  const country = chosenCountry.value
  const rate = findQuotedRate(methods, country, extraShipping)
  if (rate === undefined) return `${describeUnserved(country)} ${hasPickup ? t('Pickup is available.') : ''}`.trim()

  const note = describeRate(rate.price, country === undefined ? rate.countries : [country])
  return hasPickup ? `${note} ${t('Pickup is available too.')}` : note
}

function describeUnserved(code = otherCountry): string {
  if (code === otherCountry) return t('We don’t ship to your country.')
  return t('We don’t ship to this country: {country}.', { country: regionNames.of(code) ?? code })
}

function describeRate(amount: number, [code = '', ...otherCodes]: readonly string[]): string {
  const price = formatStorePrice(amount)
  if (otherCodes.length > 0) return t('Shipping from {price}.', { price })

  const country = regionNames.of(code) ?? code
  if (amount === 0) return t('Free shipping to {country}.', { country })
  return t('Shipping to {country} from {price}.', { country, price })
}
