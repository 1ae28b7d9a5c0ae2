import { statfs } from 'node:fs/promises'
import { toDiskSpace } from '@bazaar/data-directory'
import { DestinationError } from '../destinations/destination.ts'
import type { BackupOutput } from '../format/backup-file.ts'

/** A backup leaves this much of a disk free, or this share of a small one, because the orders may be on it too. */
const reservedBytes = 1024 ** 3
const reservedShare = 0.05

/** The free space is measured again after this much has been written. */
const bytesPerMeasurement = 1024 * 1024

/** Wraps a backup's output, so that it fails before the backup fills the disk that `directory` is on. */
export function guardFreeSpace(directory: string, output: BackupOutput): BackupOutput {
  let unmeasuredBytes = bytesPerMeasurement

  return async bytes => {
    unmeasuredBytes += bytes.length
    if (unmeasuredBytes >= bytesPerMeasurement) {
      unmeasuredBytes = 0
      await assertSpaceLeft(directory, bytes.length + bytesPerMeasurement)
    }

    await output(bytes)
  }
}

export async function assertSpaceLeft(directory: string, neededBytes: number): Promise<void> {
  // If the directory is unusable, writing to it gives the better error.
  const disk = await statfs(directory).catch(() => null)
  if (disk === null) return

  const { freeBytes, totalBytes } = toDiskSpace(disk)
  if (freeBytes - neededBytes >= Math.min(reservedBytes, totalBytes * reservedShare)) return

  const problem = `the disk of ${directory} is almost full`
  throw new DestinationError('full', `${problem}; free up space, or choose another directory with --backup-to`)
}
