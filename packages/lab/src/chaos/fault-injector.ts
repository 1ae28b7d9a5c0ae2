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

/** The processes that a fault can hit. `random` is any process. `rolling` takes one process after the other. */
export const faultTargets = ['leader', 'follower', 'catalog', 'frontend', 'random', 'rolling'] as const
export type FaultTarget = (typeof faultTargets)[number]

type Bounds = readonly [min: number, max: number]

const quietMs: Bounds = [50, 1_000]

/** The shortest and longest duration of each kind of fault, in ms. */
const holdsMs: Record<FaultKind, Bounds> = {
  kill: [0, 0],
  down: [200, 2_000],
  pause: [100, 5_000],
  // Hitting two processes at once can block all orders, so this fault must end before the clients' requests time out.
  both: [100, 1_000],
  eio: [0, 0],
  enospc: [200, 2_000],
}

/** A fault that has not begun yet. Its process is chosen only when the fault begins, because the leader may change. */
type PlannedFault = { fault: FaultKind; target: FaultTarget; holdMs: number }

/** An endless list of random faults. Each fault is as likely as any other, and so is each target. */
export function* generateFaultPlan(
  faults: readonly FaultKind[],
  targets: readonly FaultTarget[],
  random: SeededRandom,
) {
  const between = ([min, max]: Bounds) => (max === 0 ? 0 : Math.round(min + random.next() * (max - min)))
  for (;;) {
    const [fault, target] = [random.pick(faults), random.pick(targets)]
    yield { fault, target, afterMs: between(quietMs), holdMs: between(holdsMs[fault]) }
  }
}

export interface InjectedFault {
  fault: FaultKind
  /** The kind of process that was actually hit, which may differ from the planned kind. */
  target: FaultTarget
  /** The names of the processes that the fault hit. If one was killed and another paused, the killed one comes first. */
  processNames: string[]
  leaderKilled: boolean
  startedAt: number
  /** When the fault was over and its processes responded again; infinity until then. */
  endedAt: number
}

/** How long a process may take to answer again after a fault. */
const recoveryTimeoutMs = 30_000

/** A replica must exit after a failed fdatasync, instead of retrying. This is how long the test waits for that exit. */
const crashTimeoutMs = 5_000
const crashPollMs = 5
const writes = ['write', 'writev', 'pwrite64', 'pwritev']

/** Returns a function that injects a fault, records it, and waits up to 30 s for the affected processes to respond again. */
export function createFaultInjector(
  cluster: Cluster,
  names: readonly string[],
  random: SeededRandom,
  fail = injectSyscallErrors,
) {
  const replicas = names.filter(name => name.startsWith('order-'))
  let rolled = 0

  const resolve = (target: FaultTarget, leader: string): string => {
    if (target === 'leader') return leader
    if (target === 'rolling') return names[rolled++ % names.length] as string
    if (target === 'follower') return random.pick(replicas.filter(name => name !== leader))
    return random.pick(target === 'random' ? names : names.filter(name => name.startsWith(`${target}-`)))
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

  const failOn = (name: string, calls: readonly string[], error: 'EIO' | 'ENOSPC') => {
    const paths = [replicaLogPath(cluster.data, name), join(cluster.data, name, 'log.ring')]
    return fail(cluster.getPid(name), calls, error, paths)
  }

  const failSync = async (name: string): Promise<void> => {
    const pid = cluster.getPid(name)
    const end = await failOn(name, ['fdatasync'], 'EIO')
    const alive = async () =>
      cluster.getPid(name) === pid ? `${name} still runs, although its fdatasync failed` : null
    await pollUntilReady(alive, crashTimeoutMs, crashPollMs)
    await end()
  }

  const fillDisk = async (holdMs: number): Promise<void> => {
    const ends = await Promise.all(replicas.map(name => failOn(name, writes, 'ENOSPC')))
    await sleep(holdMs)
    await Promise.all(ends.map(end => end()))
  }

  const answersAgain = (name: string): Promise<void> =>
    pollUntilReady(async () => {
      const process = (await cluster.status()).processes.find(process => process.name === name)
      // `rssMiB` (memory use) comes from the process itself, so a value proves that the process responds.
      return process?.state === 'up' && process.rssMiB !== null ? null : `${name} is ${process?.state ?? 'gone'}`
    }, recoveryTimeoutMs)

  return async (planned: PlannedFault, faults: InjectedFault[]): Promise<void> => {
    const { fault, holdMs } = planned
    const leader = await cluster.leader()
    const found = resolve(planned.target, leader)

    // Only replicas have to survive a disk error (`eio`). If it was planned for another process, the leader gets it instead.
    const isSpared = fault === 'eio' && !replicas.includes(found)
    const [target, name] = isSpared ? (['leader', leader] as const) : [planned.target, found]
    const beside = fault === 'both' ? [random.pick(names.filter(other => other !== name))] : []
    const injected: InjectedFault = {
      fault,
      target,
      processNames: fault === 'enospc' ? replicas : [name, ...beside],
      leaderKilled: name === leader && ['kill', 'down', 'both'].includes(fault),
      startedAt: performance.now(),
      endedAt: Number.POSITIVE_INFINITY,
    }

    faults.push(injected)
    const inflict: Record<FaultKind, () => Promise<unknown>> = {
      kill: () => cluster.kill(name),
      down: () => takeDown(name, holdMs),
      pause: () => pause(name, holdMs),
      both: () => Promise.all([takeDown(name, holdMs), pause(beside[0] as string, holdMs)]),
      eio: () => failSync(name),
      enospc: () => fillDisk(holdMs),
    }

    await inflict[fault]()
    for (const victim of injected.processNames) await answersAgain(victim)
    injected.endedAt = performance.now()
  }
}

const attachTimeoutMs = 5_000

/** Whether strace is installed and may attach to our processes. */
export function canInjectSyscallErrors(): boolean {
  return spawnSync('strace', ['-o', '/dev/null', 'true'], { stdio: 'ignore' }).status === 0
}

/** Uses strace to make a process's system calls on the files in `paths` fail with `error`. Returns a function to stop that. */
export async function injectSyscallErrors(
  pid: number | null,
  calls: readonly string[],
  error: string,
  paths: readonly string[],
) {
  const which = [...paths.flatMap(path => ['-P', path]), '-e', `trace=${calls}`, '-e', `inject=${calls}:error=${error}`]
  const child = spawn('strace', ['-o', '/dev/null', '-f', '-p', `${pid}`, ...which], {
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const exited = once(child, 'exit')
  let said = ''
  child.stderr.setEncoding('utf8').on('data', text => {
    said += text
  })

  const attached = async () => (said.includes(' attached') || child.exitCode !== null ? null : 'it is silent')
  await pollUntilReady(attached, attachTimeoutMs, crashPollMs).catch(() => child.kill('SIGKILL'))
  if (!said.includes(' attached')) throw new Error(`strace cannot attach to process ${pid}: ${said.trim()}`)

  return async () => {
    child.kill('SIGTERM')
    await exited
  }
}
