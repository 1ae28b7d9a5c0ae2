/** A backup doesn't have `--backup-to`, so a restored shop that is started without the option makes no backups. */
import type { SharedState } from '../../records/shared-state.ts'
import type { BackupOption } from './backup-option.ts'
import { type BackupDestinations, isOptionKey } from './destinations.ts'
import type { BackupProgressRecord } from './progress-record.ts'

export interface LostOptionDeps {
  readonly shared: Pick<SharedState, 'jobs'>
  readonly option: Pick<BackupOption, 'get' | 'isOff' | 'readProblem'>
  readonly destinations: Pick<BackupDestinations, 'list'>
  readonly progress: BackupProgressRecord
}

/** Returns the `--backup-to` that the shop had before it was restored or got this server, if it has no destination. */
export async function findLostOption(deps: LostOptionDeps): Promise<string | undefined> {
  const { option, destinations, progress, shared } = deps
  if (option.isOff || (await destinations.list()).length > 0 || option.readProblem !== null) return undefined

  // A new server of a cluster or a database keeps the shop's location. It needs the option once it runs the jobs.
  const isMissed = (isTurnedOff?: boolean) =>
    progress.isFromBeforeMove ? isTurnedOff !== true : isTurnedOff === false && shared.jobs.isActive
  return (await progress.list()).findLast(([key, { isTurnedOff }]) => isOptionKey(key) && isMissed(isTurnedOff))?.[0]
}

/** Saves whether `--backup-to` is in use, so that another server can tell a lost value from an unwanted one. */
export async function saveOptionUse({ option, progress }: Pick<LostOptionDeps, 'option' | 'progress'>): Promise<void> {
  const save = (key: string, isTurnedOff: boolean) => progress.update(key, current => ({ ...current, isTurnedOff }))

  const target = await option.get()
  if (target !== null) {
    if ((await progress.get(target.backupTo)).isTurnedOff !== false) await save(target.backupTo, false)
    return
  }

  // Release 3.0 doesn't save `--backup-to off`. If its shop has no value and hasn't moved, the owner turned it off.
  const wasTurnedOff = option.readProblem === null && !progress.isFromBeforeMove
  for (const [key, { isTurnedOff }] of await progress.list()) {
    const isUnwanted = option.isOff ? isTurnedOff !== true : wasTurnedOff && isTurnedOff === undefined
    if (isOptionKey(key) && isUnwanted) await save(key, true)
  }
}
