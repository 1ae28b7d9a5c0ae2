import { BazaarError, Buyer, BuyerChange, canEraseBuyer, OrderNote, rethrowUnexpected } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import { dataEnvelope } from '../../http/responses.ts'
import { routeOptions } from '../../http/route-options.ts'
import { parseOrderNumberParam } from '../../http/validation.ts'
import { type BuyerRecord, hasDataToErase } from '../buyers/buyer-entry.ts'
import type { OrderRouteDeps } from './deps.ts'

type OrderRoute = { Params: { number: string } }

/** Adds the routes that read, correct and erase an order's personal data. */
export function registerBuyerRoutes(app: Service, deps: OrderRouteDeps): void {
  registerReadRoutes(app, deps)
  registerEditRoutes(app, deps)
  registerEraseRoute(app, deps)
}

function registerReadRoutes(app: Service, deps: OrderRouteDeps): void {
  app.get<OrderRoute>(
    '/orders/:number/address',
    routeOptions({
      requires: 'orders',
      id: 'getBuyer',
      summary: "Get the name, email address, phone number and shipping address of an order's buyer",
      description: '`data` is null if the order has no buyer, or the buyer has been erased.',
      response: dataEnvelope(Type.Union([Buyer, Type.Null()])),
      errors: ['ORDER_NOT_FOUND', 'PAYMENT_DOWN'],
    }),
    async ({ params }) => {
      const record = await findBuyer(deps, parseOrderNumberParam(params.number))
      return { data: record?.buyer ?? null }
    },
  )

  app.get<OrderRoute>(
    '/page/orders/:number/buyer-history',
    routeOptions({ requires: 'orders' }),
    async ({ params }) => {
      const record = await deps.buyers.get(parseOrderNumberParam(params.number))
      return { data: record?.history ?? [] }
    },
  )
}

function registerEditRoutes(app: Service, deps: OrderRouteDeps): void {
  const { buyers, access } = deps

  app.put<OrderRoute & { Body: BuyerChange }>(
    '/orders/:number/address',
    routeOptions({
      schema: { body: BuyerChange },
      requires: 'orders',
      id: 'updateBuyer',
      summary: "Enter or correct an order's buyer",
      description:
        "Omit a field to leave it unchanged, or send null to clear it. The same applies inside `address`. The change isn't sent to Stripe and doesn't trigger an order event.",
      requestExamples: {
        'a new street': { address: { line1: '2 Example Street', line2: null } },
        'a new email address': { email: 'buyer@example.com' },
      },
      response: dataEnvelope(Buyer),
      errors: ['ORDER_NOT_FOUND', 'WRONG_STATE', 'UPGRADING', 'PAYMENT_DOWN'],
    }),
    async request => {
      const { number } = await requireOrder(deps, request.params.number)

      // A partial address needs the rest from Stripe, if the backfill hasn't reached this order.
      const { address } = request.body
      const isPartial = address && ['line1', 'postal_code', 'city', 'country'].some(member => !(member in address))
      const earlierBuyer = findBuyer(deps, number)
      await (isPartial ? earlierBuyer : earlierBuyer.catch(rethrowUnexpected))

      const { buyer } = await buyers.correct(number, request.body, access.getCaller(request).tokenName)
      return { data: buyer }
    },
  )

  app.put<OrderRoute & { Body: OrderNote }>(
    '/orders/:number/note',
    routeOptions({
      schema: { body: OrderNote },
      requires: 'orders',
      id: 'setOrderNote',
      summary: "Set an order's staff note",
      description: "Unlike the order's `data`, the note is erased together with the buyer. An empty `text` removes it.",
      requestExamples: { 'a note': { text: 'Please sign the record.' } },
      response: dataEnvelope(OrderNote),
      errors: ['ORDER_NOT_FOUND', 'WRONG_STATE', 'UPGRADING'],
    }),
    async request => {
      const { number } = await requireOrder(deps, request.params.number)
      const { note } = await buyers.setNote(number, request.body.text)
      return { data: { text: note ?? '' } }
    },
  )
}

function registerEraseRoute(app: Service, deps: OrderRouteDeps): void {
  const { buyers, access } = deps

  app.delete<OrderRoute>(
    '/orders/:number/address',
    routeOptions({
      requires: 'orders',
      id: 'eraseBuyer',
      summary: "Permanently erase an order's buyer and staff note",
      description:
        "The order must not be reserved or have items to ship. Its amounts and the buyer's country stay. Stripe and earlier backups keep their own copies.",
      response: dataEnvelope(Type.Null()),
      errors: ['ORDER_NOT_FOUND', 'WRONG_STATE', 'UPGRADING'],
    }),
    async request => {
      const order = await requireOrder(deps, request.params.number)
      const { number } = order

      // This also saves the country for the tax report, if the backfill hasn't reached this order.
      const record = await findBuyer(deps, number).catch(rethrowUnexpected)
      if (record && !hasDataToErase(record)) return { data: null }

      if ('state' in order && !canEraseBuyer(order)) {
        const message = `order ${number} is still open; ship or cancel it before you erase its buyer`
        throw new BazaarError('WRONG_STATE', message, undefined, { state: order.state })
      }

      await buyers.erase(number, access.getCaller(request).tokenName)
      return { data: null }
    },
  )
}

async function requireOrder({ queries }: OrderRouteDeps, numberParam: string) {
  const number = parseOrderNumberParam(numberParam)
  const order = await queries.execute({ number, withKey: true })
  if (order === null) throw new BazaarError('ORDER_NOT_FOUND', `${number}: no such order`)

  return order
}

function findBuyer({ store, buyers }: OrderRouteDeps, number: number): Promise<BuyerRecord | null> {
  return store.findBuyer?.(number) ?? buyers.get(number)
}
