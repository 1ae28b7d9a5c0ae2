import { hash } from 'node:crypto'
import type { Service } from '@bazaar/service'
import type { onSendAsyncHookHandler } from 'fastify'
import fastifyPlugin from 'fastify-plugin'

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

/** The ETag depends only on the content, so it's the same on every server. */
const omitUnchangedBody: onSendAsyncHookHandler = async ({ headers }, reply, body) => {
  const known = headers['if-none-match']
  if (known === undefined || reply.statusCode !== 200 || typeof body !== 'string') return body

  const digest = hash('sha256', body.replace(timePattern, ''), 'base64url')
  reply.header('etag', `W/"${digest}"`)
  if (!known.includes(digest)) return body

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
