import { existsSync } from 'node:fs'
import { type BackupTrailer, describeLostImages, type LiveRecords } from '@bazaar/backup'
import { type RecordChange, recordPaths } from '@bazaar/contract'
import { localFilePath, minBackupTokenLength, readSecretKeys, unconfirmedLocation } from '@bazaar/data-directory'

/** How a restored shop differs from its backup, and what its owner has to do about that. */
export interface RestorePlan {
  /** The changes to append to the restored log. */
  readonly recordChanges: RecordChange[]
  /** Whether the shop must wait until its owner confirms that it is the real one. */
  readonly isPaused: boolean
  readonly messages: string[]
}

export const pauseMessage =
  'the shop starts paused, with no checkout, refunds, email or webhooks; once the old shop is gone for good, ' +
  'confirm that in the admin, or with PUT /store {"oldIsGone":true}'

export async function planRestore(
  records: LiveRecords,
  trailer: BackupTrailer,
  { dataDirectory, hasStoreFiles }: { dataDirectory: string; hasStoreFiles: boolean },
): Promise<RestorePlan> {
  const { lostImages = [], secrets } = trailer
  const isOriginal = await hasSecretsOf(records, dataDirectory)
  const hasWebhooks = records.list(recordPaths.webhooks).length > 0 || (secrets?.webhookHosts.length ?? 0) > 0
  const isPaused = !isOriginal && (records.hasStore || hasStoreFiles || hasWebhooks)

  // A shop without records stays without them, so that an older release can still open it.
  const recordChanges: RecordChange[] = records.listOmitted(lostImages).map(({ path }) => ({ path }))
  if (isPaused && !records.isEmpty) recordChanges.push({ path: recordPaths.location, value: unconfirmedLocation })

  const messages = isOriginal ? [] : explainSecrets(records)
  if (lostImages.length > 0) messages.push(describeLostImages(lostImages))

  return { recordChanges, isPaused, messages }
}

/** Only the shop's own data directory has its secrets in plain text. Archiving restores into that directory. */
async function hasSecretsOf(records: LiveRecords, dataDirectory: string): Promise<boolean> {
  const keyIds = records.list(recordPaths.secretKeys).map(({ path }) => path.slice(recordPaths.secretKeys.length))
  if (keyIds.length === 0) {
    return (['storeSecrets', 'webhooks'] as const).some(name => existsSync(localFilePath(dataDirectory, name)))
  }

  const { keys } = await readSecretKeys(dataDirectory)
  return keyIds.some(id => Object.hasOwn(keys, id))
}

function explainSecrets(records: LiveRecords): string[] {
  const steps: string[] = []
  if (records.get(recordPaths.storeSecrets)) steps.push('enter your Stripe API key and email account in the admin')
  if (records.list(recordPaths.webhooks).length > 0) steps.push('add your webhooks again')
  if (steps.length === 0) return []

  const hasKey = records.listBackedUp().some(({ path }) => path.startsWith(recordPaths.secretKeys))
  const reason = hasKey
    ? "start the shop with the old owner's token in ADMIN_TOKEN or the admin-token file to unlock its secrets; otherwise"
    : `the backup has no secrets, because the owner's token had fewer than ${minBackupTokenLength} characters; so`
  return [`${reason} ${steps.join(', and ')}`]
}
