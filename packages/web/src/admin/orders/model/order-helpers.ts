import type { OrderDetails, OrderLine, OrderWithBuyer, RefundMethod } from '@bazaar/contract'
import { getOriginalNumber } from '@bazaar/contract/log/original-numbers'
import { type ItemState, listUnits } from '@bazaar/contract/rules/item-states'
import { sumIssuedRefunds } from '@bazaar/contract/rules/money'
import { storeKeyPrefix } from '@bazaar/contract/rules/order-status'
import { getReplacedNumber } from '@bazaar/contract/rules/replacements'
import { isStoreAdjustment } from '../../../shared/adjustments.ts'
import { t } from '../../../shared/i18n.ts'
import { getRefundableAmount, isUnshipped } from './refund-plan.ts'

/** Returns the index of the log entry that last changed the order. A higher number means a newer version. */
export const getVersionNumber = ({ version }: OrderDetails): number => Number(/\d+/.exec(version ?? '')?.[0] ?? 0)

/** The load test's orders are recognized by this prefix of their idempotency keys. */
export const loadTestKeyPrefix = 'load'

export const isLoadTestOrder = ({ key }: Pick<OrderDetails, 'key'>): boolean =>
  key?.startsWith(`${loadTestKeyPrefix}-`) === true

/** The labels of the register's payment methods, keyed by the value of an order's `data.payment`. */
export const paymentMethodLabels: ReadonlyMap<string, string> = new Map(
  Object.entries({ cash: t('Cash'), card: t('Card') }),
)

/** Extracts the name from `data.packer`, which holds a name, a browser ID, and a heartbeat: `anna 7f3a 14:05`. */
export const parsePackerName = (data: { packer?: string | null } = {}): string | undefined =>
  data.packer?.replace(/ \w{4} \d\d:\d\d$/, '').replace(/^owner$/, t('owner'))

/** Tells packers the shipping method. Stripe's discount and tax don't matter to them. */
export const formatAdjustmentTitles = ({ extras = [], payment }: OrderDetails): string =>
  extras
    .map(({ title }) => title)
    .filter(title => payment === undefined || !isStoreAdjustment(title))
    .join(', ')

/** Only orders that were paid through Stripe can be refunded automatically. */
export const isPaidThroughStripe = ({ payment }: OrderDetails): boolean => payment?.status === 'paid'

/** Whether Stripe sends a refund. With a `method`, staff pay it themselves. */
export const isSentByStripe = (order: OrderDetails, method: RefundMethod | undefined): boolean =>
  method === undefined && isPaidThroughStripe(order)

export type UnreturnedLine = { name: string; title: string; units: number }

/** Returns an order's products, each with the number of units that the customer hasn't returned. */
export const getUnreturnedLines = ({ lines }: OrderDetails): readonly UnreturnedLine[] =>
  lines
    .map(({ name, title = name, quantity, returned }) => ({ name, title, units: quantity - returned }))
    .filter(({ units }) => units > 0)

export const countUnreturnedUnits = (order: OrderDetails): number =>
  getUnreturnedLines(order).reduce((sum, { units }) => sum + units, 0)

export const isOnlineOrder = ({ key, payment }: OrderDetails): boolean =>
  payment !== undefined || key?.startsWith(storeKeyPrefix) === true

/** Whether the order has this number, or had it before a restore. */
export const isKnownAs = (order: OrderDetails, number: number | null): boolean =>
  order.number === number || getOriginalNumber(order) === number

export const isReplacement = (order: OrderDetails): boolean => getReplacedNumber(order) !== null

/** Register orders and replacements are recognized by the prefix of the admin's idempotency keys. */
export const isAdminOrder = ({ key }: OrderDetails): boolean => key?.startsWith('page-') === true

export const isRegisterOrder = (order: OrderDetails): boolean => isAdminOrder(order) && !isReplacement(order)

export const getLineTitle = ({ name, title = name }: Pick<OrderLine, 'name' | 'title'>): string => title

/** The title under which the order has this product. */
export const getOrderedTitle = ({ lines }: OrderDetails, name: string): string =>
  getLineTitle(lines.find(line => line.name === name) ?? { name })

const formatUnits = (title: string, units: number): string => (units > 1 ? `${units} × ${title}` : title)

/** Once an order is shipped or ready, a full refund in Stripe's Dashboard neither cancels it nor records a return. */
export function isRefundedWithoutReturn(order: OrderDetails): boolean {
  const hasPaidItems = order.lines.some(({ price, quantity, returned }) => price > 0 && returned < quantity)
  return hasPaidItems && sumIssuedRefunds(order) > 0 && getRefundableAmount(order) === 0 && !order.payment?.chargedBack
}

/** Lists what the customer keeps. If that's nothing, it lists what was taken back or never sent. */
export function summarizeLines(
  order: OrderDetails,
  exchanged: readonly ItemState[] | null = null,
  keptLines = getUnreturnedLines(order),
): string {
  const isCanceledSale = order.state === 'cancelled' && Boolean(order.paidAt)
  const kept = isCanceledSale ? [] : keptLines
  if (kept.length > 0) {
    const items = kept.map(({ title, units }) => formatUnits(title, units)).join(', ')
    return isRefundedWithoutReturn(order) ? t('Refunded: {items}', { items }) : items
  }

  const parts = [
    describeEndedItems(listUnits(exchanged ?? [], 'returned'), true),
    describeEndedItems(listUnits(exchanged ?? [], 'notSent'), false),
  ]

  // The order list may have only some of an order's replacements, and not the one that came back.
  return parts.filter(Boolean).join(' · ') || describeEndedItems(order.lines, !isUnshipped(order))
}

function describeEndedItems(
  lines: readonly Pick<OrderLine, 'name' | 'title' | 'quantity'>[],
  hasLeft: boolean,
): string {
  const items = lines.map(line => formatUnits(getLineTitle(line), line.quantity)).join(', ')
  if (items === '') return ''
  return hasLeft ? t('Taken back: {items}', { items }) : t('Not sent: {items}', { items })
}

/** The customer number that an integration has set. The online store's own is only there to apply purchase limits. */
export const getCustomerNumber = (order: OrderDetails): string | undefined =>
  isOnlineOrder(order) || isAdminOrder(order) ? undefined : order.customer

/** Returns what the seller knows the customer by, or undefined if the order says nothing about them. */
export function getCustomerName(order: OrderWithBuyer): string | undefined {
  const reference = isOnlineOrder(order) ? undefined : order.reference
  return order.buyer?.name || order.buyer?.email || reference || getCustomerNumber(order)
}
