import { createReadStream } from 'node:fs'
import type { BazaarClient } from '@bazaar/client'
import { BazaarError, type OrderWithBuyer } from '@bazaar/contract'
import {
  findTrackedOrders,
  maxTrackingFileBytes,
  parseTrackingFile,
  planTracking,
  type TrackingFile,
  type TrackingPlan,
} from '@bazaar/products'
import { alignLeft, formatTextTable, pluralize, readLimitedInput } from '@bazaar/terminal'

/** What became of a row. Only `skipped` needs the seller's attention. */
interface RowOutcome {
  readonly row: number
  readonly status: 'updated' | 'unchanged' | 'skipped'
  readonly message: string
}

/** Reads a carrier's file, or stdin if `file` is `-`. */
export async function readTrackingFile(file: string): Promise<TrackingFile> {
  try {
    const input = file === '-' ? process.stdin : createReadStream(file)
    return await parseTrackingFile(await readLimitedInput(input, maxTrackingFileBytes))
  } catch (error) {
    throw new BazaarError('INVALID', `can't import ${file}: ${(error as Error).message}`)
  }
}

/** Marks the file's orders as shipped, and prints what became of each row. It's safe to import a file twice. */
export async function importTracking(client: BazaarClient, file: TrackingFile, isDryRun: boolean): Promise<void> {
  // The shop finds a rebuilt order by its original number.
  const orders = new Map<number, OrderWithBuyer | null>()
  for (const { order } of file.rows) orders.set(order, await client.findOrder(order))
  const tracked = await findTrackedOrders(file, async tracking => {
    const found: OrderWithBuyer[] = []
    for await (const order of client.listOrders({ tracking })) found.push(order)
    return found
  })
  const { shipments, skipped } = planTracking(file, number => orders.get(number) ?? undefined, tracked)

  const outcomes = skipped.map(({ row, message, isImported }): RowOutcome => {
    if (isImported) return { row, status: 'unchanged', message: 'the order already has this tracking number' }
    return { row, status: 'skipped', message: `skipped: ${message}` }
  })
  for (const shipment of shipments) outcomes.push(await ship(client, shipment, isDryRun))
  outcomes.sort((a, b) => a.row - b.row)

  const tableRows = outcomes.map(({ row, message }) => [String(row), message])
  if (tableRows.length > 0) console.log(formatTextTable(['row', alignLeft('result')], tableRows))

  const count = (status: RowOutcome['status']) => outcomes.filter(outcome => outcome.status === status).length
  console.log(`${isDryRun ? 'would update' : 'updated'} ${pluralize(count('updated'), 'order')}`)
  if (count('skipped') > 0) throw new BazaarError('INVALID', `skipped ${pluralize(count('skipped'), 'row')}`)
}

async function ship(
  client: BazaarClient,
  { row, order, tracking }: TrackingPlan['shipments'][number],
  isDryRun: boolean,
): Promise<RowOutcome> {
  try {
    // With `ifMatch`, an order whose buyer has withdrawn since it was read isn't shipped.
    const change = order.packed ? { tracking } : { packed: true, tracking }
    if (!isDryRun) await client.changeOrder(order.number, change, { ifMatch: order.version })
  } catch (error) {
    if (!(error instanceof BazaarError && error.reason === 'CHANGED')) throw error
    return {
      row,
      status: 'skipped',
      message: `skipped: Order #${order.number} changed just now. Import the file again.`,
    }
  }

  return {
    row,
    status: 'updated',
    message: `order ${order.number}: ${`${tracking.carrier} ${tracking.number}`.trim()}`,
  }
}
