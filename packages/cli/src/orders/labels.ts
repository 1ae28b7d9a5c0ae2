import { format, parse } from 'node:path'
import { getHoldReason, type HoldReason, isPickup, type OrderWithBuyer } from '@bazaar/contract'
import { formatLabelsCsv, formatTruncatedList, needsParcel, selectLabelOrders, splitLabelFiles } from '@bazaar/products'
import { pluralize, writeOutputAtomically } from '@bazaar/terminal'

const holdLabels: Readonly<Record<HoldReason, string>> = {
  withdrawn: 'withdrawn',
  disputed: 'disputed',
  unpaid: 'unpaid',
  refunding: 'being refunded',
  mismatch: 'check the payment',
  original: 'check the original order',
}

/** Such as `on hold: withdrawn`. Null if the order isn't on hold. */
export function describeHold(order: OrderWithBuyer): string | null {
  const reason = getHoldReason(order)
  return reason && `on hold: ${holdLabels[reason]}`
}

/**
 * Writes the orders' addresses to `file`, or to stdout if it's `-`. Orders that don't fit in `labels.csv` continue in
 * `labels-2.csv`. The summary goes to stderr, so that it never ends up in the CSV.
 */
export async function writeLabelFiles(
  file: string,
  orders: readonly OrderWithBuyer[],
  skusWithoutShipping: ReadonlySet<string>,
): Promise<void> {
  const hasParcel = (order: OrderWithBuyer) => needsParcel(order, skusWithoutShipping)
  const selected = selectLabelOrders(orders).filter(hasParcel)
  const isSingleFile = file === '-' || file.startsWith('/dev/') || selected.length === 0
  const groups = isSingleFile ? [selected] : splitLabelFiles(selected)

  for (const [index, group] of groups.entries()) {
    const path = getPartPath(file, index)
    await writeOutputAtomically(path, write => write(formatLabelsCsv(group)))
    if (file !== '-') console.error(`exported ${pluralize(group.length, 'order')} to ${path}`)
  }

  for (const [reason, numbers] of groupOmittedOrders(orders, new Set(selected), hasParcel)) {
    console.error(`left out ${pluralize(numbers.length, 'order')} (${reason}): ${formatTruncatedList(numbers)}`)
  }
}

function getPartPath(file: string, index: number): string {
  if (index === 0) return file

  const { dir, name, ext } = parse(file)
  return format({ dir, name: `${name}-${index + 1}`, ext })
}

function groupOmittedOrders(
  orders: readonly OrderWithBuyer[],
  selected: ReadonlySet<OrderWithBuyer>,
  hasParcel: (order: OrderWithBuyer) => boolean,
): Map<string, string[]> {
  const numbersByReason = new Map<string, string[]>()
  for (const order of orders) {
    if (selected.has(order)) continue

    const missingPart = hasParcel(order) ? 'no address' : 'nothing to ship'
    const reason = describeHold(order) ?? (isPickup(order) ? 'pickup' : missingPart)
    numbersByReason.getOrInsert(reason, []).push(String(order.number))
  }

  return numbersByReason
}
