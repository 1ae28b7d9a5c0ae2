import { BazaarError, type RecordChange } from '@bazaar/contract'
import { estimateRecordBytes, isDeletion } from '../state/record-table.ts'
import type { Batch, Decision } from './batch.ts'

/** The most memory that all records may take. It fits 10,000 products with an image and the longest description. */
export const maxTotalRecordBytes = 32 * 1024 * 1024

/** Changes records whose bodies are already stored. Only `RecordWriter` sends this command. */
export interface RecordsCommand {
  readonly type: 'records'
  /** The idempotency key, or '' for a command that is never retried. */
  readonly key: string
  readonly serial: number
  readonly changes: readonly (RecordChange & { readonly ifVersion?: number | undefined })[]
}

/** Accepts all changes of a command, or none. A retry is confirmed with the index of the first attempt. */
export function processRecordsCommand(batch: Batch, command: RecordsCommand): Decision {
  const { key, serial } = command
  const earlierIndex = key === '' ? undefined : (batch.recordKeys.get(key) ?? batch.ledger.findEntryByKey(key)?.index)
  if (earlierIndex !== undefined) return { type: 'confirm', result: { index: earlierIndex } }

  const changes = command.changes.map(({ path, value, body }) => ({ path, value, body }))
  assertVersionsMatch(batch, command)
  assertRecordsFit(batch, changes)

  const decision = batch.accept({ type: 'records', serial, changes, at: batch.now, key }, {})
  const { index } = decision.result
  batch.recordKeys.set(key, index)
  for (const change of changes) batch.recordVersions.set(change.path, isDeletion(change) ? 0 : index)

  return decision
}

function assertVersionsMatch(batch: Batch, { changes }: RecordsCommand): void {
  for (const { path, ifVersion } of changes) {
    const version = batch.recordVersions.get(path) ?? batch.ledger.records.get(path)?.version ?? 0
    if (ifVersion !== undefined && ifVersion !== version) {
      throw new BazaarError('CHANGED', `someone else changed ${path} at the same time; try again`)
    }
  }
}

/** Ignores the batch's other writes, which are too few to matter. Changes that free memory are always accepted. */
function assertRecordsFit({ ledger: { records } }: Batch, changes: readonly RecordChange[]): void {
  let addedBytes = 0
  for (const change of changes) {
    addedBytes += estimateRecordBytes(change) - estimateRecordBytes(records.get(change.path))
  }

  if (addedBytes > 0 && records.totalBytes + addedBytes > maxTotalRecordBytes) {
    throw new BazaarError(
      'BODY_TOO_LARGE',
      `descriptions and settings may take ${maxTotalRecordBytes / 2 ** 20} MiB in total; delete or shorten some`,
    )
  }
}
