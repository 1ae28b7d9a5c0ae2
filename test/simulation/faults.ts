import { generateFaultScenario } from './fault-scenarios.ts'
import type { Random } from './random.ts'
import { planSlowness } from './slowness.ts'
import type { Throttle } from './throttled-cpu.ts'

/**
 * A fault to inject. `target` is a process name, `leader` (whichever replica leads at that moment), `follower-n` (the
 * nth of the other replicas), or `all orders` (every replica). A process that exits is restarted after `downMs`.
 *
 * For a new fault test, use the first of these that can reproduce the fault: a step in
 * `apps/order/test/fixtures/log-file-model.ts` for disk faults, `SyncTracker` from `test/support/sync-tracker.ts` for a
 * missing sync, a scenario in `packages/raft/test/scenarios/` for lost or delayed messages, a fault here for the whole
 * system, or a test that kills a real process. The injected bugs in `bug-catalog.ts` test the simulator itself.
 */
export type Fault =
  | { type: 'kill'; target: string; downMs: number }
  /** The process dies in the middle of its work, after `calls` more calls to the disk or network. */
  | { type: 'crash'; target: string; calls: number; powerCut: boolean; downMs: number }
  | { type: 'powerCut'; target: string; downMs: number }
  | { type: 'pause'; target: string; durationMs: number }
  /** The process's monotonic clock jumps ahead. */
  | { type: 'jump'; target: string; byMs: number }
  /** The machine's wall clock is set forward or back, which doesn't affect timers. */
  | { type: 'setClock'; target: string; byMs: number }
  /** The process's timers take `factor` times as long. */
  | { type: 'slow'; target: string; factor: number; durationMs: number }
  /** The process is stopped and resumed in turns, and its work takes CPU time. */
  | ({ type: 'throttle'; target: string; durationMs: number } & Throttle)
  /** Every message from or to the process takes `delayMs` longer. */
  | { type: 'slowLinks'; target: string; delayMs: number; durationMs: number }
  /** A network partition. With `replicasOnly`, frontends and catalogs can reach both sides. */
  | { type: 'split'; minority: readonly string[]; replicasOnly: boolean; durationMs: number }
  | { type: 'oneWay'; from: string; to: string; durationMs: number }
  | { type: 'ring'; durationMs: number }
  | { type: 'cut'; first: string; second: string }
  | { type: 'slowDisk'; target: string; factor: number; durationMs: number }
  | { type: 'eio'; target: string }
  | { type: 'fullDisk'; target: string; durationMs: number }
  /** Flips a bit of the log or of `state.json` on disk. `position` is a fraction of the file's length, in [0, 1). */
  | { type: 'flip'; target: string; position: number; inStateFile: boolean; downMs: number }
  | { type: 'removeDirectory'; target: string; downMs: number }

export interface PlannedFault {
  readonly at: number
  readonly fault: Fault
}

export interface FaultPlanOptions {
  readonly random: Random
  readonly replicas: readonly string[]
  readonly otherProcesses: readonly string[]
  readonly durationMs: number
  readonly count: number
}

/** Slowness is planned separately. */
type FailureType = Exclude<Fault['type'], 'throttle' | 'slowLinks'>

/** How often each fault is drawn. Each run also scales these weights randomly. */
const baseWeights: Readonly<Record<FailureType, number>> = {
  kill: 10,
  crash: 8,
  powerCut: 8,
  pause: 8,
  jump: 3,
  setClock: 6,
  slow: 4,
  split: 8,
  oneWay: 5,
  ring: 2,
  cut: 4,
  slowDisk: 4,
  eio: 4,
  fullDisk: 3,
  flip: 3,
  removeDirectory: 3,
}

/** Plans a run's faults, sorted by time. They come alone, in bursts, and in the most dangerous combinations. */
export function planFaults(options: FaultPlanOptions): PlannedFault[] {
  const { random, replicas, otherProcesses, durationMs, count } = options
  const weights = { ...baseWeights }
  for (const type of Object.keys(baseWeights) as FailureType[]) weights[type] *= random.pick([0, 1, 1, 3])
  if (Object.values(weights).every(weight => weight === 0)) weights.kill = 1

  const plan: PlannedFault[] = []
  let at = 0

  while (plan.length < count) {
    at = random.chance(0.4) ? at + random.between(0, 150) : random.between(0, durationMs)
    if (random.chance(0.5)) plan.push(...generateFaultScenario(random, at, replicas, otherProcesses))
    else plan.push({ at, fault: drawFault(random, random.pickWeighted(weights), replicas, otherProcesses) })
  }

  plan.push(...planSlowness(options))
  return plan.filter(planned => planned.at < durationMs).sort((a, b) => a.at - b.at)
}

function drawFault(
  random: Random,
  type: FailureType,
  replicas: readonly string[],
  otherProcesses: readonly string[],
): Fault {
  const replica = random.chance(0.4) ? 'leader' : random.pick(replicas)
  const anyProcess = random.chance(0.7) ? replica : random.pick(otherProcesses)
  const durationMs = random.chance(0.5) ? random.between(20, 400) : random.between(400, 3000)
  const downMs = random.chance(0.6) ? random.between(10, 300) : random.between(300, 2500)
  const [first, second] = pickTwo(random, [...replicas, ...otherProcesses])

  switch (type) {
    case 'kill':
      return { type, target: anyProcess, downMs }
    case 'crash':
      return { type, target: anyProcess, calls: random.nextInt(40), powerCut: random.chance(0.5), downMs }
    case 'powerCut':
      return { type, target: random.chance(0.4) ? 'all orders' : anyProcess, downMs }
    case 'pause':
      return { type, target: anyProcess, durationMs }
    case 'jump':
      return { type, target: anyProcess, byMs: random.between(10, 2000) }
    case 'setClock':
      return { type, target: replica, byMs: random.pick([-1, 1]) * random.pick([5, 300, 2000, 3_600_000]) }
    case 'slow':
      return { type, target: replica, factor: random.between(1.2, 5), durationMs }
    case 'split':
      return {
        type,
        minority: random.chance(0.7) ? [replica] : pickTwo(random, [...replicas, ...otherProcesses]),
        replicasOnly: random.chance(0.5),
        durationMs,
      }
    case 'oneWay':
      return { type, from: first, to: second, durationMs }
    case 'ring':
      return { type, durationMs }
    case 'cut':
      return { type, first, second }
    case 'slowDisk':
      return { type, target: replica, factor: random.pick([10, 100, 500]), durationMs }
    case 'eio':
      return { type, target: replica }
    case 'fullDisk':
      return { type, target: random.chance(0.3) ? 'all orders' : replica, durationMs }
    case 'flip':
      return { type, target: replica, position: random.next(), inStateFile: random.chance(0.2), downMs }
    case 'removeDirectory':
      return { type, target: replica, downMs }
  }
}

function pickTwo(random: Random, names: readonly string[]): [string, string] {
  const first = random.pick(names)
  return [first, random.pick(names.filter(name => name !== first))]
}
