import type { LoggedOrder, OrderPayment, PaymentUpdate } from '@bazaar/contract'
import type { RefundAttempt } from '../stripe/types.ts'

/** An order together with its payment, which older orders keep in `data`. */
export type StoreOrder = LoggedOrder & { readonly payment: OrderPayment }

export interface SettlementContext {
  /** In ms since 1970. */
  readonly now: number
  readonly currency: string
  /** True once the shop has refused to place this order, usually for lack of stock. */
  readonly wasRejected: boolean
  /** Only the job runner sends refunds, so that no two servers refund the same order, and enforces deadlines. */
  readonly isJobRunner: boolean
  /** A fresh random id, in case a refund is started. */
  readonly newAttemptId: string
}

/** `by` is the name of the token that the order's history shows for the update. */
export type SettlementAction =
  | { readonly type: 'none' }
  | { readonly type: 'update'; readonly update: PaymentUpdate; readonly by?: string | undefined }
  | { readonly type: 'expireSession' }
  | { readonly type: 'sendRefund'; readonly attempt: RefundAttempt }
