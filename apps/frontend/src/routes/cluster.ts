import { BazaarError, strictObject } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { idempotencyKeyHeader } from '../http/idempotency-key.ts'
import { routeOptions } from '../http/route-options.ts'
import { dataEnvelope, responseSchemas } from '../openapi/responses.ts'

const short = Type.Optional(Type.String({ maxLength: 64 }))

export function registerClusterRoutes(
  app: Service,
  { cluster, access, metrics, commands, withIdempotencyKey }: AppDeps,
): void {
  app.get(
    '/cluster',
    routeOptions({
      requires: 'nothing',
      id: 'getCluster',
      summary: 'Get the state of all processes',
      description: 'In a shop where every order needs a token, only requests with a token see the number of orders.',
      response: dataEnvelope(responseSchemas.Cluster),
    }),
    async request => ({ data: access.redactClusterStatus(await cluster.status(), access.getCaller(request)) }),
  )

  app.put(
    '/clock',
    routeOptions({
      schema: { body: strictObject({ timeZone: short, today: short }) },
      requires: 'owner',
      id: 'setClock',
      summary: 'Change the time zone, or set the dates right after a clock was ahead',
      description:
        "`today` confirms the date of the shop's clock: sales and holds with a later time then move back, for good.",
      headers: idempotencyKeyHeader,
      requestExamples: {
        'Change the time zone': { timeZone: 'Europe/Berlin' },
        'Set the dates right': { today: '2026-12-20' },
      },
      response: dataEnvelope(Type.Object({ timeZone: short, today: short })),
      errors: ['KEY_REUSED', 'UPGRADING', 'NO_QUORUM'],
    }),
    async (request, reply) => {
      const { timeZone, today } = request.body
      const asked = today === undefined ? timeZone !== undefined && { timeZone } : timeZone === undefined && { today }
      if (asked === false) throw new BazaarError('INVALID', 'the body must have either timeZone or today')
      await withIdempotencyKey(request, reply, key => commands.submit({ type: 'clock', key, ...asked }))

      return { data: asked }
    },
  )

  app.get(
    '/ready',
    routeOptions({
      requires: 'nothing',
      ignoresInvalidToken: true,
      id: 'getReady',
      summary: 'Check whether the shop can sell',
      response: Type.Object({ status: Type.Literal('ready') }),
      errors: ['NO_QUORUM', 'STANDBY'],
    }),
    async () => {
      const obstacle = await cluster.getReadinessError()
      if (obstacle !== null) throw obstacle
      return { status: 'ready' }
    },
  )

  app.get(
    '/health',
    routeOptions({
      requires: 'nothing',
      ignoresInvalidToken: true,
      id: 'getHealth',
      summary: 'Check whether the front-end is running',
      response: Type.Object({ status: Type.Literal('ok') }),
    }),
    () => ({ status: 'ok' }),
  )

  app.get(
    '/metrics',
    routeOptions({
      requires: 'read',
      id: 'getMetrics',
      summary: 'Get the metrics of all processes for Prometheus',
      response: Type.String(),
      responseContentType: 'text/plain',
    }),
    async (_request, reply) => {
      reply.header('content-type', 'text/plain; version=0.0.4; charset=utf-8')
      return metrics.run()
    },
  )
}
