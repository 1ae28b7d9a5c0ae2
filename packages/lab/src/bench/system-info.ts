import { readFileSync } from 'node:fs'
import { arch, availableParallelism, cpus, release, totalmem, type } from 'node:os'
import { formatPercent } from '@bazaar/cli/terminal'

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
  return `${cores} × ${cpu}, ${memoryGiB} GiB, ${system}, Node ${node}`
}

/** If other programs use more than this share of the CPU time, a measurement is reported as unreliable. */
const disturbanceMax = 0.1

export const hasCpuContention = (disturbance: number | null): boolean =>
  disturbance !== null && disturbance > disturbanceMax

export function formatCpuContentionWarning(disturbance: number | null): string[] {
  if (!hasCpuContention(disturbance)) return []
  return [
    `Disturbed: other programs took ${formatPercent(disturbance)} of the processor time, so these figures say little.`,
  ]
}

/**
 * Starts to watch the CPU load from other programs and virtual machines. This process, `daemons` and their children are excluded.
 * Returns a function that gives the others' share of the CPU time so far (0 to 1), or null if it is unknown.
 */
export function monitorCpuContention(daemons: readonly number[] = []): () => number | null {
  const before = timesOf(daemons)
  return () => {
    const now = timesOf(daemons)
    if (before === null || now === null) return null
    const total = now.total - before.total
    return total === 0 ? 0 : Math.max(0, (now.others - before.others) / total)
  }
}

/** Processor time of the whole machine since its start, in ms, and the part of it that other programs took. */
function timesOf(daemons: readonly number[]): { total: number; others: number } | null {
  try {
    // The times in the first line of proc_stat(5): user, nice, system, idle, iowait, irq, softirq, steal.
    const times = readFileSync('/proc/stat', 'latin1').split(/\s+/, 9).slice(1)
    const [total, idle] = [times, times.slice(3, 5)].map(sumOfTicks) as [number, number]
    const ours = [process.pid, ...daemons].reduce((sum, pid) => sum + readProcessTreeCpuTimeMs(pid), 0)
    return { total, others: total - idle - ours }
  } catch {
    // There is no /proc on this system, or a process has just ended.
    return null
  }
}

/** The length of a tick, the unit of CPU times in /proc. It is 10 ms regardless of the kernel's timer frequency. */
export const cpuTickMs = 10

const sumOfTicks = (times: readonly string[]): number =>
  times.reduce((sum, ticks) => sum + Number(ticks) * cpuTickMs, 0)

/** Processor time that these processes have used so far, in ms. Throws if one of them has ended. */
export function readCpuTimeMs(...pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + sumOfTicks(timesOfProcess(pid).slice(0, 2)), 0)
}

/** CPU time of a process and its children, in ms. A grandchild's time is included only after it has exited. */
export function readProcessTreeCpuTimeMs(parent = process.pid): number {
  const children = readFileSync(`/proc/${parent}/task/${parent}/children`, 'latin1').split(' ').map(Number)
  return [parent, ...children].reduce((sum, pid) => sum + (pid === 0 ? 0 : sumOfTicks(timesOfProcess(pid))), 0)
}

/** The CPU times `utime`, `stime`, `cutime` and `cstime` of a process: fields 14 to 17 of proc_pid_stat(5). */
function timesOfProcess(pid: number): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
  // Skips past the program's name, which is in parentheses and may itself contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return fields.slice(11, 15)
}
