import type { CoalescedCall } from '@bazaar/contract'
import { BazaarError, strictObject } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import { idempotencyKeyHeader } from '../../http/idempotency-key.ts'
import { dataEnvelope, responseSchemas } from '../../http/responses.ts'
import { routeOptions } from '../../http/route-options.ts'
import type { ClusterRouteDeps } from './deps.ts'

const OptionalText = Type.Optional(Type.String({ maxLength: 64 }))

export function registerClusterRoutes(
  app: Service,
  { cluster, access, commands, withIdempotencyKey }: ClusterRouteDeps,
  metrics: CoalescedCall<string>,
): void {
  app.get(
    '/cluster',
    routeOptions({
      requires: 'nothing',
      id: 'getCluster',
      summary: 'Get the status of all processes',
      description:
        'If the shop requires a token for ordering, order counts are only included for requests with a token.',
      response: dataEnvelope(responseSchemas.Cluster),
    }),
    async request => ({ data: access.redactClusterStatus(await cluster.status(), access.getCaller(request)) }),
  )

  app.put(
    '/clock',
    routeOptions({
      schema: { body: strictObject({ timeZone: OptionalText, today: OptionalText }) },
      requires: 'owner',
      id: 'setClock',
      summary: 'Change the time zone, or correct dates after the clock ran ahead',
      description:
        "`today` confirms the date on the shop's clock. Sales and reservations with a later time are permanently moved back.",
      headers: idempotencyKeyHeader,
      requestExamples: {
        'Change the time zone': { timeZone: 'Europe/Berlin' },
        'Correct the dates': { today: '2026-12-20' },
      },
      response: dataEnvelope(Type.Object({ timeZone: OptionalText, today: OptionalText })),
      errors: ['KEY_REUSED', 'UPGRADING', 'NO_QUORUM'],
    }),
    async (request, reply) => {
      const change = parseClockChange(request.body)
      await withIdempotencyKey(request, reply, key => commands.submit({ type: 'clock', key, ...change }))
      return { data: change }
    },
  )

  app.get(
    '/ready',
    routeOptions({
      requires: 'nothing',
      ignoresInvalidToken: true,
      id: 'getReady',
      summary: 'Check whether the shop can take orders',
      response: Type.Object({ status: Type.Literal('ready') }),
      errors: ['NO_QUORUM', 'STANDBY'],
    }),
    async () => {
      const readinessError = await cluster.confirmReadinessError()
      if (readinessError !== null) throw readinessError
      return { status: 'ready' }
    },
  )

  app.get(
    '/health',
    routeOptions({
      requires: 'nothing',
      ignoresInvalidToken: true,
      id: 'getHealth',
      summary: 'Check whether the frontend is running',
      response: Type.Object({ status: Type.Literal('ok') }),
    }),
    () => ({ status: 'ok' }),
  )

  app.get(
    '/metrics',
    routeOptions({
      requires: 'read',
      id: 'getMetrics',
      summary: 'Get Prometheus metrics for all processes',
      response: Type.String(),
      responseContentType: 'text/plain',
    }),
    async (_request, reply) => {
      reply.header('content-type', 'text/plain; version=0.0.4; charset=utf-8')
      return metrics.run()
    },
  )
}

function parseClockChange({ timeZone, today }: { timeZone?: string; today?: string }) {
  if (timeZone !== undefined && today === undefined) return { timeZone }
  if (today !== undefined && timeZone === undefined) return { today }
  throw new BazaarError('INVALID', 'body must have either timeZone or today')
}
