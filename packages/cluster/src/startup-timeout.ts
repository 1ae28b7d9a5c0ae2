import { existsSync, readFileSync, statSync } from 'node:fs'
import { replicaLogPath } from './data-directory.ts'
import type { ManagedProcess } from './managed-process.ts'

/** How long a shop without orders may take to open. */
export const baseReadyTimeoutMs = 30_000

/** How much longer a shop may take for each MiB of its log, because each replica first reads the whole log. */
const recoveryMsPerMiB = 200

/** How many times longer than usual a start may take on a slow machine. */
const slownessMax = 10

/** How long the shop may take to become ready, in ms. Grows with the size of the log that the replicas must replay. */
export function calculateReadyTimeoutMs(data: string, names: readonly string[]): number {
  const sizes = names.map(name => statSync(replicaLogPath(data, name), { throwIfNoEntry: false })?.size ?? 0)
  return baseReadyTimeoutMs + Math.ceil(Math.max(0, ...sizes) / 2 ** 20) * recoveryMsPerMiB
}

/**
 * Returns a function that says whether the startup has timed out. While processes are loading, the timeout is `idleMs` without
 * CPU use; CPU time beyond twice `timeoutMs` does not count as progress. Once all are up, the shop has `timeoutMs` to become
 * ready, or longer on a slow machine.
 */
export function createStartupTimeout(timeoutMs: number, idleMs: number, processorMsOf = processorTimeOf) {
  const startedAtMs = performance.now()
  let endsAtMs = startedAtMs + (existsSync('/proc/self/stat') ? idleMs : timeoutMs)
  let knownMs = 0
  let allCameUp = false

  return (processes: readonly Pick<ManagedProcess, 'pid' | 'state'>[]): boolean => {
    const now = performance.now()
    if (allCameUp) return now >= endsAtMs

    const starting = processes.filter(({ state }) => state !== 'up')
    allCameUp = starting.length === 0
    const times = (allCameUp ? processes : starting).map(({ pid }) => (pid === null ? 0 : processorMsOf(pid)))
    const processorMs = times.reduce((sum, time) => sum + time, 0)
    const isOverdue = Math.max(...times, (now - startedAtMs) / slownessMax) >= 2 * timeoutMs
    const slowness = Math.min(slownessMax, Math.max(1, (now - startedAtMs) / Math.max(1, processorMs)))
    if (allCameUp) endsAtMs = now + timeoutMs * slowness
    else if (processorMs !== knownMs && !isOverdue) endsAtMs = now + idleMs

    knownMs = processorMs
    return now >= endsAtMs
  }
}

function processorTimeOf(pid: number): number {
  const [user = 0, system = 0] = readProcStat(pid).slice(12, 14).map(Number)
  // The kernel counts processor time in steps of 10 ms.
  return (user + system) * 10
}

/** The fields of `/proc/PID/stat`, starting with the `)` after the program's name. Empty if the file does not exist. */
export function readProcStat(pid: number | null): string[] {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return stat.slice(stat.lastIndexOf(')')).split(' ')
  } catch {
    return []
  }
}
