import { alignLeft, formatCount, formatTextTable, pluralize, type Table } from '@bazaar/cli/terminal'
import { formatLatencyTable } from '../report.ts'
import { formatCpuContentionWarning, hasCpuContention } from '../system-info.ts'
import type { GrowthResult, LargeShopResult } from './growth.ts'

type Rating = ReturnType<typeof rateAgainstGoal>

/** Memory use grows with each order, so it's checked against its goal only up to this many stored orders. */
const maxOrdersForMemoryGoal = 1_000_000

/** Catch-up speed is checked only with at least this many orders. With fewer, the replica's startup time dominates. */
const minOrdersForCatchUpGoal = 100_000

/** A measurement that is worse than its goal by more than this factor fails the benchmark. */
const maxTimesWorse = 2

/** The JSON report and the tables fix these values. Only `badlyMissed` fails the benchmark. */
const verdicts = { met: 'met', narrowlyMissed: 'missed', badlyMissed: 'MISSED' } as const

/** Rates each measurement against its performance goal. The keys are members of the JSON report. */
export function evaluateGrowthGoals(result: GrowthResult | LargeShopResult): Record<string, Rating> {
  const hasLoadMeasurements = 'order' in result
  if (!hasLoadMeasurements) return rateRestartAndMemory(result)

  return { ...rateSlowdown(result), ...rateRestartAndMemory(result), ...rateCatchUp(result) }
}

function rateSlowdown({ order, query }: GrowthResult): Record<string, Rating> {
  return {
    growthOrder: rateAgainstGoal(
      'Median order latency, relative to an empty shop',
      computeSlowdown(order, 'p50'),
      'below',
      1.1,
    ),
    ...(order.none.cpuMs > 0 && {
      growthOrderCpu: rateAgainstGoal(
        'CPU time per order, relative to an empty shop',
        computeSlowdown(order, 'cpuMs'),
        'below',
        1.1,
      ),
    }),
    growthQuery: rateAgainstGoal(
      'Median order query latency, relative to an empty shop',
      computeSlowdown(query, 'p50'),
      'below',
      1.1,
    ),
  }
}

function rateRestartAndMemory({ stored, restartMs, memory }: GrowthResult | LargeShopResult): Record<string, Rating> {
  const isLargeShop = stored > maxOrdersForMemoryGoal
  const restartGoalSeconds = isLargeShop ? 15 : 2.5
  const growthRestart = rateAgainstGoal('Replica restart time (s)', restartMs / 1000, 'below', restartGoalSeconds)
  if (isLargeShop) return { growthRestart }

  return {
    growthRestart,
    growthReplica: rateAgainstGoal('Memory of one replica (MiB)', memory.replica, 'below', 150),
    growthStore: rateAgainstGoal('Memory of the whole shop (MiB)', memory.store, 'below', 600),
  }
}

function rateCatchUp({ stored, catchUp }: GrowthResult): Record<string, Rating> {
  if (stored < minOrdersForCatchUpGoal) return {}

  const throughputRatio = catchUp.ordersPerSecond.meanwhile / catchUp.ordersPerSecond.without
  return {
    growthCatchUp: rateAgainstGoal(
      'Catch-up speed of an empty replica (orders per second)',
      catchUp.perSecond,
      'above',
      100_000,
    ),
    growthMeanwhile: rateAgainstGoal(
      'Order throughput during catch-up, relative to normal',
      throughputRatio,
      'above',
      0.8,
    ),
  }
}

/** Divides a metric of the preloaded shop (`many` orders) by that of the empty shop (`none`). */
function computeSlowdown({ none, many }: GrowthResult['order'], metric: 'p50' | 'cpuMs'): number {
  return (many[metric] ?? Number.NaN) / Number(none[metric])
}

/** The JSON report fixes the member names of a rating. `what` is its label. */
function rateAgainstGoal(label: string, value: number, better: 'above' | 'below', goal: number) {
  const timesWorse = better === 'above' ? goal / value : value / goal
  return { what: label, value, goal, better, met: timesWorse <= 1, verdict: getVerdict(timesWorse) }
}

/** A value that couldn't be measured (NaN) counts as badly missed. */
function getVerdict(timesWorse: number) {
  if (timesWorse <= 1) return verdicts.met
  return timesWorse <= maxTimesWorse ? verdicts.narrowlyMissed : verdicts.badlyMissed
}

export function buildGrowthTable(result: GrowthResult): Table {
  const format = (value: number) => (value >= 1000 ? formatCount(value) : String(Number(value.toFixed(2))))
  const rows = Object.values(evaluateGrowthGoals(result)).map(({ what, value, goal, better, verdict }) => {
    const operator = better === 'above' ? '≥' : '≤'
    return [what, format(value), `${operator} ${format(goal)}`, verdict]
  })

  return [
    [alignLeft(`With ${pluralize(result.stored, 'stored order')}`), 'Measured', 'Goal', alignLeft('Result')],
    rows,
  ]
}

/** Returns a message for each badly missed goal, unless other programs competed with the benchmark for the CPU. */
export function getGrowthFailures(result: GrowthResult | LargeShopResult): string[] {
  if (hasCpuContention(result.disturbance)) return []

  return Object.values(evaluateGrowthGoals(result))
    .filter(({ verdict }) => verdict === verdicts.badlyMissed)
    .map(({ what }) => `MISSED by more than a factor of two with ${pluralize(result.stored, 'order')}: ${what}`)
}

export function formatShopSizeNote({ stored, restartMs, memory }: LargeShopResult): string {
  return (
    `With ${pluralize(stored, 'order')}, a replica restarts in ${(restartMs / 1000).toFixed(1)} s ` +
    `and uses ${formatCount(memory.replica)} MiB of memory. The whole shop uses ${formatCount(memory.store)} MiB.`
  )
}

export function formatGrowthSections(result: GrowthResult): string[] {
  const { stored, order, query, catchUp, disturbance } = result
  const rows = Object.entries({ order, 'order query': query }).flatMap(([name, { none, many }]) => [
    [name, '0', none],
    ['', formatCount(stored), many],
  ])
  const catchUpSeconds = (catchUp.elapsedMs / 1000).toFixed(1)

  return [
    formatLatencyTable([alignLeft('Growth, 5 connections'), 'orders stored'], rows),
    `An empty replica fetched ${pluralize(catchUp.orders, 'order')} in ${catchUpSeconds} s, including startup.\n` +
      formatShopSizeNote(result),
    formatTextTable(...buildGrowthTable(result)),
    ...formatCpuContentionWarning(disturbance).map(warning => `${warning}\nThe growth goals aren't enforced.`),
  ]
}
