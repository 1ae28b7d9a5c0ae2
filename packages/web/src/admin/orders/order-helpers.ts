import type { OrderDetails } from '@bazaar/contract'
import { calculateRefundDue } from '@bazaar/contract/money'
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

/** Returns the refund that is still due. `unsavedReturnValue` is the value of a return that isn't saved yet. */
export function getOutstandingRefund(order: OrderDetails, unsavedReturnValue = 0): number {
  // Orders of type `buy` are always paid, but those from old releases may lack `paidAt`.
  const wasPaid = order.state === 'placed' || Boolean(order.paidAt) || order.type === 'buy'
  return wasPaid ? calculateRefundDue(order, unsavedReturnValue) : 0
}

/** The labels of the register's payment methods, keyed by the value of an order's `data.payment`. */
export const paymentMethodLabels: ReadonlyMap<string, string> = new Map(
  Object.entries({ cash: t('In cash'), card: t('By card') }),
)

/** Extracts the name from `data.packer`, which holds a name, a browser ID, and a heartbeat: `anna 7f3a 14:05`. */
export const parsePackerName = (data: { packer?: string | null } = {}): string | undefined =>
  data.packer?.replace(/ \w{4} \d\d:\d\d$/, '').replace(/^owner$/, t('owner'))

export const formatAdjustmentTitles = ({ extras = [] }: OrderDetails): string =>
  extras.map(({ title }) => title).join(', ')

/** Returns whether an order was paid in the online store. Only those orders can be refunded automatically. */
export const isOnlineStoreOrder = ({ data }: OrderDetails): boolean =>
  data?.page !== undefined && data.payment !== undefined

/** Returns a warning not to ship an online order, such as after a dispute, or '' if it can be shipped. */
export function getDoNotShipWarning({ data = {} }: OrderDetails): string {
  if (data.withdrawn !== undefined) return t('The customer has withdrawn. Do not send it.')
  return data.dispute === undefined ? '' : t('The customer’s bank takes the money back. Do not send it.')
}

/** Returns an order's products, each with the number of units that the customer hasn't returned. */
export const getUnreturnedLines = ({ lines }: OrderDetails): readonly { name: string; units: number }[] =>
  lines.map(({ name, quantity, returned }) => ({ name, units: quantity - returned })).filter(({ units }) => units > 0)

export const countUnreturnedUnits = (order: OrderDetails): number =>
  getUnreturnedLines(order).reduce((sum, { units }) => sum + units, 0)

export const describePaymentMethod = (payment: string): string =>
  t('Payment: {payment}.', { payment: paymentMethodLabels.get(payment) ?? payment })
