import type { Command, ErrorDetails, ErrorReason, OrderDetails, OrderQuestion, Product } from '@bazaar/contract'

/**
 * One request to the shop as its client saw it: a change, or a query for orders. All times are from one clock, in any unit.
 * `returned` and `outcome` are null if the client never learned whether the request succeeded.
 */
export interface ShopCall {
  readonly client: string
  readonly invoked: number
  readonly returned: number | null
  /** The name of the front-end process that got the request. A restarted process has a new name. */
  readonly frontend: string
  readonly asked: Command | OrderQuestion
  readonly outcome: ShopOutcome | null
}

/**
 * The shop's response: one order (null if not found), a page of orders, `done` for a change, or the reason for a refusal. `index`
 * is the log index that the response reported, if any.
 */
export type ShopOutcome =
  | { readonly order: OrderDetails | null; readonly index?: number }
  | { readonly orders: readonly OrderDetails[]; readonly next: number | null }
  | { readonly done: true; readonly index?: number }
  | ({ readonly refused: ErrorReason } & ErrorDetails)

/** A look-up of one product and its answer. `product` is null if the shop has no such product. Times are from `ShopCall`'s clock. */
export interface LookupOperation {
  readonly frontend: string
  readonly name: string
  readonly invoked: number
  readonly returned: number
  readonly product: Product | null
}

export type Verdict = { readonly ok: true } | { readonly ok: false; readonly explanation: string }
