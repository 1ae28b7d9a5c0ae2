import { randomBytes } from 'node:crypto'

/** Returns a random ID for an idempotency key. The order log keeps every key, and this is 20 bytes less than a UUID. */
export function createShortId(): string {
  return randomBytes(12).toString('base64url')
}
