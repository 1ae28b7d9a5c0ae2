import {
  alignLeft,
  formatCount,
  formatMarkdownTable,
  formatMean,
  formatMs,
  formatPercent,
  pluralize,
} from '@bazaar/cli/terminal'
import type { ChaosResult } from '../chaos/run-chaos.ts'
import { summarizeLatencies } from '../workload/statistics.ts'
import type { LimitsResult } from './baseline/limits.ts'
import { buildCacheReplacementReport } from './cache-replacement.ts'
import {
  buildComparisonTable,
  type ComparisonResult,
  computeSpeedups,
  referenceServiceNote,
} from './comparison/comparison.ts'
import type { EvaluationResult } from './evaluation-benchmarks.ts'
import type { BenchmarkRun } from './experiment/benchmark.ts'
import { formatUnreliableRunNotes, isUnreliableRun, originalReportMs } from './experiment/benchmark-report.ts'
import { buildGrowthTable, formatShopSizeNote } from './growth/growth-report.ts'
import { formatCpuContentionWarning, formatSystemInfo } from './system-info.ts'

const baselinesNote =
  'The bare Fastify has Bazaar’s requests and answers, but stores nothing. The bare chain passes each order to two more ' +
  'processes, which both sync it: Bazaar’s steps without log, stock, key or election.'

export function renderEvaluationMarkdown(evaluation: EvaluationResult): string {
  const { benchmark, comparison, limits, growth, large, failover, command, date } = evaluation
  const disturbance = Math.max(
    ...[benchmark, comparison, limits, growth, large].map(result => result?.disturbance ?? 0),
  )
  const paragraphs = [
    '# Evaluation',
    'Is Bazaar fast enough for your shop? Read its figures here, or measure them on your machine:',
    `\`\`\`sh\n${command}\n\`\`\``,
    `Measured on ${date}: ${formatSystemInfo(benchmark.machine)}. Each load ran for ${limits.seconds} s, in turns with those ` +
      'beside it, after a warm-up. Times are in ms.',
    ...formatCpuContentionWarning(disturbance),
    '## Beside the usual order service',
    ...(comparison === null ? ['Not measured, because PostgreSQL is not installed.'] : renderComparison(comparison)),
    '## Baselines',
    ...renderBaselines(limits),
    '## Look-up plus order',
    ...renderExperiment(evaluation),
    '## Growth',
    formatMarkdownTable(...buildGrowthTable(growth)),
    ...(large === null ? [] : [formatShopSizeNote(large)]),
    '## Failover',
    renderFailover(failover),
    '![Failover](pictures/failover.svg)',
    '## Limits',
    '- **One machine:** clients, shop and databases share its processors and one disk. No network is between them.\n' +
      '- **One run:** the next may differ by more than the intervals say.\n' +
      '- **The original report** of the course project timed a laptop overseas, so no factor follows.',
  ]

  return `${paragraphs.join('\n\n')}\n`
}

function renderComparison(result: ComparisonResult): string[] {
  const [headings, rows] = buildComparisonTable(result)
  // The last two columns (Bazaar on PostgreSQL) are replaced by a sentence below the table.
  const dropPostgresColumns = (cells: readonly string[]) => cells.slice(0, -2)

  const describeSlowerLoads = (speedup: 'bazaar' | 'bazaarOnTwo', rival: string): string[] => {
    const loads = result.loads
      .filter(load => computeSpeedups(load)[speedup] < 1)
      .map(load => pluralize(load.connections, 'connection'))
    return loads.length === 0 ? [] : [`**Bazaar is slower** than ${rival} at ${[...new Set(loads)].join(' and at ')}.`]
  }

  return [
    `${referenceServiceNote} \`bench --against postgres\` measures this, and p99.`,
    formatMarkdownTable(dropPostgresColumns(headings), rows.map(dropPostgresColumns)),
    [
      ...describeSlowerLoads('bazaar', 'one database without a standby'),
      ...describeSlowerLoads('bazaarOnTwo', 'a database with a standby'),
      `With its own orders in PostgreSQL, Bazaar takes ${rows.map(row => row.at(-2)).join(' / ')} orders a second.`,
    ].join(' '),
  ]
}

function renderBaselines({ loads: { lookups50, orders64, order5, order1 }, append }: LimitsResult): string[] {
  const row = (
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
    row('cached look-ups a second, 50 connections', lookups50, 'perSecond'),
    row('orders a second, 64 connections', orders64, 'perSecond'),
    row('median order, 5 connections', order5, 'p50'),
    row('median order, 1 connection', order1, 'p50'),
  ]

  return [
    baselinesNote,
    formatMarkdownTable([alignLeft('load'), 'bare Fastify', 'bare chain', 'Bazaar'], rows),
    `**One client alone** waits for each hop and for the disk (${formatMs(append.p50)} ms to append and sync a line), so even the ` +
      `bare chain needs ${formatMs(order1.chain.p50)} ms and takes only ${formatCount(order1.chain.perSecond)} orders a second.`,
  ]
}

function renderExperiment({ benchmark, replacement }: EvaluationResult): string[] {
  const { runs, products, verified } = benchmark
  const cachedRuns = runs.filter(({ cache }) => cache === 'on')
  const uncachedRuns = runs.filter(({ cache }) => cache === 'off')
  const formatRunMean = (run?: BenchmarkRun) =>
    run === undefined || isUnreliableRun(run) ? '–' : formatMean(run.lookupAndOrder).replaceAll(' ', '')
  const rows = cachedRuns.map((run, index) => [
    String(run.p),
    formatRunMean(run),
    formatRunMean(uncachedRuns[index]),
    originalReportMs[run.p]?.toFixed(2) ?? '–',
  ])

  const hitRatio = cachedRuns.reduce((sum, run) => sum + (run.cacheHitRatio ?? 0), 0) / cachedRuns.length
  const isLru = buildCacheReplacementReport(replacement).failures.length === 0
  return [
    `${cachedRuns[0]?.clients} clients look up one of ${products} products, and order it with probability p. Each figure is the average of ` +
      `${formatCount(cachedRuns[0]?.iterations ?? 0)} turns, with its 95 % confidence interval. Of ${formatCount(verified.orders)} orders ` +
      `read back, ${verified.mismatches} differed${verified.unread === 0 ? '' : `; **${formatCount(verified.unread)} more could not be read**`}.`,
    formatMarkdownTable(['p', 'with cache', 'without cache', 'original report, over an ocean'], rows),
    ...formatUnreliableRunNotes(benchmark),
    '![Latency](pictures/latency.svg)',
    `The cache holds ${pluralize(replacement.entriesMax, 'product')}, answered ${formatPercent(hitRatio)} of the look-ups, and ` +
      `${isLru ? 'behaved' : 'did **not** behave'} like an LRU cache. At a low p, the front-end often waits in vain, up to 2 ms, ` +
      'for orders that can travel together.',
  ]
}

function renderFailover({
  failoversMs,
  history,
  audit,
  readBack,
  sha256,
  linearizability,
  options,
}: ChaosResult): string {
  const { count, p50, p99, max } = summarizeLatencies(failoversMs)
  const unrecoveredCount = failoversMs.length - count
  const badOrderCount = audit.lost + audit.wrong + audit.duplicated + readBack.mismatches + readBack.unread
  return (
    `The leader was killed ${pluralize(failoversMs.length, 'time')} while ${options.clients} clients shopped. The next order was ` +
    `answered within ${formatMs(p50)} ms (median), ${formatMs(p99)} ms (p99) and ${formatMs(max)} ms (longest). ` +
    (unrecoveredCount === 0
      ? ''
      : `After ${pluralize(unrecoveredCount, 'kill')} **no order** was answered any more. `) +
    `Of ${formatCount(history.requests)} requests ${history.failed} failed; of ${formatCount(history.acknowledged.length)} ` +
    `orders ${badOrderCount} were lost, wrong or doubled. The history is ${linearizability.ok ? '' : '**not** '}linearizable, ` +
    `and the replicas’ files are ${new Set(sha256).size === 1 ? 'identical' : '**different**'}.`
  )
}
