import { formatMarkdownTable } from '@bazaar/terminal'
import type { ComparisonResult } from '../bench/comparison/comparison.ts'
import { buildThroughputTable } from '../bench/comparison/comparison-report.ts'
import type { MainWorkloadResult } from '../bench/comparison/main-workload.ts'
import { describeVerification, formatSpeedup, serverNames } from '../bench/comparison/main-workload-report.ts'
import { formatCpuContentionWarning } from '../bench/system-info.ts'

/** Returns the evaluation's paragraphs about `bazaar bench --against postgres`. */
export function renderComparisonSections(result: ComparisonResult | null): string[] {
  if (result === null) return ["This comparison was skipped, because PostgreSQL isn't installed."]

  return [
    '`./bin/bazaar bench --against postgres` runs the same clients against Bazaar and against a conventional order ' +
      'service on PostgreSQL. With a synchronous standby, PostgreSQL waits for two synced copies of an order, as ' +
      'Bazaar does. Alone, it stores only one. A speedup above 1 means that Bazaar is faster.',
    ...formatCpuContentionWarning(result.disturbance),
    '### Orders only',
    ...renderThroughput(result),
    '### Lookups and orders',
    ...renderMainWorkload(result.mainWorkload),
    '### How the comparison works',
    renderMethod(result),
  ]
}

function renderThroughput(result: ComparisonResult): string[] {
  return [
    "The table shows orders per second when the clients only order. Each speedup is Bazaar's throughput divided by " +
      'the throughput to its left. The last column is Bazaar when it stores its own order log in PostgreSQL.',
    formatMarkdownTable(...buildThroughputTable(result)),
    'Bazaar stores all waiting orders as one batch, with one disk sync per replica. With few connections, there is ' +
      'little to batch, and each order pays the full cost of replication. In PostgreSQL, orders for the same product ' +
      'wait for the same row lock until the previous one has committed.',
  ]
}

function renderMainWorkload({ runs }: MainWorkloadResult): string[] {
  const headings = ['p', `Speedup over ${serverNames.usual}`, `Speedup over ${serverNames.usualOnTwo}`]
  const rows = runs.map(run => [String(run.p), formatSpeedup(run, 'usual'), formatSpeedup(run, 'usualOnTwo')])

  return [
    "Here each speedup is the service's average time for an iteration divided by Bazaar's, with its 95% confidence " +
      'interval. The command also prints the times.',
    formatMarkdownTable(headings, rows),
    'The PostgreSQL service has no cache, and Bazaar has one. At p = 0 there are no orders, so that row compares a ' +
      'cache with a database query.',
  ]
}

function renderMethod({ mainWorkload, seconds }: ComparisonResult): string {
  const points = [
    'The PostgreSQL service is a Fastify server with a connection pool. A lookup is one prepared `SELECT`. An order ' +
      'is one prepared statement that checks the idempotency key, reduces the stock, and inserts the order. With 64 ' +
      'connections, the service is measured with three pool sizes, and its best result is shown.',
    'Bazaar runs with its default settings, except that it has enough stock to never sell out. PostgreSQL runs with ' +
      "its defaults, except for a larger `max_wal_size`. It's reached over TCP on the loopback interface, while " +
      "Bazaar's processes talk to each other over Unix sockets.",
    `All servers get the same requests, products, and random seed (${mainWorkload.seed}). After a warm-up, each ` +
      `workload runs for ${seconds} s, in time slices that alternate between the servers.`,
    describeVerification(mainWorkload),
  ]

  return points.map(point => `- ${point}`).join('\n')
}
