import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import type { OrderEvent } from '@bazaar/client'
import { BazaarError, OrderDetails, ordersPerPageMax, type PositionMap } from '@bazaar/contract'
import { closeAfterResponse, type Service } from '@bazaar/service'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import type { ClusterMonitor } from '../cluster/monitor.ts'
import { eventStreamHeartbeatMs, maxEventSubscribers } from '../events/broadcaster.ts'
import type { OrderEventReader } from '../events/order-event-reader.ts'
import { ConnectionCounter } from '../http/connection-counter.ts'
import { getClientKey } from '../http/rate-limit.ts'
import { routeOptions } from '../http/route-options.ts'

/** How often the cluster status is polled while `GET /events` has subscribers. */
export const clusterPollIntervalMs = 500

/**
 * The most clients that may stream order events at once, because each makes a replica read its log.
 * The same limit applies separately to clients that fetch the events as paginated JSON.
 */
const orderReadersMax = 16
const usualPage = 100

/** How long one JSON page of events may take to collect, so that the client gets a response before its own timeout. */
const pageMaxMs = 10_000

const streamHeaders = {
  'content-type': 'text/event-stream',
  'cache-control': 'no-store',
  // Turns off nginx's buffering, which would delay the events.
  'x-accel-buffering': 'no',
}

const index = { minimum: 0, maximum: Number.MAX_SAFE_INTEGER, description: 'an index of the log' }

const Query = Type.Object({
  orders: Type.Optional(Type.String({ title: 'Sends events about orders instead of products. Needs a token.' })),
  after: Type.Optional(
    Type.Integer({
      ...index,
      title:
        'The event id to start after, if you send no `Last-Event-ID`. With 0, you first get every product, or every change of every order.',
    }),
  ),
  limit: Type.Optional(
    Type.Integer({ minimum: 1, maximum: ordersPerPageMax, title: `Page size (default ${usualPage}).` }),
  ),
})

const aboutEvents = routeOptions({
  schema: { querystring: Query },
  requires: 'nothing',
  id: 'readEvents',
  summary: 'Follow changes as server-sent events',
  description:
    'A `product` event has the new state of a product (`ProductEvent`). A `cluster` event has the state of the processes (`Cluster`). With `?orders`, you get an `order` event (`Order`) for each change of an order instead. With `?orders` and `Accept: application/json`, you get a page of these changes. Send its `next` as `after` next time. An empty page means that there is no news.',
  headers: {
    'Last-Event-ID': Type.Integer({
      ...index,
      title:
        'The id of the last event that you received. You then get every later change of an order, but only the newest state of each changed product.',
    }),
  },
  response: Type.String(),
  responseContentType: 'text/event-stream',
  jsonResponse: Type.Object({
    data: Type.Array(Type.Object({ ...OrderDetails.properties, position: Type.Integer() })),
    next: Type.Integer(),
  }),
  errors: ['UNAUTHORIZED', 'FORBIDDEN', 'NO_QUORUM', 'OVERLOADED', 'STANDBY'],
})

/** Adds `GET /events`. A client resumes after its last event with the header `Last-Event-ID` or the parameter `after`. */
export function registerEventRoutes(app: Service, { events, orderEvents, cluster, access }: AppDeps): void {
  const { positions } = events
  const places = new ConnectionCounter<string | null>()
  const tokenChecks = new Map<ServerResponse, () => boolean>()
  const readers = { stream: 0, page: 0 }
  let known = ''

  const poll = async () => {
    for (const [sink, isGood] of tokenChecks) {
      if (!isGood()) sink.destroy()
    }

    if (events.subscriberCount === 0) return

    const status = await cluster.status()
    const digest = JSON.stringify(status, [
      'leader',
      'term',
      'replicas',
      'catalogs',
      'name',
      'role',
      'zone',
      'datedUntil',
    ])

    if (digest !== known) events.publish('cluster', access.redactClusterStatus(status))
    known = digest
  }

  const timers = [
    setInterval(() => void poll(), clusterPollIntervalMs),
    setInterval(() => events.sendHeartbeat(), eventStreamHeartbeatMs),
  ]
  app.addHook('preClose', async () => {
    for (const timer of timers) clearInterval(timer)
    events.close()
  })

  app.get('/events', aboutEvents, async (request, reply) => {
    const { orders, after: begin, limit = usualPage } = request.query
    const isAboutOrders = orders !== undefined
    if (isAboutOrders) access.requirePermission('orders', request, reply)
    if (request.method === 'HEAD') return void reply.headers(streamHeaders).send()

    const sink = reply.raw
    const wanted = lastEventId(request.headers['last-event-id']) ?? begin ?? null
    const isLost = wanted !== null && !positions.has(wanted)

    const open = () => {
      reply.hijack()
      if (access.isAuthenticated(request)) {
        tokenChecks.set(sink, () =>
          isAboutOrders ? access.hasPermission('orders', request) : access.isAuthenticated(request),
        )
        sink.once('close', () => tokenChecks.delete(sink))
      }

      // The event stream never ends, so further requests pipelined on this connection are refused.
      closeAfterResponse(request.raw)
      sink.writeHead(200, streamHeaders)

      // Treat a half-closed connection as a client that has left: real clients keep their side open.
      request.socket.once('end', () => sink.destroy())
    }

    if (isAboutOrders) {
      if (isLost) throw new BazaarError('INVALID', lostEvents(wanted, positions))

      const kind = wantsPage(request.headers.accept) ? 'page' : 'stream'
      const last = wanted === null || kind === 'page' ? await lastIndexOf(cluster) : 0
      const from = wanted === null ? last : positions.toIndex(wanted)
      if (readers[kind] >= orderReadersMax) {
        throw new BazaarError('OVERLOADED', 'too many readers of the orders are connected already')
      }

      readers[kind]++
      if (kind === 'page') return pageOf(orderEvents, { from, last, limit }, positions).finally(() => readers.page--)

      open()
      // Send an event id at once, so that the client can resume from here even if it is disconnected before the first order.
      sink.write(`retry: 1000\nid: ${positions.toPosition(from)}\n\n`)
      await streamOrders(orderEvents, from, sink).catch(error => request.log.error({ err: error }))
      readers.stream--

      return void sink.destroy()
    }

    takePlace(places, access.getCaller(request).permissions.length > 0 ? null : getClientKey(request.ip), sink)
    open()

    // After a restore from a backup, the client may have seen changes that no longer exist. Index 0 resends every product.
    const after = wanted === null ? null : isLost ? 0 : positions.toIndex(wanted)
    events.subscribe(sink, after).catch(() => sink.destroy())

    // Forget the last cluster status, so that the next poll sends it to the new subscriber even if it is unchanged.
    known = ''
    return void sink.on('close', () => events.unsubscribe(sink))
  })
}

/**
 * Whether the `Accept` header asks for JSON instead of an event stream.
 * JSON together with a wildcard does not count, because some HTTP libraries send that by default.
 */
function wantsPage(accept = ''): boolean {
  return /application\/json/i.test(accept) && !/(text\/event-stream|\*\/\*) *(,|$)/i.test(accept)
}

/** Returns up to `limit` order changes after the log index `from`. Stops reading once it reaches the index `last`. */
async function pageOf(
  orders: OrderEventReader,
  { from, last, limit }: Record<'from' | 'last' | 'limit', number>,
  positions: PositionMap,
) {
  const data: OrderEvent[] = []
  if (from >= last) return { data, next: positions.toPosition(from) }

  for await (const part of orders.readAfter(from, AbortSignal.timeout(pageMaxMs))) {
    for (const { event } of part.changes) {
      if (data.push(event) === limit) return { data, next: event.position }
    }
    if (part.lastIndex >= last) return { data, next: positions.toPosition(part.lastIndex) }
  }

  throw new BazaarError('NO_QUORUM', `no order replica sent its log within ${pageMaxMs / 1000} s`)
}

/** Sends the changes of orders after a log index until the reader leaves. Waits for a slow reader. */
async function streamOrders(orders: OrderEventReader, from: number, sink: ServerResponse): Promise<void> {
  const closing = new AbortController()
  sink.once('close', () => closing.abort())
  if (sink.closed) return

  let wroteAt = performance.now()
  for await (const { changes } of orders.readAfter(from, closing.signal)) {
    if (changes.length === 0 && performance.now() - wroteAt < eventStreamHeartbeatMs) continue

    wroteAt = performance.now()
    const texts = changes.map(
      ({ event: { position, ...order } }) => `id: ${position}\nevent: order\ndata: ${JSON.stringify(order)}\n\n`,
    )
    if (!sink.write(texts.join('') || ':\n\n')) await once(sink, 'drain', closing).catch(() => {})
  }
}

function lastEventId(text: string | string[] | undefined): number | null {
  if (text === undefined) return null
  if (/^[0-9]{1,15}$/.test(String(text))) return Number(text)
  throw new BazaarError('INVALID', `Last-Event-ID must be an index of the log, got ${JSON.stringify(text)}`)
}

function lostEvents(wanted: number, positions: PositionMap): string {
  const last = positions.toPosition(positions.toIndex(wanted))
  return `there are no events up to ${wanted}: the shop was restored from a copy that ends at ${last}; compare your orders with the shop's, and go on after ${last}`
}

async function lastIndexOf(cluster: ClusterMonitor): Promise<number> {
  if (cluster.partitionError !== null) throw cluster.partitionError

  const indexes = (await cluster.status()).replicas.flatMap(replica =>
    replica.role === 'down' ? [] : replica.commitIndex,
  )
  if (indexes.length === 0) throw new BazaarError('NO_QUORUM', 'no order replica answers')

  return Math.max(...indexes)
}

/** How many of the event stream's connection slots are reserved for clients with a token. */
const placesForTokens = 64

/** The most event streams from one IP address, so that one client cannot take all slots. */
const placesOfAddressMax = maxEventSubscribers / 2

/** Takes a connection slot for an event stream, or throws OVERLOADED. `address` is null for clients with a token. */
function takePlace(places: ConnectionCounter<string | null>, address: string | null, sink: ServerResponse): void {
  if (
    places.total >= maxEventSubscribers ||
    (address !== null && places.total - places.get(null) >= maxEventSubscribers - placesForTokens)
  ) {
    throw new BazaarError('OVERLOADED', `${places.total} readers of events are connected already`)
  }
  if (address !== null && places.get(address) >= placesOfAddressMax) {
    throw new BazaarError(
      'OVERLOADED',
      `${places.get(address)} readers of events from this address are connected already`,
    )
  }

  places.track(address, sink)
}
