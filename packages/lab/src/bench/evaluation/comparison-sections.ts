import { formatMarkdownTable, formatMs, formatPercent, pluralize } from '@bazaar/cli/terminal'
import { minSlicesForCi95 } from '../../workload/statistics.ts'
import { type LimitsResult, median } from '../baseline/limits.ts'
import type { ComparisonResult } from '../comparison/comparison.ts'
import { buildThroughputTable, computeSpeedups } from '../comparison/comparison-report.ts'
import type { MainWorkloadResult } from '../comparison/main-workload.ts'
import {
  buildMainWorkloadTable,
  buildRequestLatencyTable,
  describeSpeedupGoal,
  describeVerification,
} from '../comparison/main-workload-report.ts'
import { formatCpuContentionWarning } from '../system-info.ts'

/** Returns the evaluation's paragraphs about `bazaar bench --against postgres`. */
export function renderComparisonSections(result: ComparisonResult | null, limits: LimitsResult): string[] {
  const heading = '## Latency compared with PostgreSQL'
  if (result === null) return [heading, "This comparison was skipped, because PostgreSQL isn't installed."]

  return [
    heading,
    ...renderMainWorkload(result.mainWorkload),
    ...formatCpuContentionWarning(result.disturbance),
    '### How the comparison works',
    ...renderMethod(result),
    '### What limits the speedup',
    ...renderBottlenecks(result.mainWorkload, limits),
    '## Throughput compared with PostgreSQL',
    ...renderThroughput(result),
  ]
}

function renderMainWorkload(result: MainWorkloadResult): string[] {
  return [
    `In the main workload, ${result.clients} concurrent clients each look up one of ${result.products} products at ` +
      'random, order it with probability p, and immediately start over. One lookup plus its order, if there is one, ' +
      'is called an iteration. The same workload runs against Bazaar and against a conventional order service on ' +
      'PostgreSQL, with and without a synchronous standby.',
    'The table shows the average time of an iteration in milliseconds, with its 95% confidence interval. Each ' +
      "speedup is the time to its left divided by Bazaar's time, so a value above 1 means that Bazaar is faster.",
    formatMarkdownTable(...buildMainWorkloadTable(result)),
    describeSpeedupGoal(result).join(' '),
  ]
}

function renderMethod({ mainWorkload, seconds }: ComparisonResult): string[] {
  const points = [
    'The PostgreSQL service is a Fastify server with a connection pool. A lookup is one prepared `SELECT`. An order ' +
      'is one prepared statement that checks the idempotency key, reduces the stock, and inserts the order. The ' +
      "requests and responses have the same format as Bazaar's.",
    "Bazaar has a product cache, and the PostgreSQL service doesn't. At p = 0 there are no orders, so that row " +
      'compares a cache with a database query. Adding a cache to the service would narrow or close that gap.',
    'Bazaar confirms an order once two of its three replicas have synced it to disk. PostgreSQL with a standby also ' +
      'waits for two synced copies, so it offers the same durability. Without a standby, it stores only one copy.',
    'Bazaar runs with its default settings, except that it has enough stock to never sell out. PostgreSQL runs with ' +
      "its defaults, except for a larger `max_wal_size`. It's reached over TCP on the loopback interface, while " +
      "Bazaar's processes talk to each other over Unix sockets.",
    `All three servers get the same client code, products, and random seed (${mainWorkload.seed}). After a warm-up, ` +
      `each is measured for ${seconds} s at each p, in at least ${minSlicesForCi95} time slices that alternate ` +
      'between the servers. The confidence intervals are computed from the variation between the slices.',
    describeVerification(mainWorkload),
  ]

  return [
    points.map(point => `- ${point}`).join('\n'),
    'To run only the comparisons with PostgreSQL, use `./bin/bazaar bench --against postgres`.',
  ]
}

function renderBottlenecks(result: MainWorkloadResult, { loads, parts }: LimitsResult): string[] {
  const orderMs = median(loads.order1.bazaar)

  return [
    'This table splits the iterations into their two requests. Each cell shows the average lookup and the average ' +
      'order, in milliseconds.',
    formatMarkdownTable(...buildRequestLatencyTable(result)),
    "At a low p, Bazaar's lead comes mostly from its lookups. But orders take much longer, so they dominate the " +
      'average even at p = 0.2, and five clients are too few to form large batches. Each order goes from the ' +
      'frontend to the leader, on to a follower, and back. That is as many hops as from the service to PostgreSQL ' +
      'and its standby, so Bazaar gains much less on orders than on lookups.',
    `The hops cost more than the disk. With one client, the median order takes ${formatMs(orderMs)} ms, and one disk ` +
      `sync accounts for only ${formatPercent(parts.disk / orderMs)} of that. Most of the rest is spent handling ` +
      'HTTP and passing messages between processes. `./bin/bazaar bench --limits` prints the full breakdown.',
    'With five clients, the frontend also waits up to 2 ms for a batch to fill. Without that wait, iterations are no ' +
      'faster, and clients that only place orders lose about a quarter of their throughput.',
  ]
}

function renderThroughput(result: ComparisonResult): string[] {
  const describeSlowerLoads = (speedup: 'bazaar' | 'bazaarOnTwo', rival: string): string[] => {
    const loads = result.loads
      .filter(load => computeSpeedups(load)[speedup] < 1)
      .map(load => pluralize(load.connections, 'connection'))
    return loads.length === 0 ? [] : [`Bazaar is slower than ${rival} at ${[...new Set(loads)].join(' and at ')}.`]
  }

  return [
    'Here the clients only place orders, as fast as they can, and the table shows orders per second. Each speedup is ' +
      "Bazaar's throughput divided by the throughput to its left. With 64 connections, the PostgreSQL service is " +
      'measured with three pool sizes, and its best result is shown. The last column is Bazaar when it stores its ' +
      'own order log in PostgreSQL.',
    formatMarkdownTable(...buildThroughputTable(result)),
    'Bazaar benefits from concurrency because it stores all waiting orders as one batch, with one disk sync per ' +
      'replica. In PostgreSQL, orders for the same product wait for the same row lock until the previous one has ' +
      'committed, so a flash sale of a single product is its worst case.',
    [
      'With few connections, there is little to batch, and each order pays the full cost of replication.',
      ...describeSlowerLoads('bazaar', 'PostgreSQL without a standby'),
      ...describeSlowerLoads('bazaarOnTwo', 'PostgreSQL with a standby'),
    ].join(' '),
  ]
}
