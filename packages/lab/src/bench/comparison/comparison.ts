import {
  alignLeft,
  formatCount,
  formatMs,
  formatTextTable,
  pluralize,
  progress,
  roundDeep,
  type Table,
} from '@bazaar/cli/terminal'
import { type CleanupStack, withCleanup } from '../../workload/cleanup.ts'
import { startBaselineServer } from '../baseline/start-server.ts'
import { InterleavedRunner, type LoadStats, type ServerUnderTest, startShopUnderTest } from '../load-generator.ts'
import { createLabReport, type LabReport } from '../report.ts'
import { formatSystemInfo, getSystemInfo, monitorCpuContention } from '../system-info.ts'
import { PostgresServer } from './postgres-server.ts'

export type ComparisonResult = Awaited<ReturnType<typeof runComparison>>
type Load = ComparisonResult['loads'][number]

/** The workloads to measure. One product is PostgreSQL's worst case, because all orders wait for the same row lock. */
const workloads = [
  { connections: 64, products: 12 },
  { connections: 64, products: 1 },
  { connections: 5, products: 12 },
  { connections: 1, products: 12 },
]

/** The connection pool sizes to try for the reference service. The best result is reported. */
const poolSizes = [4, 10, 20]

/** With fewer connections than this, the benchmark saves time by trying only the largest pool. */
const minConnectionsForPoolSearch = 8

/**
 * Benchmarks Bazaar against the reference service, a conventional order service on PostgreSQL. Bazaar runs once on
 * files and once on PostgreSQL. The reference service runs with and without a synchronous standby. Throws if a request
 * fails.
 */
export function runComparison(seconds: number) {
  return withCleanup(async cleanup => {
    progress.startStage('starting the databases', null)

    const destroyOnCleanup = (server: PostgresServer): PostgresServer => {
      cleanup.add(() => server.destroy())
      return server
    }

    const single = destroyOnCleanup(await PostgresServer.create())
    const primary = destroyOnCleanup(await PostgresServer.create())
    const standby = destroyOnCleanup(await primary.standby())

    const bazaar = await startShopUnderTest({}, cleanup)
    const onPostgres = await startShopUnderTest({ database: single.url }, cleanup)
    const reference = await startReferenceServices(single, bazaar.products, cleanup)
    const replicatedReference = await startReferenceServices(primary, bazaar.products, cleanup)

    const runner = new InterleavedRunner()
    const measured = workloads.map(load => {
      const addLoad = (server: ServerUnderTest) =>
        runner.add(server.createOrderLoad(load.connections, bazaar.products.slice(0, load.products)))

      const addLoadPerPoolSize = (services: typeof reference) => {
        const candidates = load.connections < minConnectionsForPoolSearch ? services.slice(-1) : services
        return candidates.map(service => Object.assign(addLoad(service), { poolSize: service.poolSize }))
      }

      // These keys are members of the JSON report, where `usual` is the reference service.
      return {
        ...load,
        bazaar: addLoad(bazaar),
        onPostgres: addLoad(onPostgres),
        usual: addLoadPerPoolSize(reference),
        usualOnTwo: addLoadPerPoolSize(replicatedReference),
      }
    })

    const getContention = monitorCpuContention([single.pid, primary.pid, standby.pid])
    await runner.measure(seconds)
    const counted = (await bazaar.countOrders()) + (await onPostgres.countOrders())

    return {
      loads: measured.map(load => ({
        ...load,
        usual: pickFastest(load.usual),
        usualOnTwo: pickFastest(load.usualOnTwo),
      })),
      /** The orders confirmed to clients and the orders actually stored, summed over both Bazaar shops. */
      orders: { acknowledged: bazaar.getSentOrderCount() + onPostgres.getSentOrderCount(), counted },
      machine: getSystemInfo(),
      seconds,
      disturbance: getContention(),
    }
  })
}

function pickFastest(results: readonly LoadStats[]): LoadStats {
  return results.reduce((fastest, result) => (result.perSecond > fastest.perSecond ? result : fastest))
}

/** Starts one instance of the reference service for each connection pool size. */
export function startReferenceServices(
  database: PostgresServer,
  productNames: readonly string[],
  cleanup: CleanupStack,
) {
  database.sql('CREATE DATABASE usual', 'postgres')
  database.sql(
    `CREATE TABLE products (name text PRIMARY KEY, price numeric NOT NULL, stock bigint NOT NULL CHECK (stock >= 0));
CREATE TABLE orders (
  number bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, key text UNIQUE NOT NULL, name text NOT NULL,
  quantity int NOT NULL, price numeric NOT NULL, created timestamptz NOT NULL DEFAULT now()
);
INSERT INTO products SELECT name, 25.99, 1000000000 FROM unnest('{${productNames.join()}}'::text[]) AS name`,
    'usual',
  )

  const url = database.url.replace(/shop$/, 'usual')
  const start = (poolSize: number) =>
    startBaselineServer('comparison/reference-service', [url, String(poolSize)], cleanup)
  return Promise.all(poolSizes.map(async poolSize => ({ ...(await start(poolSize)), poolSize })))
}

export const referenceServiceNote =
  'The usual service is Fastify with PostgreSQL, and has Bazaar’s requests and answers. An order is one prepared statement, ' +
  'which looks for the key, takes the units and writes the order. The best of three pool sizes counts. Bazaar answers when ' +
  'two processes have synced the order, and so does the database with a standby.'

const formatLoadName = ({ connections, products }: Load): string =>
  `${pluralize(connections, 'connection')}, ${products === 1 ? 'one hot product' : `${products} products`}`

/** How many times faster Bazaar is than the reference service. */
export const computeSpeedups = ({ bazaar, onPostgres, usual, usualOnTwo }: Load) => ({
  bazaar: bazaar.perSecond / usual.perSecond,
  /** Compares Bazaar with PostgreSQL on two servers, a primary and a synchronous standby. */
  bazaarOnTwo: bazaar.perSecond / usualOnTwo.perSecond,
  onPostgres: onPostgres.perSecond / usual.perSecond,
})

const headings = {
  reference: 'one statement',
  replicatedReference: 'with a synchronous standby',
  onPostgres: 'Bazaar on PostgreSQL',
}

const formatThroughput = ({ perSecond }: LoadStats): string => formatCount(perSecond)
const formatSpeedup = (speedup: number): string => speedup.toFixed(speedup < 1 ? 2 : 1)

export function buildComparisonTable({ loads }: ComparisonResult): Table {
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
      formatSpeedup(speedups.onPostgres),
    ]
  })

  const { reference, replicatedReference, onPostgres } = headings
  return [[alignLeft('orders a second'), 'Bazaar', reference, '×', replicatedReference, '×', onPostgres, '×'], rows]
}

export function buildComparisonReport(result: ComparisonResult): LabReport {
  const { loads, seconds, machine, disturbance, orders } = result
  const formatLatency = ({ p50, p99 }: LoadStats) => `${formatMs(p50)} / ${formatMs(p99)}`
  const latencies = loads.map(load => [
    formatLoadName(load),
    ...[load.bazaar, load.usual, load.usualOnTwo, load.onPostgres].map(formatLatency),
  ])
  const json = { ...result, loads: loads.map(load => ({ ...load, times: computeSpeedups(load) })) }

  return createLabReport({
    sections: [
      `Bazaar bench --against postgres · ${seconds} s per workload, interleaved · ${formatSystemInfo(machine)}`,
      formatTextTable(...buildComparisonTable(result)),
      formatTextTable([alignLeft('median / p99, ms'), 'Bazaar', ...Object.values(headings)], latencies),
      referenceServiceNote.replaceAll('. ', '.\n'),
    ],
    disturbance,
    failures: orders.acknowledged === orders.counted ? [] : ["the shops didn't store each order exactly once"],
    json: roundDeep(omitCpuTimes(json)),
  })
}

/** The CPU times would be misleading, because they don't include the database server's. */
function omitCpuTimes(json: object): object {
  return JSON.parse(JSON.stringify(json, (name, value) => (/cpuMs$/i.test(name) ? undefined : value)))
}
