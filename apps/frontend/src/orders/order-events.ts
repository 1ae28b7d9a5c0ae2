import type { KnownLeader, OrderClient, OrderEvent, Replicas } from '@bazaar/client'
import {
  type Clock,
  decode,
  expectFailure,
  type LogEntry,
  linesOf,
  loggedOrderOf,
  type Positions,
  pauseAfter,
  sleep,
} from '@bazaar/contract'
import { isTransient, retryPauses } from '../retry.ts'
import { orderDetails } from './details.ts'

/** How long a replica's log stream may be silent before the reader switches replicas. Heartbeats come much more often. */
const silenceMs = 1000

type Source = Pick<OrderClient, 'log' | 'ask'>

export interface OrderEventsParts {
  replicas: Replicas<keyof Source>
  leader: Pick<KnownLeader, 'name'>
  clock: Clock
  currency: string
  positions: Positions
}

/** The order events from one chunk of the log. `last` is the log index at which the chunk ends. */
interface Part {
  changes: { entry: LogEntry; event: OrderEvent }[]
  last: number
}

/** Reads all order changes from the log, each once and in sequence, starting at any index. */
export class OrderEvents {
  readonly #parts: OrderEventsParts

  constructor(parts: OrderEventsParts) {
    this.#parts = parts
  }

  /** Yields the order changes after this log index, in chunks, until the signal aborts. An idle log yields empty chunks. */
  async *after(index: number, signal: AbortSignal): AsyncGenerator<Part> {
    let last = index
    for (let failures = 0; !signal.aborted; failures++) {
      if (failures > 0) await sleep(this.#parts.clock, pauseAfter(failures, retryPauses), signal)
      try {
        const replica = this.#replica(failures)
        for await (const lines of await replica.log(last, { idleMs: silenceMs, signal })) {
          const entries = linesOf(lines).flatMap(line => (line === '' ? [] : decode(line)))
          const changes = await this.#changesIn(entries, replica)
          last = entries.at(-1)?.index ?? last
          failures = 0
          yield { changes, last }
        }
      } catch (error) {
        if (!signal.aborted) expectFailure(error)
      }
    }
  }

  /** The replica to read from: the leader, because it knows every order first. After failures, the replicas take turns. */
  #replica(failures: number): Source {
    const { replicas, leader } = this.#parts
    const all = [...replicas.values()]
    const known = failures === 0 && leader.name !== null ? replicas.get(leader.name) : undefined
    return known ?? (all[failures % all.length] as Source)
  }

  async #changesIn(entries: readonly LogEntry[], replica: Source): Promise<Part['changes']> {
    const { currency, positions } = this.#parts
    const changes = entries.flatMap(entry => {
      const order = loggedOrderOf(entry)
      return order === null
        ? []
        : { entry, event: { ...orderDetails(order, true, currency), position: positions.of(entry.index) } }
    })

    const lines = changes.flatMap(({ event }) => event.lines)
    if (lines.length === 0) return changes

    // During an upgrade, a replica of the older release refuses this query. The order lines then get no product titles.
    const titles = await replica
      .ask({ titlesOf: lines.map(({ name }) => name) })
      .catch(error => (isTransient(error) ? Promise.reject(error) : []))
    for (const [at, line] of lines.entries()) line.title = titles[at] ?? undefined

    return changes
  }
}
