import { formatPercent, pluralize } from '@bazaar/cli/terminal'
import type { ChaosResult } from '../chaos/run-chaos.ts'
import type { BenchmarkResult, BenchmarkRun } from './experiment/benchmark.ts'
import { isUnreliableRun } from './experiment/benchmark-report.ts'
import type { LinePlot, PlotSeries } from './line-plot.ts'
import { hasCpuContention } from './system-info.ts'

const measures = [
  { key: 'lookup', name: 'look-up', color: 'blue' },
  { key: 'order', name: 'order', color: 'orange' },
  { key: 'lookupAndOrder', name: 'look-up + order', color: 'green' },
] as const

export function buildBenchmarkPlot({ runs, machine, seed, url, disturbance }: BenchmarkResult): LinePlot {
  const clients = pluralize(runs[0]?.clients ?? 0, 'client')
  const iterations = runs.reduce((sum, run) => sum + run.iterations, 0)
  const warning = `Disturbed: other programs took ${formatPercent(disturbance)} of the processor time · `
  const where = url ?? `${machine.cores} × ${machine.cpu}`

  return {
    title: 'Average time of a look-up and an order',
    subtitle:
      (hasCpuContention(disturbance) ? warning : '') +
      `${clients}, ${pluralize(iterations, 'iteration')}, seed ${seed}, bars: 95 % confidence · ${where}`,
    xLabel: 'p, the probability that an order follows a look-up',
    yLabel: 'average latency (ms)',
    xTicks: [...new Set(runs.map(run => run.p))],
    series: [...new Set(runs.map(run => run.cache))].flatMap(cache => {
      const shown = runs.filter(run => run.cache === cache)
      return measures.map(({ key, name, color }): PlotSeries => {
        const compared = shown.filter(run => key === 'lookup' || !isUnreliableRun(run))
        const isOff = cache === 'off'
        return { name: isOff ? `${name}, no cache` : name, color, dashed: isOff, points: pointsOf(compared, key) }
      })
    }),
  }
}

function pointsOf(runs: readonly BenchmarkRun[], key: (typeof measures)[number]['key']): PlotSeries['points'] {
  const points = runs.flatMap(({ p: x, [key]: { mean: y, ci95 } }) => {
    return y === null ? [] : { x, y, ...(ci95 !== null && { low: Math.max(0, y - ci95), high: y + ci95 }) }
  })
  return points.sort((a, b) => a.x - b.x)
}

export function buildFailoverPlot({ failoversMs, options }: ChaosResult): LinePlot {
  const times = failoversMs.filter(time => time !== null).sort((a, b) => a - b)
  const points = times.map((time, at) => ({ x: time, y: ((at + 1) / failoversMs.length) * 100 }))
  return {
    title: 'Failover after a leader’s SIGKILL',
    subtitle: `${pluralize(failoversMs.length, 'kill')}, ${pluralize(options.clients, 'client')} · seed ${options.seed}`,
    xLabel: 'time from the kill to the answer to a later order (ms)',
    yLabel: 'kills after which orders are answered again (%)',
    series: [{ name: 'kills of the leader', color: 'orange', points }],
  }
}
