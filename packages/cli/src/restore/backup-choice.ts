/** Chooses the backup in a destination from which a restore starts, and asks the user if several could be meant. */
import { type BackupDestination, ChangeFolder, type StoredBackup } from '@bazaar/backup'
import { minClockJumpMs } from '@bazaar/contract'
import { alignLeft, CommandLineError, formatCount, formatTextTable, promptUser } from '@bazaar/terminal'
import { findNewestCandidates, findPreviousBackup, listLaterBackups } from './backup-order.ts'
import { findLatestChanges, listMissingBackups } from './restore-changes.ts'
import { ChoiceError, createChoiceError, formatArguments, formatBackupDate, formatTime } from './restore-place.ts'
import { describeReach, formatSize } from './restore-points.ts'

export interface BackupChoice {
  readonly folder: ChangeFolder
  readonly isChosenByUser: boolean
}

/** @param until in Unix milliseconds, and may be infinite */
export async function chooseBackup(
  destination: BackupDestination,
  backups: readonly StoredBackup[],
  until: number,
): Promise<BackupChoice> {
  const early = backups.filter(({ madeAt }) => madeAt <= until)
  const shopIds = [...new Set(backups.map(({ shopId }) => shopId))]
  const candidates: StoredBackup[] = []

  for (const shopId of shopIds) {
    const newest = await dropFalseDate(destination, findNewestCandidates(early, shopId, Date.now()))
    const own = backups.filter(backup => backup.shopId === shopId)
    const misdated = await findMisdatedBackup(destination, own, newest[0], until)
    candidates.push(...(misdated === null ? newest : [misdated]))
  }

  const oldest = shopIds.flatMap(shopId => backups.findLast(backup => backup.shopId === shopId) ?? [])
  const [first] = candidates
  if (first === undefined) {
    const choices = oldest.map(({ name }) => formatArguments(destination, name))
    throw createChoiceError(`${destination.describe()} has no backup from before ${formatTime(until)}`, choices)
  }

  // A shop whose backups are all later may still be the one that the user means.
  candidates.push(...oldest.filter(({ shopId }) => !candidates.some(candidate => candidate.shopId === shopId)))

  const rival =
    candidates.length === 1 && early.includes(first) ? await findRival(destination, early, first, until) : null
  if (rival !== null) candidates.push(rival)

  const isChosenByUser = candidates.length > 1
  const chosen = isChosenByUser ? await askUser(destination, backups, candidates, until) : first

  const folder = await findLatestChanges(destination, backups, chosen, until)

  // The changes of a later backup that is gone can't be restored, and the user has to accept that.
  const missing = (await listMissingBackups(destination, backups, chosen)).find(({ madeAt }) => madeAt <= until)
  if (missing !== undefined) {
    const problem = `the backup ${missing.name} is missing, and the one before it has ${describeReach(folder)}`
    throw createChoiceError(problem, [formatArguments(destination, folder.backupName, Number.POSITIVE_INFINITY)])
  }

  return { folder, isChosenByUser }
}

/** Drops the candidate with the latest date if change files show that its clock was ahead. */
async function dropFalseDate(destination: BackupDestination, candidates: StoredBackup[]): Promise<StoredBackup[]> {
  const [highest, latest] = candidates
  if (highest === undefined || latest === undefined) return candidates

  const listTimes = async ({ name }: StoredBackup) =>
    (await ChangeFolder.list(destination, name)).files.map(({ madeAt }) => madeAt)
  const wasSetBack = (await listTimes(latest)).some(time => time < latest.madeAt - minClockJumpMs)
  const isOvertaken = (await listTimes(highest)).some(time => time > latest.madeAt)
  return wasSetBack || isOvertaken ? [highest] : candidates
}

/** A backup from a clock that ran ahead has a date after `until`. Its changes after the correction have true dates. */
async function findMisdatedBackup(
  destination: BackupDestination,
  backups: readonly StoredBackup[],
  newest: StoredBackup | undefined,
  until: number,
): Promise<StoredBackup | null> {
  const isTrueDate = ({ madeAt }: { madeAt: number }) => madeAt >= (newest?.madeAt ?? 0) && madeAt <= until
  const later = newest === undefined ? backups : listLaterBackups(backups, newest.name).reverse()

  for (const backup of later) {
    const { files } = await ChangeFolder.list(destination, backup.name)
    if (files.some(isTrueDate)) return backup
  }

  return null
}

/** An old server that boots again stores a newer backup, while the real shop goes on adding changes to its own. */
async function findRival(
  destination: BackupDestination,
  backups: readonly StoredBackup[],
  newest: StoredBackup,
  until: number,
): Promise<StoredBackup | null> {
  const getLastTime = async ({ name }: StoredBackup, limit: number) => {
    const { files } = await ChangeFolder.list(destination, name)
    return files.find(({ madeAt }) => madeAt <= limit)?.madeAt ?? 0
  }

  // If the newest has no changes, `findLatestChanges` compares the two.
  const now = Date.now()
  const lastTime = await getLastTime(newest, now)
  const previous = lastTime === 0 ? null : findPreviousBackup(backups, newest, now)
  return previous !== null && (await getLastTime(previous, Math.min(until, now))) > lastTime ? previous : null
}

async function askUser(
  destination: BackupDestination,
  backups: readonly StoredBackup[],
  candidates: readonly StoredBackup[],
  until: number,
): Promise<StoredBackup> {
  const shopCount = new Set(candidates.map(({ shopId }) => shopId)).size
  const isOnePerShop = candidates.length === shopCount
  const subject = isOnePerShop ? 'shop' : 'backup'

  const rows: string[][] = []
  for (const [index, backup] of candidates.entries()) {
    const folder = await findLatestChanges(destination, backups, backup, until)
    const facts = [formatBackupDate(backup), formatSize(backup.bytes), formatCount(backup.sequence)]
    rows.push([
      String(index + 1),
      ...facts,
      describeReach(folder),
      formatArguments(destination, folder.backupName, until),
    ])
  }
  const headings = [subject, alignLeft(isOnePerShop ? 'newest backup' : 'date'), 'size', 'backups made']
  const table = formatTextTable([...headings, alignLeft('followed by'), alignLeft('arguments')], rows)

  const findings = [
    ...(shopCount > 1 ? [`backups of ${shopCount} shops`] : []),
    ...(isOnePerShop ? [] : ['backups whose numbers and dates disagree about which is the newest']),
  ]
  const listing = `${destination.describe()} has ${findings.join(', and ')}:\n${table}`

  if (process.stdin.isTTY) console.log(listing)
  const answer = await promptUser(`Which ${subject} do you want to restore? [1-${candidates.length}] `)
  if (answer === null) throw new ChoiceError(`${listing}\nRun the same command with one of these arguments.`)

  const chosen = candidates[Number(answer) - 1]
  if (chosen !== undefined) return chosen
  throw new CommandLineError(`enter a number from 1 to ${candidates.length}; nothing was restored`)
}
