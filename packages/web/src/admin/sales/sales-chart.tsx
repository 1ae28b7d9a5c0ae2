import type { Payment } from '@bazaar/contract'
import { isCharge } from '@bazaar/contract/api/order-status'
import { addDays, createTimeFormatter } from '@bazaar/contract/util/days'
import { useMemo } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { formatCurrency } from '../state/format.ts'
import { shopTimeZone } from '../state/time-zone.ts'
import { Card } from '../ui/layout.tsx'
import { addMonths, formatDate, type Period } from './period.ts'
import { sumPayments } from './sales-report.ts'

/** One bar of the chart. `prefix` is how the local times in it begin, such as `2026-12-21 14`. */
interface Bucket {
  prefix: string
  label: string
}

const titles = {
  day: t('Sales by hour'),
  month: t('Sales by day'),
  quarter: t('Sales by month'),
  year: t('Sales by month'),
}

export function SalesChart({ period, payments }: { period: Period; payments: readonly Payment[] }) {
  const bars = useMemo(() => sumByBucket(listBuckets(period), payments), [period.id, payments])
  const highest = bars.reduce((best, bar) => (bar.amount > best.amount ? bar : best))
  const title = titles[period.unit]
  const summary = t('Highest: {when}, {amount}', { when: highest.label, amount: formatCurrency(highest.amount) })

  return (
    <Card title={title} action={highest.amount > 0 && <small>{summary}</small>}>
      <div>
        <div class="chart" role="img" aria-label={`${title}. ${summary}`}>
          {bars.map(({ prefix, label, amount }) => (
            <span key={prefix} title={`${label}: ${formatCurrency(amount)}`}>
              {amount > 0 && <i style={{ height: `${(amount / highest.amount) * 100}%` }} />}
            </span>
          ))}
        </div>
        <div class="row between chart-axis">
          <small>{bars[0]?.label}</small>
          <small>{bars.at(-1)?.label}</small>
        </div>
      </div>
    </Card>
  )
}

function listBuckets({ id, unit, range: [firstDate, lastDate] }: Period): Bucket[] {
  const pad = (number: number) => String(number).padStart(2, '0')

  if (unit === 'day') {
    return Array.from({ length: 24 }, (_, hour) => {
      return { prefix: `${id} ${pad(hour)}`, label: formatDate(`${id}T${pad(hour)}:00Z`, { timeStyle: 'short' }) }
    })
  }

  if (unit === 'month') {
    const dates = Array.from({ length: Number(lastDate.slice(8)) }, (_, index) => addDays(firstDate, index))
    return dates.map(date => ({ prefix: date, label: formatDate(date, { month: 'short', day: 'numeric' }) }))
  }

  const months = Array.from({ length: unit === 'year' ? 12 : 3 }, (_, index) => addMonths(firstDate.slice(0, 7), index))
  return months.map(month => ({ prefix: month, label: formatDate(month, { month: 'long' }) }))
}

function sumByBucket(buckets: readonly Bucket[], payments: readonly Payment[]): (Bucket & { amount: number })[] {
  // The Swedish locale writes dates as ISO 8601 does.
  const formatTime = createTimeFormatter(shopTimeZone.value, 'sv-SE', { dateStyle: 'short', timeStyle: 'short' })
  const prefixLength = buckets[0]?.prefix.length
  const charges = Map.groupBy(payments.filter(isCharge), ({ at }) => formatTime(Date.parse(at)).slice(0, prefixLength))

  return buckets.map(bucket => ({ ...bucket, amount: sumPayments(charges.get(bucket.prefix) ?? []) }))
}
