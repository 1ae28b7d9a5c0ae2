import { BazaarError, callerOf } from '@bazaar/contract'
import type { Stocked } from './stock-table.ts'

export function outOfStock(lines: readonly { name: string; quantity: number; stock: number }[]): BazaarError {
  const message = lines.map(({ name, quantity, stock }) => `${name}: ${quantity} asked, ${stock} in stock`).join('; ')
  const short = lines.map(({ name, stock }) => ({ name, stock }))
  return new BazaarError('OUT_OF_STOCK', message, undefined, { short })
}

/** The error for removing more units than are in stock. Units reserved for customers cannot be removed. */
export function tooFewToTake(
  name: string,
  quantity: number,
  { quantity: stock, held }: Readonly<Stocked>,
): BazaarError {
  const refusal = outOfStock([{ name, quantity, stock }])
  if (held === 0) return refusal
  const where = `GET /orders?state=held&product=${encodeURIComponent(name)}`
  const message = `${refusal.message}, and ${held} held for customers: ${where} lists their orders`

  return new BazaarError('OUT_OF_STOCK', message, undefined, { ...refusal.details, held })
}

/** The error if prices have changed since the customer saw them. `lines` has the current prices. */
export function priceChanged(lines: readonly { name: string; price: number }[]): BazaarError {
  const message = lines.map(({ name, price }) => `${name} costs ${price} now`).join('; ')
  const prices = lines.map(({ name, price }) => ({ name, price }))
  return new BazaarError('PRICE_CHANGED', `${message}: nothing was taken`, undefined, { prices })
}

export function customerMissing(name: string, perCustomer: number): BazaarError {
  return new BazaarError(
    'INVALID',
    `customer is missing: ${name} is sold to each customer ${perCustomer} times at most`,
  )
}

/** The idempotency key belongs to an earlier request that asked for something else. */
export function keyReused(stored: string): BazaarError {
  return new BazaarError('KEY_REUSED', `the idempotency key ${callerOf(stored).key} was used with another request`)
}
