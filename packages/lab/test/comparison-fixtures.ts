import type { ComparisonResult } from '../src/bench/comparison/comparison.ts'
import type { MainWorkloadRun } from '../src/bench/comparison/main-workload.ts'

/** The values for Bazaar, the reference service, and the reference service with a standby. */
type PerServer = [bazaar: number, usual: number, usualOnTwo: number]

/** Builds a summary whose confidence interval is 3% of its mean, and whose median is 80% of it. */
const buildSummary = (mean: number) => ({
  count: 1000,
  mean,
  ci95: mean * 0.03,
  p50: mean * 0.8,
  p99: mean * 4,
  max: 50,
})

export function buildMainWorkloadRun(p: number, [bazaar, usual, usualOnTwo]: PerServer): MainWorkloadRun {
  const buildStats = (meanMs: number, cacheHitRatio: number) => ({
    lookupAndOrder: buildSummary(meanMs),
    lookup: buildSummary(meanMs / 4),
    order: buildSummary(meanMs * 2),
    cacheHitRatio,
  })

  const buildSpeedup = (meanMs: number) => ({ value: meanMs / bazaar, ci95: (meanMs / bazaar) * 0.04 })
  const speedups = { usual: buildSpeedup(usual), usualOnTwo: buildSpeedup(usualOnTwo) }

  return {
    p,
    speedups,
    bazaar: buildStats(bazaar, 0.83),
    usual: buildStats(usual, 0),
    usualOnTwo: buildStats(usualOnTwo, 0),
  }
}

function buildLoad(connections: number, products: number, [bazaar, usual, usualOnTwo]: PerServer, onPostgres: number) {
  const buildStats = (perSecond: number) => ({ ...buildSummary(1), perSecond, cpuMs: 0.1, clientCpuMs: 0.03 })
  return {
    connections,
    products,
    bazaar: buildStats(bazaar),
    usual: buildStats(usual),
    usualOnTwo: buildStats(usualOnTwo),
    onPostgres: buildStats(onPostgres),
  }
}

const verified = { orders: 100, mismatches: 0, unread: 0, examples: [], stock: { expected: 5, actual: 5, wrong: 0 } }

export const exampleComparison: ComparisonResult = {
  mainWorkload: {
    clients: 5,
    products: 12,
    seed: 1,
    runs: [buildMainWorkloadRun(0, [0.25, 0.5, 0.5]), buildMainWorkloadRun(0.8, [1, 1.5, 2])],
    verified: { bazaar: verified, usual: verified, usualOnTwo: verified },
  },
  loads: [
    buildLoad(64, 12, [15_600, 5400, 2800], 11_600),
    buildLoad(64, 1, [9500, 1000, 500], 8000),
    buildLoad(5, 12, [5100, 5200, 2500], 4300),
    buildLoad(1, 12, [1700, 3600, 1300], 1200),
  ],
  orders: { acknowledged: 700, counted: 700 },
  referenceOrders: { acknowledged: 400, counted: 400 },
  machine: { cpu: 'Test CPU', cores: 2, memoryGiB: 4, system: 'Linux', node: '24' },
  disturbance: 0,
  seconds: 5,
}
