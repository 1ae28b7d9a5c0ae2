import { resolve } from 'node:path'
import { fetchLogFormat } from '@bazaar/cluster'
import { getCurrencyDecimals, type Product, toLocalDate } from '@bazaar/contract'
import {
  estimateDaysOfStock,
  exportProductsCsv,
  exportTargets,
  type ImportPlan,
  planImport,
  salesLookbackDays,
} from '@bazaar/products'
import { applyImportPlan } from '../products/apply-import.ts'
import {
  columnOption,
  loadColumnMappings,
  parseColumnOptions,
  readProductFile,
  saveColumnMappings,
} from '../products/product-file.ts'
import { fetchShopTimeZone, type ShopConnection, withShopConnection } from '../shop-connection.ts'
import { booleanOption, CommandLineError, defineCommand, exitCodes, stringOption } from '../terminal/command.ts'
import { alignLeft, formatTextTable } from '../terminal/format.ts'
import {
  dataOption,
  parseChoiceOption,
  parseIntegerOption,
  resolveOutputPath,
  writeOutput,
} from '../terminal/options.ts'
import { promptUser } from '../terminal/prompt.ts'

const pageSize = 1_000
const dayMs = 24 * 60 * 60 * 1000
const maxForecastDays = 365

interface ImportFlags {
  column: string[] | undefined
  counted: boolean
  replace: boolean
  yes: boolean
}

export const productsCommand = defineCommand({
  meta: {
    name: 'products',
    description:
      'Import or export products, or list those running low.\n\n' +
      '  import  load a file into the running shop, after you confirm the changes\n' +
      '  export  write all products to a CSV file that you can edit and import again',
  },
  args: {
    action: { type: 'positional', optional: true, description: 'import or export' },
    file: {
      type: 'positional',
      optional: true,
      description: 'the Excel (.xlsx), CSV, or JSON file to import, or the CSV file to export to',
    },
    counted: booleanOption(
      'treat the quantities in the file as a fresh stock count; by default, existing products keep their stock',
    ),
    column: columnOption,
    for: stringOption(
      'TARGET',
      `with export: the app that will read the file: ${exportTargets.join(', ')}`,
      'spreadsheet',
    ),
    low: stringOption(
      'DAYS',
      `without an action: list products that will sell out within this many days, based on the last ${salesLookbackDays} days of sales`,
    ),
    replace: booleanOption("deactivate products that aren't in the file"),
    yes: booleanOption('skip the confirmation prompt'),
    ...dataOption,
  },
  async run({ args }) {
    if (args.low !== undefined) {
      if (args.action !== undefined) throw new CommandLineError(`--low cannot be used with ${args.action}`)
      const days = parseIntegerOption('low', args.low, 1, maxForecastDays)
      return withShopConnection(args.data, shop => printLowStock(shop, days))
    }

    if (args.action === undefined)
      throw new CommandLineError('ACTION is required: import FILE, export FILE, or --low DAYS')
    const action = parseChoiceOption('action', args.action, ['import', 'export'])
    if (args.file === undefined) {
      throw new CommandLineError(`FILE is required, for example: bazaar products ${action} products.csv`)
    }

    if (action === 'export') {
      const outputPath = resolveOutputPath('file', args.file) ?? '-'
      const target = parseChoiceOption('for', args.for, exportTargets)
      return withShopConnection(args.data, async shop => {
        writeOutput(outputPath, exportProductsCsv(await fetchAllProducts(shop), target))
      })
    }

    // The path must be absolute, because `withShopConnection` changes into the data directory.
    const inputPath = resolve(args.file)
    await withShopConnection(args.data, shop => importProducts(shop, inputPath, args))
  },
})

async function importProducts(shop: ShopConnection, path: string, flags: ImportFlags): Promise<void> {
  const { data: shopInfo } = await shop.requester.get<{ data: { currency: string } }>('/page/shop')
  const columnOverrides = parseColumnOptions(flags.column)
  const file = await readProductFile(path, {
    overrides: columnOverrides,
    savedMappings: await loadColumnMappings(shop.dataDirectory),
    decimals: getCurrencyDecimals(shopInfo.currency) ?? undefined,
  })
  if (flags.counted && file.isThirdPartyExport) {
    const problem = `${path} was exported for another shop, so its quantities exclude sold but unshipped units`
    throw new CommandLineError(`${problem}; use a spreadsheet export for stock counts`)
  }

  const importOptions = { counted: flags.counted, removeOthers: flags.replace, isPriceList: file.isPriceList }
  const plan = planImport(file.products, await fetchAllProducts(shop), importOptions)
  for (const line of [...file.notes, ...plan.lines]) console.log(line)

  const changeCount = countChanges(plan)
  const needsConfirmation = changeCount > 0 && !flags.yes
  if (needsConfirmation && !(await confirmChanges(changeCount))) return console.log('nothing was changed')

  await saveColumnMappings(shop.dataDirectory, columnOverrides)
  if (changeCount === 0) console.log('nothing to change')
  else await applyAndReport(shop, plan)
}

function countChanges(plan: ImportPlan): number {
  return plan.changes.length + plan.counts.length + plan.gone.length
}

async function confirmChanges(changeCount: number): Promise<boolean> {
  const changes = changeCount === 1 ? 'this change' : `these ${changeCount} changes`
  const reply = await promptUser(`Apply ${changes}? [y/N] `)
  if (reply === null) throw new CommandLineError(`can't prompt for confirmation; rerun with --yes to apply ${changes}`)

  return /^y(?:es)?$/i.test(reply)
}

async function applyAndReport(shop: ShopConnection, plan: ImportPlan): Promise<void> {
  const tryFetchLogFormat = () => fetchLogFormat(shop.status).catch(() => null)
  const formatBefore = await tryFetchLogFormat()

  const rejections = await applyImportPlan(plan, shop)
  const changeCount = countChanges(plan)
  console.log(`changed: ${changeCount - rejections.length} of ${changeCount}`)
  for (const message of rejections) console.error(`rejected: ${message}`)
  if (rejections.length > 0) process.exitCode = exitCodes.failed

  // An import that uses newer product features upgrades the log format.
  const formatAfter = await tryFetchLogFormat()
  if (formatBefore && formatAfter && formatAfter > formatBefore) {
    console.error(
      `The order log now uses format ${formatAfter}. You can't roll back to a release that doesn't support it.`,
    )
  }
}

async function fetchAllProducts({ requester }: ShopConnection): Promise<Product[]> {
  const products: Product[] = []
  let cursorParam = ''

  while (true) {
    const page: { data: Product[]; next: string | null } = await requester.get(
      `/products?limit=${pageSize}${cursorParam}`,
    )
    products.push(...page.data)
    if (page.next === null) return products
    cursorParam = `&after=${encodeURIComponent(page.next)}`
  }
}

/** Prints the products that will sell out within `maxDays`. Silent if there are none, so cron sends no email. */
async function printLowStock(shop: ShopConnection, maxDays: number): Promise<void> {
  const zone = await fetchShopTimeZone(shop)
  const sales = await shop.client.sales({
    from: toLocalDate(Date.now() - salesLookbackDays * dayMs, zone),
    to: toLocalDate(Date.now(), zone),
  })
  const unitsSold = new Map(sales.data.map(({ name, sold }) => [name, sold]))

  const products = await fetchAllProducts(shop)
  const lowStock = products
    .map(product => ({ ...product, daysLeft: estimateDaysOfStock(product, unitsSold.get(product.name)) }))
    .filter(({ daysLeft }) => daysLeft <= maxDays)
    .sort((a, b) => a.daysLeft - b.daysLeft)
  if (lowStock.length === 0) return

  const rows = lowStock.map(({ name, title = '', quantity, daysLeft }) => {
    return [name, title, String(quantity), quantity === 0 ? 'sold out' : String(Math.max(1, daysLeft))]
  })
  console.log(formatTextTable([alignLeft('product'), alignLeft('title'), 'free', 'days left'], rows))
}
