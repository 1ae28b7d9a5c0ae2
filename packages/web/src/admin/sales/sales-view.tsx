import type { Payment } from '@bazaar/contract'
import { exportPaymentsCsv } from '@bazaar/products'
import { useEffect } from 'preact/hooks'
import { translateAdjustmentTitle } from '../../shared/adjustments.ts'
import { dayMs, serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { Button, PageHeader, SummaryTable, useShowMore } from '../../shared/ui/components.tsx'
import {
  decimalSeparator,
  downloadCsv,
  formatCurrency,
  formatInteger,
  formatLongDate,
  formatMonthName,
  formatPlainAmount,
  formatTimeOfDay,
  toShopDate,
} from '../format.ts'
import { loadOrdersAwaitingRefund, ordersAwaitingRefund, subscribeToOrders } from '../orders/order-cache.ts'
import { getOutstandingRefund, paymentMethodLabels } from '../orders/order-helpers.ts'
import { buildHref, navigate, route } from '../router.ts'
import { shopTimeZone, today } from '../shop-state.ts'
import {
  type CachedSalesReport,
  getCachedSalesReport,
  getNetSales,
  type ReportDateRange,
  useSalesReports,
} from './sales-report.ts'

/** The hours that the chart always shows. Other hours appear only if they had sales. */
const businessHours = { from: 6, to: 22 }

const addDays = (date: string, days = 1): string => new Date(Date.parse(date) + days * dayMs).toISOString().slice(0, 10)

const sumPayments = (payments: readonly Payment[]): number => payments.reduce((sum, { amount }) => sum + amount, 0)

const getDayOfMonth = (date: string): number => Number(date.slice(8))

export function SalesView() {
  useEffect(() => subscribeToOrders(loadOrdersAwaitingRefund), [])

  const { itemId } = route.value
  const date = getSelectedDate(itemId)
  const month = itemId === 'month' ? today.value.slice(0, 7) : null
  const range: ReportDateRange = [month === null ? date : `${month}-01`, date]
  const previousRange: ReportDateRange = [addDays(date, -1), addDays(date, -1)]
  useSalesReports(month === null ? [range, previousRange] : [range], '&payments')

  const report = getCachedSalesReport(range, '&payments')
  const previousReport = month === null ? getCachedSalesReport(previousRange, '&payments') : null
  const payments = report?.payments ?? []

  return (
    <>
      <PageHeader
        title={report === null ? t('Reading the books…') : describeNetSales(report, date, month)}
        subtitle={
          report && (month ? describeDailyAverage(report) : compareWithPreviousDay(report, previousReport, date))
        }
      />
      <PeriodPicker date={date} isMonth={month !== null} />
      {report && (
        <div class="split">
          <div>
            <SalesChart payments={payments} dayBefore={month === null ? (previousReport?.payments ?? []) : undefined} />
            <SalesBreakdown report={report} />
          </div>
          <aside>
            <TotalsCard report={report} fileName={`${month ?? date}.csv`} includesToday={date === today.value} />
            <RefundsDue />
          </aside>
        </div>
      )}
    </>
  )
}

/** Returns the date that the route selects. The default is today, which is also where the month's report ends. */
function getSelectedDate(itemId: string | null): string {
  if (itemId === 'yesterday') return addDays(today.value, -1)
  return itemId !== null && /^\d{4}-\d\d-\d\d$/.test(itemId) ? itemId : today.value
}

function describeNetSales(report: CachedSalesReport, date: string, month: string | null): string {
  const money = formatCurrency(getNetSales(report))
  if (month !== null) return t('{money} in {month}.', { money, month: formatMonthName(month) })
  if (date === today.value) return t('{money} today.', { money })
  if (date === addDays(today.value, -1)) return t('{money} yesterday.', { money })
  return t('{money} on {day}.', { money, day: formatLongDate(date) })
}

const describeDailyAverage = (monthReport: CachedSalesReport): string =>
  t('{money} a day.', { money: formatCurrency(getNetSales(monthReport) / getDayOfMonth(today.value)) })

/** Compares net sales with the day before. For today, yesterday counts only up to the current time of day. */
function compareWithPreviousDay(
  report: CachedSalesReport,
  previousReport: CachedSalesReport | null,
  date: string,
): string {
  if (previousReport === null) return ''

  const isToday = date === today.value
  const currentTime = formatTimeOfDay(serverNow.value)
  const paymentsUntilNow = (previousReport.payments ?? []).filter(payment => formatTimeOfDay(payment.at) <= currentTime)
  const previousSales = isToday ? sumPayments(paymentsUntilNow) : getNetSales(previousReport)
  const difference = getNetSales(report) - previousSales

  const when = isToday ? t('yesterday at this time') : t('on the day before')
  const values = { when, money: formatCurrency(Math.abs(difference)) }
  if (Math.abs(difference) < 0.005) return t('As much as {when}.', { when })

  return difference < 0 ? t('{money} less than {when}.', values) : t('{money} more than {when}.', values)
}

function PeriodPicker({ date, isMonth }: { date: string; isMonth: boolean }) {
  const links = [
    { itemId: 'today', label: t('Today'), isCurrent: !isMonth && date === today.value },
    { itemId: 'yesterday', label: t('Yesterday'), isCurrent: !isMonth && date === addDays(today.value, -1) },
    { itemId: 'month', label: formatMonthName(today.value.slice(0, 7)), isCurrent: isMonth },
  ]

  return (
    <div class="row days">
      {links.map(({ itemId, label, isCurrent }) => (
        <a key={itemId} class="close" href={buildHref('day', itemId)} aria-current={isCurrent ? 'page' : undefined}>
          {label}
        </a>
      ))}
      <input
        type="date"
        aria-label={t('Another day')}
        value={date}
        max={today.value}
        onChange={({ currentTarget: { value } }) => value !== '' && navigate(buildHref('day', value))}
      />
    </div>
  )
}

type TotalsCardProps = { report: CachedSalesReport; fileName: string; includesToday: boolean }

function TotalsCard({ report, fileName, includesToday }: TotalsCardProps) {
  const payments = report.payments ?? []
  const count = payments.length
  const exportCsv = () => downloadCsv(fileName, exportPaymentsCsv(payments, shopTimeZone.value, decimalSeparator))

  const rows = [
    [t('Charged'), formatCurrency(report.charged)],
    [t('Refunded'), formatCurrency(-report.refunded)],
  ]
  if (report.chargedBack !== 0) rows.push([t('Chargebacks'), formatCurrency(-report.chargedBack)])

  return (
    <section class="card">
      <SummaryTable rows={rows} footerRows={[[t('Left'), formatCurrency(getNetSales(report))]]} />
      {report.tax !== 0 && <p class="note">{t('Includes {sum} in tax.', { sum: formatCurrency(report.tax) })}</p>}
      <PaymentMethodTotals payments={payments} />
      <div class="cut">
        <h2>{t('For the bookkeeper')}</h2>
        <p class="note">
          {t('{count} lines, one for each payment and refund: time, order, reference, products, extras, amount.', {
            count,
          })}{' '}
          {includesToday && t('Today is not over yet.')}
        </p>
        <Button class="main" onClick={exportCsv} label={t('Save {file}', { file: fileName })} />
      </div>
    </section>
  )
}

function PaymentMethodTotals({ payments }: { payments: readonly Payment[] }) {
  const getMethodLabel = ({ payment = '' }: Payment) =>
    paymentMethodLabels.get(payment) ?? (payment.startsWith('pi_') ? t('In the store') : t('In another way'))
  const paymentsByMethod = Map.groupBy(payments, getMethodLabel)
  if (paymentsByMethod.size < 2) return null

  const rows = Array.from(paymentsByMethod, ([method, group]) => [method, formatCurrency(sumPayments(group))])
  return <SummaryTable class="cut" rows={rows} />
}

function RefundsDue() {
  const orders = ordersAwaitingRefund.value.toReversed()
  const [visibleOrders, showMoreButton] = useShowMore(orders)
  if (orders.length === 0) return null

  const totalDue = orders.reduce((sum, order) => sum + getOutstandingRefund(order), 0)
  return (
    <section class="card">
      <h2>{t('Give back {sum}.', { sum: formatCurrency(totalDue) })}</h2>
      <SummaryTable
        rows={visibleOrders.map(order => [
          <a href={buildHref('orders', order.number)}>{t('Order {number}', { number: order.number })}</a>,
          formatCurrency(getOutstandingRefund(order)),
        ])}
      />
      {showMoreButton}
    </section>
  )
}

/** A bar chart of charges: per hour for a day, or per day for a month. `dayBefore` is undefined for a month. */
function SalesChart({
  payments,
  dayBefore,
}: {
  payments: readonly Payment[]
  dayBefore: readonly Payment[] | undefined
}) {
  const isMonth = dayBefore === undefined

  // A bucket is a day of the month or an hour of the day.
  const buckets = isMonth
    ? Array.from({ length: getDayOfMonth(today.value) }, (_, index) => index + 1)
    : Array.from({ length: 24 }, (_, hour) => hour)
  const getBucket = ({ at }: Payment) =>
    isMonth ? getDayOfMonth(toShopDate(at)) : Number(formatTimeOfDay(at).slice(0, 2))
  const formatBucket = (bucket: number) => (isMonth ? String(bucket) : `${bucket}:00`)
  const sumCharges = (list: readonly Payment[], bucket: number) =>
    sumPayments(
      list.filter(payment => payment.amount > 0 && payment.kind === undefined && getBucket(payment) === bucket),
    )

  const isAlwaysShown = (bucket: number) => isMonth || (bucket >= businessHours.from && bucket <= businessHours.to)
  const bars = buckets
    .map(bucket => ({ bucket, current: sumCharges(payments, bucket), previous: sumCharges(dayBefore ?? [], bucket) }))
    .filter(({ bucket, current, previous }) => isAlwaysShown(bucket) || current + previous > 0)

  const maxAmount = Math.max(1, ...bars.flatMap(({ current, previous }) => [current, previous]))
  const labelInterval = isMonth ? 5 : 3
  const title = isMonth ? t('Charged by day') : t('Charged by hour')

  return (
    <>
      <ol class="bars" aria-label={title}>
        {bars.map(({ bucket, current, previous }) => (
          <li key={bucket} title={`${formatBucket(bucket)}: ${formatCurrency(current)}`}>
            {!isMonth && <s style={{ height: `${(previous / maxAmount) * 100}%` }} />}
            <i style={{ height: `${(current / maxAmount) * 100}%` }} />
          </li>
        ))}
      </ol>
      <ol class="hours" aria-hidden="true">
        {bars.map(({ bucket }) => (
          <li key={bucket}>{bucket % labelInterval === 0 && formatBucket(bucket)}</li>
        ))}
      </ol>
      <p class="note">
        <span class="swatch">{title}</span> {!isMonth && <span class="swatch before">{t('The day before')}</span>}
      </p>
    </>
  )
}

function SalesBreakdown({ report: { data, extras, otherExtras } }: { report: CachedSalesReport }) {
  const productSales = data.filter(({ total }) => total > 0).sort((a, b) => b.total - a.total)
  const adjustments = otherExtras === 0 ? extras : [...extras, { title: t('All others'), total: otherExtras }]
  const formatTotal = (list: readonly { total: number }[]) =>
    formatCurrency(list.reduce((sum, { total }) => sum + total, 0))

  return (
    <div class="two">
      <section>
        <h2>{t('Products')}</h2>
        <SummaryTable
          rows={productSales.map(({ name, title = name, sold, total }) => [
            title,
            formatInteger(sold),
            formatPlainAmount(total),
          ])}
          footerRows={[[t('Together'), '', formatTotal(productSales)]]}
        />
      </section>
      {extras.length > 0 && (
        <section>
          <h2>{t('Discounts and shipping')}</h2>
          <SummaryTable
            rows={adjustments.map(({ title, total }) => [translateAdjustmentTitle(title), formatPlainAmount(total)])}
            footerRows={[[t('Together'), formatTotal(adjustments)]]}
          />
        </section>
      )}
    </div>
  )
}
