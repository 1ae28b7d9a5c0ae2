import type { LeaderTracker, OrderClient, OrderEvent, ReplicaClients } from '@bazaar/client'
import {
  backoffDelayMs,
  type Clock,
  decodeLogLine,
  type LogEntry,
  type PositionMap,
  rethrowUnexpected,
  sleep,
  splitLines,
  toLoggedOrder,
} from '@bazaar/contract'
import { isTransientUpstreamError, upstreamBackoff } from '../cluster/retry.ts'
import { toOrderDetails } from '../orders/order-details.ts'

/** How long a replica's log stream may be silent before the reader switches replicas. Heartbeats come much more often. */
const silenceMs = 1000

type Source = Pick<OrderClient, 'log' | 'query'>

export interface OrderEventReaderDeps {
  replicas: ReplicaClients<keyof Source>
  leader: Pick<LeaderTracker, 'name'>
  clock: Clock
  currency: string
  positions: PositionMap
}

/** The order events from one chunk of the log. `last` is the log index at which the chunk ends. */
interface OrderEventBatch {
  changes: { entry: LogEntry; event: OrderEvent }[]
  lastIndex: number
}

/** Reads all order changes from the log, each once and in sequence, starting at any index. */
export class OrderEventReader {
  readonly #parts: OrderEventReaderDeps

  constructor(parts: OrderEventReaderDeps) {
    this.#parts = parts
  }

  /** Yields the order changes after this log index, in chunks, until the signal aborts. An idle log yields empty chunks. */
  async *readAfter(index: number, signal: AbortSignal): AsyncGenerator<OrderEventBatch> {
    let last = index
    for (let failures = 0; !signal.aborted; failures++) {
      if (failures > 0) await sleep(this.#parts.clock, backoffDelayMs(failures, upstreamBackoff), signal)
      try {
        const replica = this.#replica(failures)
        for await (const lines of await replica.log(last, { idleMs: silenceMs, signal })) {
          const entries = splitLines(lines).flatMap(line => (line === '' ? [] : decodeLogLine(line)))
          const changes = await this.#changesIn(entries, replica)
          last = entries.at(-1)?.index ?? last
          failures = 0
          yield { changes, lastIndex: last }
        }
      } catch (error) {
        if (!signal.aborted) rethrowUnexpected(error)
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

  async #changesIn(entries: readonly LogEntry[], replica: Source): Promise<OrderEventBatch['changes']> {
    const { currency, positions } = this.#parts
    const changes = entries.flatMap(entry => {
      const order = toLoggedOrder(entry)
      return order === null
        ? []
        : { entry, event: { ...toOrderDetails(order, true, currency), position: positions.toPosition(entry.index) } }
    })

    const lines = changes.flatMap(({ event }) => event.lines)
    if (lines.length === 0) return changes

    // During an upgrade, a replica of the older release refuses this query. The order lines then get no product titles.
    const titles = await replica
      .query({ titlesOf: lines.map(({ name }) => name) })
      .catch(error => (isTransientUpstreamError(error) ? Promise.reject(error) : []))
    for (const [at, line] of lines.entries()) line.title = titles[at] ?? undefined

    return changes
  }
}
