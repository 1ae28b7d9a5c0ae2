import { randomUUID } from 'node:crypto'
import {
  type BasketRequest,
  BazaarError,
  type CatalogStatus,
  type ExtraSales,
  type FittingChange,
  type FrontendStatus,
  type Order,
  type OrderChange,
  type OrderDetails,
  type OrderRequest,
  type OrderState,
  type OrderStatus,
  type Payment,
  type Product,
  type ProductChange,
  type ProductRequest,
  type ProductSales,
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

/** A process that did not answer in time. */
export interface Down {
  name: string
  role: 'down'
}

/** The answer to `GET /cluster`. `lag` is how many log entries a process is behind the longest log. */
export interface ClusterStatus {
  leader: string | null
  term: number
  replicas: ((OrderStatus & { lag: number }) | Down)[]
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
  /** True to ignore capitals and accents when `reference` and `customer` are compared. */
  alike?: true | undefined
  product?: string | undefined
  /** The period in which to list orders. `from` and `to` are each a date (`2026-12-20`) or an ISO timestamp with offset. */
  from?: string | undefined
  to?: string | undefined
  /** `false` lists only paid orders that are not packed yet, the oldest first. */
  packed?: false | undefined
  /** True lists only orders whose customers should still get money back. */
  owed?: true | undefined
  key?: string | undefined
}

export interface OrderList {
  data: OrderDetails[]
  /** The number to pass as `after` or `before` to get the next page. Null on the last page. */
  next: number | null
}

/** An event that carries an order's new state. `position` is the event id for resuming the stream. */
export type OrderEvent = OrderDetails & { position: number }

export interface Sales {
  data: ProductSales[]
  total: number
  refund: number
  /** The total price of the orders that were paid in the requested days, with extras such as shipping. */
  charged: number
  refunded: number
  /** The 50 kinds of extras, such as shipping, for which customers paid most. `otherExtras` is the sum of the rest. */
  extras: ExtraSales[]
  otherExtras: number
  payments?: Payment[]
  currency: string | null
  from: string
  to: string
}

/** A product after a change. `index` is the change's log index; `position` is the event id for resuming the stream. */
export type StockEvent = Product & { index: number; isOffSale?: boolean; position: number }

/** The fields of an order that `BazaarClient.paid` can update while it marks the order as paid. */
export type PaidWith = Pick<OrderChange, 'lines' | 'extras' | 'data'>
type Outcome = 'placed' | 'refund'

/** How often `BazaarClient.paid()` tries to mark an order as paid. An attempt can fail because of a concurrent change. */
const paidAttemptsMax = 5

type Given = string | CallOptions | undefined
type Asked = [method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE', path: string, request?: object, ...given: Given[]]

/**
 * Client of a shop. It repeats each request until the shop answers or the time is up, and the shop carries out each change only
 * once. Methods throw a BazaarError if the shop refuses, and a ConnectionError if nobody answers.
 */
export class BazaarClient {
  readonly #requester: Requester

  /**
   * @param url such as `http://127.0.0.1:8080`
   * @param options a number alone means the number of connections
   */
  constructor(url: string, options?: ClientOptions | number)
  /** @internal */
  constructor(requester: Requester)

  constructor(target: string | Requester, options: ClientOptions | number = {}) {
    const given = typeof options === 'number' ? { connections: options } : options
    this.#requester = typeof target === 'string' ? new RetryingRequester(target, given) : target
  }

  /** `GET /products/:name`. `product` is null if there is none. `hit` tells whether the answer came from the shop's cache. */
  async product(name: string, options?: CallOptions): Promise<{ product: Product | null; hit: boolean }> {
    const path = `/products/${encodeURIComponent(name)}`
    const answer = await this.#call('GET', path, undefined, options).catch(nullWhen('PRODUCT_NOT_FOUND'))
    if (answer === null) return { product: null, hit: false }
    const { data } = answer.body as { data: Product }

    return { product: data, hit: String(answer.headers['cache-status']).includes('hit') }
  }

  /** `GET /products`: all products, or only the first `limit`. */
  products({ limit, ...options }: CallOptions & { limit?: number } = {}): Promise<Product[]> {
    const path = limit === undefined ? '/products' : `/products?limit=${limit}`
    return this.#data('GET', path, undefined, options)
  }

  /** `GET /products?offSale`: the first 1,000 products that are off sale. `putProduct` puts a product back on sale. */
  productsOffSale(options?: CallOptions): Promise<Product[]> {
    return this.#data('GET', '/products?offSale&limit=1000', undefined, options)
  }

  /** `POST /orders` for one product. */
  order(request: OrderRequest, key?: string | CallOptions, options?: CallOptions): Promise<Order> {
    return this.#data('POST', '/orders', request, typeof key === 'object' ? key : { key }, options)
  }

  /** `GET /orders/:number` for an order of one product; null if there is none. See `findOrder` for other orders. */
  getOrder(number: number, options?: CallOptions): Promise<Order | null> {
    return this.#data<Order>('GET', `/orders/${number}`, undefined, options).catch(nullWhen('ORDER_NOT_FOUND'))
  }

  /** `GET /orders/:number`; null if there is no such order. Unlike `getOrder`, this also suits orders of several products. */
  findOrder(number: number, options?: CallOptions): Promise<OrderDetails | null> {
    return this.#data<OrderDetails>('GET', `/orders/${number}`, undefined, options).catch(nullWhen('ORDER_NOT_FOUND'))
  }

  /** `POST /orders` for several products. The customer gets all of them or none. */
  orderBasket(request: BasketRequest, options?: CallOptions): Promise<OrderDetails>
  orderBasket(request: BasketRequest, token: string, key?: string, options?: CallOptions): Promise<OrderDetails>

  orderBasket(request: BasketRequest, first?: string | CallOptions, key?: string, options?: CallOptions) {
    return this.#data<OrderDetails>('POST', '/orders', request, first, { key }, options)
  }

  /** `PATCH /orders/:number`: pays, cancels or edits an order, or records a return. Resolves to the updated order. */
  changeOrder<Change extends OrderChange>(
    number: number,
    change: Change & FittingChange<Change>,
    token?: string | CallOptions,
    options?: CallOptions,
  ): Promise<OrderDetails> {
    return this.#data('PATCH', `/orders/${number}`, change, token, options)
  }

  /**
   * Marks an order as paid. Call it for every "payment succeeded" notification, even a duplicate or late one. Returns whether the
   * customer gets the goods (`placed`) or the money back (`refund`).
   */
  paid(
    number: number,
    more: PaidWith,
    options: CallOptions & { withOrder: true },
  ): Promise<{ outcome: Outcome; order: OrderDetails }>

  paid(number: number, more?: PaidWith, options?: CallOptions): Promise<Outcome>

  async paid(
    number: number,
    more: PaidWith = {},
    given: string | (CallOptions & { withOrder?: true }) = {},
  ): Promise<unknown> {
    const { withOrder, ...options } = typeof given === 'string' ? { token: given } : given

    const answerFor = async (state: OrderState, order?: OrderDetails) => {
      const outcome = state === 'placed' ? 'placed' : 'refund'
      return withOrder ? { outcome, order: order ?? (await this.findOrder(number, options)) } : outcome
    }

    for (let attempt = 1; ; attempt++) {
      try {
        const order = await this.changeOrder(number, { state: 'placed', ...more }, options)
        return answerFor(order.state, order)
      } catch (error) {
        if (!isRefusal(error)) throw error

        // The shop refused, for example because the order has expired and its goods are sold out. The customer gets a refund.
        // Cancel the order if it has expired: otherwise a duplicate notification could still mark it as paid after a restock.
        const end = { state: 'cancelled', ifState: 'expired' } as const
        const state = await this.changeOrder(number, end, options, { key: randomUUID() }).then(
          () => 'cancelled' as const,
          (other: unknown) => (isRefusal(other) ? other.details.state : Promise.reject(other)),
        )
        if (state === 'placed' || state === 'cancelled') return answerFor(state)
        if (attempt === paidAttemptsMax) throw error
      }
    }
  }

  /** `GET /orders`: lists the orders that match `query`. A long list is paginated: see `next` in the result. */
  orders(query: OrderListQuery = {}, token?: string | CallOptions, options?: CallOptions): Promise<OrderList> {
    return this.#body('/orders', query, token, options)
  }

  /** `PUT /products/:name`: creates or updates a product. A number as `product` is short for `{ price }`. */
  putProduct(
    name: string,
    product: number | ProductRequest,
    token?: string | CallOptions,
    options?: CallOptions,
  ): Promise<Product> {
    const body = typeof product === 'number' ? { price: product } : product
    return this.#data('PUT', `/products/${encodeURIComponent(name)}`, body, token, options)
  }

  /** `POST /products/:name/stock`: adds units, removes them with a number below 0, or corrects the stock after a count. */
  addStock(
    name: string,
    change: number | StockRequest,
    token?: string | CallOptions,
    options?: CallOptions,
  ): Promise<Product> {
    const body = typeof change === 'number' ? { quantity: change } : change
    return this.#data('POST', `/products/${encodeURIComponent(name)}/stock`, body, token, options)
  }

  /** `DELETE /products/:name`: stops the sale of a product. `putProduct` puts it back on sale. */
  withdrawProduct(name: string, options?: CallOptions): Promise<Product> {
    return this.#data('DELETE', `/products/${encodeURIComponent(name)}`, undefined, options)
  }

  /** `GET /products/:name/history`: the changes of a product, the newest first. */
  productHistory(
    name: string,
    query: { limit?: number; before?: string } = {},
    options?: CallOptions,
  ): Promise<{ data: ProductChange[]; next: string | null }> {
    return this.#body(`/products/${encodeURIComponent(name)}/history`, query, options)
  }

  /** `GET /sales`: the sales and returns between two days, such as `2026-12-20`. */
  sales(query: { from: string; to?: string }, options?: CallOptions): Promise<Sales> {
    return this.#body('/sales', query, options)
  }

  /** Yields every change of every order, once and in sequence. */
  orderEvents(options: EventsOptions = {}): AsyncGenerator<OrderEvent> {
    return streamShopEvents<OrderDetails>(this.#requester, { type: 'order', path: '/events?orders' }, options)
  }

  /** Yields products when they change, with their newest price and stock. */
  stockEvents(options: EventsOptions = {}): AsyncGenerator<StockEvent> {
    return streamShopEvents(this.#requester, { type: 'product', path: '/events' }, options)
  }

  cluster(options?: CallOptions): Promise<ClusterStatus> {
    return this.#data('GET', '/cluster', undefined, options)
  }

  /** `GET /ready`: whether the shop can sell. Returns false if nobody answers. */
  async ready(options?: CallOptions): Promise<boolean> {
    try {
      return (await this.#requester.send('GET', '/ready', undefined, mergeRequestOptions(options))).status === 200
    } catch {
      return false
    }
  }

  close(): Promise<void> {
    return this.#requester.close()
  }

  async #body<T>(path: string, query: object, ...given: Given[]): Promise<T> {
    return (await this.#call('GET', `${path}?${toSearchParams(query)}`, undefined, ...given)).body as T
  }

  async #data<T>(...asked: Asked): Promise<T> {
    return ((await this.#call(...asked)).body as { data: T }).data
  }

  #call(...[method, path, request, ...given]: Asked): Promise<JSONResponse> {
    const text = request === undefined ? undefined : JSON.stringify(request)
    return this.#requester.call(method, path, text, mergeRequestOptions(...given))
  }
}

/** Client for tests, benchmarks and the command line. Unlike `BazaarClient`, it does not repeat a request that gets no answer. */
export class FrontendClient extends BazaarClient {
  /**
   * @param target a URL, or the path of the front-end's internal socket
   * @param connections how many requests may be under way at the same time; further requests wait
   */
  constructor(target: string, connections?: number) {
    super(new Requester(target, connections))
  }
}

/** Whether the error is a 409 Conflict: the state of the order or the stock does not allow the change. */
function isRefusal(error: unknown): error is BazaarError {
  return error instanceof BazaarError && error.code === 409
}

function nullWhen(reason: string): (error: unknown) => null {
  return error => {
    if (error instanceof BazaarError && error.reason === reason) return null
    throw error
  }
}
