import { isBeforeLaunch, parseLaunchTime } from '@bazaar/contract/store/launch-time'
import { parseAmount } from '../model/amount.ts'
import { isNoOrZero, noPattern, toSingleLine, yesPattern } from '../model/cell-values.ts'
import { isVariationRow, type RowGroup } from './groups.ts'
import type { ProductRow, ProductTable } from './table.ts'
import type { AnswerReader } from './yes-no-answers.ts'
import { readStatus } from './yes-no-columns.ts'

/** What Square, WooCommerce, and PrestaShop write for a product that their store doesn't show. */
const hiddenPattern = /^(?:hidden|unavailable|none|nowhere|not visible|pending)\b/i

/** How Bazaar's exports for Shopify and WooCommerce write a draft. */
const isExportedDraft = (text: string): boolean => /^(?:draft|-1)$/.test(text) || noPattern.test(text)

/** Reads whether the old shop sold a row, and whether it showed it. */
export class StatusReader {
  readonly #table: ProductTable
  readonly #answers: AnswerReader
  readonly #groupStatuses = new Map<RowGroup, 'active' | 'draft'>()

  constructor(table: ProductTable, answers: AnswerReader) {
    this.#table = table
    this.#answers = answers
  }

  read(row: ProductRow, group: RowGroup): 'active' | 'draft' | 'inactive' {
    const { format } = this.#table
    if (yesPattern.test(row.get('archived'))) return 'inactive'

    const readPublished = (source: ProductRow) =>
      source.getAll('published').map(text => (isExportedDraft(text) && this.#isAwaitingLaunch(source) ? '1' : text))
    const inherited = format === 'shopify' ? readPublished(group.head) : []
    const published = readPublished(row).map((text, index) => text || inherited[index] || '')
    const isUnpublishedRow = published.some(isUnpublished)

    if (format === 'shopify' && isUnpublishedRow) {
      const hasPublishedHead = !inherited.some(isUnpublished)
      return hasPublishedHead || published.some(text => /^archived$/i.test(text)) ? 'inactive' : 'draft'
    }

    if (format === 'woocommerce') {
      const hasDraftHead = isUnpublished(readPublished(group.head)[0] ?? '')
      // A variation can be switched off by itself, with 0. Those of a draft have -1.
      const isSwitchedOff = isVariationRow(row) && isUnpublishedRow && (!hasDraftHead || isNoOrZero(published[0] ?? ''))
      if (isSwitchedOff) return 'inactive'
      if (hasDraftHead) return 'draft'
    }

    if (isUnpublishedRow) return 'inactive'

    const status = this.#groupStatuses.get(group) ?? this.#readGroup(group)
    this.#groupStatuses.set(group, status)
    return status === 'active' && this.#isWithheld(row, group) ? 'inactive' : status
  }

  /** Whether a row is a draft only because of its launch time. The other platform's seller may have hidden it since. */
  #isAwaitingLaunch(row: ProductRow): boolean {
    const opens = parseLaunchTime(row.get('opens'))
    const isMarked = opens !== null && yesPattern.test(row.get('awaitingLaunch'))
    return isMarked && (this.#table.isThirdPartyExport || isBeforeLaunch(opens, Date.now()))
  }

  #isWithheld(row: ProductRow, group: RowGroup): boolean {
    return isUnsellable(row) || this.#answers.findHidingColumn(row, group) !== null
  }

  #readGroup(group: RowGroup): 'active' | 'draft' {
    const { head, rows } = group
    const pricedRows = rows.filter(row => row.get('price') !== '')
    const isWithheld = (pricedRows.length > 0 ? pricedRows : rows).every(row => this.#isWithheld(row, group))

    // Any mark but "no" counts, because publishing a product by mistake is worse than hiding it.
    const isMarked = rows.some(row => row.get('draft') !== '' && !isNoOrZero(row.get('draft')))
    const wasHidden = this.#table.format === 'woocommerce' ? isHidden(head) : rows.some(isHidden)

    return isMarked || wasHidden || isWithheld ? 'draft' : 'active'
  }
}

/** A launch time that can't be read counts as one that is still to come. */
export function hasLaunched({ rows }: RowGroup): boolean {
  const text = toSingleLine(rows.find(row => row.get('opens') !== '')?.get('opens') ?? '')
  const opens = parseLaunchTime(text)
  return opens === null ? text === '' : !isBeforeLaunch(opens, Date.now())
}

/** Whether a product isn't for sale. WooCommerce writes 1 for a published product and other numbers for drafts. */
function isUnpublished(text: string): boolean {
  const number = parseAmount(text, '.')?.value
  const isAccountingNegative = /^(?:\(\d+\)|\d+-)$/.test(text)

  return saysHidden(text) || isAccountingNegative || (number !== undefined && number !== 1)
}

function isHidden(row: ProductRow): boolean {
  return row.getAll('visibility').some(saysHidden)
}

function saysHidden(text: string): boolean {
  return hiddenPattern.test(text) || readStatus(text) === false
}

function isUnsellable(row: ProductRow): boolean {
  const locations = row.getAll('soldAtLocation')
  return isNoOrZero(row.get('sellable')) || (locations.length > 0 && locations.every(isNoOrZero))
}
