import { BazaarError, type Clock, type RecordWrite, recordPaths, sleep } from '@bazaar/contract'
import { unconfirmedLocation } from '@bazaar/data-directory'
import type { SharedState } from '../../../records/shared-state.ts'
import { BackgroundTask } from '../../../tasks/background-task.ts'
import {
  createSnapshotWrites,
  draftSettingsPath,
  getSnapshotVersions,
  ungroupedState,
} from '../storage/store-records.ts'
import type { LegacyStoreFiles } from './store-files.ts'

/** The pause between attempts, for example while the shop keeps its old log format. */
const retryPauseMs = 500

/** How long a change waits for the import. That is enough for a store with a few hundred images. */
const importWaitMs = 5000

/** Keeps each log entry within `maxLogLineBytes`, even if every character of the longest descriptions is escaped. */
const descriptionsPerWrite = 15

export interface LegacyImportDeps {
  readonly shared: SharedState
  readonly clock: Clock
  readonly warn: (message: string) => void
}

/**
 * Moves the `store/` directory into the records, and then deletes it. It creates only records that are absent, and the
 * settings last, so it can be interrupted at any point.
 */
export class LegacyImport {
  readonly #deps: LegacyImportDeps
  /** Aborts once the directory is gone, which wakes the waiting changes. */
  readonly #finished = new AbortController()
  /** The files to serve the store from. Null once the records have replaced them. */
  files: LegacyStoreFiles | null

  constructor(files: LegacyStoreFiles | null, deps: LegacyImportDeps) {
    this.#deps = deps
    this.files = files
    if (files === null) this.#finished.abort()
  }

  /** The files, unless the settings record exists. Other servers may have changed the store since it was created. */
  get currentFiles(): LegacyStoreFiles | null {
    return this.#deps.shared.records.get(recordPaths.storeSettings) === undefined ? this.files : null
  }

  /** Resolves with false if the import doesn't finish soon. */
  async waitUntilFinished(): Promise<boolean> {
    await sleep(this.#deps.clock, importWaitMs, this.#finished.signal)
    return this.#finished.signal.aborted || this.currentFiles === null
  }

  /** Call this before each change to the store. @throws BazaarError `UPGRADING` if the import doesn't finish soon */
  async requireFinished(): Promise<void> {
    if (await this.waitUntilFinished()) return
    throw new BazaarError(
      'UPGRADING',
      "the online store can't be changed during an upgrade; try again once the upgrade has finished",
    )
  }

  /** Retries until the import has finished or `signal` aborts. */
  run(signal: AbortSignal): Promise<void> {
    const task = new BackgroundTask("import the online store's files", this.#deps)
    const schedule = { intervalMs: retryPauseMs, signal, isNeeded: () => this.files !== null }
    return task.repeat(schedule, () => this.files && this.#attempt(this.files))
  }

  async #attempt(files: LegacyStoreFiles): Promise<void> {
    const { records, pause, jobs } = this.#deps.shared

    if (this.currentFiles !== null) {
      // A server with copied files must leave the import to the server that has the originals.
      if (!records.location || (files.isCopy && !jobs.isLeaderLocal)) return

      const locationWrites = files.hasStore ? pause.createLocationWrites() : []
      if (locationWrites.length > 0) await records.write(locationWrites)

      await this.#importDescriptions(files)
      await this.#importImages(files)
      await this.#importSettings(files)
    }

    await files.remove()
    this.files = null
    this.#finished.abort()
  }

  async #importDescriptions({ descriptions }: LegacyStoreFiles): Promise<void> {
    const { records } = this.#deps.shared
    const writes = [...descriptions]
      .map(([productHash, value]) => ({ path: recordPaths.descriptions + productHash, value, ifVersion: 0 }))
      .filter(({ path }) => records.get(path) === undefined)

    for (let start = 0; start < writes.length && this.currentFiles !== null; start += descriptionsPerWrite) {
      await records.write(writes.slice(start, start + descriptionsPerWrite))
    }
  }

  /** Saves one image at a time, which leaves the disk and the network to orders in between. */
  async #importImages(files: LegacyStoreFiles): Promise<void> {
    const { records } = this.#deps.shared

    for (const productHash of files.imageVersions.keys()) {
      const path = recordPaths.images + productHash
      if (this.currentFiles === null || records.get(path) !== undefined) continue

      const body = await files.readImage(productHash)
      if (body !== null) await records.write([{ path, body, ifVersion: 0 }])
    }
  }

  async #importSettings({ settings, secrets, hasStore, isCopy }: LegacyStoreFiles): Promise<void> {
    const { shared } = this.#deps
    const { records } = shared
    const hasNewerDraft = !hasStore && records.get(draftSettingsPath) !== undefined
    if (settings === null || hasNewerDraft || this.currentFiles === null) return

    // The shop may have had a location before it got these files, and a copied store must still start paused.
    const { location: path } = recordPaths
    const pauseWrites: RecordWrite[] = isCopy
      ? [{ path, value: unconfirmedLocation, ifVersion: records.get(path)?.version ?? 0 }]
      : []

    // Only a store that is imported gets this mark, and only once, so no other store's products are grouped by title.
    const groupingWrites = hasStore ? [{ path: recordPaths.listingState, value: ungroupedState }] : []

    const writes = await createSnapshotWrites(shared, getSnapshotVersions(shared), settings, secrets)
    await records.write([...writes, ...pauseWrites, ...groupingWrites])
  }
}
