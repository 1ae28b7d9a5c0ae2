/**
 * Keeps backups out of the directory that an unmounted disk leaves behind. Each server remembers for itself which kind
 * of disk the directory was on, because a replacement server may have only one.
 */
import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { shellQuote } from '@bazaar/contract'
import { localFilePath, readJsonFile, readMachineId, writeFileAtomic } from '@bazaar/data-directory'
import { DestinationError } from '../destinations/destination.ts'

/** The disk of the data directory, that of the operating system, or one that is neither. */
type Disk = 'data' | 'system' | 'separate'

interface SavedDisk {
  readonly path: string
  readonly disk: Disk
  /** After an unmount, the directory is on the disk of this path's parent, which may be separate too, like `/home`. */
  readonly mountPoint: string
  /** Differs once the data directory has been copied, or moved to another server. */
  readonly server: string
}

/** Returns the disk that has `path`, or would get it. Device numbers can change with a reboot, so none is saved. */
export function findDisk(path: string, dataDirectory: string): Disk {
  const device = getDevice(path)
  if (device === getDevice(dataDirectory)) return 'data'
  return device === getDevice('/') ? 'system' : 'separate'
}

/**
 * Throws if the directory has left its disk. If it has the last backup, the owner moved it on purpose. An older backup
 * proves nothing, because it may have been under the mount point all along.
 */
export async function assertDiskIsMounted(path: string, dataDirectory: string, lastBackupName?: string): Promise<void> {
  if (lastBackupName !== undefined && existsSync(join(path, lastBackupName))) return

  const file = localFilePath(dataDirectory, 'backupDisk')
  const fix = `mount the backup disk, or, to back up here from now on, run: rm ${shellQuote(file)}`
  const saved = await readJsonFile<SavedDisk | null>(file, null).catch(error => {
    throw new DestinationError('other', `${error.message}, so ${path} may be on the wrong disk; ${fix}`)
  })
  if (saved?.path !== path || saved.server !== (await identifyServer(dataDirectory))) return

  const disk = findDisk(path, dataDirectory)
  const parent = dirname(saved.mountPoint)
  const hasLeft = disk === 'separate' ? getDevice(path) === getDevice(parent) : disk !== saved.disk
  if (!hasLeft || saved.disk === 'data') return

  const places = { data: "the data directory's disk", system: 'the system disk', separate: `the disk of ${parent}` }
  const problem = `${path} was on another disk, but is now on ${places[disk]} and lacks the last backup`
  throw new DestinationError('missing-bucket', `${problem}; ${fix}`)
}

/** Saves which disk has the shop's last backup. It never fails, because a full data disk needs backups too. */
export async function rememberDisk(path: string, dataDirectory: string, lastBackupName: string): Promise<void> {
  const file = localFilePath(dataDirectory, 'backupDisk')

  try {
    const current: SavedDisk = {
      path,
      disk: findDisk(path, dataDirectory),
      mountPoint: findMountPoint(realpathSync(path)),
      server: await identifyServer(dataDirectory),
    }

    // The disk may have been unmounted since the caller wrote to it.
    if (!existsSync(join(path, lastBackupName))) return

    const saved = await readJsonFile(file, null).catch(() => null)
    if (!isDeepStrictEqual(saved, current)) await writeFileAtomic(file, `${JSON.stringify(current)}\n`)
  } catch {
    // The next backup or change file tries again.
  }
}

async function identifyServer(dataDirectory: string): Promise<string> {
  return `${await readMachineId()} ${statSync(dataDirectory).ino}`
}

function findMountPoint(path: string): string {
  const parent = dirname(path)
  return parent === path || getDevice(parent) !== getDevice(path) ? path : findMountPoint(parent)
}

function getDevice(path: string): number {
  return existsSync(path) ? statSync(path).dev : getDevice(dirname(path))
}
