import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writeOutput } from '@bazaar/terminal'
import { buildLimitsReport } from '../bench/baseline/limits-report.ts'
import type { BenchOptions } from '../bench/bench-options.ts'
import { buildComparisonReport } from '../bench/comparison/comparison-report.ts'
import { buildBenchmarkReport } from '../bench/experiment/benchmark-report.ts'
import { buildCacheReplacementReport } from '../bench/experiment/cache-replacement.ts'
import { formatVerdict, writePlot } from '../bench/report.ts'
import { buildChaosReport } from '../chaos/chaos-report.ts'
import { type EvaluationResult, runAllBenchmarks } from './evaluation-benchmarks.ts'
import { renderEvaluationMarkdown } from './evaluation-markdown.ts'
import { buildBenchmarkPlot, buildFailoverPlot } from './plots.ts'

/** Runs all benchmarks and writes the Markdown report. Returns true if all checks pass. */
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

/** Returns the full text of each failed report. A report fails on a wrong result, never on a slow one. */
function collectFailures(evaluation: EvaluationResult): string[] {
  const { benchmark, comparison, limits, growth, failover, replacement } = evaluation
  const reports = [
    buildBenchmarkReport(benchmark, { isVerbose: true }),
    buildLimitsReport(limits, growth),
    buildChaosReport(failover),
    buildCacheReplacementReport(replacement),
  ]
  if (comparison) reports.push(buildComparisonReport(comparison))

  return reports.filter(({ failures }) => failures.length > 0).map(({ text }) => text)
}
