import type { Fault, PlannedFault } from './faults.ts'
import type { Random } from './random.ts'

/** Generates a combination of faults that only a sound protocol survives. Single faults rarely line up like this. */
export function generateFaultScenario(
  random: Random,
  at: number,
  replicas: readonly string[],
  otherProcesses: readonly string[],
): PlannedFault[] {
  return random.chance(0.5) ? planLaggingQuorum(random, at, replicas) : planStaleLeader(random, at, otherProcesses)
}

/**
 * A minority of replicas misses some commits. As they come back, the same number of up-to-date replicas go down for a
 * long time, and the one in the middle gets a fault that could make it forget. It alone decides whether data is lost.
 */
function planLaggingQuorum(random: Random, at: number, replicas: readonly string[]): PlannedFault[] {
  const followers = replicas.slice(1).map((_, index) => `follower-${index + 1}`)
  // The leader usually goes down, because it's the one replica that certainly has every commit.
  const roles = random.chance(0.7) ? [...followers, 'leader'] : ['leader', ...followers]
  const minoritySize = Math.floor(replicas.length / 2)
  const laggards = roles.slice(0, minoritySize)
  const pivot = roles[minoritySize] as string
  const departing = roles.slice(minoritySize + 1)
  const durationMs = random.between(100, 800)
  const switchAt = at + durationMs * random.between(0.8, 1.1)
  const downMs = random.between(10, 60)
  const pivotFaults: Fault[] = [
    { type: 'powerCut', target: pivot, downMs },
    { type: 'powerCut', target: pivot, downMs },
    { type: 'removeDirectory', target: pivot, downMs },
    { type: 'kill', target: pivot, downMs },
    { type: 'eio', target: pivot },
  ]

  return [
    { at, fault: { type: 'split', minority: laggards, replicasOnly: random.chance(0.5), durationMs } },
    ...(random.chance(0.6)
      ? [{ at, fault: { type: 'slowDisk', target: pivot, factor: 100, durationMs } } as const]
      : []),
    { at: switchAt, fault: random.pick(pivotFaults) },
    ...departing.map(target => ({
      at: switchAt,
      fault: { type: 'powerCut', target, downMs: random.between(800, 2500) } as const,
    })),
  ]
}

/** The leader and one frontend are cut off from the rest, and the leader is too slow to notice quickly. */
function planStaleLeader(random: Random, at: number, otherProcesses: readonly string[]): PlannedFault[] {
  const durationMs = random.between(400, 2000)
  const minority = ['leader', random.pick(otherProcesses.filter(name => name.startsWith('frontend')))]
  return [
    { at, fault: { type: 'split', minority, replicasOnly: false, durationMs } },
    { at, fault: { type: 'slow', target: 'leader', factor: random.between(2, 8), durationMs } },
  ]
}
