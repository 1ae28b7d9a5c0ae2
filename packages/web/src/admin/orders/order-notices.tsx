/** Tells the seller what is wrong with an order, and offers the next step. */

import type { OrderEmail, OrderWithBuyer } from '@bazaar/contract'
import { soldItemsLabel } from '@bazaar/contract/log/original-numbers'
import { formatUnits, listUnits } from '@bazaar/contract/rules/item-states'
import { sumAmounts } from '@bazaar/contract/rules/money'
import { getRefundPeriodStart, isPartlyWithdrawn, withdrawalRefundMs } from '@bazaar/contract/rules/order-status'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import type { ComponentChildren } from 'preact'
import { t } from '../../shared/i18n.ts'
import { alerts } from '../state/alerts.ts'
import { formatCurrency } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { isOwner } from '../state/shop-info.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { Notice } from '../ui/layout.tsx'
import { MissingItemsNotice } from './components/missing-items-notice.tsx'
import { openDialog } from './components/order-dialog.tsx'
import { buildMailtoHref } from './customer-section.tsx'
import { getExchangedStates } from './model/item-states.ts'
import type { OrderControls } from './model/order-controls.ts'
import { isOnlineOrder } from './model/order-helpers.ts'
import { canRefund, isRefundUnderway, listProblems, type OrderProblem } from './model/order-status.ts'
import { formatDay, formatOrderTime, formatTimeLeft } from './model/order-times.ts'
import { assertUnchangedInStripe, releaseRefund, resolveWithdrawal, waiveRefund } from './model/order-updates.ts'
import { hasParcel } from './model/parcel-contents.ts'
import {
  getDefaultSelection,
  getFailedRefundAmount,
  getOutstandingRefund,
  isUnshipped,
  suggestRefundAmount,
} from './model/refund-plan.ts'
import { describeDispute, describeRefundFailure, isCardClosed } from './model/stripe-reasons.ts'
import { listWithdrawalSentences } from './model/withdrawal-wording.ts'

type NoticeProps = { order: OrderWithBuyer; controls: OrderControls; emails: readonly OrderEmail[] }

/** Only the most urgent problem's next step gets the accent. */
type ProblemProps = NoticeProps & { variant: 'primary' | undefined }

interface ProblemNotice {
  title: string
  text: string
  actions: ComponentChildren
}

const problemNotices: Record<OrderProblem, (props: ProblemProps) => ProblemNotice> = {
  disputed: describeOpenDispute,
  refundUnconfirmed: describeUnconfirmedRefund,
  refundFailed: describeFailedRefund,
  withdrawn: describeWithdrawal,
  mismatch: describeMismatch,
  refundDue: describeDueRefund,
  emailFailed: describeFailedEmail,
}

export function OrderNotices(props: NoticeProps) {
  const notices = listProblems(props.order).map((problem, index) =>
    problemNotices[problem]({ ...props, variant: index === 0 ? 'primary' : undefined }),
  )

  return (
    <>
      {notices.flatMap(({ title, text, actions }) => [
        <Notice key={title} title={title}>
          {text}
        </Notice>,
        <div key={`${title} actions`} class="row wrap">
          {actions}
        </div>,
      ])}
      <MissingItemsNotice order={props.order} />
      {listPaymentRemarks(props.order).map(remark => (
        <Notice key={remark} isNeutral>
          {remark}
        </Notice>
      ))}
    </>
  )
}

function getAlertDeadline({ number }: OrderWithBuyer, kind: 'withdrawal' | 'dispute'): number | null {
  const deadline = alerts.value.find(alert => alert.kind === kind && alert.order === number)?.deadline
  return deadline === undefined ? null : Date.parse(deadline)
}

function StripeLink({
  order: { payment },
  variant,
  label,
}: Pick<ProblemProps, 'order' | 'variant'> & { label: string }) {
  const path = `${payment?.isTest ? 'test/' : ''}payments/${encodeURIComponent(payment?.intentId ?? '')}`
  return <ButtonLink href={`https://dashboard.stripe.com/${path}`} isExternal variant={variant} label={label} />
}

const RefundButton = ({ order, variant, amount }: Pick<ProblemProps, 'order' | 'variant'> & { amount: number }) => (
  <Button
    variant={variant}
    onClick={() => openDialog(order, 'refund')}
    label={t('Refund {amount}', { amount: formatCurrency(amount) })}
  />
)

function describeWithdrawal({ order, variant, controls }: ProblemProps): ProblemNotice {
  const withdrawnAt = getRefundPeriodStart(order.payment)
  const deadline = getAlertDeadline(order, 'withdrawal') ?? withdrawnAt + withdrawalRefundMs

  const isDebitPending = order.payment?.status === 'processing'

  // Only the seller can tell from the customer's words what a partial withdrawal is worth.
  const amount = suggestRefundAmount(order, getDefaultSelection(order))
  const isUnclear = isPartlyWithdrawn(order.payment) && amount === 0

  // A refund that was waived for a replacement is due again, which only the dialog works out.
  const mustChooseItems = isUnclear || Boolean(order.packed && order.waived)

  const sentences = [
    ...listWithdrawalSentences(order),
    isDebitPending && t('You can refund the order once it’s paid.'),
    order.state === 'placed' && order.packed === false && t('The order hasn’t shipped and is on hold.'),
    order.state === 'placed' &&
      order.packed &&
      hasParcel(order) &&
      t('You can wait to refund until you get the items back or the customer shows proof of shipping.'),
  ]

  return {
    title: t('Refund by {date} ({timeLeft})', { date: formatDay(deadline), timeLeft: formatTimeLeft(deadline) }),
    text: sentences.filter(Boolean).join(' '),
    actions: order.payment?.dispute === undefined && !isDebitPending && (
      <>
        {mustChooseItems ? (
          <Button variant={variant} onClick={() => openDialog(order, 'refund')} label={t('Choose items to refund')} />
        ) : (
          <RefundButton order={order} variant={variant} amount={amount} />
        )}
        <Button
          disabled={controls.isBusy}
          onClick={() => controls.run(() => resolveWithdrawal(order))}
          label={t('Mark as resolved')}
        />
      </>
    ),
  }
}

function describeOpenDispute({ order, variant }: ProblemProps): ProblemNotice {
  const deadline = getAlertDeadline(order, 'dispute')
  const reason = describeDispute(order.payment?.dispute?.reason ?? '')
  const offersRefund = canRefund(order, true)
  const sentences = [
    reason,
    isUnshipped(order) && order.state === 'placed' && t('You can’t ship the order until the dispute is closed.'),
    offersRefund && t('You can refund it only if this is an inquiry, such as a Klarna return request.'),
    offersRefund && t('Only a refund of the whole disputed amount ends an inquiry.'),
  ]

  return {
    title:
      deadline === null
        ? t('Payment disputed')
        : t('Payment disputed. Respond by {date}', { date: formatDay(deadline) }),
    text: sentences.filter(Boolean).join(' '),
    actions: (
      <>
        <StripeLink order={order} variant={variant} label={t('Respond in Stripe')} />
        {offersRefund && <Button onClick={() => openDialog(order, 'refund')} label={t('Refund')} />}
      </>
    ),
  }
}

function describeFailedRefund({ order, variant, controls, emails }: ProblemProps): ProblemNotice {
  const reason = order.payment?.failedRefund?.reason ?? ''
  const mayRetryWork = !isCardClosed(reason)
  const email = order.buyer?.email

  const sentences = [
    describeRefundFailure(reason),
    emails.some(({ kind, status }) => kind === 'refunded' && status === 'sent') &&
      t('The customer was told by email that a refund is on its way.'),
    mayRetryWork
      ? t('Refund it again, or pay the customer another way.')
      : t('Ask the customer for their bank details, pay them yourself, and record it here.'),
  ]

  const retry = { onClick: () => openDialog(order, 'refund'), label: t('Refund again') }
  const manualVariant = mayRetryWork ? undefined : variant

  return {
    title: t('The {amount} refund failed', { amount: formatCurrency(getFailedRefundAmount(order)) }),
    text: sentences.filter(Boolean).join(' '),
    actions: (
      <>
        {mayRetryWork && <Button variant={variant} {...retry} />}
        {email && <ButtonLink variant={manualVariant} href={buildMailtoHref(email)} label={t('Email the customer')} />}
        <Button
          variant={email ? undefined : manualVariant}
          disabled={controls.isBusy}
          onClick={() => openDialog(order, 'repaid')}
          label={t('Record as paid another way')}
        />
        {!mayRetryWork && <Button variant="link" {...retry} />}
      </>
    ),
  }
}

function describeUnconfirmedRefund({ order, variant, controls }: ProblemProps): ProblemNotice {
  const amount = order.payment?.unconfirmedRefund?.amount ?? 0
  const release = async () => {
    await assertUnchangedInStripe(order)
    await releaseRefund(order)
  }

  return {
    title: t('Stripe never confirmed a refund of {amount}', { amount: formatCurrency(amount) }),
    text: t('Look for it in Stripe. If it isn’t there, release it to send it again.'),
    actions: (
      <>
        <StripeLink order={order} variant={variant} label={t('View in Stripe')} />
        <Button
          disabled={controls.isBusy}
          onClick={() => controls.run(release)}
          label={t('Release and refund again')}
        />
      </>
    ),
  }
}

function describeMismatch({ order, variant }: ProblemProps): ProblemNotice {
  return {
    title: t('Check this payment before you ship'),
    text: explainMismatch(order),
    actions: <StripeLink order={order} variant={variant} label={t('View in Stripe')} />,
  }
}

/** The order records a mismatch only as an English sentence, so its cause is worked out again here. */
function explainMismatch({ payment, data, extras, total, reference }: OrderWithBuyer): string {
  if (reference !== undefined) {
    const warning = t(
      'This order was rebuilt from Stripe after a restore. It may already have shipped as order #{number}.',
      { number: reference },
    )
    const items = payment?.mismatch?.message.split(soldItemsLabel).slice(1).join(soldItemsLabel)
    return items ? `${warning} ${t('The customer bought: {items}', { items })}` : warning
  }

  const difference = extras?.find(({ title }) => title === 'Payment difference')?.price ?? 0
  const expected = sumAmounts([total, -difference])
  if (payment?.amount === expected)
    return t('This order was marked as paid, and the customer also paid through Stripe.')

  const charged = payment?.amount === undefined ? (data?.took ?? '') : formatCurrency(payment.amount)
  return t('Stripe charged {charged}, but the order comes to {total}.', { charged, total: formatCurrency(expected) })
}

function describeDueRefund({ order, variant, controls }: ProblemProps): ProblemNotice {
  const amount = getOutstandingRefund(order)

  return {
    title: t('You owe the customer {amount}', { amount: formatCurrency(amount) }),
    text: order.state === 'cancelled' ? t('The order was paid and then canceled.') : describeReturns(order),
    actions: (
      <>
        <RefundButton order={order} variant={variant} amount={amount} />
        <Button
          disabled={controls.isBusy}
          onClick={() => controls.run(() => waiveRefund(order))}
          label={t('Mark as settled')}
        />
      </>
    ),
  }
}

function describeReturns(order: OrderWithBuyer): string {
  const states = getExchangedStates(order)
  if (states === null)
    return isUnshipped(order) ? t('Items were removed from the order.') : t('They have returned items.')

  const returned = formatUnits(listUnits(states, 'returned'))
  const notSent = formatUnits(listUnits(states, 'notSent'))
  const parts = [
    returned && t('{items} returned', { items: returned }),
    notSent && t('{items} not sent', { items: notSent }),
  ]
  return parts.filter(Boolean).join(' · ')
}

function describeFailedEmail({ order, variant, emails }: ProblemProps): ProblemNotice {
  const reason = emails.findLast(({ status }) => status === 'failed')?.reason
  const isAddressWrong = reason === 'recipient-rejected' || reason === 'no-address'

  return {
    title: t('An email to the customer wasn’t delivered'),
    text: isAddressWrong
      ? t('The email address is missing or doesn’t work. Correct it and resend.')
      : t('Your email provider didn’t send it. Check your email settings and resend.'),
    actions: (
      <>
        <Button variant={variant} onClick={() => openDialog(order, 'resend')} label={t('Fix and resend')} />
        {!isAddressWrong && isOwner.value && (
          <ButtonLink href={buildHref('settings', 'email')} label={t('Email settings')} />
        )}
      </>
    ),
  }
}

/** What is worth knowing about the payment, but needs no action. */
function listPaymentRemarks(order: OrderWithBuyer): string[] {
  const { state, payment, expiresAt } = order
  if (getVoidReason(order)) return [t('This test order was voided. It doesn’t count in your sales.')]

  const { status, pendingRefunds, chargedBack } = payment ?? {}
  const isWaitingForStripe = isRefundUnderway(order) && !listProblems(order).includes('refundUnconfirmed')
  const remarks = [
    status === 'processing' &&
      (isUnshipped(order)
        ? t('The bank debit hasn’t cleared yet. Don’t ship the order until it has.')
        : t('The bank debit hasn’t cleared yet.')),
    state === 'held' && status !== 'processing' && describeReservation(order, expiresAt),
    isWaitingForStripe &&
      t('Stripe hasn’t confirmed the refund yet. The shop keeps trying, so don’t pay the customer another way.'),
    pendingRefunds !== undefined &&
      t('A refund of {amount} is pending. Stripe has accepted it, but hasn’t paid it out yet.', {
        amount: formatCurrency(pendingRefunds),
      }),
    chargedBack !== undefined &&
      t('You lost the dispute, and the customer’s bank returned {amount} to them.', {
        amount: formatCurrency(chargedBack),
      }),
  ]
  return remarks.filter(remark => remark !== false)
}

function describeReservation(order: OrderWithBuyer, expiresAt: string | null): string {
  // An online order stays reserved for much longer than its checkout is open, in case Stripe can't be reached.
  if (isOnlineOrder(order))
    return t('The customer hasn’t paid yet. If they don’t, the items are restocked automatically.')

  const deadline = Date.parse(expiresAt ?? '')
  return t('Reserved until: {time} ({timeLeft})', {
    time: formatOrderTime(deadline),
    timeLeft: formatTimeLeft(deadline),
  })
}
