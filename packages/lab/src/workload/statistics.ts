import { createHistogram } from 'node:perf_hooks'

/** Statistics of measured times, in ms. All but `count` are null if nothing was measured. */
export interface LatencySummary {
  count: number
  mean: number | null
  /** Half the width of the mean's 95% confidence interval, or null if there are too few samples. */
  ci95: number | null
  p50: number | null
  p99: number | null
  max: number | null
}

/** No confidence interval is computed from fewer samples than this, because the normal approximation would be poor. */
const minSamplesForCi95 = 30

/** The z-score of a two-sided 95% confidence interval. */
const z95 = 1.96

const nsPerMs = 1e6

/** The longest time that a histogram can hold, one hour. */
const maxLatencyNs = 3_600_000_000_000

/** Collects any number of latencies in a fixed-size histogram. Its statistics are accurate to 0.1%. */
export class LatencyRecorder {
  readonly #histogram = createHistogram({ figures: 3, highest: maxLatencyNs })
  readonly slices: Slice[] = []

  get count(): number {
    return this.#histogram.count
  }

  /** Starts a time slice. With more than one, the confidence interval comes from the differences between them. */
  startSlice(): void {
    this.slices.push({ count: 0, totalMs: 0 })
  }

  record(milliseconds: number): void {
    this.#histogram.record(Math.min(maxLatencyNs, Math.max(1, Math.round(milliseconds * nsPerMs))))

    const slice = this.slices.at(-1)
    if (slice === undefined) return
    slice.count += 1
    slice.totalMs += milliseconds
  }

  reset(): void {
    this.#histogram.reset()
    this.slices.length = 0
  }

  summary(): LatencySummary {
    const { count, mean, stddev, max } = this.#histogram
    if (count === 0) return { count, mean: null, ci95: null, p50: null, p99: null, max: null }

    const ci95 = this.slices.length > 1 ? estimateMean(this.slices).ci95 : (z95 * stddev) / Math.sqrt(count) / nsPerMs
    return {
      count,
      mean: mean / nsPerMs,
      ci95: count < minSamplesForCi95 ? null : ci95,
      p50: this.#histogram.percentile(50) / nsPerMs,
      p99: this.#histogram.percentile(99) / nsPerMs,
      max: max / nsPerMs,
    }
  }
}

/** The calls that finished in one time slice of a benchmark, and the sum of their latencies. */
export interface Slice {
  count: number
  totalMs: number
}

/** A measured value and half the width of its 95% confidence interval. Either is null if there is too little data. */
export interface Estimate {
  value: number | null
  ci95: number | null
}

export const minSlicesForCi95 = 10

/** Neighboring slices share the machine's slow spells, so they are merged into at most this many batches. */
const maxBatches = 20

// These approximate Student's t for two-sided 95% and 99% intervals, to within 0.1% from 9 degrees of freedom.
const t95 = (degreesOfFreedom: number): number => z95 + 2.37 / degreesOfFreedom + 3.1 / degreesOfFreedom ** 2
const t99 = (degreesOfFreedom: number): number => 2.576 + 4.9 / degreesOfFreedom + 10.4 / degreesOfFreedom ** 2

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)

/** Returns the mean latency of all calls, and each slice's contribution to the relative error of that mean. */
function analyzeSlices(slices: readonly Slice[]): { mean: number; errors: number[] } {
  const totalMs = sum(slices.map(slice => slice.totalMs))
  const mean = totalMs / sum(slices.map(slice => slice.count))

  return { mean, errors: slices.map(slice => (slice.totalMs - mean * slice.count) / totalMs) }
}

/** The method of batch means. An interval from single calls would be too narrow, because one pause delays many. */
function estimateFromErrors(value: number, errors: readonly number[], getT: typeof t95): Estimate {
  if (!Number.isFinite(value)) return { value: null, ci95: null }
  if (errors.length < minSlicesForCi95) return { value, ci95: null }

  const batchCount = Math.min(maxBatches, errors.length)
  const getStart = (batch: number): number => Math.round((batch * errors.length) / batchCount)
  const batches = Array.from({ length: batchCount }, (_, batch) => errors.slice(getStart(batch), getStart(batch + 1)))
  const standardError = Math.hypot(...batches.map(sum)) * Math.sqrt(batchCount / (batchCount - 1))

  return { value, ci95: value * getT(batchCount - 1) * standardError }
}

export function estimateMean(slices: readonly Slice[]): Estimate {
  const { mean, errors } = analyzeSlices(slices)
  return estimateFromErrors(mean, errors, t95)
}

/**
 * Divides the mean latencies of two workloads that took turns. A slowdown that hit both cancels out. The interval is
 * widened, so that a table's five ratios hold at once with 95% confidence (Bonferroni). Otherwise, one table in four
 * would show a difference that isn't there.
 */
export function estimateRatio(dividend: readonly Slice[], divisor: readonly Slice[]): Estimate {
  const [top, bottom] = [analyzeSlices(dividend), analyzeSlices(divisor)]
  const errors = top.errors.map((error, index) => error - (bottom.errors[index] ?? 0))

  return estimateFromErrors(top.mean / bottom.mean, errors, t99)
}

/** Returns a remark on an estimate whose interval is unknown or includes `neutralValue`, or else null. */
export function findUnclearNote({ value, ci95 }: Estimate, neutralValue: number): string | null {
  if (value === null || ci95 === null) return 'too few slices for an interval'
  return Math.abs(value - neutralValue) > ci95 ? null : 'no clear difference'
}

/** Formats the remark of `findUnclearNote` to follow its estimate. */
export function formatUnclearNote(estimate: Estimate, neutralValue: number): string {
  const note = findUnclearNote(estimate, neutralValue)
  return note === null ? '' : ` (${note})`
}

/** Computes the mean, percentiles and maximum of a list of times. Nulls are skipped. */
export function summarizeLatencies(milliseconds: readonly (number | null)[]): LatencySummary {
  const recorder = new LatencyRecorder()
  for (const time of milliseconds) {
    if (time !== null) recorder.record(time)
  }

  return recorder.summary()
}
