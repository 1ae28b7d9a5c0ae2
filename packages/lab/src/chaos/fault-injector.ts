import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cluster, replicaLogPath } from '@bazaar/cluster'
import type { SeededRandom } from '../workload/seeded-random.ts'
import { pollUntilReady } from '../workload/test-cluster.ts'

/**
 * The faults that the chaos test can inject:
 * - `kill` and `down` kill a process. It restarts at once (`kill`) or after a while (`down`).
 * - `pause` freezes a process for a while. `both` kills one process and freezes another.
 * - `eio` makes a replica's next fdatasync fail. `enospc` simulates a full disk for all replicas.
 */
export const faultKinds = ['kill', 'down', 'pause', 'both', 'eio', 'enospc'] as const
export type FaultKind = (typeof faultKinds)[number]

/** The processes that a fault can hit. `random` is any process, and `rolling` cycles through all of them. */
export const faultTargets = ['leader', 'follower', 'catalog', 'frontend', 'random', 'rolling'] as const
export type FaultTarget = (typeof faultTargets)[number]

type Range = readonly [min: number, max: number]

/** The range of the quiet period between two faults. */
const quietRangeMs: Range = [50, 1_000]

/** The shortest and longest duration of each kind of fault, in ms. */
const durationRangesMs: Record<FaultKind, Range> = {
  kill: [0, 0],
  down: [200, 2_000],
  pause: [100, 5_000],
  // Hitting two processes at once can block all orders, so this fault must end before the clients' requests time out.
  both: [100, 1_000],
  eio: [0, 0],
  enospc: [200, 2_000],
}

/** A fault that hasn't started yet. Its process is chosen only when it starts, because the leader may change. */
type PlannedFault = { fault: FaultKind; target: FaultTarget; holdMs: number }

/** Generates an endless sequence of random faults. All kinds are equally likely, and so are all targets. */
export function* generateFaultPlan(
  faults: readonly FaultKind[],
  targets: readonly FaultTarget[],
  random: SeededRandom,
) {
  const pickInRange = ([min, max]: Range) => (max === 0 ? 0 : Math.round(min + random.next() * (max - min)))
  for (;;) {
    const fault = random.pick(faults)
    const target = random.pick(targets)
    yield { fault, target, afterMs: pickInRange(quietRangeMs), holdMs: pickInRange(durationRangesMs[fault]) }
  }
}

export interface InjectedFault {
  fault: FaultKind
  /** The kind of process that was actually hit, which may differ from the planned kind. */
  target: FaultTarget
  /** The processes that the fault hit. If one was killed and another paused, the killed one comes first. */
  processNames: string[]
  leaderKilled: boolean
  startedAt: number
  /** When the fault was over and its processes were responding again. It's Infinity until then. */
  endedAt: number
}

/** How long a process may take to respond again after a fault. */
const recoveryTimeoutMs = 30_000

/** A replica must exit after a failed fdatasync instead of retrying. The test waits this long for that exit. */
const crashTimeoutMs = 5_000
const pollIntervalMs = 5
const writeSyscalls = ['write', 'writev', 'pwrite64', 'pwritev']

/** Returns a function that injects a fault, records it, and waits for the affected processes to respond again. */
export function createFaultInjector(
  cluster: Cluster,
  processNames: readonly string[],
  random: SeededRandom,
  injectErrors = injectSyscallErrors,
) {
  const replicas = processNames.filter(name => name.startsWith('order-'))
  let rollingIndex = 0

  const resolveTarget = (target: FaultTarget, leader: string): string => {
    if (target === 'leader') return leader
    if (target === 'rolling') return processNames[rollingIndex++ % processNames.length] as string
    if (target === 'follower') return random.pick(replicas.filter(name => name !== leader))
    return random.pick(target === 'random' ? processNames : processNames.filter(name => name.startsWith(`${target}-`)))
  }

  const takeDown = async (name: string, holdMs: number): Promise<void> => {
    await cluster.kill(name, { keepDown: true })
    await sleep(holdMs)
    await cluster.start(name)
  }

  const pause = async (name: string, holdMs: number): Promise<void> => {
    await cluster.pause(name)
    await sleep(holdMs)
    await cluster.resume(name)
  }

  const failLogSyscalls = (name: string, syscalls: readonly string[], error: 'EIO' | 'ENOSPC') => {
    const paths = [replicaLogPath(cluster.data, name), join(cluster.data, name, 'log.ring')]
    return injectErrors(cluster.getPid(name), syscalls, error, paths)
  }

  const failSync = async (name: string): Promise<void> => {
    const pid = cluster.getPid(name)
    const stopInjecting = await failLogSyscalls(name, ['fdatasync'], 'EIO')
    const checkExited = async () =>
      cluster.getPid(name) === pid ? `${name} is still running even though its fdatasync failed` : null
    await pollUntilReady(checkExited, crashTimeoutMs, pollIntervalMs)
    await stopInjecting()
  }

  const fillDisk = async (holdMs: number): Promise<void> => {
    const stopFunctions = await Promise.all(replicas.map(name => failLogSyscalls(name, writeSyscalls, 'ENOSPC')))
    await sleep(holdMs)
    await Promise.all(stopFunctions.map(stopInjecting => stopInjecting()))
  }

  const waitForRecovery = (name: string): Promise<void> =>
    pollUntilReady(async () => {
      const process = (await cluster.status()).processes.find(process => process.name === name)
      // Memory use (`rssMiB`) is reported by the process itself, so a value proves that the process is responding.
      return process?.state === 'up' && process.rssMiB !== null ? null : `${name} is ${process?.state ?? 'gone'}`
    }, recoveryTimeoutMs)

  return async (planned: PlannedFault, faults: InjectedFault[]): Promise<void> => {
    const { fault, holdMs } = planned
    const leader = await cluster.leader()
    const plannedName = resolveTarget(planned.target, leader)

    // Only replicas have to survive a disk error. If `eio` was planned for another process, it hits the leader instead.
    const isRedirected = fault === 'eio' && !replicas.includes(plannedName)
    const target = isRedirected ? 'leader' : planned.target
    const name = isRedirected ? leader : plannedName
    const pausedNames = fault === 'both' ? [random.pick(processNames.filter(candidate => candidate !== name))] : []

    const injected: InjectedFault = {
      fault,
      target,
      processNames: fault === 'enospc' ? replicas : [name, ...pausedNames],
      leaderKilled: name === leader && ['kill', 'down', 'both'].includes(fault),
      startedAt: performance.now(),
      endedAt: Number.POSITIVE_INFINITY,
    }
    faults.push(injected)

    const actions: Record<FaultKind, () => Promise<unknown>> = {
      kill: () => cluster.kill(name),
      down: () => takeDown(name, holdMs),
      pause: () => pause(name, holdMs),
      both: () => Promise.all([takeDown(name, holdMs), pause(pausedNames[0] as string, holdMs)]),
      eio: () => failSync(name),
      enospc: () => fillDisk(holdMs),
    }

    await actions[fault]()
    for (const victim of injected.processNames) await waitForRecovery(victim)
    injected.endedAt = performance.now()
  }
}

const attachTimeoutMs = 5_000

/** Checks whether strace is installed and allowed to attach to our processes. */
export function canInjectSyscallErrors(): boolean {
  return spawnSync('strace', ['-o', '/dev/null', 'true'], { stdio: 'ignore' }).status === 0
}

/** Uses strace to make a process's system calls on `paths` fail with `error`. Returns a function that stops it. */
export async function injectSyscallErrors(
  pid: number | null,
  syscalls: readonly string[],
  error: string,
  paths: readonly string[],
) {
  const filterArgs = [
    ...paths.flatMap(path => ['-P', path]),
    '-e',
    `trace=${syscalls}`,
    '-e',
    `inject=${syscalls}:error=${error}`,
  ]
  const child = spawn('strace', ['-o', '/dev/null', '-f', '-p', `${pid}`, ...filterArgs], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const exited = once(child, 'exit')

  let stderr = ''
  child.stderr.setEncoding('utf8').on('data', text => {
    stderr += text
  })

  const isAttached = () => stderr.includes(' attached')
  const checkAttached = async () => (isAttached() || child.exitCode !== null ? null : "strace hasn't attached")
  await pollUntilReady(checkAttached, attachTimeoutMs, pollIntervalMs).catch(() => child.kill('SIGKILL'))
  if (!isAttached()) throw new Error(`strace cannot attach to process ${pid}: ${stderr.trim()}`)

  return async () => {
    child.kill('SIGTERM')
    await exited
  }
}
