import { setPriority } from 'node:os'
import { sleep, systemClock } from '@bazaar/contract'

/** A backup's nice value, so that the shop's processes (nice 0) get the CPU first. */
const backupNiceness = 10

/** To avoid slowing down the shop, a backup pauses after each slice of CPU time, for a multiple of that time. */
const cpuSliceMs = 5
const pauseToWorkRatio = 4

/** Lets other processes go first, where that is allowed. A hardened systemd unit forbids the system call. */
export function lowerProcessPriority(): void {
  try {
    setPriority(backupNiceness)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_SYSTEM_ERROR') throw error
  }
}

/** Keeps a loop to a fifth of one core. */
export class CpuThrottle {
  #sliceStart = process.cpuUsage()

  async pauseIfDue(): Promise<void> {
    const { user, system } = process.cpuUsage(this.#sliceStart)
    const cpuMs = (user + system) / 1000
    if (cpuMs < cpuSliceMs) return

    await sleep(systemClock, cpuMs * pauseToWorkRatio)
    this.#sliceStart = process.cpuUsage()
  }
}
