import { defineCommand, exitCodes, progress } from '@bazaar/terminal'
import { runLimitsBenchmark } from '../bench/baseline/limits.ts'
import { buildLimitsReport } from '../bench/baseline/limits-report.ts'
import { type BenchArguments, type BenchOptions, benchArguments, parseBenchOptions } from '../bench/bench-options.ts'
import { runCheckoutBenchmark } from '../bench/checkout.ts'
import { runComparison } from '../bench/comparison/comparison.ts'
import { buildComparisonReport } from '../bench/comparison/comparison-report.ts'
import { runBenchmark } from '../bench/experiment/benchmark.ts'
import { buildBenchmarkReport, formatBenchmarkCsv } from '../bench/experiment/benchmark-report.ts'
import { openBenchmarkTarget } from '../bench/experiment/benchmark-target.ts'
import { buildCacheReplacementReport, runCacheReplacement } from '../bench/experiment/cache-replacement.ts'
import { runGrowthBenchmark } from '../bench/growth/growth.ts'
import { type LabReport, loadPlotRenderer, writeLabReport } from '../bench/report.ts'
import { runEvaluation } from '../evaluation/evaluation.ts'
import { buildBenchmarkPlot } from '../evaluation/plots.ts'

export const benchCommand = defineCommand({
  meta: {
    name: 'bench',
    description: 'Measures how long product lookups and orders take, and verifies every\norder afterward.',
  },
  args: benchArguments,
  run: async ({ args }) => {
    const options = parseBenchOptions(args, process.env)
    const { evaluationFile, plotFile } = options
    if (args.url !== undefined) warnAboutCredentials(new URL(args.url))

    // The plotting packages are loaded first, so that a missing one is reported before the measurement starts.
    if (plotFile !== null) await loadPlotRenderer(plotFile)

    const passed =
      evaluationFile === null
        ? await writeLabReport(await runSelectedBenchmark(args, options), options)
        : await runEvaluation(evaluationFile, options)
    process.exitCode = passed ? exitCodes.ok : exitCodes.failed
  },
})

function warnAboutCredentials({ username, password }: URL): void {
  if (username === '' && password === '') return
  console.error('bazaar: ignoring the username and password in --url; if the shop needs a token, set BAZAAR_TOKEN')
}

async function runSelectedBenchmark(args: BenchArguments, options: BenchOptions): Promise<LabReport> {
  const { seconds, preload } = options
  if (args.checkout) return runCheckoutBenchmark(seconds)
  if (args.against !== undefined) return buildComparisonReport(await runComparison(options))
  if (args.replacement) return buildCacheReplacementReport(await runCacheReplacement(options))
  if (args.limits) {
    const limits = await runLimitsBenchmark(options)
    const growth = preload === 0 ? null : await runGrowthBenchmark(options)
    return buildLimitsReport(limits, growth)
  }

  // A CSV file or a plot couldn't say that it's incomplete, so Ctrl-C writes neither.
  const result = await runBenchmark(options, openBenchmarkTarget, partial => {
    progress.clear()
    return writeLabReport(buildBenchmarkReport(partial, options), options)
  })
  return { ...buildBenchmarkReport(result, options), csv: formatBenchmarkCsv(result), plot: buildBenchmarkPlot(result) }
}
