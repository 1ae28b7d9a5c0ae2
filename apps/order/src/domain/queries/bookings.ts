import {
  calculateOrderTotal,
  calculateRefundedTax,
  calculateReversedAdjustments,
  type Extra,
  isSaleEvent,
  type OrderLogEvent,
  type Payment,
  sumAmounts,
  wasPaid,
} from '@bazaar/contract'

/** The title under which reports list the money for an order that was already canceled. */
const latePaymentTitle = 'Late payment'

/** A movement of money. `amount` and `tax` are negative if the money goes back to the customer. */
export interface Booking extends Pick<Payment, 'amount' | 'kind' | 'tax' | 'reversedExtras'> {
  /** The total of the sales report that it counts toward. */
  readonly account: 'charged' | 'refunded' | 'chargedBack'
  readonly extras: readonly Extra[]
}

interface OrderAmounts extends Pick<OrderLogEvent, 'refunded' | 'payment'> {
  /** The order's lines when it was last refunded, which show what had been returned by then. */
  readonly refundedLines?: OrderLogEvent['lines'] | undefined
}

/** The money that a log entry moves. `previous` is the order before that entry, or empty for a new order. */
export function listBookings(entry: OrderLogEvent, previous: OrderAmounts): Booking[] {
  const bookings = [bookCharge(entry, previous), bookRefund(entry, previous), bookChargeback(entry, previous)]
  return bookings.filter(booking => booking !== null)
}

function bookCharge(entry: OrderLogEvent, previous: OrderAmounts): Booking | null {
  const { payment, extras = [] } = entry
  const tax = subtract(payment?.tax, previous.payment?.tax) || undefined
  if (isSaleEvent(entry)) return { account: 'charged', amount: calculateOrderTotal(entry), extras, tax }

  const amount = subtract(payment?.amount, previous.payment?.amount)
  if (amount !== 0 && !wasPaid(entry)) {
    return { account: 'charged', amount, extras: [{ title: latePaymentTitle, price: amount }], tax }
  }

  // The tax of an order that was paid during an upgrade is recorded later than its sale.
  return tax === undefined ? null : { account: 'charged', kind: 'tax correction', amount: 0, extras: [], tax }
}

function bookRefund(entry: OrderLogEvent, previous: OrderAmounts): Booking | null {
  const amount = entry.change?.refunded === undefined ? 0 : subtract(previous.refunded, entry.refunded)
  const tax = subtract(calculateRefundedTax(previous), calculateRefundedTax(entry)) || undefined
  if (amount === 0 && tax === undefined) return null

  // If this entry also has a chargeback, that gets its own booking.
  const afterRefund = { refunded: entry.refunded, payment: previous.payment, refundedLines: entry.lines }
  const reversedExtras = reverseAdjustments(entry, amount, previous, afterRefund)
  const booking = { account: 'refunded', amount, extras: entry.extras ?? [], reversedExtras, tax } as const
  return amount < 0 ? booking : { ...booking, kind: amount > 0 ? 'failed refund' : 'tax correction' }
}

function bookChargeback(entry: OrderLogEvent, previous: OrderAmounts): Booking | null {
  const { payment, refunded, extras = [] } = entry
  const amount = subtract(previous.payment?.chargedBack, payment?.chargedBack)
  if (amount === 0) return null

  const kind = amount < 0 ? 'chargeback' : 'reversed chargeback'
  const refundedLines = refunded === previous.refunded ? previous.refundedLines : entry.lines
  const before = { refunded, payment: previous.payment, refundedLines }
  const reversedExtras = reverseAdjustments(entry, amount, before, { ...before, payment })
  return { account: 'chargedBack', kind, amount, extras, reversedExtras }
}

/** The part of `amount` that reverses each of the order's adjustments. Undefined if it reverses none. */
function reverseAdjustments(
  entry: OrderLogEvent,
  amount: number,
  before: OrderAmounts,
  after: OrderAmounts,
): Extra[] | undefined {
  if (amount === 0) return undefined
  if (!wasPaid(entry)) return [{ title: latePaymentTitle, price: amount }]

  const unreturnedLines = entry.lines.map(line => ({ ...line, returned: 0 }))
  const [reversedBefore = [], reversedAfter = []] = [before, after].map(({ refunded, payment, refundedLines }) =>
    calculateReversedAdjustments({ ...entry, refunded, payment, lines: refundedLines ?? unreturnedLines }),
  )
  const changes = reversedAfter
    .map(({ title, price }, index) => ({ title, price: subtract(reversedBefore[index]?.price, price) }))
    .filter(({ price }) => price !== 0)

  return changes.length > 0 ? changes : undefined
}

function subtract(minuend = 0, subtrahend = 0): number {
  return minuend === subtrahend ? 0 : sumAmounts([minuend, -subtrahend])
}
