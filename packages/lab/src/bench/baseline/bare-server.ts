import { connect } from 'node:net'
import { maxCommandsPerRequest, Name, OrderRequest } from '@bazaar/contract'
import fastify from 'fastify'
import Type from 'typebox'
import { type BaselineOrder, createBaselineOrder, onSocketLine, sendAddressToParent } from './helpers.ts'

/**
 * A minimal Fastify server, the baseline for `bazaar bench --limits`. It accepts the same requests as Bazaar but stores
 * nothing. If REPLICA_SOCKET is given, it forwards the orders to the bare-replica.js process that listens there.
 *
 * Usage: bare-server.js [REPLICA_SOCKET]
 */
const [replicaPath] = process.argv.slice(2)

const app = fastify({ ajv: { customOptions: { coerceTypes: false, removeAdditional: false, strictSchema: false } } })
const productJson = JSON.stringify({ data: { name: 'Tux', price: 25.99, quantity: 1_000_000 } })
let lastOrderNumber = 0
const forwardOrder = replicaPath === undefined ? null : createOrderForwarder(replicaPath)

app.get('/products/:name', { schema: { params: Type.Object({ name: Name }) } }, (_request, reply) => {
  reply
    .header('content-type', 'application/json; charset=utf-8')
    .header('cache-status', 'bazaar; hit')
    .send(productJson)
})

app.post<{ Body: OrderRequest }>('/orders', { schema: { body: OrderRequest } }, async ({ body }) => {
  return { data: forwardOrder === null ? createBaselineOrder(body, ++lastOrderNumber) : await forwardOrder(body) }
})

sendAddressToParent(await app.listen({ host: '127.0.0.1', port: 0 }))

/** Forwards orders to a replica. Orders that arrive while a batch is in flight form the next batch, as in Bazaar. */
function createOrderForwarder(path: string): (request: OrderRequest) => Promise<BaselineOrder> {
  const replica = connect(path)
  const queue: { request: OrderRequest; resolve: (order: BaselineOrder) => void }[] = []
  let inFlight: typeof queue = []

  const sendNextBatch = (): void => {
    if (inFlight.length > 0 || queue.length === 0) return
    inFlight = queue.splice(0, maxCommandsPerRequest)
    replica.write(`${JSON.stringify(inFlight.map(({ request }) => request))}\n`)
  }

  onSocketLine(replica, line => {
    const orders: readonly BaselineOrder[] = JSON.parse(line)
    const batch = inFlight.splice(0)
    for (const [index, { resolve }] of batch.entries()) resolve(orders[index] as BaselineOrder)
    sendNextBatch()
  })

  return request =>
    new Promise(resolve => {
      queue.push({ request, resolve })
      sendNextBatch()
    })
}
