import type { BackupProblem, BackupTaskOutcome, ShopToBackUp, StoreResult } from '@bazaar/backup'
import { type Clock, recordPaths, sleep } from '@bazaar/contract'
import type { RecordStore } from '../../records/record-store.ts'
import { BackgroundTask } from '../../tasks/background-task.ts'
import { type BackupDestinations, type ConfiguredDestination, lockedBucketProblem } from './destinations.ts'
import type { BackupProgressRecord } from './progress-record.ts'
import { failAttempt, finishAttempt, getNextBackupTime, startAttempt } from './schedule.ts'
import { type BackupTaskRunner, describeInterruption } from './worker-process.ts'

/** How often the job looks at the time. One long timer would miss a clock correction or a new time zone. */
const scheduleCheckIntervalMs = 30_000

/** The pause after the records couldn't be read or written, as during an election. */
const errorPauseMs = 3000

export interface NightlyBackupDeps {
  readonly shop: ShopToBackUp
  readonly records: Pick<RecordStore, 'subscribe'>
  readonly destinations: Pick<BackupDestinations, 'list'>
  readonly progress: BackupProgressRecord
  readonly runTask: BackupTaskRunner
  /** Called after each verified backup. */
  readonly onBackedUp: () => Promise<void>
  readonly getTimeZone: () => Promise<string>
  readonly clock: Clock
  readonly wallClock: () => number
  readonly warn: (message: string) => void
}

/** Makes the backups that are due, one at a time. Run it on one server only. */
export class NightlyBackupJob {
  readonly #deps: NightlyBackupDeps

  constructor(deps: NightlyBackupDeps) {
    this.#deps = deps
  }

  async run(signal: AbortSignal): Promise<void> {
    const { records, clock } = this.#deps
    const task = new BackgroundTask('make the backups that are due', this.#deps)

    while (!signal.aborted) {
      const wakeUp = new AbortController()
      const wake = () => wakeUp.abort()
      const paths = [recordPaths.backupBucket, recordPaths.backupProgress]
      const subscriptions = paths.map(path => records.subscribe(path, wake))
      signal.addEventListener('abort', wake)

      if (await task.attempt(() => this.#makeDueBackup(signal, wakeUp.signal), signal)) {
        await sleep(clock, scheduleCheckIntervalMs, wakeUp.signal)
      } else {
        await sleep(clock, errorPauseMs, signal)
      }

      signal.removeEventListener('abort', wake)
      for (const unsubscribe of subscriptions) unsubscribe()
    }
  }

  /** Makes at most one. Saving its progress wakes the job for the next. `outdated` aborts when the records change. */
  async #makeDueBackup(signal: AbortSignal, outdated: AbortSignal): Promise<void> {
    const { destinations, progress, getTimeZone, wallClock } = this.#deps

    for (const destination of await destinations.list()) {
      const zone = await getTimeZone()
      const current = await progress.get(destination.key)
      const time = wallClock()
      if (outdated.aborted) return

      if (getNextBackupTime(current, time, zone) <= time) return this.#attempt(destination, zone, signal)

      // The last of the night's attempts was cut short, too.
      if (current.state === 'started') return this.#fail(destination, describeInterruption('the shop stopped'))
    }
  }

  async #attempt(destination: ConfiguredDestination, zone: string, signal: AbortSignal): Promise<void> {
    const { progress, onBackedUp, wallClock, warn } = this.#deps
    const outcome = await this.#store(destination, zone, signal)
    if (outcome === null) return
    if ('problem' in outcome) return this.#fail(destination, outcome.problem)

    for (const warning of outcome.result.warnings) warn(`backup to ${destination.location}: ${warning}`)
    await onBackedUp().catch(error => warn(`couldn't record the time of the backup: ${error.message}`))
    await progress.update(destination.key, current => finishAttempt(current, outcome.result, wallClock()))
  }

  /** Returns null if this server stops running the jobs, or the owner changes the bucket, before the backup is done. */
  async #store(
    { key, source, target }: ConfiguredDestination,
    zone: string,
    signal: AbortSignal,
  ): Promise<BackupTaskOutcome<StoreResult> | null> {
    const { shop, records, progress, runTask, wallClock } = this.#deps
    const changed = new AbortController()
    const canceled = AbortSignal.any([signal, changed.signal])
    const unsubscribe = source === 'admin' ? records.subscribe(recordPaths.backupBucket, () => changed.abort()) : null

    try {
      const startedAt = wallClock()
      const shopId = await progress.update(key, current => startAttempt(current, startedAt, zone))
      if (target === null) return { problem: lockedBucketProblem }

      const series = await progress.getSeries(key, shopId, startedAt)
      const outcome = await runTask({ type: 'store', shop, series, target }, canceled).outcome
      return canceled.aborted ? null : outcome
    } finally {
      unsubscribe?.()
    }
  }

  async #fail({ key, location }: ConfiguredDestination, problem: BackupProblem): Promise<void> {
    const { progress, wallClock, warn } = this.#deps
    const { message, detail } = problem

    warn(`the backup to ${location} failed: ${message}${message.includes(detail) ? '' : ` (${detail})`}`)
    await progress.update(key, current => failAttempt(current, problem, wallClock()))
  }
}
