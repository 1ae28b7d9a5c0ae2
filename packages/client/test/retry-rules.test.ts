import { once } from 'node:events'
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { BazaarClient, BazaarError, type ErrorDetails, type ErrorReason } from '../src/public.ts'

/** Starts a mock shop that uses these handlers in turn. Later requests get no response. */
async function startMockShop(t: Test, ...handlers: RequestListener[]) {
  const keys: unknown[] = []
  const server = createServer((request, response) => {
    keys.push(request.headers['idempotency-key'])
    handlers.shift()?.(request, response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/north`
  const shop = new BazaarClient(url, { connections: 2, timeoutMs: 20_000 })
  t.teardown(async () => {
    await shop.close()
    server.close().closeAllConnections()
  })

  return { shop, server, keys }
}

function fail(reason: ErrorReason, details: ErrorDetails = {}, headers = {}): RequestListener {
  const error = new BazaarError(reason, reason, details)
  return (_, response) => response.writeHead(error.code, headers).end(JSON.stringify(error.toBody()))
}

function succeed(data: object = {}): RequestListener {
  return (_, response) => response.end(JSON.stringify({ data }))
}

const drop: RequestListener = request => request.destroy()
const gatewayTimeout: RequestListener = (_, response) => response.writeHead(504).end('Gateway Timeout')
const longWait = { 'retry-after': 60 }
const order = { name: 'Tux', quantity: 3 }
const cart = { lines: [order] }

t.test('slow calls are sent once, within the limit on connections, and their responses arrive', async t => {
  const { shop, server, keys } = await startMockShop(t)
  const open: ServerResponse[] = []
  const hold = (_: IncomingMessage, response: ServerResponse) => open.push(response)
  server.on('request', hold)
  const calls = [shop.placeOrder(order), shop.getProduct('Tux'), shop.placeOrder(order)]

  // A fourth call waits in line until it times out, which makes the first two slow.
  await t.rejects(shop.placeOrder(order, { timeoutMs: 3_500, key: 'late' }), {
    name: 'ConnectionError',
    idempotencyKey: 'late',
  })
  t.equal(keys.length, 2)

  server.off('request', hold).on('request', succeed())
  for (const response of open) succeed()(response.req, response)
  t.strictSame(await Promise.all(calls), [{}, {}, {}])
})

t.test("a proxy's 413 shows that a write had no effect", async t => {
  const { shop } = await startMockShop(t, (_, response) => response.writeHead(413).end('Too large'))
  await t.rejects(shop.placeOrder(order), { status: 413, isOutcomeUnknown: false })
})

/** Returns a function that moves the clock by which undici judges a connection's age. */
function mockDate(t: Test): (ms: number) => void {
  const { now } = Date
  let offsetMs = 0
  t.capture(Date, 'now', () => now() + offsetMs)
  return ms => {
    offsetMs += ms
  }
}

t.test(
  "a client that a proxy keeps answering opens a new connection after 30 s, which looks the shop's name up",
  async t => {
    const advance = mockDate(t)
    const sockets: unknown[] = []
    const badGatewayAfter =
      (ms: number): RequestListener =>
      (request, response) => {
        if (!sockets.includes(request.socket)) sockets.push(request.socket)
        advance(ms)
        response.writeHead(502).end('Bad Gateway')
      }

    const isNewConnection: RequestListener = (request, response) =>
      succeed({ isNew: !sockets.includes(request.socket) })(request, response)
    const { shop } = await startMockShop(t, badGatewayAfter(0), badGatewayAfter(31_000), isNewConnection)
    t.strictSame(await shop.getProduct('Tux'), { isNew: true })
  },
)

t.test('close ends a download that has outlasted its connection in the pool', async t => {
  const advance = mockDate(t)
  const begin: RequestListener = (_, response) =>
    response.writeHead(200, { 'content-type': 'application/x-ndjson' }).write('{}\n')
  const { shop } = await startMockShop(t, begin, succeed())

  const chunks = await shop.downloadBackup()
  advance(31_000)
  await shop.getProduct('Tux')
  await shop.close()
  await t.rejects(Array.fromAsync(chunks), { name: 'ConnectionError' })
})

t.test('after an unknown outcome, no rejection of a write is final', async t => {
  for (const unknown of [drop, gatewayTimeout, fail('NO_QUORUM')]) {
    for (const reason of ['OUT_OF_STOCK', 'TOO_MANY_REQUESTS', 'OVERLOADED', 'UPGRADING'] as const) {
      const { shop, keys } = await startMockShop(t, unknown, fail(reason, {}, longWait))
      const error = await shop.placeOrder(order).catch(error => error)
      assertShape(t, error, { name: 'ConnectionError', cause: { reason }, isOutcomeUnknown: true })
      t.match(error.message, `got ${reason}: ${reason} (the change may have happened`)
      t.strictSame(keys, [error.idempotencyKey, error.idempotencyKey])
    }
  }
})

t.test("a write's outcome is unknown unless its error proves that nothing happened, and a read's never is", async t => {
  const unknown = ['INTERNAL', 'NO_QUORUM', 'OVERLOADED', 'PAYMENT_DOWN'] as const
  const known = ['INVALID', 'OUT_OF_STOCK', 'TOO_MANY_REQUESTS', 'UPGRADING'] as const
  const badGateway: RequestListener = (_, response) => response.writeHead(502, longWait).end('Bad Gateway')
  const cases = [
    ...unknown.map(reason => ({ handler: fail(reason, {}, longWait), reason, isOutcomeUnknown: true })),
    ...known.map(reason => ({ handler: fail(reason, {}, longWait), reason, isOutcomeUnknown: false })),
    { handler: badGateway, reason: undefined, isOutcomeUnknown: true },
  ]

  for (const { handler, reason, isOutcomeUnknown } of cases) {
    const { shop } = await startMockShop(t, handler, handler, handler)
    for (const write of [() => shop.placeOrder(order), () => shop.setOrderNote(7, 'Gift')]) {
      const error = await write().catch(error => error)
      t.strictSame([error.reason, error.isOutcomeUnknown], [reason, isOutcomeUnknown])
      t.equal(error.message.includes('may have happened'), isOutcomeUnknown)
      if (reason) t.strictSame(Object.keys(error.toBody().error), ['code', 'reason', 'message'])
    }
    t.equal((await shop.getStore().catch(error => error)).isOutcomeUnknown, false)
  }
})

t.test('through fetch, a refused connection changed nothing, but a reset one may have', async t => {
  for (const [code, isOutcomeUnknown] of Object.entries({ ECONNREFUSED: false, ECONNRESET: true })) {
    const failure = new TypeError('fetch failed', { cause: Object.assign(new Error(code), { code }) })
    const shop = new BazaarClient('http://127.0.0.1:1', { fetch: () => Promise.reject(failure), timeoutMs: 20 })
    const error = await shop.placeOrder(order).catch(error => error)
    t.strictSame([error.name, error.isOutcomeUnknown], ['ConnectionError', isOutcomeUnknown])
  }
})

t.test("an aborted write's outcome is unknown, even if the reason is another call's rejection", async t => {
  for (const reason of [new Error('stop'), new BazaarError('INVALID', 'stop')]) {
    const controller = new AbortController()
    const { shop } = await startMockShop(t, () => controller.abort(reason))
    const error = await shop.placeOrder(order, { signal: controller.signal }).catch(error => error)
    t.equal(error, reason)
    t.strictSame([error.message, error.isOutcomeUnknown], ['stop', true])
  }
})

t.test('a rejection that may follow a cancellation has an unknown outcome', async t => {
  const soldOut = fail('OUT_OF_STOCK')
  const rejection = { reason: 'UNAUTHORIZED', isOutcomeUnknown: true }
  const canceled = await startMockShop(t, soldOut, succeed({ state: 'cancelled' }), fail('UNAUTHORIZED'))
  await t.rejects(canceled.shop.markOrderPaid(7, {}, { withOrder: true }), rejection)

  const late = await startMockShop(t, soldOut, drop, fail('WRONG_STATE', { state: 'held' }), fail('UNAUTHORIZED'))
  await t.rejects(late.shop.markOrderPaid(7), rejection)

  const { shop } = await startMockShop(t, fail('UNAUTHORIZED'), fail('INVALID'), fail('INVALID'), fail('INVALID'))
  await t.rejects(shop.markOrderPaid(7), { isOutcomeUnknown: false })
  await t.rejects(shop.refundOrder(7, { total: 5 }), { isOutcomeUnknown: false })
  await t.rejects(shop.refundOrder(7, { total: 5, cancel: true }), { reason: 'INVALID', isOutcomeUnknown: true })
  await t.rejects(shop.refundOrder(7, { total: 5, release: true }), { reason: 'INVALID', isOutcomeUnknown: true })
})

t.test("a 429 doesn't hide that the next attempt got no response", async t => {
  const { shop } = await startMockShop(t, fail('TOO_MANY_REQUESTS'))
  await t.rejects(shop.placeOrder(order, { timeoutMs: 3_000 }), { name: 'ConnectionError' })
})

t.test("a read's rejection, a last NO_QUORUM, and a rejection after unprocessed attempts stay as they are", async t => {
  const read = await startMockShop(t, drop, fail('FORBIDDEN'))
  await t.rejects(read.shop.getProduct('Tux'), { reason: 'FORBIDDEN' })

  const noQuorum = await startMockShop(t, drop, fail('NO_QUORUM', {}, longWait))
  await t.rejects(noQuorum.shop.placeOrder(order), { reason: 'NO_QUORUM' })

  const busy = await startMockShop(t, fail('TOO_MANY_REQUESTS'), fail('OVERLOADED'), fail('OUT_OF_STOCK'))
  await t.rejects(busy.shop.placeOrder(order), { reason: 'OUT_OF_STOCK' })
})

t.test('markOrderPaid resolves a conflict that follows an unknown outcome', async t => {
  const soldOut = await startMockShop(t, drop, fail('OUT_OF_STOCK'), succeed({ state: 'cancelled' }))
  t.equal(await soldOut.shop.markOrderPaid(7), 'refund')

  const placed = await startMockShop(t, fail('OUT_OF_STOCK'), drop, fail('WRONG_STATE', { state: 'placed' }))
  t.equal(await placed.shop.markOrderPaid(7), 'placed')
})

t.test("if markOrderPaid can't resolve a conflict, its error is about the payment", async t => {
  const unknown = await startMockShop(t, drop, fail('OUT_OF_STOCK'), fail('UNAUTHORIZED'))
  await t.rejects(unknown.shop.markOrderPaid(7, {}, { key: 'paid' }), {
    name: 'ConnectionError',
    idempotencyKey: 'paid',
  })

  const rejected = await startMockShop(t, fail('OUT_OF_STOCK'), fail('UNAUTHORIZED'))
  await t.rejects(rejected.shop.markOrderPaid(7, {}, { key: 'paid' }), {
    reason: 'UNAUTHORIZED',
    idempotencyKey: 'paid',
  })
})

t.test("a thumbnail isn't sent again after a lost response, because it could replace a newer one", async t => {
  const { shop, keys } = await startMockShop(t, drop, succeed())
  await t.rejects(shop.putImageThumbnail('a', new Uint8Array(1)), { name: 'ConnectionError' })
  t.equal(keys.length, 1)
})

t.test('a checkout fails at once at a limit on carts or at Stripe, but waits out a rate limit', async t => {
  for (const cause of ['unpaid-carts', 'unpaid-items', 'abandoned-item'] as const) {
    const { shop } = await startMockShop(t, fail('TOO_MANY_REQUESTS', { cause }), succeed())
    await t.rejects(shop.beginCheckout(cart), { reason: 'TOO_MANY_REQUESTS', details: { cause } })
  }

  const stripeDown = await startMockShop(t, fail('PAYMENT_DOWN'), succeed())
  await t.rejects(stripeDown.shop.beginCheckout(cart), { reason: 'PAYMENT_DOWN' })

  const rateLimited = await startMockShop(t, fail('TOO_MANY_REQUESTS'), succeed())
  await t.resolves(rateLimited.shop.beginCheckout(cart))
})
