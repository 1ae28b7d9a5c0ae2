import type { LogEntry } from '@bazaar/contract'
import { getLivenessFactor, type LeaderMonitor } from './leader-monitor.ts'
import type { World } from './world.ts'

const checkIntervalMs = 10

/** How long a reservation may outlast its deadline, by the leader's clock, while there is a leader to expire it. */
const maxOverdueMs = 1000

/** `until` is the deadline by the leader's wall clock, and `seenAt` is when the monitor saw the reservation. */
interface Reservation {
  readonly until: number
  readonly seenAt: number
}

/** Checks that reservations expire. Otherwise, the shop could never sell units reserved by someone who doesn't pay. */
export class ReservationMonitor {
  readonly #world: World
  readonly #leaderMonitor: LeaderMonitor
  readonly #reservations = new Map<number, Reservation>()
  /** How many entries of the committed log have been read. */
  #readCount = 0

  constructor(world: World, leaderMonitor: LeaderMonitor) {
    this.#world = world
    this.#leaderMonitor = leaderMonitor
  }

  /** Checks periodically for the rest of the run. */
  start(): void {
    this.#check()
    this.#world.scheduler.after(checkIntervalMs, () => this.start())
  }

  /** Whether a reservation is overdue, or expires within a second by the leader's clock. */
  get isExpiryPending(): boolean {
    const { activeLeader } = this.#leaderMonitor
    if (activeLeader === null) return true
    const soon = this.#world.wallClocks.now(activeLeader.leader) + maxOverdueMs
    return [...this.#reservations.values()].some(({ until }) => until <= soon)
  }

  #check(): void {
    const { scheduler, safetyMonitor, wallClocks } = this.#world
    for (const line of safetyMonitor.lines.slice(this.#readCount)) this.#trackEntry(line)
    this.#readCount = safetyMonitor.lines.length

    const { activeLeader } = this.#leaderMonitor
    if (activeLeader === null) return

    const leaderTime = wallClocks.now(activeLeader.leader)
    const canExpireSince = Math.max(activeLeader.since, wallClocks.lastAdjustedAt(activeLeader.leader))
    for (const [number, { until, seenAt }] of this.#reservations) {
      const overdueMs = Math.min(leaderTime - until, scheduler.now - Math.max(canExpireSince, seenAt))
      if (overdueMs <= maxOverdueMs * getLivenessFactor(this.#world)) continue
      safetyMonitor.reportViolation(
        `liveness: order ${number} is still reserved ${Math.round(overdueMs)} ms after its deadline, while ${activeLeader.leader} leads`,
      )
    }
  }

  #trackEntry(line: string): void {
    if (!line.includes('"type":"order"')) return
    const { number, state, until } = JSON.parse(line) as LogEntry & { type: 'order' }
    if (state === 'held') this.#reservations.set(number, { until, seenAt: this.#world.scheduler.now })
    else this.#reservations.delete(number)
  }
}
