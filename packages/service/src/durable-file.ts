import { CoalescedCall } from '@bazaar/contract'
import { type FileStorage, localFileStorage, writeFileAtomic } from '@bazaar/data-directory'
import type { Adapter } from 'lowdb'

/** The file exists but isn't valid JSON. Writes replace the file atomically, so this can only be corruption. */
export class CorruptFileError extends Error {
  override readonly name = 'CorruptFileError'
}

/**
 * A lowdb adapter for a small JSON file that survives a power failure. Queued writes are coalesced: only the latest
 * data is written.
 *
 * After a full disk, the caller may retry. After any other write error, the state of the disk is unknown, so all later
 * writes fail and the caller should crash ("Can Applications Recover from fsync Failures?", ATC '20).
 */
export class DurableJSONFile<T> implements Adapter<T> {
  readonly #path: string
  readonly #storage: FileStorage
  readonly #serialize: (data: T) => string | Uint8Array
  #pendingJson: string | Uint8Array = ''
  readonly #coalescedWrite = new CoalescedCall(() => this.#writePending())
  #failure: { error: unknown } | null = null

  /** The file doesn't have to exist, but its directory does. Pass `serialize` for data too large for one string. */
  constructor(
    path: string,
    storage: FileStorage = localFileStorage,
    serialize = (data: T): string | Uint8Array => `${JSON.stringify(data)}\n`,
  ) {
    this.#path = path
    this.#storage = storage
    this.#serialize = serialize
  }

  /** Returns the data, or null if there is no file. Throws a `CorruptFileError` if it isn't JSON. */
  async read(): Promise<T | null> {
    let text: string
    try {
      text = await this.#storage.read(this.#path)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
      throw error
    }

    try {
      return JSON.parse(text) as T
    } catch (cause) {
      throw new CorruptFileError(`${this.#path} is not JSON`, { cause })
    }
  }

  /** Serializes the data immediately. Resolves when this data, or the data of a later call, is on disk. */
  write(data: T): Promise<void> {
    this.#pendingJson = this.#serialize(data)
    return this.#coalescedWrite.run()
  }

  async #writePending(): Promise<void> {
    if (this.#failure !== null) throw this.#failure.error

    const text = this.#pendingJson
    // Clear the field so that the JSON text, which can be large, is freed after the write.
    this.#pendingJson = ''

    try {
      await writeFileAtomic(this.#path, text, undefined, this.#storage)
    } catch (error) {
      if (!isDiskFull(error)) this.#failure = { error }
      throw error
    }
  }
}

/** Whether a write ran out of space (disk, quota or `ulimit -f`). Nothing is lost, and a later write may succeed. */
export function isDiskFull(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'EFBIG'].includes((error as NodeJS.ErrnoException).code ?? '')
}
