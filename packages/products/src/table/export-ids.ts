import type { ColumnOverrides, HeaderMapping, MappedCells } from './columns.ts'
import { normalizeHeader } from './export-formats.ts'

/** Headers that only Odoo's exports have, as `normalizeHeader` spells them. */
const odooPattern = /^(?:externalid|externeid|idexterne|idexterno|idesterno|defaultcode|qtyavailable)$/

/** PrestaShop's prices without tax. */
const netPricePattern = /(?:excl|escl|exkl|zzgl|netto|semiva|semimposto)|ht$|^baseprice$/

const positionPattern = /^(?:position|posicion|posizione)$/

const variantIdPattern = /varia|combina|kombina|declinaison/

/**
 * Returns whether the file is a recognized export with IDs. If their header isn't known, adds the first column to
 * `columns`, where WooCommerce and PrestaShop write them in every language.
 */
export function mapExportIds(
  { headers, dataRows, mapping }: MappedCells,
  isFromWooCommerce: boolean,
  overrides: ColumnOverrides,
): boolean {
  const { columns, isFromSquare, isFromSumUp } = mapping
  const names = headers.map(normalizeHeader)
  const startsWithId = isFromWooCommerce || isFromPrestaShop(names, mapping)

  if (startsWithId && columns.id.length === 0) {
    const isFree = !Object.values(columns).flat().includes(0) && !overrides.has(headers[0] ?? '')
    const values = dataRows.map(([text = '']) => text).filter(text => text !== '')
    const hasNumbers = values.filter(text => /^\d+$/.test(text)).length > values.length / 2
    if (isFree && hasNumbers && !variantIdPattern.test(names[0] ?? '')) columns.id.push(0)
  }

  const isExport = startsWithId || isFromSquare || isFromSumUp || names.some(name => odooPattern.test(name))
  return isExport && columns.id.length > 0
}

/** Whether the variants' IDs have a column of their own, which leaves the other IDs to the products. */
export function hasVariantIds(headers: readonly string[]): boolean {
  return headers.some(header => variantIdPattern.test(normalizeHeader(header)) && /\bid\b|_id/i.test(header))
}

/** A handmade list may have PrestaShop's header for the price and a status, but hardly its other columns too. */
function isFromPrestaShop(names: readonly string[], { columns }: HeaderMapping): boolean {
  const hasItsOrder = columns.title[0] === 2 && columns.sku[0] === 3 && columns.category[0] === 4
  if (hasItsOrder && netPricePattern.test(names[5] ?? '')) return true

  const hasItsColumns = hasItsOrder || names.some(name => netPricePattern.test(name) || positionPattern.test(name))
  return columns.enabled.length > 0 && hasItsColumns
}
