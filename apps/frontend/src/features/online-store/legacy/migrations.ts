import { setMaxListeners } from 'node:events'
import { type Alert, BazaarError } from '@bazaar/contract'
import type { SharedState } from '../../../records/shared-state.ts'
import { type BackgroundDeps, BackgroundTask } from '../../../tasks/background-task.ts'
import { isConflict } from '../../../tasks/retry-on-conflict.ts'
import { importStoreFiles, isSuperseded } from './file-import.ts'
import type { LegacyStoreDirectory } from './store-files.ts'
import { needsTitleGroups } from './title-groups.ts'

/** The pause between attempts. */
const retryPauseMs = 500

/** How long a request waits for the migrations. That is enough for a store with a few hundred images. */
const migrationWaitMs = 5000

/** How long the attempts must fail before a migration counts as stuck. An election takes less time. */
const stuckAfterMs = 3000

export interface StoreMigrationsDeps extends BackgroundDeps {
  readonly shared: SharedState
  /** Null if this server has no `store/` directory. */
  readonly directory: LegacyStoreDirectory | null
  readonly saveTitleGroups: () => Promise<void>
  readonly wallClock: () => number
}

interface Failure {
  readonly reason: string
  /** When the first attempt failed, in ms since 1970. */
  readonly since: number
  readonly isLasting: boolean
}

/**
 * Imports the `store/` directory, and then groups its products into listings. The online store waits for both, so
 * nothing reads or changes half of a store. The rest of the shop doesn't wait.
 */
export class StoreMigrations {
  readonly #deps: StoreMigrationsDeps
  /** Aborts when the server stops, which ends the wait of every request. */
  readonly #stopped = new AbortController()
  #isImported: boolean
  #failure: Failure | null = null

  constructor(deps: StoreMigrationsDeps) {
    this.#deps = deps
    this.#isImported = deps.directory === null
    setMaxListeners(0, this.#stopped.signal)
  }

  get isImported(): boolean {
    return this.#isImported
  }

  /** This can turn false again, if another server imports its `store/` later and the groups have to be saved. */
  get #isFinished(): boolean {
    return this.#isImported && !needsTitleGroups(this.#deps.shared.records)
  }

  /** Call this once the records are loaded and before any job starts, so that a copy sends nothing while it waits. */
  async load(): Promise<void> {
    const { shared, directory } = this.#deps
    this.#isImported ||= isSuperseded(shared)
    if (this.#isImported || !directory?.isCopy) return

    await new BackgroundTask('mark this shop as a copy', this.#deps).attempt(() => shared.pause.markAsCopy())
  }

  /** @throws BazaarError `NO_QUORUM` if the migrations don't finish soon */
  async waitUntilLoaded(): Promise<void> {
    const { shared } = this.#deps
    await shared.waitUntilLoaded()
    if (this.#isFinished) return

    const isDecided = () => this.#isFinished || this.#failure?.isLasting === true
    await shared.changes.waitUntil(isDecided, this.#stopped.signal, migrationWaitMs)
    if (!this.#isFinished) throw new BazaarError('NO_QUORUM', "the online store's data isn't imported yet")
  }

  /** Waits without a timeout, for background work. Resolves with false if `signal` aborts first. */
  async whenImported(signal: AbortSignal): Promise<boolean> {
    await this.#deps.shared.changes.waitUntil(() => this.#isImported, signal)
    return !signal.aborted
  }

  listAlerts(): Alert[] {
    if (!this.#failure?.isLasting) return []

    const { reason, since } = this.#failure
    const message = `The online store is closed until its data is imported, which keeps failing: ${reason}`
    return [{ kind: 'store-import-failed', since: new Date(since).toISOString(), detail: reason, message }]
  }

  /** Retries each migration until it succeeds. Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { shared, directory } = this.#deps
    signal.addEventListener('abort', () => this.#stopped.abort())

    if (directory !== null && !this.#isImported) {
      await this.#migrate("import the online store's files", () => importStoreFiles(shared, directory), signal)

      // An import that was cut short must keep its files.
      if (signal.aborted) return
      this.#isImported = true
      shared.changes.notify()
    }

    await Promise.all([
      directory && this.#retry("delete the online store's imported files", () => directory.remove(), signal),
      this.#groupAfterImport(signal),
    ])
  }

  async #groupAfterImport(signal: AbortSignal): Promise<void> {
    const { shared, saveTitleGroups } = this.#deps

    while (true) {
      await shared.changes.waitUntil(() => needsTitleGroups(shared.records), signal)
      if (signal.aborted) return

      await this.#migrate("save the store's product groups as listings", saveTitleGroups, signal)
      shared.changes.notify()
    }
  }

  /** Like `#retry`, and raises the alert while the attempts keep failing. */
  async #migrate(action: string, work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const attempt = () =>
      work().catch((error: Error) => {
        // A conflict means that another server is making progress with the same migration.
        if (isConflict(error)) this.#failure = null
        else this.#noteFailure(error)
        throw error
      })

    await this.#retry(action, attempt, signal)
    this.#failure = null
  }

  #noteFailure({ message: reason }: Error): void {
    const now = this.#deps.wallClock()
    const since = this.#failure?.since ?? now
    this.#failure = { reason, since, isLasting: now - since >= stuckAfterMs }
  }

  #retry(action: string, work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    return new BackgroundTask(action, this.#deps).retry(work, retryPauseMs, signal)
  }
}
