import type { EventEmitter } from 'node:events'
import type { ClusterStatus } from '@bazaar/client'
import { BazaarError, type ClassroomState, isPostgresBacked, type ReplicaStatus } from '@bazaar/contract'
import type { ClassroomFile } from '@bazaar/data-directory'
import { type ClassroomParticipant, projectorParticipant } from '../../auth/access-control.ts'
import type { ClusterMonitor } from '../../cluster/monitor.ts'
import type { SupervisedProcessStatus, SupervisorClient } from '../../cluster/supervisor-client.ts'
import { ConnectionCounter } from '../../http/connection-counter.ts'
import type { BackgroundTask } from '../../tasks/background-task.ts'
import { FaultTracker } from './fault-tracker.ts'
import { TurnRotation } from './turn-rotation.ts'

/** How often to poll the replicas after a kill or pause. A longer interval could miss the leader election. */
const pollIntervalMs = 100

/** While all replicas are healthy, only one in this many timer ticks leads to a poll. */
const healthyTicksPerPoll = 4

/** How long a killed replica stays down, so everyone can see that two out of three replicas are enough. */
const restartDelayMs = 2500

/** The minimum time the projector view shows an order, so students can read it. */
const minOrderDisplayMs = 2000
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
  readonly #faultTracker = new FaultTracker()
  readonly #turns = new TurnRotation()
  #snapshot: ClusterSnapshot = { leader: null, isInDatabase: false, replicas: [], orders: 0 }
  #pids = new Map<string, number | null>()
  #healthyTickCount = 0
  #featuredOrder: ClassroomState['last'] = null
  #featuredAtMs = 0
  #recentOrders: ClassroomState['recent'] = []
  #challenge: ClassroomState['challenge'] = null
  /** The last published state, as JSON. Null if the state must be published even if it hasn't changed. */
  #publishedJson: string | null = null

  constructor(deps: ClassroomDemoDeps) {
    this.#deps = deps
  }

  async addCustomer(): Promise<number> {
    const { stateFile } = this.#deps
    const customer = ++stateFile.data.customers
    await stateFile.save()

    return customer
  }

  addSubscriber(participant: ClassroomParticipant | undefined, stream: EventEmitter): void {
    // Forget the last published state, so the next poll publishes it again and the new subscriber gets it.
    this.#publishedJson = null
    this.#subscribers.track(participant, stream)
  }

  /** Records the longest time that a student's phone has waited for a response during the current replica outage. */
  recordLatency(ms: number): void {
    this.#faultTracker.recordLatency(ms)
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
    this.#faultTracker.recordCheckedOrders(orders)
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
    if (participant !== projectorParticipant) {
      if (challenge?.turn !== participant) throw new BazaarError('FORBIDDEN', "it's not your turn to kill a replica")
      challenge.turn = null
    }

    await this.#deps.supervisor.controlProcess(name, 'kill', { keepDown: true })
    if (challenge !== null) challenge.kills++
    this.#faultTracker.recordFault(name, 'killed', participant)
    this.#publishIfChanged()

    // This fails if someone has started the replica in the meantime, which is harmless.
    setTimeout(() => void this.#deps.supervisor.controlProcess(name, 'start').catch(() => {}), restartDelayMs)
  }

  /** Polls the processes while any browser has the event stream open, until `signal` aborts. */
  run(task: BackgroundTask, signal: AbortSignal): Promise<void> {
    return task.repeat({ intervalMs: pollIntervalMs, signal }, () => this.#onTick())
  }

  async #onTick(): Promise<void> {
    if (!this.#faultTracker.hasOngoingFault) {
      const isPollDue = this.#healthyTickCount % healthyTicksPerPoll === 0
      this.#healthyTickCount++
      if (!isPollDue) return
    }
    if (this.#subscribers.total > 0) await this.#poll()
  }

  async #poll(): Promise<void> {
    const startedAtMs = performance.now()
    const { cluster, supervisor } = this.#deps
    const [processes, status] = await Promise.all([supervisor.listProcesses(), cluster.status()])

    // Faults are detected by comparing with the previous snapshot, so this must come before the update.
    this.#detectFaults(processes)
    this.#updateSnapshot(status)
    this.#faultTracker.recordPoll(this.#snapshot, startedAtMs)
    this.#advanceChallenge()
    this.#publishIfChanged()
  }

  /** Notices replicas that were paused or killed since the last poll, including from outside the demo. */
  #detectFaults(processes: readonly SupervisedProcessStatus[]): void {
    for (const { name, pid, state } of processes) {
      const replica = this.#findReplica(name)
      if (replica === undefined) continue

      const previousPid = this.#pids.get(name) ?? null
      const wasPaused = state === 'paused' && replica.isUp
      const wasKilled = previousPid !== null && pid !== previousPid
      if (wasPaused) this.#faultTracker.recordFault(name, 'paused', null)
      else if (wasKilled) this.#faultTracker.recordFault(name, 'killed', null)
    }

    this.#pids = new Map(processes.map(({ name, pid }) => [name, pid]))
  }

  #updateSnapshot({ leader, replicas }: ClusterStatus): void {
    const running = replicas.filter((replica): replica is ReplicaStatus & { lag: number } => replica.role !== 'down')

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

  /** Moves the challenge on to the next student if it's time. Nobody gets a turn until the shop has recovered. */
  #advanceChallenge(): void {
    const challenge = this.#challenge
    if (challenge === null || this.#faultTracker.hasOngoingFault) return

    const students = [...this.#subscribers.counts.keys()].filter(participant => typeof participant === 'number')
    challenge.turn = this.#turns.advance(challenge.turn, students)
  }

  #publishIfChanged(): void {
    const state: ClassroomState = {
      ...this.#snapshot,
      url: this.#deps.getUrl(),
      customers: this.#deps.stateFile.data.customers,
      lost: this.#lostOrders.size,
      last: this.#featuredOrder,
      recent: this.#recentOrders,
      faults: this.#faultTracker.faults,
      challenge: this.#challenge,
    }

    const json = JSON.stringify(state)
    if (json === this.#publishedJson) return

    this.#publishedJson = json
    this.#deps.publish(state)
  }
}
