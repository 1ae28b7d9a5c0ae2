import { getOrderETag, type LoggedOrder, toLoggedOrder } from '@bazaar/contract'
import type { Ledger } from './ledger.ts'

/**
 * A request that changes nothing can still raise an order's version number. `isMatch` looks back past at most this many
 * such versions.
 */
const idleEntriesMax = 100

/**
 * Whether `If-Match` is `*` (RFC 9110, 13.1.1) or names the order's current version. An older version with the same content
 * matches too, because a request that changes nothing can still raise the version.
 */
export function satisfiesIfMatch(ifMatch: string, order: LoggedOrder, ledger: Ledger): boolean {
  const versions = ifMatch.split(',').map(version => version.trim())
  if (versions.includes('*') || versions.includes(getOrderETag(order))) return true

  let index = ledger.record(order.number)?.index
  for (let count = 0; index !== undefined && count <= idleEntriesMax; count++) {
    const entry = ledger.readEntry(index)
    const earlier = toLoggedOrder(entry) as LoggedOrder
    if (contentOf(earlier) !== contentOf(order)) return false
    if (versions.includes(getOrderETag(earlier))) return true
    index = entry.type === 'order' ? entry.before : undefined
  }

  return false
}

function contentOf({ state, until, lines, extras, refunded, packed, data }: LoggedOrder): string {
  return JSON.stringify([state, until, lines, extras, refunded, packed, data])
}
