// An import turns another platform's handles into listing IDs, and the storefront does the same for its old links.
import { listingIdPattern, maxListingIdLength, slugify } from './listing-rules.ts'

const validIdPattern = new RegExp(listingIdPattern)

/** Returns `text` if it's a valid listing ID, and otherwise a slug of it. */
export function toListingId(text: string): string {
  return validIdPattern.test(text) && text.length <= maxListingIdLength ? text : slugify(text)
}

/** Returns the listing ID of a normalized handle. If the ID can't hold all of the handle, it ends in a hash of it. */
export function toHandleId(handle: string): string {
  const text = handle.replaceAll(' ', '-')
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
