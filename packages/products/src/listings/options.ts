import { maxNameLength } from '@bazaar/contract/api/limits'
import { maxListingLabelLength, maxListingOptions } from '@bazaar/contract/store/listing-rules'
import { toSingleLine } from '../model/cell-values.ts'
import { phrase } from '../model/phrase.ts'
import { normalizeHeader } from '../table/export-formats.ts'
import { getOptionColumns, isVariationRow, type RowGroup, readOptionValue } from '../table/groups.ts'
import { isDefaultVariant } from '../table/select-rows.ts'
import type { ProductRow, ProductTable } from '../table/table.ts'
import type { ListingRemarks } from './remarks.ts'

/** The value of a variant that the file gives none for, since a listing needs one for each of its options. */
export const missingValue = '–'

export interface FileOption {
  name: string
  /** Some files list an option's values in display order. If this is empty, they're shown in the order of the rows. */
  order: string[]
  values: Map<ProductRow, string>
  /** The column with its values. A combined option has none. */
  column?: number | undefined
}

interface OptionColumn {
  heading: string
  value: number
  /** -1 if the file has no such column. */
  name: number
  order: number
}

/** Reads the options of a group's rows. */
export class OptionReader {
  readonly #table: ProductTable
  readonly #remarks: ListingRemarks
  readonly #columns: OptionColumn[]

  constructor(table: ProductTable, remarks: ListingRemarks) {
    this.#table = table
    this.#remarks = remarks

    // "Option 2 name" belongs to "Option 2 value", wherever the two are in the file.
    const getNumber = (column: number) => /\d+/.exec(table.headers[column] ?? '')?.[0]
    this.#columns = getOptionColumns(table).map(value => {
      const findPartner = (columns: number[]) => columns.find(column => getNumber(column) === getNumber(value)) ?? -1
      const { optionName, optionOrder } = table.columns
      const heading = toSingleLine(table.headers[value] ?? '')

      return { heading, value, name: findPartner(optionName), order: findPartner(optionOrder) }
    })
  }

  /** Each option has a value for each of `rows`. */
  read(group: RowGroup, rows: readonly ProductRow[]): FileOption[] {
    const found = this.#collect(group, rows)
    const { head } = group

    if (this.#table.format === 'woocommerce') {
      // A simple product's attributes only describe it, and a variation leaves one empty to mean "any".
      const unused = found.filter(({ values }) => values.size === 0).map(({ name }) => name)
      if (unused.length > 0) {
        this.#remarks.add(
          phrase('attributes skipped because no variation has a value for them'),
          head,
          unused.join(', '),
        )
      }
    }

    const options = this.#dropConstants(
      found.filter(({ values }) => values.size > 0),
      rows,
      head,
    )
    if (rows.length === 1 && options.length === 1 && this.#isPlaceholder(options[0] as FileOption)) return []

    for (const option of options) this.#fillMissingValues(option, rows)
    return this.#combineExtraOptions(options, head).map(option => this.#shorten(option, head))
  }

  /** A variation's name in Square or SumUp only repeats the values of an item's options, if it has any. */
  #chooseColumns(rows: readonly ProductRow[]): OptionColumn[] {
    const { isFromSquare, isFromSumUp, columns } = this.#table
    if (!(isFromSquare || isFromSumUp) || columns.variant.length === 0) return this.#columns

    const isVariation = ({ heading }: OptionColumn) => /^variation(?:name|s)$/.test(normalizeHeader(heading))
    const hasOptions = rows.every(row => row.getAll('attribute').some(text => text !== ''))
    if (hasOptions) return this.#columns.filter(column => !isVariation(column))

    return this.#columns
      .filter(({ value }) => !columns.attribute.includes(value))
      .map(column => (isVariation(column) ? { ...column, heading: 'Option' } : column))
  }

  /** Options are matched by name, because WooCommerce may put an attribute in another column in each row. */
  #collect({ head, rows: allRows }: RowGroup, rows: readonly ProductRow[]): FileOption[] {
    const isWooCommerce = this.#table.format === 'woocommerce'
    const findInGroup = (column: number) => allRows.find(row => row.getCell(column) !== '')?.getCell(column) ?? ''
    const columns = this.#chooseColumns(rows).map(column => ({
      ...column,
      defaultName: toSingleLine(findInGroup(column.name)) || column.heading,
    }))

    const options = new Map<string, FileOption>()
    const getOption = (name: string) => {
      const option: FileOption = options.get(name) ?? { name, order: [], values: new Map() }
      options.set(name, option)
      return option
    }

    for (const { defaultName, value, order } of columns) {
      const listed = isWooCommerce ? head.getList(value) : findInGroup(order).split(/[\r\n]/)
      const values = listed.map(toSingleLine).filter(text => text !== '')
      if (values.length > 0 || !isWooCommerce) getOption(defaultName).order = values
    }

    for (const row of isWooCommerce ? rows.filter(isVariationRow) : rows) {
      for (const column of columns) {
        const value = readOptionValue(this.#table, row, column.value)
        if (value === '') continue

        const name = (isWooCommerce && toSingleLine(row.getCell(column.name))) || column.defaultName
        let option = getOption(name)
        for (let number = 2; option.values.has(row); number++) option = getOption(`${name} ${number}`)
        option.values.set(row, value)
        option.column = column.value
      }
    }

    return [...options.values()]
  }

  /**
   * In WooCommerce, an attribute with one value, such as a brand, only describes the product. Elsewhere, such an option
   * stays as long as there is room, because the file may have only some of a product's variants.
   */
  #dropConstants(options: FileOption[], rows: readonly ProductRow[], head: ProductRow): FileOption[] {
    const { isFromWooCommerce, isThirdPartyExport } = this.#table
    const varies = ({ values }: FileOption) => new Set(rows.map(row => values.get(row))).size > 1
    const hasAttributes = isFromWooCommerce && !isThirdPartyExport

    const choices = options.filter(option => !hasAttributes || option.order.length > 1 || varies(option))
    const kept = choices.length > maxListingOptions ? choices.filter(varies) : choices
    const dropped = options.filter(option => !kept.includes(option)).map(({ name }) => name)
    if (dropped.length > 0) {
      this.#remarks.add(phrase('options skipped because all variants have the same value'), head, dropped.join(', '))
    }

    return kept
  }

  /** Shopify gives a product without variants the option "Title", and Square the variation "Regular". */
  #isPlaceholder({ name, values }: FileOption): boolean {
    const [value = ''] = values.values()
    if (this.#table.format === 'shopify') return name === 'Title' || /^default title$/i.test(value)

    return this.#table.columns.variant.length > 0 && isDefaultVariant(value)
  }

  #fillMissingValues({ name, values }: FileOption, rows: readonly ProductRow[]): void {
    for (const row of rows.filter(row => !values.has(row))) {
      this.#remarks.add(phrase('empty option values imported as {value}', { value: `"${missingValue}"` }), row, name)
      values.set(row, missingValue)
    }
  }

  /** Combines the last options into one, such as "Material / Fit", so that every variant can still be chosen. */
  #combineExtraOptions(options: readonly FileOption[], head: ProductRow): readonly FileOption[] {
    if (options.length <= maxListingOptions) return options

    const extras = options.slice(maxListingOptions - 1)
    const name = extras.map(({ name }) => name).join(' / ')
    const rows = [...(extras[0]?.values.keys() ?? [])]
    const values = new Map(rows.map(row => [row, extras.map(({ values }) => values.get(row)).join(' / ')]))
    this.#remarks.add(
      phrase('options combined because a product can have only {max}', { max: maxListingOptions }),
      head,
      name,
    )

    return [...options.slice(0, maxListingOptions - 1), { name, order: [], values }]
  }

  #shorten({ name, order, values, column }: FileOption, head: ProductRow): FileOption {
    return {
      column,
      name: this.#remarks.shorten(name, maxListingLabelLength, head),
      order: order.filter(value => [...value].length <= maxNameLength),
      values: new Map([...values].map(([row, value]) => [row, this.#remarks.shorten(value, maxNameLength, row)])),
    }
  }
}
