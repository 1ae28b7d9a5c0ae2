import type { Command, ErrorDetails, ErrorReason, OrderDetails, OrderQuery, Product } from '@bazaar/contract'

/**
 * One request to the shop as its client saw it: a command or an order query. All times come from one clock, in any
 * unit. `returned` and `outcome` are null if the client never learned whether the request succeeded.
 */
export interface ShopCall {
  readonly client: string
  /** When the request was sent and when its response arrived, in the terms of the linearizability literature. */
  readonly invoked: number
  readonly returned: number | null
  /** The name of the frontend process that received the request. A restarted process has a new name. */
  readonly frontend: string
  readonly request: Command | OrderQuery
  readonly outcome: ShopOutcome | null
}

/**
 * The shop's response: an order (null if not found), a list of orders, a plain success (`done`), or the reason for a
 * rejection. Some responses also report a position in the order log (`index`).
 */
export type ShopOutcome =
  | { readonly order: OrderDetails | null; readonly index?: number }
  | { readonly orders: readonly OrderDetails[]; readonly next: number | null }
  | { readonly done: true; readonly index?: number }
  | ({ readonly refused: ErrorReason } & ErrorDetails)

/** A client's lookup of one product, with the response (null if not found). It uses the same clock as `ShopCall`. */
export interface LookupOperation {
  readonly frontend: string
  readonly name: string
  readonly invoked: number
  readonly returned: number
  readonly product: Product | null
  /** Whether the lookup was sent with a token. It must then have the staff-only fields, and otherwise it must not. */
  readonly hasToken?: boolean
}

export type ConsistencyResult = { readonly ok: true } | { readonly ok: false; readonly explanation: string }
