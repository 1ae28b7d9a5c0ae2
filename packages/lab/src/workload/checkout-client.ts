import type { ClusterStatus } from '@bazaar/client'
import {
  BazaarError,
  type Command,
  type Order,
  type OrderDetails,
  type OrderRequest,
  type Product,
  toAsciiJson,
} from '@bazaar/contract'
import { HttpConnection, type HttpRequest } from './http-connection.ts'

export type CheckoutCommand = Command & { type: 'buy' | 'sell' | 'order' | 'change' }

export type CheckoutClient = ReturnType<typeof createCheckoutClient>

/** The part of the API client that benchmarks use. None of these methods needs the admin token. */
export type Shopper = Pick<CheckoutClient, 'products' | 'lookUp' | 'order' | 'findOrder' | 'cacheSize'>

/**
 * A client for the shop's API, with its own connection. It never retries, so each measured time is that of one request. It throws
 * `BazaarError` for an error response, and `ConnectionError` for no response.
 */
export function createCheckoutClient(url: string, token?: string) {
  const connection = new HttpConnection(url)
  const send = async <Data>(method: HttpRequest['method'], path: string, body?: object, key?: string): Promise<Data> =>
    (await ask<Data>(connection, { method, path, json: body && toAsciiJson(body), key, token })).data
  return {
    products: () => send<Product[]>('GET', '/products'),
    /** `hit` says whether the front-end's cache had the product; null if the answer does not say. */
    async lookUp(name: string): Promise<{ product: Product; hit: boolean | null }> {
      const { data, cacheStatus } = await ask<Product>(connection, {
        method: 'GET',
        path: buildProductPath(name),
        token,
      })
      return { product: data, hit: cacheStatus === '' ? null : /;\s*hit\b/.test(cacheStatus) }
    },
    order: (request: OrderRequest, key: string) => send<Order>('POST', '/orders', request, key),
    findOrder: (number: number) => send<OrderDetails>('GET', `/orders/${number}`),
    /** Places or changes an order, with `key` as the idempotency key. Returns the resulting order. */
    execute({ key, ...command }: CheckoutCommand): Promise<OrderDetails> {
      if (command.type === 'change') return send('PATCH', `/orders/${command.number}`, command.change, key)
      const { type, ...basket } = command
      return send('POST', '/orders', type === 'order' ? basket : command, key)
    },
    setProduct: ({ key, type: _, name, ...product }: Command & { type: 'product' }) =>
      send<unknown>('PUT', buildProductPath(name), product, key),
    /** True once the shop accepts baskets and reservations. A new shop must first upgrade its log to format version 2. */
    async supportsCarts(): Promise<boolean> {
      const { replicas } = await send<ClusterStatus>('GET', '/cluster')
      return replicas.some(replica => replica.role === 'leader' && replica.format >= 2)
    },
    hasReservations: async () => (await send<OrderDetails[]>('GET', '/orders?state=held&limit=1')).length > 0,
    /** How many products the front-end's cache holds; undefined if the answer does not say. */
    cacheSize: async () => (await send<ClusterStatus>('GET', '/cluster')).frontend?.cache?.entriesMax,
    close: () => connection.close(),
  }
}

export const buildProductPath = (name: string): string => `/products/${encodeURIComponent(name)}`

/** For `catch`: turns the shop's refusal with this reason into null, and throws every other error again. */
export const nullOnReason = (reason: BazaarError['reason']) => (error: unknown) => {
  if (error instanceof BazaarError && error.reason === reason) return null
  throw error
}

export async function orderOneUnit(shopper: Shopper, name: string, key: string): Promise<Order | null> {
  const asked = { name, quantity: 1, type: 'buy' } as const
  const order = await shopper.order(asked, key).catch(nullOnReason('OUT_OF_STOCK'))
  if (order === null || describe(order) === describe(asked)) return order
  throw new Error(`asked for ${describe(asked)}, answered order ${order.number}: ${describe(order)}`)
}

const describe = ({ type, quantity, name }: Pick<Order, 'type' | 'quantity' | 'name'>): string =>
  `${type} ${quantity} ${name}`

async function ask<Data>(connection: HttpConnection, request: HttpRequest) {
  const { status, body: text, cacheStatus } = await connection.send(request)
  let body: { data?: Data } | null = null
  try {
    body = JSON.parse(text)
  } catch {
    // The body is not JSON, perhaps another web server's page. The error below quotes its start.
  }

  if (status === 200 && body?.data !== undefined) return { data: body.data, cacheStatus }

  const shown = `${request.method} ${request.path} answered ${status} with ${JSON.stringify(text.slice(0, 100))}`
  throw BazaarError.from(body) ?? new Error(shown)
}
