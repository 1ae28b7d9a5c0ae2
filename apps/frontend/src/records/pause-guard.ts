import { type RecordWrite, recordPaths } from '@bazaar/contract'
import { readSavedLocation, saveLocation, unconfirmedLocation } from '@bazaar/data-directory'
import type { RecordStore } from './record-store.ts'

export interface PauseGuardDeps {
  readonly records: Pick<RecordStore, 'get' | 'write' | 'location' | 'isEmpty'>
  readonly dataDirectory: string
  /** Whether the shop has an online store or webhooks, through which a copy would act on the real world. */
  readonly hasIntegrations: () => Promise<boolean>
}

/**
 * Pauses a restored or copied shop until its owner confirms that it is the real one. Otherwise a trial copy would
 * refund real payments, email real buyers and call real webhooks. A copy is recognized by its location: the shop
 * remembers the data directory or database that it ran on.
 */
export class PauseGuard {
  readonly #deps: PauseGuardDeps
  #savedLocation: string | null = null
  #isLoaded = false
  /** True if the shop is a copy, but had no store or webhooks at startup, so that there is nothing to pause. */
  #isHarmlessCopy = false

  constructor(deps: PauseGuardDeps) {
    this.#deps = deps
  }

  /** False until `load` has finished. Whatever must not happen in a copy has to wait for that. */
  get isPaused(): boolean {
    return this.#isLoaded && this.#isCopy && !this.#isHarmlessCopy
  }

  get #isCopy(): boolean {
    const { location } = this.#deps.records
    return Boolean(location) && this.#realLocation !== location
  }

  get #realLocation(): string | null {
    const { records } = this.#deps
    return records.get(recordPaths.location)?.value ?? this.#savedLocation ?? records.location
  }

  /** Call this once the records are loaded. */
  async load(): Promise<void> {
    const { dataDirectory, hasIntegrations } = this.#deps

    this.#savedLocation = await readSavedLocation(dataDirectory).catch(() => unconfirmedLocation)
    this.#isHarmlessCopy = this.#isCopy && !(await hasIntegrations())
    this.#isLoaded = true
  }

  /** Marks this server's files as a copy. Call it before `load`. It has no effect if the location is a record. */
  markAsCopy(): Promise<void> {
    return saveLocation(this.#deps.dataDirectory, unconfirmedLocation)
  }

  /** The write that creates the location record, if it is missing. Add it when creating a store or a webhook. */
  createLocationWrites(): RecordWrite[] {
    if (this.#deps.records.get(recordPaths.location) !== undefined) return []

    const location = this.#isHarmlessCopy ? this.#deps.records.location : this.#realLocation
    return [{ path: recordPaths.location, value: location || unconfirmedLocation, ifVersion: 0 }]
  }

  /** Remembers the location of a new shop, or of a copy that has nothing to pause. Does nothing in the usual case. */
  async saveLocationIfNew(): Promise<void> {
    const { records, dataDirectory } = this.#deps

    if (this.#isHarmlessCopy) {
      await this.confirm()
    } else if (this.#savedLocation === null && !this.#isCopy && records.location) {
      await saveLocation(dataDirectory, records.location)
      this.#savedLocation = records.location
    }
  }

  /** Makes this shop the real one, which ends a pause. */
  async confirm(): Promise<void> {
    const { records, dataDirectory } = this.#deps
    const { location } = records
    if (!location) return

    // A shop without records stays without them, so that it can still be rolled back to an older release.
    const needsRecord = !records.isEmpty && records.get(recordPaths.location)?.value !== location
    if (needsRecord) await records.write([{ path: recordPaths.location, value: location }])

    await saveLocation(dataDirectory, location)
    this.#savedLocation = location
    this.#isHarmlessCopy = false
  }
}
