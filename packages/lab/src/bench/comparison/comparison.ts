import {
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

/** The loads to measure. One product is the worst case for PostgreSQL, because all orders wait for the same row lock. */
const loads = [
  { connections: 64, products: 12 },
  { connections: 64, products: 1 },
  { connections: 5, products: 12 },
  { connections: 1, products: 12 },
]

/** The connection pool sizes to try for the PostgreSQL service that Bazaar is compared with. The best result is reported. */
const poolSizes = [4, 10, 20]

/** With fewer clients than this, the benchmark saves time by trying only the largest database connection pool. */
const fewCustomers = 8

/**
 * Benchmarks Bazaar against a conventional order service on PostgreSQL. Bazaar runs once on files and once on PostgreSQL. The
 * conventional service runs once without and once with a synchronous standby. Throws if a request fails.
 */
export function runComparison(seconds: number) {
  return withCleanup(async cleanUp => {
    progress.startStage('starting the databases', null)

    const endedLater = (server: PostgresServer): PostgresServer => {
      cleanUp.add(() => server.destroy())
      return server
    }

    const [single, primary] = [endedLater(await PostgresServer.create()), endedLater(await PostgresServer.create())]
    const standby = endedLater(await primary.standby())
    const bazaar = await startShopUnderTest({}, cleanUp)
    const onPostgres = await startShopUnderTest({ database: single.url }, cleanUp)
    const usual = await startReferenceServices(single, bazaar.products, cleanUp)
    const usualOnTwo = await startReferenceServices(primary, bazaar.products, cleanUp)
    const turns = new InterleavedRunner()
    const measured = loads.map(load => {
      const on = (server: ServerUnderTest) =>
        turns.add(server.createOrderLoad(load.connections, bazaar.products.slice(0, load.products)))

      const onPools = (pools: typeof usual) =>
        pools
          .slice(load.connections < fewCustomers ? -1 : 0)
          .map(pool => Object.assign(on(pool), { poolSize: pool.poolSize }))

      return {
        ...load,
        bazaar: on(bazaar),
        onPostgres: on(onPostgres),
        usual: onPools(usual),
        usualOnTwo: onPools(usualOnTwo),
      }
    })

    const disturbance = monitorCpuContention([single.pid, primary.pid, standby.pid])
    await turns.measure(seconds)
    const best = (pools: readonly LoadStats[]) =>
      pools.reduce((one, other) => (other.perSecond > one.perSecond ? other : one))
    const counted = (await bazaar.countOrders()) + (await onPostgres.countOrders())

    return {
      loads: measured.map(load => ({ ...load, usual: best(load.usual), usualOnTwo: best(load.usualOnTwo) })),
      /** The orders confirmed to clients and the orders actually stored, summed over Bazaar on Raft and Bazaar on PostgreSQL. */
      orders: { acknowledged: bazaar.ordered() + onPostgres.ordered(), counted },
      machine: getSystemInfo(),
      seconds,
      disturbance: disturbance(),
    }
  })
}

/** Starts the PostgreSQL-based service that Bazaar is compared with, once for each size of connection pool. */
export function startReferenceServices(database: PostgresServer, names: readonly string[], cleanUp: CleanupStack) {
  database.sql('CREATE DATABASE usual', 'postgres')
  database.sql(
    `CREATE TABLE products (name text PRIMARY KEY, price numeric NOT NULL, stock bigint NOT NULL CHECK (stock >= 0));
CREATE TABLE orders (
  number bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, key text UNIQUE NOT NULL, name text NOT NULL,
  quantity int NOT NULL, price numeric NOT NULL, created timestamptz NOT NULL DEFAULT now()
);
INSERT INTO products SELECT name, 25.99, 1000000000 FROM unnest('{${names.join()}}'::text[]) AS name`,
    'usual',
  )

  const url = database.url.replace(/shop$/, 'usual')
  const start = (poolSize: number) =>
    startBaselineServer('comparison/reference-service', [url, String(poolSize)], cleanUp)
  return Promise.all(poolSizes.map(async poolSize => ({ ...(await start(poolSize)), poolSize })))
}

export const referenceServiceNote =
  'The usual service is Fastify with PostgreSQL, and has Bazaar’s requests and answers. An order is one prepared statement, ' +
  'which looks for the key, takes the units and writes the order. The best of three pool sizes counts. Bazaar answers when ' +
  'two processes have synced the order, and so does the database with a standby.'

const loadName = ({ connections, products }: Load): string =>
  `${pluralize(connections, 'connection')}, ${products === 1 ? 'one hot product' : `${products} products`}`

/** How many times faster Bazaar is than a conventional service built on PostgreSQL. */
export const computeSpeedups = ({ bazaar, onPostgres, usual, usualOnTwo }: Load) => ({
  bazaar: bazaar.perSecond / usual.perSecond,
  /** Compares Bazaar with a PostgreSQL that runs on two servers: a primary and a synchronous standby. */
  bazaarOnTwo: bazaar.perSecond / usualOnTwo.perSecond,
  onPostgres: onPostgres.perSecond / usual.perSecond,
})

const [alone, paired, inDatabase] = ['one statement', 'with a synchronous standby', 'Bazaar on PostgreSQL']

export function buildComparisonTable({ loads }: ComparisonResult): Table {
  const rows = loads.map(load => {
    const rate = ({ perSecond }: LoadStats) => formatCount(perSecond)
    const times = (name: keyof ReturnType<typeof computeSpeedups>) =>
      computeSpeedups(load)[name].toFixed(computeSpeedups(load)[name] < 1 ? 2 : 1)
    const besideBazaar = [rate(load.usual), times('bazaar'), rate(load.usualOnTwo), times('bazaarOnTwo')]

    return [loadName(load), rate(load.bazaar), ...besideBazaar, rate(load.onPostgres), times('onPostgres')]
  })

  return [['<orders a second', 'Bazaar', alone, '×', paired, '×', inDatabase, '×'], rows]
}

export function buildComparisonReport(result: ComparisonResult): LabReport {
  const { loads, seconds, machine, disturbance, orders } = result
  const latency = ({ p50, p99 }: LoadStats) => `${formatMs(p50)} / ${formatMs(p99)}`
  const latencies = loads.map(load => [
    loadName(load),
    ...[load.bazaar, load.usual, load.usualOnTwo, load.onPostgres].map(latency),
  ])
  const json = { ...result, loads: loads.map(load => ({ ...load, times: computeSpeedups(load) })) }

  return createLabReport({
    sections: [
      `Bazaar bench --against postgres · ${seconds} s of each, in turns · ${formatSystemInfo(machine)}`,
      formatTextTable(...buildComparisonTable(result)),
      formatTextTable(['<median / p99, ms', 'Bazaar', alone, paired, inDatabase], latencies),
      referenceServiceNote.replaceAll('. ', '.\n'),
    ],
    disturbance,
    failures: orders.acknowledged === orders.counted ? [] : ['the shops have not taken each order once'],
    // Omits the CPU times from the JSON. They would mislead, because the database server's CPU time is not measured.
    json: roundDeep(JSON.parse(JSON.stringify(json, (name, value) => (/cpuMs$/i.test(name) ? undefined : value)))),
  })
}
