import type { GrowthResult } from './growth.ts'

type FigureName = keyof ReturnType<typeof computeGrowthFigures>
type Threshold = readonly [better: 'above' | 'below', goal: number]

/** Returns the main results of the growth benchmark. The JSON report fixes the keys, and `what` for the label. */
export function computeGrowthFigures({ order, query, restartMs, memory, catchUp }: GrowthResult) {
  const { meanwhile, without } = catchUp.ordersPerSecond
  const hasCpuTimes = order.none.cpuMs > 0

  return {
    growthOrder: { what: 'Median order latency, relative to an empty shop', value: computeSlowdown(order, 'p50') },
    ...(hasCpuTimes && {
      growthOrderCpu: { what: 'CPU time per order, relative to an empty shop', value: computeSlowdown(order, 'cpuMs') },
    }),
    growthQuery: {
      what: 'Median order query latency, relative to an empty shop',
      value: computeSlowdown(query, 'p50'),
    },
    growthRestart: { what: 'Replica restart time (s)', value: restartMs / 1000 },
    growthReplica: { what: 'Memory of one replica (MiB)', value: memory.replica },
    growthStore: { what: 'Memory of the whole shop (MiB)', value: memory.store },
    growthCatchUp: { what: 'Catch-up speed of an empty replica (orders per second)', value: catchUp.perSecond },
    growthMeanwhile: { what: 'Order throughput during catch-up, relative to normal', value: meanwhile / without },
  }
}

/** Divides a metric of the preloaded shop (`many` orders) by that of the empty shop (`none`). */
function computeSlowdown({ none, many }: GrowthResult['order'], metric: 'p50' | 'cpuMs'): number {
  return (many[metric] ?? Number.NaN) / Number(none[metric])
}

/** Adds the `goal`, `met`, and `verdict` that scripts read from the JSON report. They never fail the benchmark. */
export function buildGrowthRatiosJson(result: GrowthResult): object {
  const thresholds = getThresholds(result.stored)

  const entries = Object.entries(computeGrowthFigures(result)).flatMap(([name, figure]) => {
    const threshold = thresholds[name as FigureName]
    return threshold === undefined ? [] : [[name, { ...figure, ...rate(figure.value, threshold) }]]
  })
  return Object.fromEntries(entries)
}

/** Memory grows with each order, and the catch-up of a small shop is mostly startup, so not every size has them all. */
function getThresholds(storedOrders: number): Partial<Record<FigureName, Threshold>> {
  const isLarge = storedOrders > 1_000_000
  const isSmall = storedOrders < 100_000

  return {
    growthOrder: ['below', 1.1],
    growthOrderCpu: ['below', 1.1],
    growthQuery: ['below', 1.1],
    growthRestart: ['below', isLarge ? 15 : 2.5],
    ...(!isLarge && { growthReplica: ['below', 150], growthStore: ['below', 600] }),
    ...(!isSmall && { growthCatchUp: ['above', 100_000], growthMeanwhile: ['above', 0.8] }),
  }
}

function rate(value: number, [better, goal]: Threshold): object {
  const timesWorse = better === 'above' ? goal / value : value / goal
  const met = timesWorse <= 1
  const verdictIfMissed = timesWorse <= 2 ? 'missed' : 'MISSED'

  return { goal, better, met, verdict: met ? 'met' : verdictIfMissed }
}
