import type { RunLength } from './pacing.ts'
import { minSlicesForCi95 } from './statistics.ts'

interface Workload {
  run(length: RunLength): Promise<void>
}

/** A slice is short, so that its neighbor meets the same conditions, but long enough for all clients to get going. */
const iterationsPerSlice = 20
const maxSlices = 1000

/** Returns how many slices a run should have, if one iteration takes about `iterationMs`. */
export function countSlices({ iterations, seconds }: RunLength, iterationMs: number): number {
  const expectedIterations = Math.min(iterations, Math.ceil((seconds * 1000) / iterationMs))
  const slices = Math.max(minSlicesForCi95, Math.floor(expectedIterations / iterationsPerSlice))

  return Math.min(slices, expectedIterations, maxSlices)
}

/**
 * Runs each workload for `length` in total, in alternating slices, so that warm-up and drift affect them all equally.
 * The workloads in a group are compared with each other, so they run back to back, and take turns going first.
 */
export async function runInSlices(
  groups: readonly (readonly Workload[])[],
  { iterations, seconds }: RunLength,
  sliceCount: number,
): Promise<void> {
  for (let slice = 0; slice < sliceCount; slice += 1) {
    // Adding `slice` spreads the remainder of the division over the last slices.
    const length = { iterations: Math.floor((iterations + slice) / sliceCount), seconds: seconds / sliceCount }

    for (const group of groups) {
      const first = slice % group.length
      for (const workload of [...group.slice(first), ...group.slice(0, first)]) await workload.run(length)
    }
  }
}
