import type { EventEmitter } from 'node:events'
import { type ClusterStatus, findHighestTermLeader } from '@bazaar/client'
import { BazaarError, type ClassroomFault, type ClassroomState, type OrderStatus } from '@bazaar/contract'
import type { ClassroomFile } from '@bazaar/data-directory'
import type { ClassroomParticipant } from '../auth/access-control.ts'
import { type ClusterMonitor, isPostgresBacked } from '../cluster/monitor.ts'
import type { SupervisedProcessStatus, SupervisorClient } from '../cluster/supervisor-client.ts'
import { ConnectionCounter } from '../http/connection-counter.ts'

/** How often to poll the replicas after a kill or pause. A longer interval could miss the leader election. */
const pollIntervalMs = 100

/** While all replicas are healthy, they're only polled on every this many ticks. */
const healthyTicksPerPoll = 4

/** How long a killed replica stays down, so everyone can see that two out of three replicas are enough. */
const restartDelayMs = 2500

/** In the challenge, students take turns killing a replica. This is how long a turn lasts. */
const turnDurationMs = 20_000

/** The minimum time the projector view shows an order, so students can read it. */
const minOrderDisplayMs = 2000
const maxFaults = 5
const maxRecentOrders = 5

export interface ClassroomDemoDeps {
  stateFile: ClassroomFile
  cluster: Pick<ClusterMonitor, 'status'>
  supervisor: Pick<SupervisorClient, 'controlProcess' | 'listProcesses'>
  getUrl: () => string
  publish: (state: ClassroomState) => void
}

type ClusterSnapshot = Pick<ClassroomState, 'leader' | 'isInDatabase' | 'replicas' | 'orders'>

/** Tracks the state of a classroom demo (orders, replicas, and faults) and publishes it whenever it changes. */
export class ClassroomDemo {
  readonly #deps: ClassroomDemoDeps
  readonly #subscribers = new ConnectionCounter<ClassroomParticipant | undefined>()
  readonly #lostOrders = new Set<number>()
  /** Students' phones check that their orders still exist. These are the orders checked since the last fault. */
  readonly #checkedOrders = new Set<number>()
  #snapshot: ClusterSnapshot = { leader: null, isInDatabase: false, replicas: [], orders: 0 }
  /** The last known leader, kept during elections. It is used to decide whether a killed replica was the leader. */
  #lastLeader: string | null = null
  #pids = new Map<string, number | null>()
  #faults: ClassroomFault[] = []
  /** When a replica was last found killed or paused, as a `performance.now()` time. */
  #lastFaultAtMs = 0
  #featuredOrder: ClassroomState['last'] = null
  #featuredAtMs = 0
  #recentOrders: ClassroomState['recent'] = []
  #challenge: ClassroomState['challenge'] = null
  #lastTurn = 0
  #turnStartedAtMs = 0
  /** The last published state, as JSON. */
  #publishedJson = ''

  constructor(deps: ClassroomDemoDeps) {
    this.#deps = deps
  }

  addCustomer(): number {
    this.#deps.stateFile.update(state => {
      state.customers++
    })
    return this.#deps.stateFile.data.customers
  }

  addSubscriber(participant: ClassroomParticipant | undefined, stream: EventEmitter): void {
    // Forget the last published state, so the next poll publishes it again and the new subscriber gets it.
    this.#publishedJson = ''
    this.#subscribers.track(participant, stream)
  }

  /** Records the longest time that a student's phone has waited for a response during the current replica outage. */
  recordLatency(ms: number): void {
    const [fault] = this.#faults
    if (fault !== undefined && !fault.isOver) fault.waitMs = Math.max(fault.waitMs ?? 0, ms)
  }

  recordOrder(customer: number, name: string, number: number): void {
    // Avoid listing an order twice: a phone may retry the same order while there's no leader.
    const others = this.#recentOrders.filter(order => order.number !== number)
    this.#recentOrders = [...others, { name, number }].slice(-maxRecentOrders)
    if (performance.now() - this.#featuredAtMs < minOrderDisplayMs) return

    this.#featuredAtMs = performance.now()
    this.#featuredOrder = { customer, name, number }
  }

  /** Records a phone's check that its `orders` still exist. `lostNumbers` are those the shop couldn't find. */
  recordOrderCheck(orders: readonly { number: number }[], lostNumbers: readonly number[]): void {
    for (const { number } of orders) this.#checkedOrders.add(number)
    const [fault] = this.#faults
    if (fault !== undefined) fault.checked = this.#checkedOrders.size
    for (const number of lostNumbers) this.#lostOrders.add(number)
  }

  set isChallengeEnabled(isEnabled: boolean) {
    this.#challenge = isEnabled ? { kills: 0, turn: null } : null
    this.#publishIfChanged()
  }

  /** Kills a replica and restarts it after `restartDelayMs`. A student can only do this on their turn. */
  async killReplica(name: string, participant: ClassroomParticipant): Promise<void> {
    if (!/^order-\d$/.test(name)) throw new BazaarError('INVALID', `name must be a replica's name, got ${name}`)

    const challenge = this.#challenge
    if (participant !== 'wall') {
      if (challenge?.turn !== participant) throw new BazaarError('FORBIDDEN', "it's not your turn to kill a replica")
      challenge.turn = null
    }

    await this.#deps.supervisor.controlProcess(name, 'kill', { keepDown: true })
    if (challenge !== null) challenge.kills++
    this.#recordFault(name, 'killed', participant)
    this.#publishIfChanged()

    // This fails if someone has started the replica in the meantime, which is harmless.
    setTimeout(() => void this.#deps.supervisor.controlProcess(name, 'start').catch(() => {}), restartDelayMs)
  }

  /** Polls the processes while any browser has the event stream open. Returns a function that stops the polling. */
  startPolling(): () => void {
    let isPolling = false
    let healthyTicks = 0

    const timer = setInterval(async () => {
      const isHealthy = this.#faults.every(({ isOver }) => isOver)
      if (isHealthy) {
        const shouldSkip = healthyTicks % healthyTicksPerPoll !== 0
        healthyTicks++
        if (shouldSkip) return
      }
      if (isPolling || this.#subscribers.total === 0) return

      isPolling = true
      // Ignore errors, because the supervisor doesn't respond while it's stopping.
      await this.#poll().catch(() => {})
      isPolling = false
    }, pollIntervalMs)

    return () => clearInterval(timer)
  }

  async #poll(): Promise<void> {
    const startedAtMs = performance.now()
    const { cluster, supervisor } = this.#deps
    const [processes, { replicas }] = await Promise.all([supervisor.listProcesses(), cluster.status()])

    this.#detectFaults(processes)
    this.#updateSnapshot(replicas)
    // A poll that started before the latest fault may not reflect it yet.
    if (startedAtMs > this.#lastFaultAtMs) this.#updateOngoingFaults()
    this.#passTurn()
    this.#publishIfChanged()
  }

  /** Notices replicas that were paused or killed since the last poll, including from outside the demo. */
  #detectFaults(processes: readonly SupervisedProcessStatus[]): void {
    for (const { name, pid, state } of processes) {
      const replica = this.#findReplica(name)
      if (replica === undefined) continue

      const previousPid = this.#pids.get(name) ?? null
      if (state === 'paused' && replica.isUp) this.#recordFault(name, 'paused', null)
      else if (previousPid !== null && pid !== previousPid) this.#recordFault(name, 'killed', null)
    }

    this.#pids = new Map(processes.map(({ name, pid }) => [name, pid]))
  }

  #updateSnapshot(replicas: ClusterStatus['replicas']): void {
    const running = replicas.filter((replica): replica is OrderStatus & { lag: number } => replica.role !== 'down')
    const leader = findHighestTermLeader(running)?.name ?? null

    this.#lastLeader = leader ?? this.#lastLeader
    this.#snapshot = {
      leader,
      isInDatabase: this.#snapshot.isInDatabase || isPostgresBacked(running),
      orders: Math.max(this.#snapshot.orders, ...running.map(({ orders }) => orders)),
      replicas: replicas.map(({ name, ...status }) => {
        if (status.role === 'down') return { name, isUp: false, orders: this.#findReplica(name)?.orders ?? 0 }
        return { name, isUp: true, orders: status.orders }
      }),
    }
  }

  #findReplica(name: string): ClassroomState['replicas'][number] | undefined {
    return this.#snapshot.replicas.find(replica => replica.name === name)
  }

  /** Marks faults as over once all replicas are up and have a leader. */
  #updateOngoingFaults(): void {
    const { leader, replicas } = this.#snapshot
    for (const fault of this.#faults) {
      if (fault.isOver) continue
      fault.leader = leader
      fault.isOver = leader !== null && replicas.every(({ isUp }) => isUp)
    }
  }

  #recordFault(name: string, how: ClassroomFault['how'], by: ClassroomFault['by']): void {
    const ongoing = this.#faults.find(fault => fault.name === name && !fault.isOver)
    // Both `killReplica` and the polling report a killed replica. The second report only fills in who killed it.
    if (ongoing !== undefined) {
      ongoing.by ??= by
      return
    }

    const wasLeader = this.#lastLeader === name
    const leader = wasLeader ? null : this.#snapshot.leader
    const id = Date.now()
    this.#faults.unshift({ id, name, how, by, wasLeader, leader, waitMs: null, checked: 0, isOver: false })
    this.#faults.length = Math.min(this.#faults.length, maxFaults)

    this.#lastFaultAtMs = performance.now()
    this.#checkedOrders.clear()
  }

  /** Gives the turn to the next connected student when the current one has used it, left, or run out of time. */
  #passTurn(): void {
    const challenge = this.#challenge
    if (challenge === null || this.#faults.some(({ isOver }) => !isOver)) return

    const isConnected = challenge.turn !== null && this.#subscribers.get(challenge.turn) > 0
    if (isConnected && performance.now() - this.#turnStartedAtMs < turnDurationMs) return

    const customers = [...this.#subscribers.counts.keys()]
      .filter(participant => typeof participant === 'number')
      .sort((a, b) => a - b)
    challenge.turn = customers.find(customer => customer > this.#lastTurn) ?? customers[0] ?? null
    this.#lastTurn = challenge.turn ?? 0
    this.#turnStartedAtMs = performance.now()
  }

  #publishIfChanged(): void {
    const state: ClassroomState = {
      ...this.#snapshot,
      url: this.#deps.getUrl(),
      customers: this.#deps.stateFile.data.customers,
      lost: this.#lostOrders.size,
      last: this.#featuredOrder,
      recent: this.#recentOrders,
      faults: this.#faults,
      challenge: this.#challenge,
    }

    const json = JSON.stringify(state)
    if (json === this.#publishedJson) return

    this.#publishedJson = json
    this.#deps.publish(state)
  }
}
