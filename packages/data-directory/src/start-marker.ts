/** Under systemd units, no supervisor remembers that a replica had a log, so a marker file does. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { getProcessNames, maxReplicas } from '@bazaar/contract'
import { pathExists, writeFileAtomic } from './files.ts'

/** A replica exits with this status (`EX_CONFIG`) if every log is lost. systemd then doesn't restart it. */
export const lostLogExitCode = 78

/** The marker is hidden and outside the replica's directory, so that it outlasts `rm -r *`. */
const markerPath = (dataDirectory: string, name: string): string => join(dataDirectory, `.${name}.started`)

/** Call this once the replica's log file exists. */
export async function saveStartMarker(dataDirectory: string, name: string): Promise<void> {
  const path = markerPath(dataDirectory, name)
  if (!pathExists(path)) await writeFileAtomic(path, '')
}

/** If a replica has lost its log and no other has one to copy, starting it would begin an empty shop. Else null. */
export function findLostLogProblem(dataDirectory: string, name: string): string | null {
  const getLogSize = (replica: string) =>
    statSync(join(dataDirectory, replica, 'log.jsonl'), { throwIfNoEntry: false })?.size

  const hasLostLog = pathExists(markerPath(dataDirectory, name)) && getLogSize(name) === undefined
  if (!hasLostLog || getProcessNames('order', maxReplicas).some(getLogSize)) return null

  return (
    'no replica has the order log anymore, so the shop stays closed; stop it, and put their directories back or ' +
    `restore a backup (see docs/operations/aws.md); to begin an empty shop, delete ${markerPath(dataDirectory, 'order-*')}`
  )
}
