import { Alert, dataEnvelope, recordPaths } from '@bazaar/contract'
import Type from 'typebox'
import type { AccessControl } from '../../auth/access-control.ts'
import type { PublicApp } from '../../http/public-app.ts'
import { writeErrors } from '../../http/route-options.ts'
import type { RecordStore } from '../../records/record-store.ts'
import { listLostOrderAlerts } from './lost-order-alerts.ts'
import type { ShopWatch } from './shop-watch.ts'
import { canSeeAlert } from './visibility.ts'

interface AlertRouteDeps {
  access: Pick<AccessControl, 'getCaller'>
  shopWatch: ShopWatch
  records: Pick<RecordStore, 'get' | 'readBody' | 'refresh' | 'write'>
}

export async function alertRoutes(app: PublicApp, { access, shopWatch, records }: AlertRouteDeps): Promise<void> {
  app.get(
    '/alerts',
    {
      config: { requires: 'read' },
      schema: {
        operationId: 'listAlerts',
        tags: ['shop'],
        summary: 'List what needs attention',
        description:
          'Lists the alerts that the token has permission to see, starting with those that involve a deadline or money. An alert goes away when its cause does. During an outage, the list reflects the last known state.',
        response: { 200: dataEnvelope(Type.Array(Alert)) },
      },
    },
    async request => {
      const caller = access.getCaller(request)
      const alerts = await shopWatch.listForVisitor({ canSeeStripe: caller.permissions.includes('orders') })

      return { data: alerts.filter(alert => canSeeAlert(caller, alert)) }
    },
  )

  app.delete(
    '/alerts/orders-lost',
    {
      config: { requires: 'owner' },
      schema: {
        operationId: 'clearLostOrdersAlert',
        tags: ['shop'],
        summary: 'Clear the alert about lost orders',
        description:
          'Responds with a list of the cleared alert, which is empty if there was none. The saved files stay.',
        response: { 200: dataEnvelope(Type.Array(Alert)) },
        errors: ['CHANGED', ...writeErrors],
      },
    },
    async () => {
      await records.refresh()
      const cleared = listLostOrderAlerts(records)
      const record = records.get(recordPaths.lostOrders)
      if (record?.value !== undefined) {
        // The body stays, so that a server that starts later doesn't report the same orders again.
        const body = await records.readBody(record.path)
        await records.write([{ path: record.path, ifVersion: record.version, ...(body && { body: body.bytes }) }])
      }

      return { data: cleared }
    },
  )
}
