import { unwatchFile, watchFile } from 'node:fs'
import { discoverLeader, type OrderEvent, type ReplicaClients } from '@bazaar/client'
import { backoffDelayMs, type Clock, CoalescedCall, type LogEntry, type PositionMap, sleep } from '@bazaar/contract'
import { readWebhooks, type StoredWebhook, updateWebhooks, webhooksFilePath } from '@bazaar/data-directory'
import type { OrderEventReader } from '../events/order-event-reader.ts'
import { getEventTimeMs, postWebhookEvent } from './delivery.ts'

/** How often to check whether the webhook file has changed and whether the leader is on this machine. */
const lookMs = 500
const pauses = { initialMs: 1000, maxMs: 30 * 60_000 }

/** A webhook is stopped after this many failed attempts. With the pauses between them, that takes about three days. */
const attemptsMax = 155

/** The HTTP status with which a receiver unsubscribes. */
const gone = 410

interface WebhookDispatcherDeps {
  dataDirectory: string
  orderEvents: OrderEventReader
  positions: PositionMap
  clock: Clock
  /** Waits until the leader is a replica on this machine. Returns its last log index, or null if the signal aborts. */
  waitForLocalLeader: (signal: AbortSignal) => Promise<number | null>
  warn: (message: string) => void
}

/** Delivers each order change to each webhook, in sequence and at least once. A slow webhook does not delay the others. */
export class WebhookDispatcher {
  readonly #parts: WebhookDispatcherDeps
  /** The active webhooks, keyed by `edition`: an id that changes whenever the owner adds or resumes a webhook. */
  readonly #running = new Map<string, { hook: StoredWebhook; end: AbortController }>()
  readonly #saving: CoalescedCall<void>
  #ledAt = Number.NEGATIVE_INFINITY

  constructor(parts: WebhookDispatcherDeps) {
    this.#parts = parts
    this.#saving = new CoalescedCall(() =>
      updateWebhooks(parts.dataDirectory, hooks => {
        for (const hook of hooks) Object.assign(hook, this.#running.get(hook.edition)?.hook)
      }).catch(error => parts.warn(`the places of the hooks cannot be saved: ${error.message}`)),
    )
  }

  get failingCount(): number {
    return [...this.#running.values()].filter(({ hook }) => hook.stuck !== undefined).length
  }

  /** Starts delivering to the webhooks in the webhook file, and reloads the file whenever it changes. */
  start(signal: AbortSignal): void {
    const { dataDirectory, warn } = this.#parts
    const reading = new CoalescedCall(async () => this.#take(await readWebhooks(dataDirectory), signal))
    const look = () => reading.run().catch(error => warn(`the shop keeps its old hooks: ${error.message}`))
    watchFile(webhooksFilePath(dataDirectory), { interval: lookMs, persistent: false }, look)
    signal.addEventListener('abort', () => unwatchFile(webhooksFilePath(dataDirectory), look))
    void look()
  }

  #take(hooks: readonly StoredWebhook[], signal: AbortSignal): void {
    for (const [edition, { end }] of this.#running) {
      if (hooks.some(hook => hook.edition === edition)) continue
      end.abort()
      this.#running.delete(edition)
    }

    for (const hook of hooks) {
      if (this.#running.has(hook.edition)) continue

      const end = new AbortController()
      this.#running.set(hook.edition, { hook, end })
      this.#follow(hook, AbortSignal.any([signal, end.signal])).catch(error =>
        this.#parts.warn(`a hook: ${error.stack}`),
      )
    }
  }

  async #follow(hook: StoredWebhook, signal: AbortSignal): Promise<void> {
    if (hook.stuck?.isStopped) return

    const { index, sinceMs } = await this.#placeOf(hook, signal)
    for await (const { changes } of this.#parts.orderEvents.readAfter(index, signal)) {
      for (const { entry, event } of changes) {
        if (isClaim(entry) || getEventTimeMs(event) < sinceMs) continue
        if (!(await this.#deliver(hook, event, signal))) return
      }
    }
  }

  /**
   * Returns the log index after which a webhook resumes, normally that of the last change delivered to it.
   * If a restore lost that change and the backup's end is unknown, resumes by time instead: `sinceMs` is the lost change's time.
   */
  async #placeOf(
    { url, after, afterAt }: StoredWebhook,
    signal: AbortSignal,
  ): Promise<{ index: number; sinceMs: number }> {
    const { orderEvents, positions, waitForLocalLeader, warn } = this.#parts
    const index = positions.toIndex(after)
    if (afterAt === undefined) return { index, sinceMs: 0 }

    if (positions.has(after) && index <= ((await waitForLocalLeader(signal)) ?? 0)) {
      for await (const { changes, lastIndex } of orderEvents.readAfter(index - 1, signal)) {
        if (changes[0]?.entry.index === index && getEventTimeMs(changes[0].event) === afterAt) {
          return { index, sinceMs: 0 }
        }
        if (lastIndex >= index) break
      }
    }

    if (!signal.aborted) {
      warn(`the hook to ${new URL(url).host} has got changes that were lost in a restore: compare the orders`)
    }

    return positions.has(after) ? { index: 0, sinceMs: afterAt } : { index, sinceMs: 0 }
  }

  /** Retries a delivery until the receiver accepts it. Returns false if the webhook is stopped. */
  async #deliver(hook: StoredWebhook, event: OrderEvent, signal: AbortSignal): Promise<boolean> {
    const { clock, waitForLocalLeader, warn } = this.#parts
    for (;;) {
      if (clock.now() - this.#ledAt > lookMs && (await waitForLocalLeader(signal)) !== null) this.#ledAt = clock.now()
      const answer = await postWebhookEvent(hook, event, clock, signal).catch((error: NodeJS.ErrnoException) => error)
      if (signal.aborted) return false
      if (typeof answer === 'number' && answer >= 200 && answer < 300) {
        Object.assign(hook, { after: event.position, afterAt: getEventTimeMs(event), stuck: undefined })
        await this.#saving.run()
        return true
      }

      const reason = typeof answer === 'number' ? `answered ${answer}` : answer.message || String(answer.code)
      const { since = Date.now(), attempts = 0 } = hook.stuck ?? {}
      const isStopped = answer === gone || attempts + 1 >= attemptsMax
      hook.stuck = { position: event.position, order: event.number, since, attempts: attempts + 1, reason, isStopped }

      // The message names only the host, because the rest of the URL may be a secret.
      warn(
        `the hook to ${new URL(hook.url).host} ${isStopped ? 'has stopped' : 'is stuck'}: ${reason}; see bazaar hooks`,
      )
      await this.#saving.run()
      if (isStopped) return false

      await sleep(clock, backoffDelayMs(attempts + 1, pauses), signal)
    }
  }
}

/** Returns a function that waits until the leader is one of `own`, the replicas on this machine. */
export function createLocalLeaderWaiter(
  replicas: ReplicaClients<'status'>,
  own: ReplicaClients<'status'>,
  clock: Clock,
): WebhookDispatcherDeps['waitForLocalLeader'] {
  return async signal => {
    for (; !signal.aborted; await sleep(clock, lookMs, signal)) {
      const { leader } = await discoverLeader(replicas, lookMs)
      if (leader !== null && own.has(leader.name)) return leader.lastIndex
    }

    return null
  }
}

/** Whether an entry only records who is packing an order. Webhooks do not get such entries. */
function isClaim(entry: LogEntry): boolean {
  const { data = {}, ...others } = (entry.type === 'order' && entry.change) || {}
  return Object.keys(others).length === 0 && Object.keys(data).join() === 'packer'
}
