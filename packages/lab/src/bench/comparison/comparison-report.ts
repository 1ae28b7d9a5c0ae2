import { alignLeft, formatCount, formatMs, formatTextTable, pluralize, roundDeep, type Table } from '@bazaar/terminal'
import type { LoadStats } from '../load-generator.ts'
import { createLabReport, type LabReport } from '../report.ts'
import { formatSystemInfo } from '../system-info.ts'
import type { ComparisonResult } from './comparison.ts'
import {
  buildMainWorkloadTable,
  buildRequestLatencyTable,
  collectMainWorkloadFailures,
  describeVerification,
  serverNames,
} from './main-workload-report.ts'

type Load = ComparisonResult['loads'][number]

const legend =
  '"PostgreSQL" is a Fastify service that runs one prepared SQL statement per lookup or order.\n' +
  "Bazaar caches products, and that service doesn't.\n" +
  'Bazaar confirms an order once two processes have synced it to disk, as PostgreSQL with a standby does.'

const onPostgresName = 'Bazaar on PostgreSQL'

/** Builds the report of `bazaar bench --against postgres`. Only a wrong result fails it. */
export function buildComparisonReport(result: ComparisonResult): LabReport {
  const { mainWorkload, loads, seconds, machine, disturbance } = result
  const json = {
    ...result,
    loads: loads.map(load => ({ ...load, times: computeSpeedups(load) })),
  }

  return createLabReport({
    sections: [
      `Bazaar bench --against postgres · ${seconds} s per workload, interleaved · ${formatSystemInfo(machine)}`,
      legend,
      `Average time of a lookup and, with probability p, an order (ms ± 95%, ${mainWorkload.clients} clients)`,
      formatTextTable(...buildMainWorkloadTable(mainWorkload)),
      describeVerification(mainWorkload),
      'Average lookup / average order (ms)',
      formatTextTable(...buildRequestLatencyTable(mainWorkload)),
      'Orders per second, without lookups',
      formatTextTable(...buildThroughputTable(result)),
      'Median / p99 of these orders (ms)',
      formatTextTable(...buildOrderLatencyTable(result)),
    ],
    disturbance,
    failures: collectFailures(result),
    json: roundDeep(omitCpuTimes(json)),
  })
}

function collectFailures({ mainWorkload, orders, referenceOrders }: ComparisonResult): string[] {
  const failures = collectMainWorkloadFailures(mainWorkload)
  if (orders.acknowledged !== orders.counted) failures.push("the shops didn't store each order exactly once")
  if (referenceOrders.acknowledged !== referenceOrders.counted) {
    failures.push("the PostgreSQL service didn't store each order exactly once")
  }

  return failures
}

const formatLoadName = ({ connections, products }: Load): string =>
  `${pluralize(connections, 'connection')}, ${pluralize(products, 'product')}`

/** Bazaar's throughput as a multiple of the reference service's. */
const computeSpeedups = ({ bazaar, onPostgres, usual, usualOnTwo }: Load) => ({
  bazaar: bazaar.perSecond / usual.perSecond,
  /** Compares Bazaar with PostgreSQL on two servers, a primary and a synchronous standby. */
  bazaarOnTwo: bazaar.perSecond / usualOnTwo.perSecond,
  onPostgres: onPostgres.perSecond / usual.perSecond,
})

const formatThroughput = ({ perSecond }: LoadStats): string => formatCount(perSecond)
const formatSpeedup = (speedup: number): string => speedup.toFixed(speedup < 1 ? 2 : 1)

export function buildThroughputTable({ loads }: ComparisonResult): Table {
  const rows = loads.map(load => {
    const speedups = computeSpeedups(load)
    return [
      formatLoadName(load),
      formatThroughput(load.bazaar),
      formatThroughput(load.usual),
      formatSpeedup(speedups.bazaar),
      formatThroughput(load.usualOnTwo),
      formatSpeedup(speedups.bazaarOnTwo),
      formatThroughput(load.onPostgres),
    ]
  })

  const { bazaar, usual, usualOnTwo } = serverNames
  return [[alignLeft('Workload'), bazaar, usual, 'Speedup', usualOnTwo, 'Speedup', onPostgresName], rows]
}

function buildOrderLatencyTable({ loads }: ComparisonResult): Table {
  const formatLatency = ({ p50, p99 }: LoadStats): string => `${formatMs(p50)} / ${formatMs(p99)}`
  const rows = loads.map(load => [
    formatLoadName(load),
    ...[load.bazaar, load.usual, load.usualOnTwo, load.onPostgres].map(formatLatency),
  ])

  return [[alignLeft('Workload'), ...Object.values(serverNames), onPostgresName], rows]
}

/** The CPU times would be misleading, because they don't include the database server's. */
function omitCpuTimes(json: object): object {
  return JSON.parse(JSON.stringify(json, (name, value) => (/cpuMs$/i.test(name) ? undefined : value)))
}
