import { appendFile, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createDataLossEvents, encodeLogEvent, type LogTail, nextOrderNumberAfterDataLoss } from '@bazaar/contract'
import { writeFileAtomic } from '@bazaar/data-directory'
import type { LogFile } from '../log/log-file.ts'
import type { StateMachine } from '../log/replicated-log.ts'
import { databaseHasEntry } from './log-cache.ts'
import type { PostgresSession } from './session.ts'

/** If the database loses log entries, this file records the highest order number and event id issued before the loss. */
const noteName = 'lost.json'

/**
 * Handles entries that the database lost in a failover or through a restored backup. Customers still have those order numbers,
 * so the numbers must not be reused. Only the replicas' local copies of the log still contain them.
 */
export class LostEntryTracker {
  readonly #folder: string
  readonly #allFolders: readonly string[]
  readonly #fold: StateMachine

  constructor(folder: string, allFolders: readonly string[], fold: StateMachine) {
    this.#folder = folder
    this.#allFolders = allFolders
    this.#fold = fold
  }

  /** Moves the entries that the database has lost from the local copy of the log to a `lost-*.jsonl` file. Returns a warning. */
  async quarantine(session: PostgresSession, copy: LogFile): Promise<string> {
    await writeFileAtomic(join(this.#folder, noteName), JSON.stringify(await this.#furthest(this.#fold.end)))
    const { lastIndex } = copy
    let [kept, lost] = [0, lastIndex]

    while (lost - kept > 1) {
      const between = Math.floor((kept + lost) / 2)
      if (await databaseHasEntry(session, copy, between)) kept = between
      else lost = between
    }

    const path = join(this.#folder, `lost-${new Date().toISOString().replaceAll(':', '')}.jsonl`)
    for (let from = lost; from <= lastIndex; from = copy.getBatchEnd(from, lastIndex) + 1) {
      await appendFile(path, copy.read(from, copy.getBatchEnd(from, lastIndex)), { mode: 0o600, flush: true })
    }

    await copy.truncate(lost)
    return `the database no longer has the entries ${lost} to ${lastIndex}, which are now in ${path}; their order numbers are not used again`
  }

  /** Returns log entries that move the order counter past the orders that the database has lost. Empty if none were lost. */
  async getRecoveryPayloads(): Promise<string[]> {
    const { end } = this.#fold
    const { lastOrder, position } = await this.#furthest(end)
    if (lastOrder === end.lastOrder && position === end.position) return []

    // Leaves a gap as a safety margin, because the database may have lost even newer orders that no replica had copied yet.
    const nextOrder = lastOrder === end.lastOrder ? lastOrder + 1 : nextOrderNumberAfterDataLoss(lastOrder)
    return createDataLossEvents({ ...end, position }, nextOrder).map(encodeLogEvent)
  }

  /** The highest order number and event id ever issued, counting those that the database has lost. */
  async #furthest({ lastOrder, position }: LogTail): Promise<Omit<LogTail, 'format'>> {
    for (const folder of this.#allFolders) {
      const note = await readFile(join(folder, noteName), 'utf8')
        .then(JSON.parse)
        .catch(() => ({}))
      lastOrder = Math.max(lastOrder, note.lastOrder ?? 0)
      position = Math.max(position, note.position ?? 0)
    }

    return { lastOrder, position }
  }
}
