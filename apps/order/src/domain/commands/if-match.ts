import {
  getHoldReason,
  getOrderETag,
  getOrderPayment,
  type LoggedOrder,
  type OrderChange,
  toLoggedOrder,
} from '@bazaar/contract'
import type { Ledger } from '../state/ledger.ts'

/** How many earlier versions of an order `satisfiesIfMatch` looks through for one with the same content. */
const maxVersionsToCheck = 100

/**
 * Whether `If-Match` is `*` (RFC 9110, 13.1.1) or names the order's current version. An older version with the same
 * content matches too, because a request that changes nothing can still raise the version.
 */
export function satisfiesIfMatch(ifMatch: string, order: LoggedOrder, change: OrderChange, ledger: Ledger): boolean {
  const etags = ifMatch.split(',').map(etag => etag.trim())
  if (etags.includes('*') || etags.includes(getOrderETag(order))) return true

  let index = ledger.readOrder(order.number)?.index
  for (let checkedCount = 0; index !== undefined && checkedCount <= maxVersionsToCheck; checkedCount++) {
    const entry = ledger.readEntry(index)
    const earlierVersion = toLoggedOrder(entry) as LoggedOrder
    if (serializeContent(earlierVersion, change) !== serializeContent(order, change)) return false

    if (etags.includes(getOrderETag(earlierVersion))) return true
    index = entry.type === 'order' ? entry.before : undefined
  }

  return false
}

/**
 * Includes the hold, so that a client can't ship an order that went on hold after the client had read it. Likewise,
 * staff can't pay a refund themselves without knowing of one that is pending.
 */
function serializeContent(order: LoggedOrder, { refundMethod }: OrderChange): string {
  const { state, until, lines, extras, refunded, waived, packed, tracking, data, replaces } = order
  const payment = getOrderPayment(order)
  const hold = [getHoldReason({ ...order, payment }), payment?.withdrawnAt, payment?.withdrawals]
  const pending = refundMethod && payment?.pendingRefunds

  return JSON.stringify([
    state,
    until,
    lines,
    extras,
    refunded,
    waived,
    packed,
    tracking,
    data,
    replaces,
    hold,
    pending,
  ])
}
