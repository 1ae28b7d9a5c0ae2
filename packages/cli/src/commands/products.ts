import { randomUUID } from 'node:crypto'
import { resolve } from 'node:path'
import { fetchLogFormat } from '@bazaar/cluster'
import {
  BazaarError,
  type ErrorBody,
  getCurrencyDecimals,
  type Product,
  sleep,
  systemClock,
  toLocalDate,
} from '@bazaar/contract'
import {
  estimateDaysOfStock,
  exportProductsCsv,
  exportTargets,
  type ImportPlan,
  planImport,
  quoteValue,
  salesLookbackDays,
} from '@bazaar/products'
import {
  columnOption,
  loadColumnMappings,
  parseColumnOptions,
  readProductFile,
  saveColumnMappings,
} from '../products/product-file.ts'
import { fetchShopTimeZone, type ShopConnection, withShopConnection } from '../shop-connection.ts'
import { booleanOption, CommandLineError, defineCommand, exitCodes, stringOption } from '../terminal/command.ts'
import { formatTextTable } from '../terminal/format.ts'
import {
  dataOption,
  parseChoiceOption,
  parseIntegerOption,
  resolveOutputPath,
  writeOutput,
} from '../terminal/options.ts'
import { promptUser } from '../terminal/prompt.ts'

const pageLength = 1_000
const dayMs = 24 * 60 * 60 * 1000

export const productsCommand = defineCommand({
  meta: {
    name: 'products',
    description:
      'import reads a file of products into a running shop. It shows the changes and\n' +
      'asks you before it makes them. export writes all products to a file for a\n' +
      'spreadsheet, which import can read again.',
  },
  args: {
    action: { type: 'positional', optional: true, description: 'import or export' },
    file: {
      type: 'positional',
      optional: true,
      description: 'import: a workbook (.xlsx), CSV or JSON file; export: the CSV file to write',
    },
    counted: booleanOption(
      'set the stock to the quantities in the file, which somebody has just counted; without this option, products that the shop knows keep their stock',
    ),
    column: columnOption,
    for: stringOption(
      'READER',
      `with export: the program that will read the file: ${exportTargets.join(', ')}`,
      'spreadsheet',
    ),
    low: stringOption(
      'DAYS',
      `alone: list what sells out within so many days, by the sales of the last ${salesLookbackDays}`,
    ),
    replace: booleanOption('stop selling products that are not in the file'),
    yes: booleanOption('do not ask before the change; for scripts'),
    ...dataOption,
  },
  async run({ args }) {
    if (args.low !== undefined) {
      if (args.action !== undefined) throw new CommandLineError(`--low cannot be used with ${args.action}`)
      const days = parseIntegerOption('low', args.low, 1, 365)
      return withShopConnection(args.data, shop => printLow(days, shop))
    }
    if (args.action === undefined) {
      throw new CommandLineError('ACTION is missing: import FILE, export FILE, or --low DAYS')
    }

    const action = parseChoiceOption('action', args.action, ['import', 'export'])
    if (args.file === undefined) throw new CommandLineError(`FILE is missing: bazaar products ${action} products.csv`)
    if (action === 'export') {
      const file = resolveOutputPath('file', args.file) ?? '-'
      const reader = parseChoiceOption('for', args.for, exportTargets)
      return withShopConnection(args.data, async shop =>
        writeOutput(file, exportProductsCsv(await productsOf(shop), reader)),
      )
    }

    // The path must be absolute, because `withShop` changes the working directory to the shop's data folder.
    const path = resolve(args.file)
    await withShopConnection(args.data, async shop => {
      const { data } = await shop.requester.get<{ data: { currency: string } }>('/page/shop')
      const decimals = getCurrencyDecimals(data.currency) ?? undefined
      const told = parseColumnOptions(args.column)
      const file = await readProductFile(path, {
        overrides: told,
        savedMappings: await loadColumnMappings(shop.dataDirectory),
        decimals,
      })
      const { products, notes, isPriceList } = file
      if (args.counted && file.isThirdPartyExport) {
        throw new CommandLineError(
          `${args.file} was exported for another shop, so it lacks the units that are sold and not packed yet: count with an export for a spreadsheet`,
        )
      }

      const wishes = { counted: args.counted, removeOthers: args.replace, isPriceList }
      const plan = planImport(products, await productsOf(shop), wishes)
      for (const line of [...notes, ...plan.lines]) console.log(line)
      const changes = plan.changes.length + plan.counts.length + plan.gone.length
      if (changes > 0 && !args.yes && !(await isWanted(changes))) return console.log('nothing was changed')

      await saveColumnMappings(shop.dataDirectory, told)
      if (changes === 0) return console.log('nothing to change')

      const format = () => fetchLogFormat(shop.status).catch(() => null)
      const before = await format()
      const refused = await carryOut(plan, shop)
      console.log(`changed: ${changes - refused.length} of ${changes}`)
      for (const line of refused) console.error(`refused: ${line}`)
      if (refused.length > 0) process.exitCode = exitCodes.failed
      const after = await format()

      if (before && after && after > before) {
        console.error(`The shop's log now has format ${after}: you cannot go back to releases that do not know it.`)
      }
    })
  },
})

async function productsOf({ requester }: ShopConnection): Promise<Product[]> {
  const products: Product[] = []
  for (let after = ''; ; ) {
    const page: { data: Product[]; next: string | null } = await requester.get(`/products?limit=${pageLength}${after}`)
    products.push(...page.data)
    if (page.next === null) return products
    after = `&after=${encodeURIComponent(page.next)}`
  }
}

/** Prints the products that will sell out within `daysMax` days. Silent if there are none, so that cron sends no e-mail. */
async function printLow(daysMax: number, shop: ShopConnection): Promise<void> {
  const zone = await fetchShopTimeZone(shop)
  const { data } = await shop.client.sales({
    from: toLocalDate(Date.now() - salesLookbackDays * dayMs, zone),
    to: toLocalDate(Date.now(), zone),
  })
  const sold = new Map(data.map(({ name, sold }) => [name, sold]))
  const all = (await productsOf(shop)).map(product => ({
    ...product,
    days: estimateDaysOfStock(product, sold.get(product.name)),
  }))
  const low = all.filter(({ days }) => days <= daysMax).sort((one, other) => one.days - other.days)
  const rows = low.map(({ name, title = '', quantity, days }) => {
    return [name, title, String(quantity), quantity === 0 ? 'sold out' : String(Math.max(1, days))]
  })
  if (rows.length > 0) console.log(formatTextTable(['<product', '<title', 'free', 'days left'], rows))
}

async function isWanted(changes: number): Promise<boolean> {
  const answer = await promptUser('do this? [y/N] ')
  const these = changes === 1 ? 'this change' : `these ${changes} changes`
  if (answer === null) throw new CommandLineError(`nobody can be asked about ${these}: add --yes`)
  return /^y(?:es)?$/i.test(answer)
}

/** Products per request. Even with the longest names and titles, a request stays below 1 MiB. */
const productsMax = 300
const togetherMax = 32

/** The most attempts at a product update that gets status 503. The shop responds so while it upgrades its log format. */
const attemptsMax = 60
const pauseMs = 500

/** Applies the planned import to the shop. Returns a message for each change that the shop refused. */
async function carryOut({ changes, counts, gone }: ImportPlan, shop: ShopConnection): Promise<string[]> {
  const refused: string[] = []
  for (let at = 0; at < changes.length; at += productsMax) {
    for (const { name, error } of await put(changes.slice(at, at + productsMax), shop)) {
      if (error !== undefined) refused.push(`${quoteValue(name)}: ${error.message}`)
    }
  }

  const single = [...counts, ...gone].values()

  const worker = async () => {
    for (const change of single) {
      try {
        if (typeof change === 'string') await shop.client.withdrawProduct(change)
        else await shop.client.addStock(change.name, { counted: change.counted, seen: change.seen })
      } catch (error) {
        if (!(error instanceof BazaarError) || error.code >= 500) throw error
        refused.push(error.message)
      }
    }
  }

  await Promise.all(Array.from({ length: togetherMax }, worker))
  return refused
}

type Result = Partial<ErrorBody> & { name: string }

async function put(batch: ImportPlan['changes'], { requester }: ShopConnection): Promise<Result[]> {
  const headers = { 'idempotency-key': randomUUID() }
  for (let attempts = 1; ; attempts++) {
    const { body } = await requester.call('PUT', '/products', JSON.stringify(batch), { headers })
    const { data } = body as { data: Result[] }
    if (attempts === attemptsMax || !data.some(({ error }) => error?.code === 503)) return data
    await sleep(systemClock, pauseMs)
  }
}
