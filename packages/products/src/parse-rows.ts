import { maxProducts } from '@bazaar/contract/limits'
import { type DecimalSeparator, parseAmount } from './amount.ts'
import { formatColumnHint } from './columns.ts'
import { fieldLabels, phrase } from './phrase.ts'
import type { ProductRow, ProductTable } from './table.ts'
import { CellError, formatImportNotes, type ImportNote, quoteValue, type RawProduct } from './validation.ts'

/** Matches the name of a totals row at the end of a table, in several languages. */
const totalsRowPattern = /^(?:grand )?(?:total|totaal|totale|sum|summe|gesamt|insgesamt|somme|suma|soma|somma)\b/i

/** Matches the placeholder variant name that Shopify and Square give a product without variants. */
const defaultVariantPattern = /^(?:default title|regular)?$/i

/** Values in WooCommerce's "Type" column that mark a parent row. Customers can buy only the parent's child products. */
const parentTypePattern = /^(?:variable|grouped)\b/i

/** Yes and no in other platforms' exports, in seven languages, because spreadsheets may translate them. */
const yesPattern = /^(?:1|y|yes|true|ja|wahr|oui|vrai|s[ií]|verdadero|vero|waar|sim|verdadeiro)$/i
const noPattern = /^(?:n|no|false|nein|falsch|non|faux|falso|nee|onwaar|n[aã]o)$/i

/** What other platforms write for a product that isn't for sale. */
const unpublishedPattern = /^(?:draft|archived|inactive|unlisted|private|pending)$/i

/** What other platforms write for a product that is out of stock, even if they still take orders for it. */
const soldOutPattern = /^(?:0|out.?of.?stock|(?:on)?backorder|preorder)$/i

/** A number that a spreadsheet has shortened in a narrow column: 4006381333931 becomes 4.00638E+12. */
const truncatedNumberPattern = /^\d(?:[.,]\d+)?E\+?\d+$/i

/** A table row that describes a product for sale, with its full title. */
interface TitledRow {
  row: ProductRow
  title: string
}

export interface ParsedProducts {
  rawProducts: RawProduct[]
  /** Things that the owner should know about the import, one line for each kind. */
  notes: string[]
}

/** Turns the rows of a table into products that still need validation. */
export function parseProductRows(table: ProductTable, today: string, decimals: number): ParsedProducts {
  const unusedColumns = table.fileColumns.filter(({ role }) => role === 'not used')
  const columnNotes = unusedColumns.map(({ heading }): ImportNote => [phrase('not used'), quoteValue(heading)])
  const skipped: ImportNote[] = []
  const rows = selectProductRows(table, skipped)

  const parser = new RowParser(table, { today, decimals, decimalSeparator: inferDecimalSeparator(rows) })
  const rawProducts = flagTotalsRow(rows.map(row => parser.parse(row)))
  return { rawProducts, notes: formatImportNotes([...columnNotes, ...parser.notes, ...skipped]) }
}

interface RowParserOptions {
  today: string
  /** How many decimals the shop's currency has. */
  decimals: number
  /** The file's decimal separator, if known. */
  decimalSeparator: DecimalSeparator | null
}

/** Parses the cells of product rows. A cell that can't be parsed becomes a `CellError`, which validation reports. */
class RowParser {
  readonly notes: ImportNote[] = []
  readonly #table: ProductTable
  readonly #options: RowParserOptions
  /** The first currency found in the file. All other prices must use it, too. */
  #currency = ''

  constructor(table: ProductTable, options: RowParserOptions) {
    this.#table = table
    this.#options = options
  }

  parse({ row, title }: TitledRow): RawProduct {
    // Etsy writes the SKUs of all variations into one cell, so that cell isn't the product's own SKU.
    const hasChoices = row.getAll('choices').some(text => text !== '')
    const sku = hasChoices ? '' : row.get('sku')
    const name = sku || title
    if (hasChoices) {
      this.notes.push([phrase('one product, since the file has no stock for each of its variations'), quoteValue(name)])
    }

    const hasSeparateTitle = sku !== '' && title !== '' && title !== sku
    const limit = row.get('perCustomer')
    return {
      location: phrase('row {row}', { row: row.row }),
      rowError: row.rowError,
      name: truncatedNumberPattern.test(sku) ? createTruncatedSkuError(sku) : name,
      title: hasSeparateTitle ? title : undefined,
      price: this.#parsePrice(row),
      quantity: this.#parseQuantity(row, name),
      perCustomer: limit === '' ? undefined : this.#parseNumber('perCustomer', limit),
    }
  }

  /** The sale price while a sale is on, otherwise the regular price. */
  #parsePrice(row: ProductRow): number | CellError {
    const isOnSale = this.#hasDiscount(row) && this.#isSaleActive(row)
    if (isOnSale instanceof CellError) return isOnSale
    if (isOnSale) {
      this.notes.push([phrase('their price is that of a sale'), quoteValue(row.get('title') || row.get('sku'))])
    }

    const text = row.get(isOnSale ? 'salePrice' : 'price')
    return this.#checkCurrency(row, text) ?? this.#parseNumber('price', text)
  }

  #hasDiscount(row: ProductRow): boolean {
    const getAmount = (text: string) => parseAmount(text, this.#options.decimalSeparator)?.value ?? 0
    const salePrice = getAmount(row.get('salePrice'))
    const regularText = row.get('price')
    return salePrice !== 0 && (regularText === '' || salePrice < getAmount(regularText))
  }

  #isSaleActive(row: ProductRow): boolean | CellError {
    this.#assertSaleDatesKnown()
    const { today } = this.#options

    // Google Merchant Center writes both dates into one cell, separated by a slash.
    const [start = '', end = row.get('saleEnds')] = row.get('saleStarts').split(/\/(?=\d{4}-)/)
    const invalidDate = [start, end].find(date => date !== '' && !/^\d{4}-\d\d-\d\d/.test(date))
    if (invalidDate !== undefined) {
      return new CellError(
        phrase('the day {day} of its sale must be written as {today}', { day: quoteValue(invalidDate), today }),
      )
    }

    return start.slice(0, 10) <= today && (end === '' || end.slice(0, 10) >= today)
  }

  /** Without date columns, only the owner knows whether the sale is on, so they must map the column explicitly. */
  #assertSaleDatesKnown(): void {
    const { columns, fileColumns, overriddenFields } = this.#table
    if (columns.saleStarts.length > 0 || columns.saleEnds.length > 0 || overriddenFields.has('salePrice')) return

    const header = fileColumns.find(({ role }) => role === 'sale price')?.heading ?? ''
    const reason = phrase('the column {heading} has prices of a sale, and none is known to have its days', {
      heading: quoteValue(header),
    })
    throw new Error(
      phrase('{reason}: {cure} if the sale is on', { reason, cure: formatColumnHint(header, 'sale price') }),
    )
  }

  /** Returns an error if the price's currency differs from that of earlier rows. */
  #checkCurrency(row: ProductRow, priceText: string): CellError | null {
    const symbol =
      parseAmount(priceText, this.#options.decimalSeparator)?.currency ||
      parseAmount(`1 ${row.get('currency')}`, null)?.currency ||
      ''
    this.#currency ||= symbol
    if (symbol === '' || symbol === this.#currency) return null

    return new CellError(
      phrase('the price {price} is not in {currency}, as others are: a shop has one currency', {
        price: quoteValue(priceText),
        currency: this.#currency,
      }),
    )
  }

  /** The sum of a row's quantity columns. Undefined if the file tracks no stock, so that the default stock applies. */
  #parseQuantity(row: ProductRow, name: string): number | CellError | undefined {
    const texts = row.getAll('quantity').filter(text => text !== '')
    if (texts.length === 0) return this.#inferMissingQuantity(row, name)
    if (texts.includes('parent')) {
      return new CellError(phrase('its stock is shared with other variations of the product: give each its own'))
    }

    let total = 0
    for (const text of texts) {
      const quantity = this.#parseNumber('quantity', text)
      if (quantity instanceof CellError) return quantity
      total += quantity
    }
    if (total >= 0) return total

    this.notes.push([phrase('more of them were ordered than were there, so they begin with none'), quoteValue(name)])
    return 0
  }

  #inferMissingQuantity(row: ProductRow, name: string): number | CellError | undefined {
    const { columns } = this.#table
    const available = row.get('available')
    if (soldOutPattern.test(available) || noPattern.test(available)) return 0
    if (columns.quantity.length === 0 && columns.available.length === 0) return undefined

    // An empty quantity is an error, except in another platform's export, where it means that stock isn't tracked.
    const isExport = [columns.available, columns.group, columns.variant, columns.type].some(list => list.length > 0)
    const isTrackedByShopify = available === 'shopify'
    if (!isExport || isTrackedByShopify) {
      return new CellError(phrase('the {field} is missing', { field: fieldLabels.quantity }))
    }

    this.notes.push([phrase('without a stock in the file'), quoteValue(name)])
    return undefined
  }

  #parseNumber(field: 'price' | 'quantity' | 'perCustomer', text: string): number | CellError {
    const values = { field: fieldLabels[field], text: quoteValue(text) }
    if (text === '') return new CellError(phrase('the {field} is missing', values))

    const amount = parseAmount(text, this.#options.decimalSeparator)
    if (amount === null || (field !== 'price' && amount.currency !== '')) {
      return new CellError(phrase('the {field} {text} is not a number', values))
    }
    if (amount.value !== null) return amount.value

    // In a currency with three decimals, such as the dinar, the separator in `1.275` is a decimal point.
    if (field === 'price' && this.#options.decimals === 3) return Number(text.replace(',', '.').replace(/[^\d.]/g, ''))

    const fix =
      field === 'price'
        ? phrase('write it with two decimals, such as 1234.00')
        : phrase('write it in digits alone, such as 1234')
    return new CellError(phrase('the {field} {text} can be read in two ways: {cure}', { ...values, cure: fix }))
  }
}

function createTruncatedSkuError(sku: string): CellError {
  const fix = phrase('make its column wider, or format it as text, and save the file again')
  return new CellError(phrase('the number {sku} has lost its last digits: {cure}', { sku: quoteValue(sku), cure: fix }))
}

/** Selects the rows of products for sale, and notes the others in `skipped`. Throws if there are too many. */
function selectProductRows({ rows, columns }: ProductTable, skipped: ImportNote[]): TitledRow[] {
  const selected: (TitledRow & { isEnabled: boolean })[] = []
  const firstOfGroup = new Map<string, ProductRow>()

  // In old PrestaShop exports, 1 in the `enabled` column means "sold out". The column is therefore trusted only once a
  // row shows the normal meaning, such as 1 for a product that is in stock.
  let isEnabledColumnReliable = false
  for (const row of rows) {
    const group = row.get('group')
    const firstRow = (group !== '' && firstOfGroup.get(group)) || row
    firstOfGroup.set(group, firstRow)

    // Shopify writes an extra row for each image after a product's first.
    const isImageRow = firstRow !== row && row.get('variant') === ''
    if (row.get('price') === '' && (isImageRow || parentTypePattern.test(row.get('type')))) continue

    const title = buildTitle(row, firstRow)
    const published = row.getAll('published').map((text, index) => text || firstRow.getAll('published')[index])
    if (published.some(isUnpublished) || yesPattern.test(row.get('archived'))) {
      skipped.push(createNotForSaleNote(row, title))
      continue
    }

    const isEnabled = row.get('enabled') !== '0'
    const isInStock = Number(row.get('quantity')) > 0
    if (isEnabled === isInStock) isEnabledColumnReliable = true

    selected.push({ row, title, isEnabled })
    if (selected.length > maxProducts) {
      throw new Error(phrase('it has more than {max} products, which is what a shop takes', { max: maxProducts }))
    }
  }

  if (columns.enabled.length === 0 || !isEnabledColumnReliable) return selected

  for (const { row, title, isEnabled } of selected) {
    if (!isEnabled) skipped.push(createNotForSaleNote(row, title))
  }

  return selected.filter(({ isEnabled }) => isEnabled)
}

function createNotForSaleNote(row: ProductRow, title: string): ImportNote {
  return [phrase('left out, since they are not for sale there'), quoteValue(row.get('sku') || title)]
}

/** Whether a product isn't for sale. WooCommerce writes 1 for a published product and other numbers for drafts. */
function isUnpublished(text = ''): boolean {
  const number = parseAmount(text, '.')?.value
  return noPattern.test(text) || unpublishedPattern.test(text) || (number !== undefined && number !== 1)
}

/** Returns a product's full title. For a variant, this includes its options, such as `T-Shirt - Red, L`. */
function buildTitle(row: ProductRow, firstRow: ProductRow): string {
  const title = row.get('title') || firstRow.get('title')
  const attributes = /^variation\b/i.test(row.get('type')) ? row.getAll('attribute') : []
  const variant = [...row.getAll('variant'), ...attributes].filter(text => !defaultVariantPattern.test(text)).join(', ')
  const titleIncludesVariant = title.endsWith(variant) && !/[\p{L}\p{N}]/u.test(title.at(-variant.length - 1) ?? '')

  return titleIncludesVariant ? title : [title, variant].filter(text => text !== '').join(' - ')
}

/** Infers the file's decimal separator from its unambiguous numbers; null if there are none, or if they disagree. */
function inferDecimalSeparator(products: readonly TitledRow[]): DecimalSeparator | null {
  const texts = products.flatMap(({ row }) => [row.get('price'), row.get('salePrice'), ...row.getAll('quantity')])
  const separators = new Set(texts.flatMap(text => parseAmount(text, null)?.decimalSeparator ?? []))
  const [separator = null] = separators
  return separators.size === 1 ? separator : null
}

/** Marks the last row as an error if it's a totals row, because the shop would otherwise sell it as a product. */
function flagTotalsRow(products: readonly RawProduct[]): RawProduct[] {
  const last = products.at(-1)
  if (last === undefined || products.length < 3 || !totalsRowPattern.test(String(last.name))) return [...products]

  const isColumnTotal = (field: 'price' | 'quantity') => {
    const sum = products.slice(0, -1).reduce((sum, product) => sum + Number(product[field]), 0)
    return Math.abs(sum - Number(last[field])) < 0.005
  }

  if (!isColumnTotal('price') && !isColumnTotal('quantity')) return [...products]

  const name = new CellError(
    phrase('{name} seems to be the sum of the rows above it: remove it', { name: quoteValue(last.name) }),
  )
  return [...products.slice(0, -1), { ...last, name }]
}
