import type { BackupFailureCause } from '@bazaar/contract'
import { t } from '../../../shared/i18n.ts'
import type { FieldErrors } from '../form/form-values.ts'

const explanations: Record<Exclude<BackupFailureCause, 'other'>, string> = {
  'credentials-rejected': t('Your provider didn’t accept the access key. Copy it again, or create a new one.'),
  'credentials-locked': t('The access key was encrypted with a different owner’s token. Enter the key again.'),
  'access-denied': t(
    'The access key is missing permissions. Allow it to read, write, list, and delete files in this bucket.',
  ),
  'bucket-missing': t('Your provider has no bucket with this name. Check the name, or create the bucket first.'),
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
export const explainBackupFailure = (cause: string): string | undefined =>
  (explanations as Record<string, string>)[cause]

/** Mistakes that have no cause of their own are recognized by the server's English message. */
const inputProblems: readonly [pattern: RegExp, field: string, message: string][] = [
  [/the bucket must be/, 'bucket', t('Enter the bucket’s name, such as my-shop-backups.')],
  [/endpoint is for the bucket/, 'endpoint', t('This endpoint belongs to another bucket.')],
  [/the endpoint (must|can't)|S3 endpoint/, 'endpoint', t('Copy the S3 endpoint from your provider’s bucket page.')],
  [/the region must|another region/, 'region', t('Enter the code of the bucket’s region, such as eu-central-1.')],
  [/the prefix must/, 'prefix', t('Enter a folder name such as shop, or leave this empty.')],
  [/the access key ID (is|has)/, 'accessKeyId', t('Copy this again from your provider.')],
  [/the secret access key (is|has)|^secretAccessKey/, 'secretAccessKey', t('Copy this again from your provider.')],
]

/** Assigns a bucket's failed test to the field that most likely caused it. Returns null if none did. */
export function findBucketErrors(cause: string, report: string): FieldErrors | null {
  const fieldsByCause: Record<string, string> = {
    'credentials-rejected': /secret access key/.test(report) ? 'secretAccessKey' : 'accessKeyId',
    'access-denied': 'accessKeyId',
    'bucket-missing': 'bucket',
    'disk-full': 'bucket',
    'private-address': 'endpoint',
    unreachable: 'endpoint',
  }

  const field = fieldsByCause[cause]
  const explanation = explainBackupFailure(cause)
  if (field !== undefined && explanation !== undefined) return { [field]: explanation }

  const problem = inputProblems.find(([pattern]) => pattern.test(report))
  return problem === undefined ? null : { [problem[1]]: problem[2] }
}
