/** Refuses a restore that would lack changes which the command asks for, and names the nearest choices. */
import {
  type BackupDestination,
  BackupLog,
  ChangeFolder,
  type CheckedRun,
  getEntryTime,
  isSameMark,
  listStoredBackups,
  parseStoredBackup,
  type StoredBackup,
  type StoredChanges,
} from '@bazaar/backup'
import { decodeLogLine, LineCursor, type LogEntry, minClockJumpMs, recordPaths } from '@bazaar/contract'
import { listLaterBackups } from './backup-order.ts'
import { readReplicaLines } from './replica-logs.ts'
import { readStoredBackup } from './restore-changes.ts'
import { createChoiceError, formatArguments, formatTime } from './restore-place.ts'

/** A state that the destination has, and the arguments of `restore` for it. */
interface RestorePoint {
  readonly time: number
  readonly choice: string
}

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

  const { stoppedAt, leftOut } = furthest.finder
  if (stoppedAt === until) return
  if (stoppedAt > until) {
    const problem = `${folder.backupName} was finished after ${formatTime(until)}`
    throw createChoiceError(problem, [formatArguments(destination, folder.backupName)])
  }

  const later = Number.isFinite(until) ? listLaterBackups(await listStoredBackups(destination), folder.backupName) : []
  const lost = folder.files.filter(({ end }) => end.index > furthest.end.index)
  if (lost[0] !== undefined && (leftOut === null || lost.some(({ madeAt }) => madeAt <= until))) {
    const { unusable } = furthest
    const cause = unusable === null ? 'a change file is missing' : `${unusable.name} is damaged or from another shop`
    const span = `from ${formatTime(stoppedAt)} to ${formatTime(lost[0].madeAt)}`
    const choices = [
      formatStop(destination, changes),
      ...later.slice(0, 1).map(({ name }) => formatArguments(destination, name)),
    ]
    throw createChoiceError(`the changes ${span} can't be read, because ${cause}`, choices)
  }

  if (Number.isFinite(until)) await assertClockWasRight(destination, changes, furthest, later)
  if (leftOut === null) await assertShopWasIdle(destination, changes, furthest, later)
}

/** An idle shop sends nothing, so only the next backup can tell that from changes that expired or were never sent. */
async function assertShopWasIdle(
  destination: BackupDestination,
  changes: StoredChanges,
  run: CheckedRun,
  [next, ...later]: readonly StoredBackup[],
): Promise<void> {
  if (next === undefined) return

  const { folder, until } = changes
  const gap = new GapCheck(run, until)
  const log = new BackupLog()
  log.onEntry = entry => gap.observe(entry, log.end.checksum)
  const trailer = await readStoredBackup(destination, next.name, log)

  // The shop keeps sending changes while it makes the next backup, so `run` can end after that backup. `run` then stays
  // the latest state until that backup has change files.
  const isLonger = trailer !== null && run.madeAt >= next.madeAt && run.end.index > log.lastIndex
  const isAhead = isLonger && (await ChangeFolder.list(destination, next.name)).files.length === 0
  if (isAhead) return assertShopWasIdle(destination, changes, run, later)

  const finishedAt = trailer?.madeAt ?? 0
  if (finishedAt > run.madeAt && finishedAt <= until) {
    const problem = `the shop had a later backup than ${folder.backupName} at ${formatTime(until)}`
    throw createChoiceError(problem, [formatArguments(destination, next.name, until)])
  }

  // After a rewind or an archive, the next backup may lack entries. It then can't make up for expired files.
  const sequence = parseStoredBackup({ name: folder.backupName, bytes: 0 })?.sequence
  const hasAllFiles = run.files.length > 0 && sequence === next.sequence - 1
  if (trailer !== null && !gap.isOpen && (gap.continuesRun || hasAllFiles)) return

  const problem = `no change file covers ${formatTime(until)}`
  const choices = [
    formatStop(destination, changes),
    ...(trailer === null ? [] : [formatArguments(destination, next.name)]),
  ]
  throw createChoiceError(`${problem}, and the shop may have changed since ${formatTime(run.madeAt)}`, choices)
}

/** While the shop is paused or its destination fails, only the shop that is about to be replaced has its changes. */
export async function assertShopSentAll(
  destination: BackupDestination,
  changes: StoredChanges,
  dataDirectory: string,
): Promise<void> {
  const { furthest, until } = changes
  if (furthest === null || !Number.isFinite(until)) return

  const { stoppedAt, leftOut } = furthest.finder
  if (stoppedAt === until || leftOut !== null) return

  const gap = new GapCheck(furthest, until)
  for await (const lines of readReplicaLines(dataDirectory)) {
    for (const line = new LineCursor(lines); line.next();) {
      if (line.verify()) gap.observe(decodeLogLine(line.text), line.crc)
    }
  }
  if (!gap.isOpen) return

  const problem = `this shop hasn't sent the changes that it made between ${formatTime(stoppedAt)} and ${formatTime(until)}`
  const rewind = gap.continuesRun ? '' : ', and the choice below undoes its last rewind or archive'
  throw createChoiceError(problem + rewind, [formatStop(destination, changes)])
}

/** The changes from a wrong clock have unknown times, so no time until its correction can be restored. */
async function assertClockWasRight(
  destination: BackupDestination,
  changes: StoredChanges,
  { finder: { stoppedAt, leftOut, isAmbiguous } }: CheckedRun,
  later: readonly StoredBackup[],
): Promise<void> {
  const { folder, until } = changes
  const refuse = ({ time, choice }: RestorePoint) => {
    const problem = `the shop's clock was set back between ${formatTime(stoppedAt)} and ${formatTime(time)}`
    const consequence = `it's unknown which changes came before ${formatTime(until)}`
    return createChoiceError(`${problem}, so ${consequence}`, [formatStop(destination, changes), choice])
  }
  const createPoint = (name: string, time: number) => ({ time, choice: formatArguments(destination, name, time) })
  if (leftOut !== null && isAmbiguous) throw refuse(createPoint(folder.backupName, leftOut.highest))

  const claimedTime = leftOut?.first ?? later[0]?.madeAt
  if (claimedTime === undefined) return

  // Each of these points came after the change dated `claimedTime`. If one is earlier, that change's clock was ahead.
  const newestName = later.at(-1)?.name ?? folder.backupName
  const points: RestorePoint[] = [{ ...createPoint(newestName, Number.POSITIVE_INFINITY), time: Date.now() }]
  if (leftOut !== null) points.push(createPoint(folder.backupName, leftOut.lowest))

  for (const { name, madeAt } of later) {
    const { files } = await ChangeFolder.list(destination, name)
    const fileTime = files.reduce(
      (lowest, file) => (file.madeAt > until ? Math.min(lowest, file.madeAt) : lowest),
      madeAt,
    )
    points.push(
      fileTime < madeAt ? createPoint(name, fileTime) : { time: madeAt, choice: formatArguments(destination, name) },
    )
  }

  const [first] = points.filter(({ time }) => time > until).sort((a, b) => a.time - b.time)
  if (first !== undefined && first.time < claimedTime - minClockJumpMs) throw refuse(first)
}

/** Returns the arguments that restore just what has been found. No check refuses the exact time of a change. */
function formatStop(destination: BackupDestination, { folder, furthest }: StoredChanges): string {
  return formatArguments(destination, folder.backupName, furthest?.finder.stoppedAt)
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

  get isOpen(): boolean {
    return this.continuesRun ? this.#hasLaterChange : this.#hasEntryInBetween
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
