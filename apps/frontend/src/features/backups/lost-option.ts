/** A backup doesn't have `--backup-to`, so a restored shop that is started without the option makes no backups. */
import type { BackupOption } from './backup-option.ts'
import { type BackupDestinations, isOptionKey } from './destinations.ts'
import type { BackupProgressRecord } from './progress-record.ts'

export interface LostOptionDeps {
  readonly option: Pick<BackupOption, 'get' | 'isOff' | 'readProblem'>
  readonly destinations: Pick<BackupDestinations, 'list'>
  readonly progress: BackupProgressRecord
}

/** Returns the `--backup-to` that the shop had before it was restored or moved, if it has no destination now. */
export async function findLostOption({ option, destinations, progress }: LostOptionDeps): Promise<string | undefined> {
  if (option.isOff || !progress.isFromBeforeMove) return undefined
  if ((await destinations.list()).length > 0 || option.readProblem !== null) return undefined

  return (await progress.list()).findLast(([key, { isTurnedOff }]) => isOptionKey(key) && !isTurnedOff)?.[0]
}

/** Saves whether `--backup-to` is in use, so that a later restore or move can tell a lost value from an unwanted one. */
export async function saveOptionUse({ option, progress }: LostOptionDeps): Promise<void> {
  const target = await option.get()
  const isUnwanted = option.isOff || (target === null && option.readProblem === null && !progress.isFromBeforeMove)

  for (const [key, { isTurnedOff = false }] of await progress.list()) {
    const hasChanged = isTurnedOff ? key === target?.backupTo : isUnwanted && isOptionKey(key)
    if (hasChanged) await progress.update(key, current => ({ ...current, isTurnedOff: !isTurnedOff }))
  }
}
