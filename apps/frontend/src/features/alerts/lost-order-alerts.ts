import { type Alert, type LostOrdersSummary, recordPaths } from '@bazaar/contract'
import type { RecordCache } from '../../records/record-cache.ts'

/** Words what the replicas have reported about orders that the database lost. */
export function listLostOrderAlerts(records: Pick<RecordCache, 'get'>): Alert[] {
  const value = records.get(recordPaths.lostOrders)?.value
  if (value === undefined) return []

  const { since, numbers, reusedNumbers, files }: LostOrdersSummary = JSON.parse(value)
  const subject = files.join(', ')
  const sentences = [
    `The database lost orders that may have been confirmed: ${numbers}.`,
    reusedNumbers && `These numbers now belong to other orders: ${reusedNumbers}.`,
    `Copy ${subject} now, because the lost orders are saved only on that disk.`,
    'Enter them again or contact the customers. Then clear this alert on Home, or with DELETE /alerts/orders-lost.',
  ]

  return [
    {
      kind: 'orders-lost',
      since: new Date(since).toISOString(),
      ...(reusedNumbers && { cause: 'numbers-reused' }),
      subject,
      detail: numbers,
      message: sentences.filter(Boolean).join(' '),
    },
  ]
}
