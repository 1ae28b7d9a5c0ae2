import { maxOrdersPerPage, type PositionMap, recordPaths } from '@bazaar/contract'
import { chooseOrder, isUnopenedCart } from '@bazaar/contract/log/original-numbers'
import type { Service } from '@bazaar/service'
import type { preHandlerHookHandler } from 'fastify'
import type { RecordStore } from '../records/record-store.ts'
import type { OrderQueries } from './queries.ts'

export interface OrderNumbersDeps {
  readonly queries: Pick<OrderQueries, 'execute'>
  readonly positions: Pick<PositionMap, 'steps'>
  readonly records: Pick<RecordStore, 'get'>
}

/** Translates the original numbers of orders that were rebuilt after a restore into their current ones. */
export class OrderNumbers {
  readonly #deps: OrderNumbersDeps

  constructor(deps: OrderNumbersDeps) {
    this.#deps = deps
  }

  /** Returns any other number unchanged. It costs no query in a shop that was never restored. */
  async resolve(number: number): Promise<number> {
    const { queries } = this.#deps
    if (!this.#wasRestored || !Number.isSafeInteger(number) || number < 1) return number

    const own = await queries.execute({ number, withKey: true })
    if (own !== null && !('state' in own && isUnopenedCart(own))) return number

    const { orders } = await queries.execute({ reference: String(number), limit: maxOrdersPerPage })
    return chooseOrder(number, undefined, orders)?.number ?? number
  }

  /** Resolves the number in the path of every order route that is added after this call. */
  resolveInRoutes(app: Service): void {
    const resolveParam: preHandlerHookHandler = (request, _reply, done) => {
      const params = request.params as { number: string }
      if (!this.#wasRestored || !/^[1-9]\d{0,14}$/.test(params.number)) return done()

      this.resolve(Number(params.number)).then(number => {
        params.number = String(number)
        done()
      }, done)
    }

    app.addHook('onRoute', route => {
      if (route.url.includes('/orders/:number')) route.preHandler = [route.preHandler ?? [], resolveParam].flat()
    })
  }

  /** A snapshot leaves no step in the positions. */
  get #wasRestored(): boolean {
    const { positions, records } = this.#deps
    return positions.steps.length > 0 || records.get(recordPaths.hasRebuiltOrders) !== undefined
  }
}
