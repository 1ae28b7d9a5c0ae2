import type { Extra, OrderDetails, OrderLine, RefundPurpose } from '../api/order.ts'
import type { OrderPayment, PaymentDetails } from '../api/order-payment.ts'

/** Sums of money are exact up to this many decimal places. A price with more, such as 1/3, is rounded. */
const maxDecimals = 9

/** The total price of order lines. Adds whole cents (or finer units if needed) to avoid floating-point errors. */
export function sumLineItems<Line extends { price: number }>(
  lines: readonly Line[],
  getUnits: (line: Line) => number,
): number {
  let scale = 100
  for (const { price } of lines) scale = refineScale(scale, price)

  let sum = 0
  for (const line of lines) sum += Math.round(line.price * scale) * getUnits(line)
  return sum / scale
}

/** Adds amounts without floating-point rounding errors. */
export function sumAmounts(amounts: readonly number[]): number {
  const lines = amounts.map(price => ({ price }))
  return sumLineItems(lines, () => 1)
}

/** No currency's unit has more decimal places. */
const maxCurrencyDecimals = 4

/**
 * How far apart two amounts can be and still count as the same. The relative limit is for large sums, whose
 * floating-point error is larger. The absolute one is for a small difference of large amounts, which keeps their error.
 */
const maxRelativeError = 1e-13
const maxAbsoluteError = 10 ** -maxDecimals / 2

/** Whether only floating-point error separates two amounts, such as 62.4 and 43.2 + 19.2. */
export function isSameAmount(a: number, b: number): boolean {
  return Math.abs(a - b) <= Math.max(maxAbsoluteError, maxRelativeError * Math.min(Math.abs(a), Math.abs(b)))
}

/** Removes floating-point error from an amount in any currency, and leaves every other value as it is. */
export function snapAmount(amount: number): number {
  // Adding 0 turns -0 into 0.
  const rounded = Number(amount.toFixed(maxCurrencyDecimals)) + 0
  return isSameAmount(amount, rounded) ? rounded : amount
}

interface PricedOrder {
  lines: readonly OrderLine[]
  extras?: readonly Extra[]
}

export function calculateOrderTotal({ lines, extras = [] }: PricedOrder): number {
  if (extras.length === 0) return sumLineItems(lines, ({ quantity }) => quantity)

  const adjustments = extras.map(({ price }) => ({ price, quantity: 1 }))
  return sumLineItems([...lines, ...adjustments], ({ quantity }) => quantity)
}

type PaymentAmounts = Pick<
  OrderPayment & Pick<PaymentDetails, 'unconfirmedRefund'>,
  | 'isVoid'
  | 'amount'
  | 'currency'
  | 'decimals'
  | 'tax'
  | 'lineTotals'
  | 'lineTaxes'
  | 'refunded'
  | 'refundedOutside'
  | 'pendingRefunds'
  | 'chargedBack'
  | 'failedRefund'
  | 'refundAttempt'
  | 'unconfirmedRefund'
>

export interface RefundableOrder
  extends PricedOrder,
    Pick<OrderDetails, 'state' | 'refunded' | 'refundPurposes' | 'waived'> {
  payment?: PaymentAmounts | null
}

/** What the customer paid for the returned units, including their share of Stripe's discount and tax. */
export function calculateReturnedValue({ lines, payment }: Pick<RefundableOrder, 'lines' | 'payment'>): number {
  if (payment?.isVoid) return 0
  if (payment?.lineTotals?.length !== lines.length) return sumLineItems(lines, ({ returned }) => returned)

  const { lineTotals } = payment
  const scale = getPaymentScale(payment)
  const shares = lines.map(({ quantity, returned }, index) =>
    prorate(lineTotals[index] ?? 0, returned, quantity, scale),
  )
  return sumAmounts(shares)
}

/**
 * The sum of the refunds that the customer has received or that are on their way. Staff may also record a refund that
 * Stripe made, so the order's `refunded` isn't added to Stripe's sum: $10 in both places counts as $10.
 */
export function sumIssuedRefunds({ refunded = 0, payment }: Pick<RefundableOrder, 'refunded' | 'payment'>): number {
  const { refundedOutside = 0, pendingRefunds = 0 } = payment ?? {}
  return Math.max(refunded, sumAmounts([sumStripeRefunds({ refunded, payment }), refundedOutside, pendingRefunds]))
}

/**
 * The sum of the refunds that have succeeded at Stripe. If the shop hasn't read that sum from Stripe yet, it assumes
 * that all recorded refunds went through Stripe, except `refundedOutside`. For example, $15 recorded, of which $5 is
 * known to have been paid in cash, gives $10.
 */
export function sumStripeRefunds({ refunded = 0, payment }: Pick<RefundableOrder, 'refunded' | 'payment'>): number {
  return payment?.refunded ?? Math.max(0, sumAmounts([refunded, -(payment?.refundedOutside ?? 0)]))
}

/** The refunds that staff have recorded with a `refundMethod`. */
export function sumRefundsWithMethod({ refundsByMethod = {} }: Pick<OrderDetails, 'refundsByMethod'>): number {
  return sumAmounts(Object.values(refundsByMethod))
}

/**
 * How much of the first `total` of an order's refunds was for shipping, and how much was goodwill. For example, if
 * shipping has the range from $10 to $15, a `total` of $12 includes $2 of shipping.
 */
export function sumRefundsByPurpose(
  { refundPurposes = [] }: Pick<RefundableOrder, 'refundPurposes'>,
  total: number,
): Record<RefundPurpose['purpose'], number> {
  const sums = { shipping: 0, goodwill: 0 }
  for (const { purpose, from, to } of refundPurposes) {
    if (from < total) sums[purpose] = sumAmounts([sums[purpose], Math.min(to, total), -from])
  }

  return sums
}

interface RefundBalance {
  /** What a full refund would still pay the customer. */
  readonly refundable: number
  /** What the customer is still owed for returns, or for a cancellation. */
  readonly due: number
  /**
   * What a failed refund should have paid, less whatever has been sent since. Don't add it to `due`: if the $10 refund
   * for a returned item fails, both are $10.
   */
  readonly failed: number
}

export const emptyRefundBalance: RefundBalance = { refundable: 0, due: 0, failed: 0 }

/** What is left to pay back on an order. The caller must know that the order was charged. */
export function calculateRefundBalance(order: RefundableOrder): RefundBalance {
  const payment = order.payment ?? {}
  if (payment.isVoid) return emptyRefundBalance

  const { amount = calculateOrderTotal(order), chargedBack = 0, failedRefund } = payment
  const issued = sumIssuedRefunds(order)
  const getUnpaid = (total: number): number => Math.max(0, sumAmounts([Math.min(total, amount), -issued, -chargedBack]))
  const refundable = getUnpaid(amount)

  // A refund for shipping or goodwill doesn't pay for returned items. If a $20 item is returned and $5 has been
  // refunded for shipping, the customer should get $25 in all, so $20 is still due.
  const { shipping, goodwill } = sumRefundsByPurpose(order, issued)
  const returnedValue = order.state === 'cancelled' ? amount : calculateReturnedValue(order)
  const deserved = returnedValue === 0 ? 0 : sumAmounts([returnedValue, shipping, goodwill])
  const toPayable = (owed: number): number => Math.min(roundUpRefund(Math.max(0, owed), payment), refundable)
  const due = toPayable(sumAmounts([getUnpaid(deserved), -(order.waived ?? 0)]))
  if (failedRefund === undefined || getUnpaid(failedRefund.total) === 0) return { refundable, due, failed: 0 }

  // The shop may already be sending a replacement, which Stripe hasn't confirmed yet. That money doesn't count as
  // failed: if $10 failed and $4 is being sent, `failed` is $6.
  const unconfirmed = (payment.refundAttempt ?? payment.unconfirmedRefund)?.amount ?? 0
  const missing = Math.min(sumAmounts([failedRefund.total, -issued]), refundable)
  return { refundable, due, failed: toPayable(sumAmounts([missing, -unconfirmed])) }
}

/** Stripe counts these currencies in hundredths, but accepts only whole units. */
export const isWholeUnitCurrency = (currency?: string): boolean => currency === 'ISK' || currency === 'UGX'

/**
 * Rounds a refund up to whole units if Stripe requires that, so 10.20 ISK becomes 11. Rounding down could turn a small
 * amount that is owed into 0.
 */
export function roundUpRefund(amount: number, payment: RefundableOrder['payment']): number {
  return isWholeUnitCurrency(payment?.currency) ? Math.ceil(amount) : amount
}

/** The share `part / whole` of an amount, rounded to whole minor units. */
export function prorate(amount: number, part: number, whole: number, scale: number): number {
  return part === 0 ? 0 : Math.round((Math.round(amount * scale) * part) / whole) / scale
}

/**
 * How many minor units make one unit of the payment's currency: 100 for dollars, and 1 for yen. If an amount in the
 * payment has more decimals, such as 1.125 dinars, the scale is raised to fit it.
 */
export function getPaymentScale({
  decimals = defaultDecimals,
  amount = 0,
  tax = 0,
  lineTotals = [],
}: PaymentAmounts): number {
  return [amount, tax, ...lineTotals].reduce(refineScale, 10 ** decimals)
}

/** Raises a power of ten until it turns the price into a whole number. */
export function refineScale(initialScale: number, price: number): number {
  let scale = initialScale
  while (!isExactAtScale(price, scale) && scale < 10 ** maxDecimals) scale *= 10
  return scale
}

/** The price of shipping this many items: the first at `price`, and each additional one at `extraItemPrice`. */
export function calculateShippingPrice(method: { price: number; extraItemPrice?: number }, itemCount: number): number {
  const rates = [
    { price: method.price, quantity: 1 },
    { price: method.extraItemPrice ?? 0, quantity: Math.max(0, itemCount - 1) },
  ]
  return sumLineItems(rates, ({ quantity }) => quantity)
}

function isExactAtScale(price: number, scale: number): boolean {
  return Math.round(price * scale) / scale === price
}

/** Formats an amount with two decimals (29.90 euros), or three if needed (1.125 dinars). */
export function formatAmount(amount: number): string {
  const [, decimals = ''] = String(amount).split('.')
  return amount.toFixed(Math.max(2, Math.min(decimals.length, 3)))
}

const defaultDecimals = 2

/** How many decimals prices have in a currency (an ISO 4217 code such as EUR); null if the currency is unknown. */
export function getCurrencyDecimals(currency: string): number | null {
  const hasCurrency = currency !== ''
  if (!hasCurrency) return defaultDecimals
  if (!Intl.supportedValuesOf('currency').includes(currency)) return null

  const format = new Intl.NumberFormat('en', { style: 'currency', currency })
  return format.resolvedOptions().maximumFractionDigits ?? defaultDecimals
}
