import { fieldLabels, phrase } from '../model/phrase.ts'
import type { ProductField } from './export-formats.ts'
import { getRowValues } from './groups.ts'
import type { ProductRow, ProductTable } from './table.ts'

/** What a nameless row takes from the named row, unless it has a value of its own. */
const inheritedFields: readonly ProductField[] = ['title', 'id']

/**
 * Yields a table's rows. SumUp, and people who merge cells, name a product once and list its variations below. Such
 * rows get a link to the named row, which is only their parent unless it has option values itself.
 */
export function* linkVariationRows(table: ProductTable): Generator<ProductRow> {
  if (table.format !== 'spreadsheet' || table.columns.title.length === 0) return yield* table.rows

  let namedRow: ProductRow | undefined
  // A named row waits for the next one, which shows whether it's a parent.
  let isWaiting = false

  for (const tableRow of table.rows) {
    const row = table.isFromSumUp ? nameVariation(tableRow) : tableRow

    if (namedRow !== undefined && isVariationOf(table, row, namedRow)) {
      if (isWaiting) {
        if (!hasValues(namedRow)) namedRow = withValues(namedRow, { type: ['variable'] })
        yield namedRow
      }

      isWaiting = false
      yield inherit(row, namedRow)
      continue
    }

    if (namedRow !== undefined && isWaiting) yield namedRow
    isWaiting = row.get('title') !== ''
    namedRow = isWaiting ? row : undefined
    if (!isWaiting) yield table.isFromSumUp && hasValues(row) ? rejectOrphan(row) : row
  }

  if (namedRow !== undefined && isWaiting) yield namedRow
}

const hasValues = (row: ProductRow): boolean => getRowValues(row).length > 0

function isVariationOf({ isFromSumUp }: ProductTable, row: ProductRow, namedRow: ProductRow): boolean {
  if (row.get('title') !== '' || row.get('listing') !== '') return false

  const isUnpriced = namedRow.get('price') === ''
  if (!isFromSumUp) {
    // A row with stock of its own is a product that lacks its price, and equal values can't be two variations.
    if (!hasValues(namedRow)) return hasValues(row) && isUnpriced && !(Number(namedRow.get('quantity')) > 0)
    return hasValues(row) && getRowValues(row).join('\n') !== getRowValues(namedRow).join('\n')
  }

  const hasOtherId = row.get('id') !== '' && row.get('id') !== namedRow.get('id')
  return !hasOtherId && (hasValues(row) || isUnpriced)
}

/** A variation that is made from SumUp's option sets needs no name of its own. */
function nameVariation(row: ProductRow): ProductRow {
  const values = row.getAll('attribute').filter(text => text !== '')
  return row.get('variant') === '' && values.length > 0 ? withValues(row, { variant: values }) : row
}

function inherit(row: ProductRow, namedRow: ProductRow): ProductRow {
  const emptyFields = inheritedFields.filter(field => row.get(field) === '')
  return { ...withValues(row, Object.fromEntries(emptyFields.map(field => [field, namedRow.getAll(field)]))), namedRow }
}

/** Without its named row, a variation would be sold as "Red", even if its product is hidden. */
function rejectOrphan(row: ProductRow): ProductRow {
  return { ...row, rowError: row.rowError ?? phrase('the {field} is missing', { field: fieldLabels.title }) }
}

function withValues(row: ProductRow, values: Partial<Record<ProductField, string[]>>): ProductRow {
  const getAll = (field: ProductField) => values[field] ?? row.getAll(field)
  return { ...row, getAll, get: field => getAll(field)[0] ?? '' }
}
