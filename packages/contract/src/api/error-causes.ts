/** The values of an error's `cause` and `field` for which the admin has its own advice. */
import type { BackupBucketChange } from './backups.ts'

export type ImageDownloadCause =
  'private-address' | 'unknown-host' | 'unreachable' | 'access-denied' | 'image-missing' | 'too-large'

export type SettingsErrorCause = 'key-rejected' | 'currency-locked'

export type ListingErrorCause = 'variants-missing'

export type BucketField = keyof BackupBucketChange

/** What the test of a bucket reports beyond its `BackupFailureCause`. Unlike that, it's never stored. */
export interface BucketErrorDetails {
  readonly field?: BucketField | undefined
  readonly cause?: 'bucket-mismatch'
}
