import { constants, readFile } from 'node:fs/promises'
import {
  decryptWithToken,
  encryptWithToken,
  localFilePath,
  minBackupTokenLength,
  pathExists,
  readJsonFile,
  readLocalWebhooks,
  type StoredWebhook,
  writeFileAtomic,
} from '@bazaar/data-directory'

/** The secrets that are in local files, and not yet in records. */
export interface LocalSecrets {
  readonly webhooks: readonly StoredWebhook[]
  /** The content of `store/secrets.json`, or null. */
  readonly store: unknown
}

/** `LocalSecrets` in a backup's trailer. */
export interface BackupSecrets {
  /** Tells the owner what to add again if the secrets are lost. The rest of a URL may be secret. */
  readonly webhookHosts: readonly string[]
  /** In Base64. Missing if the owner's token was unknown or too short. */
  readonly encrypted?: string
}

const encryptionContext = 'backup secrets'

export async function readLocalSecrets(dataDirectory: string): Promise<LocalSecrets> {
  const { webhooks } = await readLocalWebhooks(dataDirectory)
  return {
    webhooks: webhooks.filter(({ isShared }) => !isShared),
    store: await readJsonFile(localFilePath(dataDirectory, 'storeSecrets'), null),
  }
}

/** Returns undefined if there are no secrets. */
export async function encryptSecrets(secrets: LocalSecrets, dataDirectory: string): Promise<BackupSecrets | undefined> {
  if (secrets.webhooks.length === 0 && secrets.store === null) return undefined

  const webhookHosts = secrets.webhooks.map(({ url }) => new URL(url).host)
  const token = await readBackupOwnerToken(dataDirectory)
  if (token.length < minBackupTokenLength) return { webhookHosts }

  const encrypted = await encryptWithToken(token, Buffer.from(JSON.stringify(secrets)), encryptionContext)
  return { webhookHosts, encrypted: encrypted.toString('base64') }
}

/** Restores the secrets that the data directory doesn't have. Returns messages to print. */
export async function restoreSecrets(
  backup: BackupSecrets | undefined,
  dataDirectory: string,
  { isStoreInstalled, ownerToken }: { isStoreInstalled: boolean; ownerToken: string | null },
): Promise<string[]> {
  const webhooksPath = localFilePath(dataDirectory, 'webhooks')
  const webhookHosts = pathExists(webhooksPath) ? [] : (backup?.webhookHosts ?? [])
  const secrets = await decryptLocalSecrets(backup, ownerToken ?? (await readBackupOwnerToken(dataDirectory)))
  const messages: string[] = []

  if (webhookHosts.length > 0) {
    if (secrets === null) messages.push(`add the webhooks to ${webhookHosts.join(', ')} again with: bazaar hooks add`)
    else await writeFileAtomic(webhooksPath, JSON.stringify(secrets.webhooks))
  }

  if (isStoreInstalled) {
    if (!secrets?.store) messages.push('enter your Stripe API key and email account in the admin to reopen the store')
    else await writeFileAtomic(localFilePath(dataDirectory, 'storeSecrets'), JSON.stringify(secrets.store))
  }

  if (messages.length > 0 && secrets === null && backup?.encrypted !== undefined) {
    messages.push("or, to get these secrets back, restore again with the old owner's token in ADMIN_TOKEN")
  }
  return messages
}

/** Returns null if the backup has no secrets, or the token is wrong. */
export async function decryptLocalSecrets(
  backup: BackupSecrets | undefined,
  token: string,
): Promise<LocalSecrets | null> {
  if (backup?.encrypted === undefined) return null

  const plaintext = await decryptWithToken(token, Buffer.from(backup.encrypted, 'base64'), encryptionContext)
  return plaintext && JSON.parse(plaintext.toString())
}

/** Returns '' if the token is unknown. Doesn't follow a symlink, because root may run this in the shop's directory. */
export async function readBackupOwnerToken(dataDirectory: string): Promise<string> {
  if (process.env.ADMIN_TOKEN) return process.env.ADMIN_TOKEN

  const flag = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK
  const token = await readFile(localFilePath(dataDirectory, 'ownerToken'), { encoding: 'utf8', flag }).catch(error => {
    if (['ENOENT', 'ENOTDIR', 'ELOOP'].includes(error.code)) return ''
    throw error
  })
  return token.trim()
}
