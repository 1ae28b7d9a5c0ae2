import { unwatchFile, watchFile } from 'node:fs'
import { discoverLeader, type OrderEvent, type ReplicaClients } from '@bazaar/client'
import { backoffDelayMs, type Clock, CoalescedCall, type LogEntry, type PositionMap, sleep } from '@bazaar/contract'
import { readWebhooks, type StoredWebhook, updateWebhooks, webhooksFilePath } from '@bazaar/data-directory'
import type { OrderEventReader } from '../events/order-event-reader.ts'
import type { SharedState } from '../records/shared-state.ts'
import { getEventTimeMs, postWebhookEvent } from './delivery.ts'

/** How often to check whether the webhook file has changed and whether the leader is on this node. */
const pollIntervalMs = 500
const retryBackoff = { initialMs: 1000, maxMs: 30 * 60_000 }

/** A webhook is stopped after this many failed attempts. With backoff, that takes about three days. */
const maxAttempts = 155

/** The HTTP status that a receiver sends to unsubscribe. */
const statusGone = 410

interface WebhookDispatcherDeps {
  dataDirectory: string
  orderEvents: OrderEventReader
  positions: PositionMap
  clock: Clock
  replicas: ReplicaClients<'status'>
  shared: SharedState
  warn: (message: string) => void
}

/** Returns the leader's last log index, or null if the signal aborts. */
type LeaderWaiter = (signal: AbortSignal) => Promise<number | null>

/** Delivers every order change to every webhook, in order and at least once. A slow webhook doesn't delay others. */
export class WebhookDispatcher {
  readonly #deps: WebhookDispatcherDeps & { waitForLocalLeader: LeaderWaiter }
  /** The active webhooks, keyed by `edition`: an id that changes whenever the owner adds or resumes a webhook. */
  readonly #active = new Map<string, { hook: StoredWebhook; controller: AbortController }>()
  readonly #progressSaver: CoalescedCall<void>
  #leaderConfirmedAtMs = Number.NEGATIVE_INFINITY

  constructor(deps: WebhookDispatcherDeps) {
    this.#deps = { ...deps, waitForLocalLeader: createLocalLeaderWaiter(deps) }
    this.#progressSaver = new CoalescedCall(() =>
      updateWebhooks(deps.dataDirectory, webhooks => {
        for (const hook of webhooks) Object.assign(hook, this.#active.get(hook.edition)?.hook)
      }).catch(error => deps.warn(`can't save the webhooks' progress: ${error.message}`)),
    )
  }

  get failingCount(): number {
    return [...this.#active.values()].filter(({ hook }) => hook.stuck !== undefined).length
  }

  /** Starts delivering to the webhooks in the webhook file, and reloads the file whenever it changes. */
  start(signal: AbortSignal): void {
    const { dataDirectory, warn } = this.#deps
    const loader = new CoalescedCall(async () => this.#syncWebhooks(await readWebhooks(dataDirectory), signal))
    const reload = () =>
      loader
        .run()
        .catch(error => warn(`can't reload the webhooks, so the previous ones stay in effect: ${error.message}`))

    watchFile(webhooksFilePath(dataDirectory), { interval: pollIntervalMs, persistent: false }, reload)
    signal.addEventListener('abort', () => unwatchFile(webhooksFilePath(dataDirectory), reload))
    void reload()
  }

  /** Stops the webhooks that were removed from the file, and starts the ones that were added. */
  #syncWebhooks(webhooks: readonly StoredWebhook[], signal: AbortSignal): void {
    for (const [edition, { controller }] of this.#active) {
      if (webhooks.some(hook => hook.edition === edition)) continue
      controller.abort()
      this.#active.delete(edition)
    }

    for (const hook of webhooks) {
      if (this.#active.has(hook.edition)) continue

      const controller = new AbortController()
      this.#active.set(hook.edition, { hook, controller })
      this.#runWebhook(hook, AbortSignal.any([signal, controller.signal])).catch(error =>
        this.#deps.warn(`a webhook failed unexpectedly: ${error.stack}`),
      )
    }
  }

  async #runWebhook(hook: StoredWebhook, signal: AbortSignal): Promise<void> {
    if (hook.stuck?.isStopped) return

    const { index, sinceMs } = await this.#findResumePoint(hook, signal)
    for await (const { changes } of this.#deps.orderEvents.readAfter(index, signal)) {
      for (const { entry, event } of changes) {
        if (isPackerClaim(entry) || getEventTimeMs(event) < sinceMs) continue
        const isDelivered = await this.#deliver(hook, event, signal)
        if (!isDelivered) return
      }
    }
  }

  /**
   * Returns the log index after which a webhook resumes, normally that of the last change it received. If a restore
   * lost that change and the backup's end is unknown, it resumes by time instead: `sinceMs` is the lost change's time.
   */
  async #findResumePoint(
    { url, after, afterAt }: StoredWebhook,
    signal: AbortSignal,
  ): Promise<{ index: number; sinceMs: number }> {
    const { positions, warn } = this.#deps
    const index = positions.toIndex(after)
    if (afterAt === undefined) return { index, sinceMs: 0 }
    if (positions.has(after) && (await this.#logHasChange(index, afterAt, signal))) return { index, sinceMs: 0 }

    if (!signal.aborted) {
      warn(`the webhook to ${new URL(url).host} received changes that were lost in a restore: reconcile its orders`)
    }

    return positions.has(after) ? { index: 0, sinceMs: afterAt } : { index, sinceMs: 0 }
  }

  /** Whether the log entry at `index` is still the order change that was made at `timeMs`. */
  async #logHasChange(index: number, timeMs: number, signal: AbortSignal): Promise<boolean> {
    const { orderEvents, waitForLocalLeader } = this.#deps
    const leaderLastIndex = (await waitForLocalLeader(signal)) ?? 0
    if (index > leaderLastIndex) return false

    for await (const { changes, lastIndex } of orderEvents.readAfter(index - 1, signal)) {
      const [first] = changes
      if (first?.entry.index === index && getEventTimeMs(first.event) === timeMs) return true
      if (lastIndex >= index) break
    }

    return false
  }

  /** Retries a delivery until the receiver accepts it. Returns false if the webhook is stopped. */
  async #deliver(hook: StoredWebhook, event: OrderEvent, signal: AbortSignal): Promise<boolean> {
    const { clock, waitForLocalLeader } = this.#deps
    while (true) {
      // Only the leader's node delivers, so that a receiver doesn't get each change from every node.
      if (clock.now() - this.#leaderConfirmedAtMs > pollIntervalMs) {
        const isLeaderLocal = (await waitForLocalLeader(signal)) !== null
        if (isLeaderLocal) this.#leaderConfirmedAtMs = clock.now()
      }

      const outcome = await postWebhookEvent(hook, event, clock, signal).catch((error: NodeJS.ErrnoException) => error)
      if (signal.aborted) return false

      if (typeof outcome === 'number' && outcome >= 200 && outcome < 300) {
        Object.assign(hook, { after: event.position, afterAt: getEventTimeMs(event), stuck: undefined })
        await this.#progressSaver.run()
        return true
      }

      const { attempts, isStopped } = this.#recordFailure(hook, event, outcome)
      await this.#progressSaver.run()
      if (isStopped) return false

      await sleep(clock, backoffDelayMs(attempts, retryBackoff), signal)
    }
  }

  /** Marks the webhook as stuck and logs a warning. `outcome` is the receiver's HTTP status or the request's error. */
  #recordFailure(hook: StoredWebhook, event: OrderEvent, outcome: number | NodeJS.ErrnoException) {
    const reason = typeof outcome === 'number' ? `answered ${outcome}` : outcome.message || String(outcome.code)
    const since = hook.stuck?.since ?? Date.now()
    const attempts = (hook.stuck?.attempts ?? 0) + 1
    const isStopped = outcome === statusGone || attempts >= maxAttempts
    hook.stuck = { position: event.position, order: event.number, since, attempts, reason, isStopped }

    // The message names only the host, because the rest of the URL may be a secret.
    const { host } = new URL(hook.url)
    this.#deps.warn(`the webhook to ${host} ${isStopped ? 'has stopped' : 'is stuck'}: ${reason}; see bazaar hooks`)

    return hook.stuck
  }
}

/** Returns a function that waits until the leader is one of the replicas on this node. */
function createLocalLeaderWaiter({ replicas, shared, clock }: WebhookDispatcherDeps): LeaderWaiter {
  return async signal => {
    while (!signal.aborted) {
      const { leader } = await discoverLeader(replicas, pollIntervalMs)
      if (leader !== null && shared.jobs.isActive) return leader.lastIndex
      await sleep(clock, pollIntervalMs, signal)
    }

    return null
  }
}

/** Whether an entry only records who is packing an order. Webhooks don't receive these entries. */
function isPackerClaim(entry: LogEntry): boolean {
  if (entry.type !== 'order' || !entry.change) return false

  const { data = {}, ...otherChanges } = entry.change
  return Object.keys(otherChanges).length === 0 && Object.keys(data).join() === 'packer'
}
