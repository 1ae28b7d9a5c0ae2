/** Refuses a restore that would lack changes which the command asks for, and names the nearest choices. */
import {
  type BackupDestination,
  BackupLog,
  ChangeFolder,
  type CheckedRun,
  getEntryTime,
  isSameMark,
  listStoredBackups,
  type StoredBackup,
  type StoredChanges,
} from '@bazaar/backup'
import { decodeLogLine, LineCursor, type LogEntry, minClockJumpMs, recordPaths } from '@bazaar/contract'
import { listLaterBackups } from './backup-order.ts'
import { readReplicaLines } from './replica-logs.ts'
import { readStoredBackup } from './restore-changes.ts'
import { createChoiceError, formatArguments, formatTime } from './restore-place.ts'

/** The records that a shop rewrites by itself, even while nobody uses it. */
const routinePaths: readonly string[] = [
  recordPaths.lastBackup,
  recordPaths.backupProgress,
  recordPaths.backupBacklogs,
  recordPaths.sessions,
  recordPaths.stripeFeed,
  recordPaths.stripeUsage,
  recordPaths.stripeProblems,
  recordPaths.reconciliation,
]

/** Call this once the changes have been read. */
export async function assertNoGap(destination: BackupDestination, changes: StoredChanges): Promise<void> {
  // The reader of a damaged backup reports that.
  const { furthest, folder, until } = changes
  if (furthest === null) return

  const { stoppedAt, nextTime } = furthest.finder
  const formatStop = (time?: number) => formatArguments(destination, folder.backupName, time)
  if (stoppedAt > until) throw createChoiceError(`${folder.backupName} was finished after that time`, [formatStop()])
  if (stoppedAt === until) return

  const later = Number.isFinite(until) ? listLaterBackups(await listStoredBackups(destination), folder.backupName) : []
  const [next] = later
  const choices = [formatStop(stoppedAt), ...(next === undefined ? [] : [formatArguments(destination, next.name)])]

  const lost = folder.files.filter(({ end }) => end.index > furthest.end.index)
  const isAffected = nextTime === null || lost.some(({ madeAt }) => madeAt <= until)
  if (lost[0] !== undefined && isAffected) {
    const { unusable } = furthest
    const cause = unusable === null ? 'a change file is missing' : `${unusable.name} is damaged or from another shop`
    const span = `from ${formatTime(stoppedAt)} to ${formatTime(lost[0].madeAt)}`
    throw createChoiceError(`the changes ${span} can't be read, because ${cause}`, choices)
  }

  if (Number.isFinite(until)) await assertClockWasRight(destination, changes, furthest, later)
  if (nextTime !== null || next === undefined) return

  // An idle shop sends nothing, so only the next backup can tell that from changes that expired or were never sent.
  const gap = new GapCheck(furthest, until)
  const log = new BackupLog()
  log.onEntry = entry => gap.observe(entry, log.end.checksum)
  const isReadable = (await readStoredBackup(destination, next.name, log)) !== null
  if (isReadable && !gap.isOpen) return

  const problem = `no change file covers that time, and the shop may have changed since ${formatTime(stoppedAt)}`
  throw createChoiceError(problem, isReadable ? choices : choices.slice(0, 1))
}

/** During an outage of the destination, only the shop that is about to be replaced has its latest changes. */
export async function assertShopSentAll(
  destination: BackupDestination,
  { furthest, folder, until }: StoredChanges,
  dataDirectory: string,
): Promise<void> {
  if (furthest === null || !Number.isFinite(until)) return

  const { stoppedAt, nextTime } = furthest.finder
  if (stoppedAt === until || nextTime !== null) return

  const gap = new GapCheck(furthest, until)
  for await (const lines of readReplicaLines(dataDirectory)) {
    for (const line = new LineCursor(lines); line.next();) {
      if (line.verify() && line.index >= furthest.end.index) gap.observe(decodeLogLine(line.text), line.crc)
    }
  }
  if (!gap.continuesRun || !gap.isOpen) return

  const problem = `this shop has changes from between ${formatTime(stoppedAt)} and that time that it hasn't sent`
  throw createChoiceError(problem, [formatArguments(destination, folder.backupName, stoppedAt)])
}

/** The changes from a clock that ran ahead have unknown times, so no time until its correction can be restored. */
async function assertClockWasRight(
  destination: BackupDestination,
  { folder, until }: StoredChanges,
  { finder }: CheckedRun,
  later: readonly StoredBackup[],
): Promise<void> {
  const claimedTime = finder.nextTime ?? later[0]?.madeAt
  if (claimedTime === undefined) return

  // All of these came after `claimedTime`, so a lower one shows that the clock was set back.
  const points = [
    {
      time: Date.now(),
      choice: formatArguments(destination, later.at(-1)?.name ?? folder.backupName, Number.POSITIVE_INFINITY),
    },
    { time: finder.lowestLaterTime, choice: formatArguments(destination, folder.backupName, finder.lowestLaterTime) },
  ]
  for (const { name, madeAt } of later) {
    const { files } = await ChangeFolder.list(destination, name)
    const time = files.reduce((lowest, file) => (file.madeAt > until ? Math.min(lowest, file.madeAt) : lowest), madeAt)
    points.push({ time, choice: formatArguments(destination, name, time === madeAt ? undefined : time) })
  }

  const [first] = points.filter(({ time }) => time > until).sort((a, b) => a.time - b.time)
  if (first === undefined || first.time >= claimedTime - minClockJumpMs) return

  const problem = `the shop's clock was ahead at some point between ${formatTime(finder.stoppedAt)} and ${formatTime(first.time)}, so it's unknown which changes came before that time`
  throw createChoiceError(problem, [formatArguments(destination, folder.backupName, finder.stoppedAt), first.choice])
}

/** Looks in a later log of the shop for changes that came after a run, but before `--until`. */
class GapCheck {
  /** False if the shop has gone back or was archived since. The later log's indexes then say nothing. */
  continuesRun = false
  readonly #run: CheckedRun
  readonly #until: number
  #hasLaterChange = false
  #hasEntryInBetween = false

  constructor(run: CheckedRun, until: number) {
    this.#run = run
    this.#until = until
  }

  /** A log that doesn't continue the run may have dropped entries, so it can't make up for expired change files. */
  get isOpen(): boolean {
    return this.continuesRun ? this.#hasLaterChange : this.#hasEntryInBetween || this.#run.files.length === 0
  }

  observe(entry: LogEntry, checksum: number): void {
    const { end, madeAt } = this.#run
    this.continuesRun ||= isSameMark({ index: entry.index, checksum }, end)

    const time = getEntryTime(entry)
    if (time === undefined || time > this.#until) return

    this.#hasLaterChange ||= entry.index > end.index && !isRoutine(entry)
    this.#hasEntryInBetween ||= time > madeAt
  }
}

function isRoutine(entry: LogEntry): boolean {
  return entry.type === 'records' && entry.changes.every(({ path }) => routinePaths.some(each => path.startsWith(each)))
}
