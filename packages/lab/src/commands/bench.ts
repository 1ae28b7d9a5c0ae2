import { defineCommand, exitStatus } from '@bazaar/cli/terminal'
import { againstReport, runAgainst } from '../bench/against/against.ts'
import { limitsReport, runLimits } from '../bench/baseline/limits.ts'
import { type BenchArguments, type BenchOptions, benchArguments, parseBenchOptions } from '../bench/bench-options.ts'
import { runCheckout } from '../bench/checkout.ts'
import { runEvaluation } from '../bench/evaluation.ts'
import { runBenchmark } from '../bench/experiment/benchmark.ts'
import { benchmarkCsv, benchmarkReport } from '../bench/experiment/benchmark-report.ts'
import { runGrowth } from '../bench/growth/growth.ts'
import { benchmarkPlot } from '../bench/plots.ts'
import { replacementReport, runReplacement } from '../bench/replacement.ts'
import { loadPlotter, type Report, tell } from '../bench/report.ts'

export const benchCommand = defineCommand({
  meta: {
    name: 'bench',
    description: 'Measures look-ups and orders in the same way as the report of the original\nproject.',
  },
  args: benchArguments,
  run: async ({ args }) => {
    const options = parseBenchOptions(args)
    const { evaluationFile, plotFile } = options

    // Loads the packages that draw the plot first, so that a missing package is reported before the measurement.
    if (plotFile !== null) await loadPlotter(plotFile)
    const passed =
      evaluationFile === null
        ? await tell(await measure(args, options), options)
        : await runEvaluation(evaluationFile, options)
    process.exitCode = passed ? exitStatus.ok : exitStatus.failed
  },
})

async function measure(args: BenchArguments, options: BenchOptions): Promise<Report> {
  const { seconds, preload } = options
  if (args.checkout) return runCheckout(seconds)
  if (args.against !== undefined) return againstReport(await runAgainst(seconds))
  if (args.replacement) return replacementReport(await runReplacement(options))
  if (args.limits) return limitsReport(await runLimits(options), preload === 0 ? null : await runGrowth(options))

  const result = await runBenchmark(options)
  return { ...benchmarkReport(result), csv: benchmarkCsv(result), plot: benchmarkPlot(result) }
}
