import {
  alignLeft,
  formatCount,
  formatMarkdownTable,
  formatMean,
  formatMs,
  formatPercent,
  pluralize,
} from '@bazaar/terminal'
import { type LimitsResult, median } from '../bench/baseline/limits.ts'
import type { BenchmarkResult, BenchmarkRun } from '../bench/experiment/benchmark.ts'
import {
  formatSaving,
  formatUnreliableRunNotes,
  isUnreliableRun,
  originalReportMs,
} from '../bench/experiment/benchmark-report.ts'
import { buildCacheReplacementReport } from '../bench/experiment/cache-replacement.ts'
import { buildGrowthTable } from '../bench/growth/growth-report.ts'
import { formatCpuContentionWarning, formatSystemInfo } from '../bench/system-info.ts'
import type { ChaosResult } from '../chaos/run-chaos.ts'
import { summarizeLatencies } from '../workload/statistics.ts'
import { renderComparisonSections } from './comparison-sections.ts'
import type { EvaluationResult } from './evaluation-benchmarks.ts'

/**
 * Renders the page that is published as docs/internals/evaluation.md. Its links are relative to that directory. Its
 * fixed text explains methods and mechanisms, and leaves the results to the figures, so that it's true for any run.
 */
export function renderEvaluationMarkdown(evaluation: EvaluationResult): string {
  const paragraphs = [
    '# Performance evaluation',
    ...renderIntroduction(evaluation),
    '## How does the time change with p?',
    ...renderLatency(evaluation.benchmark, 2 * evaluation.limits.seconds),
    '## What does the cache save?',
    ...renderCache(evaluation),
    "## Do clients notice a replica's crash?",
    ...renderFailover(evaluation.failover),
    '## Compared with PostgreSQL',
    ...renderComparisonSections(evaluation.comparison),
    "## Where an order's time goes",
    ...renderBaselines(evaluation.limits),
    '## Large shops',
    ...renderGrowth(evaluation),
    '## Repeat the measurements',
    ...renderInstructions(evaluation),
  ]

  return `${paragraphs.join('\n\n')}\n`
}

function renderIntroduction({ benchmark, date }: EvaluationResult): string[] {
  return [
    'This page shows how fast Bazaar handles lookups and orders, and what clients notice when the leader crashes. ' +
      'For the storefront and checkout, see the [online store measurements](measurements.md).',
    `All figures come from [one run](#repeat-the-measurements) on ${date}, in which the clients and all servers ` +
      `shared one machine: ${formatSystemInfo(benchmark.machine)}.`,
  ]
}

function renderLatency(benchmark: BenchmarkResult, seconds: number): string[] {
  const { runs, savings, products, verified } = benchmark
  const cachedRuns = runs.filter(({ cache }) => cache === 'on')
  const uncachedRuns = runs.filter(({ cache }) => cache === 'off')
  const rows = savings.map((saving, index) => [
    String(saving.p),
    formatTime(cachedRuns[index]),
    formatTime(uncachedRuns[index]),
    formatSaving(saving, runs),
  ])
  const { clients = 0 } = runs[0] ?? {}
  const unreadNote = verified.unread === 0 ? '' : ` Another **${formatCount(verified.unread)} couldn't be read**.`

  return [
    `In this benchmark, ${clients} clients each look up one of ${products} products at random, order it with ` +
      'probability p, and start over. One lookup plus its order, if there is one, is an *iteration*. An order waits ' +
      'until two replicas have it on disk, so a higher p adds that wait to more iterations.',
    `\`./bin/bazaar bench --cache both\` starts two shops and warms them up. Each setting then runs for ${seconds} s, in ` +
      'slices of a fraction of a second that alternate over every p and both shops. The times are ' +
      'averages in milliseconds. The 95% confidence intervals come from the variation between batches of slices. ' +
      'The intervals of savings and speedups are widened, so that all five hold at once with 95% confidence.',
    formatMarkdownTable(['p', 'With the cache', 'Without the cache', 'Time saved'], rows),
    ...formatUnreliableRunNotes(benchmark),
    ...formatCpuContentionWarning(benchmark.disturbance),
    '![Average latency of lookups and orders at each p, with and without the cache](pictures/latency.svg)',
    `Of the ${formatCount(verified.orders)} orders that were read back, ${formatCount(verified.mismatches)} ` +
      `differed from their confirmation.${unreadNote}`,
    `This workload comes from the course project that Bazaar is based on, which reported ${originalReportMs[0]} ms ` +
      `at p = 0 and ${originalReportMs[0.8]} ms at p = 0.8. It measured a server on AWS under unknown conditions, so ` +
      "those figures aren't comparable with these.",
  ]
}

const formatTime = (run: BenchmarkRun | undefined): string =>
  run === undefined || isUnreliableRun(run) ? '–' : formatMean(run.lookupAndOrder)

function renderCache({ benchmark, replacement }: EvaluationResult): string[] {
  const cachedRuns = benchmark.runs.filter(({ cache }) => cache === 'on')
  const hitRatio = cachedRuns.reduce((sum, run) => sum + (run.cacheHitRatio ?? 0), 0) / cachedRuns.length
  const isLru = buildCacheReplacementReport(replacement).failures.length === 0

  return [
    `The last column above shows the share of the time that the cache saved. It served ${formatPercent(hitRatio)} of ` +
      'the lookups, and each hit saves one request from the frontend to the catalog. Orders always go to the leader, ' +
      'so the cache helps them only by leaving more CPU time.',
    `\`./bin/bazaar bench --replacement\` traces a cache that holds only ${replacement.entriesMax} of the products. ` +
      `Its hits and misses ${isLru ? 'matched' : 'did **not** match'} those of a least recently used (LRU) cache.`,
  ]
}

function renderFailover(result: ChaosResult): string[] {
  const { failoversMs, history, audit, readBack, sha256, linearizability, options } = result
  const { count, p50, p99, max } = summarizeLatencies(failoversMs)
  const unrecoveredCount = failoversMs.length - count
  const unrecoveredNote =
    unrecoveredCount === 0 ? '' : ` After ${pluralize(unrecoveredCount, 'kill')}, **no further order** was confirmed.`
  const badOrderCount = audit.lost + audit.wrong + audit.duplicated + readBack.mismatches + readBack.unread
  const answer = history.failed + unrecoveredCount + badOrderCount === 0 ? 'Only as a delay.' : '**Yes.**'

  return [
    `${answer} The frontend retries an order while the replicas elect a new leader.`,
    `\`./bin/bazaar chaos --failover ${options.failovers}\` killed the leader with SIGKILL ` +
      `${pluralize(failoversMs.length, 'time')} while ${options.clients} clients sent requests. The time from a kill ` +
      `to the next confirmed order was ${formatMs(p50)} ms at the median, ${formatMs(p99)} ms at the 99th ` +
      `percentile, and ${formatMs(max)} ms at most.${unrecoveredNote}`,
    '![Share of failovers that completed within a given time](pictures/failover.svg)',
    `Of ${formatCount(history.requests)} requests, ${formatCount(history.failed)} failed. Of ` +
      `${formatCount(history.acknowledged.length)} confirmed orders, ${formatCount(badOrderCount)} were lost, wrong, ` +
      `or duplicated. The replicas' log files were ${new Set(sha256).size === 1 ? 'identical' : '**different**'} ` +
      `afterward. The history was ${linearizability.ok ? '' : '**not** '}linearizable. (In a linearizable history, ` +
      'each request appears to take effect at a single moment between its start and its response.) ' +
      '[Reliability](reliability.md) covers other kinds of faults.',
  ]
}

/** Shows only ratios, because the comparison with PostgreSQL already has Bazaar's throughput for the same loads. */
function renderBaselines({ loads, parts, seconds, disturbance }: LimitsResult): string[] {
  const { lookups50, orders64, order5, order1 } = loads
  const buildRow = (label: string, load: typeof order1 | typeof lookups50, metric: 'perSecond' | 'p50'): string[] => {
    const ratios = [load.bare, load.chain].map(server =>
      server === null ? '–' : (Number(load.bazaar[metric]) / Number(server[metric])).toFixed(2),
    )
    return [label, ...ratios]
  }

  const rows = [
    buildRow('Cached lookups per second, 50 connections', lookups50, 'perSecond'),
    buildRow('Orders per second, 64 connections', orders64, 'perSecond'),
    buildRow('Median order latency, 5 connections', order5, 'p50'),
    buildRow('Median order latency, 1 connection', order1, 'p50'),
  ]

  return [
    'An order goes from the frontend to the leader, on to a follower, and back, and both replicas sync it to disk at ' +
      "the same time. The order waits for both syncs. With one client, the leader's sync takes " +
      `${formatPercent(parts.disk / median(order1.bazaar))} of an order's time, by the leader's own clock. The rest ` +
      "goes to any further wait for the follower, HTTP, the messages between the processes, and the shop's own code. " +
      'With five clients, the frontend also waits up to 2 ms for a batch to fill.',
    '`./bin/bazaar bench --limits` prints the breakdown, and compares Bazaar with two minimal servers. "Bare ' +
      'Fastify" accepts the same requests but stores nothing. The "bare chain" makes the same hops and syncs as ' +
      'Bazaar, but has no order log, stock, idempotency keys, or elections. Each workload runs for ' +
      `${seconds} s after a warm-up, in alternating time slices.`,
    formatMarkdownTable([alignLeft("Bazaar's result as a multiple of"), 'Bare Fastify', 'Bare chain'], rows),
    ...formatCpuContentionWarning(disturbance),
  ]
}

function renderGrowth({ growth, large }: EvaluationResult): string[] {
  return [
    'A replica reads its order log when it starts and keeps an index of the orders in memory, so restart time and ' +
      'memory grow with the number of orders. The other two replicas keep accepting orders in the meantime.',
    `\`./bin/bazaar bench --limits --preload ${growth.stored}\` compares a shop that has that many orders with an ` +
      'empty one, using five connections. It then kills a follower and times its restart. Finally, it deletes the ' +
      'data of a follower, which catches up by copying the order log from the leader while the clients keep ordering.',
    formatMarkdownTable(...buildGrowthTable(growth)),
    ...formatCpuContentionWarning(growth.disturbance),
    ...(large === null ? [] : renderLargeShop(large)),
  ]
}

function renderLargeShop({ stored, restartMs, memory, disturbance }: NonNullable<EvaluationResult['large']>): string[] {
  return [
    `In an idle shop with ${pluralize(stored, 'order')}, a replica restarts in ${(restartMs / 1000).toFixed(1)} s ` +
      `and uses ${formatCount(memory.replica)} MiB of memory. The whole shop uses ${formatCount(memory.store)} MiB.`,
    ...formatCpuContentionWarning(disturbance),
  ]
}

function renderInstructions({ command }: EvaluationResult): string[] {
  return [
    'This command runs all the benchmarks and writes this page. With the default options, allow about 25 minutes and ' +
      '6 GB of free disk space. It fails on a wrong result, such as a lost order, but not on a slow one.',
    `\`\`\`sh\n${command}\n\`\`\``,
    "- A machine's speed drifts, so times can differ between runs by more than their intervals. Savings and speedups " +
      'are steadier, because they compare slices that ran back to back.\n' +
      '- Across a network, every request and every replication step would take an extra round trip.\n' +
      '- Each client waits for a response before it sends its next request. To measure latency at a fixed request ' +
      'rate instead, use the `--rate` option of `bench`. It runs each setting in one piece, so that a backlog can build up.',
  ]
}
