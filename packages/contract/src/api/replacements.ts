// A replacement is a new order at no charge for items of a shipped one. Its idempotency key marks it, because a key
// never changes, and integrations may use any reference or data.
import { parseScopedKey } from './idempotency-key.ts'

/** Any number of up to 15 digits is a safe integer. */
const replacementKeyPattern = /^page-replace-([1-9]\d{0,14})-./

export function createReplacementKey(original: number, random: string): string {
  return `page-replace-${original}-${random}`
}

/**
 * Takes a key as the API shows it or as the log stores it, and returns null unless it's a replacement's. A client
 * without a token can give a single-product order any key, so the caller must rule out such orders.
 */
export function getReplacedOrderNumber(key: string | null | undefined): number | null {
  const match = replacementKeyPattern.exec(parseScopedKey(key ?? '').key)
  return match === null ? null : Number(match[1])
}

/** References are indexed, so an order finds its replacements by this one. */
export function getReplacementReference(original: number): string {
  return `R-${original}`
}
