import type { Sales } from '@bazaar/client'
import { isCharge } from '@bazaar/contract/rules/order-status'
import { exportPaymentsCsv, exportSalesCsv } from '@bazaar/products'
import { useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError } from '../../shared/api.ts'
import { printPage } from '../../shared/event-stream.ts'
import { t } from '../../shared/i18n.ts'
import { decimalSeparator, formatCurrency, formatInteger } from '../state/format.ts'
import { route } from '../state/router.ts'
import { storeInfo } from '../state/store-info.ts'
import { shopTimeZone } from '../state/time-zone.ts'
import { Button } from '../ui/button.tsx'
import { downloadCsv } from '../ui/download.ts'
import { EmptyState, type Figure, Figures, Notice, PageHeader } from '../ui/layout.tsx'
import { describeRangeProblem, formatDateRange, type Period, parsePeriod } from './period.ts'
import { PeriodPicker } from './period-picker.tsx'
import { fetchSalesReport, fetchSalesWithoutPayments } from './report-loader.ts'
import { PaymentMethods, SalesSummary } from './sales-breakdown.tsx'
import { SalesByProduct } from './sales-by-product.tsx'
import { SalesChart } from './sales-chart.tsx'
import { getNetSales, sumPayments } from './sales-report.ts'
import { useSalesReport } from './use-sales-report.ts'
import { VoidSamplesButton } from './void-samples.tsx'

export function SalesView() {
  const period = parsePeriod(route.value.itemId)
  const rangeProblem = describeRangeProblem(period.range)
  const isRangeValid = rangeProblem === null
  const { report, error: loadError } = useSalesReport(isRangeValid ? period.range : null)
  const [exportError, setExportError] = useState<ApiRequestError | null>(null)
  const error = exportError ?? loadError
  const [isPeriodEdited, setPeriodEdited] = useState(false)
  const canExport = isRangeValid && !isPeriodEdited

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
    <div class="narrow sales">
      <PageHeader title={t('Sales')}>
        <Button label={t('Print')} disabled={report === null || isPeriodEdited} onClick={() => printPage()} />
        <Button
          label={t('Export')}
          disabled={!canExport}
          onClick={async () => setExportError(await catchApiError(exportPayments))}
        />
        <Button
          label={t('Export by product')}
          disabled={!canExport}
          onClick={async () => setExportError(await catchApiError(exportProducts))}
        />
        <VoidSamplesButton report={report} />
      </PageHeader>
      <div class="stack">
        <PeriodPicker period={period} onEditedChange={setPeriodEdited} />
        {isPeriodEdited && <small role="status">{t('Click Show report to see, print, or export these dates.')}</small>}
        {rangeProblem && <Notice isAlert>{rangeProblem}</Notice>}
        {error && (
          <Notice isAlert title={t('Couldn’t load the sales.')}>
            {error.reason === 'INVALID' ? error.message : t('Check your connection and try again.')}
          </Notice>
        )}
        {report === null && isRangeValid && !error && <EmptyState text={t('Loading…')} />}
        {report !== null && <Report period={period} report={report} />}
      </div>
    </div>
  )
}

function Report({ period, report }: { period: Period; report: Sales }) {
  const { payments = [], data: products } = report
  const isEmpty = payments.length === 0 && products.length === 0

  return (
    <>
      <header class="print-only">
        <h1>{storeInfo.value?.name || t('Sales')}</h1>
        <p>{t('Sales report: {period}', { period: formatDateRange(period.range) })}</p>
      </header>
      <Figures figures={listFigures(report)} />
      {isEmpty ? (
        <EmptyState title={t('No sales in this period')} text={t('Orders appear here once they’re paid.')} />
      ) : (
        <>
          <SalesChart period={period} payments={payments} />
          <SalesByProduct report={report} />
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
