import { progress } from '@bazaar/terminal'
import { type CleanupStack, withCleanup } from '../../workload/cleanup.ts'
import { startBaselineServer } from '../baseline/start-server.ts'
import type { BenchOptions } from '../bench-options.ts'
import { InterleavedRunner, type LoadStats, type ServerUnderTest, startShopUnderTest } from '../load-generator.ts'
import { getSystemInfo, monitorCpuContention } from '../system-info.ts'
import { runMainWorkload } from './main-workload.ts'
import { PostgresServer } from './postgres-server.ts'

export type ComparisonResult = Awaited<ReturnType<typeof runComparison>>

/** The throughput workloads. One product is PostgreSQL's worst case, because all orders wait for the same row lock. */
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
 * Benchmarks Bazaar against the reference service, a conventional order service on PostgreSQL. The reference service
 * runs with and without a synchronous standby. The main workload comes first, followed by order throughput, for which
 * Bazaar runs once on files and once on PostgreSQL. Throws if a request fails.
 */
export function runComparison({ seconds, seed }: Pick<BenchOptions, 'seconds' | 'seed'>) {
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

    const getContention = monitorCpuContention([single.pid, primary.pid, standby.pid])
    const servers = { bazaar, usual: pickLargestPool(reference), usualOnTwo: pickLargestPool(replicatedReference) }
    const mainWorkload = await runMainWorkload(servers, { products: bazaar.products, seconds, seed }, cleanup)

    const runner = new InterleavedRunner()
    const measured = workloads.map(load => {
      const addLoad = (server: ServerUnderTest) =>
        runner.add(server.createOrderLoad(load.connections, bazaar.products.slice(0, load.products)))

      const addLoadPerPoolSize = (services: typeof reference) => {
        const candidates = load.connections < minConnectionsForPoolSearch ? [pickLargestPool(services)] : services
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

    await runner.measure(seconds)
    const disturbance = getContention()

    return {
      mainWorkload,
      loads: measured.map(load => ({
        ...load,
        usual: pickFastest(load.usual),
        usualOnTwo: pickFastest(load.usualOnTwo),
      })),
      /** The orders confirmed to clients and the orders actually stored, summed over both Bazaar shops. */
      orders: {
        acknowledged: countSentOrders([bazaar, onPostgres]),
        counted: (await bazaar.countOrders()) + (await onPostgres.countOrders()),
      },
      /** The same two counts, summed over the reference service's two databases. */
      referenceOrders: {
        acknowledged: countSentOrders([...reference, ...replicatedReference]),
        counted: countReferenceOrders(single) + countReferenceOrders(primary),
      },
      machine: getSystemInfo(),
      seconds,
      disturbance,
    }
  })
}

const countSentOrders = (servers: readonly ServerUnderTest[]): number =>
  servers.reduce((sum, server) => sum + server.getSentOrderCount(), 0)

const countReferenceOrders = (database: PostgresServer): number =>
  Number(database.sql('SELECT count(*) FROM orders', 'usual'))

function pickLargestPool<Service extends { poolSize: number }>(services: readonly Service[]): Service {
  return services.reduce((largest, service) => (service.poolSize > largest.poolSize ? service : largest))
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
