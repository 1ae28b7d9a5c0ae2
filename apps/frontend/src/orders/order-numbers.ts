import { maxOrdersPerPage, type PositionMap, recordPaths } from '@bazaar/contract'
import { chooseOrder, isUnopenedCart } from '@bazaar/contract/log/original-numbers'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import fastifyPlugin from 'fastify-plugin'
import { parseOrderNumberParam } from '../http/validation.ts'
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

  /** A plugin that parses and resolves the order number in the path of every order route. */
  readonly resolveInRoutes = fastifyPlugin(async (app: Service) => {
    const parseParam = async (request: FastifyRequest) => {
      const params = request.params as { number: unknown }
      params.number = parseOrderNumberParam(String(params.number))
    }

    const resolveParam = async (request: FastifyRequest) => {
      const params = request.params as { number: number }
      params.number = await this.resolve(params.number)
    }

    app.addHook('onRoute', route => {
      if (!route.url.includes('/orders/:number')) return

      route.preValidation = [route.preValidation ?? [], parseParam].flat()
      route.preHandler = [route.preHandler ?? [], resolveParam].flat()
    })
  })

  /** A snapshot leaves no step in the positions. */
  get #wasRestored(): boolean {
    const { positions, records } = this.#deps
    return positions.steps.length > 0 || records.get(recordPaths.hasRebuiltOrders) !== undefined
  }
}
