import { maxChangesPerPage, type ProductChange } from '@bazaar/contract'
import { withShopConnection } from '../shop-connection.ts'
import {
  booleanOption,
  dataOption,
  defineCommand,
  formatTextTable,
  parseIntegerOption,
  stringOption,
} from '../terminal/index.ts'

export const historyCommand = defineCommand({
  meta: {
    name: 'history',
    description: 'Shows each change of the stock of a product: when it was, who made it, and why.',
  },
  args: {
    product: { type: 'positional', description: 'the name of the product in the shop' },
    limit: stringOption('N', 'how many changes to show, the newest first', '50'),
    json: booleanOption('print JSON, for programs'),
    ...dataOption,
  },
  async run({ args }) {
    const limit = parseIntegerOption('limit', args.limit, 1, maxChangesPerPage)
    await withShopConnection(args.data, async ({ client }) => {
      const { data } = await client.productHistory(args.product, { limit })
      console.log(args.json ? JSON.stringify(data) : tableOf(data))
    })
  },
})

function tableOf(changes: readonly ProductChange[]): string {
  const rows = changes.map(({ at, what, change, quantity, price = '', order = '', by = '', reason = '' }) => {
    const time = at?.slice(0, 19).replace('T', ' ') ?? '–'
    const units = change > 0 ? `+${change}` : String(change)
    return [time, what, units, String(quantity), String(price), String(order), by, reason]
  })

  return formatTextTable(['<time (UTC)', '<what', 'change', 'stock', 'price', 'order', '<who', '<why'], rows)
}
