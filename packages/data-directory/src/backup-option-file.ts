/** Remembers `--backup-to`, so that a restart without the option doesn't end the backups. */
import { rm } from 'node:fs/promises'
import { readJsonFile, syncDirectory, writeFileAtomic } from './files.ts'
import { localFilePath } from './local-files.ts'

/** A bucket's access key isn't saved. It stays in the environment. */
export interface SavedBackupOption {
  readonly backupTo: string
  /** These are '' for a directory, and where the environment had none. */
  readonly endpoint: string
  readonly region: string
}

/** Returns null if nothing is remembered. Throws if the file is damaged or can't be read. */
export async function readSavedBackupOption(dataDirectory: string): Promise<SavedBackupOption | null> {
  const path = localFilePath(dataDirectory, 'backupOption')
  const saved = await readJsonFile<SavedBackupOption | undefined>(path, undefined)
  if (saved === undefined) return null

  const isComplete = [saved?.backupTo, saved?.endpoint, saved?.region].every(value => typeof value === 'string')
  if (!isComplete) throw new Error(`${path} cannot be read: it has no destination`)
  return saved
}

export function saveBackupOption(dataDirectory: string, option: SavedBackupOption): Promise<void> {
  return writeFileAtomic(localFilePath(dataDirectory, 'backupOption'), `${JSON.stringify(option)}\n`)
}

export async function forgetBackupOption(dataDirectory: string): Promise<void> {
  await rm(localFilePath(dataDirectory, 'backupOption'), { force: true })
  await rm(localFilePath(dataDirectory, 'backupDisk'), { force: true })
  await syncDirectory(dataDirectory)
}
