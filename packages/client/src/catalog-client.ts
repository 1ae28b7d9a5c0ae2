import type { CatalogStatus, ListChanges, Product } from '@bazaar/contract'
import { type Change, changesIn, type Lookup, lookupCalls, type Reading } from '@bazaar/contract'
import { CallChannel } from './call-channel.ts'
import { Requester } from './request.ts'
import { queryOf, type RequestOptions } from './request-options.ts'

/** Client of one catalog. Methods throw a BazaarError if the catalog refuses, and a ConnectionError if it does not answer in time. */
export class CatalogClient {
  readonly #requester: Requester
  readonly #lookups: CallChannel<Lookup, Reading<Product | null>>

  constructor(socket: string) {
    this.#requester = new Requester(socket)
    this.#lookups = new CallChannel(this.#requester, lookupCalls)
  }

  /**
   * `GET /products`: all products as JSON text, after the catalog has applied the log up to `index`.
   *
   * @throws BazaarError `NO_QUORUM` if the catalog takes too long to apply the log up to `index`
   */
  async productsText(index: number, options?: RequestOptions, inside = false): Promise<Reading<string>> {
    const text = await this.#requester.text(`/products?index=${index}${inside ? '&inside=true' : ''}`, options)
    const [head = '', read = ''] = /^\{"index":(\d+),"data":/.exec(text) ?? []
    return { index: Number(read), data: text.slice(head.length, -1) }
  }

  /** Lists up to `limit` products, starting after the product named `after`. With `offSale`, lists those not on sale. */
  productsPage(
    page: { index: number; after?: string | undefined; limit: number; inside?: boolean; offSale?: boolean },
    options?: RequestOptions,
  ): Promise<Reading<Product[]> & { next: string | null }> {
    const { inside = false, offSale = false } = page
    const query = { ...page, inside: inside || undefined, offSale: offSale || undefined }
    return this.#requester.get(`/products?${queryOf(query)}`, options)
  }

  product(
    name: string,
    index: number,
    options?: Pick<RequestOptions, 'timeoutMs'>,
    inside = false,
  ): Promise<Reading<Product | null>> {
    return this.#lookups.call(inside ? { name, index, inside } : { name, index }, options?.timeoutMs)
  }

  /** `GET /changed`: the products that have changed after this index of the log, in their current state. */
  changedSince(index: number, options?: RequestOptions): Promise<Reading<Change[]>> {
    return this.#requester.get(`/changed?since=${index}`, options)
  }

  /**
   * `GET /changes`: streams product changes. The first item holds only the log index at which the stream starts.
   * Throws if the catalog sends nothing, not even a heartbeat, for `idleMs`.
   */
  async *changes(options?: { idleMs?: number; signal?: AbortSignal }): AsyncGenerator<readonly Change[]> {
    for await (const lines of await this.#requester.lines('/changes', options)) yield changesIn(lines)
  }

  /**
   * `GET /list-changes`: how the product file (`--products`) has changed the shop's products.
   *
   * @throws BazaarError `NO_QUORUM` while the file is still being applied, `ROUTE_NOT_FOUND` if the shop has no such file
   */
  listChanges(options?: RequestOptions): Promise<ListChanges> {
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
