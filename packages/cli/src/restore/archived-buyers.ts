import { randomBytes } from 'node:crypto'
import { BackupLog, type BackupSink, type LiveRecords, readBackup } from '@bazaar/backup'
import {
  type BodyRef,
  bodySaltBytes,
  decodeBuyerPage,
  encodeBuyerPage,
  type RecordChange,
  recordPaths,
} from '@bazaar/contract'
import { hashBody } from '@bazaar/data-directory'

/** By body id: what a body has become without the archived buyers, or null if nothing is left of it. */
export type ReplacedBodies = ReadonlyMap<string, BodyRef | null>

/** Copies a backup's live bodies without the buyers of archived orders, whom nobody could find or erase any more. */
export async function copyBodiesWithoutArchivedBuyers(
  file: string,
  records: LiveRecords,
  isArchived: (orderNumber: number) => boolean,
  writeBody: BackupSink['writeBody'],
): Promise<ReplacedBodies> {
  const pathsByBodyId = new Map(records.list().map(({ path, body }) => [body?.id, path]))
  const replaced = new Map<string, BodyRef | null>()

  const copyBody = async (id: string, salted: Buffer) => {
    const path = pathsByBodyId.get(id)
    if (path === undefined) return
    if (!path.startsWith(recordPaths.buyers)) return writeBody(id, salted)

    const page = decodeBuyerPage(salted.subarray(bodySaltBytes))
    const remaining = new Map([...page].filter(([number]) => !isArchived(number)))
    if (remaining.size === 0) return void replaced.set(id, null)

    const body = encodeBuyerPage(remaining)
    const newSalted = Buffer.concat([randomBytes(bodySaltBytes), body])
    replaced.set(id, { id, size: body.length, hash: hashBody(newSalted) })
    return writeBody(id, newSalted)
  }

  const skip = async () => {}
  await readBackup(file, new BackupLog(), { writeBody: copyBody, writeLog: skip, appendToStoreFile: skip })
  return replaced
}

/** Makes a change refer to its body's replacement. Without one, the change deletes its record. */
export function withReplacedBody(change: RecordChange, replaced: ReplacedBodies): RecordChange {
  const body = change.body && replaced.get(change.body.id)
  if (body === undefined) return change

  return body === null ? { path: change.path } : { ...change, body }
}
