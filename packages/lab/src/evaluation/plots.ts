import { formatPercent, pluralize } from '@bazaar/terminal'
import type { BenchmarkResult, BenchmarkRun } from '../bench/experiment/benchmark.ts'
import { isUnreliableRun } from '../bench/experiment/benchmark-report.ts'
import type { LinePlot, PlotSeries } from '../bench/line-plot.ts'
import { hasCpuContention } from '../bench/system-info.ts'
import type { ChaosResult } from '../chaos/run-chaos.ts'

const seriesStyles = [
  { key: 'lookup', name: 'lookup', color: 'blue' },
  { key: 'order', name: 'order', color: 'orange' },
  { key: 'lookupAndOrder', name: 'lookup + order', color: 'green' },
] as const

export function buildBenchmarkPlot({ runs, machine, seed, url, disturbance }: BenchmarkResult): LinePlot {
  const clients = pluralize(runs[0]?.clients ?? 0, 'client')
  const iterations = runs.reduce((sum, run) => sum + run.iterations, 0)
  const warning = `Warning: other programs used ${formatPercent(disturbance)} of the CPU time · `
  const environment = url ?? `${machine.cores} × ${machine.cpu}`
  const cacheModes = [...new Set(runs.map(run => run.cache))]

  return {
    title: 'Average latency of lookups and orders',
    subtitle:
      (hasCpuContention(disturbance) ? warning : '') +
      `${clients}, ${pluralize(iterations, 'iteration')}, seed ${seed}, bars: 95% confidence · ${environment}`,
    xLabel: 'p, the probability that an order follows a lookup',
    yLabel: 'average latency (ms)',
    xTicks: [...new Set(runs.map(run => run.p))],
    series: cacheModes.flatMap(cache => buildSeries(runs, cache)),
  }
}

function buildSeries(allRuns: readonly BenchmarkRun[], cache: BenchmarkRun['cache']): PlotSeries[] {
  const runs = allRuns.filter(run => run.cache === cache)
  const isCacheOff = cache === 'off'

  return seriesStyles.map(({ key, name, color }) => {
    // Failed and sold-out orders don't distort the latency of lookups.
    const usableRuns = runs.filter(run => key === 'lookup' || !isUnreliableRun(run))
    const points = usableRuns.flatMap(run => toPoint(run.p, run[key]) ?? []).sort((a, b) => a.x - b.x)
    return { name: isCacheOff ? `${name}, no cache` : name, color, dashed: isCacheOff, points }
  })
}

function toPoint(p: number, { mean, ci95 }: BenchmarkRun['lookup']): PlotSeries['points'][number] | null {
  if (mean === null) return null
  if (ci95 === null) return { x: p, y: mean }

  return { x: p, y: mean, low: Math.max(0, mean - ci95), high: mean + ci95 }
}

export function buildFailoverPlot({ failoversMs, options }: ChaosResult): LinePlot {
  const times = failoversMs.filter(time => time !== null).sort((a, b) => a - b)
  const points = times.map((time, index) => ({ x: time, y: ((index + 1) / failoversMs.length) * 100 }))
  return {
    title: 'Failover time after the leader is killed',
    subtitle: `${pluralize(failoversMs.length, 'kill')}, ${pluralize(options.clients, 'client')} · seed ${options.seed}`,
    xLabel: 'time from the kill to the next confirmed order (ms)',
    yLabel: 'failovers completed (%)',
    series: [{ name: 'leader kills', color: 'orange', points }],
  }
}
