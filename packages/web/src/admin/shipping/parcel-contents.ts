/** Tells what goes into an order's parcel from what needs no shipping, such as a workshop seat. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { catchApiError } from '../../shared/api.ts'
import { getUnreturnedLines, type UnreturnedLine } from '../orders/order-helpers.ts'
import { customListings, listingsBySku, loadListings } from '../state/listing-state.ts'
import { isSignedIn } from '../state/shop-state.ts'

/** Goes by the SKU's current listing. An unknown SKU ships. */
export const needsShipping = (sku: string): boolean => listingsBySku.value.get(sku)?.delivery !== 'none'

export const getParcelLines = (order: OrderWithBuyer): UnreturnedLine[] =>
  getUnreturnedLines(order).filter(({ name }) => needsShipping(name))

export const hasParcel = (order: OrderWithBuyer): boolean => getParcelLines(order).length > 0

/** A large catalog is slow to load, so this waits for the listings only if there are no earlier ones to go by. */
export async function refreshListings(): Promise<void> {
  if (!isSignedIn.peek()) return

  if (customListings.peek() === null) await loadListings()
  else void catchApiError(loadListings)
}
