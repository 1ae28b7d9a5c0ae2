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
import { formatTextTable } from '../terminal/format.ts'
import {
  dataOption,
  parseChoiceOption,
  parseIntegerOption,
  rejectConflictingOptions,
  resolveOutputPath,
  writeOutput,
} from '../terminal/options.ts'

const usualLimit = 50
const numberMax = Number.MAX_SAFE_INTEGER
const states = ['held', 'placed', 'expired', 'cancelled'] as const

export const ordersCommand = defineCommand({
  meta: {
    name: 'orders',
    description:
      'Lists the newest orders of a running shop, or those that are to be packed.\n' +
      'With --csv, writes all orders to a file for a spreadsheet.',
  },
  args: {
    ...dataOption,
    after: stringOption('NUMBER', 'only orders with a higher number, the lowest first'),
    before: stringOption('NUMBER', 'only the newest orders with a lower number'),
    limit: stringOption('N', `how many orders to list (${usualLimit}; with --csv all)`),
    state: stringOption('STATE', `only orders in this state: ${states.join(', ')}`),
    toPack: booleanOption(
      'only paid orders that somebody has to pack, the oldest first, with the text "note" from their data',
    ),
    key: stringOption('KEY', 'the order that the owner, or somebody without a token, made with this Idempotency-Key'),
    json: booleanOption('print JSON, for programs'),
    csv: stringOption(
      'FILE',
      'write the orders to this file, with a line for each product and each extra of each order',
    ),
  },
  async run({ args }) {
    const { toPack, key, json } = args
    const csvFile = resolveOutputPath('csv', args.csv)
    rejectConflictingOptions('csv', ['json'], args)
    rejectConflictingOptions('after', ['before'], args)
    rejectConflictingOptions('key', ['after', 'before', 'state', 'limit', 'toPack'], args)

    const number = (name: 'after' | 'before' | 'limit', min: number) =>
      args[name] === undefined ? undefined : parseIntegerOption(name, args[name], min, numberMax)
    const [after, before] = [number('after', 0), number('before', 1)]
    const count = number('limit', 1) ?? (csvFile === null ? usualLimit : Number.POSITIVE_INFINITY)
    const state = args.state === undefined ? undefined : parseChoiceOption('state', args.state, states)
    const isNewestFirst = after === undefined && ((csvFile === null && !toPack) || before !== undefined)
    const cursor = isNewestFirst ? { before: before ?? numberMax } : { after }
    await withShopConnection(args.data, async shop => {
      const query: OrderListQuery = { ...cursor, state, packed: toPack ? false : undefined }
      const orders = key === undefined ? await ordersOf(shop, query, count) : await ordersWithKey(shop, key)
      if (isNewestFirst) orders.reverse()
      if (csvFile !== null) writeOutput(csvFile, formatOrdersCsv(orders, await fetchShopTimeZone(shop)), 0o600)
      else console.log(json ? JSON.stringify(orders) : tableOf(orders, await fetchShopTimeZone(shop), toPack))
    })
  },
})

async function ordersOf({ client }: ShopConnection, query: OrderListQuery, count: number): Promise<OrderDetails[]> {
  const orders: OrderDetails[] = []
  const direction = query.before === undefined ? 'after' : 'before'
  for (let cursor: number | null = query[direction] ?? 0; cursor !== null && orders.length < count; ) {
    const limit = Math.min(ordersPerPageMax, count - orders.length)
    const { data, next } = await client.orders({ ...query, [direction]: cursor, limit })
    orders.push(...data)
    cursor = next
  }

  return orders
}

async function ordersWithKey({ client }: ShopConnection, key: string): Promise<OrderDetails[]> {
  const { data } = await client.orders({ key })
  if (data.length > 0) return data
  throw new BazaarError('ORDER_NOT_FOUND', `no order was made with the key ${key}, or longer than a day ago`)
}

function tableOf(orders: readonly OrderDetails[], zone: ShopTimeZone, toPack: boolean): string {
  if (orders.length === 0) return toPack ? 'nothing is to be packed' : 'no orders'

  const clock = createLocalTimeFormatter(zone)
  const rows = orders.map(({ number, createdAt, state, lines, total, data }) => {
    const units = lines.map(({ name, quantity, returned }) => {
      return `${quantity} ${name}${returned > 0 ? ` (${returned} back)` : ''}`
    })
    const time = createdAt === null ? '–' : clock(createdAt)

    return [String(number), time, toPack ? (data?.note ?? '') : state, formatAmount(total), units.join(', ')]
  })

  return formatTextTable(
    ['number', `<time (${getTimeZoneName(zone)})`, toPack ? '<note' : '<state', 'total', '<products'],
    rows,
  )
}

const columns = 'order,time,state,type,product,quantity,price,total,returned,key,reference,packed,refunded'.split(',')

/** The orders as CSV: one row for each product or extra (such as shipping). A refund is in the order's first row. */
export function formatOrdersCsv(orders: readonly OrderDetails[], zone: ShopTimeZone): string {
  const clock = createLocalTimeFormatter(zone)
  const rows = orders.flatMap(order => {
    const { number, createdAt, state, type = 'buy', key = '', lines, extras = [], reference = '', packed = '' } = order
    const time = createdAt === null ? '' : clock(createdAt)
    const things = [
      ...lines.map(line => ({ ...line, type, total: sumLineItems([line], () => line.quantity) })),
      ...extras.map(({ title: name, price }) => {
        return { name, type: 'extra', quantity: 1, price, total: price, returned: 0 }
      }),
    ]

    return things.map(({ name, type, quantity, price, total, returned }, at) => {
      const thing = [type, escapeSpreadsheetText(name), quantity, price, total, returned]
      const refunded = at === 0 ? (order.refunded ?? '') : ''
      return [
        number,
        time,
        state,
        ...thing,
        escapeSpreadsheetText(key),
        escapeSpreadsheetText(reference),
        String(packed),
        refunded,
      ]
    })
  })

  return formatCsv([columns, ...rows])
}
