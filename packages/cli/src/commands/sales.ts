import type { Sales } from '@bazaar/client'
import { formatAmount, type Payment, toLocalDate } from '@bazaar/contract'
import { escapeSpreadsheetText, exportPaymentsCsv, formatCsv } from '@bazaar/products'
import { fetchShopTimeZone, type ShopConnection, withShopConnection } from '../shop-connection.ts'
import { booleanOption, CommandLineError, defineCommand, stringOption } from '../terminal/command.ts'
import { formatTextTable } from '../terminal/format.ts'
import { dataOption, rejectConflictingOptions, resolveOutputPath, writeOutput } from '../terminal/options.ts'

const dayMs = 24 * 60 * 60 * 1000

export const salesCommand = defineCommand({
  meta: {
    name: 'sales',
    description: 'Shows how much of each product customers bought and gave back,\non one day or several.',
  },
  args: {
    day: stringOption('DAY', 'today, yesterday, or a date such as 2026-12-20; without it, yesterday'),
    from: stringOption('DAY', 'the first of several days'),
    to: stringOption('DAY', 'the last of several days (today)'),
    csv: stringOption('FILE', 'write the list to this file, with a line for each product and each extra'),
    payments: stringOption(
      'FILE',
      "write this file for a bookkeeper, with a line for each payment and refund, and a column for each extra and each text in the orders' data",
    ),
    json: booleanOption('print JSON, for programs'),
    ...dataOption,
  },
  async run({ args }) {
    const { day, from, to, csv, payments, json, data } = args
    rejectConflictingOptions('payments', ['csv', 'json'], args)
    rejectConflictingOptions('csv', ['json'], args)
    rejectConflictingOptions('day', ['from', 'to'], args)
    if (from === undefined && to !== undefined) throw new CommandLineError('--from is missing: the first day')

    const [file, paymentFile] = [resolveOutputPath('csv', csv), resolveOutputPath('payments', payments)]
    await withShopConnection(data, async shop => {
      const first = await dateOf(from ?? day ?? 'yesterday', shop)
      const days = { from: first, to: from === undefined ? first : await dateOf(to ?? 'today', shop) }
      if (paymentFile !== null) {
        return writeOutput(
          paymentFile,
          exportPaymentsCsv(await paymentsOf(days, shop), await fetchShopTimeZone(shop)),
          0o600,
        )
      }

      const sales = await shop.client.sales(days)
      if (file !== null) writeOutput(file, sheetOf(sales))
      else console.log(json ? JSON.stringify(sales) : tableOf(sales))
    })
  },
})

/** The date of `today` or `yesterday` in the shop's time zone. Other words stay as they are. */
async function dateOf(word: string, shop: ShopConnection): Promise<string> {
  if (word !== 'today' && word !== 'yesterday') return word
  const today = toLocalDate(Date.now(), await fetchShopTimeZone(shop))
  return word === 'today' ? today : dayAfter(today, -1)
}

function dayAfter(day: string, days: number): string {
  return new Date(Date.parse(day) + days * dayMs).toISOString().slice(0, 10)
}

/** Fetches the payments day by day, because a whole month could be too large for one response. */
async function paymentsOf({ from, to }: { from: string; to: string }, { client }: ShopConnection): Promise<Payment[]> {
  const found: Payment[] = []
  for (let day = from; day <= to; day = dayAfter(day, 1)) {
    const withPayments = { from: day, payments: '' }
    found.push(...((await client.sales(withPayments)).payments ?? []))
  }

  return found
}

/** The amounts in a sales report that are not for products, such as shipping and discounts. Older releases report none. */
function extrasOf({ extras = [], otherExtras = 0 }: Partial<Sales>): Sales['extras'] {
  return otherExtras === 0 ? extras : [...extras, { title: 'other extras', total: otherExtras }]
}

function sheetOf(sales: Sales): string {
  const rows = sales.data.map(({ name, title = name, sold, returned, total, refund }) => {
    return [escapeSpreadsheetText(name), escapeSpreadsheetText(title), sold, returned, total, refund]
  })
  const extras = extrasOf(sales).map(({ title, total }) => ['', escapeSpreadsheetText(title), '', '', total, ''])

  return formatCsv([['product', 'title', 'sold', 'returned', 'total', 'refund'], ...rows, ...extras])
}

function tableOf(sales: Sales): string {
  const { data, total, refund, charged = total, refunded = 0, currency, from, to } = sales
  const days = from === to ? `on ${from}` : `from ${from} to ${to}`
  const givenBack = refunded === 0 ? '' : `, refunded ${formatAmount(refunded)}`
  if (data.length === 0) return `nothing was sold ${days}${givenBack}`

  const rows = data.map(({ name, title = name, sold, returned, total, refund }) => {
    return [title, String(sold), String(returned), formatAmount(total), formatAmount(refund)]
  })
  const extras = extrasOf(sales).map(({ title, total }) => [title, '', '', formatAmount(total), ''])
  const sum = ['products in all', '', '', formatAmount(total), formatAmount(refund)]
  const headings = ['<product', 'sold', 'returned', currency === null ? 'total' : `total ${currency}`, 'refund']

  return `sold ${days}: charged ${formatAmount(charged)}${givenBack}\n\n${formatTextTable(headings, [...rows, sum, ...extras])}`
}
