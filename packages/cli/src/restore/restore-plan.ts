import { type BackupTrailer, describeLostBodies, type LiveRecords } from '@bazaar/backup'
import { type RecordChange, recordPaths } from '@bazaar/contract'
import {
  localFilePath,
  pathExists,
  readSavedLocation,
  readSecretKeys,
  unconfirmedLocation,
} from '@bazaar/data-directory'

/** How a restored shop differs from its backup, and what its owner has to do about that. */
export interface RestorePlan {
  /** The changes to append to the restored log. */
  readonly recordChanges: RecordChange[]
  /** Whether the data directory is the one in which the shop ran, and so has its secrets. */
  readonly isOriginal: boolean
  /** Whether the shop must wait until its owner confirms that it is the real one. */
  readonly isPaused: boolean
  readonly messages: string[]
}

export const pauseMessage =
  'the shop starts paused, with no checkout, refunds, email, webhooks or backups; ' +
  'once the old shop is gone for good, confirm that in the admin, or with PUT /store {"oldIsGone":true}'

export async function planRestore(
  records: LiveRecords,
  trailer: BackupTrailer,
  { dataDirectory, hasStoreFiles }: { dataDirectory: string; hasStoreFiles: boolean },
): Promise<RestorePlan> {
  const { lostImages = [], secrets } = trailer
  const isOriginal = await isOwnDirectory(records, dataDirectory)
  const hasWebhooks = records.list(recordPaths.webhooks).length > 0 || (secrets?.webhookHosts.length ?? 0) > 0
  const hasBackups = [recordPaths.backupBucket, recordPaths.backupProgress].some(path => records.get(path))
  const isPaused = !isOriginal && (records.hasStore || hasStoreFiles || hasWebhooks || hasBackups)

  // A shop without records stays without them, because its first record shares the tokens in a server's files.
  const recordChanges: RecordChange[] = records.listOmitted().map(({ path }) => ({ path }))
  if (isPaused && !records.isEmpty) recordChanges.push({ path: recordPaths.location, value: unconfirmedLocation })

  // A record whose body is lost stays, and so does its alert. Without its settings record, a store would be gone.
  const messages = lostImages.length > 0 ? [describeLostBodies(lostImages)] : []
  return { recordChanges, isOriginal, isPaused, messages }
}

/** Only the shop's own data directory has its secrets in plain text. Archiving restores into that directory. */
async function isOwnDirectory(records: LiveRecords, dataDirectory: string): Promise<boolean> {
  const keyIds = records.list(recordPaths.secretKeys).map(({ path }) => path.slice(recordPaths.secretKeys.length))
  if (keyIds.length > 0) {
    const { keys } = await readSecretKeys(dataDirectory)
    return keyIds.some(id => Object.hasOwn(keys, id))
  }

  if ((['storeSecrets', 'webhooks'] as const).some(name => pathExists(localFilePath(dataDirectory, name)))) return true

  // A shop that has no secrets, such as one that only makes nightly backups, is recognized by its saved location.
  const savedLocation = await readSavedLocation(dataDirectory)
  return savedLocation !== unconfirmedLocation && savedLocation === records.get(recordPaths.location)?.value
}
