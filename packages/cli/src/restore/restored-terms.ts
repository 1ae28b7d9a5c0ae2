/**
 * Two logs that share an entry's index and term count as equal up to that entry. A restore therefore gives every entry
 * that it adds or rewrites a term that the old shop never had, so that no old copy passes for the restored log.
 */
import { randomInt } from 'node:crypto'
import { type LogEntry, type RecordChange, recordPaths } from '@bazaar/contract'

/** Far more than the number of elections that the old shop can have held since its backup. */
const minTermOffset = 250_000

/** The offsets of all of a shop's restores add up, and PostgreSQL's advisory locks need terms below 2^28. */
const maxTermOffset = 500_000

/** Returns how much a restore raises the term. It's random, so that two restores of one backup differ too. */
export function pickTermOffset(): number {
  return randomInt(minTermOffset, maxTermOffset)
}

/** Raises an entry's term, along with the IDs of the bodies that the entry names. */
export function raiseTerm(entry: LogEntry, offset: number): LogEntry {
  const term = entry.term + offset
  if (entry.type !== 'records') return { ...entry, term }

  return { ...entry, term, changes: entry.changes.map(change => raiseBodyIds(change, offset)) }
}

/**
 * A body's ID begins with its entry's term. Replicas erase the unreferenced bodies of earlier terms, so a replica that
 * lags would erase a body that kept its old ID.
 */
export function raiseBodyId(id: string, offset: number): string {
  return id.replace(/^\d+/, term => String(Number(term) + offset))
}

function raiseBodyIds(change: RecordChange, offset: number): RecordChange {
  const { path, value, body } = change
  if (body !== undefined) return { ...change, body: { ...body, id: raiseBodyId(body.id, offset) } }
  if (value === undefined || !path.startsWith(recordPaths.bodyLosses)) return change

  // The note about a lost body has that body's ID. With the old ID, the body would count as replaced.
  const loss = JSON.parse(value)
  return { path, value: JSON.stringify({ ...loss, id: raiseBodyId(loss.id, offset) }) }
}
