import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { phrase } from '../model/phrase.ts'
import { hashText } from '../table/checksums.ts'
import { type CurrentShop, type ExportedRow, isEdited, rejectRow } from './exported-rows.ts'

/**
 * Rejects the rows in which the seller has replaced a product's SKU. An import would add a second product with the
 * same stock. A copied row differs in its title or option values, or its original is still in the file.
 */
export function rejectChangedSkus(rows: readonly ExportedRow[], { products, archived }: CurrentShop): ExportedRow[] {
  const inFile = new Set(rows.filter(row => row.isOriginal || row.checksums === null).map(({ product }) => product))
  const missing = [...archived, ...products].filter(product => !inFile.has(product))
  const missingByChecksum = new Map(missing.map(product => [hashText(product.name), product]))
  const reason = phrase(
    "a spreadsheet can't change a SKU; undo that, or clear the row's checksums to add a new product",
  )

  return rows.map(exported => {
    const { row, product, checksums } = exported
    const original = product === undefined ? missingByChecksum.get(checksums?.product ?? '') : undefined
    if (original === undefined || isEdited(exported, 'title') || isEdited(exported, 'optionValue')) return exported

    // The import finds a product by its title if the row has no SKU, or if the product gets its first one.
    const { name, sku, title = name } = original
    const rowTitle = normalizeProductName(row.get('title'))
    const isFoundByTitle = row.get('sku') === '' ? rowTitle === title : rowTitle === name && sku === undefined
    return isFoundByTitle ? exported : rejectRow(exported, reason)
  })
}
