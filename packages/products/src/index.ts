export { type DecimalSeparator, getUsualDecimalSeparator, type ParsedAmount, parseAmount } from './amount.ts'
export type { ColumnOverrides, ColumnRole, FileColumn, SavedColumnMappings } from './columns.ts'
export { columnRoles, getFieldLabel, mergeColumnMappings, ProductFileError } from './columns.ts'
export { escapeSpreadsheetText, formatCsv } from './csv.ts'
export {
  type ExportTarget,
  exportProductsCsv,
  exportTargets,
} from './export/csv-export.ts'
export { type ImportOptions, type ImportPlan, planImport, type ShopProduct } from './import-plan.ts'
export type {
  ImportedListing,
  ListingPlan,
  PlannedImage,
  PlannedListing,
  ShopListing,
} from './listings/types.ts'
export { type OpenedFile, openProductFile } from './open-file.ts'
export { createLocalTimeFormatter, exportPaymentsCsv } from './payments-csv.ts'
export { type ProductFile, type ReadProductsOptions, readProducts } from './product-file.ts'
export { formatLabelsCsv, selectLabelOrders, splitLabelFiles } from './shipping/labels.ts'
export { describeObstacle, isForPickup } from './shipping/obstacles.ts'
export { parseTrackingFile, type TrackingFile } from './shipping/tracking-file.ts'
export { planTracking, type TrackingPlan } from './shipping/tracking-plan.ts'
export { estimateDaysOfStock, salesLookbackDays } from './stock-forecast.ts'
export { formatErrorList, formatTruncatedList, type ImportedProduct, quoteValue } from './validation.ts'
