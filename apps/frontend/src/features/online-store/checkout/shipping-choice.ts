import {
  BazaarError,
  type DeliveryLine,
  type DeliveryOption,
  findDeliveryOption,
  getCartDelivery,
  isPickupMethod,
  listDeliveryOptions,
  maxPrice,
  type ShippingMethod,
} from '@bazaar/contract'
import type { SessionRequest } from '../stripe/types.ts'

export type Shipping = NonNullable<SessionRequest['shipping']> & Pick<ShippingMethod, 'text'>

export interface ShippingChoice {
  /** The title of a shipping method. */
  readonly delivery?: string | undefined
  /** The method's position in the store's settings. */
  readonly deliveryIndex?: number | undefined
  readonly country?: string | undefined
}

/**
 * Returns the chosen shipping method, with its price for this cart. Null if the cart needs none.
 *
 * @throws BazaarError `INVALID` if the method can't deliver this cart to this country, or its price is above the limit
 */
export function chooseShipping(
  methods: readonly ShippingMethod[],
  lines: readonly DeliveryLine[],
  choice: ShippingChoice,
): Shipping | null {
  const { delivery, deliveryIndex, country } = choice
  const need = getCartDelivery(lines)
  const isChosen = delivery !== undefined || deliveryIndex !== undefined
  if (need === 'none') return null
  if (need === 'ship' && methods.length === 0) {
    throw new BazaarError('INVALID', 'this store has no shipping rate or pickup location', { cause: 'delivery' })
  }

  // A buyer who names a country expects a package, so a pickup is never their default.
  const options = listDeliveryOptions(methods, lines, country)
  const expectsPackage = need === 'ship' && country !== undefined
  const defaultOption = options.find(option => !expectsPackage || !isPickupMethod(option))

  const option = isChosen ? findDeliveryOption(options, delivery, deliveryIndex) : defaultOption
  if (option === undefined) throw explainMissingOption(options, need === 'pickup', choice)
  assertChargeable(option.price)

  // Stripe then accepts only an address in the country that the price is for.
  const countries = country === undefined || isPickupMethod(option) ? option.countries : [country]
  return { title: option.title, price: option.price, countries, ...(option.text && { text: option.text }) }
}

/** Shipping is charged per item, so it can add up to more than any price may be. */
function assertChargeable(price: number): void {
  if (price <= maxPrice) return

  const message = `shipping costs ${price}, which is above the maximum of ${maxPrice}; split your order`
  throw new BazaarError('INVALID', message, { cause: 'maximum-total' })
}

function explainMissingOption(
  options: readonly DeliveryOption[],
  isPickupOnly: boolean,
  { delivery, deliveryIndex, country }: ShippingChoice,
): BazaarError {
  if (!isPickupOnly && country !== undefined && options.every(isPickupMethod)) {
    return new BazaarError('INVALID', `this store doesn't ship to ${country}`, { cause: 'country' })
  }

  const rule =
    delivery === undefined
      ? `deliveryIndex must be one of ${options.map(({ index }) => index).join(', ')}, got ${deliveryIndex}`
      : `delivery must be one of ${options.map(({ title }) => JSON.stringify(title)).join(', ')}, got ${JSON.stringify(delivery)}`

  return isPickupOnly
    ? new BazaarError('INVALID', `an item is pickup only, so ${rule}`, { cause: 'pickup-only' })
    : new BazaarError('INVALID', rule, { cause: 'delivery' })
}
