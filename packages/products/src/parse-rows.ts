import { maxProducts } from '@bazaar/contract/limits'
import { type DecimalSeparator, parseAmount } from './amount.ts'
import { formatColumnHint } from './columns.ts'
import { fieldLabels, phrase } from './phrase.ts'
import type { ProductRow, ProductTable } from './table.ts'
import { CellError, formatImportNotes, type ImportNote, quoteValue, type RawProduct } from './validation.ts'

/** Matches the name of a totals row at the end of a table, in several languages. */
const sumName = /^(?:grand )?(?:total|totaal|totale|sum|summe|gesamt|insgesamt|somme|suma|soma|somma)\b/i

/** Matches the placeholder variant name that Shopify and Square give a product without variants. */
const onlyVariant = /^(?:default title|regular)?$/i

/** Values in WooCommerce's "Type" column that mark a parent row. Customers can buy only the parent's child products. */
const groupType = /^(?:variable|grouped)\b/i

/** Yes and no in files from other shop programs. They are in seven languages, because spreadsheets may translate them. */
const yes = /^(?:1|y|yes|true|ja|wahr|oui|vrai|s[ií]|verdadero|vero|waar|sim|verdadeiro)$/i
const no = /^(?:n|no|false|nein|falsch|non|faux|falso|nee|onwaar|n[aã]o)$/i

/** What other shop programs write for a product that is not for sale. */
const unpublished = /^(?:draft|archived|inactive|unlisted|private|pending)$/i

/** What other shop programs write for a product that is out of stock. Some shops still take orders for such a product. */
const soldOut = /^(?:0|out.?of.?stock|(?:on)?backorder|preorder)$/i

/** A number that a spreadsheet has shortened in a narrow column: 4006381333931 becomes 4.00638E+12. */
const shortened = /^\d(?:[.,]\d+)?E\+?\d+$/i

/** Turns the rows of a table into products that are not validated yet, plus remarks for the owner. */
export function parseProductRows(
  table: ProductTable,
  today: string,
  decimals: number,
): { drafts: RawProduct[]; remarks: string[] } {
  const { columns, fileColumns, overriddenFields } = table
  const unused = fileColumns.filter(({ role }) => role === 'not used')
  const remarks = unused.map(({ heading }): ImportNote => [phrase('not used'), quoteValue(heading)])
  const leftOut: ImportNote[] = []
  const products = productsOf(table, leftOut)
  const fileMark = decimalMarkOf(products)
  let currency = ''

  const drafts = products.map(({ row, title }): RawProduct => {
    // Etsy writes the article numbers of all variations into one cell, so that cell is not the product's own article number.
    const hasChoices = row.getAll('choices').some(text => text !== '')
    const sku = hasChoices ? '' : row.get('sku')
    const name = sku || title

    if (hasChoices) {
      remarks.push([phrase('one product, since the file has no stock for each of its variations'), quoteValue(name)])
    }

    const cure = phrase('make its column wider, or format it as text, and save the file again')
    const lost = () => phrase('the number {sku} has lost its last digits: {cure}', { sku: quoteValue(sku), cure })
    const price = priceOf(row)
    const limit = row.get('perCustomer')

    return {
      location: phrase('row {row}', { row: row.row }),
      rowError: row.rowError,
      name: shortened.test(sku) ? new CellError(lost()) : name,
      title: sku === '' || title === sku || title === '' ? undefined : title,
      price: price instanceof CellError ? price : numberOf('price', price),
      quantity: quantityOf(row, name),
      perCustomer: limit === '' ? undefined : numberOf('perCustomer', limit),
    }
  })

  return { drafts: withoutSum(drafts), remarks: formatImportNotes([...remarks, ...leftOut]) }

  /** The sale price on the days of the sale, otherwise the regular price. */
  function priceOf(row: ProductRow): string | CellError {
    const [regular, sale] = [row.get('price'), row.get('salePrice')]
    const [price, offer] = [regular, sale].map(text => parseAmount(text, fileMark)?.value ?? 0) as [number, number]
    if (sale === '' || offer === 0 || (regular !== '' && offer >= price)) return inOneCurrency(row, regular)
    if (columns.saleStarts.length + columns.saleEnds.length === 0 && !overriddenFields.has('salePrice')) {
      const heading = fileColumns.find(({ role }) => role === 'sale price')?.heading ?? ''
      const reason = phrase('the column {heading} has prices of a sale, and none is known to have its days', {
        heading: quoteValue(heading),
      })
      throw new Error(
        phrase('{reason}: {cure} if the sale is on', { reason, cure: formatColumnHint(heading, 'sale price') }),
      )
    }

    const [starts = '', ends = row.get('saleEnds')] = row.get('saleStarts').split(/\/(?=\d{4}-)/)
    const day = [starts, ends].find(date => date !== '' && !/^\d{4}-\d\d-\d\d/.test(date))
    if (day !== undefined) {
      return new CellError(
        phrase('the day {day} of its sale must be written as {today}', { day: quoteValue(day), today }),
      )
    }
    if (starts.slice(0, 10) > today || (ends !== '' && ends.slice(0, 10) < today)) return inOneCurrency(row, regular)

    remarks.push([phrase('their price is that of a sale'), quoteValue(row.get('title') || row.get('sku'))])
    return inOneCurrency(row, sale)
  }

  /** Returns the price `text` unchanged, or an `Unreadable` error if its currency differs from that of earlier rows. */
  function inOneCurrency(row: ProductRow, text: string): string | CellError {
    const sign = parseAmount(text, fileMark)?.currency || parseAmount(`1 ${row.get('currency')}`, null)?.currency || ''
    currency ||= sign
    if (sign === '' || sign === currency) return text

    return new CellError(
      phrase('the price {price} is not in {currency}, as others are: a shop has one currency', {
        price: quoteValue(text),
        currency,
      }),
    )
  }

  /** A row's stock quantity. Undefined if the file tracks no stock for it: a new product then gets the default stock. */
  function quantityOf(row: ProductRow, name: string): RawProduct['quantity'] {
    const texts = row.getAll('quantity').filter(text => text !== '')
    if (texts.length === 0) {
      const available = row.get('available')
      if (soldOut.test(available) || no.test(available)) return 0
      if (columns.quantity.length + columns.available.length === 0) return undefined

      // An empty quantity is an error, except in another shop's export, where it means that stock is not tracked.
      const isExport = [columns.available, columns.group, columns.variant, columns.type].some(each => each.length > 0)
      const isTrackedByShopify = available === 'shopify'
      if (!isExport || isTrackedByShopify) {
        return new CellError(phrase('the {field} is missing', { field: fieldLabels.quantity }))
      }

      remarks.push([phrase('without a stock in the file'), quoteValue(name)])
      return undefined
    }
    if (texts.includes('parent')) {
      return new CellError(phrase('its stock is shared with other variations of the product: give each its own'))
    }

    const units = texts.map(text => numberOf('quantity', text))
    const unreadable = units.find(value => value instanceof CellError)
    if (unreadable !== undefined) return unreadable

    const sum = (units as number[]).reduce((sum, value) => sum + value, 0)
    if (sum >= 0) return sum

    remarks.push([phrase('more of them were ordered than were there, so they begin with none'), quoteValue(name)])
    return 0
  }

  function numberOf(field: 'price' | 'quantity' | 'perCustomer', text: string): number | CellError {
    const given = { field: fieldLabels[field], text: quoteValue(text) }
    if (text === '') return new CellError(phrase('the {field} is missing', given))

    const amount = parseAmount(text, fileMark)
    if (amount === null || (field !== 'price' && amount.currency !== '')) {
      return new CellError(phrase('the {field} {text} is not a number', given))
    }

    const cure =
      field === 'price'
        ? phrase('write it with two decimals, such as 1234.00')
        : phrase('write it in digits alone, such as 1234')

    // In a currency with three decimals, such as the dinar, the separator in `1.275` is a decimal point.
    if (amount.value === null && field === 'price' && decimals === 3) {
      return Number(text.replace(',', '.').replace(/[^\d.]/g, ''))
    }

    return (
      amount.value ?? new CellError(phrase('the {field} {text} can be read in two ways: {cure}', { ...given, cure }))
    )
  }
}

/** The rows with products for sale, each with its full title. Throws as soon as there are too many products for a shop. */
function productsOf({ rows, columns }: ProductTable, leftOut: ImportNote[]): { row: ProductRow; title: string }[] {
  const found: { row: ProductRow; title: string; isEnabled: boolean }[] = []
  const firstOfGroup = new Map<string, ProductRow>()

  // In old PrestaShop exports, 1 in the column `enabled` means "sold out". So the column is trusted only after a row
  // shows the normal meaning, for example 1 for a product that is in stock.
  let isEnabledKnown = false
  for (const row of rows) {
    const group = row.get('group')
    const first = (group !== '' && firstOfGroup.get(group)) || row
    firstOfGroup.set(group, first)

    // If a product has several pictures, Shopify writes an extra row for each picture after the first.
    const isPicture = first !== row && row.get('variant') === ''
    if (row.get('price') === '' && (isPicture || groupType.test(row.get('type')))) continue

    const title = titleOf(row, first)
    const published = row.getAll('published').map((text, at) => text || first.getAll('published')[at])
    if (published.some(isUnpublished) || yes.test(row.get('archived'))) {
      leftOut.push([phrase('left out, since they are not for sale there'), quoteValue(row.get('sku') || title)])
      continue
    }

    const isEnabled = row.get('enabled') !== '0'
    if (isEnabled === Number(row.get('quantity')) > 0) isEnabledKnown = true
    found.push({ row, title, isEnabled })
    if (found.length > maxProducts) {
      throw new Error(phrase('it has more than {max} products, which is what a shop takes', { max: maxProducts }))
    }
  }

  if (columns.enabled.length === 0 || !isEnabledKnown) return found

  for (const { row, title, isEnabled } of found) {
    if (!isEnabled) {
      leftOut.push([phrase('left out, since they are not for sale there'), quoteValue(row.get('sku') || title)])
    }
  }

  return found.filter(({ isEnabled }) => isEnabled)
}

/** Whether a product is not for sale. WooCommerce writes 1 for a product that is for sale, and other numbers for drafts. */
function isUnpublished(text = ''): boolean {
  const number = parseAmount(text, '.')?.value
  return no.test(text) || unpublished.test(text) || (number !== undefined && number !== 1)
}

/** Returns a product's full title. For a variant, this includes what is special about it, such as `T-Shirt - Red, L`. */
function titleOf(row: ProductRow, first: ProductRow): string {
  const title = row.get('title') || first.get('title')
  const attributes = /^variation\b/i.test(row.get('type')) ? row.getAll('attribute') : []
  const variant = [...row.getAll('variant'), ...attributes].filter(text => !onlyVariant.test(text)).join(', ')
  const isSaid = title.endsWith(variant) && !/[\p{L}\p{N}]/u.test(title.at(-variant.length - 1) ?? '')

  return isSaid ? title : [title, variant].filter(text => text !== '').join(' - ')
}

/** Infers the file's decimal separator from its unambiguous numbers; null if there are none, or if they disagree. */
function decimalMarkOf(products: readonly { row: ProductRow }[]): DecimalSeparator | null {
  const texts = products.flatMap(({ row }) => [row.get('price'), row.get('salePrice'), ...row.getAll('quantity')])
  const marks = new Set(texts.flatMap(text => parseAmount(text, null)?.decimalSeparator ?? []))
  const [mark = null] = marks
  return marks.size === 1 ? mark : null
}

/** Reports the last row as a mistake if it contains the sums of the other rows, because the shop would sell it as a product. */
function withoutSum(drafts: readonly RawProduct[]): RawProduct[] {
  const last = drafts.at(-1)
  if (last === undefined || drafts.length < 3 || !sumName.test(String(last.name))) return [...drafts]

  const isSum = (field: 'price' | 'quantity') => {
    const sum = drafts.slice(0, -1).reduce((sum, draft) => sum + Number(draft[field]), 0)
    return Math.abs(sum - Number(last[field])) < 0.005
  }

  if (!isSum('price') && !isSum('quantity')) return [...drafts]

  const name = new CellError(
    phrase('{name} seems to be the sum of the rows above it: remove it', { name: quoteValue(last.name) }),
  )
  return [...drafts.slice(0, -1), { ...last, name }]
}
