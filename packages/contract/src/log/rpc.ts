import Type, { type Static } from 'typebox'
import type { ErrorBody } from '../api/errors.ts'
import { Name, strictObject } from '../api/fields.ts'
import { defaultOrdersPerPage } from '../api/order-api.ts'
import type { PublicAttributes } from '../api/product-attributes.ts'
import { maxCommandsPerRequest, type OrderQuery } from './commands.ts'
import { splitLines } from './log-line.ts'

/** A product lookup. The response must reflect the log up to `index`. With `inside`, it includes staff-only fields. */
export const ProductLookup = strictObject({
  name: Name,
  index: Type.Integer({ minimum: 0 }),
  inside: Type.Optional(Type.Literal(true)),
})

export type ProductLookup = Static<typeof ProductLookup>

/**
 * Where the listings last changed in the log, which a catalog adds to its responses and heartbeats. A frontend whose
 * records are older than `listingIndex` may not know yet that a product is a draft.
 */
export interface ListingPosition {
  /** The log index of the last change to a listing, or a later one. Omitted if no listing has ever changed. */
  listingIndex?: number
}

export interface ReadResult<T> extends ListingPosition {
  index: number
  data: T
}

/** A line of a catalog's `GET /changes`. No price means the product is inactive. No name means a heartbeat. */
export interface CatalogChange extends ListingPosition, PublicAttributes {
  index: number
  name?: string
  price?: number
  quantity?: number
  /** In a heartbeat, the log index of the last count that found no difference. Such a count has no line of its own. */
  countIndex?: number
}

export function parseCatalogChanges(lines: Buffer): CatalogChange[] {
  return splitLines(lines).flatMap(line => (line === '' ? [] : [JSON.parse(line) as CatalogChange]))
}

/** A kind of call between processes: its path, and the protocol for the HTTP upgrade (RFC 9110, 7.8). */
export interface RpcEndpoint {
  readonly path: string
  readonly protocol: string
}

/** Takes a batch of commands for the leader and returns one result per command, in the same order. */
export const commandEndpoint: RpcEndpoint = { path: '/commands', protocol: 'bazaar-commands' }
export const queryEndpoint: RpcEndpoint = { path: '/queries', protocol: 'bazaar-queries' }
export const lookupEndpoint: RpcEndpoint = { path: '/lookups', protocol: 'bazaar-lookups' }

/** The size limit of an RPC message. A full batch of commands fits, even if every character is escaped. */
export const maxRpcMessageBytes = (maxCommandsPerRequest + 1) * 4096

/** A page of orders or sales ends once it has this many bytes. That leaves room in a message for its last item. */
export const maxPageBytes = 2 * 1024 * 1024

/**
 * A read waits only behind reads of the same size. A bulky page is a short one whose orders turn out to be large. A
 * page of a sales report takes so long to read that it would hold up the other long pages.
 */
export type ReadSize = 'lookup' | 'shortPage' | 'bulkyPage' | 'longPage' | 'report'

/** Estimates the size from the query alone, so it's never `bulkyPage`. */
export function getReadSize(query: OrderQuery): ReadSize {
  if ('soldFrom' in query) return 'report'
  if ('count' in query) return getPageSize(query.count)
  if (!('limit' in query)) return 'lookup'

  // Few orders share a reference or a payment, whatever the limit is.
  if (query.reference !== undefined || query.payment !== undefined) return 'shortPage'
  return getPageSize(Math.min(query.limit, query.numbers?.length ?? query.limit))
}

function getPageSize(itemCount: number): ReadSize {
  return itemCount > defaultOrdersPerPage ? 'longPage' : 'shortPage'
}

export interface RpcRequest<Call> {
  id: number
  /** For commands: the only term in which the leader may execute them. */
  term?: number | undefined
  call: Call
}

export type RpcResponse<Result> = { id: number; result: Result; error?: undefined } | ({ id: number } & ErrorBody)
