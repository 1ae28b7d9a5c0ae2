import { connect } from 'node:net'
import { maxCommandsPerRequest, Name, OrderRequest } from '@bazaar/contract'
import fastify from 'fastify'
import Type from 'typebox'
import { type BaselineOrder, createBaselineOrder, onSocketLine, sendAddressToParent } from './helpers.ts'

/**
 * A minimal Fastify server, the baseline for `bazaar bench --limits`. It takes the same requests as Bazaar, but stores nothing.
 * If NEXT is given, it forwards the orders to the bare-replica.js process that listens on that socket.
 *
 * Usage: bare-server.js [NEXT]
 */
const [nextPath] = process.argv.slice(2)

const app = fastify({ ajv: { customOptions: { coerceTypes: false, removeAdditional: false } } })
const product = JSON.stringify({ data: { name: 'Tux', price: 25.99, quantity: 1_000_000 } })
let number = 0
const place = nextPath === undefined ? null : relayTo(nextPath)

app.get('/products/:name', { schema: { params: Type.Object({ name: Name }) } }, (_request, reply) => {
  reply.header('content-type', 'application/json; charset=utf-8').header('cache-status', 'bazaar; hit').send(product)
})

app.post<{ Body: OrderRequest }>('/orders', { schema: { body: OrderRequest } }, async ({ body }) => {
  return { data: place === null ? createBaselineOrder(body, ++number) : await place(body) }
})

sendAddressToParent(await app.listen({ host: '127.0.0.1', port: 0 }))

/** Forwards orders to a replica. Orders that arrive while a batch is in flight form the next batch, as in Bazaar. */
function relayTo(path: string): (request: OrderRequest) => Promise<BaselineOrder> {
  const next = connect(path)
  const waiting: { request: OrderRequest; resolve: (order: BaselineOrder) => void }[] = []
  let underWay: typeof waiting = []

  const send = (): void => {
    if (underWay.length > 0 || waiting.length === 0) return
    underWay = waiting.splice(0, maxCommandsPerRequest)
    next.write(`${JSON.stringify(underWay.map(({ request }) => request))}\n`)
  }

  onSocketLine(next, line => {
    const orders: readonly BaselineOrder[] = JSON.parse(line)
    for (const [place, { resolve }] of underWay.splice(0).entries()) resolve(orders[place] as BaselineOrder)
    send()
  })

  return request =>
    new Promise(resolve => {
      waiting.push({ request, resolve })
      send()
    })
}
