import { OrderDetails, ReconciliationResult, RefundBody } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { Static } from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'
import { parseOrderNumberParam } from '../http/validation.ts'
import { dataEnvelope } from '../openapi/responses.ts'
import { toOrderDetails } from '../orders/order-details.ts'
import type { StoreServices } from '../store/services.ts'

type OrderRoute = { Params: { number: string } }

/** Adds the routes through which staff handle the online store's payments. */
export function registerPaymentRoutes(
  app: Service,
  { access }: Pick<AppDeps, 'access'>,
  services: StoreServices,
): void {
  const { store, payments } = services

  app.post<OrderRoute & { Body: Static<typeof RefundBody> }>(
    '/orders/:number/refund',
    routeOptions({
      schema: { body: RefundBody },
      requires: 'orders',
      id: 'refundOrder',
      summary: 'Refund an online store order through Stripe',
      description:
        '`total` is the cumulative amount to refund, including earlier refunds, so retrying is safe. With `cancel`, the order is also canceled.',
      requestExamples: { 'everything, and cancel': { total: 67.9, cancel: true }, 'a part': { total: 29 } },
      response: dataEnvelope(OrderDetails),
      errors: ['ORDER_NOT_FOUND', 'WRONG_STATE', 'STORE_CLOSED', 'PAYMENT_DOWN'],
    }),
    async request => {
      const { total, cancel = false, release = false } = request.body
      const number = parseOrderNumberParam(request.params.number)
      const by = access.getCaller(request).tokenName
      await store.waitUntilLoaded()

      const order = await payments.refunds.request({ number, total, cancel, release, by })
      return { data: toOrderDetails(order, true, store.currency) }
    },
  )

  app.post(
    '/store/reconcile',
    routeOptions({
      requires: 'owner',
      id: 'reconcileStore',
      summary: "Compare the online store's orders with Stripe now",
      description:
        'Processes all Stripe events, resolves any differences, and rebuilds lost orders. Whatever remains is listed by `GET /alerts`.',
      response: dataEnvelope(ReconciliationResult),
      errors: ['STORE_CLOSED', 'PAYMENT_DOWN'],
    }),
    async request => {
      // A large store takes longer than a connection may otherwise stay silent.
      request.raw.socket.setTimeout?.(0)

      await store.waitUntilLoaded()
      return { data: await payments.reconciler.reconcile() }
    },
  )
}
