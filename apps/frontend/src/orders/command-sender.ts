import type { LeaderTracker, ReplicaClients } from '@bazaar/client'
import {
  BazaarError,
  backoffDelayMs,
  type Clock,
  type Command,
  type CommandResult,
  type CommandSuccess,
  sleep,
} from '@bazaar/contract'
import { getFailFastError, isTransientUpstreamError, upstreamBackoff } from '../cluster/retry.ts'
import { BatchWindow, earlySendThreshold } from './batch-window.ts'

/** The most line items of orders in one request to the leader. That many take about 1 MiB in the log. */
const linesPerRequestMax = 2048

/** The most commands in one request to the leader. Larger requests would make clients wait longer. */
export const maxCommandBatchSize = 256

/** How much each command in a request adds to the request's timeout. */
const commandMs = 1

/** How long a command is retried after an UPGRADING error. A new shop gives this error briefly while its replicas start. */
const upgradeWaitMs = 1000

/** Backpressure: with this many orders pending, the front-end stops reading new orders. */
const ordersInHandMax = 2048

export interface OrderLimits {
  /** How long an order is retried before it fails with NO_QUORUM. The order may have been placed all the same. */
  orderDeadlineMs: number
  /** The timeout for one request to the leader. It detects a paused leader, whose connections stay open. */
  attemptTimeoutMs: number
  /** How many requests to the leader may run at once. Further orders wait and are sent together in the next request. */
  maxRequestsInFlight: number
  /** How many orders may be under way or waiting. More are refused with OVERLOADED. */
  maxPendingOrders: number
}

export const defaultOrderLimits: OrderLimits = {
  orderDeadlineMs: 10_000,
  attemptTimeoutMs: 250,
  maxRequestsInFlight: 1,
  maxPendingOrders: 10_240,
}

interface Waiting {
  command: Command
  deadline: number
  /** Whether the command was sent before, in which case the leader may have executed it already. */
  sent: boolean
  resolve: (accepted: CommandSuccess) => void
  reject: (error: unknown) => void
}

export interface CommandSenderDeps {
  replicas: ReplicaClients<'execute'>
  leader: LeaderTracker
  clock: Clock
  /** Called with each command's result before the client gets it. `accepted` is null if the command was refused. */
  onResult: (command: Command, accepted: CommandSuccess | null, refusal?: unknown) => void
  limits?: Partial<OrderLimits> | undefined
}

/**
 * Sends commands to the leader in batches: commands that arrive during one request go into the next. A failed request is retried
 * with the same idempotency keys until its deadline, without holding up new commands.
 */
export class CommandSender {
  readonly #parts: CommandSenderDeps
  readonly #limits: OrderLimits
  readonly #waiting: Waiting[] = []
  readonly #gathering: BatchWindow
  pendingCount = 0
  #requestsInFlight = 0

  constructor(parts: CommandSenderDeps) {
    this.#parts = parts
    this.#limits = { ...defaultOrderLimits, ...parts.limits }
    this.#gathering = new BatchWindow(parts.clock, () => this.#sendWaiting())
  }

  hasCapacity = (): boolean => this.pendingCount < ordersInHandMax

  /**
   * Makes the leader carry out the command exactly once, even if the command has to be sent several times.
   * Throws the leader's error if it rejects the command, OVERLOADED if the queue is full, NO_QUORUM on timeout, and STANDBY if
   * this machine is only a backup for another one.
   */
  submit(command: Command): Promise<CommandSuccess> {
    return new Promise((resolve, reject) => {
      if (this.pendingCount >= this.#limits.maxPendingOrders) {
        return reject(new BazaarError('OVERLOADED', `${this.pendingCount} orders are waiting already`))
      }

      this.pendingCount++
      const deadline = this.#parts.clock.now() + this.#limits.orderDeadlineMs
      this.#waiting.push({ command, deadline, sent: false, resolve, reject })
      this.#sendWaiting()
    })
  }

  #sendWaiting(): void {
    if (this.#gathering.shouldWait(this.#waiting.length)) return
    while (this.#requestsInFlight < this.#limits.maxRequestsInFlight && this.#waiting.length > 0) {
      this.#requestsInFlight++
      void this.#deliver(this.#waiting.splice(0, countTogether(this.#waiting)))
    }
  }

  async #deliver(commands: Waiting[]): Promise<void> {
    let isUnderWay = true

    const sendNext = (): void => {
      if (isUnderWay) this.#requestsInFlight--
      isUnderWay = false
      this.#sendWaiting()
    }

    // The callback runs when the leader responds, before the clients get their results.
    // If the queue is long, it sends the next batch right then, so that the leader is not idle.
    let unanswered = await this.#attempt(commands, () => {
      if (this.#waiting.length > earlySendThreshold) sendNext()
    })
    if (isUnderWay && unanswered.length === 0) this.#gathering.open(commands.length, this.#waiting.length)
    sendNext()

    for (let failures = 1; unanswered.length > 0; failures++) {
      if (failures > 1) await sleep(this.#parts.clock, backoffDelayMs(failures - 1, upstreamBackoff))
      unanswered = await this.#attempt(unanswered)
    }
  }

  /** Sends one request and returns the commands to retry. `onResults` is called before the clients get their answers. */
  async #attempt(batch: Waiting[], onResults = () => {}): Promise<Waiting[]> {
    const { replicas, leader, clock } = this.#parts
    const name = await leader.find(batch[0]?.deadline ?? 0)
    const refusal = name === null ? getFailFastError(leader) : null
    if (refusal !== null) {
      for (const waiting of batch) this.#refuse(waiting, refusal)
      return []
    }

    const live = batch.filter(waiting => waiting.deadline > clock.now() || this.#expire(waiting))
    const replica = name === null ? undefined : replicas.get(name)
    if (name === null || replica === undefined || live.length === 0) return live

    const again = live.some(waiting => waiting.sent)
    for (const waiting of live) waiting.sent = true
    try {
      const commands = live.map(waiting => waiting.command)
      const timeoutMs = this.#limits.attemptTimeoutMs + commands.length * commandMs
      const results = await replica.execute(commands, { timeoutMs })
      onResults()

      return live.filter((waiting, at) => !this.#answered(waiting, results[at], name))
    } catch (error) {
      leader.reportFailure(name, error)
      // Keep retrying if a retry gets OVERLOADED: that error means "nothing was ordered", but the first attempt may have worked.
      const isOverload = error instanceof BazaarError && error.reason === 'OVERLOADED'
      if (isTransientUpstreamError(error) || (again && isOverload)) return live

      for (const waiting of live) this.#refuse(waiting, error)
      return []
    }
  }

  /** Gives the result to the client. Returns false if the command has to be sent again. */
  #answered(waiting: Waiting, result: CommandResult | undefined, replica: string): boolean {
    if (result === undefined) return false
    if (result.error === undefined) {
      this.pendingCount--
      this.#parts.onResult(waiting.command, result)
      waiting.resolve(result)
      return true
    }

    const error = BazaarError.from(result) ?? new BazaarError('INTERNAL', result.error.message)
    if (isTransientUpstreamError(error)) {
      this.#parts.leader.reportFailure(replica, error)
      return false
    }

    const waited = this.#limits.orderDeadlineMs - (waiting.deadline - this.#parts.clock.now())
    if (error.reason === 'UPGRADING' && waited < upgradeWaitMs) return false

    this.#refuse(waiting, error)
    return true
  }

  #refuse(waiting: Waiting, error: unknown): void {
    this.pendingCount--
    this.#parts.onResult(waiting.command, null, error)
    waiting.reject(error)
  }

  #expire(waiting: Waiting): false {
    const seconds = this.#limits.orderDeadlineMs / 1000
    const why = this.#parts.leader.databaseError ?? `no majority of order replicas answered within ${seconds} s`
    const message = `${why}: repeat it with the same Idempotency-Key`
    this.#refuse(waiting, new BazaarError('NO_QUORUM', message))

    return false
  }
}

function countTogether(waiting: readonly Waiting[]): number {
  let lines = 0
  const end = waiting.findIndex(({ command }, place) => {
    lines += linesIn(command)
    // A `clock` command corrects the shop's time. It ends the batch, so that the commands after it get the corrected time.
    if (waiting[place - 1]?.command.type === 'clock') return true
    return place === maxCommandBatchSize || (place > 0 && lines > linesPerRequestMax)
  })

  return end === -1 ? waiting.length : end
}

function linesIn(command: Command): number {
  if (command.type === 'order') return command.lines.length
  return command.type === 'change' ? (command.change.lines?.length ?? 0) : 1
}
