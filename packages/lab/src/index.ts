export { checkLinearizability } from './consistency/check-linearizability.ts'
export { checkMonotonicReads } from './consistency/check-monotonic-reads.ts'
export type * from './consistency/shop-call.ts'
export { type LogViolation, ShopModel } from './consistency/shop-model.ts'
