import { formatCount, formatMs, formatPercent, formatTextTable, pluralize, roundDeep } from '@bazaar/cli/terminal'
import { maxTimerDelayMs } from '../../workload/experiment.ts'
import { createLabReport, formatLatencyTable, type LabReport } from '../report.ts'
import { formatSystemInfo } from '../system-info.ts'
import type { BenchmarkResult, BenchmarkRun } from './benchmark.ts'

/** Results of Bazaar's 2023 predecessor, for comparison. Maps the probability of ordering to the mean latency in ms. */
export const originalReportMs: Readonly<Record<number, number>> = {
  0: 45.98,
  0.2: 57.47,
  0.4: 77.91,
  0.6: 90.48,
  0.8: 111.17,
}

/** A benchmark run is left out of comparisons if more than this share of its iterations fail or find the product sold out. */
const lackMax = 0.01

export function buildBenchmarkReport(result: BenchmarkResult): LabReport {
  const { disturbance, ratePerSecond } = result
  // Sorts by p, the probability of an order, so that the runs with and without cache are in adjacent rows.
  const runs = result.runs.toSorted((one, other) => one.p - other.p)
  const rowsOf = (part: 'lookup' | 'order') => runs.map(run => [String(run.p), run.cache, run[part]])
  const sums = runs.map(run => [
    String(run.p),
    run.cache,
    run.lookupAndOrder,
    originalReportMs[run.p]?.toFixed(2) ?? '–',
  ])

  const openLoop = `each time is measured from when the iteration should have started, except for delays of a timer up to ${maxTimerDelayMs} ms`
  const notes = [...formatUnreliableRunNotes(result), ...(ratePerSecond === null ? [] : [openLoop])]
  return createLabReport({
    sections: [
      headLines(result),
      `Average time of a look-up and, with probability p, an order (ms)\n\n` +
        `${formatLatencyTable(['p', '<cache'], sums, ['original, over an ocean'])}\n` +
        'original: the report of 2023, measured from a laptop over the internet, with the shop in us-east-1\n' +
        '± 95 %: for this run alone; another run may differ by more',
      ...(notes.length === 0 ? [] : [notes.join('\n')]),
      `Look-ups alone (ms)\n\n${formatLatencyTable(['p', '<cache'], rowsOf('lookup'))}`,
      `Orders alone (ms)\n\n${formatLatencyTable(['p', '<cache'], rowsOf('order'))}`,
      `Throughput, cache and failures\n\n${countsTable(runs, ratePerSecond !== null)}`,
      checkLines(result),
    ],
    disturbance,
    failures: failuresOf(result),
    json: jsonOf(result),
  })
}

function failuresOf({ runs, warmUp, verified, stock }: BenchmarkResult): string[] {
  const errors = [warmUp, ...runs].reduce((sum, run) => sum + run.errors, 0)
  const messages = new Set([warmUp, ...runs].flatMap(({ errorMessages }) => errorMessages))
  return [
    ...(errors === 0 ? [] : [`${pluralize(errors, 'request')} failed`]),
    ...Array.from(messages, message => `error: ${message}`),
    ...(verified.mismatches + verified.unread === 0 ? [] : ['an order is not as it was acknowledged']),
    ...(stock === null || stock.wrong === 0 ? [] : ['the stock is not as the orders leave it']),
  ]
}

function countsTable(runs: readonly BenchmarkRun[], isOpen: boolean): string {
  const rows = runs.map(
    ({ p, cache, perSecond, cacheHitRatio, refused, soldOut, errors, lateStarts, missedStarts }) => {
      const rate = perSecond < 10 ? formatRate(perSecond) : formatCount(perSecond)
      const counts = [refused, soldOut, errors, ...(isOpen ? [lateStarts, missedStarts] : [])].map(formatCount)
      return [String(p), cache, rate, formatPercent(cacheHitRatio), ...counts]
    },
  )

  return formatTextTable(
    ['p', '<cache', 'requests/s', 'hits', 'refused', 'sold out', 'errors', ...(isOpen ? ['late', 'never'] : [])],
    rows,
  )
}

/** True if so many iterations failed or found no stock that the run's mean latency is misleading. */
export const isUnreliableRun = ({ soldOut, refused, errors, iterations, givenUp }: BenchmarkRun): boolean =>
  givenUp || soldOut + refused + errors > lackMax * iterations

export function formatUnreliableRunNotes({ runs }: BenchmarkResult): string[] {
  return runs.filter(isUnreliableRun).map(run => {
    const lacking = formatCount(run.soldOut + run.refused + run.errors)
    const at = run.cache === 'deployed' ? `p ${run.p}` : `p ${run.p} cache ${run.cache}`
    return `at ${at}, ${lacking} of ${pluralize(run.iterations, 'iteration')} were sold out or failed: the average is not compared`
  })
}

const formatRate = (perSecond: number): string => Number(perSecond.toPrecision(4)).toLocaleString('en-US')

function headLines(result: BenchmarkResult): string {
  const { url, runs, ratePerSecond, preload, products, seed, machine, network, warmUp } = result
  const rate = ratePerSecond === null ? '' : ` at ${formatRate(ratePerSecond)} a second (open loop)`
  const stored = preload === 0 ? '' : `, ${pluralize(preload, 'order')} stored before`
  return (
    `Bazaar bench · ${pluralize(runs[0]?.clients ?? 0, 'client')}${rate} · ${pluralize(products, 'product')} · seed ${seed}${stored}\n` +
    `${url === null ? '' : `${url}, from clients on `}${formatSystemInfo(machine)}\n` +
    `network round trip ${formatMs(network.p50)} ms (p50 of ${network.count} connections); ` +
    `${pluralize(warmUp.iterations, 'iteration')} to warm up ${warmUp.iterations === 1 ? 'is' : 'are'} not counted`
  )
}

function checkLines({ verified: { orders, mismatches, unread, examples }, warmUp, stock }: BenchmarkResult): string {
  const before = warmUp.orders === 0 ? '' : `, ${formatCount(warmUp.orders)} of them placed to warm up`
  const untold = unread === 0 ? '' : `, ${formatCount(unread)} could not be read`
  const lines = [
    `verified: ${pluralize(orders, 'order')} read back${before}, ${formatCount(mismatches)} differ${untold}`,
    ...examples.map(example => `  ${example}`),
  ]
  if (stock === null) return lines.join('\n')

  const { actual, expected, wrong } = stock
  const verdict =
    wrong === 0
      ? 'as the orders leave it'
      : `but ${formatCount(expected)} expected, wrong for ${pluralize(wrong ?? 0, 'product')}`
  const units = actual === null ? 'could not be read' : `${formatCount(actual)} units, ${verdict}`

  return [...lines, `stock: ${units}`].join('\n')
}

/** The benchmark's result as JSON. Measurements are rounded, but inputs such as the order probability `p` stay exact. */
function jsonOf(result: BenchmarkResult): object {
  const { runs, network, machine, disturbance, ...rest } = result
  return {
    ...rest,
    runs: runs.map(run => {
      const { p, cache, clients, iterations: _, ...measured } = run
      const original = isUnreliableRun(run) ? null : (originalReportMs[p] ?? null)
      return { p, cache, clients, iterations: iterationsEach(run), ...roundDeep(measured), originalReportMs: original }
    }),
    ...roundDeep({ networkMs: network, machine, disturbance }),
  }
}

/** The average number of iterations per client, rounded. It is at least 1 if there was any iteration. */
const iterationsEach = ({ iterations, clients }: BenchmarkRun): number =>
  Math.max(Math.min(1, iterations), Math.round(iterations / clients))

export function formatBenchmarkCsv({ runs }: BenchmarkResult): string {
  const measures = ['lookup', 'order', 'lookupAndOrder'] as const
  const figures = ['count', 'mean', 'ci95', 'p50', 'p99', 'max'] as const
  const names = measures.flatMap(measure => figures.map(figure => `${measure}_${figure}`))
  const ends = ['perSecond', 'cacheHitRatio', 'refused', 'soldOut', 'errors', 'lateStarts', 'missedStarts'] as const
  const rows = runs.map(run => {
    const times = measures.flatMap(measure => figures.map(figure => run[measure][figure]))
    const measured = [...times, ...ends.map(end => run[end])].map(value => (value === null ? '' : roundDeep(value)))
    return [run.p, run.cache, run.clients, iterationsEach(run), ...measured]
  })

  return [['p', 'cache', 'clients', 'iterations', ...names, ...ends], ...rows].map(row => `${row.join(',')}\n`).join('')
}
