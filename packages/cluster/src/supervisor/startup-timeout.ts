import { existsSync, readFileSync, statSync } from 'node:fs'
import { replicaLogPath } from '../base/data-directory.ts'
import type { ManagedProcess } from './managed-process.ts'

/** How long a shop without orders may take to become ready. */
export const baseReadyTimeoutMs = 30_000

/** How much longer a shop may take for each MiB of its log, because each replica first reads the whole log. */
const replayMsPerMiB = 200

/** How many times longer than usual a start may take on a slow server. */
const maxSlowdown = 10

/** How long the shop may take to become ready. Grows with the size of the log that the replicas must replay. */
export function calculateReadyTimeoutMs(dataDir: string, names: readonly string[]): number {
  const sizes = names.map(name => statSync(replicaLogPath(dataDir, name), { throwIfNoEntry: false })?.size ?? 0)
  const largestLogMiB = Math.ceil(Math.max(0, ...sizes) / 2 ** 20)
  return baseReadyTimeoutMs + largestLogMiB * replayMsPerMiB
}

/**
 * Returns a function that reports whether the startup has timed out. A fixed timeout would fail on a slow or busy
 * server, so the deadline moves:
 * - While processes are loading, each bit of CPU time they use extends it by `idleMs`. This ends once one of them has
 *   used twice the timeout in CPU time, so that an endless loop doesn't count as progress.
 * - Once all are up, the shop has the timeout to become ready, multiplied by how slow the server has been so far.
 * - The timeout itself may grow, because a server with an empty disk is still downloading the log.
 */
export function createStartupTimeout(getTimeoutMs: () => number, idleMs: number, getCpuTimeMs = readCpuTimeMs) {
  const startedAtMs = performance.now()
  // Without /proc, as on macOS, a busy process looks idle, so it gets the whole timeout.
  const canSeeProgress = getCpuTimeMs !== readCpuTimeMs || existsSync('/proc/self/stat')
  let deadlineMs = startedAtMs + (canSeeProgress ? idleMs : getTimeoutMs())
  let previousCpuMs = 0
  let allUp: { atMs: number; slowdown: number } | null = null

  return (processes: readonly Pick<ManagedProcess, 'pid' | 'state'>[]): boolean => {
    const now = performance.now()
    if (allUp !== null) return now >= allUp.atMs + getTimeoutMs() * allUp.slowdown

    const starting = processes.filter(({ state }) => state !== 'up')
    const areAllUp = starting.length === 0

    const measuredProcesses = areAllUp ? processes : starting
    const cpuTimes = measuredProcesses.map(({ pid }) => (pid === null ? 0 : getCpuTimeMs(pid)))
    const totalCpuMs = cpuTimes.reduce((sum, time) => sum + time, 0)
    const elapsedMs = now - startedAtMs

    if (areAllUp) {
      const slowdown = Math.min(maxSlowdown, Math.max(1, elapsedMs / Math.max(1, totalCpuMs)))
      allUp = { atMs: now, slowdown }
      return false
    }

    const isOverBudget = Math.max(...cpuTimes, elapsedMs / maxSlowdown) >= 2 * getTimeoutMs()
    if (totalCpuMs !== previousCpuMs && !isOverBudget) deadlineMs = now + idleMs

    previousCpuMs = totalCpuMs
    return now >= deadlineMs
  }
}

function readCpuTimeMs(pid: number): number {
  const [userTicks = 0, systemTicks = 0] = readProcStat(pid).slice(12, 14).map(Number)
  // The kernel counts CPU time in ticks of 10 ms.
  return (userTicks + systemTicks) * 10
}

/** The fields of `/proc/PID/stat`, starting with the `)` after the program's name. Empty if there is no such file. */
export function readProcStat(pid: number | null): string[] {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return stat.slice(stat.lastIndexOf(')')).split(' ')
  } catch {
    return []
  }
}
