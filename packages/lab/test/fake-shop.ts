import { BazaarError, type Order, type OrderRequest, type Product } from '@bazaar/contract'
import type { BenchmarkTarget } from '../src/bench/experiment/benchmark-target.ts'
import type { Shopper } from '../src/workload/checkout-client.ts'
import { summarizeLatencies } from '../src/workload/statistics.ts'

export interface FakeShopOptions {
  products?: Product[]
  /** How long each request takes, in ms; 0 answers in the same turn. */
  delayMs?: () => number
  /** Whether customers may give units back. */
  acceptsReturns?: boolean
}

/** A shop in memory, shared by its shoppers, with switches for what may go wrong. */
export class FakeShop {
  readonly stock: Map<string, Product>
  readonly orders: Order[] = []
  readonly lookups: string[] = []
  readonly #byKey = new Map<string, Order>()
  readonly #delayMs: () => number
  readonly #takesBack: boolean
  /** Fails the next so many requests. */
  remainingFailures = 0

  constructor({ products = defaultProducts, delayMs = () => 0, acceptsReturns = true }: FakeShopOptions = {}) {
    this.stock = new Map(products.map(product => [product.name, { ...product }]))
    this.#delayMs = delayMs
    this.#takesBack = acceptsReturns
  }

  shopper(): Shopper {
    return {
      products: async () => [...this.stock.values()].map(product => ({ ...product })),
      lookUp: async name => {
        await this.#travel()
        this.lookups.push(name)
        const product = this.stock.get(name)
        if (product === undefined) throw new BazaarError('PRODUCT_NOT_FOUND', `no product ${name}`)

        return { product: { ...product }, hit: this.lookups.indexOf(name) < this.lookups.length - 1 }
      },
      order: async (request, key) => {
        await this.#travel()
        return this.#accept(request, key)
      },
      findOrder: async number => {
        await this.#travel()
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
      cache,
      shopper,
      shoppers,
      initialProducts: await shopper.products(),
      orders: [],
      network: summarizeLatencies([0.1]),
    }
  }

  #accept({ name, quantity, type = 'buy' }: OrderRequest, key: string): Order {
    const known = this.#byKey.get(key)
    if (known !== undefined) return known

    const product = this.stock.get(name)
    if (product === undefined) throw new BazaarError('PRODUCT_NOT_FOUND', `no product ${name}`)
    if (type === 'sell' && !this.#takesBack) throw new BazaarError('UNAUTHORIZED', 'this needs a token')
    if (type === 'buy' && product.quantity < quantity) throw new BazaarError('OUT_OF_STOCK', `${name}: none left`)

    product.quantity += type === 'buy' ? -quantity : quantity
    const order = { number: this.orders.length + 1, name, type, quantity, price: product.price }
    this.orders.push(order)
    this.#byKey.set(key, order)

    return order
  }

  async #travel(): Promise<void> {
    const delayMs = this.#delayMs()
    if (delayMs > 0) await new Promise(resolve => setTimeout(resolve, delayMs))
    if (this.remainingFailures === 0) return
    this.remainingFailures -= 1
    throw new Error('connection reset')
  }
}

export const defaultProducts: Product[] = ['Tux', 'Whale', 'Elephant'].map((name, at) => ({
  name,
  price: 10 + at,
  quantity: 1000,
}))
