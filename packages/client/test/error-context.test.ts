import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import t from 'tap'
import { BazaarClient, type Fetch } from '../src/public.ts'
import { Requester } from '../src/transport/requester.ts'

const createClient = (fetch: Fetch) => new BazaarClient('http://127.0.0.1:1', { fetch })

const createErrorResponse = (status: number, reason: string) =>
  Response.json({ error: { reason, message: reason } }, { status, headers: { 'x-request-id': `id-${status}` } })

t.test("an error has the response's request ID", async t => {
  const shop = createClient(async () => createErrorResponse(500, 'INTERNAL'))
  await t.rejects(shop.getStore(), { name: 'BazaarError', requestId: 'id-500' })

  const proxy = createClient(async () => new Response('Blocked', { status: 403, headers: { 'x-request-id': 'p' } }))
  await t.rejects(proxy.getStore(), { name: 'ConnectionError', requestId: 'p' })

  const responses = [createErrorResponse(503, 'NO_QUORUM'), createErrorResponse(409, 'OUT_OF_STOCK')]
  const unsure = createClient(async () => responses.shift() as Response)
  await t.rejects(unsure.placeOrder({ name: 'Tux', quantity: 1 }), { name: 'ConnectionError', requestId: 'id-409' })
})

t.test("an error's stack names the caller, after a rejection and after a timeout", async t => {
  const rejecting = createClient(async () => createErrorResponse(403, 'FORBIDDEN'))
  const hanging = createClient(() => new Promise(() => {}))
  const options = { timeoutMs: 20 }
  const calls: ((shop: BazaarClient) => Promise<unknown>)[] = [
    shop => shop.getProduct('Tux', options),
    shop => shop.markOrderPaid(7, {}, options),
    shop => shop.listOrders({}, options),
    shop => shop.getImage('a', options),
    shop => shop.downloadBackup(options),
  ]

  async function loadPage(call: () => Promise<unknown>) {
    await call()
  }
  for (const call of calls) {
    for (const shop of [rejecting, hanging])
      await t.rejects(
        loadPage(() => call(shop)),
        { stack: /loadPage/ },
      )
  }
  await t.rejects(
    loadPage(() => rejecting.streamOrderEvents().next()),
    { stack: /loadPage/ },
  )
})

t.test('a timeout holds while connecting', async t => {
  // The server never answers the TLS handshake.
  const sockets: Socket[] = []
  const server = createServer(socket => sockets.push(socket))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const requester = new Requester(`https://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.teardown(async () => {
    await requester.close()
    for (const socket of sockets) socket.destroy()
    server.close()
  })

  // After undici's own timeout of 10 seconds, the cause would be a ConnectTimeoutError.
  const timeout = { message: /no response within 50 ms/, cause: { name: 'AbortError' } }
  await Promise.all([
    t.rejects(requester.get('/x', { timeoutMs: 50 }), timeout),
    t.rejects(requester.download('/x', { timeoutMs: 50 }), timeout),
    t.rejects(requester.upgrade('/x', 'rpc', { timeoutMs: 50 }), timeout),
  ])
})
