import { computed } from '@preact/signals'
import { products } from '../state/product-state.ts'
import { listUnreservedLines, queuedSales } from './sale-storage.ts'

/** By product name. A sale that the shop rejected counts until it's discarded, because its items were handed over. */
const queuedUnits = computed(() => {
  const units = new Map<string, number>()
  for (const { name, quantity } of queuedSales.value.flatMap(listUnreservedLines)) {
    units.set(name, (units.get(name) ?? 0) + quantity)
  }
  return units
})

/** The shop's available stock, less what this device has sold without the shop's confirmation. */
export const getAvailableUnits = (name: string): number =>
  Math.max(0, (products.value.get(name)?.quantity ?? 0) - (queuedUnits.value.get(name) ?? 0))
