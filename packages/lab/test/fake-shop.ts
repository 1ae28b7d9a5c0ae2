import { BazaarError, type Order, type OrderRequest, type Product } from '@bazaar/contract'
import type { BenchmarkTarget } from '../src/bench/experiment/benchmark-target.ts'
import type { Shopper } from '../src/workload/checkout-client.ts'
import { summarizeLatencies } from '../src/workload/statistics.ts'

export interface FakeShopOptions {
  products?: Product[]
  /** How long each request takes, in ms. With 0, no timer is involved. */
  delayMs?: () => number
  /** Whether customers may return units. */
  acceptsReturns?: boolean
}

/** An in-memory shop that all its clients share. It can simulate delays and failed requests. */
export class FakeShop {
  readonly stock: Map<string, Product>
  readonly orders: Order[] = []
  readonly lookups: string[] = []
  readonly #ordersByKey = new Map<string, Order>()
  readonly #delayMs: () => number
  readonly #acceptsReturns: boolean
  /** How many of the next requests fail. */
  remainingFailures = 0

  constructor({ products = defaultProducts, delayMs = () => 0, acceptsReturns = true }: FakeShopOptions = {}) {
    this.stock = new Map(products.map(product => [product.name, { ...product }]))
    this.#delayMs = delayMs
    this.#acceptsReturns = acceptsReturns
  }

  shopper(): Shopper {
    return {
      products: async () => [...this.stock.values()].map(product => ({ ...product })),
      lookUp: async name => {
        await this.#simulateNetwork()
        this.lookups.push(name)
        const product = this.stock.get(name)
        if (product === undefined) throw new BazaarError('PRODUCT_NOT_FOUND', `no product ${name}`)

        return { product: { ...product }, hit: this.lookups.indexOf(name) < this.lookups.length - 1 }
      },
      order: async (request, key) => {
        await this.#simulateNetwork()
        return this.#accept(request, key)
      },
      findOrder: async number => {
        await this.#simulateNetwork()
        const order = this.orders[number - 1]
        if (order === undefined) throw new BazaarError('ORDER_NOT_FOUND', `no order ${number}`)
        return order
      },
      cacheSize: async () => 2,
    }
  }

  async createTarget(cache: BenchmarkTarget['cache'] = 'on', clients = 1): Promise<BenchmarkTarget> {
    const shoppers = Array.from({ length: clients }, () => this.shopper())
    const shopper = shoppers[0] as Shopper
    return {
      url: 'http://shop.test',
      cache,
      shopper,
      shoppers,
      initialProducts: await shopper.products(),
      orders: [],
      network: summarizeLatencies([0.1]),
      findOrderObstacle: async () => null,
    }
  }

  #accept({ name, quantity, type = 'buy' }: OrderRequest, key: string): Order {
    const existing = this.#ordersByKey.get(key)
    if (existing !== undefined) return existing

    const product = this.stock.get(name)
    if (product === undefined) throw new BazaarError('PRODUCT_NOT_FOUND', `no product ${name}`)
    if (type === 'sell' && !this.#acceptsReturns) throw new BazaarError('UNAUTHORIZED', 'this needs a token')
    if (type === 'buy' && product.quantity < quantity) {
      throw new BazaarError('OUT_OF_STOCK', `${name}: none left`, {
        short: [{ name, stock: product.quantity }],
      })
    }

    product.quantity += type === 'buy' ? -quantity : quantity
    const order = { number: this.orders.length + 1, name, type, quantity, price: product.price }
    this.orders.push(order)
    this.#ordersByKey.set(key, order)

    return order
  }

  async #simulateNetwork(): Promise<void> {
    const delayMs = this.#delayMs()
    if (delayMs > 0) await new Promise(resolve => setTimeout(resolve, delayMs))
    if (this.remainingFailures === 0) return
    this.remainingFailures -= 1
    throw new Error('connection reset')
  }
}

export const defaultProducts: Product[] = ['Tux', 'Whale', 'Elephant'].map((name, index) => ({
  name,
  price: 10.25 + index,
  quantity: 1000 + 200 * index,
}))
