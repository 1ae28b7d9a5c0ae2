import type { SimulatedSupervisor } from './supervisor.ts'
import type { World } from './world.ts'

const checkIntervalMs = 10

/**
 * How long a healthy, connected majority may be without a leader. An isolated leader steps down after one election
 * timeout (1 s). Its followers start an election after another, plus up to 150 ms for rank and jitter. A split vote can
 * make all of this happen twice. The longest gap in 1,500 runs was 2,060 ms.
 */
const maxLeaderlessMs = 4300

/** A lossy network loses votes and entries, so progress may be this much slower. The longest election took 6,200 ms. */
const lossyNetworkFactor = 2

/** A network that loses more than this share of its messages counts as lossy. */
const lossyThreshold = 0.01

/** How many times longer than usual the shop may take to make progress on this run's network. */
export const getLivenessFactor = ({ network }: World): number =>
  network.quality.lossRate > lossyThreshold ? lossyNetworkFactor : 1

/** A leader that belongs to a healthy, connected majority, and since when it has. */
export interface ActiveLeader {
  readonly leader: string
  readonly since: number
}

/**
 * Checks liveness: the shop must not be unavailable for long while a majority could serve it. A fault that leaves a
 * majority intact must cost no more than an election.
 */
export class LeaderMonitor {
  readonly #world: World
  readonly #supervisor: SimulatedSupervisor
  readonly #limitMs: number
  readonly #majorities: readonly (readonly string[])[]
  /** When each majority was last seen unhealthy or disconnected. */
  readonly #lastUnhealthyAt: number[]
  #lastLeaderSeenAt = 0
  #activeLeader: ActiveLeader | null = null

  constructor(world: World, supervisor: SimulatedSupervisor) {
    this.#world = world
    this.#supervisor = supervisor
    this.#limitMs = maxLeaderlessMs * getLivenessFactor(world)
    this.#majorities = combinations(world.replicas, Math.floor(world.replicas.length / 2) + 1)
    this.#lastUnhealthyAt = this.#majorities.map(() => 0)
  }

  /** The current leader, or null while there is none. */
  get activeLeader(): ActiveLeader | null {
    return this.#activeLeader
  }

  /** Checks periodically for the rest of the run. */
  start(): void {
    this.#check()
    this.#world.scheduler.after(checkIntervalMs, () => this.start())
  }

  #check(): void {
    const { scheduler, safetyMonitor } = this.#world
    const { now } = scheduler
    let leader: string | undefined

    for (const [index, members] of this.#majorities.entries()) {
      const isHealthy = members.every(name => this.#isHealthy(name)) && this.#areConnected(members)
      if (!isHealthy) this.#lastUnhealthyAt[index] = now
      if (members.some(name => this.#isLeader(name)) && this.#areConnected(members)) this.#lastLeaderSeenAt = now
      if (isHealthy) leader ??= members.find(name => this.#isLeader(name))
    }

    if (leader === undefined) this.#activeLeader = null
    else if (leader !== this.#activeLeader?.leader) this.#activeLeader = { leader, since: now }

    const leaderlessSince = Math.max(this.#lastLeaderSeenAt, Math.min(...this.#lastUnhealthyAt))
    if (now - leaderlessSince > this.#limitMs) {
      safetyMonitor.reportViolation(
        `liveness: no leader for ${Math.round(now - leaderlessSince)} ms even though a majority is healthy`,
      )
    }
  }

  #isHealthy(name: string): boolean {
    if (this.#world.network.slowLinks.has(name)) return false

    const instance = this.#supervisor.instance(name)
    const { isFull, failingSyncs, slowdownFactor } = this.#supervisor.health(name)
    const isResponsive = instance !== null && !instance.isPaused && !instance.isSlow && slowdownFactor === 1
    return isResponsive && !isFull && failingSyncs === 0 && this.#world.probes.get(name)?.isVoting() === true
  }

  #isLeader(name: string): boolean {
    return (
      this.#supervisor.instance(name)?.isPaused === false &&
      this.#world.probes.get(name)?.leadership().isLeader === true
    )
  }

  #areConnected(members: readonly string[]): boolean {
    const { network } = this.#world
    return members.every(from => members.every(to => !network.isBlocked(from, to)))
  }
}

function combinations<T>(items: readonly T[], size: number): T[][] {
  if (size === 0) return [[]]
  return items.flatMap((item, index) => combinations(items.slice(index + 1), size - 1).map(rest => [item, ...rest]))
}
