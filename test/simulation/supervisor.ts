import type { DiskHealth } from './disk.ts'
import type { PowerLossOutcome } from './file-system.ts'
import { getProcessDirectory } from './order-process.ts'
import { ProcessInstance } from './process-instance.ts'
import type { World } from './world.ts'

/** How long the supervisor takes to restart a process that exited with a fatal error. */
const restartDelayMs = 100

/** How long a process may take to exit after a failed sync. */
const maxExitDelayMs = 50

interface ManagedProcess {
  readonly name: string
  readonly start: (
    instance: ProcessInstance,
    health: DiskHealth,
    onFatalError: (error: Error) => void,
  ) => Promise<void> | void
  readonly health: DiskHealth
  instance: ProcessInstance | null
  /** The failed syncs of the current instance, which justify a fatal error. */
  failedSyncs: number
  /** When the process was last killed, paused or resumed. */
  disturbedAt: number
}

/** Starts, kills, and restarts the simulated processes, as the real supervisor does. */
export class SimulatedSupervisor {
  readonly #world: World
  readonly #processes = new Map<string, ManagedProcess>()

  constructor(world: World) {
    this.#world = world
  }

  add(name: string, start: ManagedProcess['start']): void {
    const onFailedSync = (): void => this.#expectExit(managed)
    const health: DiskHealth = { isFull: false, failingSyncs: 0, slowdownFactor: 1, onFailedSync }
    const managed: ManagedProcess = { name, start, health, instance: null, failedSyncs: 0, disturbedAt: 0 }
    this.#processes.set(name, managed)
  }

  get names(): string[] {
    return [...this.#processes.keys()]
  }

  health(name: string): DiskHealth {
    return this.#getProcess(name).health
  }

  instance(name: string): ProcessInstance | null {
    return this.#getProcess(name).instance
  }

  /** Checks whether the process has been running without interruption since `time`. */
  hasRunUninterruptedSince(name: string, time: number): boolean {
    const { instance, disturbedAt } = this.#getProcess(name)
    return instance !== null && !instance.isPaused && disturbedAt < time
  }

  start(name: string): void {
    const managed = this.#getProcess(name)
    if (managed.instance !== null) return

    const instance = new ProcessInstance(name, this.#world.scheduler)
    managed.instance = instance
    managed.failedSyncs = 0
    managed.disturbedAt = this.#world.scheduler.now
    this.#world.network.listen(instance)

    const start = async (): Promise<void> =>
      managed.start(instance, managed.health, error => this.#handleFatalError(managed, instance, error, false))
    void start().catch(error => this.#handleFatalError(managed, instance, error, true))
  }

  /** Simulates SIGKILL, so the process's writes stay in the page cache. It's restarted after `downMs`. */
  kill(name: string, downMs: number): void {
    const managed = this.#getProcess(name)
    if (managed.instance === null) return
    this.#world.trace.log(`${name} is killed`)
    this.#terminate(managed, managed.instance, downMs)
  }

  /** Simulates a power failure on the process's machine. `outcome` decides which unsynced data survives. */
  cutPower(name: string, downMs: number, outcome: PowerLossOutcome): void {
    this.kill(name, downMs)
    this.#world.files.applyPowerLoss(getProcessDirectory(name), outcome)
  }

  /** Lets `calls` more I/O calls of the process succeed, and calls `crash` during the next one. */
  crashAfterCalls(name: string, calls: number, crash: () => void): void {
    this.#getProcess(name).instance?.crashAfterCalls(calls, crash)
  }

  pause(name: string): void {
    const managed = this.#getProcess(name)
    managed.disturbedAt = this.#world.scheduler.now
    managed.instance?.pause()
  }

  resume(name: string): void {
    const managed = this.#getProcess(name)
    managed.disturbedAt = this.#world.scheduler.now
    if (managed.instance?.isPaused) managed.instance.resume()
  }

  /** After a failed sync, the disk's contents are unknown, so the process must exit. */
  #expectExit(managed: ManagedProcess): void {
    managed.failedSyncs++
    const { instance } = managed
    instance?.after(maxExitDelayMs, () =>
      this.#world.safetyMonitor.reportViolation(`${managed.name} kept running after a failed sync`),
    )
  }

  /** Handles a process that exits with a fatal error. That is a violation unless a disk fault explains it. */
  #handleFatalError(
    managed: ManagedProcess,
    instance: ProcessInstance,
    error: NodeJS.ErrnoException,
    isStarting: boolean,
  ): void {
    if (instance.isDead) return

    const { trace, safetyMonitor } = this.#world
    trace.log(`${managed.name} exits: ${error.message}`)
    const cannotStart = isStarting && error.code === 'ENOSPC'
    if (managed.failedSyncs === 0 && !cannotStart) {
      safetyMonitor.reportViolation(`${managed.name} exited without cause: ${error.stack}`)
    }

    this.#terminate(managed, instance, restartDelayMs)
  }

  #terminate(managed: ManagedProcess, instance: ProcessInstance, downMs: number): void {
    managed.instance = null
    managed.disturbedAt = this.#world.scheduler.now
    instance.exit()
    this.#world.scheduler.after(downMs, () => this.start(managed.name))
  }

  #getProcess(name: string): ManagedProcess {
    return this.#processes.get(name) as ManagedProcess
  }
}
