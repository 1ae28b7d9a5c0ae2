import type { OrderWithBuyer } from '@bazaar/contract'

/** The browser remembers an address only as a checksum, because erasing a customer can't reach its storage. */
export function getAddressChecksum({ buyer }: OrderWithBuyer): number {
  const { line1, line2, postal_code: postalCode, city, state, country } = buyer?.address ?? {}
  return calculateChecksum([buyer?.name, line1, line2, postalCode, city, state, country].join())
}

/** FNV-1a. Browsers offer their own hash functions only over HTTPS. */
function calculateChecksum(text: string): number {
  return new TextEncoder().encode(text).reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5)
}
