import { createHistogram } from 'node:perf_hooks'

/** Statistics of measured times, in ms. All but `count` are null if nothing was measured. */
export interface LatencySummary {
  count: number
  mean: number | null
  /** Half the width of the 95 % confidence interval of the mean; null if there are too few times to tell. */
  ci95: number | null
  p50: number | null
  p99: number | null
  max: number | null
}

/** No confidence interval is computed from fewer samples than this, because the normal approximation would be poor. */
const ci95CountMin = 30

/** The longest time that a histogram can hold: an hour. */
const longestNs = 3_600_000_000_000

/** Collects any number of latencies in a histogram of fixed size. Its statistics are accurate to 0.1 %. */
export class LatencyRecorder {
  readonly #histogram = createHistogram({ figures: 3, highest: longestNs })

  get count(): number {
    return this.#histogram.count
  }

  record(milliseconds: number): void {
    this.#histogram.record(Math.min(longestNs, Math.max(1, Math.round(milliseconds * 1e6))))
  }

  reset(): void {
    this.#histogram.reset()
  }

  summary(): LatencySummary {
    const { count, mean, stddev, max } = this.#histogram
    if (count === 0) return { count, mean: null, ci95: null, p50: null, p99: null, max: null }
    const [p50, p99] = [50, 99].map(percent => this.#histogram.percentile(percent) / 1e6) as [number, number]
    const ci95 = count < ci95CountMin ? null : (1.96 * stddev) / Math.sqrt(count) / 1e6

    return { count, mean: mean / 1e6, ci95, p50, p99, max: max / 1e6 }
  }
}

/** Computes the mean, percentiles and maximum of a list of times. Nulls are skipped. */
export function summarizeLatencies(milliseconds: readonly (number | null)[]): LatencySummary {
  const recorder = new LatencyRecorder()
  for (const time of milliseconds) {
    if (time !== null) recorder.record(time)
  }

  return recorder.summary()
}
