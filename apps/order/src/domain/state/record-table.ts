import type { BodyRef, LogEntry, RecordChange, RecordUpdates, StoredRecord } from '@bazaar/contract'

/** How many recent changes are remembered. A reader that is further behind gets all records instead. */
const maxRecentChanges = 10_000

/** What a record takes in memory besides its path and value, roughly, in bytes. */
const recordOverheadBytes = 200

/** The records as of the last applied log entry. Does no I/O. */
export class RecordTable {
  readonly #records = new Map<string, StoredRecord>()
  readonly #bodies = new Map<string, BodyRef>()
  /** Every change after the index `#recentAfter`, oldest first. */
  #recentChanges: { index: number; path: string }[] = []
  #recentAfter = 0
  #term = 0
  #serial = 0
  /** The index of the last `records` entry, or 0. */
  changedAtIndex = 0
  /** The sum of `estimateRecordBytes` over all records. */
  totalBytes = 0
  /** Called for each body that a record starts or stops referring to. */
  onBodyChange: (id: string, isLive: boolean) => void = () => {}
  /** Called after each `records` entry. */
  onChange: () => void = () => {}

  get(path: string): StoredRecord | undefined {
    return this.#records.get(path)
  }

  /** The bodies that records refer to, by id. */
  get liveBodies(): ReadonlyMap<string, BodyRef> {
    return this.#bodies
  }

  apply(entry: LogEntry): void {
    if (entry.term !== this.#term) {
      this.#term = entry.term
      this.#serial = 0
    }
    if (entry.type !== 'records') return

    this.#serial = Math.max(this.#serial, entry.serial)
    this.changedAtIndex = entry.index
    for (const change of entry.changes) this.#applyChange(change, entry.index)

    this.#forgetOldChanges()
    this.onChange()
  }

  /**
   * Whether no record refers to this body, and none ever will. A body's id is `term-serial`, and leaders write their
   * entries in that order. So the result holds for every longer log, and even a replica that lags can act on it.
   */
  isDeadBody(id: string): boolean {
    if (this.#bodies.has(id)) return false

    const [term = 0, serial = 0] = id.split('-').map(Number)
    return term < this.#term || (term === this.#term && serial <= this.#serial)
  }

  getChangesAfter(index: number): Pick<RecordUpdates, 'isSnapshot' | 'records' | 'deletedPaths'> {
    if (index === 0 || index < this.#recentAfter) {
      return { isSnapshot: true, records: [...this.#records.values()], deletedPaths: [] }
    }

    const firstNew = this.#recentChanges.findLastIndex(change => change.index <= index) + 1
    const paths = [...new Set(this.#recentChanges.slice(firstNew).map(({ path }) => path))]

    return {
      isSnapshot: false,
      records: paths.flatMap(path => this.#records.get(path) ?? []),
      deletedPaths: paths.filter(path => !this.#records.has(path)),
    }
  }

  #applyChange(change: RecordChange, index: number): void {
    const { path, body } = change
    const previous = this.#records.get(path)

    this.totalBytes += estimateRecordBytes(change) - estimateRecordBytes(previous)
    if (isDeletion(change)) this.#records.delete(path)
    else this.#records.set(path, { ...change, version: index })
    this.#recentChanges.push({ index, path })

    if (previous?.body !== undefined) {
      this.#bodies.delete(previous.body.id)
      this.onBodyChange(previous.body.id, false)
    }
    if (body !== undefined) {
      this.#bodies.set(body.id, body)
      this.onBodyChange(body.id, true)
    }
  }

  /** Trims only at twice the limit, so that a change costs constant time on average. */
  #forgetOldChanges(): void {
    if (this.#recentChanges.length < 2 * maxRecentChanges) return

    this.#recentAfter = this.#recentChanges.at(-maxRecentChanges - 1)?.index ?? 0
    this.#recentChanges = this.#recentChanges.slice(-maxRecentChanges)
  }
}

export function isDeletion({ value, body }: RecordChange): boolean {
  return value === undefined && body === undefined
}

/** About how much memory a record takes in each replica and frontend. 0 for a deleted record. */
export function estimateRecordBytes(record: RecordChange | undefined): number {
  if (record === undefined || isDeletion(record)) return 0
  return recordOverheadBytes + record.path.length + (record.value?.length ?? 0)
}
