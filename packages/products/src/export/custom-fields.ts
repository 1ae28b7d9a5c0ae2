import { formatAmount } from '@bazaar/contract/rules/money'
import { listingFieldNames, listingFieldRules } from '@bazaar/contract/store/listing-rules'
import type { ShopListing } from '../model/types.ts'
import { type ExportGroup, type ExportRow, isAwaitingLaunch } from './export-rows.ts'

const awaitingLaunchColumn = 'awaiting launch'

/** The columns for the fields of a listing that another platform doesn't have, written as its custom fields. */
export class CustomFields {
  readonly #getHeader: (column: string) => string
  readonly #toCell: (text: string) => string

  constructor(getHeader: (column: string) => string, toCell: (text: string) => string) {
    this.#getHeader = getHeader
    this.#toCell = toCell
  }

  get allHeaders(): string[] {
    return [...listingFieldNames.map(name => listingFieldRules[name].column), awaitingLaunchColumn].map(this.#getHeader)
  }

  /** A field that no listing uses gets no column, so that the platform sees as few unknown ones as possible. */
  getUsedHeaders(groups: readonly ExportGroup[]): string[] {
    const columns = listingFieldNames
      .filter(name => groups.some(({ listing }) => listing?.[name]))
      .map(name => listingFieldRules[name].column)
    if (groups.some(({ listing }) => isAwaitingLaunch(listing))) columns.push(awaitingLaunchColumn)

    return columns.map(this.#getHeader)
  }

  getCells(listing: ShopListing | undefined): ExportRow<string> {
    const cells = listingFieldNames.map(name => {
      const value = listing?.[name] || ''
      const cell = typeof value === 'string' ? this.#toCell(value) : formatAmount(value)
      return [this.#getHeader(listingFieldRules[name].column), cell]
    })

    return {
      ...Object.fromEntries(cells),
      [this.#getHeader(awaitingLaunchColumn)]: isAwaitingLaunch(listing) ? 'yes' : '',
    }
  }
}
