import type { Payment } from '@bazaar/contract'
import { t } from '../../shared/i18n.ts'
import { paymentMethodLabels } from '../orders/model/order-helpers.ts'
import { sumPayments } from '../sales/sales-report.ts'
import { useSalesReport } from '../sales/use-sales-report.ts'
import { formatCurrency, formatShortDate, toShopDate } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { isTrial } from '../state/sample-products.ts'
import { today } from '../state/time-zone.ts'
import { ButtonLink } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { SumRow } from '../ui/layout.tsx'
import { calculateCloseOut, type MethodSummary } from './cash.ts'
import { type EarlierSale, separateEarlierSales } from './earlier-sales.ts'
import { QueuedSalesTotals } from './queued-sales.tsx'

/** Today's in-person payments, to compare with the cash drawer and the card terminal. */
export function CloseOutDialog({ onClose }: { onClose: () => void }) {
  const range = [today.value, today.value] as const
  const { report, error } = useSalesReport(range)
  const payments = report?.payments

  return (
    <Dialog title={t('Today at the Register')} onClose={onClose}>
      {isTrial.value && <p>{t('Until you add a product of your own, sales don’t count as cash or card.')}</p>}
      <QueuedSalesTotals />
      <ErrorAlert error={error} />
      {payments ? <Totals payments={payments} /> : !error && <p role="status">{t('Loading…')}</p>}
      <DialogActions onCancel={onClose} />
    </Dialog>
  )
}

function Totals({ payments }: { payments: readonly Payment[] }) {
  const { sameDay, earlier } = separateEarlierSales(payments)
  const { methods, total, other } = calculateCloseOut(sameDay)

  return (
    <>
      {methods.map(method => (
        <MethodTotals key={method.label} {...method} />
      ))}
      <div class="sums">
        <SumRow class="total" label={t('Total after refunds')} amount={formatCurrency(total)} />
      </div>
      <small>
        {t('Compare these with your cash drawer and card terminal. Online payments aren’t included.')}{' '}
        {other.count > 0 &&
          t('The totals also exclude {amount} from orders not marked as cash or card.', {
            amount: formatCurrency(other.amount),
          })}
      </small>
      {earlier.length > 0 && <EarlierSales sales={earlier} />}
      <ButtonLink href={buildHref('sales', today.value)} label={t('View all of today’s sales')} />
    </>
  )
}

function EarlierSales({ sales }: { sales: readonly EarlierSale[] }) {
  const groups = Map.groupBy(
    sales,
    ({ soldAt, data }) => `${formatShortDate(toShopDate(soldAt))} · ${paymentMethodLabels.get(data?.payment ?? '')}`,
  )

  return (
    <section class="sums" aria-label={t('Sales from earlier days')}>
      <b>{t('Sales from earlier days')}</b>
      {Array.from(groups, ([label, group]) => (
        <SumRow
          key={label}
          label={`${label} · ${t('{count} sales', { count: group.length })}`}
          amount={formatCurrency(sumPayments(group))}
        />
      ))}
      <small>{t('These were recorded today, so they’re in today’s sales report, but not in the totals above.')}</small>
    </section>
  )
}

function MethodTotals({ label, total, sales, refunds }: MethodSummary) {
  return (
    <section class="sums" aria-label={label}>
      <SumRow label={<b>{label}</b>} amount={<b>{formatCurrency(total)}</b>} />
      <SumRow class="quiet" label={t('{count} sales', { count: sales.count })} amount={formatCurrency(sales.amount)} />
      {refunds.count > 0 && <SumRow class="quiet" label={t('Refunds')} amount={formatCurrency(refunds.amount)} />}
    </section>
  )
}
