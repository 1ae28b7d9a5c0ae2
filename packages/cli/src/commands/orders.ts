import type { OrderListQuery } from '@bazaar/client'
import {
  BazaarError,
  formatAmount,
  getTimeZoneName,
  type OrderDetails,
  ordersPerPageMax,
  type ShopTimeZone,
  sumLineItems,
} from '@bazaar/contract'
import { createLocalTimeFormatter, escapeSpreadsheetText, formatCsv } from '@bazaar/products'
import { fetchShopTimeZone, type ShopConnection, withShopConnection } from '../shop-connection.ts'
import { booleanOption, defineCommand, stringOption } from '../terminal/command.ts'
import { alignLeft, formatTextTable } from '../terminal/format.ts'
import {
  dataOption,
  parseChoiceOption,
  parseIntegerOption,
  rejectConflictingOptions,
  resolveOutputPath,
  writeOutput,
} from '../terminal/options.ts'

const defaultLimit = 50
const maxOrderNumber = Number.MAX_SAFE_INTEGER
const orderStates = ['held', 'placed', 'expired', 'cancelled'] as const

export const ordersCommand = defineCommand({
  meta: {
    name: 'orders',
    description: 'List the newest orders, or those waiting to ship.\nWith --csv, export all orders for a spreadsheet.',
  },
  args: {
    ...dataOption,
    after: stringOption('NUMBER', 'only orders after this number, oldest first'),
    before: stringOption('NUMBER', 'only the newest orders before this number'),
    limit: stringOption('N', `maximum number of orders (default: ${defaultLimit}, or all with --csv)`),
    state: stringOption('STATE', `only orders in this state: ${orderStates.join(', ')}`),
    toPack: booleanOption('only paid orders waiting to ship, oldest first, with the "note" field of their data'),
    key: stringOption(
      'KEY',
      'find the order that the owner or an unauthenticated client placed with this idempotency key',
    ),
    json: booleanOption('output JSON'),
    csv: stringOption('FILE', 'write a CSV file with one row per line item or adjustment'),
  },
  async run({ args }) {
    const { toPack, key } = args
    const csvFile = resolveOutputPath('csv', args.csv)
    rejectConflictingOptions('csv', ['json'], args)
    rejectConflictingOptions('after', ['before'], args)
    rejectConflictingOptions('key', ['after', 'before', 'state', 'limit', 'toPack'], args)

    const after = parseOptionalInteger('after', args.after, 0)
    const before = parseOptionalInteger('before', args.before, 1)
    const limit =
      parseOptionalInteger('limit', args.limit, 1) ?? (csvFile === null ? defaultLimit : Number.POSITIVE_INFINITY)
    const state = args.state === undefined ? undefined : parseChoiceOption('state', args.state, orderStates)

    // A plain listing pages backward from the newest order. Exports and the shipping queue start with the oldest.
    const startsAtOldest = after !== undefined || csvFile !== null || toPack
    const pagesBackward = before !== undefined || !startsAtOldest
    const cursor = pagesBackward ? { before: before ?? maxOrderNumber } : { after }
    const query: OrderListQuery = { ...cursor, state, packed: toPack ? false : undefined }

    await withShopConnection(args.data, async shop => {
      const orders = key === undefined ? await fetchOrders(shop, query, limit) : await fetchOrdersByKey(shop, key)
      if (pagesBackward) orders.reverse()
      if (args.json) return console.log(JSON.stringify(orders))

      const zone = await fetchShopTimeZone(shop)
      if (csvFile === null) console.log(formatOrdersTable(orders, zone, toPack))
      else writeOutput(csvFile, formatOrdersCsv(orders, zone), 0o600)
    })
  },
})

function parseOptionalInteger(option: string, text: string | undefined, min: number): number | undefined {
  return text === undefined ? undefined : parseIntegerOption(option, text, min, maxOrderNumber)
}

async function fetchOrders({ client }: ShopConnection, query: OrderListQuery, limit: number): Promise<OrderDetails[]> {
  const orders: OrderDetails[] = []
  const direction = query.before === undefined ? 'after' : 'before'
  let cursor: number | null = query[direction] ?? 0

  while (cursor !== null && orders.length < limit) {
    const pageSize = Math.min(ordersPerPageMax, limit - orders.length)
    const page = await client.orders({ ...query, [direction]: cursor, limit: pageSize })
    orders.push(...page.data)
    cursor = page.next
  }

  return orders
}

async function fetchOrdersByKey({ client }: ShopConnection, key: string): Promise<OrderDetails[]> {
  const { data: orders } = await client.orders({ key })
  if (orders.length > 0) return orders
  throw new BazaarError('ORDER_NOT_FOUND', `no order found with idempotency key ${key}; keys expire after a day`)
}

function formatOrdersTable(orders: readonly OrderDetails[], zone: ShopTimeZone, isShippingQueue: boolean): string {
  if (orders.length === 0) return isShippingQueue ? 'nothing to ship' : 'no orders'

  const formatTime = createLocalTimeFormatter(zone)
  const rows = orders.map(({ number, createdAt, state, lines, total, data }) => {
    const time = createdAt === null ? '–' : formatTime(createdAt)
    const noteOrState = isShippingQueue ? (data?.note ?? '') : state
    return [String(number), time, noteOrState, formatAmount(total), lines.map(formatLineItem).join(', ')]
  })

  const headings = [
    'number',
    alignLeft(`time (${getTimeZoneName(zone)})`),
    isShippingQueue ? alignLeft('note') : alignLeft('state'),
    'total',
    alignLeft('products'),
  ]
  return formatTextTable(headings, rows)
}

function formatLineItem({ name, quantity, returned }: OrderDetails['lines'][number]): string {
  return returned > 0 ? `${quantity} ${name} (${returned} returned)` : `${quantity} ${name}`
}

const csvHeader = 'order,time,state,type,product,quantity,price,total,returned,key,reference,packed,refunded'.split(',')

/** Formats orders as CSV, with one row per line item or adjustment (such as shipping). */
export function formatOrdersCsv(orders: readonly OrderDetails[], zone: ShopTimeZone): string {
  const formatTime = createLocalTimeFormatter(zone)

  const rows = orders.flatMap(order => {
    const { number, createdAt, state, key = '', reference = '', packed = '' } = order
    const leadingCells = [number, createdAt === null ? '' : formatTime(createdAt), state]
    const trailingCells = [escapeSpreadsheetText(key), escapeSpreadsheetText(reference), String(packed)]

    return listItemCells(order).map((itemCells, index) => {
      // The refund appears only in the order's first row, so that the column can be summed.
      const refunded = index === 0 ? (order.refunded ?? '') : ''
      return [...leadingCells, ...itemCells, ...trailingCells, refunded]
    })
  })

  return formatCsv([csvHeader, ...rows])
}

/** Returns the `type` through `returned` columns for each of an order's line items and adjustments. */
function listItemCells({ type = 'buy', lines, extras = [] }: OrderDetails): (string | number)[][] {
  const lineItems = lines.map(line => {
    const total = sumLineItems([line], () => line.quantity)
    return [type, escapeSpreadsheetText(line.name), line.quantity, line.price, total, line.returned]
  })
  const adjustments = extras.map(({ title, price }) => ['extra', escapeSpreadsheetText(title), 1, price, price, 0])

  return [...lineItems, ...adjustments]
}
