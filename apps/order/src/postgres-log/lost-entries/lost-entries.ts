import { randomUUID } from 'node:crypto'
import { appendFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import {
  createDataLossEvents,
  encodeLogEvent,
  type LogTail,
  nextOrderNumberAfterDataLoss,
  nextPositionAfterDataLoss,
} from '@bazaar/contract'
import { readReplaceableJsonFile, syncDirectory, writeFileAtomic } from '@bazaar/data-directory'
import type { LogFile } from '../../log/log-file.ts'
import type { StateMachine } from '../../log/replicated-log.ts'
import type { PostgresSession } from '../database/session.ts'
import { checkShopPresence } from '../database/shop-presence.ts'
import { statements } from '../sql/statements.ts'

/**
 * If the database loses log entries, this file records the highest order number and event id issued before the loss.
 */
const highWaterMarksFileName = 'lost.json'

/** `lost.json` also lists the losses that the replica has noticed. It keeps this many of the latest. */
const maxListedLosses = 100

/** A file of lost entries. `at` is when the loss was noticed, in ms since 1970. */
export interface SavedLoss {
  readonly id: string
  readonly path: string
  readonly at: number
}

type LossState = Partial<LogTail> & { readonly losses?: readonly SavedLoss[] }

/**
 * Handles entries that the database lost in a failover or a restore. Customers still have those order numbers, so they
 * must not be reused. Only the replicas' local log caches still contain them.
 */
export class LostEntryTracker {
  readonly #directory: string
  readonly #replicaDirectories: readonly string[]
  readonly #stateMachine: StateMachine

  constructor(directory: string, replicaDirectories: readonly string[], stateMachine: StateMachine) {
    this.#directory = directory
    this.#replicaDirectories = replicaDirectories
    this.#stateMachine = stateMachine
  }

  /** Moves the entries that the database lost from the cache to a `lost-*.jsonl` file. Returns a warning to log. */
  async quarantine(session: PostgresSession, cache: LogFile): Promise<string> {
    const { lastIndex } = cache
    const firstLostIndex = await findFirstLostIndex(session, cache)
    // If every entry is missing, the tables may have been emptied for a restore since this session began. The check
    // then throws, so that this replica keeps its cache and waits for the restore.
    if (firstLostIndex === 1) await checkShopPresence(session, { mayBeNew: false })

    const timestamp = new Date().toISOString().replaceAll(':', '')
    const path = join(this.#directory, `lost-${timestamp}.jsonl`)

    let batchStart = firstLostIndex
    while (batchStart <= lastIndex) {
      const batchEnd = cache.getBatchEnd(batchStart, lastIndex)
      // The cache reuses its buffer, so another read during the write would overwrite the lines.
      await appendFile(path, Buffer.from(cache.read(batchStart, batchEnd)), { mode: 0o600, flush: true })
      batchStart = batchEnd + 1
    }

    await syncDirectory(this.#directory)

    // Frontends may have cached data from the lost entries, and they drop it only when event IDs jump ahead. Another
    // server may already have issued IDs beyond the lost ones, and then no jump would seem necessary. To force one,
    // record every ID below the next jump's target as issued.
    const { end } = this.#stateMachine
    const marks = await this.#readHighWaterMarks({ ...end, position: nextPositionAfterDataLoss(end.position) - 1 })
    const { losses: earlierLosses = [] } = await readLossState(this.#directory)
    const losses = [...earlierLosses, { id: randomUUID(), path, at: Date.now() }].slice(-maxListedLosses)
    await writeFileAtomic(join(this.#directory, highWaterMarksFileName), JSON.stringify({ ...marks, losses }))

    await cache.truncate(firstLostIndex)
    return (
      `the database no longer has the entries ${firstLostIndex} to ${lastIndex}, which are now in ${path}; ` +
      'their remaining order numbers will be skipped'
    )
  }

  /** Lists the losses that any replica on this server has noticed. */
  async listLosses(): Promise<SavedLoss[]> {
    const all: SavedLoss[] = []
    for (const directory of this.#replicaDirectories) {
      const { losses = [] } = await readLossState(directory)
      // The data directory may have moved since the path was saved, so use only the file's name from it.
      all.push(...losses.map(loss => ({ ...loss, path: join(directory, basename(loss.path)) })))
    }

    return all
  }

  /**
   * Returns the log entries that make order numbers and event IDs jump past those that the database has lost. Returns
   * none if nothing was lost, or if the log has jumped already.
   */
  async getRecoveryPayloads(): Promise<string[]> {
    const { end } = this.#stateMachine
    const { lastOrder, position } = await this.#readHighWaterMarks(end)
    if (lastOrder === end.lastOrder && position === end.position) return []

    // Leave a gap as a safety margin: the database may have lost even newer orders that no replica had cached yet.
    const nextOrder = lastOrder === end.lastOrder ? lastOrder + 1 : nextOrderNumberAfterDataLoss(lastOrder)
    return createDataLossEvents({ ...end, position }, nextOrder).map(encodeLogEvent)
  }

  /** The highest order number and event id ever issued, counting those that the database has lost. */
  async #readHighWaterMarks({ lastOrder, position }: LogTail): Promise<Omit<LogTail, 'format'>> {
    for (const directory of this.#replicaDirectories) {
      const saved = await readLossState(directory)
      lastOrder = Math.max(lastOrder, saved.lastOrder ?? 0)
      position = Math.max(position, saved.position ?? 0)
    }

    return { lastOrder, position }
  }
}

/** Whether the database has the same entry at `index` as the cache. A failover or a restore can lose entries. */
export async function databaseHasEntry(session: PostgresSession, cache: LogFile, index: number): Promise<boolean> {
  if (index === 0) return true

  const databaseLine = await session.queryValue(statements.selectLine, [index])
  const cachedLine = cache.read(index, index).toString('latin1').trimEnd()
  return cachedLine === databaseLine
}

function readLossState(directory: string): Promise<LossState> {
  return readReplaceableJsonFile<LossState>(join(directory, highWaterMarksFileName), {})
}

/** Finds the first cached entry that the database lacks by binary search. The last cached entry must be lost. */
async function findFirstLostIndex(session: PostgresSession, cache: LogFile): Promise<number> {
  let keptIndex = 0
  let lostIndex = cache.lastIndex

  while (lostIndex - keptIndex > 1) {
    const middle = Math.floor((keptIndex + lostIndex) / 2)
    if (await databaseHasEntry(session, cache, middle)) keptIndex = middle
    else lostIndex = middle
  }

  return lostIndex
}
