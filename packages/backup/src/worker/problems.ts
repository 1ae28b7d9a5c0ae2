import { type BackupFailureCause, BazaarError, ConnectionError } from '@bazaar/contract'
import { DestinationError, type DestinationProblem } from '../destinations/destination.ts'
import { InvalidLogLineError } from '../format/backup-log.ts'
import { UnusableBackupError } from '../format/errors.ts'
import type { BackupProblem } from './tasks.ts'

const causeByDestinationProblem: Partial<Record<DestinationProblem, BackupFailureCause>> = {
  'private-address': 'private-address',
  unreachable: 'unreachable',
  'wrong-key': 'credentials-rejected',
  'missing-bucket': 'bucket-missing',
  'no-permission': 'access-denied',
  full: 'disk-full',
}

/** Words an error for the owner: what went wrong, and what to do about it. */
export function describeBackupProblem(error: unknown, { isDirectory }: { isDirectory: boolean }): BackupProblem {
  const detail = error instanceof Error ? error.message : String(error)

  if (error instanceof DestinationError) {
    const cause = causeByDestinationProblem[error.problem] ?? 'other'
    return { cause: isDirectory && cause !== 'disk-full' ? 'not-writable' : cause, message: detail, detail }
  }
  if (error instanceof UnusableBackupError) {
    const message = "it was damaged when it was read back; check the destination's storage, or choose another one"
    return { cause: 'damaged', message, detail: detail.replace(/; nothing was restored$/, '') }
  }
  if (error instanceof BazaarError || error instanceof ConnectionError || error instanceof InvalidLogLineError) {
    const message = "the shop's data couldn't be read from its order replicas; check them with: bazaar status"
    return { cause: 'shop-unavailable', message, detail }
  }

  return { cause: 'other', message: `${detail}; try again, or make a backup with: bazaar backup FILE`, detail }
}

export function describeCleanupProblem({ message: detail }: DestinationError): BackupProblem {
  return { cause: 'cleanup-failed', message: detail, detail }
}
