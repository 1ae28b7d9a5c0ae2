import type { OrderWithBuyer } from '../api/buyer.ts'

/** The `data` that makes a canceled sale from the Register a void practice sale. */
export const voidPracticeSaleData = { voided: 'practice sale' } as const

export type VoidFacts = Pick<OrderWithBuyer, 'state' | 'data' | 'isVoidSample'> & { payment?: { isVoid?: true } | null }

/**
 * Why an order counts in no total and no list of work, or null. `test`: a test order from before the store went live.
 * `practice`: a sale that the owner voided. `sample`: only samples and no payment, in a shop with its own products.
 */
export function getVoidReason(order: VoidFacts): 'test' | 'practice' | 'sample' | null {
  const { state, data, payment, isVoidSample } = order
  if (payment?.isVoid) return 'test'

  // Any client can write `data`, so `data` never voids an order of the online store.
  if (!payment && state === 'cancelled' && data?.voided === voidPracticeSaleData.voided) return 'practice'
  return isVoidSample ? 'sample' : null
}
