import { listingIdPattern, maxListingIdLength, slugify } from '@bazaar/contract/listing-rules'
import { normalizeHandle } from './groups.ts'

const validIdPattern = new RegExp(listingIdPattern)

/** Returns `text` if it's a valid listing ID, and otherwise a slug of it. */
export function toListingId(text: string): string {
  return validIdPattern.test(text) && text.length <= maxListingIdLength ? text : slugify(text)
}

/** Returns the listing ID of a file's handle. If the ID can't hold all of the handle, it ends in a hash of it. */
export function handleToListingId(handle: string): string {
  const text = normalizeHandle(handle).replaceAll(' ', '-')
  const id = toListingId(text)
  return id === text ? id : `${id || 'product'}-h${hash(text)}`
}

export const hasHandleHash = (id: string): boolean => /-h[\da-f]{8}$/.test(id)

/** 32-bit FNV-1a. Shops store the result in their listing IDs, so it must never change. */
function hash(text: string): string {
  let value = 0x811c9dc5
  for (const byte of new TextEncoder().encode(text)) value = Math.imul(value ^ byte, 0x01000193)
  return (value >>> 0).toString(16).padStart(8, '0')
}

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
