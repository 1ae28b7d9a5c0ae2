import { getEventListeners, once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { BazaarClient, BazaarError } from '../src/public.ts'

type Handler = (request: IncomingMessage, response: ServerResponse) => void

/** Starts a mock shop that uses these handlers in turn, and repeats the last one. A proxy serves it under /north. */
async function startMockShop(t: Test, ...handlers: [Handler, ...Handler[]]) {
  const seen: IncomingMessage[] = []
  const server = createServer((request, response) => {
    if (!request.url?.startsWith('/north/')) return void response.writeHead(404).end()
    request.url = request.url.slice('/north'.length)

    const handler = handlers[Math.min(seen.length, handlers.length - 1)] as Handler
    seen.push(request)
    handler(request, response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/north`
  const shop = new BazaarClient(url, { token: 'secret' })
  t.teardown(async () => {
    await shop.close()
    server.closeAllConnections()
    server.close()
  })

  return { shop, seen }
}

const dropConnection: Handler = request => request.destroy()

const respondWith =
  (status: number, body: object): Handler =>
  (_, response) =>
    void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))

const unavailable = respondWith(503, { error: { code: 503, reason: 'NO_QUORUM', message: 'nobody leads' } })
const held = { number: 7, state: 'held', lines: [] }

t.test('a change is retried with the same idempotency key until the shop responds', async t => {
  const { shop, seen } = await startMockShop(t, dropConnection, unavailable, respondWith(200, { data: held }))
  t.hasStrict(await shop.placeOrder({ lines: [{ name: 'Tux', quantity: 3 }], hold: 60 }), held)
  const keys = seen.map(({ headers }) => headers['idempotency-key'])
  t.equal(keys.length, 3)
  t.equal(new Set(keys).size, 1, 'every attempt has the same key')
  t.match(keys[0], /^[0-9a-f-]{36}$/)
  t.equal(seen[0]?.headers.authorization, 'Bearer secret')
})

t.test("the caller's key and token take precedence, and a rejection isn't retried", async t => {
  const conflict = { error: { code: 409, reason: 'WRONG_STATE', message: 'order 7 is placed', state: 'placed' } }
  const { shop, seen } = await startMockShop(t, respondWith(409, conflict))
  const call = shop.changeOrder(7, { state: 'cancelled', ifState: 'held' }, { key: 'failed-7', token: 'other' })
  await t.rejects(call, { reason: 'WRONG_STATE', details: { state: 'placed' } })
  t.hasStrict(seen[0]?.headers, { authorization: 'Bearer other', 'idempotency-key': 'failed-7' })
  t.equal(seen.length, 1)
})

t.test('a call that times out throws the last error response', async t => {
  // On a busy machine, a real connection may not deliver its first response before the timeout.
  const error = { code: 503, reason: 'NO_QUORUM', message: 'nobody leads' }
  const shop = new BazaarClient('http://127.0.0.1:1', { fetch: async () => Response.json({ error }, { status: 503 }) })
  await t.rejects(shop.findOrder(1, { timeoutMs: 200 }), new BazaarError('NO_QUORUM', 'nobody leads'))
})

t.test('events resume after the last position when the connection is lost', async t => {
  const formatEvent = (id: number, type: string, data: object) =>
    `id: ${id}\nevent: ${type}\ndata: ${JSON.stringify(data)}\n\n`

  const streamThenDrop =
    (...texts: string[]): Handler =>
    (_, response) => {
      response.writeHead(200, { 'content-type': 'text/event-stream' }).write(texts.join(''))
      setImmediate(() => response.destroy())
    }

  const { shop, seen } = await startMockShop(
    t,
    streamThenDrop('retry: 1000\nid: 4\n\n'),
    unavailable,
    streamThenDrop(
      formatEvent(5, 'order', held),
      formatEvent(6, 'other', {}),
      formatEvent(7, 'order', held).slice(0, -1),
    ),
    streamThenDrop(formatEvent(7, 'order', { ...held, state: 'placed' })),
  )

  const received: [number, string][] = []
  for await (const { position, state } of shop.streamOrderEvents({ after: 3 })) {
    received.push([position, state])
    if (state === 'placed') break
  }

  t.strictSame(received.at(0), [5, 'held'])
  t.strictSame(received.at(-1), [7, 'placed'])
  t.strictSame(
    seen.map(({ headers }) => headers['last-event-id']),
    ['3', '4', '4', '6'],
  )
})

t.test('markOrderPaid ends in a confirmed order or a refund, whatever happened to the order meanwhile', async t => {
  const order = (state: string) => respondWith(200, { data: { ...held, state } })
  const rejectWith = (reason: string, state?: string) =>
    respondWith(409, { error: { code: 409, reason, message: reason, state } })
  const scenarios: Record<string, [outcome: 'placed' | 'refund', ...answers: [Handler, ...Handler[]]]> = {
    'in time': ['placed', order('placed')],
    'again, after a refund': ['refund', order('cancelled')],
    'too late, and the items are sold out': ['refund', rejectWith('OUT_OF_STOCK'), order('cancelled')],
    'too late, and the customer has reached their limit': ['refund', rejectWith('CUSTOMER_LIMIT'), order('cancelled')],
    'for a canceled order': ['refund', rejectWith('WRONG_STATE', 'cancelled'), order('cancelled')],
    'while a duplicate notification gets restocked items': [
      'placed',
      rejectWith('OUT_OF_STOCK'),
      rejectWith('WRONG_STATE', 'placed'),
    ],
    'while the customer reserves the cart again': [
      'placed',
      rejectWith('OUT_OF_STOCK'),
      rejectWith('WRONG_STATE', 'held'),
      order('placed'),
    ],
  }

  for (const [scenario, [outcome, ...handlers]] of Object.entries(scenarios)) {
    const { shop, seen } = await startMockShop(t, ...handlers)
    t.equal(await shop.markOrderPaid(7, { data: { payment: 'pi_3X' } }, { key: 'paid-7' }), outcome, scenario)
    t.equal(seen.length, handlers.length, scenario)

    const keys = seen.map(({ headers }) => headers['idempotency-key'])
    t.strictSame([keys[0], keys[2] ?? 'paid-7', keys[1] === 'paid-7'], ['paid-7', 'paid-7', false], scenario)
  }

  const { shop } = await startMockShop(
    t,
    respondWith(404, { error: { code: 404, reason: 'ORDER_NOT_FOUND', message: 'no such' } }),
  )
  await t.rejects(shop.markOrderPaid(7), { reason: 'ORDER_NOT_FOUND' }, 'an order from another shop')
})

t.test('a list continues past an empty page, and fails if a later page does', async t => {
  const { shop, seen } = await startMockShop(
    t,
    respondWith(200, { data: [], next: 5 }),
    respondWith(200, { data: [held], next: 7 }),
    respondWith(401, { error: { code: 401, reason: 'UNAUTHORIZED', message: 'the token was removed' } }),
  )

  const orders = shop.listOrders({ state: 'held' })[Symbol.asyncIterator]()
  t.strictSame((await orders.next()).value, held)
  t.strictSame(
    seen.map(({ url }) => url),
    ['/orders?state=held', '/orders?state=held&after=5'],
  )
  await t.rejects(orders.next(), { reason: 'UNAUTHORIZED' })
})

t.test("a write that the shop can't deduplicate isn't repeated after a lost response", async t => {
  const { shop, seen } = await startMockShop(t, dropConnection)
  const writes = [
    shop.addToken({ name: 'erp', may: ['orders'] }),
    shop.renewToken('erp'),
    shop.sendTestEmail(),
    shop.updateStore({ isOpen: false }),
    shop.updateListing('shirt', { title: 'Shirt' }),
    shop.setOrderNote(7, 'A gift'),
  ]

  await Promise.all(writes.map(write => t.rejects(write, { name: 'ConnectionError' })))
  t.equal(seen.length, writes.length)
})

const failWith = (code: number, reason: string, state?: string) =>
  respondWith(code, { error: { code, reason, message: reason, state } })

t.test('markOrderPaid never cancels an order that a duplicate notification has just placed', async t => {
  let state = 'placed'
  const { shop } = await startMockShop(t, failWith(409, 'OUT_OF_STOCK'), async (request, response) => {
    const change = (await json(request)) as { state: string; ifState?: string }
    if ((change.ifState ?? state) !== state) return failWith(409, 'WRONG_STATE', state)(request, response)
    state = change.state
    respondWith(200, { data: { ...held, state } })(request, response)
  })

  t.equal(await shop.markOrderPaid(7), 'placed')
  t.equal(state, 'placed')
})

t.test('with a payment, markOrderPaid lets the shop say whether that payment has paid the order', async t => {
  const order = (state: string) => respondWith(200, { data: { ...held, state } })
  const soldOut = failWith(409, 'OUT_OF_STOCK')
  const wrongState = (state: string) => failWith(409, 'WRONG_STATE', state)
  const mismatch = (state: string) => failWith(409, 'PAYMENT_MISMATCH', state)
  const scenarios: Record<string, [outcome: string, ...answers: [Handler, ...Handler[]]]> = {
    'in time': ['placed', order('placed')],
    'again, after a cancellation': ['cancelled', order('cancelled')],
    'too little for an expired order, which stays': ['refund', mismatch('expired')],
    'for an order that was canceled unpaid': ['refund', wrongState('cancelled')],
    'too late': ['refund', soldOut, order('cancelled'), wrongState('cancelled')],
    'while a duplicate gets restocked items': ['placed', soldOut, wrongState('placed'), order('placed')],
    'while another payment gets them': ['refund', soldOut, wrongState('placed'), mismatch('placed')],
    'while a duplicate gets them, and staff cancel': ['cancelled', soldOut, order('cancelled'), order('cancelled')],
  }

  for (const [scenario, [outcome, ...handlers]] of Object.entries(scenarios)) {
    const { shop, seen } = await startMockShop(t, ...handlers)
    t.equal(await shop.markOrderPaid(7, { payment: { id: 'pi_3X', amount: 5 } }), outcome, scenario)
    t.equal(seen.length, handlers.length, scenario)
  }
})

t.test('markOrderPaid gives up after five conflicts, and cancels nothing after another error', async t => {
  const contested = await startMockShop(t, failWith(409, 'WRONG_STATE', 'held'))
  await t.rejects(contested.shop.markOrderPaid(7), { reason: 'WRONG_STATE' })
  t.equal(contested.seen.length, 10)

  const invalid = await startMockShop(t, failWith(400, 'INVALID'))
  await t.rejects(invalid.shop.markOrderPaid(7), { reason: 'INVALID' })
  t.equal(invalid.seen.length, 1)
})

t.test('a name stays one segment of the path, and a rejection always reaches the caller', async t => {
  const { shop, seen } = await startMockShop(t, failWith(403, 'FORBIDDEN'))
  const byName = [
    'getProduct',
    'putProduct',
    'adjustStock',
    'withdrawProduct',
    'getProductHistory',
    'getListing',
    'updateListing',
    'deleteListing',
    'setProductDescription',
    'getImage',
    'getImageThumbnail',
    'putImageThumbnail',
    'getProductImage',
    'putProductImage',
    'deleteProductImage',
    'getCheckout',
    'renewToken',
    'removeToken',
    'signOut',
  ] as const

  for (const method of byName) {
    await t.rejects(Reflect.apply(shop[method], shop, ['a/b?c', {}]), { reason: 'FORBIDDEN' }, method)
    t.match(seen.at(-1)?.url, /\/a%2Fb%3Fc(\/|$)/, method)
  }
  await t.rejects(shop.eraseBuyer(7), { reason: 'FORBIDDEN' })
  await t.rejects(shop.setOrderNote(7, ''), { reason: 'FORBIDDEN' })
  t.equal(await shop.isReady(), false)
  t.strictSame((await shop.listProducts({ name: [] })).data, [], 'an empty list of names needs no request')
})

t.test('each list keeps its filter and direction on the next page', async t => {
  const lists: Record<string, (shop: BazaarClient) => AsyncIterable<unknown>> = {
    '/orders?packed=false&after=5': shop => shop.listOrders({ packed: false }),
    '/orders?before=5': shop => shop.listOrders({ before: 9 }),
    '/orders?search=x&before=5': shop => shop.listOrders({ search: 'x' }),
    '/orders?search=x&after=5': shop => shop.listOrders({ search: 'x', after: 0 }),
    '/listings?limit=1&after=5': shop => shop.listListings({ limit: 1 }),
    '/products/Tux/history?before=5': shop => shop.getProductHistory('Tux'),
    '/events/orders?after=5': shop => shop.listOrderEvents(),
  }

  for (const [url, list] of Object.entries(lists)) {
    const { shop, seen } = await startMockShop(
      t,
      respondWith(200, { data: [held], next: 5 }),
      respondWith(200, { data: [], next: null }),
    )
    t.strictSame(await Array.fromAsync(list(shop)), [held])
    t.equal(seen[1]?.url, url)
  }
})

t.test("an event stream leaves no listener on the caller's signal, and doesn't start if that has aborted", async t => {
  const { shop, seen } = await startMockShop(t, (_, response) => {
    response.writeHead(200, { 'content-type': 'text/event-stream' }).write('id: 1\nevent: product\ndata: {}\n\n')
  })

  t.strictSame(await Array.fromAsync(shop.streamProductEvents({ signal: AbortSignal.abort() })), [])
  t.equal(seen.length, 0)

  const { signal } = new AbortController()
  for await (const _event of shop.streamProductEvents({ signal })) break
  t.strictSame(getEventListeners(signal, 'abort'), [])
})
