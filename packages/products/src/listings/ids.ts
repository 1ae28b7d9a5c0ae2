import { toHandleId } from '@bazaar/contract/store/handle-id'
import { slugify } from '@bazaar/contract/store/listing-rules'
import { normalizeKeyword } from '../model/cell-values.ts'

export const handleToListingId = (handle: string): string => toHandleId(normalizeKeyword(handle))

/** Hands out listing IDs, each only once. */
export class ListingIdAllocator {
  readonly #taken: Set<string>
  /** Without this, thousands of products with the same slug would each try all of the earlier numbers. */
  readonly #nextNumbers = new Map<string, number>()

  constructor(taken: Iterable<string> = []) {
    this.#taken = new Set(taken)
  }

  /** Returns `wanted` if it's free, and otherwise a slug with a number, such as `mug-2`. */
  take(wanted: string): string {
    let id = wanted || 'product'
    const stem = slugify(id)
    let number = this.#nextNumbers.get(stem) ?? 2

    while (this.#taken.has(id)) id = `${stem}-${number++}`
    this.#nextNumbers.set(stem, number)
    this.#taken.add(id)

    return id
  }
}
