import { BazaarError, strictObject } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import type { AppParts } from '../app-parts.ts'
import { dataOf, namedAnswers } from '../openapi/answers.ts'
import { keyHeader } from '../orders/key.ts'
import { about } from './about.ts'

const short = Type.Optional(Type.String({ maxLength: 64 }))

export function clusterRoutes(app: Service, { cluster, access, metrics, commands, underKey }: AppParts): void {
  app.get(
    '/cluster',
    about({
      needs: 'nothing',
      id: 'getCluster',
      summary: 'Get the state of all processes',
      description: 'In a shop where every order needs a token, only requests with a token see the number of orders.',
      answer: dataOf(namedAnswers.Cluster),
    }),
    async request => ({ data: access.shown(await cluster.status(), access.callerOf(request)) }),
  )

  app.put(
    '/clock',
    about({
      schema: { body: strictObject({ timeZone: short, today: short }) },
      needs: 'owner',
      id: 'setClock',
      summary: 'Change the time zone, or set the dates right after a clock was ahead',
      description:
        "`today` confirms the date of the shop's clock: sales and holds with a later time then move back, for good.",
      headers: keyHeader,
      bodies: { 'Change the time zone': { timeZone: 'Europe/Berlin' }, 'Set the dates right': { today: '2026-12-20' } },
      answer: dataOf(Type.Object({ timeZone: short, today: short })),
      errors: ['KEY_REUSED', 'UPGRADING', 'NO_QUORUM'],
    }),
    async (request, reply) => {
      const { timeZone, today } = request.body
      const asked = today === undefined ? timeZone !== undefined && { timeZone } : timeZone === undefined && { today }
      if (asked === false) throw new BazaarError('INVALID', 'the body must have either timeZone or today')
      await underKey(request, reply, key => commands.submit({ type: 'clock', key, ...asked }))

      return { data: asked }
    },
  )

  app.get(
    '/ready',
    about({
      needs: 'nothing',
      takesAnyToken: true,
      id: 'getReady',
      summary: 'Check whether the shop can sell',
      answer: Type.Object({ status: Type.Literal('ready') }),
      errors: ['NO_QUORUM', 'STANDBY'],
    }),
    async () => {
      const obstacle = await cluster.obstacle()
      if (obstacle !== null) throw obstacle
      return { status: 'ready' }
    },
  )

  app.get(
    '/health',
    about({
      needs: 'nothing',
      takesAnyToken: true,
      id: 'getHealth',
      summary: 'Check whether the front-end is running',
      answer: Type.Object({ status: Type.Literal('ok') }),
    }),
    () => ({ status: 'ok' }),
  )

  app.get(
    '/metrics',
    about({
      needs: 'read',
      id: 'getMetrics',
      summary: 'Get the metrics of all processes for Prometheus',
      answer: Type.String(),
      answerType: 'text/plain',
    }),
    async (_request, reply) => {
      reply.header('content-type', 'text/plain; version=0.0.4; charset=utf-8')
      return metrics.result()
    },
  )
}
