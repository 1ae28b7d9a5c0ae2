/** Takes back what the customer has, which after an exchange isn't what they ordered. */
import type { OrderDetails } from '@bazaar/contract'
import { sumAmounts, sumIssuedRefunds } from '@bazaar/contract/rules/money'
import { listSentItems } from '@bazaar/contract/rules/sent-items'
import { ApiRequestError } from '../../shared/api.ts'
import { loadOrder } from './order-cache.ts'
import { assertSameVersion, updateOrderIfUnchanged } from './order-updates.ts'
import { createReturnChange, type Quantities, selectAllItems, withReturns } from './refund-plan.ts'
import { getPaidOrderNumber, getReturnedValue, type Item, isRoundingError, loadReplacements } from './replacements.ts'

export interface ReturnRow {
  id: string
  item: Item
  units: number
  /**
   * - `own`: an item that this order sent.
   * - `unsure`: an own item whose replacement was returned or canceled, so the customer may not have it.
   * - `exchanged`: an item that a replacement sent.
   * - `unrecorded`: an exchanged item that is back, but that the original doesn't count as returned yet.
   */
  kind: 'own' | 'unsure' | 'exchanged' | 'unrecorded'
}

export function listReturnRows(order: OrderDetails, replacements: readonly OrderDetails[]): ReturnRow[] {
  const items = order.state === 'placed' ? listSentItems(order, replacements) : []
  const undone = items.filter(
    item => item.order !== order && (item.order.state === 'cancelled' || item.line.returned > 0),
  )

  const toRow = (item: Item, kind: ReturnRow['kind'], units: number): ReturnRow[] =>
    units > 0 ? [{ id: `${kind} ${item.order.number} ${item.line.name}`, item, units, kind }] : []

  return items.flatMap(item => {
    if (item.order === order)
      return toRow(item, undone.some(({ paidLine }) => paidLine === item.line) ? 'unsure' : 'own', item.kept)
    // A replacement takes back only its own items. Later ones go through the original, which has the money.
    return order.replaces ? [] : [...toRow(item, 'exchanged', item.kept), ...toRow(item, 'unrecorded', item.unrecorded)]
  })
}

/** The units that these rows add to the order's own returns, by SKU. */
export function toQuantities(order: OrderDetails, rows: readonly ReturnRow[]): Quantities {
  const quantities = new Map<string, number>()
  for (const { item, units } of rows) {
    const { name } = item.paidLine
    const left = selectAllItems(order).get(name)
    if (left && !item.isRefundWaived) quantities.set(name, Math.min(left, (quantities.get(name) ?? 0) + units))
  }
  return quantities
}

/** The order once the refund that was waived for these rows is due again. */
export function withoutWaiver(order: OrderDetails, rows: readonly ReturnRow[]): OrderDetails {
  const waived = rows.filter(({ item }) => item.isRefundWaived).map(({ item, units }) => [item, units] as const)
  if (waived.length === 0 || !order.waived) return order

  const rest = sumAmounts([order.waived, -getReturnedValue(order, waived)])
  return { ...order, waived: rest < 0 || isRoundingError(rest) ? 0 : rest }
}

export interface ReturnChoice {
  /** Everything that the dialog lists, and what the seller has picked of it. */
  readonly rows: readonly ReturnRow[]
  readonly picked: readonly ReturnRow[]
  readonly restock: boolean
  readonly restocksUnsure: boolean
}

/**
 * Records the return of everything that a replacement affects: first on the replacement, for the stock, and then on
 * the original, for the money. Returns the updated order, and the units that are left for an ordinary return.
 */
export async function returnReplacedItems(
  seen: OrderDetails,
  { rows, picked, restock, restocksUnsure }: ReturnChoice,
): Promise<{ order: OrderDetails; quantities: Quantities }> {
  // Someone may have exchanged an item since the dialog opened.
  const needsCheck = picked.some(({ kind }) => seen.packed || kind === 'exchanged')
  const replacements = needsCheck ? await loadReplacements(getPaidOrderNumber(seen)) : []
  if (needsCheck && describeRows(listReturnRows(seen, replacements)) !== describeRows(rows))
    throw new ApiRequestError('CHANGED', '')

  const {
    own = [],
    unsure = [],
    exchanged = [],
    unrecorded = [],
  } = Object.fromEntries(Map.groupBy(picked, ({ kind }) => kind))
  if (exchanged.length > 0) assertSameVersion(seen, await loadOrder(seen.number))

  for (const replacement of replacements) {
    const itsRows = exchanged.filter(({ item }) => item.order.number === replacement.number)
    const quantities = new Map(itsRows.map(({ item, units }) => [item.line.name, units]))
    // What hasn't shipped is still on the shelf.
    await recordReturn(replacement, quantities, restock || !replacement.packed)
  }

  const { waived } = withoutWaiver(seen, exchanged)
  let order = waived === seen.waived ? seen : await updateOrderIfUnchanged(seen, { waived })
  let expected = seen
  for (const [group, restocks] of [
    [[...exchanged, ...unrecorded], false],
    [unsure, restocksUnsure],
  ] as const) {
    assertSameReturns(expected, order)
    const quantities = toQuantities(order, group)
    expected = withReturns(expected, quantities)
    order = await recordReturn(order, quantities, restocks)
  }

  assertSameReturns(expected, order)
  return { order, quantities: toQuantities(order, own) }
}

export async function recordReturn(
  order: OrderDetails,
  quantities: Quantities,
  restock: boolean,
): Promise<OrderDetails> {
  const change = createReturnChange(order, quantities, restock)
  return change === null ? order : updateOrderIfUnchanged(order, change)
}

export const describeRows = (rows: readonly ReturnRow[]): string => rows.map(({ id, units }) => `${units} ${id}`).join()

/** If someone else has already taken a step, the server reports no conflict. They may have taken the next ones too. */
function assertSameReturns(expected: OrderDetails, actual: OrderDetails): void {
  const describe = (order: OrderDetails) => JSON.stringify([...selectAllItems(order), sumIssuedRefunds(order)])
  if (describe(expected) !== describe(actual)) throw new ApiRequestError('CHANGED', '')
}
