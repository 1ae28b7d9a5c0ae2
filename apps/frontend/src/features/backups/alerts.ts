/** Words the problems of the shop's own backups for its owner. */
import { type Alert, type BackupFailure, type BackupListEntry, shellQuote } from '@bazaar/contract'
import type { ChangeBacklog } from './change-backlog.ts'
import type { DestinationProgress } from './schedule.ts'

/** How many of a copy's backups an alert names. */
const maxNamedBackups = 10

/** A change that has waited this long has an alert. */
const maxLagSeconds = 5 * 60

export function describeForeignBackups(backups: readonly BackupListEntry[], location: string): Alert[] {
  const oldest = backups.at(-1)
  if (oldest === undefined) return []

  const names = backups.slice(0, maxNamedBackups).map(({ name }) => name)
  const detail = [...names, ...(backups.length > names.length ? ['…'] : [])].join(', ')
  const problem = `${location} has backups that another copy of this shop wrote: ${detail}.`
  const fix = 'If that copy is still running, stop one of the two. Then move or delete these files, and start a backup.'
  return [{ kind: 'backup-conflict', since: oldest.madeAt, subject: location, detail, message: `${problem} ${fix}` }]
}

export function describeBacklog({ current, lagSeconds }: ChangeBacklog, location: string): Alert[] {
  if (current === null || lagSeconds < maxLagSeconds) return []

  const { cause, message: reason = 'see Settings > Backups in the admin' } = current
  const since = new Date(current.since).toISOString()
  const message = `The changes since ${since} haven't reached ${location}: ${reason}`
  return [{ kind: 'backup-behind', since, subject: location, message, ...(cause && { cause }) }]
}

export function describeUnreadableOption(detail: string, since: number): Alert {
  const message = `The remembered --backup-to gets no backups: ${detail}; restart the shop with --backup-to`
  const subject = '--backup-to'
  return { kind: 'backup-failed', since: new Date(since).toISOString(), cause: 'other', subject, message, detail }
}

export function describeLostOption(subject: string, since: number): Alert {
  const detail = `restart the shop with --backup-to ${shellQuote(subject)}, or with --backup-to off`
  const message = `The shop has made no backups since it was restored or moved; ${detail}`
  return { kind: 'backup-failed', since: new Date(since).toISOString(), cause: 'option-lost', subject, message, detail }
}

export function describeFailure(failure: NonNullable<DestinationProgress['failure']>, location: string): BackupFailure {
  const { at, cause, message, detail } = failure
  const problem =
    cause === 'cleanup-failed' ? `Old backups in ${location} couldn't be deleted` : `The backup to ${location} failed`

  return { at: new Date(at).toISOString(), cause, message: `${problem}: ${message}`, detail }
}
