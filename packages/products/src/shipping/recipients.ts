import type { OrderWithBuyer } from '@bazaar/contract'

/** Whether two orders can share a parcel. False if either one lacks a name or an address. */
export function hasSameRecipient(order: OrderWithBuyer, other: OrderWithBuyer | undefined): boolean {
  const recipient = normalizeRecipient(order.buyer)
  return recipient !== null && recipient === normalizeRecipient(other?.buyer)
}

/** A customer types their address again for each order, so capitals and extra spaces don't count. */
function normalizeRecipient(buyer: OrderWithBuyer['buyer']): string | null {
  if (!buyer?.name || !buyer.address?.line1) return null

  const { line1, line2, postal_code: postalCode, city, state, country } = buyer.address
  return [buyer.name, line1, line2, postalCode, city, state, country]
    .map(text => (text ?? '').trim().replace(/\s+/g, ' ').toLowerCase())
    .join('\n')
}
