/** The parts of an order that every list on the Ship screen shows. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { describeObstacle } from '@bazaar/products'
import { t } from '../../shared/i18n.ts'
import { getOrderedTitle, getUnreturnedLines } from '../orders/model/order-helpers.ts'
import { needsShipping } from '../orders/model/parcel-contents.ts'
import { getMissingProducts } from '../orders/model/shortages.ts'
import { formatInteger } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { getCountryName } from '../ui/addresses.ts'
import { Badge } from '../ui/layout.tsx'
import { Thumbnail } from '../ui/thumbnail.tsx'
import { hasOutdatedLabel } from './outdated-labels.tsx'
import { getOtherPacker } from './packing-claims.ts'
import { canShip, getNotes, getRecipient, getShippingMethod, lacksExpectedAddress } from './ship-orders.ts'

type OrderProps = { order: OrderWithBuyer }
type RecipientProps = OrderProps & { detail?: string | null; warning?: string | null }

/** Who gets the order and how, as a link to the order. `warning` replaces the reason why it can't be shipped. */
export function Recipient({ order, detail, warning = describeObstacle(order) }: RecipientProps) {
  const facts = [`#${order.number}`, getCountryName(order.buyer?.address?.country ?? ''), getShippingMethod(order)]
  const isOpen = canShip(order)
  const otherPacker = isOpen ? getOtherPacker(order) : undefined

  return (
    <a class="who" href={buildHref('orders', order.number)}>
      <b>{getRecipient(order)}</b> {order.payment?.isTest && <Badge tone="test">{t('Test')}</Badge>}
      <small>{facts.filter(Boolean).join(' · ')}</small>
      {detail && <small>{detail}</small>}
      {getNotes(order).map(note => (
        <small key={note}>{t('Note: {note}', { note })}</small>
      ))}
      {otherPacker && <small>{t('{name} is packing this order', { name: otherPacker })}</small>}
      {isOpen && <PackingWarnings order={order} />}
      {warning && <small class="due">{warning}</small>}
    </a>
  )
}

export function PackingWarnings({ order }: OrderProps) {
  const returnedLines = order.lines.filter(({ name, returned }) => returned > 0 && needsShipping(name))
  const warnings = [
    ...(lacksExpectedAddress(order) ? [t('No shipping address')] : []),
    ...(hasOutdatedLabel(order) ? [t('Address changed after the export')] : []),
    ...returnedLines.map(describeRemovedUnits),
    ...getMissingProducts(order).map(name => t('{product} is missing', { product: getOrderedTitle(order, name) })),
  ]

  return warnings.map(warning => (
    <small key={warning} class="due">
      {warning}
    </small>
  ))
}

/** The item list already shows what is left, so this must not read as something to subtract from it. */
function describeRemovedUnits({ name, title = name, quantity, returned }: OrderWithBuyer['lines'][number]): string {
  if (returned === quantity) return t('Don’t pack {product}', { product: title })

  return t('Pack only {units} × {product}, not the {ordered} ordered', {
    units: formatInteger(quantity - returned),
    product: title,
    ordered: formatInteger(quantity),
  })
}

export const ItemList = ({ order }: OrderProps) => (
  <ul class="items">
    {getUnreturnedLines(order).map(({ name, title, units }) => (
      <li key={name} class="row">
        <Thumbnail sku={name} />
        <span>
          <b class={units > 1 ? 'many' : undefined}>{formatInteger(units)}&nbsp;×</b> {title}
          {!needsShipping(name) && <small>{t('Needs no shipping')}</small>}
        </span>
      </li>
    ))}
  </ul>
)
