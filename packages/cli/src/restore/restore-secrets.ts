/** Finds out during a restore whether the old owner's token unlocks the backup's secrets. */
import {
  type BackupTrailer,
  cleanPastedValue,
  decryptLocalSecrets,
  type LiveRecords,
  readBackupOwnerToken,
} from '@bazaar/backup'
import { bodySaltBytes, recordPaths, type StoredRecord } from '@bazaar/contract'
import { decryptWithToken, minBackupTokenLength } from '@bazaar/data-directory'
import { promptUser } from '@bazaar/terminal'

/** This much of each body is kept. It covers a whole wrapped key, and the key ID with which a secret starts. */
const bodyHeadBytes = 96

/** After this many wrong tokens, the restore continues without one. */
const maxTokenAttempts = 3

/** By the prefix of a secret's path: what the owner has to do if that secret stays locked. */
const stepsForLockedSecrets = [
  [recordPaths.storeSecrets, 'enter your Stripe API key and email account in the admin'],
  [recordPaths.backupBucket, "enter your backup bucket's access key in the admin"],
  [recordPaths.webhooks, 'add your webhooks again'],
] as const

export interface UnlockResult {
  /** The token that unlocks secrets, or null. */
  readonly ownerToken: string | null
  readonly messages: string[]
}

/** Give it every body of a backup, and then call `unlock`. */
export class BackupSecretsCheck {
  /** A backup has the bodies before the records that say what they are, so the start of each one is kept. */
  readonly #headsByBodyId = new Map<string, Buffer>()

  addBody(id: string, salted: Buffer): void {
    this.#headsByBodyId.set(id, Buffer.from(salted.subarray(bodySaltBytes, bodySaltBytes + bodyHeadBytes)))
  }

  /** Tries ADMIN_TOKEN or the data directory's token, and then asks for one if there is a terminal. */
  async unlock(records: LiveRecords, trailer: BackupTrailer, dataDirectory: string): Promise<UnlockResult> {
    const backedUp = records.listBackedUp(trailer.lostImages)
    const secrets = backedUp.filter(({ path }) => stepsForLockedSecrets.some(([prefix]) => path.startsWith(prefix)))
    const keys = backedUp.filter(key => secrets.some(secret => this.#isEncryptedWith(secret, key)))

    if (keys.length === 0 && trailer.secrets?.encrypted === undefined) {
      const cause = `the owner's token had fewer than ${minBackupTokenLength} characters`
      const reason = `the backup has no secrets, because ${cause}`
      return { ownerToken: null, messages: secrets.length === 0 ? [] : [`${reason}; ${describeSteps(secrets)}`] }
    }

    const ownerToken = await findOwnerToken(dataDirectory, async token => {
      const unwrappedKeys = await this.#selectUnwrappable(keys, token)
      return unwrappedKeys.length > 0 || (await decryptLocalSecrets(trailer.secrets, token)) !== null
    })

    const unwrappedKeys = ownerToken === null ? [] : await this.#selectUnwrappable(keys, ownerToken)
    const locked = secrets.filter(secret => !unwrappedKeys.some(key => this.#isEncryptedWith(secret, key)))
    return { ownerToken, messages: describeOutcome(ownerToken, locked) }
  }

  #isEncryptedWith(secret: StoredRecord, { path }: StoredRecord): boolean {
    const keyId = path.slice(recordPaths.secretKeys.length)
    return path.startsWith(recordPaths.secretKeys) && this.#getHead(secret).toString('latin1').startsWith(keyId)
  }

  async #selectUnwrappable(keys: readonly StoredRecord[], token: string): Promise<StoredRecord[]> {
    const unwrappable: StoredRecord[] = []
    for (const key of keys) {
      if ((await decryptWithToken(token, this.#getHead(key), key.path)) !== null) unwrappable.push(key)
    }

    return unwrappable
  }

  #getHead({ body }: StoredRecord): Buffer {
    return this.#headsByBodyId.get(body?.id ?? '') ?? Buffer.alloc(0)
  }
}

async function findOwnerToken(
  dataDirectory: string,
  isCorrect: (token: string) => Promise<boolean>,
): Promise<string | null> {
  const knownToken = await readBackupOwnerToken(dataDirectory)
  if (knownToken !== '' && (await isCorrect(knownToken))) return knownToken
  if (!process.stdin.isTTY) return null

  console.log(
    "The old owner's token unlocks the keys in this backup. Without it, you must enter them again in the admin.",
  )

  for (let attempt = 0; attempt < maxTokenAttempts; attempt++) {
    const answer = await promptUser("Old owner's token (hidden; press Enter to skip): ", { isHidden: true })
    if (!answer) break

    for (const token of new Set([answer, cleanPastedValue(answer)])) {
      if (await isCorrect(token)) return token
    }
    console.log("That token doesn't unlock this backup.")
  }

  return null
}

function describeOutcome(ownerToken: string | null, locked: readonly StoredRecord[]): string[] {
  if (locked.length === 0) return ownerToken === null ? [] : ["the old owner's token unlocks the shop's secrets"]
  if (ownerToken !== null) return [`the old owner's token unlocks only some secrets; ${describeSteps(locked)}`]

  const problem = process.env.ADMIN_TOKEN
    ? "the token in ADMIN_TOKEN doesn't unlock the shop's secrets"
    : "the shop's secrets are locked without the old owner's token"
  return [
    `${problem}; ${describeSteps(locked)}`,
    "or start the shop with the old owner's token in the admin-token file",
  ]
}

function describeSteps(secrets: readonly StoredRecord[]): string {
  const steps = stepsForLockedSecrets.filter(([prefix]) => secrets.some(({ path }) => path.startsWith(prefix)))
  return steps.map(([, step]) => step).join(', and ')
}
