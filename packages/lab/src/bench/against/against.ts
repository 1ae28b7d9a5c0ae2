import { formatCount, formatMs, plural, progress, roundDeep, type Table, textTable } from '@bazaar/cli/terminal'
import { type CleanUp, withCleanUp } from '../../workload/clean-up.ts'
import { startServer } from '../baseline/bare-process.ts'
import { describeMachine, machineLine, watchDisturbance } from '../machine.ts'
import { type Measured, type MeasuredServer, Rounds, startMeasuredShop } from '../meter.ts'
import { type Report, reportOf } from '../report.ts'
import { PostgresServer } from './postgres-server.ts'

export type AgainstResult = Awaited<ReturnType<typeof runAgainst>>
type Load = AgainstResult['loads'][number]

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
export function runAgainst(seconds: number) {
  return withCleanUp(async cleanUp => {
    progress.stage('starting the databases', null)

    const endedLater = (server: PostgresServer): PostgresServer => {
      cleanUp.add(() => server.end())
      return server
    }

    const [single, primary] = [endedLater(await PostgresServer.create()), endedLater(await PostgresServer.create())]
    const standby = endedLater(await primary.standby())
    const bazaar = await startMeasuredShop({}, cleanUp)
    const onPostgres = await startMeasuredShop({ database: single.url }, cleanUp)
    const usual = await startUsual(single, bazaar.products, cleanUp)
    const usualOnTwo = await startUsual(primary, bazaar.products, cleanUp)
    const turns = new Rounds()
    const measured = loads.map(load => {
      const on = (server: MeasuredServer) =>
        turns.add(server.orders(load.connections, bazaar.products.slice(0, load.products)))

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

    const disturbance = watchDisturbance([single.pid, primary.pid, standby.pid])
    await turns.measure(seconds)
    const best = (pools: readonly Measured[]) =>
      pools.reduce((one, other) => (other.perSecond > one.perSecond ? other : one))
    const counted = (await bazaar.countOrders()) + (await onPostgres.countOrders())

    return {
      loads: measured.map(load => ({ ...load, usual: best(load.usual), usualOnTwo: best(load.usualOnTwo) })),
      /** The orders confirmed to clients and the orders actually stored, summed over Bazaar on Raft and Bazaar on PostgreSQL. */
      orders: { acknowledged: bazaar.ordered() + onPostgres.ordered(), counted },
      machine: describeMachine(),
      seconds,
      disturbance: disturbance(),
    }
  })
}

/** Starts the PostgreSQL-based service that Bazaar is compared with, once for each size of connection pool. */
export function startUsual(database: PostgresServer, names: readonly string[], cleanUp: CleanUp) {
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
  const start = (poolSize: number) => startServer('against/usual-service', [url, String(poolSize)], cleanUp)
  return Promise.all(poolSizes.map(async poolSize => ({ ...(await start(poolSize)), poolSize })))
}

export const usualNote =
  'The usual service is Fastify with PostgreSQL, and has Bazaar’s requests and answers. An order is one prepared statement, ' +
  'which looks for the key, takes the units and writes the order. The best of three pool sizes counts. Bazaar answers when ' +
  'two processes have synced the order, and so does the database with a standby.'

const loadName = ({ connections, products }: Load): string =>
  `${plural(connections, 'connection')}, ${products === 1 ? 'one hot product' : `${products} products`}`

/** How many times faster Bazaar is than a conventional service built on PostgreSQL. */
export const timesOf = ({ bazaar, onPostgres, usual, usualOnTwo }: Load) => ({
  bazaar: bazaar.perSecond / usual.perSecond,
  /** Compares Bazaar with a PostgreSQL that runs on two servers: a primary and a synchronous standby. */
  bazaarOnTwo: bazaar.perSecond / usualOnTwo.perSecond,
  onPostgres: onPostgres.perSecond / usual.perSecond,
})

const [alone, paired, inDatabase] = ['one statement', 'with a synchronous standby', 'Bazaar on PostgreSQL']

export function againstTable({ loads }: AgainstResult): Table {
  const rows = loads.map(load => {
    const rate = ({ perSecond }: Measured) => formatCount(perSecond)
    const times = (name: keyof ReturnType<typeof timesOf>) =>
      timesOf(load)[name].toFixed(timesOf(load)[name] < 1 ? 2 : 1)
    const besideBazaar = [rate(load.usual), times('bazaar'), rate(load.usualOnTwo), times('bazaarOnTwo')]

    return [loadName(load), rate(load.bazaar), ...besideBazaar, rate(load.onPostgres), times('onPostgres')]
  })

  return [['<orders a second', 'Bazaar', alone, '×', paired, '×', inDatabase, '×'], rows]
}

export function againstReport(result: AgainstResult): Report {
  const { loads, seconds, machine, disturbance, orders } = result
  const latency = ({ p50, p99 }: Measured) => `${formatMs(p50)} / ${formatMs(p99)}`
  const latencies = loads.map(load => [
    loadName(load),
    ...[load.bazaar, load.usual, load.usualOnTwo, load.onPostgres].map(latency),
  ])
  const json = { ...result, loads: loads.map(load => ({ ...load, times: timesOf(load) })) }

  return reportOf({
    parts: [
      `Bazaar bench --against postgres · ${seconds} s of each, in turns · ${machineLine(machine)}`,
      textTable(...againstTable(result)),
      textTable(['<median / p99, ms', 'Bazaar', alone, paired, inDatabase], latencies),
      usualNote.replaceAll('. ', '.\n'),
    ],
    disturbance,
    failures: orders.acknowledged === orders.counted ? [] : ['the shops have not taken each order once'],
    // Omits the CPU times from the JSON. They would mislead, because the database server's CPU time is not measured.
    json: roundDeep(JSON.parse(JSON.stringify(json, (name, value) => (/cpuMs$/i.test(name) ? undefined : value)))),
  })
}
