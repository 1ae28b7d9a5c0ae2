import { Alert, BazaarError, OrderDetails, WithdrawalChange } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type, { type Static } from 'typebox'
import { canSeeAlert } from '../alerts/visibility.ts'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'
import { parseOrderNumberParam } from '../http/validation.ts'
import { dataEnvelope } from '../openapi/responses.ts'
import { toOrderDetails } from '../orders/order-details.ts'
import type { StoreServices } from '../store/services.ts'

/** Adds the list of what needs attention. */
export function registerAlertRoutes(app: Service, deps: AppDeps): void {
  const { access, shopWatch, onlineStore } = deps

  app.get(
    '/alerts',
    routeOptions({
      requires: 'read',
      id: 'listAlerts',
      summary: 'List what needs attention',
      description:
        'Lists the alerts that the token has permission to see, starting with those that involve a deadline or money. An alert goes away when its cause does. During an outage, the list reflects the last known state.',
      response: dataEnvelope(Type.Array(Alert)),
    }),
    async request => {
      const caller = access.getCaller(request)
      const alerts = await shopWatch.listForVisitor({ canSeeStripe: caller.permissions.includes('orders') })

      return { data: alerts.filter(alert => canSeeAlert(caller, alert)) }
    },
  )

  if (onlineStore !== null) registerWithdrawalRoute(app, deps, onlineStore)
}

function registerWithdrawalRoute(app: Service, { access }: AppDeps, { store, payments }: StoreServices): void {
  app.put<{ Params: { number: string }; Body: Static<typeof WithdrawalChange> }>(
    '/orders/:number/withdrawal',
    routeOptions({
      schema: { body: WithdrawalChange },
      requires: 'orders',
      id: 'putWithdrawal',
      summary: "Mark a customer's withdrawal as resolved",
      description:
        'Clears the alert for a withdrawal that was settled by a partial refund or outside Stripe. A full refund clears it automatically. This request refunds nothing.',
      requestExamples: { resolve: { isResolved: true }, undo: { isResolved: false } },
      response: dataEnvelope(OrderDetails),
      errors: ['ORDER_NOT_FOUND', 'WRONG_STATE'],
    }),
    async request => {
      const { isResolved } = request.body
      const number = parseOrderNumberParam(request.params.number)
      await store.waitUntilLoaded()

      const order = await payments.settler.update(
        number,
        ({ payment }) => {
          if (payment.withdrawnAt === undefined) {
            throw new BazaarError('WRONG_STATE', `the customer hasn't withdrawn from order ${number}`)
          }
          if (isResolved === (payment.withdrawalResolvedAt !== undefined)) return null

          return { payment: { ...payment, withdrawalResolvedAt: isResolved ? new Date().toISOString() : undefined } }
        },
        access.getCaller(request).tokenName,
      )

      if (order === null) throw new BazaarError('ORDER_NOT_FOUND', `the online store has no order ${number}`)
      return { data: toOrderDetails(order, true, store.currency) }
    },
  )
}
