import { maxNameLength } from '@bazaar/contract/api/limits'
import { formatVariantTitle, maxListingVariants, slugify } from '@bazaar/contract/store/listing-rules'
import { parseWholeNumber, toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import type { ImportedListing, ImportedVariant } from '../model/types.ts'
import type { ImportedProduct, ImportNote } from '../model/validation.ts'
import { hasVariantIds } from '../table/export-ids.ts'
import { getBaseTitle, getOptionColumns, isVariationRow, type RowGroup } from '../table/groups.ts'
import { listingColumns } from '../table/headers.ts'
import type { SelectedRow } from '../table/select-rows.ts'
import type { ProductRow, ProductTable } from '../table/table.ts'
import { DetailsReader } from './details.ts'
import { handleToListingId, ListingIdAllocator } from './ids.ts'
import { readImageUrls } from './images.ts'
import { type FileOption, missingValue, OptionReader } from './options.ts'
import { readGaps } from './read-gaps.ts'
import { ListingRemarks } from './remarks.ts'
import { replaceRenamedValues } from './value-order.ts'

/** A row whose product passed validation. */
export interface ValidRow extends SelectedRow {
  product: ImportedProduct
}

/** Builds the listings of the valid rows. There are none if the file has only SKUs, titles, prices, and stock. */
export function readListings(
  table: ProductTable,
  rows: readonly ValidRow[],
  decimals: number,
): { listings: ImportedListing[]; notes: ImportNote[] } {
  const hasListingColumns = [...listingColumns, 'variant' as const].some(
    field => field !== 'id' && table.columns[field].length > 0,
  )
  // Without listings, the next import couldn't tell which of two namesakes an export still has.
  const mayHaveNamesakes =
    table.hasExportIds || rows.some(({ product, sharedName }) => product.name === sharedName?.own)
  if (!hasListingColumns && !mayHaveNamesakes && table.format === 'spreadsheet') return { listings: [], notes: [] }

  const reader = new ListingReader(table, decimals)
  const listings = [...Map.groupBy(rows, ({ group }) => group)].flatMap(([group, rows]) => reader.read(group, rows))

  // The file's own handles come first, so that a slug of a title can't take one of them.
  const ids = new ListingIdAllocator()
  for (const listing of listings.toSorted((a, b) => Number(b.hasOwnHandle) - Number(a.hasOwnHandle))) {
    listing.handle = ids.take(listing.handle)
  }

  return { listings, notes: reader.remarks.notes }
}

class ListingReader {
  readonly remarks = new ListingRemarks()
  readonly #table: ProductTable
  readonly #details: DetailsReader
  readonly #options: OptionReader

  constructor(table: ProductTable, decimals: number) {
    this.#table = table
    this.#details = new DetailsReader(table, this.remarks, decimals)
    this.#options = new OptionReader(table, this.remarks)
  }

  /** Returns more than one listing only if the group's variants don't fit into one. */
  read(group: RowGroup, validRows: readonly ValidRow[]): ImportedListing[] {
    const { format } = this.#table
    const getPosition = ({ row }: ValidRow) => (format === 'woocommerce' && parseWholeNumber(row.get('position'))) || 0
    const rows = validRows.toSorted((a, b) => getPosition(a) - getPosition(b))

    const title = this.#readTitle(group, rows)
    this.#noteOtherProductIds(group, rows)
    const details = this.#details.read(group, rows)
    const options = this.#options.read(
      group,
      rows.map(({ row }) => row),
    )
    const { imageUrls, variantImages } = readImageUrls(this.#table, group, this.remarks)

    const toVariant = ({ row, product, sharedName, title: fullTitle, titleWithoutSku }: ValidRow): ImportedVariant => {
      const imageUrl = variantImages.get(row)
      const values = getValues(options, row)
      const shortTitle = row === group.head ? null : findShortTitle(row, title, values)
      if (shortTitle !== null) product.title = shortTitle
      const formerNames = getFormerNames(this.#table, row, group)

      return {
        name: product.name,
        values,
        ...(shortTitle !== null && { fullTitle: toSingleLine(fullTitle) }),
        ...(titleWithoutSku && { titleWithoutSku: toSingleLine(titleWithoutSku) }),
        ...(imageUrl !== undefined && { imageUrl }),
        ...(sharedName && { sharedName }),
        ...(formerNames.length > 0 && { formerNames }),
        ...(isVariationRow(row) && row.get('id') !== '' && { variationId: toSingleLine(row.get('id')) }),
      }
    }

    const handle = handleToListingId(group.handle)
    const hasOwnHandle = handle !== '' && getOptionColumns(this.#table).length > 0

    const gaps = readGaps(this.#table, group, options, rows.length)
    return this.#split(rows, options).map((part, index) => {
      const variants = part.map(toVariant)
      return {
        handle: handle || slugify(title),
        hasOwnHandle: hasOwnHandle && index === 0,
        format,
        title,
        ...details,
        options: options.map(({ name, order }, position) => {
          // WooCommerce also lists values that no variation has, often all of the shop's sizes.
          const used = new Set(variants.map(({ values }) => values[position] as string))
          const mayBeRenamed = format === 'bazaar' && !gaps.isMerged
          const all = [...new Set(mayBeRenamed ? replaceRenamedValues(order, [...used]) : [...order, ...used])]
          const keepsUnused = format === 'bazaar' && all.length <= maxListingVariants

          return { name, values: keepsUnused ? all : all.filter(value => used.has(value)) }
        }),
        variants,
        imageUrls,
        gaps,
      }
    })
  }

  #readTitle({ head, rows: allRows }: RowGroup, rows: readonly ValidRow[]): string {
    const { format, columns } = this.#table
    const { name, title: productTitle = name } = (rows[0] as ValidRow).product
    const stated = allRows.map(row => row.get('listingTitle')).find(text => text !== '')
    const isPlatform = format === 'shopify' || format === 'woocommerce'

    const titleRow = (format === 'shopify' && allRows.find(row => row.get('title') !== '')) || head
    const title = stated ?? (isPlatform ? titleRow.get('title') : findSharedTitle(rows.map(({ row }) => row)))
    const hasLostItsProduct = format === 'shopify' ? title === '' : isVariationRow(head) && head.get('parent') !== ''
    if (hasLostItsProduct && columns.title.length > 0) {
      this.remarks.add(phrase("variants whose main product row isn't in the file"), head, name)
    }

    return this.remarks.shorten(toSingleLine(title) || productTitle, maxNameLength, head)
  }

  /** Separating these rows would rename those without a SKU, whose names have options only beside a namesake. */
  #noteOtherProductIds({ handle, head }: RowGroup, rows: readonly ValidRow[]): void {
    const { format, headers } = this.#table
    const others = rows.filter(({ row }) => row.get('id') !== '' && row.get('id') !== head.get('id'))
    if (others.length === 0 || format !== 'spreadsheet' || handle !== '' || !hasVariantIds(headers)) return

    const label = phrase('made a variant of a product with the same name but another ID (rename one to separate them)')
    for (const { row, title } of others) this.remarks.add(label, row, title)
  }

  /** Moves the variants that a listing can't hold into further listings, so that all of them stay on sale. */
  #split(rows: readonly ValidRow[], options: readonly FileOption[]): ValidRow[][] {
    // A price list doesn't say how its rows belong together.
    if (options.length === 0 && this.#table.columns.title.length === 0) return rows.map(row => [row])

    const combinations = new Set<string>()
    const parts: ValidRow[][] = []
    const duplicates: ValidRow[][] = []

    for (const current of rows) {
      const { row, product } = current
      const combination = getValues(options, row).join('\n')
      const part = parts.at(-1)

      if (combinations.has(combination)) {
        this.remarks.add(phrase('listed separately because another variant has the same options'), row, product.name)
        duplicates.push([current])
      } else if (part === undefined) {
        parts.push([current])
      } else if (part.length < maxListingVariants) {
        part.push(current)
      } else {
        const label = phrase('continued as another product because one can have only {max} variants', {
          max: maxListingVariants,
        })
        this.remarks.add(label, row, product.name)
        parts.push([current])
      }

      combinations.add(combination)
    }

    return [...parts, ...duplicates]
  }
}

/** An old import lacks SumUp's variations and nameless rows, and has a product's first row under its title. */
function getFormerNames({ isFromSumUp }: ProductTable, row: ProductRow, { head, rows }: RowGroup): string[] {
  if (row !== head || row.get('sku') !== '' || !(isFromSumUp || rows[1]?.namedRow)) return []

  const title = toSingleLine(row.get('title'))
  const id = handleToListingId(row.get('id'))
  return id === '' ? [title] : [formatVariantTitle(title, [id]), title]
}

function getValues(options: readonly FileOption[], row: ProductRow): string[] {
  return options.map(({ values }) => values.get(row) as string)
}

/** Returns a WooCommerce variation's title without the attributes that aren't options, or null if all of them are. */
function findShortTitle(row: ProductRow, listingTitle: string, values: readonly string[]): string | null {
  // A combined option has several attributes in one value.
  const split = (texts: readonly string[]) =>
    texts.flatMap(text => text.split(' / ')).filter(text => text !== '' && text !== missingValue)
  if (!isVariationRow(row) || split(values).length >= split(row.getAll('attribute')).length) return null

  const choices = values.filter(value => value !== missingValue).join(', ')
  return formatVariantTitle(listingTitle, choices === '' ? [] : [choices])
}

/** Returns the words that all titles begin with: `Tour Shirt` for `Tour Shirt, small` and `Tour Shirt, large`. */
function findSharedTitle(rows: readonly ProductRow[]): string {
  const [first = '', ...others] = new Set(rows.map(getBaseTitle).filter(title => title !== ''))
  if (others.length === 0) return first

  const words = first.split(' ')
  const otherWords = others.map(title => title.split(' '))
  const end = words.findIndex((word, index) => otherWords.some(other => other[index] !== word))
  const shared = words.slice(0, end === -1 ? undefined : end).join(' ')

  return shared.replace(/[\s,:/–-]+$/, '') || first
}
