import { randomUUID } from 'node:crypto'
import {
  type Alert,
  type BackupBucketChange,
  type BackupStatus,
  type BasketRequest,
  BazaarError,
  type BulkListingChange,
  type BulkListingResult,
  type Buyer,
  type BuyerChange,
  type CatalogStatus,
  type EmailKind,
  type EmailPreview,
  type ExtraSales,
  type FittingChange,
  type FrontendStatus,
  type Listing,
  type ListingChange,
  type ListingImage,
  type Order,
  type OrderChange,
  type OrderDetails,
  type OrderEmail,
  type OrderRequest,
  type OrderState,
  type OrderWithBuyer,
  type Payment,
  type Product,
  type ProductChange,
  type ProductRequest,
  type ProductSales,
  type ReplicaStatus,
  type StockRequest,
} from '@bazaar/contract'
import {
  type CallOptions,
  type ClientOptions,
  type EventsOptions,
  mergeRequestOptions,
  toSearchParams,
} from './request-options.ts'
import { type JSONResponse, Requester } from './requester.ts'
import { RetryingRequester, streamShopEvents } from './retrying-requester.ts'

/** A process that didn't respond in time. */
export interface Down {
  name: string
  role: 'down'
}

/** The response to `GET /cluster`. `lag` is how many entries a process is behind the longest order log. */
export interface ClusterStatus {
  leader: string | null
  term: number
  replicas: ((ReplicaStatus & { lag: number }) | Down)[]
  catalogs: ((CatalogStatus & { role: 'catalog'; lag: number }) | Down)[]
  frontend: FrontendStatus
}

/** The filters of `GET /orders`. Without `after` and `before`, the list begins with the first order. */
export interface OrderListQuery {
  after?: number | undefined
  before?: number | undefined
  limit?: number | undefined
  state?: OrderState | undefined
  reference?: string | undefined
  customer?: string | undefined
  /** True to ignore case and accents when comparing `reference` and `customer`. */
  alike?: true | undefined
  product?: string | undefined
  /** Finds orders by the buyer's name, email address or city, by number, or by product. Lists the newest first. */
  search?: string | undefined
  /** The period to list. `from` and `to` are each a date (`2026-12-20`) or an ISO timestamp with an offset. */
  from?: string | undefined
  to?: string | undefined
  /** `false` lists only paid orders that haven't shipped yet, oldest first. */
  packed?: false | undefined
  /** True lists only orders whose customers are still owed a refund. */
  owed?: true | undefined
  /** True lists only orders with a refund. */
  refunded?: true | undefined
  /** False leaves out the online store's carts that were never paid. True lists only those. */
  abandoned?: boolean | undefined
  /** True lists only pickup orders that are ready and haven't been picked up. */
  awaitingPickup?: true | undefined
  key?: string | undefined
}

export interface OrderList {
  data: OrderWithBuyer[]
  /** The number to pass as `after` or `before` to get the next page. Null on the last page. */
  next: number | null
}

/** An event that carries an order's new state. `position` is the event id for resuming the stream. */
export type OrderEvent = OrderDetails & { position: number }

export interface Sales {
  data: ProductSales[]
  total: number
  refund: number
  /** The total of the orders that were paid in the requested period, including adjustments such as shipping. */
  charged: number
  /** A refund that fails later is subtracted on that day, so this can be negative. */
  refunded: number
  /** The money lost in disputes. */
  chargedBack: number
  /** The tax that Stripe calculated, minus the tax in refunds. */
  tax: number
  /** The 50 adjustments, such as shipping, that brought in the most. `otherExtras` is the sum of the rest. */
  extras: ExtraSales[]
  otherExtras: number
  payments?: Payment[]
  currency: string | null
  from: string
  to: string
}

/** A product after a change. `index` is the change's log index; `position` is the event id for resuming. */
export type StockEvent = Product & { index: number; isOffSale?: boolean; position: number }

/** The fields of an order that `BazaarClient.paid` can update while it marks the order as paid. */
export type PaidWith = Pick<OrderChange, 'lines' | 'extras' | 'data'>
type Outcome = 'placed' | 'refund'

/** How many times `BazaarClient.paid()` tries. An attempt can fail because of a concurrent change. */
const maxPaidAttempts = 5

/** The default timeout for sending or importing an image. It outlasts the shop's limit on a download. */
const imageTimeoutMs = 45_000

/** The default timeout for saving a bucket. It outlasts the shop's limit on testing one. */
const bucketTestTimeoutMs = 45_000

/** A string is short for `{ token }`. */
type TokenOrOptions = string | CallOptions | undefined
type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/**
 * The client for a shop's API. It retries each request until the shop responds or the timeout expires, and the shop
 * applies each change only once. Methods throw a BazaarError if the shop rejects the request, and a ConnectionError if
 * there is no response.
 */
export class BazaarClient {
  readonly #requester: Requester

  /**
   * @param url such as `http://127.0.0.1:8080`
   * @param options a number is short for `{ connections }`
   */
  constructor(url: string, options?: ClientOptions | number)
  /** @internal */
  constructor(requester: Requester)

  constructor(target: string | Requester, options: ClientOptions | number = {}) {
    const clientOptions = typeof options === 'number' ? { connections: options } : options
    this.#requester = typeof target === 'string' ? new RetryingRequester(target, clientOptions) : target
  }

  /** `GET /products/:name`. `product` is null if there is none. `hit` is true if it came from the shop's cache. */
  async product(name: string, options?: CallOptions): Promise<{ product: Product | null; hit: boolean }> {
    const path = `/products/${encodeURIComponent(name)}`
    const response = await this.#call('GET', path, undefined, options).catch(returnNullOn('PRODUCT_NOT_FOUND'))
    if (response === null) return { product: null, hit: false }

    const { data } = response.body as { data: Product }
    return { product: data, hit: String(response.headers['cache-status']).includes('hit') }
  }

  /** `GET /products`: all products, or only the first `limit`. */
  products({ limit, ...options }: CallOptions & { limit?: number } = {}): Promise<Product[]> {
    const path = limit === undefined ? '/products' : `/products?limit=${limit}`
    return this.#requestData('GET', path, undefined, options)
  }

  /** `GET /products?offSale`: the first 1,000 inactive products. `putProduct` reactivates a product. */
  productsOffSale(options?: CallOptions): Promise<Product[]> {
    return this.#requestData('GET', '/products?offSale&limit=1000', undefined, options)
  }

  /** `POST /orders` for one product. */
  order(request: OrderRequest, key?: string | CallOptions, options?: CallOptions): Promise<Order> {
    const keyOptions = typeof key === 'object' ? key : { key }
    return this.#requestData('POST', '/orders', request, keyOptions, options)
  }

  /** `GET /orders/:number` for an order of one product; null if there is none. See `findOrder` for other orders. */
  getOrder(number: number, options?: CallOptions): Promise<Order | null> {
    return this.#requestData<Order>('GET', `/orders/${number}`, undefined, options).catch(
      returnNullOn('ORDER_NOT_FOUND'),
    )
  }

  /** `GET /orders/:number`; null if there is none. Unlike `getOrder`, this also handles orders of several products. */
  findOrder(number: number, options?: CallOptions): Promise<OrderWithBuyer | null> {
    return this.#requestData<OrderWithBuyer>('GET', `/orders/${number}`, undefined, options).catch(
      returnNullOn('ORDER_NOT_FOUND'),
    )
  }

  /** `POST /orders` for several products. The customer gets all of them or none. */
  orderBasket(request: BasketRequest, options?: CallOptions): Promise<OrderDetails>
  orderBasket(request: BasketRequest, token: string, key?: string, options?: CallOptions): Promise<OrderDetails>

  orderBasket(request: BasketRequest, tokenOrOptions?: string | CallOptions, key?: string, options?: CallOptions) {
    return this.#requestData<OrderDetails>('POST', '/orders', request, tokenOrOptions, { key }, options)
  }

  /** `PATCH /orders/:number`: pays, ships, cancels or edits an order, or records a return. Returns the result. */
  changeOrder<Change extends OrderChange>(
    number: number,
    change: Change & FittingChange<Change>,
    token?: string | CallOptions,
    options?: CallOptions,
  ): Promise<OrderDetails> {
    return this.#requestData('PATCH', `/orders/${number}`, change, token, options)
  }

  /**
   * Marks an order as paid. Call it for every "payment succeeded" notification, even a duplicate or late one. Returns
   * `placed` if the order is confirmed, or `refund` if you must refund the payment.
   */
  paid(
    number: number,
    changes: PaidWith,
    options: CallOptions & { withOrder: true },
  ): Promise<{ outcome: Outcome; order: OrderDetails }>

  paid(number: number, changes?: PaidWith, options?: CallOptions): Promise<Outcome>

  async paid(
    number: number,
    changes: PaidWith = {},
    tokenOrOptions: string | (CallOptions & { withOrder?: true }) = {},
  ): Promise<unknown> {
    const { withOrder, ...options } = typeof tokenOrOptions === 'string' ? { token: tokenOrOptions } : tokenOrOptions

    const buildResult = async (state: OrderState, order?: OrderDetails) => {
      const outcome = state === 'placed' ? 'placed' : 'refund'
      if (!withOrder) return outcome
      return { outcome, order: order ?? (await this.findOrder(number, options)) }
    }

    for (let attempt = 1; ; attempt++) {
      try {
        const order = await this.changeOrder(number, { state: 'placed', ...changes }, options)
        return buildResult(order.state, order)
      } catch (error) {
        if (!isConflict(error)) throw error

        // The shop rejected the payment, for example because the order has expired and its items are sold out.
        const state = await this.#cancelIfExpired(number, options)
        if (state === 'placed' || state === 'cancelled') return buildResult(state)
        if (attempt === maxPaidAttempts) throw error
      }
    }
  }

  /**
   * Cancels the order if it has expired, and returns its new state. Otherwise, a duplicate notification could mark
   * an order as paid after it was refunded and its items were restocked.
   */
  async #cancelIfExpired(number: number, options: CallOptions) {
    try {
      const change = { state: 'cancelled', ifState: 'expired' } as const
      await this.changeOrder(number, change, options, { key: randomUUID() })
      return 'cancelled'
    } catch (error) {
      if (!isConflict(error)) throw error
      return error.details.state
    }
  }

  /** `GET /orders`: lists the orders that match `query`. A long list is paginated: see `next` in the result. */
  orders(query: OrderListQuery = {}, token?: string | CallOptions, options?: CallOptions): Promise<OrderList> {
    return this.#getBody('/orders', query, token, options)
  }

  /** `GET /orders/:number/address`: an order's buyer; null if it has none, or the buyer has been erased. */
  buyer(number: number, options?: CallOptions): Promise<Buyer | null> {
    return this.#requestData('GET', `/orders/${number}/address`, undefined, options)
  }

  /** `PUT /orders/:number/address`: enters or corrects an order's buyer. Omitted fields are left unchanged. */
  updateBuyer(number: number, change: BuyerChange, options?: CallOptions): Promise<Buyer> {
    return this.#requestData('PUT', `/orders/${number}/address`, change, options)
  }

  /** `DELETE /orders/:number/address`: erases the buyer and the note of a finished order for good. */
  async eraseBuyer(number: number, options?: CallOptions): Promise<void> {
    await this.#call('DELETE', `/orders/${number}/address`, undefined, options)
  }

  /** `PUT /orders/:number/note`: sets an order's staff note, or removes it if `text` is empty. */
  async setNote(number: number, text: string, options?: CallOptions): Promise<void> {
    await this.#call('PUT', `/orders/${number}/note`, { text }, options)
  }

  /** `PUT /products/:name`: creates or updates a product. A number as `product` is short for `{ price }`. */
  putProduct(
    name: string,
    product: number | ProductRequest,
    token?: string | CallOptions,
    options?: CallOptions,
  ): Promise<Product> {
    const body = typeof product === 'number' ? { price: product } : product
    return this.#requestData('PUT', `/products/${encodeURIComponent(name)}`, body, token, options)
  }

  /** `POST /products/:name/stock`: adds units, removes them (a negative number), or records a stock count. */
  addStock(
    name: string,
    change: number | StockRequest,
    token?: string | CallOptions,
    options?: CallOptions,
  ): Promise<Product> {
    const body = typeof change === 'number' ? { quantity: change } : change
    return this.#requestData('POST', `/products/${encodeURIComponent(name)}/stock`, body, token, options)
  }

  /** `DELETE /products/:name`: makes a product inactive. `putProduct` reactivates it. */
  withdrawProduct(name: string, options?: CallOptions): Promise<Product> {
    return this.#requestData('DELETE', `/products/${encodeURIComponent(name)}`, undefined, options)
  }

  /** `GET /products/:name/history`: a product's changes, newest first. */
  productHistory(
    name: string,
    query: { limit?: number; before?: string } = {},
    options?: CallOptions,
  ): Promise<{ data: ProductChange[]; next: string | null }> {
    return this.#getBody(`/products/${encodeURIComponent(name)}/history`, query, options)
  }

  /** `GET /listings`: one page, with drafts. Pass `next` as `after`. `name` selects the listing of one SKU. */
  listListings(
    query: { after?: string | undefined; limit?: number; name?: string; custom?: boolean } = {},
    options?: CallOptions,
  ): Promise<{ data: Listing[]; next: string | null }> {
    return this.#getBody('/listings', query, options)
  }

  /** `GET /listings/:id`: returns null if there is no such listing. A former id gives the listing that took over. */
  getListing(id: string, options?: CallOptions): Promise<Listing | null> {
    const request = this.#requestData<Listing>('GET', `/listings/${encodeURIComponent(id)}`, undefined, options)
    return request.catch(returnNullOn('PRODUCT_NOT_FOUND'))
  }

  /** `POST /listings`: groups SKUs into a listing, whose id is made from its title. */
  createListing(listing: ListingChange, options?: CallOptions): Promise<Listing> {
    return this.#requestData('POST', '/listings', listing, options)
  }

  /** `PUT /listings/:id`: omitted members stay. Pass the listing's `version` as `ifMatch` to detect conflicts. */
  updateListing(id: string, change: ListingChange, options?: CallOptions): Promise<Listing> {
    return this.#requestData('PUT', `/listings/${encodeURIComponent(id)}`, change, options)
  }

  /** `PUT /listings`: creates or updates up to 250 listings. Each result has a `version` or an `error`. */
  putListings(listings: readonly BulkListingChange[], options?: CallOptions): Promise<BulkListingResult[]> {
    return this.#requestData('PUT', '/listings', { listings }, options)
  }

  /** `DELETE /listings/:id`: its SKUs stay, as listings of their own. */
  async deleteListing(id: string, options?: CallOptions): Promise<void> {
    await this.#call('DELETE', `/listings/${encodeURIComponent(id)}`, undefined, options)
  }

  /** `POST /images`: stores a JPEG, PNG, WebP or GIF file of up to 2 MiB. Put the result's `id` in a listing. */
  uploadImage(bytes: Uint8Array, options?: CallOptions): Promise<ListingImage> {
    return this.#sendImage('POST', '/images', bytes, options)
  }

  /** `POST /images/download`: has the shop download an image from a public URL and store it. */
  importImage(url: string, options?: CallOptions): Promise<ListingImage> {
    return this.#sendImage('POST', '/images/download', JSON.stringify({ url }), options)
  }

  /** `PUT /images/:id/thumbnail`: sets a copy of the image whose longer side has 600 pixels. */
  putImageThumbnail(id: string, bytes: Uint8Array, options?: CallOptions): Promise<ListingImage> {
    return this.#sendImage('PUT', `/images/${encodeURIComponent(id)}/thumbnail`, bytes, options)
  }

  /** `GET /sales`: the sales and returns between two dates, such as `2026-12-20`. */
  sales(query: { from: string; to?: string }, options?: CallOptions): Promise<Sales> {
    return this.#getBody('/sales', query, options)
  }

  /** Yields every change to every order, exactly once and in order. */
  orderEvents(options: EventsOptions = {}): AsyncGenerator<OrderEvent> {
    return streamShopEvents<OrderDetails>(this.#requester, { type: 'order', path: '/events?orders' }, options)
  }

  /** Yields products as they change, with their latest price and stock. */
  stockEvents(options: EventsOptions = {}): AsyncGenerator<StockEvent> {
    return streamShopEvents(this.#requester, { type: 'product', path: '/events' }, options)
  }

  /** `GET /alerts`: what needs attention, most urgent first, as far as the token may see it. */
  alerts(options?: CallOptions): Promise<Alert[]> {
    return this.#requestData('GET', '/alerts', undefined, options)
  }

  /** `PUT /orders/:number/withdrawal`: ends the alert for a withdrawal that was settled without a full refund. */
  resolveWithdrawal(number: number, isResolved = true, options?: CallOptions): Promise<OrderDetails> {
    return this.#requestData('PUT', `/orders/${number}/withdrawal`, { isResolved }, options)
  }

  /** `POST /backups`: records a backup that was made without `bazaar backup`, such as a disk snapshot. */
  recordBackup(options?: CallOptions): Promise<{ lastAt: string }> {
    return this.#requestData('POST', '/backups', undefined, options)
  }

  /** `GET /backups`: where the nightly backups go, and how they have gone. */
  backups(options?: CallOptions): Promise<BackupStatus> {
    return this.#requestData('GET', '/backups', undefined, options)
  }

  /** `PUT /backups/destination`: tests an S3-compatible bucket, saves it, and starts its first backup. */
  async setBackupBucket(bucket: BackupBucketChange, options?: CallOptions): Promise<BackupStatus> {
    const requestOptions = {
      ...mergeRequestOptions({ timeoutMs: bucketTestTimeoutMs }, options),
      repeat: 'after-failure' as const,
    }
    const response = await this.#requester.call('PUT', '/backups/destination', JSON.stringify(bucket), requestOptions)
    return (response.body as { data: BackupStatus }).data
  }

  /** `DELETE /backups/destination`: stops backing up to the bucket. The backups in it stay. */
  removeBackupBucket(options?: CallOptions): Promise<BackupStatus> {
    return this.#requestData('DELETE', '/backups/destination', undefined, options)
  }

  /** `POST /backups/run`: starts a backup to every destination. Poll `backups` for the outcome. */
  startBackup(options?: CallOptions): Promise<BackupStatus> {
    return this.#requestData('POST', '/backups/run', undefined, options)
  }

  /** `GET /orders/:number/emails`: the emails to an order's buyer, and what became of them. */
  listOrderEmails(number: number, options?: CallOptions): Promise<OrderEmail[]> {
    return this.#requestData('GET', `/orders/${number}/emails`, undefined, options)
  }

  /** `GET /orders/:number/emails/:kind`: an email as it would read now. */
  previewOrderEmail(number: number, kind: EmailKind, options?: CallOptions): Promise<EmailPreview> {
    return this.#requestData('GET', `/orders/${number}/emails/${kind}`, undefined, options)
  }

  /** `POST /orders/:number/emails/resend`: queues an order's failed emails again, to the buyer's current address. */
  resendOrderEmails(number: number, options?: CallOptions): Promise<OrderEmail[]> {
    return this.#requestData('POST', `/orders/${number}/emails/resend`, undefined, options)
  }

  /** `POST /store/emails/resend`: queues all failed emails again. */
  resendFailedEmails(options?: CallOptions): Promise<{ orders: number }> {
    return this.#requestData('POST', '/store/emails/resend', undefined, options)
  }

  /** `POST /store/test-email`: emails the contact address. Rejects with the mail server's problem. */
  sendTestEmail(options?: CallOptions): Promise<{ to: string }> {
    return this.#requestData('POST', '/store/test-email', undefined, options)
  }

  cluster(options?: CallOptions): Promise<ClusterStatus> {
    return this.#requestData('GET', '/cluster', undefined, options)
  }

  /** `GET /ready`: whether the shop can take orders. Returns false if there is no response. */
  async ready(options?: CallOptions): Promise<boolean> {
    try {
      const response = await this.#requester.send('GET', '/ready', undefined, mergeRequestOptions(options))
      return response.status === 200
    } catch {
      return false
    }
  }

  close(): Promise<void> {
    return this.#requester.close()
  }

  async #sendImage(
    method: Method,
    path: string,
    body: string | Uint8Array,
    options?: CallOptions,
  ): Promise<ListingImage> {
    const requestOptions = mergeRequestOptions({ timeoutMs: imageTimeoutMs }, options)
    const response = await this.#requester.call(method, path, body, { ...requestOptions, repeat: 'after-failure' })
    return (response.body as { data: ListingImage }).data
  }

  /** Sends a GET request and returns the whole response body. */
  async #getBody<T>(path: string, query: object, ...options: TokenOrOptions[]): Promise<T> {
    const response = await this.#call('GET', `${path}?${toSearchParams(query)}`, undefined, ...options)
    return response.body as T
  }

  /** Sends a request and returns the `data` member of the response body. */
  async #requestData<T>(method: Method, path: string, body?: object, ...options: TokenOrOptions[]): Promise<T> {
    const response = await this.#call(method, path, body, ...options)
    return (response.body as { data: T }).data
  }

  #call(method: Method, path: string, body?: object, ...options: TokenOrOptions[]): Promise<JSONResponse> {
    const json = body === undefined ? undefined : JSON.stringify(body)
    const isDeduplicated = /^\/(orders(\/\d+)?|products\/.*)$/.test(path)
    const writeRepeat = method === 'POST' ? 'never' : 'after-failure'
    const repeat = method === 'GET' || isDeduplicated ? 'concurrent' : writeRepeat
    return this.#requester.call(method, path, json, { ...mergeRequestOptions(...options), repeat })
  }
}

/** The client for tests, benchmarks and the command line. Unlike `BazaarClient`, it doesn't retry. */
export class FrontendClient extends BazaarClient {
  /**
   * @param target a URL, or the path of the frontend's internal socket
   * @param connections how many requests may be in flight at once; further requests wait
   */
  constructor(target: string, connections?: number) {
    super(new Requester(target, connections))
  }
}

/** Whether the error is a 409 Conflict: the state of the order or the stock does not allow the change. */
function isConflict(error: unknown): error is BazaarError {
  return error instanceof BazaarError && error.code === 409
}

function returnNullOn(reason: string): (error: unknown) => null {
  return error => {
    if (error instanceof BazaarError && error.reason === reason) return null
    throw error
  }
}
