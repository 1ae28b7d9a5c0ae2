import {
  calculateOrderTotal,
  getOrderETag,
  type LoggedOrder,
  type OrderDetails,
  parseScopedKey,
  type SimpleOrder,
  sumLineItems,
} from '@bazaar/contract'

const dateOfOrder = dates()
const dateOfEnd = dates()
const dateOfPayment = dates()
const dateOfUpdate = dates()

/** An order as the API returns it. Only callers with a token see its idempotency key, which lets one replay the order. */
export function toOrderDetails(order: SimpleOrder | LoggedOrder, forInsiders: boolean, currency: string): OrderDetails {
  if (!('state' in order)) return toOrderDetails(loggedOf(order), false, currency)

  const { number, state, until, created, updated, paid, key, lines, plain, reference, customer, data } = order
  const { extras, refunded = 0, packed } = order
  const [line] = plain === undefined ? [] : lines
  const insiders = forInsiders
    ? { version: getOrderETag(order), key: parseScopedKey(key).key, reference, customer, data }
    : {}

  return {
    number,
    name: line?.name,
    type: plain,
    quantity: line?.quantity,
    price: line?.price,
    state,
    createdAt: dateOfOrder(created),
    expiresAt: dateOfEnd(until),
    paidAt: paid === undefined ? undefined : dateOfPayment(paid),
    updatedAt: dateOfUpdate(updated),
    ...insiders,
    lines: [...lines],
    extras: extras && [...extras],
    total: calculateOrderTotal(order),
    refund: sumLineItems(lines, ({ returned }) => returned),
    refunded,
    packed,
    currency: currency || null,
  }
}

function loggedOf({ number, name, title, type, quantity, price, at = 0 }: SimpleOrder): LoggedOrder {
  const lines = [{ name, title, quantity, price, returned: 0 }]
  return {
    number,
    state: 'placed',
    until: 0,
    created: at,
    updated: at,
    paid: at,
    lines,
    plain: type,
    key: '',
    index: 0,
  }
}

/** Returns a formatter for times. It caches its last result, because successive orders often have the same time. */
function dates(): (ms: number) => string | null {
  let last = 0
  let text: string | null = null
  return ms => {
    if (ms !== last) text = ms === 0 ? null : new Date(ms).toISOString()
    last = ms
    return text
  }
}
