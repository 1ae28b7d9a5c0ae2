import type { Product } from '@bazaar/contract'
import { toLocalDate } from '@bazaar/contract/util/days'
import { estimateDaysOfStock, salesLookbackDays } from '@bazaar/products'
import { apiGet } from '../../shared/api.ts'
import { dayMs, serverNow } from '../../shared/clock.ts'
import { shopTimeZone } from '../state/time-zone.ts'
import { lowStockDays } from './availability.ts'
import type { ProductGroup } from './store-order.ts'

/** The recent sales, by SKU. */
type UnitsSold = ReadonlyMap<string, number>

export async function fetchUnitsSold(): Promise<UnitsSold> {
  const from = toLocalDate(serverNow.peek() - salesLookbackDays * dayMs, shopTimeZone.peek())
  const to = toLocalDate(serverNow.peek(), shopTimeZone.peek())
  const { data } = await apiGet(`/sales?from=${from}&to=${to}`)
  return new Map(data.map(({ name, sold }) => [name, sold]))
}

/** Counts the products with a SKU that will soon sell out. Few units alone don't count, as many items are one-offs. */
export function countLowStock(groups: readonly ProductGroup[], unitsSold: UnitsSold): number {
  const isLow = (sku: Product) => sku.quantity > 0 && estimateDaysOfStock(sku, unitsSold.get(sku.name)) <= lowStockDays
  return groups.filter(({ skus }) => skus.some(isLow)).length
}
