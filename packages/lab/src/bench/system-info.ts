import { existsSync, readFileSync } from 'node:fs'
import { arch, availableParallelism, cpus, release, totalmem, type } from 'node:os'
import { formatPercent } from '@bazaar/terminal'

export type SystemInfo = ReturnType<typeof getSystemInfo>

export function getSystemInfo() {
  return {
    cpu: cpus()[0]?.model.trim() ?? 'unknown',
    cores: availableParallelism(),
    memoryGiB: Math.round((totalmem() / 2 ** 30) * 10) / 10,
    system: `${type()} ${release()} ${arch()}`,
    node: process.versions.node,
  }
}

export function formatSystemInfo({ cpu, cores, memoryGiB, system, node }: SystemInfo): string {
  return `${cores} × ${cpu}, ${memoryGiB} GiB, ${system}, Node.js ${node}`
}

/** If other programs use more than this share of the CPU time, a measurement is reported as unreliable. */
const maxContention = 0.1

export const hasCpuContention = (contention: number | null): boolean =>
  contention !== null && contention > maxContention

export function formatCpuContentionWarning(contention: number | null): string[] {
  if (!hasCpuContention(contention)) return []
  return [`Warning: other programs used ${formatPercent(contention)} of the CPU time, so the times are unreliable.`]
}

/**
 * Starts monitoring the CPU load from other programs, which excludes this process, `daemons`, and their children.
 * Returns a function that reports their share of the CPU time so far (0 to 1), or null if it's unknown.
 */
export function monitorCpuContention(daemons: readonly number[] = []): () => number | null {
  const before = readSystemCpuTimes(daemons)
  return () => {
    const now = readSystemCpuTimes(daemons)
    if (before === null || now === null) return null
    const total = now.total - before.total
    return total === 0 ? 0 : Math.max(0, (now.others - before.others) / total)
  }
}

/** Reads the whole system's CPU time since boot, in ms, and how much of it other programs used. */
function readSystemCpuTimes(daemons: readonly number[]): { total: number; others: number } | null {
  try {
    const benchmarkMs = [process.pid, ...daemons].reduce((sum, pid) => sum + readProcessTreeCpuTimeMs(pid), 0)
    const { total, busy } = parseSystemCpuTimes(readFileSync('/proc/stat', 'latin1'))
    return { total, others: busy - benchmarkMs }
  } catch {
    // This system has no /proc, or a process has just exited.
    return null
  }
}

/**
 * Parses the first line of proc_stat(5) into ms. Time that the hypervisor stole doesn't count as busy: it slows the
 * alternating slices alike, while a program on this machine competes with some workloads more than with others.
 */
export function parseSystemCpuTimes(stat: string): { total: number; busy: number } {
  const [, user, nice, system, idle, ioWait, irq, softIrq, stolen] = stat.split(/\s+/, 9)
  const busy = sumTicksAsMs([user, nice, system, irq, softIrq])

  return { total: busy + sumTicksAsMs([idle, ioWait, stolen]), busy }
}

/** The length of a tick, the unit of CPU times in /proc. It is 10 ms regardless of the kernel's timer frequency. */
export const cpuTickMs = 10

const sumTicksAsMs = (times: readonly (string | undefined)[]): number =>
  times.reduce((sum, ticks) => sum + Number(ticks ?? 0) * cpuTickMs, 0)

/** Whether the system reports other processes' CPU time and shared memory in /proc. macOS doesn't. */
export const hasProc = (): boolean => existsSync('/proc/self/stat')

/**
 * Reads the CPU time that these processes have used so far, in ms. Throws if one of them has exited. Without /proc it
 * returns 0, and the reports leave the CPU time out.
 */
export function readCpuTimeMs(...pids: readonly number[]): number {
  if (!hasProc()) return 0
  return pids.reduce((sum, pid) => sum + sumTicksAsMs(readProcessTicks(pid).slice(0, 2)), 0)
}

/** Reads the CPU time of a process and its children, in ms. A grandchild's time counts only after it has exited. */
export function readProcessTreeCpuTimeMs(parent = process.pid): number {
  const childList = readFileSync(`/proc/${parent}/task/${parent}/children`, 'latin1')
  const children = childList
    .split(' ')
    .map(Number)
    .filter(pid => pid !== 0)

  return [parent, ...children].reduce((sum, pid) => sum + sumTicksAsMs(readProcessTicks(pid)), 0)
}

/** Reads a process's `utime`, `stime`, `cutime`, and `cstime`, which are fields 14 to 17 of proc_pid_stat(5). */
function readProcessTicks(pid: number): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
  // The fields start after the program's name, which is in parentheses and may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return fields.slice(11, 15)
}
