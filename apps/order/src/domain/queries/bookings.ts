import {
  calculateOrderTotal,
  calculateRefundedTax,
  calculateReversedAdjustments,
  type Extra,
  hasLineTaxes,
  isSaleEvent,
  type OrderLogEvent,
  type Payment,
  type RefundedOrder,
  sumAmounts,
  wasPaid,
} from '@bazaar/contract'

/** If a payment arrives after its order was canceled, reports list the money under this title. */
const latePaymentTitle = 'Late payment'

/** A movement of money. `amount` and `tax` are negative if the money goes back to the customer. */
export interface Booking extends Pick<Payment, 'amount' | 'kind' | 'tax' | 'reversedExtras'> {
  /** Which of the sales report's totals this booking counts toward. */
  readonly account: 'charged' | 'refunded' | 'chargedBack'
  readonly extras: readonly Extra[]
}

interface OrderAmounts extends Partial<Pick<OrderLogEvent, 'lines' | 'refunded' | 'refundPurposes' | 'payment'>> {
  /** The order's lines when it was last refunded, which show what had been returned by then. */
  readonly refundedLines?: OrderLogEvent['lines'] | undefined
}

type Step = readonly [before: RefundedOrder, after: RefundedOrder]

/** The money that a log entry moves. `previous` is the order before that entry, or empty for a new order. */
export function listBookings(entry: OrderLogEvent, previous: OrderAmounts): Booking[] {
  const bookings = [bookCharge(entry, previous)]
  if ([entry, previous].some(({ refunded, payment }) => refunded || payment?.chargedBack)) {
    const { refund, chargeback } = splitEntry(entry, previous)
    bookings.push(bookRefund(entry, refund), bookChargeback(entry, chargeback))
  }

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

  // If an order is paid during an upgrade, the log may not be able to store its tax yet. A later entry then adds the
  // tax without moving any money, which is booked as a tax correction.
  return tax === undefined ? null : { account: 'charged', kind: 'tax correction', amount: 0, extras: [], tax }
}

/**
 * One log entry can record both a refund and a chargeback, and each gets its own booking. This returns the order as it
 * was before and after the refund, and before and after the chargeback.
 */
function splitEntry(entry: OrderLogEvent, previous: OrderAmounts): Record<'refund' | 'chargeback', Step> {
  const { refunded, payment, refundPurposes, lines = entry.lines } = previous
  if (hasLineTaxes(entry)) {
    const between = { ...entry, payment: { ...entry.payment, chargedBack: payment?.chargedBack } }
    return { refund: [{ ...between, refunded, refundPurposes, lines }, between], chargeback: [between, entry] }
  }

  // If the order doesn't record the tax of each line, a return alone changes nothing in the reports. It counts only
  // once a refund follows, so until then, the lines are used as they were at the last refund.
  const refundedLines = previous.refundedLines ?? entry.lines.map(line => ({ ...line, returned: 0 }))
  const current = { ...entry, lines: entry.refunded === refunded ? refundedLines : entry.lines }
  return {
    refund: [
      { ...entry, refunded, payment, lines: refundedLines },
      { ...entry, payment },
    ],
    chargeback: [{ ...current, payment }, current],
  }
}

/**
 * Books the refund in a log entry, or the failure of an earlier refund. An entry that moves no money can also need a
 * booking. If $22 was refunded first, and the return of a $22 shirt is recorded later, the refund turns out to include
 * all of that shirt's tax. The difference from the tax booked before is a tax correction.
 */
function bookRefund(entry: OrderLogEvent, step: Step): Booking | null {
  const [before] = step
  const amount = entry.change?.refunded === undefined ? 0 : subtract(before.refunded, entry.refunded)
  const tax = subtract(calculateRefundedTax(before), calculateRefundedTax(entry)) || undefined
  const reversedExtras = amount !== 0 || hasLineTaxes(entry) ? reverseAdjustments(entry, amount, step) : undefined
  if (amount === 0 && tax === undefined && reversedExtras === undefined) return null

  const booking = { account: 'refunded', amount, extras: entry.extras ?? [], reversedExtras, tax } as const
  return amount < 0 ? booking : { ...booking, kind: amount > 0 ? 'failed refund' : 'tax correction' }
}

function bookChargeback(entry: OrderLogEvent, step: Step): Booking | null {
  const [before] = step
  const amount = subtract(before.payment?.chargedBack, entry.payment?.chargedBack)
  if (amount === 0) return null

  const kind = amount < 0 ? 'chargeback' : 'reversed chargeback'
  const reversedExtras = reverseAdjustments(entry, amount, step)
  return { account: 'chargedBack', kind, amount, extras: entry.extras ?? [], reversedExtras }
}

/** The part of `amount` that reverses each of the order's adjustments. Undefined if it reverses none. */
function reverseAdjustments(entry: OrderLogEvent, amount: number, step: Step): Extra[] | undefined {
  if (!wasPaid(entry)) return amount === 0 ? undefined : [{ title: latePaymentTitle, price: amount }]

  const [reversedBefore = [], reversedAfter = []] = step.map(calculateReversedAdjustments)
  const changes = reversedAfter
    .map(({ title, price }, index) => ({ title, price: subtract(reversedBefore[index]?.price, price) }))
    .filter(({ price }) => price !== 0)

  return changes.length > 0 ? changes : undefined
}

function subtract(minuend = 0, subtrahend = 0): number {
  return minuend === subtrahend ? 0 : sumAmounts([minuend, -subtrahend])
}
