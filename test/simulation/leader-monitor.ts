import type { SimulatedSupervisor } from './supervisor.ts'
import type { World } from './world.ts'

/** How often the watch looks for a leader, in ms. */
const lookMs = 10

/**
 * How long a majority that is well, and whose members hear each other, may be without a leader. A leader that is cut off notices
 * this after an election timeout (1 s). Its followers stand for election after another one, and up to 150 ms for rank and jitter.
 * All that may happen twice, since votes may be split. In 1,500 runs the longest time was 2,060 ms.
 */
const leaderlessMsMax = 4300

/** How many times longer that may take where many messages are lost, as votes are lost, too: 6,200 ms was the longest time. */
const lossyTimes = 2

/** More messages lost than this are many. */
const lossMax = 0.01

/** A leader that can do its work, and since when: it and a majority are well, and hear each other. */
export interface ActiveLeader {
  readonly leader: string
  readonly since: number
}

/**
 * Sees to it that the shop is never closed for long while a majority could keep it open (liveness): faults that leave
 * a majority alone must not cost more than an election.
 */
export class LeaderMonitor {
  readonly #world: World
  readonly #hosts: SimulatedSupervisor
  readonly #limitMs: number
  readonly #majorities: readonly (readonly string[])[]
  /** When each majority was last seen in trouble. */
  readonly #troubledAt: number[]
  #ledAt = 0
  #reign: ActiveLeader | null = null

  constructor(world: World, hosts: SimulatedSupervisor) {
    this.#world = world
    this.#hosts = hosts
    this.#limitMs = leaderlessMsMax * (world.network.quality.lossRate > lossMax ? lossyTimes : 1)
    this.#majorities = subsets(world.replicas, Math.floor(world.replicas.length / 2) + 1)
    this.#troubledAt = this.#majorities.map(() => 0)
  }

  /** The leader of now, or null while there is none. */
  get activeLeader(): ActiveLeader | null {
    return this.#reign
  }

  /** Looks again and again, as long as the run lasts. */
  start(): void {
    this.#look()
    this.#world.scheduler.after(lookMs, () => this.start())
  }

  #look(): void {
    const { scheduler, safetyMonitor } = this.#world
    const { now } = scheduler
    let leader: string | undefined

    for (const [at, members] of this.#majorities.entries()) {
      const isWell = members.every(name => this.#isWell(name)) && this.#hearEachOther(members)
      if (!isWell) this.#troubledAt[at] = now
      if (members.some(name => this.#leads(name)) && this.#hearEachOther(members)) this.#ledAt = now
      if (isWell) leader ??= members.find(name => this.#leads(name))
    }

    if (leader === undefined) this.#reign = null
    else if (leader !== this.#reign?.leader) this.#reign = { leader, since: now }

    const aloneSince = Math.max(this.#ledAt, Math.min(...this.#troubledAt))
    if (now - aloneSince > this.#limitMs) {
      safetyMonitor.reportViolation(
        `liveness: no leader for ${Math.round(now - aloneSince)} ms though a majority is well`,
      )
    }
  }

  #isWell(name: string): boolean {
    const life = this.#hosts.instance(name)
    const { isFull, failingSyncs, slowdownFactor } = this.#hosts.health(name)
    const isQuick = life !== null && !life.isPaused && !life.isSlow && slowdownFactor === 1
    return isQuick && !isFull && failingSyncs === 0 && this.#world.probes.get(name)?.isVoting() === true
  }

  #leads(name: string): boolean {
    return (
      this.#hosts.instance(name)?.isPaused === false && this.#world.probes.get(name)?.leadership().isLeader === true
    )
  }

  #hearEachOther(members: readonly string[]): boolean {
    const { network } = this.#world
    return members.every(from => members.every(to => !network.isBlocked(from, to)))
  }
}

function subsets<T>(items: readonly T[], size: number): T[][] {
  if (size === 0) return [[]]
  return items.flatMap((item, at) => subsets(items.slice(at + 1), size - 1).map(rest => [item, ...rest]))
}
