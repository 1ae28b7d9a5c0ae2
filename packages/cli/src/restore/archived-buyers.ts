import { randomBytes } from 'node:crypto'
import { type BackupSink, type LiveRecords, UnusableBackupError } from '@bazaar/backup'
import {
  type BodyRef,
  bodySaltBytes,
  decodeBuyerPage,
  encodeBuyerPage,
  type RecordChange,
  recordPaths,
} from '@bazaar/contract'
import { decodeBodyLine, hashBody, isBodyLine } from '@bazaar/data-directory'
import { readBackupLines } from './backup-lines.ts'

/** By body id: what a body has become without the archived buyers, or null if nothing is left of it. */
export type ReplacedBodies = ReadonlyMap<string, BodyRef | null>

/** Copies a backup's live bodies without the buyers of archived orders, whom nobody could find or erase any more. */
export async function copyBodiesWithoutArchivedBuyers(
  file: string,
  records: LiveRecords,
  isArchived: (orderNumber: number) => boolean,
  writeBody: BackupSink['writeBody'],
): Promise<ReplacedBodies> {
  const recordsByBodyId = new Map(records.list().map(record => [record.body?.id, record]))
  const replaced = new Map<string, BodyRef | null>()

  const copyBody = async ({ id, salted }: { id: string; salted: Buffer }) => {
    const record = recordsByBodyId.get(id)
    if (record === undefined) return

    // A page of buyers gets a new hash, which would hide any damage.
    if (hashBody(salted) !== record.body?.hash) {
      throw new UnusableBackupError(`${file} is damaged: it has no intact copy of ${record.path}; nothing was restored`)
    }
    if (!record.path.startsWith(recordPaths.buyers)) return writeBody(id, salted)

    const page = decodeBuyerPage(salted.subarray(bodySaltBytes))
    const remaining = new Map([...page].filter(([number]) => !isArchived(number)))
    if (remaining.size === 0) return void replaced.set(id, null)

    const body = encodeBuyerPage(remaining)
    const newSalted = Buffer.concat([randomBytes(bodySaltBytes), body])
    replaced.set(id, { id, size: body.length, hash: hashBody(newSalted) })
    return writeBody(id, newSalted)
  }

  for await (const line of readBackupLines(file)) {
    if (isBodyLine(line)) await copyBody(decodeBodyLine(line))
  }

  return replaced
}

/** Makes a change refer to its body's replacement. Without one, the change deletes its record. */
export function withReplacedBody(change: RecordChange, replaced: ReplacedBodies): RecordChange {
  const body = change.body && replaced.get(change.body.id)
  if (body === undefined) return change

  return body === null ? { path: change.path } : { ...change, body }
}
