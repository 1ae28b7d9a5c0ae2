import { CoalescedCall } from '@bazaar/contract'
import { type FileStorage, localFileStorage, writeFileAtomic } from '@bazaar/data-directory'
import type { Adapter } from 'lowdb'

/** The file exists but is not valid JSON. This means damage, because writes replace the file atomically. */
export class CorruptFileError extends Error {
  override readonly name = 'CorruptFileError'
}

/**
 * A small JSON file that survives a power cut, as an adapter for the lowdb library. Of several waiting writes, only the last is
 * written. After a full disk, the caller may retry. After any other write error, the state of the disk is unknown, so all later
 * writes fail and the caller should crash ("Can Applications Recover from fsync Failures?", ATC '20).
 */
export class DurableJSONFile<T> implements Adapter<T> {
  readonly #path: string
  readonly #disk: FileStorage
  #text = ''
  readonly #replacement = new CoalescedCall(() => this.#replace())
  #failure: { error: unknown } | null = null

  /** The file need not exist, but its folder must. */
  constructor(path: string, disk: FileStorage = localFileStorage) {
    this.#path = path
    this.#disk = disk
  }

  /** The data, or null when there is no file. Throws a `CorruptFileError` when it is not JSON. */
  async read(): Promise<T | null> {
    let text: string
    try {
      text = await this.#disk.read(this.#path)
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

  /** Serializes the data at once. Resolves when this data, or the data of a later call, is on disk. */
  write(data: T): Promise<void> {
    this.#text = `${JSON.stringify(data)}\n`
    return this.#replacement.run()
  }

  async #replace(): Promise<void> {
    if (this.#failure !== null) throw this.#failure.error

    const text = this.#text
    // Clears the field so that the JSON text, which can be large, is freed after the write.
    this.#text = ''
    try {
      await writeFileAtomic(this.#path, text, undefined, this.#disk)
    } catch (error) {
      if (!isDiskFull(error)) this.#failure = { error }
      throw error
    }
  }
}

/** Whether a write failed for lack of room (disk, quota or `ulimit -f`). Nothing is lost, and a later write may succeed. */
export function isDiskFull(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'EFBIG'].includes((error as NodeJS.ErrnoException).code ?? '')
}
