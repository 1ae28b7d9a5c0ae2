import type { PlannedFault } from './faults.ts'
import { type SimulationOptions, type SimulationResult, simulate } from './simulation.ts'

/** The most runs to spend on shrinking. */
const maxRuns = 150

/**
 * Removes as many faults from a failing run as possible, in smaller and smaller groups (Zeller & Hildebrandt,
 * "Simplifying and isolating failure-inducing input", 2002). The resulting run may fail with a different violation.
 */
export async function shrink(failing: SimulationResult, options: SimulationOptions): Promise<SimulationResult> {
  let best = failing
  let runs = 0
  let groupSize = Math.ceil(best.plan.length / 2)

  while (groupSize >= 1 && runs < maxRuns) {
    let smaller: SimulationResult | null = null
    for (let start = 0; start < best.plan.length && smaller === null && runs < maxRuns; start += groupSize) {
      runs++
      const plan: PlannedFault[] = best.plan.toSpliced(start, groupSize)
      const result = await simulate({ ...options, plan })
      if (result.violation !== null) smaller = result
    }

    if (smaller !== null) best = smaller
    else if (groupSize === 1) break
    else groupSize = Math.ceil(groupSize / 2)
  }

  return best
}
