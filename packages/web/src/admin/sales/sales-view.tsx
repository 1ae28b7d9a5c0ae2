import type { Sales } from '@bazaar/client'
import { isCharge } from '@bazaar/contract/api/order-status'
import { exportPaymentsCsv, exportSalesCsv } from '@bazaar/products'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { decimalSeparator, formatCurrency, formatInteger } from '../state/format.ts'
import { buildHref, navigate, route } from '../state/router.ts'
import { shopTimeZone, today } from '../state/time-zone.ts'
import { Button } from '../ui/button.tsx'
import { downloadCsv } from '../ui/download.ts'
import { Field } from '../ui/fields.tsx'
import { EmptyState, type Figure, Figures, Notice, PageHeader } from '../ui/layout.tsx'
import { formatPeriod, listPeriodIds, type Period, parsePeriod } from './period.ts'
import { PaymentMethods, SalesSummary, TopProducts } from './sales-breakdown.tsx'
import { SalesChart } from './sales-chart.tsx'
import { getNetSales, sumPayments } from './sales-report.ts'
import { fetchSalesReport, fetchSalesWithoutPayments, useSalesReport } from './use-sales-report.ts'

export function SalesView() {
  const period = parsePeriod(route.value.itemId)
  const { report, error: loadError } = useSalesReport(period.range)
  const [exportError, setExportError] = useState<ApiRequestError | null>(null)
  const error = exportError ?? loadError

  // The report on screen may be a few seconds old.
  const exportPayments = async () => {
    const { payments = [] } = await fetchSalesReport(period.range)
    downloadCsv(`sales-${period.id}.csv`, exportPaymentsCsv(payments, shopTimeZone.value, decimalSeparator))
  }
  const exportProducts = async () => {
    const sales = await fetchSalesWithoutPayments(period.range)
    downloadCsv(`sales-by-product-${period.id}.csv`, exportSalesCsv(sales, decimalSeparator))
  }

  return (
    <div class="narrow">
      <PageHeader title={t('Sales')}>
        <Button label={t('Export')} onClick={async () => setExportError(await catchApiError(exportPayments))} />
        <Button
          label={t('Export by product')}
          onClick={async () => setExportError(await catchApiError(exportProducts))}
        />
      </PageHeader>
      <div class="stack">
        <PeriodPicker period={period} />
        {error && (
          <Notice isAlert title={t('Couldn’t load the sales.')}>
            {error.reason === 'INVALID' ? error.message : t('Check your connection and try again.')}
          </Notice>
        )}
        {report === null ? !error && <EmptyState text={t('Loading…')} /> : <Report period={period} report={report} />}
      </div>
    </div>
  )
}

function PeriodPicker({ period }: { period: Period }) {
  const ids = new Set([...listPeriodIds(), period.id])
  const select = (id: string) => id !== '' && navigate(buildHref('sales', id))

  // The value is set only when the period changes, so that a reloaded report doesn't erase a half-typed date.
  const dateField = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => {
    const date = period.unit === 'day' ? period.id : ''
    if (dateField.current && dateField.current.value !== date) dateField.current.value = date
  }, [period.id])

  return (
    <div class="row wrap">
      <Field label={t('Period')}>
        <select value={period.id} onChange={event => select(event.currentTarget.value)}>
          {Array.from(ids, id => (
            <option key={id} value={id}>
              {formatPeriod(id)}
            </option>
          ))}
        </select>
      </Field>
      <Field label={t('Single day')}>
        <input
          type="date"
          ref={dateField}
          max={today.value}
          // While the year is being typed, the field reports dates such as 0020-12-21.
          onChange={({ currentTarget: { value } }) => value >= '2000' && select(value)}
        />
      </Field>
    </div>
  )
}

function Report({ period, report }: { period: Period; report: Sales }) {
  const { payments = [], data: products } = report
  const isEmpty = payments.length === 0 && products.length === 0

  return (
    <>
      <Figures figures={listFigures(report)} />
      {isEmpty ? (
        <EmptyState title={t('No sales in this period')} text={t('Orders appear here once they’re paid.')} />
      ) : (
        <>
          <SalesChart period={period} payments={payments} />
          <TopProducts report={report} />
          <SalesSummary report={report} />
          <PaymentMethods payments={payments} />
        </>
      )}
    </>
  )
}

function listFigures(report: Sales): Figure[] {
  const { payments = [], charged, refunded, chargedBack, tax } = report
  const charges = payments.filter(isCharge)
  const onlineCount = charges.filter(({ isOnline }) => isOnline).length
  const refunds = payments.filter(({ amount, kind }) => (kind === undefined ? amount < 0 : kind === 'failed refund'))
  const refundsByOrder = Map.groupBy(refunds, ({ order }) => order)
  const refundedOrderCount = [...refundsByOrder.values()].filter(rows => sumPayments(rows) < 0).length

  // Without Stripe Tax, the shop doesn't know the tax rates.
  const thirdFigure =
    tax === 0
      ? {
          label: t('Net sales'),
          amount: getNetSales(report),
          hint: chargedBack === 0 ? t('After refunds') : t('After refunds and lost disputes'),
        }
      : { label: t('Tax'), amount: tax, hint: t('After refunds, without Register sales') }

  return [
    {
      label: t('Sales'),
      value: formatCurrency(charged),
      hint: tax === 0 ? t('Including shipping') : t('Including shipping and tax'),
    },
    { label: t('Refunds'), value: formatCurrency(refunded), hint: t('{count} orders', { count: refundedOrderCount }) },
    {
      label: thirdFigure.label,
      value: formatCurrency(thirdFigure.amount),
      hint: thirdFigure.hint,
    },
    {
      label: t('Orders'),
      value: formatInteger(charges.length),
      hint: onlineCount > 0 && t('{count} online', { count: onlineCount }),
    },
  ]
}
