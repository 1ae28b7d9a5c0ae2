import type { Payment } from '@bazaar/contract'
import { isCharge } from '@bazaar/contract/rules/order-status'
import { createTimeFormatter } from '@bazaar/contract/util/days'
import { useMemo } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { formatCurrency } from '../state/format.ts'
import { shopTimeZone } from '../state/time-zone.ts'
import { Card } from '../ui/layout.tsx'
import { type Bucket, chooseBucketUnit, listBuckets } from './chart-buckets.ts'
import type { Period } from './period.ts'
import { sumPayments } from './sales-report.ts'

const titles = {
  hour: t('Sales by hour'),
  day: t('Sales by day'),
  month: t('Sales by month'),
  year: t('Sales by year'),
}

/** A chart with up to this many bars labels each one. */
const maxLabeledBars = 12

type Bar = Bucket & { amount: number }

export function SalesChart({ period, payments }: { period: Period; payments: readonly Payment[] }) {
  const bars = useMemo(() => sumByBucket(listBuckets(period), payments), [period.id, payments])
  const highest = bars.reduce((best, bar) => (bar.amount > best.amount ? bar : best))
  const title = titles[chooseBucketUnit(period)]

  if (bars.length <= maxLabeledBars) {
    return (
      <Card title={title}>
        <LabeledBars bars={bars} highestAmount={highest.amount} />
      </Card>
    )
  }

  const summary = t('Highest: {when}, {amount}', { when: highest.label, amount: formatCurrency(highest.amount) })

  return (
    <Card title={title} action={highest.amount > 0 && <small>{summary}</small>}>
      <div>
        <div class="chart" style={{ '--bars': bars.length }} role="img" aria-label={`${title}. ${summary}`}>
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

/** These bars are horizontal, so that their labels and amounts fit on a phone. */
const LabeledBars = ({ bars, highestAmount }: { bars: readonly Bar[]; highestAmount: number }) => (
  <table class="labeled-chart">
    <tbody>
      {bars.map(({ prefix, label, amount }) => (
        <tr key={prefix}>
          <th scope="row">{label}</th>
          <td>{amount > 0 && <i style={{ width: `${(amount / highestAmount) * 100}%` }} />}</td>
          <td>{formatCurrency(amount)}</td>
        </tr>
      ))}
    </tbody>
  </table>
)

function sumByBucket(buckets: readonly Bucket[], payments: readonly Payment[]): Bar[] {
  // The Swedish locale writes dates as ISO 8601 does.
  const formatTime = createTimeFormatter(shopTimeZone.value, 'sv-SE', { dateStyle: 'short', timeStyle: 'short' })
  const prefixLength = buckets[0]?.prefix.length
  const charges = Map.groupBy(payments.filter(isCharge), ({ at }) => formatTime(Date.parse(at)).slice(0, prefixLength))

  return buckets.map(bucket => ({ ...bucket, amount: sumPayments(charges.get(bucket.prefix) ?? []) }))
}
