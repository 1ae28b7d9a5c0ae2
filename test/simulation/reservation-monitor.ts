import type { LogEntry } from '@bazaar/contract'
import type { LeaderMonitor } from './leader-monitor.ts'
import type { World } from './world.ts'

/** How often it looks, in ms. */
const lookMs = 10

/** A hold may outlive its time by so long, by the leader's clock, while there is a leader that can end it. */
const overdueMsMax = 1000

/** An order that is held, until when by the clock on its leader's wall, and when it was seen to be. */
interface Hold {
  readonly until: number
  readonly seenAt: number
}

/** Sees to it that holds end: units that are kept for somebody who will not pay are lost to the shop. */
export class ReservationMonitor {
  readonly #world: World
  readonly #leaders: LeaderMonitor
  readonly #holds = new Map<number, Hold>()
  /** Entries of the committed log that it has read. */
  #read = 0

  constructor(world: World, leaders: LeaderMonitor) {
    this.#world = world
    this.#leaders = leaders
  }

  /** Looks again and again, as long as the run lasts. */
  start(): void {
    this.#look()
    this.#world.scheduler.after(lookMs, () => this.start())
  }

  /** Whether a hold ends within a second by the leader's clock, or should have ended. */
  get isExpiryPending(): boolean {
    const { activeLeader } = this.#leaders
    if (activeLeader === null) return true
    const soon = this.#world.wallClocks.now(activeLeader.leader) + overdueMsMax
    return [...this.#holds.values()].some(({ until }) => until <= soon)
  }

  #look(): void {
    const { scheduler, safetyMonitor, wallClocks } = this.#world
    for (; this.#read < safetyMonitor.lines.length; this.#read++) this.#note(safetyMonitor.lines[this.#read] as string)
    const { activeLeader } = this.#leaders
    if (activeLeader === null) return

    const clock = wallClocks.now(activeLeader.leader)
    const ableSince = Math.max(activeLeader.since, wallClocks.lastAdjustedAt(activeLeader.leader))
    for (const [number, { until, seenAt }] of this.#holds) {
      const overdueMs = Math.min(clock - until, scheduler.now - Math.max(ableSince, seenAt))
      if (overdueMs <= overdueMsMax) continue
      safetyMonitor.reportViolation(
        `liveness: order ${number} is held ${Math.round(overdueMs)} ms after its time, and ${activeLeader.leader} leads`,
      )
    }
  }

  #note(line: string): void {
    if (!line.includes('"type":"order"')) return
    const { number, state, until } = JSON.parse(line) as LogEntry & { type: 'order' }
    if (state === 'held') this.#holds.set(number, { until, seenAt: this.#world.scheduler.now })
    else this.#holds.delete(number)
  }
}
