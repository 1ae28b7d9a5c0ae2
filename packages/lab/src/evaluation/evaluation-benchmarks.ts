import { relative } from 'node:path'
import { shellQuote } from '@bazaar/contract'
import { runLimitsBenchmark } from '../bench/baseline/limits.ts'
import { type BenchOptions, benchDefaults } from '../bench/bench-options.ts'
import { runComparison } from '../bench/comparison/comparison.ts'
import { findPostgresBinDirectory } from '../bench/comparison/postgres-server.ts'
import { runBenchmark } from '../bench/experiment/benchmark.ts'
import { runCacheReplacement } from '../bench/experiment/cache-replacement.ts'
import { runGrowthBenchmark, runLargeShopBenchmark } from '../bench/growth/growth.ts'
import { parseChaosOptions } from '../chaos/chaos-options.ts'
import { runChaos } from '../chaos/run-chaos.ts'

// The evaluation scales with `--seconds`: each second adds this many leader kills.
const leaderKillsPerSecond = 20

const defaultPreloadedOrders = 1_000_000
const largeShopOrders = 10_000_000
const replacementLookups = 70

export type EvaluationResult = Awaited<ReturnType<typeof runAllBenchmarks>>

export async function runAllBenchmarks(file: string, options: BenchOptions) {
  const { seed, preload, seconds } = options
  const leaderKills = Math.ceil(leaderKillsPerSecond * seconds)
  const emptyShop = { ...options, preload: 0 }

  return {
    command: formatCommand(file, options),
    date: new Date().toISOString().slice(0, 10),
    benchmark: await runBenchmark({
      ...emptyShop,
      runLength: { iterations: Infinity, seconds: 2 * seconds },
      cacheModes: ['on', 'off'],
    }),
    comparison: findPostgresBinDirectory() === null ? null : await runComparison(options),
    limits: await runLimitsBenchmark(options),
    growth: await runGrowthBenchmark({ ...options, preload: preload || defaultPreloadedOrders }),
    /** The results for a shop with ten million orders, or null if the user passed `--preload`. */
    large: preload === 0 ? await runLargeShopBenchmark(largeShopOrders) : null,
    failover: await runChaos(parseChaosOptions({ failover: String(leaderKills), seed: String(seed) })),
    replacement: await runCacheReplacement({
      ...emptyShop,
      runLength: { iterations: replacementLookups, seconds: Infinity },
    }),
  }
}

/** Formats the command line that reproduces this evaluation. */
function formatCommand(file: string, options: BenchOptions): string {
  const flags = (['seconds', 'seed', 'preload'] as const)
    .filter(name => options[name] !== benchDefaults[name])
    .map(name => `--${name} ${options[name]}`)

  return ['./bin/bazaar bench --evaluation', shellQuote(relative('', file)), ...flags].join(' ')
}
