import { hash } from 'node:crypto'
import type { Service } from '@bazaar/service'
import type { FastifyRequest, onSendAsyncHookHandler } from 'fastify'
import fastifyPlugin from 'fastify-plugin'
import { fresh } from 'fresh'

/** What the admin polls because it can change without a log entry, or doesn't change with most entries. */
const polledRoutes = [
  '/alerts',
  '/backups',
  '/listings',
  '/orders/:number/emails',
  '/page/reserved-skus',
  '/sessions',
  '/store',
  '/tokens',
]

/** The server's time in `GET /store`, which doesn't count as a change. */
const timePattern = /"now":\d+/

/** Whether `If-None-Match` names this ETag. */
export function isKnownToClient({ headers }: Pick<FastifyRequest, 'headers'>, etag: string): boolean {
  return fresh(headers, { getHeader: name => (name === 'etag' ? etag : undefined) })
}

/** The ETag depends only on the content, so it's the same on every server. */
const omitUnchangedBody: onSendAsyncHookHandler = async (request, reply, body) => {
  if (request.headers['if-none-match'] === undefined || reply.statusCode !== 200 || typeof body !== 'string')
    return body

  const etag = `W/"${hash('sha256', body.replace(timePattern, ''), 'base64url')}"`
  reply.header('etag', etag)
  if (!isKnownToClient(request, etag)) return body

  reply.code(304)
  return null
}

/** Responds with 304 to a poll whose `If-None-Match` shows that the client has the response already. */
export const skipUnchangedResponses = fastifyPlugin(async (app: Service) => {
  app.addHook('onRoute', route => {
    if (route.method !== 'GET' || !polledRoutes.includes(route.url)) return
    route.onSend = [route.onSend ?? [], omitUnchangedBody].flat()
  })
})
