import type { DiskFile } from './disk.ts'

/** A position in the log file: a byte offset, and the index of the last entry before that offset. */
export interface LogFilePosition {
  readonly bytes: number
  readonly index: number
}

/**
 * Syncs the log file and tracks how much of it is on disk. Only one fsync runs at a time, because Linux reports a
 * failed write to only one of two concurrent fsyncs. Callers that arrive during an fsync share the next one.
 */
export class LogSyncer {
  readonly #file: DiskFile
  readonly #getWrittenPosition: () => LogFilePosition
  #syncedPosition: LogFilePosition = { bytes: 0, index: 0 }
  /** The log position that the running fsync will make durable. */
  #targetPosition: LogFilePosition = { bytes: 0, index: 0 }
  #runningSync: Promise<void> | null = null
  #queuedSync: Promise<void> | null = null

  /** `getWrittenPosition` returns the end of the data written to the file so far, synced or not. */
  constructor(file: DiskFile, getWrittenPosition: () => LogFilePosition) {
    this.#file = file
    this.#getWrittenPosition = getWrittenPosition
  }

  get syncedPosition(): LogFilePosition {
    return this.#syncedPosition
  }

  get isSyncing(): boolean {
    return this.#runningSync !== null
  }

  /** Runs fsync in a background thread. If it fails, the caller must exit: a failed fsync can't be retried safely. */
  syncInBackground(): Promise<void> {
    if (this.#runningSync === null) return this.#startSync(() => this.#file.syncInBackground()) as Promise<void>

    this.#queuedSync ??= this.#runningSync.then(() => {
      this.#queuedSync = null
      return this.syncInBackground()
    })
    return this.#queuedSync
  }

  /** Runs fsync on the main thread and returns null if the disk is fast and idle. Otherwise syncs in the background. */
  sync(): Promise<void> | null {
    if (this.#runningSync !== null) return this.syncInBackground()
    return this.#startSync(() => this.#file.sync())
  }

  /** Call this when truncating the log at `position`, so that the dropped bytes no longer count as synced. */
  markTruncated(position: LogFilePosition): void {
    this.#syncedPosition = minPosition(this.#syncedPosition, position)
    this.#targetPosition = minPosition(this.#targetPosition, position)
  }

  #startSync(sync: () => Promise<void> | null): Promise<void> | null {
    this.#targetPosition = this.#getWrittenPosition()

    const pendingSync = sync()
    if (pendingSync === null) this.#finishSync()
    else this.#runningSync = pendingSync.then(() => this.#finishSync())

    return this.#runningSync
  }

  #finishSync(): void {
    this.#runningSync = null
    if (this.#targetPosition.bytes > this.#syncedPosition.bytes) this.#syncedPosition = this.#targetPosition
  }
}

function minPosition(a: LogFilePosition, b: LogFilePosition): LogFilePosition {
  return a.bytes <= b.bytes ? a : b
}
