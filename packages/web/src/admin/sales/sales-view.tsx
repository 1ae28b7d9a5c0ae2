import type { Payment } from '@bazaar/contract'
import { exportPaymentsCsv } from '@bazaar/products'
import { useEffect } from 'preact/hooks'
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

/** The hours that the sales chart always shows. Other hours appear only if something was sold in them. */
const usualHours = { from: 6, to: 22 }

const dayAfter = (day: string, days = 1): string => new Date(Date.parse(day) + days * dayMs).toISOString().slice(0, 10)

const sumOf = (payments: readonly Payment[], isMeant: (payment: Payment) => boolean = () => true): number =>
  payments.reduce((sum, payment) => (isMeant(payment) ? sum + payment.amount : sum), 0)

export function SalesView() {
  useEffect(() => subscribeToOrders(loadOrdersAwaitingRefund), [])
  const { itemId } = route.value
  const yesterday = dayAfter(today.value, -1)
  const day =
    itemId === 'yesterday' ? yesterday : /^\d{4}-\d\d-\d\d$/.test(itemId ?? '') ? (itemId as string) : today.value
  const month = itemId === 'month' ? today.value.slice(0, 7) : null
  const last = month === null ? day : today.value
  const span: ReportDateRange = [month === null ? day : `${month}-01`, last]
  const before: ReportDateRange = [dayAfter(day, -1), dayAfter(day, -1)]
  useSalesReports(month === null ? [span, before] : [span], '&payments')

  const books = getCachedSalesReport(span, '&payments')
  const earlier = month === null ? getCachedSalesReport(before, '&payments') : null
  const sum = formatCurrency(books ? getNetSales(books) : 0)
  const head = month
    ? t('{money} in {month}.', { money: sum, month: formatMonthName(month) })
    : day === today.value
      ? t('{money} today.', { money: sum })
      : day === yesterday
        ? t('{money} yesterday.', { money: sum })
        : t('{money} on {day}.', { money: sum, day: formatLongDate(day) })

  const payments = books?.payments ?? []
  const file = `${month ?? day}.csv`
  const save = () => downloadCsv(file, exportPaymentsCsv(payments, shopTimeZone.value, decimalSeparator))
  const perDay = books && t('{money} a day.', { money: formatCurrency(getNetSales(books) / Number(last.slice(8))) })
  const links = [
    ['today', t('Today'), month === null && day === today.value],
    ['yesterday', t('Yesterday'), month === null && day === yesterday],
    ['month', formatMonthName(today.value.slice(0, 7)), month !== null],
  ] as const

  return (
    <>
      <PageHeader
        head={books === null ? t('Reading the books…') : head}
        why={books && (month ? perDay : compared(books, earlier, day))}
      />
      <div class="row days">
        {links.map(([to, label, isThis]) => (
          <a key={to} class="close" href={buildHref('day', to)} aria-current={isThis ? 'page' : undefined}>
            {label}
          </a>
        ))}
        <input
          type="date"
          aria-label={t('Another day')}
          value={day}
          max={today.value}
          onChange={({ currentTarget: { value } }) => value !== '' && navigate(buildHref('day', value))}
        />
      </div>
      {books && (
        <div class="split">
          <div>
            <Bars payments={payments} dayBefore={month === null ? (earlier?.payments ?? []) : undefined} />
            <Parts books={books} />
          </div>
          <aside>
            <section class="card">
              <SummaryTable
                rows={[
                  [t('Charged'), formatCurrency(books.charged)],
                  [t('Refunded'), formatCurrency(-books.refunded)],
                ]}
                footerRows={[[t('Left'), formatCurrency(getNetSales(books))]]}
              />
              <Ways payments={payments} />
              <div class="cut">
                <h2>{t('For the bookkeeper')}</h2>
                <p class="note">
                  {t(
                    '{count} lines, one for each payment and refund: time, order, reference, products, extras, amount.',
                    {
                      count: payments.length,
                    },
                  )}{' '}
                  {last === today.value && t('Today is not over yet.')}
                </p>
                <Button class="main" onClick={save} label={t('Save {file}', { file })} />
              </div>
            </section>
            <Owed />
          </aside>
        </div>
      )}
    </>
  )
}

/** Compares the income with the day before. For today, it counts yesterday's income only up to the same time of day. */
function compared(books: CachedSalesReport, before: CachedSalesReport | null, day: string): string {
  if (before === null) return ''

  const isToday = day === today.value
  const clock = formatTimeOfDay(serverNow.value)
  const then = isToday ? sumOf(before.payments ?? [], ({ at }) => formatTimeOfDay(at) <= clock) : getNetSales(before)
  const more = getNetSales(books) - then
  const when = isToday ? t('yesterday at this time') : t('on the day before')
  const difference = { when, money: formatCurrency(Math.abs(more)) }
  if (Math.abs(more) < 0.005) return t('As much as {when}.', { when })

  return more < 0 ? t('{money} less than {when}.', difference) : t('{money} more than {when}.', difference)
}

function Ways({ payments }: { payments: readonly Payment[] }) {
  const wayOf = ({ payment = '' }: Payment) =>
    paymentMethodLabels.get(payment) ?? (payment.startsWith('pi_') ? t('In the store') : t('In another way'))
  const ways = Map.groupBy(payments, wayOf)
  if (ways.size < 2) return null

  return <SummaryTable class="cut" rows={Array.from(ways, ([way, those]) => [way, formatCurrency(sumOf(those))])} />
}

function Owed() {
  const orders = ordersAwaitingRefund.value.toReversed()
  const [shown, more] = useShowMore(orders)
  if (orders.length === 0) return null

  return (
    <section class="card">
      <h2>
        {t('Give back {sum}.', {
          sum: formatCurrency(orders.reduce((sum, order) => sum + getOutstandingRefund(order), 0)),
        })}
      </h2>
      <SummaryTable
        rows={shown.map(order => [
          <a href={buildHref('orders', order.number)}>{t('Order {number}', { number: order.number })}</a>,
          formatCurrency(getOutstandingRefund(order)),
        ])}
      />
      {more}
    </section>
  )
}

/** A bar chart of income: per hour for a day, or per day for a month. `dayBefore` is undefined for a month. */
function Bars({ payments, dayBefore }: { payments: readonly Payment[]; dayBefore: readonly Payment[] | undefined }) {
  const isMonth = dayBefore === undefined
  const placeOf = ({ at }: Payment) => Number(isMonth ? toShopDate(at).slice(8) : formatTimeOfDay(at).slice(0, 2))
  const charged = (list: readonly Payment[], place: number) =>
    sumOf(list, payment => payment.amount > 0 && placeOf(payment) === place)
  const bars = Array.from({ length: isMonth ? Number(today.value.slice(8)) : 24 }, (_, at) => {
    const place = isMonth ? at + 1 : at
    return { place, now: charged(payments, place), earlier: charged(dayBefore ?? [], place) }
  }).filter(
    ({ place, now, earlier }) => isMonth || now + earlier > 0 || (place >= usualHours.from && place <= usualHours.to),
  )

  const most = Math.max(1, ...bars.flatMap(({ now, earlier }) => [now, earlier]))
  const nameOf = (place: number) => (isMonth ? String(place) : `${place}:00`)
  const title = isMonth ? t('Charged by day') : t('Charged by hour')
  return (
    <>
      <ol class="bars" aria-label={title}>
        {bars.map(({ place, now, earlier }) => (
          <li key={place} title={`${nameOf(place)}: ${formatCurrency(now)}`}>
            {!isMonth && <s style={{ height: `${(earlier / most) * 100}%` }} />}
            <i style={{ height: `${(now / most) * 100}%` }} />
          </li>
        ))}
      </ol>
      <ol class="hours" aria-hidden="true">
        {bars.map(({ place }) => (
          <li key={place}>{place % (isMonth ? 5 : 3) === 0 && nameOf(place)}</li>
        ))}
      </ol>
      <p class="note">
        <span class="swatch">{title}</span> {!isMonth && <span class="swatch before">{t('The day before')}</span>}
      </p>
    </>
  )
}

function Parts({ books: { data, extras, otherExtras } }: { books: CachedSalesReport }) {
  const sold = data.filter(({ total }) => total > 0).sort((one, other) => other.total - one.total)
  const all = otherExtras === 0 ? extras : [...extras, { title: t('All others'), total: otherExtras }]
  const together = (list: readonly { total: number }[]) =>
    formatCurrency(list.reduce((sum, { total }) => sum + total, 0))
  return (
    <div class="two">
      <section>
        <h2>{t('Products')}</h2>
        <SummaryTable
          rows={sold.map(({ name, title = name, sold, total }) => [
            title,
            formatInteger(sold),
            formatPlainAmount(total),
          ])}
          footerRows={[[t('Together'), '', together(sold)]]}
        />
      </section>
      {extras.length > 0 && (
        <section>
          <h2>{t('Discounts and shipping')}</h2>
          <SummaryTable
            rows={all.map(({ title, total }) => [title, formatPlainAmount(total)])}
            footerRows={[[t('Together'), together(all)]]}
          />
        </section>
      )}
    </div>
  )
}
