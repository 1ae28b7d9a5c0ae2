import type { DiskHealth } from './disk.ts'
import type { PowerLossOutcome } from './file-system.ts'
import { getProcessDirectory } from './order-process.ts'
import { ProcessInstance } from './process-instance.ts'
import type { World } from './world.ts'

/** How long the supervisor takes to start a process again that gave up, in ms. */
const giveUpDownMs = 100

/** A process that has to end takes no longer, in ms. */
const endMsMax = 50

interface Host {
  readonly name: string
  readonly start: (life: ProcessInstance, health: DiskHealth, fatal: (error: Error) => void) => Promise<void> | void
  readonly health: DiskHealth
  life: ProcessInstance | null
  /** Disk failures in this life: it may give up because of them. */
  failedSyncs: number
  /** When the process was last killed, paused or resumed. */
  disturbedAt: number
}

/** The processes: starts them, ends them, and starts them again as the supervisor does. */
export class SimulatedSupervisor {
  readonly #world: World
  readonly #hosts = new Map<string, Host>()

  constructor(world: World) {
    this.#world = world
  }

  add(name: string, start: Host['start']): void {
    const onFailedSync = (): void => this.#expectEnd(host)
    const health: DiskHealth = { isFull: false, failingSyncs: 0, slowdownFactor: 1, onFailedSync }
    const host: Host = { name, start, health, life: null, failedSyncs: 0, disturbedAt: 0 }
    this.#hosts.set(name, host)
  }

  get names(): string[] {
    return [...this.#hosts.keys()]
  }

  health(name: string): DiskHealth {
    return this.#host(name).health
  }

  instance(name: string): ProcessInstance | null {
    return this.#host(name).life
  }

  /** Whether the process ran undisturbed since `time`. */
  hasRunUninterruptedSince(name: string, time: number): boolean {
    const { life, disturbedAt } = this.#host(name)
    return life !== null && !life.isPaused && disturbedAt < time
  }

  start(name: string): void {
    const host = this.#host(name)
    if (host.life !== null) return

    const life = new ProcessInstance(name, this.#world.scheduler)
    host.life = life
    host.failedSyncs = 0
    host.disturbedAt = this.#world.scheduler.now
    this.#world.network.listen(life)

    const start = async (): Promise<void> =>
      host.start(life, host.health, error => this.#giveUp(host, life, error, false))
    void start().catch(error => this.#giveUp(host, life, error, true))
  }

  /** SIGKILL: what it wrote stays in the page cache. It is started again after `downMs`. */
  kill(name: string, downMs: number): void {
    const host = this.#host(name)
    if (host.life === null) return
    this.#world.trace.log(`${name} is killed`)
    this.#ended(host, host.life, downMs)
  }

  /** The power of its machine fails: what was not synced survives as `survival` has it. */
  cutPower(name: string, downMs: number, survival: PowerLossOutcome): void {
    this.kill(name, downMs)
    this.#world.files.applyPowerLoss(getProcessDirectory(name), survival)
  }

  /** The process dies in the n-th call to a port from now on, by `die`. */
  crashAfterCalls(name: string, calls: number, die: () => void): void {
    this.#host(name).life?.crashAfterCalls(calls, die)
  }

  pause(name: string): void {
    const host = this.#host(name)
    host.disturbedAt = this.#world.scheduler.now
    host.life?.pause()
  }

  resume(name: string): void {
    const host = this.#host(name)
    host.disturbedAt = this.#world.scheduler.now
    if (host.life?.isPaused) host.life.resume()
  }

  /** After a failed sync nobody knows what is on disk: the process may do nothing but end. */
  #expectEnd(host: Host): void {
    host.failedSyncs++
    const { life } = host
    life?.after(endMsMax, () => this.#world.safetyMonitor.reportViolation(`${host.name} went on after a failed sync`))
  }

  /** The process ends itself. Without a reason that is a violation, whatever it says. */
  #giveUp(host: Host, life: ProcessInstance, error: NodeJS.ErrnoException, starting: boolean): void {
    if (life.isDead) return

    const { trace, safetyMonitor } = this.#world
    trace.log(`${host.name} gives up: ${error.message}`)
    const cannotStart = starting && error.code === 'ENOSPC'
    if (host.failedSyncs === 0 && !cannotStart)
      safetyMonitor.reportViolation(`${host.name} gave up without need: ${error.stack}`)
    this.#ended(host, life, giveUpDownMs)
  }

  #ended(host: Host, life: ProcessInstance, downMs: number): void {
    host.life = null
    host.disturbedAt = this.#world.scheduler.now
    life.exit()
    this.#world.scheduler.after(downMs, () => this.start(host.name))
  }

  #host(name: string): Host {
    return this.#hosts.get(name) as Host
  }
}
