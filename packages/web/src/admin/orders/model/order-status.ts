/** An order shows one status: its most urgent problem, or else how far it has come. */
import type { OrderDetails } from '@bazaar/contract'
import { refundRetryWindowMs } from '@bazaar/contract/api/limits'
import { sumIssuedRefunds } from '@bazaar/contract/rules/money'
import { hasOpenWithdrawal, isAbandonedCart, isPickedUp, isPickup } from '@bazaar/contract/rules/order-status'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import { serverNow } from '../../../shared/clock.ts'
import { t } from '../../../shared/i18n.ts'
import { alerts } from '../../state/alerts.ts'
import { countUnreturnedUnits, isOnlineOrder, isRegisterOrder, paymentMethodLabels } from './order-helpers.ts'
import { hasParcel } from './parcel-contents.ts'
import { getFailedRefundAmount, getOutstandingRefund, getRefundableAmount } from './refund-plan.ts'

const problemLabels = {
  disputed: t('Disputed'),
  refundUnconfirmed: t('Refund unconfirmed'),
  refundFailed: t('Refund failed'),
  withdrawn: t('Withdrawn'),
  mismatch: t('Check payment'),
  refundDue: t('Refund due'),
  emailFailed: t('Email failed'),
}

const progressLabels = {
  inCheckout: t('In checkout'),
  abandoned: t('Abandoned'),
  paymentPending: t('Payment pending'),
  unpaid: t('Unpaid'),
  expired: t('Expired'),
  paid: t('Paid'),
  unfulfilled: t('To ship'),
  toPrepare: t('To prepare'),
  readyForPickup: t('Ready for pickup'),
  pickedUp: t('Picked up'),
  fulfilled: t('Shipped'),
  soldInPerson: t('Sold in person'),
  returned: t('Returned'),
  refundPending: t('Refund pending'),
  refunded: t('Refunded'),
  chargedBack: t('Lost dispute'),
  canceled: t('Canceled'),
  void: t('Voided test'),
}

export type OrderProblem = keyof typeof problemLabels
type OrderProgress = keyof typeof progressLabels

export interface OrderDisplayStatus {
  readonly id: OrderProblem | OrderProgress
  readonly label: string
  readonly isProblem: boolean
}

export function getOrderStatus(order: OrderDetails): OrderDisplayStatus {
  const [problem] = listProblems(order)
  if (problem !== undefined) return { id: problem, label: problemLabels[problem], isProblem: true }

  const progress = getProgress(order)
  return { id: progress, label: progressLabels[progress], isProblem: false }
}

/** Whether a refund has been requested that Stripe has yet to accept or reject. */
export const isRefundUnderway = ({ payment }: OrderDetails): boolean =>
  (payment?.unconfirmedRefund ?? payment?.requestedRefundTotal) !== undefined

export const isPartlyRefunded = (order: OrderDetails): boolean =>
  sumIssuedRefunds(order) > 0 && getRefundableAmount(order) > 0

/** Stripe allows no refund during a dispute other than an inquiry, and the shop sends one refund at a time. */
export const canRefund = (order: OrderDetails, isInquiry = false): boolean =>
  getRefundableAmount(order) > 0 && (order.payment?.dispute === undefined || isInquiry) && !isRefundUnderway(order)

/** Returns what the seller has to deal with, most urgent first. */
export function listProblems(order: OrderDetails): OrderProblem[] {
  const { payment } = order
  if (getVoidReason(order)) return []

  const unconfirmedSince = payment?.unconfirmedRefund?.since
  const hasFailedRefund = canRefund(order) && getFailedRefundAmount(order) > 0
  const isWithdrawn = !hasFailedRefund && !isRefundUnderway(order) && hasOpenWithdrawal(order)

  const problems: Record<OrderProblem, boolean> = {
    disputed: payment?.dispute !== undefined,
    refundUnconfirmed: unconfirmedSince !== undefined && serverNow.value - unconfirmedSince > refundRetryWindowMs,
    refundFailed: hasFailedRefund,
    withdrawn: isWithdrawn,
    mismatch: hasMismatch(order) && order.state === 'placed' && order.packed !== true,
    refundDue: !hasFailedRefund && !isWithdrawn && canRefund(order) && getOutstandingRefund(order) > 0,
    emailFailed: alerts.value.some(alert => alert.kind === 'email-failed' && alert.order === order.number),
  }

  return (Object.keys(problems) as OrderProblem[]).filter(problem => problems[problem])
}

/** An order from before log format 6 has no `amount`, and notes a different charge only in its data. */
function hasMismatch({ payment, data }: OrderDetails): boolean {
  const hasMismatchInData = payment?.status === 'paid' && payment.amount === undefined && data?.took !== undefined
  return payment?.mismatch !== undefined || hasMismatchInData
}

function getProgress(order: OrderDetails): OrderProgress {
  const { state, payment, packed, type } = order
  if (getVoidReason(order)) return 'void'
  if (payment?.status === 'processing' && state !== 'cancelled') return 'paymentPending'
  if (state === 'held') return isOnlineOrder(order) ? 'inCheckout' : 'unpaid'
  if (isAbandonedCart(order)) return 'abandoned'
  if (state === 'expired') return 'expired'
  if (isRefundUnderway(order) && (state === 'cancelled' || countUnreturnedUnits(order) === 0)) return 'refundPending'

  if (getRefundableAmount(order) === 0) {
    if (payment?.chargedBack) return 'chargedBack'
    if (payment?.pendingRefunds) return 'refundPending'
    if (order.refunded) return 'refunded'
  }

  if (state === 'cancelled') return 'canceled'
  if (packed === false && countUnreturnedUnits(order) === 0) return 'canceled'
  if (type === 'sell' || countUnreturnedUnits(order) === 0) return 'returned'
  if (packed === undefined) return isSoldInPerson(order) ? 'soldInPerson' : 'paid'
  if (!packed) return isPickup(order) ? 'toPrepare' : 'unfulfilled'
  if (isPickedUp(order)) return 'pickedUp'
  return isPickup(order) ? 'readyForPickup' : 'fulfilled'
}

/** A Register order with nothing to ship, such as tickets, counts as sold in person only if paid by cash or card. */
const isSoldInPerson = (order: OrderDetails): boolean =>
  isRegisterOrder(order) && (paymentMethodLabels.has(order.data?.payment ?? '') || hasParcel(order))
