import { BazaarError, parseScopedKey } from '@bazaar/contract'
import type { InventoryItem } from './stock-table.ts'

export function outOfStockError(lines: readonly { name: string; quantity: number; stock: number }[]): BazaarError {
  const message = lines.map(({ name, quantity, stock }) => `${name}: ${quantity} asked, ${stock} in stock`).join('; ')
  const short = lines.map(({ name, stock }) => ({ name, stock }))
  return new BazaarError('OUT_OF_STOCK', message, undefined, { short })
}

/** The error for removing more units than are in stock. Units reserved for customers cannot be removed. */
export function insufficientStockError(
  name: string,
  quantity: number,
  { quantity: stock, held }: Readonly<InventoryItem>,
): BazaarError {
  const refusal = outOfStockError([{ name, quantity, stock }])
  if (held === 0) return refusal
  const where = `GET /orders?state=held&product=${encodeURIComponent(name)}`
  const message = `${refusal.message}, and ${held} held for customers: ${where} lists their orders`

  return new BazaarError('OUT_OF_STOCK', message, undefined, { ...refusal.details, held })
}

/** The error if prices have changed since the customer saw them. `lines` has the current prices. */
export function priceChangedError(lines: readonly { name: string; price: number }[]): BazaarError {
  const message = lines.map(({ name, price }) => `${name} costs ${price} now`).join('; ')
  const prices = lines.map(({ name, price }) => ({ name, price }))
  return new BazaarError('PRICE_CHANGED', `${message}: nothing was taken`, undefined, { prices })
}

export function customerRequiredError(name: string, perCustomer: number): BazaarError {
  return new BazaarError(
    'INVALID',
    `customer is missing: ${name} is sold to each customer ${perCustomer} times at most`,
  )
}

/** The idempotency key belongs to an earlier request that asked for something else. */
export function keyReusedError(stored: string): BazaarError {
  return new BazaarError(
    'KEY_REUSED',
    `the idempotency key ${parseScopedKey(stored).key} was used with another request`,
  )
}
