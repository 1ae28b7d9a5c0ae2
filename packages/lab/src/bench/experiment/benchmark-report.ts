import {
  alignLeft,
  formatCount,
  formatMs,
  formatPercent,
  formatTextTable,
  pluralize,
  roundDeep,
} from '@bazaar/terminal'
import { maxTimerDelayMs } from '../../workload/pacing.ts'
import { findUnclearNote, formatUnclearNote } from '../../workload/statistics.ts'
import { createLabReport, formatLatencyTable, type LabReport, latencyStatistics } from '../report.ts'
import { formatCpuContentionWarning, formatSystemInfo } from '../system-info.ts'
import type { BenchmarkResult, BenchmarkRun } from './benchmark.ts'

/** The results of Bazaar's 2023 predecessor, for comparison. Maps the order probability to the mean latency in ms. */
export const originalReportMs: Readonly<Record<number, number>> = {
  0: 45.98,
  0.2: 57.47,
  0.4: 77.91,
  0.6: 90.48,
  0.8: 111.17,
}

/** A run is left out of comparisons if more than this share of its iterations fail or find the product sold out. */
const maxFailureShare = 0.01

interface RunFigure {
  name: { [Name in keyof BenchmarkRun]: BenchmarkRun[Name] extends number | null ? Name : never }[keyof BenchmarkRun]
  heading: string
  format?: (value: number) => string
  isOpenLoopOnly?: true
}

/** A run's figures besides its latencies. The verbose report and the CSV both have a column for each. */
const runFigures: readonly RunFigure[] = [
  { name: 'perSecond', heading: 'requests/s', format: rate => (rate < 10 ? formatRate(rate) : formatCount(rate)) },
  { name: 'cacheHitRatio', heading: 'hits', format: formatPercent },
  { name: 'refused', heading: 'rejected' },
  { name: 'soldOut', heading: 'sold out' },
  { name: 'errors', heading: 'errors' },
  { name: 'lateStarts', heading: 'late', isOpenLoopOnly: true },
  { name: 'missedStarts', heading: 'missed', isOpenLoopOnly: true },
]

/** Scripts read the CSV by position, so any other column comes after these. */
const releasedCsvHeader =
  'p,cache,clients,iterations,lookup_count,lookup_mean,lookup_ci95,lookup_p50,lookup_p99,lookup_max,' +
  'order_count,order_mean,order_ci95,order_p50,order_p99,order_max,lookupAndOrder_count,lookupAndOrder_mean,' +
  'lookupAndOrder_ci95,lookupAndOrder_p50,lookupAndOrder_p99,lookupAndOrder_max,' +
  'perSecond,cacheHitRatio,refused,soldOut,errors,lateStarts,missedStarts'

type Saving = BenchmarkResult['savings'][number]

const mainTableTitle = 'Average time of a lookup and, with probability p, an order (ms)'
const intervalNote = '± 95%: applies to this run only; another run may differ by more'

export function buildBenchmarkReport(result: BenchmarkResult, { isVerbose } = { isVerbose: false }): LabReport {
  return createLabReport({
    sections: isVerbose ? formatVerboseSections(result) : formatSummarySections(result),
    failures: collectFailures(result),
    json: buildJson(result),
  })
}

/** The default report. It fits a terminal of 80 by 24, even with `--cache both` on a busy machine. */
function formatSummarySections(result: BenchmarkResult): string[] {
  const { url, network, savings, runs, disturbance } = result
  const target = url === null ? [] : [`${url}, network round trip ${formatMs(network.p50)} ms`]
  const unclearNotes = new Set(
    savings.filter(saving => isComparable(saving, runs)).flatMap(saving => findUnclearNote(saving, 0) ?? []),
  )
  const footnote = unclearNotes.size === 0 ? [] : [`* ${[...unclearNotes].join(', or ')}`]

  return [
    [formatTitle(result), ...target, ...formatIncompleteNote(result), mainTableTitle],
    [formatSummaryTable(result), intervalNote, ...footnote],
    [formatVerification(result), ...formatUnreliableRunNotes(result), ...formatCpuContentionWarning(disturbance)],
  ].map(lines => lines.join('\n'))
}

function formatSummaryTable({ runs, savings, ratePerSecond }: BenchmarkResult): string {
  const columns: [heading: string, format: (run: BenchmarkRun) => string][] = [
    ['p', run => String(run.p)],
    [alignLeft('cache'), run => run.cache],
    ['average', run => formatMs(run.lookupAndOrder.mean)],
    ['± 95%', run => formatMs(run.lookupAndOrder.ci95)],
    ['p99', run => formatMs(run.lookupAndOrder.p99)],
    ['lookup', run => formatMs(run.lookup.mean)],
    ['order', run => formatMs(run.order.mean)],
    ['hits', run => formatPercent(run.cacheHitRatio)],
  ]
  if (ratePerSecond !== null) {
    columns.push(['late', run => formatCount(run.lateStarts)], ['missed', run => formatCount(run.missedStarts)])
  }

  // `runs` starts with the cached runs, in the order of `savings`. Matching by p would fail if `--p` repeats a value.
  const savingCells = savings.map(saving => formatSaving(saving, runs, findUnclearNote(saving, 0) ? ' *' : ''))
  if (savings.length > 0) columns.push([alignLeft('time saved'), run => savingCells[runs.indexOf(run)] ?? ''])

  const headings = columns.map(([heading]) => heading)
  const rows = sortRuns(runs).map(run => columns.map(([, format]) => format(run)))
  return formatTextTable(headings, rows)
}

/** Sorting by order probability puts the runs with and without the cache in adjacent rows. */
const sortRuns = (runs: readonly BenchmarkRun[]): BenchmarkRun[] => runs.toSorted((a, b) => a.p - b.p)

const formatIncompleteNote = ({ incomplete }: BenchmarkResult): string[] =>
  incomplete === null ? [] : [`INCOMPLETE: the figures until the run was ${incomplete}`]

function formatVerboseSections(result: BenchmarkResult): string[] {
  const { disturbance, ratePerSecond } = result
  const runs = sortRuns(result.runs)

  const notes = formatUnreliableRunNotes(result)
  if (ratePerSecond !== null) {
    notes.push(
      `latency is measured from each iteration's scheduled start, ignoring timer delays of up to ${maxTimerDelayMs} ms`,
    )
  }

  return [
    formatHeader(result),
    `Lookups only (ms)\n\n${formatRequestTable(runs, 'lookup')}`,
    `Orders only (ms)\n\n${formatRequestTable(runs, 'order')}`,
    `Throughput, cache hits, and failures\n\n${formatCountsTable(runs, ratePerSecond !== null)}`,
    ...(result.savings.length === 0 ? [] : [formatSavingsSection(result)]),
    formatVerification(result),
    // The main table and its caveats come last, so that they stay on the screen.
    ...formatIncompleteNote(result),
    formatLookupAndOrderSection(runs),
    ...(notes.length === 0 ? [] : [notes.join('\n')]),
    ...formatCpuContentionWarning(disturbance),
  ]
}

function formatLookupAndOrderSection(runs: readonly BenchmarkRun[]): string {
  const hasOriginal = runs.some(({ p }) => p in originalReportMs)
  const originalNote =
    "original: the 2023 report on Bazaar's predecessor, which ran this experiment\n" +
    '  on AWS under unknown conditions, so the times are not comparable\n'
  const rows = runs.map(({ p, cache, lookupAndOrder }) => [
    String(p),
    cache,
    lookupAndOrder,
    ...(hasOriginal ? [originalReportMs[p]?.toFixed(2) ?? '–'] : []),
  ])

  return (
    `${mainTableTitle}\n\n` +
    `${formatLatencyTable(['p', alignLeft('cache')], rows, hasOriginal ? ['original'] : [])}\n` +
    (hasOriginal ? originalNote : '') +
    intervalNote
  )
}

function formatSavingsSection(result: BenchmarkResult): string {
  const rows = result.savings.map(saving => [String(saving.p), formatSaving(saving, result.runs)])
  return `Time saved by the cache, with 95% confidence for five rows together\n\n${formatTextTable(['p', alignLeft('saved')], rows)}`
}

const isComparable = ({ p }: Saving, runs: readonly BenchmarkRun[]): boolean =>
  !runs.some(run => run.p === p && isUnreliableRun(run))

export function formatSaving(
  saving: Saving,
  runs: readonly BenchmarkRun[],
  note = formatUnclearNote(saving, 0),
): string {
  if (!isComparable(saving, runs)) return '–'

  const interval = saving.ci95 === null ? '' : ` ± ${formatPercent(saving.ci95)}`
  return `${formatPercent(saving.value)}${interval}${note}`
}

function formatRequestTable(runs: readonly BenchmarkRun[], request: 'lookup' | 'order'): string {
  const rows = runs.map(run => [String(run.p), run.cache, run[request]])
  return formatLatencyTable(['p', alignLeft('cache')], rows)
}

function collectFailures({ runs, warmUp, verified, stock, incomplete, leftExtraStock }: BenchmarkResult): string[] {
  const phases = [warmUp, ...runs]
  const errorCount = phases.reduce((sum, phase) => sum + phase.errors, 0)
  const errorMessages = new Set(phases.flatMap(phase => phase.errorMessages))

  const failures: string[] = []
  if (errorCount > 0) failures.push(`${pluralize(errorCount, 'request')} failed`)
  for (const message of errorMessages) failures.push(`error: ${message}`)
  if (verified.mismatches > 0) failures.push("an order doesn't match its acknowledgment")
  if (incomplete === 'interrupted') failures.push('the run was interrupted')
  else if (verified.unread > 0) failures.push(`${pluralize(verified.unread, 'order')} couldn't be read`)
  if (leftExtraStock) failures.push("the stock couldn't be restored")
  if (stock !== null && stock.wrong !== 0) failures.push("the stock doesn't match the orders")

  return failures
}

function formatCountsTable(runs: readonly BenchmarkRun[], isOpenLoop: boolean): string {
  const figures = runFigures.filter(({ isOpenLoopOnly }) => isOpenLoop || !isOpenLoopOnly)
  const rows = runs.map(run => [
    String(run.p),
    run.cache,
    ...figures.map(({ name, format = formatCount }) => (run[name] === null ? '–' : format(run[name]))),
  ])

  return formatTextTable(['p', alignLeft('cache'), ...figures.map(({ heading }) => heading)], rows)
}

/** True if so many iterations failed or found no stock that the run's mean latency is misleading. */
export const isUnreliableRun = ({ soldOut, refused, errors, iterations, givenUp }: BenchmarkRun): boolean =>
  givenUp || soldOut + refused + errors > maxFailureShare * iterations

export function formatUnreliableRunNotes({ runs }: BenchmarkResult): string[] {
  return runs.filter(isUnreliableRun).map(run => {
    const failedCount = formatCount(run.soldOut + run.refused + run.errors)
    const label = run.cache === 'deployed' ? `p ${run.p}` : `p ${run.p} cache ${run.cache}`
    return `at ${label}, ${failedCount} of ${pluralize(run.iterations, 'iteration')} were sold out or failed: the average is not compared`
  })
}

const formatRate = (perSecond: number): string => Number(perSecond.toPrecision(4)).toLocaleString('en-US')

function formatTitle({ runs, ratePerSecond, preload, products, seed }: BenchmarkResult): string {
  const clients = pluralize(runs[0]?.clients ?? 0, 'client')
  const rate = ratePerSecond === null ? '' : ` at ${formatRate(ratePerSecond)} per second (open loop)`
  const preloaded = preload === 0 ? '' : `, ${pluralize(preload, 'order')} preloaded`

  return `Bazaar bench · ${clients}${rate} · ${pluralize(products, 'product')} · seed ${seed}${preloaded}`
}

function formatHeader(result: BenchmarkResult): string {
  const { url, machine, network, warmUp } = result
  const target = url === null ? '' : `${url}, from clients on `

  return (
    `${formatTitle(result)}\n` +
    `${target}${formatSystemInfo(machine)}\n` +
    `network round trip ${formatMs(network.p50)} ms (p50 of ${network.count} connections); ` +
    `${pluralize(warmUp.iterations, 'warm-up iteration')} not counted`
  )
}

function formatVerification({ verified, warmUp, stock, incomplete }: BenchmarkResult): string {
  const { orders, mismatches, unread, examples } = verified
  const warmUpNote =
    warmUp.orders === 0 || orders < warmUp.orders ? '' : ` (${formatCount(warmUp.orders)} from the warm-up)`
  const unreadLabel = incomplete === 'interrupted' ? 'not checked' : 'could not be read'
  const unreadNote = unread === 0 ? '' : `, ${formatCount(unread)} ${unreadLabel}`
  const lines = [
    `verified: ${pluralize(orders, 'order')} read back${warmUpNote}, ${formatCount(mismatches)} differ${unreadNote}`,
    ...examples.map(example => `  ${example}`),
  ]
  if (stock !== null) lines.push(`stock: ${formatStockCheck(stock)}`)

  return lines.join('\n')
}

function formatStockCheck({ actual, expected, wrong }: NonNullable<BenchmarkResult['stock']>): string {
  if (actual === null) return 'could not be read'
  if (wrong === 0) return `${formatCount(actual)} units, as expected`

  return `${formatCount(actual)} units, but ${formatCount(expected)} expected, wrong for ${pluralize(wrong ?? 0, 'product')}`
}

/** Measurements are rounded in the JSON report, but inputs such as the order probability `p` stay exact. */
function buildJson(result: BenchmarkResult): object {
  const { runs, savings, network, machine, disturbance, ...rest } = result
  return {
    ...rest,
    runs: runs.map(buildRunJson),
    savings: savings.map(({ p, ...estimate }) => ({ p, ...roundDeep(estimate) })),
    ...roundDeep({ networkMs: network, machine, disturbance }),
  }
}

function buildRunJson(run: BenchmarkRun): object {
  const { p, cache, clients, iterations: _, ...measurements } = run
  return {
    p,
    cache,
    clients,
    iterations: getIterationsPerClient(run),
    ...roundDeep(measurements),
    originalReportMs: isUnreliableRun(run) ? null : (originalReportMs[p] ?? null),
  }
}

/** Returns the rounded average, which is at least 1 if any iteration ran. */
function getIterationsPerClient({ iterations, clients }: BenchmarkRun): number {
  return iterations === 0 ? 0 : Math.max(1, Math.round(iterations / clients))
}

export function formatBenchmarkCsv({ runs }: BenchmarkResult): string {
  const records = runs.map(getCsvCells)
  const header = [...new Set([...releasedCsvHeader.split(','), ...records.flatMap(Object.keys)])]
  const rows = records.map(cells => header.map(column => cells[column] ?? ''))
  return [header, ...rows].map(row => `${row.join(',')}\n`).join('')
}

function getCsvCells(run: BenchmarkRun): Record<string, string | number | null> {
  const { p, cache, clients } = run
  const latencies = (['lookup', 'order', 'lookupAndOrder'] as const).flatMap(request =>
    latencyStatistics.map(statistic => [`${request}_${statistic}`, run[request][statistic]]),
  )
  const figures = Object.fromEntries([...latencies, ...runFigures.map(({ name }) => [name, run[name]])])
  return { p, cache, clients, iterations: getIterationsPerClient(run), ...roundDeep(figures) }
}
