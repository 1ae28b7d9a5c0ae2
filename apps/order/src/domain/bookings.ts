import {
  calculateOrderTotal,
  calculateRefundedTax,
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
export interface Booking extends Pick<Payment, 'amount' | 'kind' | 'tax'> {
  /** The total of the sales report that it counts toward. */
  readonly account: 'charged' | 'refunded' | 'chargedBack'
  readonly extras: readonly Extra[]
}

type OrderAmounts = Pick<OrderLogEvent, 'refunded' | 'payment'>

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

  const booking = { account: 'refunded', amount, extras: entry.extras ?? [], tax } as const
  return amount < 0 ? booking : { ...booking, kind: amount > 0 ? 'failed refund' : 'tax correction' }
}

function bookChargeback({ payment, extras = [] }: OrderLogEvent, previous: OrderAmounts): Booking | null {
  const amount = subtract(previous.payment?.chargedBack, payment?.chargedBack)
  if (amount === 0) return null

  return { account: 'chargedBack', kind: amount < 0 ? 'chargeback' : 'reversed chargeback', amount, extras }
}

function subtract(minuend = 0, subtrahend = 0): number {
  return minuend === subtrahend ? 0 : sumAmounts([minuend, -subtrahend])
}
