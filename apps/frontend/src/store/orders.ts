import {
  BazaarError,
  type CommandSuccess,
  type Extra,
  type LineRequest,
  type LoggedOrder,
  type OrderChange,
  type OrderPage,
  rethrowUnexpected,
} from '@bazaar/contract'
import type { CommandSender } from '../orders/command-sender.ts'
import type { OrderQueries } from '../orders/queries.ts'
import type { ProductCache } from '../products/cache.ts'

/** The prefix of the idempotency keys of storefront orders. API clients' keys may not contain a space, so they never collide. */
const keyStart = 'store '
const ordersPerPage = 500

/** What a customer orders. `key` is the idempotency key, by which the shop recognises a retry. */
export interface Basket {
  readonly key: string
  readonly lines: readonly LineRequest[]
  readonly extras: readonly Extra[]
  readonly holdSeconds: number
  /** The number of the unpaid order that this order replaces; null if there is none. */
  readonly instead: number | null
}

export interface ShopParts {
  readonly commands: CommandSender
  readonly queries: OrderQueries
  readonly cache: ProductCache
}

export class StoreOrders {
  readonly #shop: ShopParts

  constructor(shop: ShopParts) {
    this.#shop = shop
  }

  /** Creates an unpaid order that reserves the goods. @throws BazaarError such as OUT_OF_STOCK */
  async hold({ key, lines, extras, holdSeconds: hold, instead }: Basket): Promise<LoggedOrder> {
    const products = await Promise.all(lines.map(({ name }) => this.#shop.cache.getProduct(name)))
    // A per-customer limit needs a customer id, but the storefront has no accounts.
    // So a customer id is made up for each order, and the limit in effect applies per order.
    const isLimited = products.some(product => product?.perCustomer !== undefined)
    const customer = isLimited ? `${keyStart}${key}`.slice(0, 255) : undefined

    // Sends the old order's cancellation and the new order back to back, so that nobody else can buy the goods in between.
    const ended = instead === null ? null : this.change(instead, { state: 'cancelled', ifState: 'held' }, 'instead')
    const held = this.#shop.commands.submit({
      type: 'order',
      key: keyStart + key,
      lines: [...lines],
      extras: extras.length > 0 ? [...extras] : undefined,
      customer,
      hold,
      packed: false,
    })

    await ended?.catch(rethrowUnexpected)
    return recordOf(await held)
  }

  /** The order with this number; null if there is none, or if it was not placed in the storefront. */
  async find(number: number): Promise<LoggedOrder | null> {
    const order = await this.#shop.queries.execute({ number, withKey: true })
    return order !== null && 'state' in order && isOfStore(order) ? order : null
  }

  /** Changes an order. `key` is an idempotency key: a retry has no further effect. @throws BazaarError if the shop refuses */
  async change(number: number, change: OrderChange, key: string, ifMatch?: string): Promise<LoggedOrder> {
    const command = { type: 'change', key: `${keyStart}${key} ${number}`, number, change, ifMatch } as const
    return recordOf(await this.#shop.commands.submit(command))
  }

  /** The store's orders in this state that were made since a time (`sinceMs`, in ms since 1970), the newest first. */
  async *inState(state: LoggedOrder['state'], sinceMs: number): AsyncGenerator<LoggedOrder> {
    const from = new Date(sinceMs).toISOString()
    for (let before: number | null = Number.MAX_SAFE_INTEGER; before !== null; ) {
      const { orders, next }: OrderPage = await this.#shop.queries.execute({
        state,
        from,
        before,
        limit: ordersPerPage,
      })
      yield* orders.filter(isOfStore)
      before = next
    }
  }
}

function isOfStore({ key }: LoggedOrder): boolean {
  return key.startsWith(keyStart)
}

function recordOf({ record }: CommandSuccess): LoggedOrder {
  if (record === undefined) throw new BazaarError('INTERNAL', 'the leader changed an order and told nothing of it')
  return record
}
