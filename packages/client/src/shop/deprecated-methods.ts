import type {
  Alert,
  BackupStatus,
  BasketRequest,
  Buyer,
  Order,
  OrderDetails,
  OrderRequest,
  Product,
  ProductChange,
  StockRequest,
} from '@bazaar/contract'
import { type CallOptions, type EventsOptions, mergeRequestOptions } from '../transport/request-options.ts'
import { returnNullOn } from './api-caller.ts'
import { encodeSegment } from './arguments.ts'
import type { EventMethods, OrderEvent, StockEvent } from './event-methods.ts'
import { MethodGroup } from './method-group.ts'
import type { ClusterStatus, OperationsMethods } from './operations-methods.ts'
import type { OrderList, OrderListQuery, OrderMethods, PaidWith } from './order-methods.ts'
import type { ProductMethods, Sales } from './product-methods.ts'

const productPageSize = 1000

/** The released names and argument orders that newer methods replace. */
export abstract class DeprecatedMethods extends MethodGroup {
  /** @deprecated Use `getProduct`. */
  async product(name: string, options?: CallOptions): Promise<{ product: Product | null; hit: boolean }> {
    const path = `/products/${encodeSegment('name', name)}` as const
    const response = await this.apiCaller.call('GET', path, options).catch(returnNullOn('PRODUCT_NOT_FOUND'))
    if (response === null) return { product: null, hit: false }

    const { data } = response.body
    return { product: data, hit: String(response.headers['cache-status']).includes('hit') }
  }

  /** @deprecated Use `listProducts`. */
  async products({
    limit,
    after,
    ...options
  }: CallOptions & { limit?: number; after?: string } = {}): Promise<Product[]> {
    const list = current(this).listProducts({ limit, after }, options)
    return limit === undefined && after !== undefined ? collect(list) : (await list).data
  }

  /** @deprecated Use `listProducts({ offSale: true })`. */
  productsOffSale(options?: CallOptions): Promise<Product[]> {
    return collect(current(this).listProducts({ offSale: true, limit: productPageSize }, options))
  }

  /** @deprecated Use `adjustStock`. */
  addStock(
    name: string,
    change: number | StockRequest,
    token?: string | CallOptions,
    options?: CallOptions,
  ): Promise<Product> {
    const request = typeof change === 'number' ? { quantity: change } : change
    return current(this).adjustStock(name, request, mergeRequestOptions(token, options))
  }

  /** @deprecated Use `placeOrder`. */
  order(request: OrderRequest, key?: string | CallOptions, options?: CallOptions): Promise<Order> {
    return current(this).placeOrder(request, mergeRequestOptions(typeof key === 'object' ? key : { key }, options))
  }

  /** @deprecated Use `placeOrder`. */
  orderBasket(request: BasketRequest, options?: CallOptions): Promise<OrderDetails>
  /** @deprecated Use `placeOrder`. */
  orderBasket(request: BasketRequest, token: string, key?: string, options?: CallOptions): Promise<OrderDetails>

  orderBasket(request: BasketRequest, token?: string | CallOptions, key?: string, options?: CallOptions) {
    return current(this).placeOrder(request, mergeRequestOptions(token, { key }, options))
  }

  /** @deprecated Use `markOrderPaid`. */
  paid(
    number: number,
    changes: PaidWith,
    options: CallOptions & { withOrder: true },
  ): Promise<{ outcome: 'placed' | 'refund'; order: OrderDetails }>
  /** @deprecated Use `markOrderPaid`. */
  paid(number: number, changes?: PaidWith, options?: CallOptions): Promise<'placed' | 'refund'>

  paid(number: number, changes?: PaidWith, options?: string | CallOptions): Promise<unknown> {
    return current(this).markOrderPaid(number, changes, typeof options === 'string' ? { token: options } : options)
  }

  /** @deprecated Use `findOrder`, whose type also fits an order of several products. */
  getOrder(number: number, options?: CallOptions): Promise<Order | null> {
    return current(this).findOrder(number, options) as Promise<Order | null>
  }

  /** @deprecated Use `listOrders`. */
  orders(query: OrderListQuery = {}, token?: string | CallOptions, options?: CallOptions): Promise<OrderList> {
    return current(this).listOrders(query, mergeRequestOptions(token, options))
  }

  /** @deprecated Use `getProductHistory`. */
  productHistory(
    name: string,
    query: { limit?: number; before?: string } = {},
    options?: CallOptions,
  ): Promise<{ data: ProductChange[]; next: string | null }> {
    return current(this).getProductHistory(name, query, options)
  }

  /** @deprecated Use `getSalesReport`. */
  sales(query: { from: string; to?: string }, options?: CallOptions): Promise<Sales> {
    return current(this).getSalesReport(query, options)
  }

  /** @deprecated Use `getBuyer`. */
  buyer(number: number, options?: CallOptions): Promise<Buyer | null> {
    return current(this).getBuyer(number, options)
  }

  /** @deprecated Use `setOrderNote`. */
  setNote(number: number, text: string, options?: CallOptions): Promise<void> {
    return current(this).setOrderNote(number, text, options)
  }

  /** @deprecated Use `listAlerts`. */
  alerts(options?: CallOptions): Promise<Alert[]> {
    return current(this).listAlerts(options)
  }

  /** @deprecated Use `getBackups`. */
  backups(options?: CallOptions): Promise<BackupStatus> {
    return current(this).getBackups(options)
  }

  /** @deprecated Use `getCluster`. */
  cluster(options?: CallOptions): Promise<ClusterStatus> {
    return current(this).getCluster(options)
  }

  /** @deprecated Use `isReady`. */
  ready(options?: CallOptions): Promise<boolean> {
    return current(this).isReady(options)
  }

  /** @deprecated Use `streamOrderEvents`. */
  orderEvents(options?: EventsOptions): AsyncGenerator<OrderEvent> {
    return current(this).streamOrderEvents(options)
  }

  /** @deprecated Use `streamProductEvents`. */
  stockEvents(options?: EventsOptions): AsyncGenerator<StockEvent> {
    return current(this).streamProductEvents(options)
  }
}

/** An alias only ever runs as a method of `BazaarClient`, which has the other groups too. */
function current(client: MethodGroup) {
  return client as ProductMethods & OrderMethods & EventMethods & OperationsMethods
}

async function collect<Item>(list: AsyncIterable<Item>): Promise<Item[]> {
  const items: Item[] = []
  for await (const item of list) items.push(item)
  return items
}
