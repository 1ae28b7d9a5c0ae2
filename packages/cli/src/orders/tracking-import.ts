import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import type { BazaarClient } from '@bazaar/client'
import { BazaarError, hasItemsToShip, normalizeTrackingNumber, type OrderDetails } from '@bazaar/contract'
import { parseTrackingFile, type TrackingFile, type TrackingRow } from '@bazaar/products'
import { alignLeft, formatTextTable, pluralize } from '../terminal/format.ts'
import { describeHold } from './labels.ts'

/** What became of a row. Only `skipped` needs the seller's attention. */
interface RowOutcome {
  readonly status: 'updated' | 'unchanged' | 'skipped'
  readonly message: string
}

/** Reads a carrier's file, or stdin if `file` is `-`. */
export async function readTrackingFile(file: string): Promise<TrackingFile> {
  try {
    return await parseTrackingFile(file === '-' ? await buffer(process.stdin) : await readFile(file))
  } catch (error) {
    throw new BazaarError('INVALID', `can't import ${file}: ${(error as Error).message}`)
  }
}

/** Marks the file's orders as shipped, and prints what became of each row. It's safe to import a file twice. */
export async function importTracking(client: BazaarClient, file: TrackingFile, isDryRun: boolean): Promise<void> {
  const outcomes = file.problems.map(({ row, message }): RowOutcome & { row: number } => {
    return { row, status: 'skipped', message: `skipped: ${message}` }
  })
  for (const row of file.rows) outcomes.push({ row: row.row, ...(await importRow(client, row, isDryRun)) })
  outcomes.sort((a, b) => a.row - b.row)

  const tableRows = outcomes.map(({ row, message }) => [String(row), message])
  if (tableRows.length > 0) console.log(formatTextTable(['row', alignLeft('result')], tableRows))

  const count = (status: RowOutcome['status']) => outcomes.filter(outcome => outcome.status === status).length
  console.log(`${isDryRun ? 'would update' : 'updated'} ${pluralize(count('updated'), 'order')}`)
  if (count('skipped') > 0) throw new BazaarError('INVALID', `skipped ${pluralize(count('skipped'), 'row')}`)
}

async function importRow(client: BazaarClient, row: TrackingRow, isDryRun: boolean): Promise<RowOutcome> {
  const { order: number, carrier, number: trackingNumber } = row
  const skip = (reason: string): RowOutcome => ({ status: 'skipped', message: `skipped: order ${number} ${reason}` })

  const order = await client.findOrder(number)
  if (order === null) return skip("doesn't exist")

  const isImported = order.tracking && normalizeTrackingNumber(order.tracking.number) === trackingNumber
  if (isImported) return { status: 'unchanged', message: `order ${number} already has this tracking number` }

  const obstacle = findObstacle(order)
  if (obstacle !== null) return skip(obstacle)

  try {
    // With `ifMatch`, an order whose buyer has withdrawn since it was read isn't shipped.
    const change = { packed: true, tracking: { carrier, number: trackingNumber } }
    if (!isDryRun) await client.changeOrder(number, change, { ifMatch: order.version })
  } catch (error) {
    if (error instanceof BazaarError && error.reason === 'CHANGED')
      return skip('changed just now; import the file again')
    throw error
  }

  return { status: 'updated', message: `order ${number}: ${`${carrier} ${trackingNumber}`.trim()}` }
}

function findObstacle(order: OrderDetails): string | null {
  const hold = describeHold(order)
  if (hold !== null) return `is ${hold}`
  if (order.tracking !== undefined) return `already has the tracking number ${order.tracking.number}`
  if (order.state !== 'placed') return order.state === 'expired' ? 'has expired' : 'was canceled'

  return order.packed === true || hasItemsToShip(order) ? null : 'has nothing to ship'
}
