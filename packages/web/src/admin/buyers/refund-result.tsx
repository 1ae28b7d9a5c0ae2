import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { ActionError } from '../orders/components/order-dialog.tsx'
import { SkippedOrders } from '../orders/dialogs/message-composer.tsx'
import type { SentMessage } from '../orders/model/messages.ts'
import { formatCurrency } from '../state/format.ts'
import { getErrorMessages } from '../ui/error-messages.ts'
import { Notice } from '../ui/layout.tsx'
import type { BuyerSelection } from './buyer-selection.ts'
import {
  fetchProductOrders,
  hasLeftShop,
  type ProductOrder,
  selectByStatus,
  summarizeRefunds,
} from './product-orders.ts'
import { RefundRows } from './refund-rows.tsx'
import type { RefundRunResult } from './refund-run.ts'

export interface ProductRefundOutcome extends RefundRunResult {
  readonly sentMessage: SentMessage | null
  /** Whether the run included the orders that are shipped or picked up. */
  readonly includesShipped: boolean
}

/** Reads the orders again, so that it also lists those that were placed or changed during the run. */
export function RefundResult({ outcome, selection }: { outcome: ProductRefundOutcome; selection: BuyerSelection }) {
  const { finished, refusedCount, errors, sentMessage, includesShipped } = outcome
  const { data: rows, error } = useAsyncData(() => fetchProductOrders(selection.skus), [])

  if (error !== null) {
    return (
      <>
        <ActionError error={error} />
        <p>{t('Some orders may be left. Run the refund again to finish them. Nobody is paid twice.')}</p>
      </>
    )
  }
  if (rows === null) return <p class="quiet">{t('Loading orders…')}</p>

  const { amount, orderCount, includesPending, pendingCount } = summarizeRefunds(finished, rows)
  const selected = rows.filter(selection.has)
  const isLeftOut = (row: ProductOrder) => !includesShipped && hasLeftShop(row, selection.skus)
  const included = selected.filter(row => !isLeftOut(row))
  const shipped = selected.filter(row => isLeftOut(row) && row.plan.status !== 'done')
  const remaining = selectByStatus(included, 'ready')
  const unpaid = selectByStatus(selected, 'unpaid')

  return (
    <>
      <p role="status">
        <b>{t('Refunded {amount} in {count} orders.', { amount: formatCurrency(amount), count: orderCount })}</b>{' '}
        {includesPending && `${t('This amount includes pending refunds.')} `}
        {sentMessage && t('{count} orders get your message.', { count: sentMessage.sentCount })}
      </p>
      {[...new Set(errors.flatMap(getErrorMessages))].map(message => (
        <Notice key={message} isAlert title={message} />
      ))}
      {refusedCount > 0 && (
        <Notice isAlert title={t('Stripe refused {count} refunds.', { count: refusedCount })}>
          {t('The reasons are below. Open each order to refund it again, or to record that you paid it another way.')}
        </Notice>
      )}
      {pendingCount > 0 && (
        <Notice title={t('{count} refunds are pending.', { count: pendingCount })}>
          {t('Your Stripe balance may be too low. Check it in Stripe’s Dashboard.')}
        </Notice>
      )}
      <RefundRows title={t('Not refunded yet')} rows={remaining} />
      {remaining.length > 0 && <p>{t('Run the refund again to finish these orders. Nobody is paid twice.')}</p>}
      <RefundRows title={t('Not paid yet')} rows={unpaid} />
      {unpaid.length > 0 && <p>{t('These customers may still pay, so run the refund again later.')}</p>}
      <RefundRows title={t('Needs a look')} rows={selectByStatus(included, 'review')} />
      <RefundRows title={t('Shipped or picked up, and not refunded')} rows={shipped} />
      {sentMessage && <SkippedOrders skipped={sentMessage.skipped} />}
    </>
  )
}
