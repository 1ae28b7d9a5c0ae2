import type { ShopToBackUp } from '@bazaar/backup'
import type { BackupListEntry } from '@bazaar/contract'
import type { ConfiguredDestination } from './destinations.ts'
import type { BackupProgressRecord } from './progress-record.ts'
import { mayAnswerCopy, mayRetryEarly, requestEarlyRetry } from './schedule.ts'
import type { BackupTaskRunner } from './worker-process.ts'

/** How many of another copy's backups are remembered for the alert. */
const maxForeignBackups = 100

export interface BackupRequestDeps {
  readonly shop: ShopToBackUp
  readonly progress: BackupProgressRecord
  readonly runTask: BackupTaskRunner
  readonly wallClock: () => number
}

interface Conflict {
  /** The newer backups of another copy, which raise an alert. */
  readonly foreign: readonly BackupListEntry[]
  /** Whether the changes are still being stored. Only then can the backup wait. */
  readonly isRunGoingOn: boolean
}

/** Asks for the full backups that changes wait for, without sending a destination one backup after another. */
export class BackupRequests {
  readonly #deps: BackupRequestDeps

  constructor(deps: BackupRequestDeps) {
    this.#deps = deps
  }

  /**
   * Asks for a full backup to replace `unusableName`, unless one is running, is due, or has already replaced it.
   */
  async request(
    destination: ConfiguredDestination,
    unusableName: string | undefined,
    { foreign, isRunGoingOn }: Conflict = { foreign: [], isRunGoingOn: false },
  ): Promise<void> {
    const { progress, wallClock } = this.#deps
    const { key } = destination
    await this.#saveForeign(key, foreign)

    const current = await progress.get(key)
    const { night, state, isRequested, backups } = current
    if (night === null || state === 'started' || isRequested || backups[0]?.name !== unusableName) return
    if (state === 'failed') return this.retryIfWorking(destination)

    const isAnswer = foreign.length > 0
    if (isAnswer && isRunGoingOn && !mayAnswerCopy(current, wallClock())) return
    await progress.update(key, latest => ({
      ...latest,
      isRequested: true,
      ...(isAnswer && { answeredAt: wallClock() }),
    }))
  }

  /** If the last backup failed, retries it ahead of its schedule, provided that the destination takes a test file. */
  async retryIfWorking({ key, target }: ConfiguredDestination): Promise<void> {
    const { shop, progress, runTask, wallClock } = this.#deps
    const current = await progress.get(key)
    if (target === null || !mayRetryEarly(current, wallClock())) return

    const outcome = await runTask({ type: 'probe', shop, target, lastBackup: current.backups[0] }).outcome
    if ('result' in outcome) await progress.update(key, latest => requestEarlyRetry(latest, wallClock()))
  }

  async #saveForeign(key: string, found: readonly BackupListEntry[]): Promise<void> {
    const { progress } = this.#deps
    const { foreignBackups: known = [] } = await progress.get(key)
    const added = found.slice(0, maxForeignBackups).filter(({ name }) => !known.some(backup => backup.name === name))
    if (added.length === 0) return

    // The names sort by their sequence numbers.
    const newestFirst = [...added, ...known].sort((a, b) => b.name.localeCompare(a.name))
    await progress.update(key, current => ({ ...current, foreignBackups: newestFirst.slice(0, maxForeignBackups) }))
  }
}
