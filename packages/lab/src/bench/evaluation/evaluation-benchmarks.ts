import { relative } from 'node:path'
import { shellQuote } from '@bazaar/contract'
import { parseChaosOptions } from '../../chaos/chaos-options.ts'
import { runChaos } from '../../chaos/run-chaos.ts'
import { runLimitsBenchmark } from '../baseline/limits.ts'
import { type BenchOptions, benchDefaults } from '../bench-options.ts'
import { runCacheReplacement } from '../cache-replacement.ts'
import { runComparison } from '../comparison/comparison.ts'
import { findPostgresBinDirectory } from '../comparison/postgres-server.ts'
import { runBenchmark } from '../experiment/benchmark.ts'
import { runGrowthBenchmark, runLargeShopBenchmark } from '../growth/growth.ts'

// The evaluation scales with `--seconds`: each second adds this many iterations per client and leader kills.
const iterationsPerSecond = 200
const leaderKillsPerSecond = 20

const defaultPreloadedOrders = 1_000_000
const largeShopOrders = 10_000_000
const replacementLookups = 70

export type EvaluationResult = Awaited<ReturnType<typeof runAllBenchmarks>>

export async function runAllBenchmarks(file: string, options: BenchOptions) {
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
    comparison: findPostgresBinDirectory() === null ? null : await runComparison(options),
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
