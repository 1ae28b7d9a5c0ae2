import type { BackupFailureCause, BucketErrorDetails, BucketField, ErrorDetails } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'
import { findAdvice } from '../../ui/error-messages.ts'
import type { FieldErrors } from '../form/form-values.ts'

type ExplainedCause = Exclude<BackupFailureCause | BucketErrorDetails['cause'], 'other' | undefined>

const explanations: Record<ExplainedCause, string> = {
  'credentials-rejected': t('Your provider didn’t accept the access key. Copy it again, or create a new one.'),
  'credentials-locked': t('The access key was encrypted with a different owner’s token. Enter the key again.'),
  'access-denied': t(
    'The access key is missing permissions. Allow it to read, write, list, and delete files in this bucket.',
  ),
  'bucket-missing': t('Your provider has no bucket with this name. Check the name, or create the bucket first.'),
  'bucket-mismatch': t('This endpoint belongs to another bucket.'),
  'private-address': t('The endpoint must be an https:// URL on the public internet.'),
  unreachable: t('Can’t reach your provider. Check the endpoint, or try again later.'),
  'not-writable': t('The shop can’t write to this directory. Check that the disk is connected and writable.'),
  'disk-full': t('The storage is full. Free up space, or raise your limit.'),
  damaged: t('The shop checked the backup and found it damaged. If this happens again, back up somewhere else.'),
  'shop-unavailable': t('The shop couldn’t read its own data. Check Settings > System.'),
  'cleanup-failed': t('The backup worked, but expired ones couldn’t be deleted. Allow the shop to delete files there.'),
  interrupted: t('The backup was interrupted, for example by a restart.'),
}

/** Returns undefined for `other`, and for a cause that was added after this page was loaded. */
export const explainBackupFailure = (cause: string): string | undefined => findAdvice(explanations, cause)

const fieldsByCause: Partial<Record<ExplainedCause, BucketField>> = {
  'credentials-rejected': 'accessKeyId',
  'access-denied': 'accessKeyId',
  'bucket-missing': 'bucket',
  'disk-full': 'bucket',
  'bucket-mismatch': 'endpoint',
  'private-address': 'endpoint',
  unreachable: 'endpoint',
}

/** The advice for a mistake that has no cause of its own. */
export const adviceByField: Record<BucketField, string> = {
  bucket: t('Enter the bucket’s name, such as my-shop-backups.'),
  endpoint: t('Copy the S3 endpoint from your provider’s bucket page.'),
  region: t('Enter the code of the bucket’s region, such as eu-central-1.'),
  prefix: t('Enter a folder name such as shop, or leave this empty.'),
  accessKeyId: t('Copy this again from your provider.'),
  secretAccessKey: t('Copy this again from your provider.'),
}

/** Assigns a bucket's failed test to the field that most likely caused it. Returns null if none did. */
export function findBucketErrors(details: ErrorDetails): FieldErrors | null {
  const { cause = 'other', field = findAdvice(fieldsByCause, cause) } = details
  const advice = cause === 'other' ? findAdvice(adviceByField, field) : explainBackupFailure(cause)

  return field && advice ? { [field]: advice } : null
}
