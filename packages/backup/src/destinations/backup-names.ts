/**
 * A stored backup has a name like `bazaar-3f9a1c2e7b04-000042-20260131T030000Z.jsonl`: the shop's ID, a sequence
 * number, and the time in UTC. The sequence number decides which backup is newer, because the clock may be wrong.
 */
import { randomBytes } from 'node:crypto'
import type { BackupListEntry } from '@bazaar/contract'
import type { BackupDestination, StoredFile } from './destination.ts'

export interface StoredBackup extends StoredFile {
  readonly shopId: string
  readonly sequence: number
  /** Unix milliseconds, rounded down to a second. */
  readonly madeAt: number
}

const backupNamePattern = /^bazaar-([0-9a-f]{12})-(\d{6,15})-(\d{8}T\d{6}Z)\.jsonl$/

/** A shop keeps its ID in a record, so that it continues its series of backups after a restore. */
export function createBackupShopId(): string {
  return randomBytes(6).toString('hex')
}

/** Returns how the names of all of a shop's backups start. */
export function getBackupNamePrefix(shopId: string): string {
  return `bazaar-${shopId}-`
}

/**
 * Names the shop's next backup. Its number is above those in `stored`, which the destination has now, and above
 * `lastSequence`. Backups that were moved away may come back, and must not look newer than this one then.
 */
export function createBackupName(
  shopId: string,
  stored: readonly StoredBackup[],
  nowMs: number,
  lastSequence = 0,
): string {
  const ownBackups = stored.filter(backup => backup.shopId === shopId)
  const sequence = ownBackups.reduce((highest, backup) => Math.max(highest, backup.sequence), lastSequence) + 1
  const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '')

  return `${getBackupNamePrefix(shopId)}${String(sequence).padStart(6, '0')}-${time}.jsonl`
}

/** Returns null for a file that `createBackupName` didn't name. */
export function parseStoredBackup({ name, bytes }: StoredFile): StoredBackup | null {
  const [, shopId, sequence, time = ''] = backupNamePattern.exec(name) ?? []
  const madeAt = Date.parse(time.replace(/^(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'))
  if (shopId === undefined || Number.isNaN(madeAt)) return null

  return { name, bytes, shopId, sequence: Number(sequence), madeAt }
}

/** Returns the backups of all shops. Each shop's highest number comes first. */
export async function listStoredBackups(destination: BackupDestination): Promise<StoredBackup[]> {
  const files = await destination.list()
  return files.flatMap(file => parseStoredBackup(file) ?? []).sort(compareNewestFirst)
}

export function compareNewestFirst(a: StoredBackup, b: StoredBackup): number {
  return b.sequence - a.sequence || b.madeAt - a.madeAt
}

export function toListEntry({ name, madeAt, bytes }: StoredBackup): BackupListEntry {
  return { name, madeAt: new Date(madeAt).toISOString(), size: bytes }
}
