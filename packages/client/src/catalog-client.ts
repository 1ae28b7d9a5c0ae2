import type { CatalogStatus, Product, SeedChanges } from '@bazaar/contract'
import {
  type CatalogChange,
  lookupEndpoint,
  type ProductLookup,
  parseCatalogChanges,
  type ReadResult,
} from '@bazaar/contract'
import { CallChannel } from './call-channel.ts'
import { type RequestOptions, toSearchParams } from './request-options.ts'
import { Requester } from './requester.ts'

/**
 * The client for one catalog process. Methods throw a BazaarError if the catalog rejects the request, and a
 * ConnectionError if it doesn't respond in time. The `inside` arguments select the staff's view of the products.
 */
export class CatalogClient {
  readonly #requester: Requester
  readonly #lookups: CallChannel<ProductLookup, ReadResult<Product | null>>

  constructor(socket: string) {
    this.#requester = new Requester(socket)
    this.#lookups = new CallChannel(this.#requester, lookupEndpoint)
  }

  /**
   * `GET /products`: all products as JSON text, after the catalog has applied the log up to `index`.
   *
   * @throws BazaarError `NO_QUORUM` if the catalog takes too long to apply the log up to `index`
   */
  async listProductsJSON(index: number, options?: RequestOptions, inside = false): Promise<ReadResult<string>> {
    const text = await this.#requester.text(`/products?index=${index}${inside ? '&inside=true' : ''}`, options)

    // The list can be large, so cut it out of `{"index":…,"data":[…]}` instead of parsing and serializing it again.
    const [prefix = '', appliedIndex = ''] = /^\{"index":(\d+),"data":/.exec(text) ?? []
    return { index: Number(appliedIndex), data: text.slice(prefix.length, -1) }
  }

  /** Lists up to `limit` products, starting after the product named `after`. With `offSale`, lists inactive ones. */
  listProductsPage(
    page: { index: number; after?: string | undefined; limit: number; inside?: boolean; offSale?: boolean },
    options?: RequestOptions,
  ): Promise<ReadResult<Product[]> & { next: string | null }> {
    const { inside = false, offSale = false } = page
    // False flags are left out of the query string.
    const query = { ...page, inside: inside || undefined, offSale: offSale || undefined }
    return this.#requester.get(`/products?${toSearchParams(query)}`, options)
  }

  product(
    name: string,
    index: number,
    options?: Pick<RequestOptions, 'timeoutMs'>,
    inside = false,
  ): Promise<ReadResult<Product | null>> {
    return this.#lookups.call(inside ? { name, index, inside } : { name, index }, options?.timeoutMs)
  }

  /** `GET /changed`: the current state of the products that have changed after this log index. */
  changedSince(index: number, options?: RequestOptions): Promise<ReadResult<CatalogChange[]>> {
    return this.#requester.get(`/changed?since=${index}`, options)
  }

  /**
   * `GET /changes`: streams product changes. The first item holds only the log index at which the stream starts.
   * Throws if the catalog sends nothing, not even a heartbeat, for `idleMs`.
   */
  async *changes(options?: { idleMs?: number; signal?: AbortSignal }): AsyncGenerator<readonly CatalogChange[]> {
    for await (const lines of await this.#requester.lines('/changes', options)) yield parseCatalogChanges(lines)
  }

  /**
   * `GET /list-changes`: how the product file (`--products`) has changed the shop's products.
   *
   * @throws BazaarError `NO_QUORUM` while the file is still being applied, `ROUTE_NOT_FOUND` if there is no such file
   */
  listChanges(options?: RequestOptions): Promise<SeedChanges> {
    return this.#requester.get('/list-changes', options)
  }

  status(options?: RequestOptions): Promise<CatalogStatus> {
    return this.#requester.get('/status', options)
  }

  metrics(options?: RequestOptions): Promise<string> {
    return this.#requester.text('/metrics', options)
  }

  close(): Promise<void> {
    this.#lookups.close()
    return this.#requester.close()
  }
}
