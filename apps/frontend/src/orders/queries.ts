import type { KnownLeader, Replicas } from '@bazaar/client'
import { BazaarError, type Clock, type OrderAnswer, type OrderQuestion } from '@bazaar/contract'
import { askUntil, reasonNotToWait } from '../retry.ts'
import { type OrderLimits, orderLimits } from './command-sender.ts'

/** The most pending order queries. More are refused with OVERLOADED. */
export const queriesMax = 4096

/** The timeout for a page of the order list, for which the leader reads up to a thousand orders from disk. */
const pageTimeoutMs = 2000

export interface OrderQueriesParts {
  replicas: Replicas<'ask'>
  leader: KnownLeader
  clock: Clock
  limits?: Partial<OrderLimits> | undefined
}

/** Sends order queries to the leader, because only the leader knows every committed change. */
export class OrderQueries {
  readonly #parts: OrderQueriesParts
  readonly #limits: OrderLimits
  #pending = 0

  constructor(parts: OrderQueriesParts) {
    this.#parts = parts
    this.#limits = { ...orderLimits, ...parts.limits }
  }

  /** @throws BazaarError OVERLOADED if too many queries wait; NO_QUORUM on timeout; STANDBY if this machine is a standby */
  async ask<Question extends OrderQuestion>(question: Question): Promise<OrderAnswer<Question>> {
    if (this.#pending >= queriesMax) {
      throw new BazaarError('OVERLOADED', `${this.#pending} order queries are waiting already`)
    }

    this.#pending++
    try {
      return await this.#untilDeadline(question)
    } finally {
      this.#pending--
    }
  }

  async #untilDeadline<Question extends OrderQuestion>(question: Question): Promise<OrderAnswer<Question>> {
    const { replicas, leader, clock } = this.#parts
    const { orderDeadlineMs, attemptTimeoutMs } = this.#limits
    const timeoutMs = 'limit' in question ? pageTimeoutMs : attemptTimeoutMs
    const deadline = clock.now() + orderDeadlineMs
    const answer = await askUntil({ clock, deadline, quickAttempts: 2 }, async () => {
      const name = await leader.find(deadline)
      const refusal = name === null ? reasonNotToWait(leader) : null
      if (refusal !== null) throw refusal

      const replica = name === null ? undefined : replicas.get(name)
      if (name === null || replica === undefined) return undefined
      return replica.ask(question, { timeoutMs }).catch(error => {
        leader.failed(name, error)
        throw error
      })
    })
    if (answer !== undefined) return answer

    const why = leader.trouble === null ? '' : `: ${leader.trouble}`
    throw new BazaarError('NO_QUORUM', `no order replica could answer within ${orderDeadlineMs / 1000} s${why}`)
  }
}
