import { mkdirSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { writeOutput } from '@bazaar/cli/terminal'
import { shellQuote } from '@bazaar/cluster'
import { parseChaosOptions } from '../chaos/chaos-options.ts'
import { buildChaosReport } from '../chaos/chaos-report.ts'
import { runChaos } from '../chaos/run-chaos.ts'
import { runLimitsBenchmark } from './baseline/limits.ts'
import { buildLimitsReport } from './baseline/limits-report.ts'
import { type BenchOptions, benchDefaults } from './bench-options.ts'
import { buildCacheReplacementReport, runCacheReplacement } from './cache-replacement.ts'
import { buildComparisonReport, runComparison } from './comparison/comparison.ts'
import { findPostgresBinDirectory } from './comparison/postgres-server.ts'
import { renderEvaluationMarkdown } from './evaluation-markdown.ts'
import { runBenchmark } from './experiment/benchmark.ts'
import { buildBenchmarkReport } from './experiment/benchmark-report.ts'
import { runGrowthBenchmark, runLargeShopBenchmark } from './growth/growth.ts'
import { getGrowthFailures } from './growth/growth-report.ts'
import { buildBenchmarkPlot, buildFailoverPlot } from './plots.ts'
import { formatVerdict, writePlot } from './report.ts'

// The evaluation scales with `--seconds`: each second adds this many iterations per client and leader kills.
const iterationsPerSecond = 200
const leaderKillsPerSecond = 20

const defaultPreloadedOrders = 1_000_000
const largeShopOrders = 10_000_000
const replacementLookups = 70

export type EvaluationResult = Awaited<ReturnType<typeof runAllBenchmarks>>

/**
 * Runs all benchmarks and writes the Markdown report, which takes 12 minutes and 4.2 GB of disk space. Returns true if
 * all checks pass.
 */
export async function runEvaluation(file: string, options: BenchOptions): Promise<boolean> {
  // The directory is created before the long measurement, so that a full disk is reported right away.
  const imageDirectory = join(dirname(file), 'pictures')
  mkdirSync(imageDirectory, { recursive: true })

  const evaluation = await runAllBenchmarks(file, options)
  writeOutput(file, renderEvaluationMarkdown(evaluation))
  await writePlot(join(imageDirectory, 'latency.svg'), buildBenchmarkPlot(evaluation.benchmark))
  await writePlot(join(imageDirectory, 'failover.svg'), buildFailoverPlot(evaluation.failover))

  const failures = collectFailures(evaluation)
  const passed = failures.length === 0
  console.log([...failures, `wrote ${file}\n${formatVerdict(passed)}`].join('\n\n'))

  return passed
}

async function runAllBenchmarks(file: string, options: BenchOptions) {
  const { seed, preload, seconds } = options
  const iterations = Math.ceil(iterationsPerSecond * seconds)
  const leaderKills = Math.ceil(leaderKillsPerSecond * seconds)
  const withIterations = (iterations: number) => ({
    ...options,
    preload: 0,
    runLength: { iterations, seconds: Infinity },
  })

  return {
    command: formatCommand(file, options),
    date: new Date().toISOString().slice(0, 10),
    benchmark: await runBenchmark({ ...withIterations(iterations), cacheModes: ['on', 'off'] }),
    comparison: findPostgresBinDirectory() === null ? null : await runComparison(seconds),
    limits: await runLimitsBenchmark(options),
    growth: await runGrowthBenchmark({ ...options, preload: preload || defaultPreloadedOrders }),
    /** The results for a shop with ten million orders, or null if the user passed `--preload`. */
    large: preload === 0 ? await runLargeShopBenchmark(largeShopOrders) : null,
    failover: await runChaos(parseChaosOptions({ failover: String(leaderKills), seed: String(seed) })),
    replacement: await runCacheReplacement(withIterations(replacementLookups)),
  }
}

/** Formats the command line that reproduces this evaluation. */
function formatCommand(file: string, options: BenchOptions): string {
  const flags = (['seconds', 'seed', 'preload'] as const)
    .filter(name => options[name] !== benchDefaults[name])
    .map(name => `--${name} ${options[name]}`)

  return ['./bin/bazaar bench --evaluation', shellQuote(relative('', file)), ...flags].join(' ')
}

/** Returns the full text of each failed report, followed by the goals that the large shop missed. */
function collectFailures(evaluation: EvaluationResult): string[] {
  const { benchmark, comparison, limits, growth, large, failover, replacement } = evaluation
  const reports = [
    buildBenchmarkReport(benchmark),
    buildLimitsReport(limits, growth),
    buildChaosReport(failover),
    buildCacheReplacementReport(replacement),
  ]
  if (comparison) reports.push(buildComparisonReport(comparison))

  const failedReports = reports.filter(({ failures }) => failures.length > 0).map(({ text }) => text)
  return large ? [...failedReports, ...getGrowthFailures(large)] : failedReports
}
