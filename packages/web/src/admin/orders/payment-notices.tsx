import type { OrderDetails, PaymentDetails } from '@bazaar/contract'
import { refundRetryWindowMs } from '@bazaar/contract/limits'
import { sumAmounts } from '@bazaar/contract/money'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { Banner, Button } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { formatCurrency } from '../format.ts'
import { ErrorAlert } from '../ui/form.tsx'
import { getIssuedRefunds } from './order-helpers.ts'
import { refundViaStripe } from './order-updates.ts'

type PaymentProps = { order: OrderDetails; payment: PaymentDetails }

/** What staff need to know about the payment for an order from the online store. */
export function PaymentNotices({ order, payment }: PaymentProps) {
  const { isVoid, status, dispute, chargedBack } = payment
  if (isVoid) return <p class="note">{t('This test order was voided. It doesn’t count in your stock or sales.')}</p>

  return (
    <>
      {status === 'processing' && <p class="note">{t('The customer’s bank debit is still being processed.')}</p>}
      {status === 'paidOutside' && <p class="note">{t('Paid outside Stripe.')}</p>}
      {dispute && (
        <Banner
          title={t('The customer disputed this payment: {reason}.', { reason: formatReason(dispute.reason) })}
          detail={t('Respond in Stripe. You can’t ship or refund the order until the dispute is closed.')}
        />
      )}
      {chargedBack !== undefined && (
        <Banner
          title={t('Chargeback: {sum}.', { sum: formatCurrency(chargedBack) })}
          detail={t('You lost the dispute, and the customer’s bank has returned this amount to them.')}
        />
      )}
      <MismatchNotice order={order} payment={payment} />
      <RefundNotices order={order} payment={payment} />
    </>
  )
}

function MismatchNotice({ order, payment }: PaymentProps) {
  const title = t('Check this payment in Stripe.')
  if (payment.mismatch) return <Banner title={title} detail={payment.mismatch.message} />

  // An order from before log format 6 has no `amount`, and notes a different charge only in its data.
  const took = payment.amount === undefined && payment.status === 'paid' ? order.data?.took : undefined
  if (took === undefined) return null

  const total = formatCurrency(order.total)
  return <Banner title={title} detail={t('Stripe took {took}, and the order costs {total}.', { took, total })} />
}

function RefundNotices({ order, payment }: PaymentProps) {
  const { failedRefund, pendingRefunds, unconfirmedRefund, requestedRefundTotal } = payment
  const isStale = unconfirmedRefund !== undefined && serverNow.value - unconfirmedRefund.since > refundRetryWindowMs
  const isUnderway = !isStale && (unconfirmedRefund ?? requestedRefundTotal) !== undefined

  return (
    <>
      {failedRefund && (
        <Banner
          title={t('A refund failed: {reason}.', { reason: formatReason(failedRefund.reason) })}
          detail={t('Refund the order again, or pay the customer another way.')}
        />
      )}
      {pendingRefunds !== undefined && (
        <Banner
          title={t('A refund of {sum} is pending.', { sum: formatCurrency(pendingRefunds) })}
          detail={t('Stripe has accepted it, but hasn’t paid it out yet.')}
        />
      )}
      {isUnderway && (
        <Banner
          title={t('Stripe hasn’t confirmed the refund yet.')}
          detail={t('The shop keeps trying, so don’t pay the customer another way.')}
        />
      )}
      {isStale && <StaleRefundNotice order={order} amount={unconfirmedRefund.amount} />}
    </>
  )
}

function StaleRefundNotice({ order, amount }: { order: OrderDetails; amount: number }) {
  const { run, isBusy, error } = useAction()
  const release = () => refundViaStripe(order, { total: sumAmounts([getIssuedRefunds(order), amount]), release: true })

  return (
    <>
      <Banner
        title={t('Stripe never confirmed a refund of {sum}.', { sum: formatCurrency(amount) })}
        detail={t('Look for it in Stripe. If it isn’t there, release it to send it again.')}
      />
      <ErrorAlert error={error} />
      <Button disabled={isBusy} onClick={() => run(release)} label={t('Release and refund again')} />
    </>
  )
}

/** Stripe's reason is a code such as `product_not_received`, or a sentence. */
const formatReason = (reason: string): string =>
  /^\w+$/.test(reason) ? reason.replaceAll('_', ' ') : reason.replace(/\.$/, '')
