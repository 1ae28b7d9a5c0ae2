import type { Fault, FaultPlanOptions, PlannedFault } from './faults.ts'
import type { Random } from './random.ts'

/** How long the load of a slow run lasts, and from when on the replicas must keep their leader. */
export const slowRun = { loadDurationMs: 12_000, calmAfterMs: 8000 }

/** Longer than any run, so that the fault lasts until it's healed. */
const wholeRunMs = 600_000

/** Plans the slowness that some runs have on top of their other faults. */
export function planSlowness({ random, replicas, otherProcesses, durationMs }: FaultPlanOptions): PlannedFault[] {
  return Array.from({ length: random.pick([0, 0, 0, 1, 3]) }, () => {
    const draw = random.pick([drawThrottle, drawSlowLinks])
    const target = random.chance(0.4) ? 'leader' : random.pick([...replicas, ...otherProcesses])
    return { at: random.between(0, durationMs), fault: draw(random, target, random.between(200, 3000)) }
  })
}

/**
 * Plans a run in which the processes, the links, or both are slow throughout, but a majority is always healthy. Half of
 * these runs lose their leader once, so that they have to elect another while they're slow.
 */
export function planSlowRun({ random, replicas, otherProcesses }: FaultPlanOptions): PlannedFault[] {
  const draws = random.pick([[drawThrottle], [drawSlowLinks], [drawThrottle, drawSlowLinks]])
  const plan = [...replicas, ...otherProcesses].flatMap(target =>
    draws.map(draw => ({ at: 0, fault: draw(random, target, wholeRunMs) })),
  )
  if (random.chance(0.5)) return plan

  const fault: Fault = { type: 'kill', target: 'leader', downMs: random.between(100, 3000) }
  return [...plan, { at: random.between(0, 2000), fault }]
}

function drawThrottle(random: Random, target: string, durationMs: number): Fault {
  const periodMs = random.pick([30, 100, 200])
  const runMs = periodMs * random.pick([0.1, 0.1, 0.2, 0.5])
  return { type: 'throttle', target, periodMs, runMs, eventCostMs: random.between(0.05, 0.3), durationMs }
}

function drawSlowLinks(random: Random, target: string, durationMs: number): Fault {
  return { type: 'slowLinks', target, delayMs: random.between(20, 125), durationMs }
}
