/**
 * A disk snapshot keeps the inode of the data directory, so a shop on one server also remembers that server's ID. The
 * ID isn't part of the location, because a location that was stored without it would then look like another shop's.
 */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { readJsonFile, writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'

export interface SavedMachineId {
  /** The location that the shop had on that server. */
  readonly location: string
  /** As `readMachineId` returns it. */
  readonly machineId: string
}

/** Marks a data directory as a copy on every server. `infra/instance/volume.sh` writes this too. */
export const unconfirmedMachineId = 'unconfirmed'

/** With these errors, the system has no ID that the shop could ever read. */
const noMachineIdCodes = ['ENOENT', 'EACCES', 'EISDIR']

/** Returns a hash of this server's ID, which systemd treats as confidential. Returns '' if the server has none. */
export async function readMachineId(path = '/etc/machine-id'): Promise<string> {
  const text = await readFile(path, 'utf8').catch(error => {
    if (noMachineIdCodes.includes(error.code)) return ''
    throw error
  })

  // A system image has this word in place of an ID until its first boot.
  const id = text.trim()
  if (id === '' || id === 'uninitialized') return ''

  return createHash('sha256').update(`bazaar ${id}`).digest('hex')
}

/** Returns the server on which this shop last ran as the real one, or null. A damaged file counts as unconfirmed. */
export function readSavedMachineId(
  dataDirectory: string,
): Promise<SavedMachineId | typeof unconfirmedMachineId | null> {
  return readJsonFile<SavedMachineId | null>(localFilePath(dataDirectory, 'machineId'), null).catch(error => {
    if (error.isDamaged) return unconfirmedMachineId
    throw error
  })
}

export function saveMachineId(dataDirectory: string, saved: SavedMachineId): Promise<void> {
  return writeFileAtomic(localFilePath(dataDirectory, 'machineId'), `${JSON.stringify(saved)}\n`)
}
