import { maxChangesPerPage, type ProductChange } from '@bazaar/contract'
import {
  alignLeft,
  booleanOption,
  dataOption,
  defineCommand,
  formatTextTable,
  parseIntegerOption,
  stringOption,
} from '@bazaar/terminal'
import { withShopConnection } from '../shop/shop-connection.ts'

export const historyCommand = defineCommand({
  meta: {
    name: 'history',
    description: "Show a product's stock changes: when, by whom, and why.",
  },
  args: {
    product: { type: 'positional', description: "the product's SKU" },
    limit: stringOption('N', 'number of changes to show, newest first', '50'),
    json: booleanOption('output JSON'),
    ...dataOption,
  },
  async run({ args }) {
    const limit = parseIntegerOption('limit', args.limit, 1, maxChangesPerPage)
    await withShopConnection(args.data, async ({ client }) => {
      const { data: changes } = await client.getProductHistory(args.product, { limit })
      console.log(args.json ? JSON.stringify(changes) : formatHistoryTable(changes))
    })
  },
})

function formatHistoryTable(changes: readonly ProductChange[]): string {
  const rows = changes.map(row => {
    const { at, what, quantity, shortage, price = '', order = '', by = '', reason = '' } = row
    const change = row.change - (row.shortageChange ?? 0)
    const time = at?.slice(0, 'YYYY-MM-DDTHH:MM:SS'.length).replace('T', ' ') ?? '–'
    const stock = shortage ? `${shortage} short` : String(quantity)
    const signedChange = change > 0 ? `+${change}` : String(change)
    return [time, what, signedChange, stock, String(price), String(order), by, reason]
  })

  return formatTextTable(
    [
      alignLeft('time (UTC)'),
      alignLeft('what'),
      'change',
      'stock',
      'price',
      'order',
      alignLeft('who'),
      alignLeft('why'),
    ],
    rows,
  )
}
