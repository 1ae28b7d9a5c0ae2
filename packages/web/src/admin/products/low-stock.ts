import type { Product } from '@bazaar/contract'
import { addDays } from '@bazaar/contract/util/days'
import { estimateDaysOfStock, salesLookbackDays } from '@bazaar/products'
import { createReportLoader, fetchSalesWithoutPayments } from '../sales/report-loader.ts'
import { today } from '../state/time-zone.ts'
import { lowStockDays } from './availability.ts'
import type { ProductGroup } from './store-order.ts'

/** The recent sales, by SKU. */
type UnitsSold = ReadonlyMap<string, number>

/** Returns a function that loads the recent sales. Calling it again reads only today's. */
export function createUnitsSoldLoader(): () => Promise<UnitsSold> {
  const date = today.peek()
  const loadReport = createReportLoader([addDays(date, -salesLookbackDays), date], fetchSalesWithoutPayments)
  return async () => new Map((await loadReport()).data.map(({ name, sold }) => [name, sold]))
}

/** Counts the products with a SKU that will soon sell out. Few units alone don't count, as many items are one-offs. */
export function countLowStock(groups: readonly ProductGroup[], unitsSold: UnitsSold): number {
  const isLow = (sku: Product) => sku.quantity > 0 && estimateDaysOfStock(sku, unitsSold.get(sku.name)) <= lowStockDays
  return groups.filter(({ skus }) => skus.some(isLow)).length
}
