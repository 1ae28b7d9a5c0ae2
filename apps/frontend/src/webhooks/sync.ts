import { type Clock, CoalescedCall, recordPaths } from '@bazaar/contract'
import { type LocalWebhooks, readLocalWebhooks, updateLocalWebhooks } from '@bazaar/data-directory'
import type { SharedState } from '../records/shared-state.ts'
import { BackgroundTask } from '../tasks/background-task.ts'
import { isConflict } from '../tasks/retry-on-conflict.ts'
import { findUnsharedChanges, mergeWebhooks } from './merge.ts'
import { WebhookRecords, type WebhookSnapshot } from './webhook-records.ts'

/** How often the working copy is compared with the records. `bazaar hooks add` waits for the next time. */
const syncIntervalMs = 250

/** How often a working webhook's position is shared. A server that takes over repeats the events of this period. */
const progressIntervalMs = 30_000

/** The pause before retrying a failed write, or a locked webhook. Both usually wait for the owner. */
const retryIntervalMs = 2000

export interface WebhookSyncDeps {
  dataDirectory: string
  shared: SharedState
  clock: Clock
  warn: (message: string) => void
}

/** Keeps this server's working copy of the webhooks and the shop's records in step, in both directions. */
export class WebhookSync {
  readonly #deps: WebhookSyncDeps
  readonly #records: WebhookRecords
  readonly #pulling: BackgroundTask
  readonly #pushing: BackgroundTask
  readonly #puller = new CoalescedCall(() => this.#pull())
  /** Null if the records have changed since they were read. */
  #snapshot: Promise<WebhookSnapshot> | null = null
  #readAtMs = 0
  #sharedAtMs: number
  #failedAtMs: number | null = null
  /** The number of webhooks that this server can't decrypt. */
  lockedCount = 0

  constructor(deps: WebhookSyncDeps) {
    this.#deps = deps
    this.#records = new WebhookRecords(deps.shared)
    this.#pulling = new BackgroundTask("read the shared webhooks, so this server's copy stays in effect", deps)
    this.#pushing = new BackgroundTask('share the webhooks', deps)
    this.#sharedAtMs = deps.clock.now()

    deps.shared.records.subscribe(recordPaths.webhookProgress, () => {
      this.#snapshot = null
    })
  }

  /** Call this once the records are loaded. */
  run(signal: AbortSignal): Promise<void> {
    return new BackgroundTask('sync the webhooks', this.#deps).repeat(
      { intervalMs: syncIntervalMs, signal },
      async () => {
        await this.pull()

        const isWaiting = this.#failedAtMs !== null && this.#deps.clock.now() - this.#failedAtMs < retryIntervalMs
        if (!isWaiting) await this.#pushing.attempt(() => this.#push(), signal)
      },
    )
  }

  /** Brings the working copy up to date with the records. If that fails, the working copy stays in effect. */
  async pull(): Promise<void> {
    await this.#pulling.attempt(() => this.#puller.run())
  }

  async #pull(): Promise<void> {
    const { dataDirectory, shared, warn } = this.#deps
    const snapshot = await this.#readRecords()
    const merge = (local: LocalWebhooks): LocalWebhooks => ({
      ...local,
      ...mergeWebhooks(local, snapshot),
      isPaused: shared.pause.isPaused,
      isSharingDelayed: this.#failedAtMs !== null,
    })

    const local = await readLocalWebhooks(dataDirectory)
    const merged = merge(local)
    if (JSON.stringify(merged) !== JSON.stringify(local)) {
      await updateLocalWebhooks(dataDirectory, latest => Object.assign(latest, merge(latest)))
    }

    if (merged.locked.length > this.lockedCount) {
      warn("a webhook is locked, because it was encrypted with another owner's token; see bazaar hooks")
    }
    this.lockedCount = merged.locked.length
  }

  async #push(): Promise<void> {
    const { dataDirectory, shared, clock } = this.#deps
    this.#failedAtMs = null

    // The first record prevents a rollback, so the webhooks that an older release added don't write it.
    const local = await readLocalWebhooks(dataDirectory)
    if (shared.records.isEmpty && local.webhooks.every(({ addedAt }) => addedAt === undefined)) return

    const snapshot = await this.#readRecords()
    const changes = findUnsharedChanges(local, snapshot)
    const isProgressDue = !shared.jobs.isActive || clock.now() - this.#sharedAtMs >= progressIntervalMs
    if (!changes.some(change => change.type !== 'progress' || change.isUrgent || isProgressDue)) return

    try {
      await this.#records.write(changes, snapshot)
      this.#sharedAtMs = clock.now()
    } catch (error) {
      // Another server was faster. The next round starts from what it wrote.
      if (isConflict(error)) return

      this.#failedAtMs = clock.now()
      throw error
    }

    await this.pull()
  }

  #readRecords(): Promise<WebhookSnapshot> {
    const now = this.#deps.clock.now()
    const shouldRetryLocked = this.lockedCount > 0 && now - this.#readAtMs >= retryIntervalMs
    if (this.#snapshot !== null && !shouldRetryLocked) return this.#snapshot

    this.#readAtMs = now
    this.#snapshot = this.#records.read().catch(error => {
      this.#snapshot = null
      throw error
    })
    return this.#snapshot
  }
}
