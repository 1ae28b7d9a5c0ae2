/** Links an order and its replacements to each other. */
import type { OrderDetails, OrderWithBuyer } from '@bazaar/contract'
import { formatUnits, listUnits } from '@bazaar/contract/rules/item-states'
import { hasItemsToShip } from '@bazaar/contract/rules/order-status'
import { getReplacedNumber } from '@bazaar/contract/rules/replacements'
import { listSentItems } from '@bazaar/contract/rules/sent-items'
import { t } from '../../../shared/i18n.ts'
import { useAsyncData } from '../../../shared/ui/hooks.ts'
import { buildHref } from '../../state/router.ts'
import { Notice } from '../../ui/layout.tsx'
import { getExchangedStates } from '../model/item-states.ts'
import { cachedOrders, getCachedOriginal } from '../model/order-cache.ts'
import type { OrderControls } from '../model/order-controls.ts'
import { summarizeLines } from '../model/order-helpers.ts'
import { getOrderStatus } from '../model/order-status.ts'
import { getPaidOrderNumber, type Item, loadReplacements } from '../model/replacements.ts'
import { listReturnRows, type ReturnRow } from '../model/return-plan.ts'
import { ExchangeSteps } from './exchange-steps.tsx'

export interface Replacements {
  /** Oldest first, including canceled ones. */
  readonly orders: readonly OrderWithBuyer[]
  /** What a return on this order can take back. */
  readonly rows: readonly ReturnRow[]
  /** The items of the original and of all its replacements. */
  readonly items: readonly Item[]
  readonly isLoading: boolean
  readonly hasFailed: boolean
}

/** The order's replacements. For a replacement, these are the other ones of its original. */
export function useReplacements(order: OrderDetails): Replacements {
  const original = getPaidOrderNumber(order)

  // An order that needs no shipping, such as a sale in person, can't have been replaced.
  const load = async () => (order.packed === undefined ? [] : loadReplacements(original))
  const { data, error } = useAsyncData(load, [original])

  // The cache has the replacements that were created or changed since that request.
  const known = [...(data ?? []), ...cachedOrders.value.values()].filter(
    other => getReplacedNumber(other) === original && other.number !== order.number,
  )
  const orders = [...new Map(known.map(other => [other.number, other])).values()].sort((a, b) => a.number - b.number)
  const all = [...orders, order].sort((a, b) => a.number - b.number)
  const items = listSentItems(getCachedOriginal(order) ?? order, all)
  const isLoading = data === null && error === null
  return { orders, rows: listReturnRows(order, orders), items, isLoading, hasFailed: error !== null }
}

export function ReplacementList({ orders, hasFailed }: Replacements) {
  if (hasFailed) return <Notice isAlert title={t('Couldn’t check whether this order has replacements')} />

  return orders.map(order => (
    <Notice key={order.number} isNeutral>
      <p>
        <a href={buildHref('orders', order.number)}>{t('Replacement #{number}', { number: order.number })}</a>
        {' · '}
        {hasItemsToShip(order) ? t('Not shipped yet') : getOrderStatus(order).label}
      </p>
      <small>{summarizeLines(order, getExchangedStates(order))}</small>
    </Notice>
  ))
}

/** Warns before a refund that the customer still has items that were replaced. */
export function AwayItemsNotice({ order }: { order: OrderDetails }) {
  const items = formatUnits(listUnits(getExchangedStates(getCachedOriginal(order) ?? order) ?? [], 'away'))
  return items !== '' && <Notice title={t('Replaced, and not back yet: {items}', { items })} />
}

type LinksProps = { order: OrderWithBuyer; replacements: Replacements; controls: OrderControls }

export function ReplacementLinks({ order, replacements, controls }: LinksProps) {
  const number = getReplacedNumber(order)

  return (
    <>
      {order.isReplacementOnHold && hasItemsToShip(order) && (
        <Notice title={t('The original order was canceled, refunded, disputed, or withdrawn')}>
          {t('This replacement is on hold. Cancel it to restock its items, or ship it here if you still owe it.')}
        </Notice>
      )}
      {number === null ? (
        <ReplacementList {...replacements} />
      ) : (
        <Notice isNeutral>
          <a href={buildHref('orders', number)}>{t('Replacement for order #{number}', { number })}</a>
          <small>{t('The payment and any refunds belong to that order.')}</small>
        </Notice>
      )}
      {!replacements.isLoading && !replacements.hasFailed && (
        <ExchangeSteps order={order} items={replacements.items} controls={controls} />
      )}
    </>
  )
}
