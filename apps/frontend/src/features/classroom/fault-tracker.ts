import type { ClassroomFault, ClassroomState } from '@bazaar/contract'

/** How many recent faults the projector view lists. */
const maxFaults = 5

/** The latest replica outages of a classroom demo, and what the students' phones have observed during them. */
export class FaultTracker {
  /** The faults, newest first. */
  readonly faults: ClassroomFault[] = []
  /** Students' phones check that their orders still exist. These are the orders checked since the last fault. */
  readonly #checkedOrders = new Set<number>()
  /** Null during an election. */
  #leader: string | null = null
  /** The last known leader, kept during elections. It is used to decide whether a killed replica was the leader. */
  #lastLeader: string | null = null
  /** When a replica was last found killed or paused, as a `performance.now()` time. */
  #lastFaultAtMs = 0

  get hasOngoingFault(): boolean {
    return this.faults.some(fault => !fault.isOver)
  }

  recordFault(name: string, kind: ClassroomFault['how'], causedBy: ClassroomFault['by']): void {
    const ongoing = this.faults.find(fault => fault.name === name && !fault.isOver)
    // Both `killReplica` and the polling report a killed replica. The second report only fills in who killed it.
    if (ongoing !== undefined) {
      ongoing.by ??= causedBy
      return
    }

    const wasLeader = this.#lastLeader === name
    this.faults.unshift({
      id: Date.now(),
      name,
      how: kind,
      by: causedBy,
      wasLeader,
      leader: wasLeader ? null : this.#leader,
      waitMs: null,
      checked: 0,
      isOver: false,
    })
    if (this.faults.length > maxFaults) this.faults.pop()

    this.#lastFaultAtMs = performance.now()
    this.#checkedOrders.clear()
  }

  /** Keeps the longest time that a student's phone has waited for a response during the current outage. */
  recordLatency(ms: number): void {
    const [latestFault] = this.faults
    if (latestFault !== undefined && !latestFault.isOver) latestFault.waitMs = Math.max(latestFault.waitMs ?? 0, ms)
  }

  recordCheckedOrders(orders: readonly { number: number }[]): void {
    for (const { number } of orders) this.#checkedOrders.add(number)

    const [latestFault] = this.faults
    if (latestFault !== undefined) latestFault.checked = this.#checkedOrders.size
  }

  /** Records the result of a poll. The faults are over once all replicas are up and have a leader. */
  recordPoll({ leader, replicas }: Pick<ClassroomState, 'leader' | 'replicas'>, pollStartedAtMs: number): void {
    this.#leader = leader
    this.#lastLeader = leader ?? this.#lastLeader

    // A poll that started before the latest fault may not reflect it yet.
    if (pollStartedAtMs <= this.#lastFaultAtMs) return

    const hasRecovered = leader !== null && replicas.every(replica => replica.isUp)
    for (const fault of this.faults) {
      if (fault.isOver) continue
      fault.leader = leader
      fault.isOver = hasRecovered
    }
  }
}
