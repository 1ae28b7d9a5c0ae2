import {
  type RecordChange,
  type RecordUpdates,
  recordPaths,
  type SecretKeyInfo,
  type StoredRecord,
} from '@bazaar/contract'

/** The records that exist at one point of the log, without their bodies. */
export class LiveRecords {
  readonly #records = new Map<string, StoredRecord>()

  get isEmpty(): boolean {
    return this.#records.size === 0
  }

  get hasStore(): boolean {
    return this.#records.has(recordPaths.storeSettings)
  }

  /** Also true for a store that is still being set up, whose settings are a draft beside `storeSettings`. */
  get hasStoreSettings(): boolean {
    return this.list(recordPaths.storeSettings).length > 0
  }

  get(path: string): StoredRecord | undefined {
    return this.#records.get(path)
  }

  list(prefix = ''): StoredRecord[] {
    return [...this.#records.values()].filter(({ path }) => path.startsWith(prefix))
  }

  /** The records that a backup has in full. */
  listBackedUp(lostPaths: readonly string[] = []): StoredRecord[] {
    return this.list().filter(record => !isOmitted(record) && !lostPaths.includes(record.path))
  }

  /** The records whose bodies a backup leaves out on purpose, and which a restore therefore deletes. */
  listOmitted(): StoredRecord[] {
    return this.list().filter(isOmitted)
  }

  /** Applies the changes of the log entry at `index`. */
  applyChanges(changes: readonly RecordChange[], index: number): void {
    for (const change of changes) {
      const isDeletion = change.value === undefined && change.body === undefined
      if (isDeletion) this.#records.delete(change.path)
      else this.#records.set(change.path, { ...change, version: index })
    }
  }

  applyUpdates({ isSnapshot, records, deletedPaths }: RecordUpdates): void {
    if (isSnapshot) this.#records.clear()
    for (const path of deletedPaths) this.#records.delete(path)
    for (const record of records) this.#records.set(record.path, record)
  }
}

/** Nobody stays signed in through a restore. A key wrapped with a short token could be cracked from the backup. */
function isOmitted({ path, value = '{}' }: StoredRecord): boolean {
  if (path.startsWith(recordPaths.secretKeys)) return !(JSON.parse(value) as SecretKeyInfo).isBackedUp
  return path.startsWith(recordPaths.sessions)
}
