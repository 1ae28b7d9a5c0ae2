import { type OrderDetails, type OrderWithBuyer, type ShopTimeZone, sumLineItems } from '@bazaar/contract'
import { isFreeReplacement } from '@bazaar/contract/rules/replacements'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import { getDisplayZone } from '@bazaar/contract/util/days'
import { createLocalTimeFormatter, escapeSpreadsheetText, formatCsv, formatCsvRows } from '@bazaar/products'

/** There must be at least one page, even an empty one, or the CSV file gets no header. */
type OrderPages = AsyncIterable<readonly OrderWithBuyer[]>

const csvHeader =
  'order,time,state,type,product,quantity,price,total,returned,key,reference,packed,refunded,time zone'.split(',')

/** Yields a CSV file in parts, with one row per line item or adjustment (such as shipping). */
export async function* streamOrdersCsv(pages: OrderPages, zone: ShopTimeZone): AsyncGenerator<string> {
  // The header waits for the first page, so that a rejected request prints nothing.
  let header = formatCsv([csvHeader])
  for await (const orders of pages) {
    yield header + formatCsvRows(buildRows(orders, zone))
    header = ''
  }
}

/** Yields one JSON array in parts. */
export async function* streamOrdersJson(pages: OrderPages): AsyncGenerator<string> {
  let isFirst = true
  for await (const orders of pages) {
    if (orders.length === 0) continue

    yield (isFirst ? '[' : ',') + orders.map(order => JSON.stringify(order)).join(',')
    isFirst = false
  }

  yield isFirst ? '[]\n' : ']\n'
}

function buildRows(orders: readonly OrderWithBuyer[], zone: ShopTimeZone): (string | number)[][] {
  const formatTime = createLocalTimeFormatter(zone)

  return orders.flatMap(order => {
    const { number, createdAt, key = '', reference = '', packed = '' } = order
    const state = getVoidReason(order) ? 'void' : order.state
    const leadingCells = [number, createdAt === null ? '' : formatTime(createdAt), state]
    const trailingCells = [escapeSpreadsheetText(key), escapeSpreadsheetText(reference), String(packed)]
    const zoneName = createdAt === null ? '' : getDisplayZone(Date.parse(createdAt), zone)

    return listItemCells(order).map((itemCells, index) => {
      // The refund appears only in the first row of an order that counts, so that the column can be summed.
      const refunded = index === 0 && state !== 'void' ? (order.refunded ?? '') : ''
      return [...leadingCells, ...itemCells, ...trailingCells, refunded, zoneName]
    })
  })
}

/** Returns the `type` through `returned` columns for each of an order's line items and adjustments. */
function listItemCells(order: OrderDetails): (string | number)[][] {
  const { type = isFreeReplacement(order) ? 'replacement' : 'buy', lines, extras = [] } = order
  const lineItems = lines.map(line => {
    const total = sumLineItems([line], () => line.quantity)
    return [type, escapeSpreadsheetText(line.name), line.quantity, line.price, total, line.returned]
  })
  const adjustments = extras.map(({ title, price }) => ['extra', escapeSpreadsheetText(title), 1, price, price, 0])

  return [...lineItems, ...adjustments]
}
