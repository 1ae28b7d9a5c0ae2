import type { BuyerOrder } from '@bazaar/contract'
import { language, t } from '../../shared/i18n.ts'
import { storefrontInfo } from '../catalog.ts'

type Props = { order: Pick<BuyerOrder, 'delivery' | 'shippingAddress' | 'tracking'> }

/** Where an order goes and how to follow it, or where to pick it up. */
export function DeliveryDetails({ order: { delivery, shippingAddress, tracking } }: Props) {
  const methodText = storefrontInfo.value?.delivery.find(({ title }) => title === delivery?.title)?.text

  return (
    <div class="delivery">
      {tracking && (
        <div>
          <h2>{t('Tracking number')}</h2>
          <p>{`${tracking.carrier} ${tracking.number}`}</p>
          {/* Without `noreferrer`, the carrier could see this page's URL, which is the buyer's secret. */}
          {tracking.url && (
            <a class="link" href={tracking.url} target="_blank" rel="noreferrer">
              {t('Track package')}
            </a>
          )}
        </div>
      )}
      {delivery?.isPickup && (
        <div>
          <h2>{t('Pickup')}</h2>
          <p class="text">{joinLines([delivery.title, methodText])}</p>
        </div>
      )}
      {shippingAddress && (
        <div>
          <h2>{t('Shipping address')}</h2>
          <p class="text">{formatAddress(shippingAddress)}</p>
        </div>
      )}
    </div>
  )
}

/** These countries write the postal code after the city. */
const cityFirstCountries = ['US', 'CA', 'GB', 'IE', 'AU', 'NZ']

function formatAddress(address: NonNullable<BuyerOrder['shippingAddress']>): string {
  const { name, line1, line2, postal_code: postalCode, city, state, country } = address
  const place = cityFirstCountries.includes(country ?? '') ? [city, state, postalCode] : [postalCode, city, state]
  const countryName = country && new Intl.DisplayNames(language, { type: 'region' }).of(country)

  return joinLines([name, line1, line2, place.filter(Boolean).join(' '), countryName])
}

const joinLines = (lines: readonly (string | null | undefined)[]): string => lines.filter(Boolean).join('\n')
