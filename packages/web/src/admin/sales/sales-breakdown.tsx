import type { Sales } from '@bazaar/client'
import type { Payment } from '@bazaar/contract'
import { translateAdjustmentTitle } from '../../shared/adjustments.ts'
import { t } from '../../shared/i18n.ts'
import { formatCurrency } from '../state/format.ts'
import { Card, SumRow } from '../ui/layout.tsx'
import { getNetPayments, getNetSales, sumPayments } from './sales-report.ts'

const paymentMethodLabels: ReadonlyMap<string, string> = new Map([
  ['cash', t('Cash')],
  ['card', t('Card')],
])

/** Shows how the items, adjustments and refunds add up to the net sales. */
export function SalesSummary({ report }: { report: Sales }) {
  const { total, extras, otherExtras, refunded, chargedBack, tax } = report

  // The adjustment is before refunds and lacks the tax that prices include, so it isn't the report's tax.
  const getLabel = (title: string) => (title === 'Tax' ? t('Tax added at checkout') : translateAdjustmentTitle(title))
  const rows: [label: string, amount: number][] = [
    ...extras.map(({ title, total }): [string, number] => [getLabel(title), total]),
    [t('Other adjustments'), otherExtras],
    [t('Refunds'), -refunded],
    [t('Lost disputes'), -chargedBack],
  ]

  return (
    <Card title={t('Summary')}>
      <div class="sums">
        <SumRow label={t('Items')} amount={formatCurrency(total)} />
        {rows.map(([label, amount]) => amount !== 0 && <SumRow label={label} amount={formatCurrency(amount)} />)}
        {tax !== 0 && (
          <>
            <SumRow class="total" label={t('Net payments')} amount={formatCurrency(getNetPayments(report))} />
            <SumRow label={t('Less tax')} amount={formatCurrency(-tax)} />
          </>
        )}
        <SumRow class="total" label={t('Net sales')} amount={formatCurrency(getNetSales(report))} />
      </div>
      {tax !== 0 && (
        <small>{t('Tax is only what Stripe calculated for online orders. It leaves out Register sales.')}</small>
      )}
    </Card>
  )
}

/** Shows the net payments by payment method, such as for counting the cash. */
export function PaymentMethods({ payments }: { payments: readonly Payment[] }) {
  const getLabel = ({ payment = '', isOnline }: Payment) =>
    paymentMethodLabels.get(payment) ?? (isOnline && payment !== 'other' ? t('Online store') : t('Other'))

  // An order at no charge, such as a gift, has no payment method.
  const nonzeroPayments = payments.filter(({ amount }) => amount !== 0)
  const paymentsByMethod = Map.groupBy(nonzeroPayments, getLabel)
  if (paymentsByMethod.size < 2) return null

  return (
    <Card title={t('Payment methods')}>
      <div class="sums">
        {Array.from(paymentsByMethod, ([label, group]) => (
          <SumRow key={label} label={label} amount={formatCurrency(sumPayments(group))} />
        ))}
      </div>
    </Card>
  )
}
