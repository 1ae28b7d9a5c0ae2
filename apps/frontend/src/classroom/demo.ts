import type { EventEmitter } from 'node:events'
import { findHighestTermLeader } from '@bazaar/client'
import { BazaarError, type ClassroomFault, type ClassroomState, type OrderStatus } from '@bazaar/contract'
import type { ClassroomFile } from '@bazaar/data-directory'
import type { ClassroomParticipant } from '../auth/access-control.ts'
import { type ClusterMonitor, isPostgresBacked } from '../cluster/monitor.ts'
import type { SupervisorClient } from '../cluster/supervisor-client.ts'
import { ConnectionCounter } from '../http/connection-counter.ts'

/** How often to poll the replicas after a kill or pause. A longer interval could miss the leader election. */
const lookMs = 100
const quietSlowdown = 4

/** How long a killed replica stays down, so that everybody sees that two of three replicas are enough. */
const downMs = 2500

/** In the classroom game, students take turns at killing a replica. This is how long one turn lasts. */
const turnMs = 20_000

/** The shortest time for which the teacher's screen shows the latest order, so that students can read it. */
const tellMs = 2000
const faultsKept = 5
const recentKept = 5

export interface ClassroomDemoDeps {
  stateFile: ClassroomFile
  cluster: Pick<ClusterMonitor, 'status'>
  supervisor: Pick<SupervisorClient, 'controlProcess' | 'listProcesses'>
  getUrl: () => string
  publish: (state: ClassroomState) => void
}

type Known = Pick<ClassroomState, 'leader' | 'isInDatabase' | 'replicas' | 'orders'>

export class ClassroomDemo {
  readonly #parts: ClassroomDemoDeps
  readonly #readers = new ConnectionCounter<ClassroomParticipant | undefined>()
  readonly #lost = new Set<number>()
  /** Students' phones check that their orders still exist. These are the order numbers checked since the last outage. */
  readonly #asked = new Set<number>()
  #known: Known = { leader: null, isInDatabase: false, replicas: [], orders: 0 }
  /** The last known leader, kept during elections. It is used to decide whether a killed replica was the leader. */
  #lastLeader: string | null = null
  #pids = new Map<string, number | null>()
  #faults: ClassroomFault[] = []
  /** When a replica was last found killed or paused, as a `performance.now()` time. */
  #faultAtMs = 0
  #last: ClassroomState['last'] = null
  #lastAtMs = 0
  #recent: ClassroomState['recent'] = []
  #challenge: ClassroomState['challenge'] = null
  #lastTurn = 0
  #turnAtMs = 0
  #told = ''

  constructor(parts: ClassroomDemoDeps) {
    this.#parts = parts
  }

  addCustomer(): number {
    this.#parts.stateFile.update(notes => {
      notes.customers++
    })
    return this.#parts.stateFile.data.customers
  }

  addSubscriber(visitor: ClassroomParticipant | undefined, stream: EventEmitter): void {
    // Forgets the last state sent, so that the next poll sends the state again and the new subscriber gets it.
    this.#told = ''
    this.#readers.track(visitor, stream)
  }

  /** Records the longest time that a student's phone has waited for a response during the current replica outage. */
  recordLatency(ms: number): void {
    const [fault] = this.#faults
    if (fault !== undefined && !fault.isOver) fault.waitMs = Math.max(fault.waitMs ?? 0, ms)
  }

  recordOrder(customer: number, name: string, number: number): void {
    // Avoids listing an order twice, because a phone may retry the same order while there is no leader.
    const others = this.#recent.filter(order => order.number !== number)
    this.#recent = [...others, { name, number }].slice(-recentKept)
    if (performance.now() - this.#lastAtMs < tellMs) return

    this.#lastAtMs = performance.now()
    this.#last = { customer, name, number }
  }

  /** Records a phone's check that its `orders` still exist. `gone` has the order numbers that the shop could not find. */
  recordOrderCheck(orders: readonly { number: number }[], gone: readonly number[]): void {
    for (const { number } of orders) this.#asked.add(number)
    const [fault] = this.#faults
    if (fault !== undefined) fault.checked = this.#asked.size
    for (const number of gone) this.#lost.add(number)
  }

  set isChallengeEnabled(isOn: boolean) {
    this.#challenge = isOn ? { kills: 0, turn: null } : null
    this.#tell()
  }

  /** Kills a replica and restarts it after `downMs`. A student may do this only when it is his turn. */
  async killReplica(name: string, visitor: ClassroomParticipant): Promise<void> {
    if (!/^order-\d$/.test(name)) throw new BazaarError('INVALID', `name must be that of a replica, got ${name}`)

    const challenge = this.#challenge
    if (visitor !== 'wall') {
      if (challenge?.turn !== visitor) throw new BazaarError('FORBIDDEN', 'it is not your turn to kill')
      challenge.turn = null
    }

    await this.#parts.supervisor.controlProcess(name, 'kill', { keepDown: true })
    if (challenge !== null) challenge.kills++
    this.#noticed(name, 'killed', visitor)
    this.#tell()

    // This fails if somebody has started the replica in the meantime, which does no harm.
    setTimeout(() => void this.#parts.supervisor.controlProcess(name, 'start').catch(() => {}), downMs)
  }

  /** Polls the state of the processes while any browser has the event stream open. Returns a function that stops the polling. */
  startPolling(): () => void {
    let isLooking = false
    let looks = 0
    const timer = setInterval(async () => {
      const isQuiet = this.#faults.every(({ isOver }) => isOver) && looks++ % quietSlowdown > 0
      if (isLooking || isQuiet || this.#readers.total === 0) return

      isLooking = true
      // Errors are ignored here, because the supervisor does not answer while it is stopping.
      await this.#look().catch(() => {})
      isLooking = false
    }, lookMs)

    return () => clearInterval(timer)
  }

  async #look(): Promise<void> {
    const beganMs = performance.now()
    const { cluster, supervisor } = this.#parts
    const [processes, { replicas }] = await Promise.all([supervisor.listProcesses(), cluster.status()])
    const known = new Map(this.#known.replicas.map(replica => [replica.name, replica]))
    const up = replicas.filter((replica): replica is OrderStatus & { lag: number } => replica.role !== 'down')

    for (const { name, pid, state } of processes.filter(({ name }) => known.has(name))) {
      const before = this.#pids.get(name)
      if (state === 'paused' && known.get(name)?.isUp) this.#noticed(name, 'paused', null)
      else if (pid !== before && before != null) this.#noticed(name, 'killed', null)
    }

    this.#pids = new Map(processes.map(({ name, pid }) => [name, pid]))
    const leader = findHighestTermLeader(up)?.name ?? null
    this.#lastLeader = leader ?? this.#lastLeader
    this.#known = {
      leader,
      isInDatabase: this.#known.isInDatabase || isPostgresBacked(up),
      orders: Math.max(this.#known.orders, ...up.map(({ orders }) => orders)),
      replicas: replicas.map(({ name, ...status }) => {
        if (status.role === 'down') return { name, isUp: false, orders: known.get(name)?.orders ?? 0 }
        return { name, isUp: true, orders: status.orders }
      }),
    }

    // Marks outages as over once all replicas are up and have a leader. A poll that began before the latest outage is ignored.
    for (const fault of beganMs > this.#faultAtMs ? this.#faults : []) {
      if (fault.isOver) continue
      fault.leader = leader
      fault.isOver = leader !== null && this.#known.replicas.every(({ isUp }) => isUp)
    }

    this.#passTurn()
    this.#tell()
  }

  #noticed(name: string, how: ClassroomFault['how'], by: ClassroomFault['by']): void {
    const known = this.#faults.find(fault => fault.name === name && !fault.isOver)
    // Both the `kill` method and the polling report a killed replica. The second report only fills in who killed it.
    if (known !== undefined) {
      known.by ??= by
      return
    }

    const wasLeader = this.#lastLeader === name
    const leader = wasLeader ? null : this.#known.leader
    const id = Date.now()
    this.#faults.unshift({ id, name, how, by, wasLeader, leader, waitMs: null, checked: 0, isOver: false })
    this.#faults.length = Math.min(this.#faults.length, faultsKept)
    this.#faultAtMs = performance.now()
    this.#asked.clear()
  }

  #passTurn(): void {
    const challenge = this.#challenge
    if (challenge === null || this.#faults.some(({ isOver }) => !isOver)) return

    const isHere = challenge.turn !== null && this.#readers.get(challenge.turn) > 0
    if (isHere && performance.now() - this.#turnAtMs < turnMs) return

    const waiting = [...this.#readers.counts.keys()]
      .filter(visitor => typeof visitor === 'number')
      .sort((one, other) => one - other)
    challenge.turn = waiting.find(customer => customer > this.#lastTurn) ?? waiting[0] ?? null
    this.#lastTurn = challenge.turn ?? 0
    this.#turnAtMs = performance.now()
  }

  #tell(): void {
    const state: ClassroomState = {
      ...this.#known,
      url: this.#parts.getUrl(),
      customers: this.#parts.stateFile.data.customers,
      lost: this.#lost.size,
      last: this.#last,
      recent: this.#recent,
      faults: this.#faults,
      challenge: this.#challenge,
    }

    const text = JSON.stringify(state)
    if (text === this.#told) return

    this.#told = text
    this.#parts.publish(state)
  }
}
