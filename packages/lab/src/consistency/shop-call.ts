import type { Command, ErrorDetails, ErrorReason, OrderDetails, OrderQuery, Product } from '@bazaar/contract'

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
  readonly request: Command | OrderQuery
  readonly outcome: ShopOutcome | null
}

/**
 * The shop's response: an order (null if not found), a list of orders, a plain success (`done`), or the reason for a refusal.
 * Some responses also report a position in the shop's log (`index`).
 */
export type ShopOutcome =
  | { readonly order: OrderDetails | null; readonly index?: number }
  | { readonly orders: readonly OrderDetails[]; readonly next: number | null }
  | { readonly done: true; readonly index?: number }
  | ({ readonly refused: ErrorReason } & ErrorDetails)

/** A client's look-up of one product, with the response (null if not found). Timed with the same clock as all other calls. */
export interface LookupOperation {
  readonly frontend: string
  readonly name: string
  readonly invoked: number
  readonly returned: number
  readonly product: Product | null
}

export type ConsistencyResult = { readonly ok: true } | { readonly ok: false; readonly explanation: string }
