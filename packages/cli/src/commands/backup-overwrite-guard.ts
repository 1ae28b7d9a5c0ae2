import { statSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { type BackupTrailer, isLogLine, parseTrailer } from '@bazaar/backup'
import { decodeLogLine, LineCursor, type LogEntry, maxLogLineBytes, shellQuote } from '@bazaar/contract'
import { CommandLineError } from '@bazaar/terminal'
import { describeOrder, isNewOrder, type NewOrderEntry } from '../restore/order-identity.ts'

/** How much of an existing backup is read at a time, from its end. It holds the longest log line or trailer. */
const readBackwardBytes = 2 * maxLogLineBytes

/**
 * Keeps a backup from being replaced with that of another shop, such as the new, empty shop after a lost disk. It
 * watches this shop's log go by, and looks for the last order of the existing backup.
 */
export class OverwriteGuard {
  readonly #file: string
  readonly #lastOrder: NewOrderEntry | null
  readonly #hadStore: boolean
  /** This shop's order with the same number as `#lastOrder`. */
  #counterpart: NewOrderEntry | null = null
  /** Orders up to this number may have been archived. */
  #archivedUpTo = 0

  private constructor(file: string, lastOrder: NewOrderEntry | null, hadStore: boolean) {
    this.#file = file
    this.#lastOrder = lastOrder
    this.#hadStore = hadStore
  }

  /** Returns null if there is nothing to protect, because `file` isn't a complete backup. */
  static async open(file: string): Promise<OverwriteGuard | null> {
    if (file === '-' || !statSync(file, { throwIfNoEntry: false })?.isFile()) return null

    await using handle = await open(file).catch(error => {
      if (error.code !== 'EACCES') throw error
      throw new CommandLineError(
        `${shellQuote(file)} was not replaced, because it isn't readable and may be another shop's backup; ` +
          'fix its permissions, choose another file, or overwrite it with --force',
      )
    })

    const trailer = await readTrailer(handle)
    if (trailer === null) return null

    const lastOrder = trailer.orders === 0 ? null : await findLastOrder(handle)
    return new OverwriteGuard(file, lastOrder, trailer.access?.hasStore === true)
  }

  observe(entry: LogEntry): void {
    if (isNewOrder(entry) && entry.number === this.#lastOrder?.number) this.#counterpart = entry
    if (entry.type === 'restored' && entry.since !== undefined) this.#archivedUpTo = entry.lastOrder
  }

  /** Call this after the whole log has been observed. */
  assertSameShop({ hasStore }: { hasStore: boolean }): void {
    const difference = this.#findDifference(hasStore)
    if (difference === null) return

    throw new CommandLineError(
      `${shellQuote(this.#file)} was not replaced, because ${difference}; ` +
        'restore that backup, choose another file, or overwrite it with --force',
    )
  }

  #findDifference(hasStore: boolean): string | null {
    const order = this.#lastOrder
    if (order === null) return this.#hadStore && !hasStore ? 'it has an online store, and this shop has none' : null

    const mayBeArchived = order.number <= this.#archivedUpTo
    const counterpart = this.#counterpart
    if (counterpart === null) return mayBeArchived ? null : `it has order ${order.number}, and this shop doesn't`

    // Archiving rewrites the times that `bazaar clock` has corrected.
    const isSameTime = this.#archivedUpTo > 0 || counterpart.at === order.at
    const isSame = isSameTime && describeOrder(counterpart) === describeOrder(order)
    return isSame ? null : `its order ${order.number} differs from this shop's`
  }
}

async function readTrailer(handle: FileHandle): Promise<BackupTrailer | null> {
  const tail = await readBefore(handle, (await handle.stat()).size)
  return parseTrailer(tail.toString('latin1', tail.lastIndexOf('\n', -2) + 1))
}

/** Reads backward, because the last order is near the end of a file that may have gigabytes. */
async function findLastOrder(handle: FileHandle): Promise<NewOrderEntry | null> {
  let end = (await handle.stat()).size

  while (end > 0) {
    const chunk = await readBefore(handle, end)
    const line = new LineCursor(chunk)

    let lastOrder: NewOrderEntry | null = null
    while (line.next()) {
      const entry = isLogLine(line.text) && line.verify() ? decodeLogLine(line.text) : null
      if (entry !== null && isNewOrder(entry)) lastOrder = entry
    }
    if (lastOrder !== null) return lastOrder

    // A chunk may start in the middle of a line. The next chunk overlaps it, so that it has that whole line.
    end = end > readBackwardBytes ? end - readBackwardBytes + maxLogLineBytes : 0
  }

  return null
}

async function readBefore(handle: FileHandle, end: number): Promise<Buffer> {
  const length = Math.min(end, readBackwardBytes)
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(length), 0, length, end - length)
  return buffer.subarray(0, bytesRead)
}
