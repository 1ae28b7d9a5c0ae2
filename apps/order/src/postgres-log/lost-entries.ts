import { appendFile, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { encodeFact, factsAfterLoss, type LogEnd, numberAfterLoss, replaceFile } from '@bazaar/contract'
import type { LogFile } from '../log/log-file.ts'
import type { Fold } from '../log/replicated-log.ts'
import { hasEntry } from './local-copy.ts'
import type { Session } from './session.ts'

/** The file in a member's folder that says how far the log had got before the database lost entries. */
const noteName = 'lost.json'

/**
 * A database loses entries if somebody restores an older dump, or if a standby takes over without them. Customers still have the
 * numbers of those orders, and only the members' copies of the log know these numbers.
 */
export class LostEntries {
  readonly #folder: string
  readonly #allFolders: readonly string[]
  readonly #fold: Fold

  /** `allFolders` are the folders of all members on this machine, because any of them may have had the longest copy. */
  constructor(folder: string, allFolders: readonly string[], fold: Fold) {
    this.#folder = folder
    this.#allFolders = allFolders
    this.#fold = fold
  }

  /** Moves the entries that the database lacks from the copy into a file for the owner, and returns a sentence that says so. */
  async setAside(session: Session, copy: LogFile): Promise<string> {
    const { lastIndex } = copy
    let [kept, lost] = [0, lastIndex]
    while (lost - kept > 1) {
      const between = Math.floor((kept + lost) / 2)
      if (await hasEntry(session, copy, between)) kept = between
      else lost = between
    }
    const path = join(this.#folder, `lost-${new Date().toISOString().replaceAll(':', '')}.jsonl`)
    for (let from = lost; from <= lastIndex; from = copy.reach(from, lastIndex) + 1) {
      await appendFile(path, copy.read(from, copy.reach(from, lastIndex)), { mode: 0o600, flush: true })
    }
    await replaceFile(join(this.#folder, noteName), JSON.stringify(await this.#furthest(this.#fold.end)))
    await copy.truncate(lost)
    return `the database no longer has the entries ${lost} to ${lastIndex}, which are now in ${path}; their order numbers are not used again`
  }

  /** The facts that a leader must write before it takes orders. There are none if the log has got beyond all lost entries. */
  async factsDue(): Promise<string[]> {
    const { end } = this.#fold
    const { lastOrder, position } = await this.#furthest(end)
    if (lastOrder === end.lastOrder && position === end.position) return []
    // A copy may lack the newest entries, so more numbers are skipped than the copies had.
    const nextOrder = lastOrder === end.lastOrder ? lastOrder + 1 : numberAfterLoss(lastOrder)
    return factsAfterLoss({ ...end, position }, nextOrder).map(encodeFact)
  }

  /** The highest order number and the highest position of an event, of this log's end and of all members' notes. */
  async #furthest({ lastOrder, position }: LogEnd): Promise<Omit<LogEnd, 'format'>> {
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
