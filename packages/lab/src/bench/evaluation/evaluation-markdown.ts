import {
  alignLeft,
  formatCount,
  formatMarkdownTable,
  formatMean,
  formatMs,
  formatPercent,
  pluralize,
} from '@bazaar/cli/terminal'
import type { ChaosResult } from '../../chaos/run-chaos.ts'
import { summarizeLatencies } from '../../workload/statistics.ts'
import type { LimitsResult } from '../baseline/limits.ts'
import { buildCacheReplacementReport } from '../cache-replacement.ts'
import type { BenchmarkRun } from '../experiment/benchmark.ts'
import { formatUnreliableRunNotes, isUnreliableRun, originalReportMs } from '../experiment/benchmark-report.ts'
import { buildGrowthTable, evaluateGrowthGoals, formatShopSizeNote } from '../growth/growth-report.ts'
import { formatCpuContentionWarning, formatSystemInfo } from '../system-info.ts'
import { renderComparisonSections } from './comparison-sections.ts'
import type { EvaluationResult } from './evaluation-benchmarks.ts'

/** Renders the page that is published as docs/internals/evaluation.md. Its links are relative to that directory. */
export function renderEvaluationMarkdown(evaluation: EvaluationResult): string {
  const paragraphs = [
    '# Performance evaluation',
    ...renderIntroduction(evaluation),
    ...renderComparisonSections(evaluation.comparison, evaluation.limits),
    '## Effect of the cache',
    ...renderCacheExperiment(evaluation),
    '## The original course report',
    ...renderOriginalReport(),
    '## Overhead compared with minimal servers',
    ...renderBaselines(evaluation.limits),
    ...formatCpuContentionWarning(evaluation.limits.disturbance),
    '## Large shops',
    ...renderGrowth(evaluation),
    '## Failover',
    ...renderFailover(evaluation.failover),
    '## Limitations of these measurements',
    '- The clients, the shop, and the databases share the CPUs and the disk of one machine. Across a network, every ' +
      'request and every replication step would take an extra round trip.\n' +
      "- All figures come from one run. The confidence intervals don't cover differences between runs or machines, " +
      'which can be larger. Compare figures within a table rather than across tables.\n' +
      '- Each client waits for a response before it sends its next request. To measure latency at a fixed request ' +
      'rate instead, use the `--rate` option of `bench`.',
  ]

  return `${paragraphs.join('\n\n')}\n`
}

function renderIntroduction({ benchmark, command, date }: EvaluationResult): string[] {
  return [
    'This page shows how fast Bazaar handles lookups and orders, how that compares with a service on PostgreSQL, and ' +
      'how quickly it recovers from a crash. For the storefront and checkout, see the ' +
      '[online store measurements](measurements.md).',
    `The results were measured on ${date} on one machine: ${formatSystemInfo(benchmark.machine)}. This command runs ` +
      'all the benchmarks and writes this page. With the default options, it takes about 20 minutes and needs about ' +
      '4 GB of free disk space. The comparisons also need PostgreSQL to be installed.',
    `\`\`\`sh\n${command}\n\`\`\``,
  ]
}

function renderCacheExperiment({ benchmark, replacement }: EvaluationResult): string[] {
  const { runs, verified } = benchmark
  const cachedRuns = runs.filter(({ cache }) => cache === 'on')
  const uncachedRuns = runs.filter(({ cache }) => cache === 'off')
  const formatRunMean = (run?: BenchmarkRun): string =>
    run === undefined || isUnreliableRun(run) ? '–' : formatMean(run.lookupAndOrder)
  const rows = cachedRuns.map((run, index) => [String(run.p), formatRunMean(run), formatRunMean(uncachedRuns[index])])

  const iterationCount = formatCount(cachedRuns[0]?.iterations ?? 0)
  const hitRatio = cachedRuns.reduce((sum, run) => sum + (run.cacheHitRatio ?? 0), 0) / cachedRuns.length
  const isLru = buildCacheReplacementReport(replacement).failures.length === 0
  const unreadNote = verified.unread === 0 ? '' : ` Another **${formatCount(verified.unread)} couldn't be read**.`

  return [
    'This benchmark runs the main workload, a lookup followed by an order with probability p, on two shops: one with ' +
      `the frontend's cache and one without. Each figure is the average of ${iterationCount} ` +
      'iterations in milliseconds, with its 95% confidence interval. These runs are short and not interleaved, so ' +
      'they vary more than their intervals suggest.',
    formatMarkdownTable(['p', 'With the cache', 'Without the cache'], rows),
    ...formatUnreliableRunNotes(benchmark),
    ...formatCpuContentionWarning(benchmark.disturbance),
    '![Average latency of lookups and orders at each p, with and without the cache](pictures/latency.svg)',
    `The cache served ${formatPercent(hitRatio)} of the ` +
      'lookups. A hit saves one request from the frontend to the catalog, which is cheap when both run on the same ' +
      'machine. Orders always go to the leader, so the cache only helps them by leaving more CPU time.',
    `In a separate trace with \`--cache ${replacement.entriesMax}\`, the hits and misses ` +
      `${isLru ? 'matched' : 'did **not** match'} those of a least recently used (LRU) cache. ` +
      `Of the ${formatCount(verified.orders)} orders that were read back, ` +
      `${formatCount(verified.mismatches)} differed from their confirmation.${unreadNote}`,
  ]
}

function renderOriginalReport(): string[] {
  const figures = Object.entries(originalReportMs)

  return [
    "The main workload comes from the course project that Bazaar is based on. That project's report measured it " +
      'against a server on AWS under unknown conditions, so its figures are **not comparable** with the others on ' +
      'this page.',
    formatMarkdownTable(
      [alignLeft('Original report'), ...figures.map(([p]) => `p = ${p}`)],
      [['Average iteration (ms)', ...figures.map(([, milliseconds]) => milliseconds.toFixed(2))]],
    ),
  ]
}

function renderBaselines({ loads: { lookups50, orders64, order5, order1 }, append, seconds }: LimitsResult): string[] {
  const buildRow = (
    label: string,
    { bare, chain, bazaar }: typeof order1 | typeof lookups50,
    metric: 'perSecond' | 'p50',
  ): string[] => {
    const format = metric === 'p50' ? formatMs : formatCount
    return [
      label,
      ...[bare, chain, bazaar].map(server => (server === null ? '–' : format(server[metric] ?? Number.NaN))),
    ]
  }

  const rows = [
    buildRow('Cached lookups per second, 50 connections', lookups50, 'perSecond'),
    buildRow('Orders per second, 64 connections', orders64, 'perSecond'),
    buildRow('Median order latency (ms), 5 connections', order5, 'p50'),
    buildRow('Median order latency (ms), 1 connection', order1, 'p50'),
  ]
  const lookupShare = formatPercent(lookups50.bazaar.perSecond / lookups50.bare.perSecond)
  const orderShare = formatPercent(orders64.bazaar.perSecond / orders64.chain.perSecond)

  return [
    'Two minimal servers show how much faster Bazaar could be on this machine. "Bare Fastify" accepts the same ' +
      'requests but stores nothing. The "bare chain" passes each order to two more processes, which both sync it to ' +
      'disk. It makes the same hops as Bazaar, but has no order log, stock, idempotency keys, or elections. Each ' +
      `workload runs for ${seconds} s after a warm-up, in alternating time slices.`,
    formatMarkdownTable([alignLeft('Measurement'), 'Bare Fastify', 'Bare chain', 'Bazaar'], rows),
    `Bazaar reaches ${lookupShare} of bare Fastify's lookup throughput and ${orderShare} of the bare chain's order ` +
      'throughput. A single client has to wait for every hop and for the disk, where appending and syncing one line ' +
      `takes ${formatMs(append.p50)} ms. As a result, even the bare chain handles only ` +
      `${formatCount(order1.chain.perSecond)} orders per second on one connection.`,
  ]
}

function renderGrowth({ growth, large }: EvaluationResult): string[] {
  const ratings = Object.values(evaluateGrowthGoals(growth))
  const metCount = ratings.filter(({ met }) => met).length

  return [
    `This benchmark compares a shop that has ${pluralize(growth.stored, 'stored order')} with an empty one, using ` +
      'five connections. It then kills a follower and times its restart. Finally, it deletes the data of a follower, ' +
      'which has to catch up by copying the order log from the leader while the clients keep ordering.',
    formatMarkdownTable(...buildGrowthTable(growth)),
    ...formatCpuContentionWarning(growth.disturbance),
    `Bazaar meets ${metCount} of these ${ratings.length} goals. A replica reads its order log when it starts and ` +
      'keeps an index of the orders in memory, so restart time and memory grow with the number of orders. The other ' +
      'two replicas keep accepting orders in the meantime, but they share the CPUs and the disk with the one that is ' +
      'restarting or catching up.',
    // A result that other programs have disturbed isn't published.
    ...(large === null || formatCpuContentionWarning(large.disturbance).length > 0 ? [] : [formatShopSizeNote(large)]),
  ]
}

function renderFailover(result: ChaosResult): string[] {
  const { failoversMs, history, audit, readBack, sha256, linearizability, options } = result
  const { count, p50, p99, max } = summarizeLatencies(failoversMs)
  const unrecoveredCount = failoversMs.length - count
  const unrecoveredNote =
    unrecoveredCount === 0 ? '' : ` After ${pluralize(unrecoveredCount, 'kill')}, **no further order** was confirmed.`
  const badOrderCount = audit.lost + audit.wrong + audit.duplicated + readBack.mismatches + readBack.unread

  return [
    `The leader was killed with SIGKILL ${pluralize(failoversMs.length, 'time')} while ${options.clients} clients ` +
      `sent requests. The time from a kill to the next confirmed order was ${formatMs(p50)} ms at the median, ` +
      `${formatMs(p99)} ms at the 99th percentile, and ${formatMs(max)} ms at most.${unrecoveredNote} The frontend ` +
      'retries orders until the replicas have elected a new leader, so clients see a delay instead of an error.',
    '![Share of failovers that completed within a given time](pictures/failover.svg)',
    `Of ${formatCount(history.requests)} requests, ${formatCount(history.failed)} failed. Of ` +
      `${formatCount(history.acknowledged.length)} confirmed orders, ${formatCount(badOrderCount)} were lost, wrong, ` +
      `or duplicated. The replicas' log files were ${new Set(sha256).size === 1 ? 'identical' : '**different**'} ` +
      `afterward. The history was ${linearizability.ok ? '' : '**not** '}linearizable. (In a linearizable history, ` +
      'each request appears to take effect at a single moment between its start and its response.) ' +
      '[Reliability](reliability.md) covers other kinds of faults.',
  ]
}
