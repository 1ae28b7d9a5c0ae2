import type { LeaderTracker, ReplicaClients } from '@bazaar/client'
import { BazaarError, type Clock, type OrderQuery, type OrderQueryResult } from '@bazaar/contract'
import { getFailFastError, retryUntilDeadline } from '../cluster/retry.ts'
import { defaultOrderLimits, type OrderLimits } from './command-sender.ts'

/** The most pending order queries. More are refused with OVERLOADED. */
export const maxPendingOrderQueries = 4096

/** The timeout for a page of the order list, for which the leader reads up to a thousand orders from disk. */
const pageTimeoutMs = 2000

export interface OrderQueriesDeps {
  replicas: ReplicaClients<'query'>
  leader: LeaderTracker
  clock: Clock
  limits?: Partial<OrderLimits> | undefined
}

/** Sends order queries to the leader, because only the leader knows every committed change. */
export class OrderQueries {
  readonly #parts: OrderQueriesDeps
  readonly #limits: OrderLimits
  #pending = 0

  constructor(parts: OrderQueriesDeps) {
    this.#parts = parts
    this.#limits = { ...defaultOrderLimits, ...parts.limits }
  }

  /** @throws BazaarError OVERLOADED if too many queries wait; NO_QUORUM on timeout; STANDBY if this machine is a standby */
  async execute<Question extends OrderQuery>(question: Question): Promise<OrderQueryResult<Question>> {
    if (this.#pending >= maxPendingOrderQueries) {
      throw new BazaarError('OVERLOADED', `${this.#pending} order queries are waiting already`)
    }

    this.#pending++
    try {
      return await this.#untilDeadline(question)
    } finally {
      this.#pending--
    }
  }

  async #untilDeadline<Question extends OrderQuery>(question: Question): Promise<OrderQueryResult<Question>> {
    const { replicas, leader, clock } = this.#parts
    const { orderDeadlineMs, attemptTimeoutMs } = this.#limits
    const timeoutMs = 'limit' in question ? pageTimeoutMs : attemptTimeoutMs
    const deadline = clock.now() + orderDeadlineMs
    const answer = await retryUntilDeadline({ clock, deadline, immediateAttempts: 2 }, async () => {
      const name = await leader.find(deadline)
      const refusal = name === null ? getFailFastError(leader) : null
      if (refusal !== null) throw refusal

      const replica = name === null ? undefined : replicas.get(name)
      if (name === null || replica === undefined) return undefined
      return replica.query(question, { timeoutMs }).catch(error => {
        leader.reportFailure(name, error)
        throw error
      })
    })
    if (answer !== undefined) return answer

    const why = leader.databaseError === null ? '' : `: ${leader.databaseError}`
    throw new BazaarError('NO_QUORUM', `no order replica could answer within ${orderDeadlineMs / 1000} s${why}`)
  }
}
