/**
 * A marker file remembers that a single server had a log. Under systemd units, the replicas save it at once. Under
 * `up`, it's saved once the shop has its owner's products, so that a sample shop can begin again.
 */
import { statSync } from 'node:fs'
import { open, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { getProcessNames, maxReplicas } from '@bazaar/contract'
import { pathExists, syncDirectory } from './files.ts'
import { localFilePath } from './local-files.ts'

/** A replica exits with this status (`EX_CONFIG`) if it could open an empty shop. systemd then doesn't restart it. */
export const lostLogExitCode = 78

export const lostLogProblem = 'no replica has the order log anymore, so the shop stays closed'

const firstEntryPollIntervalMs = 100

/** The marker is hidden and outside the replicas' directories, so that it outlasts `rm -r *`. */
const markerPath = (dataDirectory: string): string => localFilePath(dataDirectory, 'startMarker')
const logPath = (dataDirectory: string, name: string): string => join(dataDirectory, name, 'log.jsonl')
const hasEntries = (path: string): boolean => (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0

/** Saves the marker once this replica's log has an entry. */
export async function saveStartMarker(dataDirectory: string, name: string): Promise<void> {
  if (pathExists(markerPath(dataDirectory))) return

  const path = logPath(dataDirectory, name)
  while (!hasEntries(path)) await sleep(firstEntryPollIntervalMs, undefined, { ref: false })

  // After a power failure, the marker must not exist without that entry.
  await using log = await open(path)
  await log.sync()
  await writeFile(markerPath(dataDirectory), '')
  await syncDirectory(dataDirectory)
}

/** Returns a message if the shop once had a log, and no replica's directory has one now. Otherwise, returns null. */
export function findLostLogProblem(dataDirectory: string): string | null {
  const logPaths = getProcessNames('order', maxReplicas).map(name => logPath(dataDirectory, name))
  if (!pathExists(markerPath(dataDirectory)) || logPaths.some(hasEntries)) return null

  return lostLogProblem
}
