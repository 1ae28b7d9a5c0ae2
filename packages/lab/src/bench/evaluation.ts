import { mkdirSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import {
  formatCount,
  formatMarkdownTable,
  formatMean,
  formatMs,
  formatPercent,
  pluralize,
  writeOutput,
} from '@bazaar/cli/terminal'
import { shellQuote } from '@bazaar/cluster'
import { parseChaosOptions } from '../chaos/chaos-options.ts'
import { buildChaosReport } from '../chaos/chaos-report.ts'
import { type ChaosResult, runChaos } from '../chaos/run-chaos.ts'
import { summarizeLatencies } from '../workload/statistics.ts'
import { baselinesNote, buildLimitsReport, type LimitsResult, runLimitsBenchmark } from './baseline/limits.ts'
import { type BenchOptions, benchDefaults } from './bench-options.ts'
import { buildCacheReplacementReport, runCacheReplacement } from './cache-replacement.ts'
import {
  buildComparisonReport,
  buildComparisonTable,
  type ComparisonResult,
  computeSpeedups,
  referenceServiceNote,
  runComparison,
} from './comparison/comparison.ts'
import { findPostgresBinDirectory } from './comparison/postgres-server.ts'
import { type BenchmarkRun, runBenchmark } from './experiment/benchmark.ts'
import {
  buildBenchmarkReport,
  formatUnreliableRunNotes,
  isUnreliableRun,
  originalReportMs,
} from './experiment/benchmark-report.ts'
import {
  buildGrowthTable,
  formatShopSizeNote,
  getGrowthFailures,
  runGrowthBenchmark,
  runLargeShopBenchmark,
} from './growth/growth.ts'
import { buildBenchmarkPlot, buildFailoverPlot } from './plots.ts'
import { writePlot } from './report.ts'
import { formatCpuContentionWarning, formatSystemInfo } from './system-info.ts'

/** The evaluation grows with `--seconds`: each second adds 200 benchmark iterations per client and 20 kills of the leader. */
const perSecond = { iterations: 200, kills: 20 }
const stored = { usual: 1_000_000, large: 10_000_000 }
const replacementLookups = 70

export type EvaluationResult = Awaited<ReturnType<typeof measureAll>>

async function measureAll(file: string, options: BenchOptions) {
  const { seed, preload, seconds } = options
  const changed = (['seconds', 'seed', 'preload'] as const).filter(name => options[name] !== benchDefaults[name])
  const withIterations = (iterations: number) => ({
    ...options,
    preload: 0,
    runLength: { iterations, seconds: Infinity },
  })
  return {
    command: `./bin/bazaar bench --evaluation ${shellQuote(relative('', file))}${changed.map(name => ` --${name} ${options[name]}`).join('')}`,
    date: new Date().toISOString().slice(0, 10),
    benchmark: await runBenchmark({
      ...withIterations(Math.ceil(perSecond.iterations * seconds)),
      cacheModes: ['on', 'off'],
    }),
    comparison: findPostgresBinDirectory() === null ? null : await runComparison(seconds),
    limits: await runLimitsBenchmark(options),
    growth: await runGrowthBenchmark({ ...options, preload: preload || stored.usual }),
    /** The figures of a shop with ten million orders. They are skipped (null) if the user gave `--preload`. */
    large: preload === 0 ? await runLargeShopBenchmark(stored.large) : null,
    failover: await runChaos(
      parseChaosOptions({ failover: String(Math.ceil(perSecond.kills * seconds)), seed: String(seed) }),
    ),
    replacement: await runCacheReplacement(withIterations(replacementLookups)),
  }
}

/** Runs all benchmarks and writes the Markdown report. Takes 12 minutes and 4.2 GB of disk. True if all checks pass. */
export async function runEvaluation(file: string, options: BenchOptions): Promise<boolean> {
  const pictures = join(dirname(file), 'pictures')
  // Creates the folder before the long measurement, so that a full disk is reported at once.
  mkdirSync(pictures, { recursive: true })
  const evaluation = await measureAll(file, options)
  const { benchmark, comparison, limits, growth, large, failover, replacement } = evaluation
  writeOutput(file, renderEvaluationMarkdown(evaluation))
  await writePlot(join(pictures, 'latency.svg'), buildBenchmarkPlot(benchmark))
  await writePlot(join(pictures, 'failover.svg'), buildFailoverPlot(failover))

  const reports = [
    buildBenchmarkReport(benchmark),
    buildLimitsReport(limits, growth),
    buildChaosReport(failover),
    buildCacheReplacementReport(replacement),
  ]

  const failed = [...reports, ...(comparison ? [buildComparisonReport(comparison)] : [])].filter(
    ({ failures }) => failures.length > 0,
  )
  const failures = [...failed.map(({ text }) => text), ...(large ? getGrowthFailures(large) : [])]
  console.log([...failures, `${file} is written\n${failures.length === 0 ? 'all well' : 'FAILED'}`].join('\n\n'))

  return failures.length === 0
}

export function renderEvaluationMarkdown(evaluation: EvaluationResult): string {
  const { benchmark, comparison, limits, growth, large, failover, command, date } = evaluation
  const disturbance = Math.max(...[benchmark, comparison, limits, growth, large].map(part => part?.disturbance ?? 0))
  const paragraphs = [
    '# Evaluation',
    'Is Bazaar fast enough for your shop? Read its figures here, or measure them on your machine:',
    `\`\`\`sh\n${command}\n\`\`\``,
    `Measured on ${date}: ${formatSystemInfo(benchmark.machine)}. Each load ran for ${limits.seconds} s, in turns with those ` +
      'beside it, after a warm-up. Times are in ms.',
    ...formatCpuContentionWarning(disturbance),
    '## Beside the usual order service',
    ...(comparison === null ? ['Not measured, because PostgreSQL is not installed.'] : besideUsual(comparison)),
    '## Baselines',
    ...baselines(limits),
    '## Look-up plus order',
    ...experiment(evaluation),
    '## Growth',
    formatMarkdownTable(...buildGrowthTable(growth)),
    ...(large === null ? [] : [formatShopSizeNote(large)]),
    '## Failover',
    failoverText(failover),
    '![Failover](pictures/failover.svg)',
    '## Limits',
    '- **One machine:** clients, shop and databases share its processors and one disk. No network is between them.\n' +
      '- **One run:** the next may differ by more than the intervals say.\n' +
      '- **The original report** of the course project timed a laptop overseas, so no factor follows.',
  ]

  return `${paragraphs.join('\n\n')}\n`
}

function besideUsual(result: ComparisonResult): string[] {
  const [headings, rows] = buildComparisonTable(result)
  // Drops the last two columns (Bazaar on PostgreSQL). A sentence below the table gives their throughput instead.
  const shown = (cells: readonly string[]) => cells.slice(0, -2)

  const slower = (times: 'bazaar' | 'bazaarOnTwo', rival: string): string[] => {
    const loads = result.loads
      .filter(load => computeSpeedups(load)[times] < 1)
      .map(load => pluralize(load.connections, 'connection'))
    return loads.length === 0 ? [] : [`**Bazaar is slower** than ${rival} at ${[...new Set(loads)].join(' and at ')}.`]
  }

  return [
    `${referenceServiceNote} \`bench --against postgres\` measures this, and p99.`,
    formatMarkdownTable(shown(headings), rows.map(shown)),
    [
      ...slower('bazaar', 'one database without a standby'),
      ...slower('bazaarOnTwo', 'a database with a standby'),
      `With its own orders in PostgreSQL, Bazaar takes ${rows.map(row => row.at(-2)).join(' / ')} orders a second.`,
    ].join(' '),
  ]
}

function baselines({ loads: { lookups50, orders64, order5, order1 }, append }: LimitsResult): string[] {
  const row = (
    what: string,
    { bare, chain, bazaar }: typeof order1 | typeof lookups50,
    figure: 'perSecond' | 'p50',
  ): string[] => {
    const format = figure === 'p50' ? formatMs : formatCount
    return [
      what,
      ...[bare, chain, bazaar].map(server => (server === null ? '–' : format(server[figure] ?? Number.NaN))),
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
    formatMarkdownTable(['<load', 'bare Fastify', 'bare chain', 'Bazaar'], rows),
    `**One client alone** waits for each hop and for the disk (${formatMs(append.p50)} ms to append and sync a line), so even the ` +
      `bare chain needs ${formatMs(order1.chain.p50)} ms and takes only ${formatCount(order1.chain.perSecond)} orders a second.`,
  ]
}

function experiment({ benchmark, replacement }: EvaluationResult): string[] {
  const { runs, products, verified } = benchmark
  const [on = [], off = []] = ['on', 'off'].map(mode => runs.filter(({ cache }) => cache === mode))
  const mean = (run?: BenchmarkRun) =>
    run === undefined || isUnreliableRun(run) ? '–' : formatMean(run.lookupAndOrder).replaceAll(' ', '')
  const rows = on.map((run, at) => [
    String(run.p),
    mean(run),
    mean(off[at]),
    originalReportMs[run.p]?.toFixed(2) ?? '–',
  ])

  const hits = on.reduce((sum, run) => sum + (run.cacheHitRatio ?? 0), 0) / on.length
  const isLru = buildCacheReplacementReport(replacement).failures.length === 0
  return [
    `${on[0]?.clients} clients look up one of ${products} products, and order it with probability p. Each figure is the average of ` +
      `${formatCount(on[0]?.iterations ?? 0)} turns, with its 95 % confidence interval. Of ${formatCount(verified.orders)} orders ` +
      `read back, ${verified.mismatches} differed${verified.unread === 0 ? '' : `; **${formatCount(verified.unread)} more could not be read**`}.`,
    formatMarkdownTable(['p', 'with cache', 'without cache', 'original report, over an ocean'], rows),
    ...formatUnreliableRunNotes(benchmark),
    '![Latency](pictures/latency.svg)',
    `The cache holds ${pluralize(replacement.entriesMax, 'product')}, answered ${formatPercent(hits)} of the look-ups, and ` +
      `${isLru ? 'behaved' : 'did **not** behave'} like an LRU cache. At a low p, the front-end often waits in vain, up to 2 ms, ` +
      'for orders that can travel together.',
  ]
}

function failoverText({ failoversMs, record, audit, readBack, sha256, orders, options }: ChaosResult): string {
  const { count, p50, p99, max } = summarizeLatencies(failoversMs)
  const unanswered = failoversMs.length - count
  const harmed = audit.lost + audit.wrong + audit.duplicated + readBack.mismatches + readBack.unread
  return (
    `The leader was killed ${pluralize(failoversMs.length, 'time')} while ${options.clients} clients shopped. The next order was ` +
    `answered within ${formatMs(p50)} ms (median), ${formatMs(p99)} ms (p99) and ${formatMs(max)} ms (longest). ` +
    (unanswered === 0 ? '' : `After ${pluralize(unanswered, 'kill')} **no order** was answered any more. `) +
    `Of ${formatCount(record.requests)} requests ${record.failed} failed; of ${formatCount(record.acknowledged.length)} ` +
    `orders ${harmed} were lost, wrong or doubled. The history is ${orders.ok ? '' : '**not** '}linearizable, ` +
    `and the replicas’ files are ${new Set(sha256).size === 1 ? 'identical' : '**different**'}.`
  )
}
