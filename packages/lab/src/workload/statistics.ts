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

  get count(): number {
    return this.#histogram.count
  }

  record(milliseconds: number): void {
    this.#histogram.record(Math.min(maxLatencyNs, Math.max(1, Math.round(milliseconds * nsPerMs))))
  }

  reset(): void {
    this.#histogram.reset()
  }

  summary(): LatencySummary {
    const { count, mean, stddev, max } = this.#histogram
    if (count === 0) return { count, mean: null, ci95: null, p50: null, p99: null, max: null }

    return {
      count,
      mean: mean / nsPerMs,
      ci95: count < minSamplesForCi95 ? null : (z95 * stddev) / Math.sqrt(count) / nsPerMs,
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

/** `estimateMeanFromSlices` needs at least this many slices. */
export const minSlicesForCi95 = 20

/** Student's t for a two-sided 95% interval from 20 samples. With more, the interval is up to 7% too wide. */
const t95 = 2.093

/**
 * Returns the mean latency of all calls, with a confidence interval based on how much the slices differ (the method of
 * batch means). An interval based on single calls would be too narrow, because one pause delays many calls at once.
 */
export function estimateMeanFromSlices(slices: readonly Slice[]): Pick<LatencySummary, 'mean' | 'ci95'> {
  const sum = (getValue: (slice: Slice) => number): number => slices.reduce((sum, slice) => sum + getValue(slice), 0)
  const callCount = sum(({ count }) => count)
  if (callCount === 0) return { mean: null, ci95: null }

  const mean = sum(({ totalMs }) => totalMs) / callCount
  if (slices.length < minSlicesForCi95) return { mean, ci95: null }

  // The mean is a ratio of two sums, so this is the standard error of a ratio estimator.
  const variance = sum(({ count, totalMs }) => (totalMs - mean * count) ** 2) / (slices.length - 1)
  return { mean, ci95: (t95 * Math.sqrt(variance * slices.length)) / callCount }
}

/** Computes the mean, percentiles and maximum of a list of times. Nulls are skipped. */
export function summarizeLatencies(milliseconds: readonly (number | null)[]): LatencySummary {
  const recorder = new LatencyRecorder()
  for (const time of milliseconds) {
    if (time !== null) recorder.record(time)
  }

  return recorder.summary()
}
