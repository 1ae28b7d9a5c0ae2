import { gzipSync } from 'node:zlib'
import type { StockPoll } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import { copyBytes } from '../storage/copy-bytes.ts'
import { hashToDigits } from './listing-ids.ts'
import type { Listings, StockQuery } from './listings.ts'

/** How many bytes of polls and their responses are cached. Everyone on one page sends the same poll. */
const maxCachedPollBytes = 2 * 1024 * 1024

/** What a cached poll takes in memory besides its URL and response, roughly. */
const pollOverheadBytes = 500

/** A shorter response isn't compressed, because it fits in one packet anyway. */
const minCompressedBytes = 1000

export interface StockResponse {
  readonly etag: string
  readonly json: string
  readonly gzipped: Buffer | null
}

type StoreStatus = Pick<StockPoll, 'state' | 'opens'>

interface CachedPoll extends StockResponse, StoreStatus {
  readonly version: number
}

/** The responses to `GET /store/stock`. Each is computed once per change, however many customers ask. */
export class StockPolls {
  readonly #listings: Pick<Listings, 'version' | 'readStock'>
  readonly #cache = new LRUCache<string, CachedPoll>({
    maxSize: maxCachedPollBytes,
    sizeCalculation: ({ json }, url) => pollOverheadBytes + url.length + json.length,
  })

  constructor(listings: Pick<Listings, 'version' | 'readStock'>) {
    this.#listings = listings
  }

  /** `url` identifies the query. The ETag depends only on the content, so it is the same on every server. */
  get(url: string, query: StockQuery, { state, opens }: StoreStatus): StockResponse {
    const { version } = this.#listings
    const cached = this.#cache.get(url)
    if (cached?.version === version && cached.state === state && cached.opens === opens) return cached

    const data: StockPoll = { state, opens, ...this.#listings.readStock(query) }
    const json = JSON.stringify({ data })
    const poll = { ...(cached?.json === json ? cached : encodeResponse(json)), version, state, opens }

    this.#cache.set(url, poll)
    return poll
  }
}

function encodeResponse(json: string): StockResponse {
  const gzipped = json.length < minCompressedBytes ? null : copyBytes(gzipSync(json))
  return { json, etag: `W/"${hashToDigits(json)}"`, gzipped }
}
