/** This module needs Node.js, so it can't be part of `payment-state.ts`, which browsers load. */
import { isDeepStrictEqual } from 'node:util'
import type { OrderPayment } from '../api/order-payment.ts'

/** Compares as JSON, in which a member that is undefined is the same as one that is missing. */
export function isSamePayment(a: OrderPayment, b: OrderPayment | null): boolean {
  return isDeepStrictEqual(JSON.parse(JSON.stringify(a)), JSON.parse(JSON.stringify(b)))
}
