import type { OrderDetails } from '@bazaar/contract'
import { calculateRefundDue, sumAmounts } from '@bazaar/contract/money'
import { isStoreAdjustment } from '../../shared/adjustments.ts'
import { t } from '../../shared/i18n.ts'

export const orderStatusLabels = {
  unpaid: t('Unpaid'),
  paid: t('Paid'),
  packed: t('Packed'),
  cancelled: t('Cancelled'),
  late: t('Too late'),
} as const

export type OrderDisplayStatus = keyof typeof orderStatusLabels

export function getDisplayStatus({ state, packed }: OrderDetails): OrderDisplayStatus {
  if (state === 'placed') return packed === true ? 'packed' : 'paid'
  if (state === 'held') return 'unpaid'
  return state === 'expired' ? 'late' : 'cancelled'
}

/** Returns the index of the log entry that last changed the order. A higher number means a newer version. */
export const getVersionNumber = ({ version }: OrderDetails): number => Number(/\d+/.exec(version ?? '')?.[0] ?? 0)

/** Returns the refund that is still due. */
export function getOutstandingRefund(order: OrderDetails): number {
  // Orders of type `buy` are always paid, but those from old releases may lack `paidAt`.
  const wasPaid = order.state === 'placed' || Boolean(order.paidAt) || order.type === 'buy'

  // Stripe may also have charged for an order that was never placed, because the payment came too late.
  return wasPaid || order.payment?.amount !== undefined ? calculateRefundDue(order) : 0
}

/** The refunds that the customer has received or that are on their way. */
export const getIssuedRefunds = ({ refunded = 0, payment }: OrderDetails): number =>
  sumAmounts([refunded, payment?.pendingRefunds ?? 0])

export function getRefundableAmount(order: OrderDetails): number {
  const { amount = order.total, chargedBack = 0 } = order.payment ?? {}
  return Math.max(0, sumAmounts([amount, -getIssuedRefunds(order), -chargedBack]))
}

/** The labels of the register's payment methods, keyed by the value of an order's `data.payment`. */
export const paymentMethodLabels: ReadonlyMap<string, string> = new Map(
  Object.entries({ cash: t('In cash'), card: t('By card') }),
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

/** Returns a warning not to ship an online order, such as after a dispute, or '' if it can be shipped. */
export function getDoNotShipWarning({ payment }: OrderDetails): string {
  if (payment?.withdrawnAt !== undefined) return t('The customer has withdrawn. Do not send it.')
  if (payment?.dispute !== undefined) return t('The customer disputed this payment. Don’t ship the order.')
  return payment?.mismatch === undefined ? '' : t('Check this order’s payment before you ship it.')
}

/** Returns an order's products, each with the number of units that the customer hasn't returned. */
export const getUnreturnedLines = ({ lines }: OrderDetails): readonly { name: string; units: number }[] =>
  lines.map(({ name, quantity, returned }) => ({ name, units: quantity - returned })).filter(({ units }) => units > 0)

export const countUnreturnedUnits = (order: OrderDetails): number =>
  getUnreturnedLines(order).reduce((sum, { units }) => sum + units, 0)

export const describePaymentMethod = (payment: string): string =>
  t('Payment: {payment}.', { payment: paymentMethodLabels.get(payment) ?? payment })
