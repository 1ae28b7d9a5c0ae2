import type { ProductContent } from '@bazaar/contract'
import { language, t } from '../../shared/i18n.ts'
import { formatStorePrice, storefrontInfo } from '../store-info.ts'

const regionNames = new Intl.DisplayNames(language, { type: 'region' })

/** Says how a product reaches the customer, and the least that this costs. */
export function getShippingNote({
  delivery,
  extraShipping,
}: Pick<ProductContent, 'delivery' | 'extraShipping'>): string {
  if (delivery === 'none') return t('No shipping needed.')

  const allMethods = storefrontInfo.value.delivery
  const methods = allMethods.filter(({ countries }) => countries.length > 0)
  if (delivery === 'pickup' || (methods.length === 0 && allMethods.length > 0)) return t('Pickup only.')

  const [cheapest] = methods.sort((a, b) => a.price - b.price)
  if (cheapest === undefined) return ''

  const note = describeRate(cheapest.price + extraShipping, cheapest.countries)
  return methods.length < allMethods.length ? `${note} ${t('Pickup is available too.')}` : note
}

function describeRate(amount: number, [code = '', ...otherCodes]: readonly string[]): string {
  const price = formatStorePrice(amount)
  if (otherCodes.length > 0) return t('Shipping from {price}.', { price })

  const country = regionNames.of(code) ?? code
  if (amount === 0) return t('Free shipping to {country}.', { country })
  return t('Shipping to {country} from {price}.', { country, price })
}
