import type { OrderWithBuyer } from '@bazaar/contract'
import { computed } from '@preact/signals'
import { onSignOut, persistedSignal } from '../../shared/storage.ts'
import { toggleInSet } from '../ui/selection.ts'
import { parcelOrders } from './ship-orders.ts'

export const selectedNumbers = persistedSignal<ReadonlySet<number>>('chosen', new Set())
onSignOut(() => (selectedNumbers.value = new Set()))

/** An order that goes on hold or is shipped elsewhere drops out of the selection. */
export const selectedOrders = computed(() =>
  parcelOrders.value.filter(({ number }) => selectedNumbers.value.has(number)),
)

/** The orders that packing slips, the pick list, and the address export cover: the selected ones, or else all. */
export const targetOrders = computed<readonly OrderWithBuyer[]>(() =>
  selectedNumbers.value.size > 0 ? selectedOrders.value : parcelOrders.value,
)

export function setSelected(numbers: readonly number[], isSelected: boolean): void {
  selectedNumbers.value = toggleInSet(selectedNumbers.peek(), numbers, isSelected)
}

/** Forgets the selected orders that were shipped or put on hold in the meantime. */
export function pruneSelection(): void {
  selectedNumbers.value = new Set(selectedOrders.peek().map(({ number }) => number))
}
