import { EventEmitter, once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { PassThrough } from 'node:stream'
import { BazaarError, OrderRequest } from '@bazaar/contract'
import {
  buildService,
  ConfigError,
  commonEnvSchema,
  createValidator,
  getRssMiB,
  readConfig,
  registerHealthRoute,
  registerMetricsRoute,
  setStallTimeout,
} from '@bazaar/service'
import type { InjectOptions } from 'fastify'
import t from 'tap'
import Type from 'typebox'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { flushPromises } from '../../contract/test/manual-clock.ts'
import { PendingRequestTracker } from '../src/client-limits.ts'
import { FairScheduler } from '../src/fair-scheduler.ts'
import { ReadThrottle } from '../src/read-throttle.ts'

function buildShop() {
  const app = buildService({ name: 'shop-1' })
  app.post('/orders', { schema: { body: OrderRequest } }, async request => request.body)
  app.get('/products/:name', async () => {
    throw new Error('the password is swordfish')
  })
  app.put('/products/:name', async () => ({}))
  app.get('/full', async () => {
    throw new BazaarError('OVERLOADED', 'too much to do')
  })
  app.get('/no-space', async () => {
    throw Object.assign(new Error('ENOSPC: no space left on device, write /data/sessions.json'), { code: 'ENOSPC' })
  })
  app.get('/leader', async () => {
    throw new BazaarError('NOT_LEADER', 'this replica does not lead', 'order-3')
  })
  registerHealthRoute(app)
  registerMetricsRoute(app).gauge('answer', 'The answer.', () => 42)

  // The tests cause errors on purpose, so keep the logs out of the report.
  app.log.level = 'silent'
  return app
}

const jsonHeaderLine = 'content-type: application/json\r\n'
const jsonHeaders = { 'content-type': 'application/json' }
const orderRequest = (payload: object | string): InjectOptions => ({
  method: 'POST',
  url: '/orders',
  headers: jsonHeaders,
  payload,
})

t.test('a longer stall timeout applies only to its own response', async t => {
  const app = buildService({ name: 'shop' })
  const timeoutsMs: unknown[] = []
  app.get('/:client', (request, reply) => {
    if (request.url === '/staff') setStallTimeout(reply.raw, 30_000)
    reply.hijack().raw.end(Buffer.alloc(32 * 1024 * 1024))
    timeoutsMs.push(request.socket.timeout)
  })
  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  t.teardown(() => app.close())

  for (const client of ['staff', 'guest']) await (await fetch(`${url}/${client}`)).arrayBuffer()
  t.strictSame(timeoutsMs, [30_000, 5000])
})

t.test('an incomplete request times out with an error, wherever it stops', async t => {
  const app = buildService({ name: 'shop', requestTimeoutMs: 300 })
  app.post('/orders', async () => ({}))
  t.teardown(() => app.close())
  await app.listen({ host: '127.0.0.1', port: 0 })

  const { port } = app.server.address() as AddressInfo
  const partialRequest =
    'POST /orders HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: 9\r\n\r\n{"a":'
  const responses = await Promise.all(
    [10, 40, partialRequest.length].map(async length => {
      const socket = connect(port, '127.0.0.1').setEncoding('utf8')
      socket.write(partialRequest.slice(0, length))
      return (await socket.toArray()).join('')
    }),
  )

  for (const response of responses)
    t.match(response, /^HTTP\/1\.1 400 .*before the timeout: ERR_HTTP_REQUEST_TIMEOUT"}}$/s)
})

t.test("a plugin's 429 or 503 gets the shop's error format and a Retry-After header", async t => {
  const app = buildShop()
  for (const statusCode of [429, 503]) {
    app.get(`/${statusCode}`, async () => Promise.reject(Object.assign(new Error('not now'), { statusCode })))
  }

  for (const [code, reason] of [
    [429, 'TOO_MANY_REQUESTS'],
    [503, 'OVERLOADED'],
  ] as const) {
    const response = await app.inject({ method: 'GET', url: `/${code}` })
    t.hasStrict(response.json(), { error: { code, reason, message: 'not now' } })
    t.equal(response.headers['retry-after'], '1')
  }

  await app.close()
})

t.test('every client error has a status, a reason and a helpful message', async t => {
  const app = buildShop()
  const cases: [InjectOptions, number, string, string | RegExp][] = [
    [
      orderRequest({ name: 'Tux', quantity: '2' }),
      400,
      'INVALID',
      'quantity must be a whole number 1..1000000, got "2"',
    ],
    [orderRequest({ name: 'Tux', quantity: 0 }), 400, 'INVALID', 'quantity must be 1..1000000, got 0'],
    [
      orderRequest({ name: 'Tux', quantity: 1.5 }),
      400,
      'INVALID',
      'quantity must be a whole number 1..1000000, got 1.5',
    ],
    [orderRequest({ name: 'a\nb', quantity: 1 }), 400, 'INVALID', /^name must be .*, got "a\\nb"$/],
    [orderRequest({ name: 'Tux', quantity: 1, type: 'x' }), 400, 'INVALID', 'type must be "buy" or "sell", got "x"'],
    [orderRequest({ name: 'Tux' }), 400, 'INVALID', 'quantity is missing: it must be a whole number 1..1000000'],
    [orderRequest({ name: '🐧'.repeat(256), quantity: 1 }), 400, 'INVALID', /^name must be .*, got "🐧{79}…$/u],
    [orderRequest({ name: 'Tux', quantity: 1, color: 'red' }), 400, 'INVALID', 'color is not a known field'],
    [orderRequest({ name: 'Tux', quantity: 1, '': 1 }), 400, 'INVALID', /^"" is not a known field$/],
    [orderRequest({ name: 'Tux', quantity: 1, 'a\nb': 1 }), 400, 'INVALID', /^"a\\nb" is not a known field$/],
    [orderRequest({ name: 'Tux', quantity: 1, ['x'.repeat(999)]: 1 }), 400, 'INVALID', /^x{80}… is not a known field$/],
    [orderRequest([]), 400, 'INVALID', 'body must be an object, got []'],
    [orderRequest('{"name":'), 400, 'INVALID', 'body must be valid JSON'],
    [orderRequest('{"name":"Tux","quantity":1,"__proto__":{}}'), 400, 'INVALID', '__proto__ is not a known field'],
    [
      orderRequest('{"name":"Tux","quantity":1e400}'),
      400,
      'INVALID',
      /^quantity must be a whole number .*, got Infinity$/,
    ],
    [orderRequest(''), 400, 'INVALID', 'body must be JSON, but it is empty'],
    [{ method: 'POST', url: '/orders' }, 400, 'INVALID', 'body must be an object, got null'],
    [orderRequest({ name: 'x'.repeat(17 * 1024) }), 413, 'BODY_TOO_LARGE', 'body must be at most 16384 bytes'],
    [
      { method: 'POST', url: '/orders', headers: { 'content-type': 'text/plain' }, payload: 'hi' },
      415,
      'UNSUPPORTED_MEDIA_TYPE',
      'content-type must be application/json, got "text/plain"',
    ],
    [{ method: 'GET', url: '/products/%zz' }, 400, 'INVALID', /valid url/],
    [{ method: 'GET', url: '/nowhere?x=1' }, 404, 'ROUTE_NOT_FOUND', 'no route for GET /nowhere'],
    [{ method: 'GET', url: '/products/a/b' }, 404, 'ROUTE_NOT_FOUND', 'no route for GET /products/a/b'],
    [{ method: 'DELETE', url: '/orders' }, 405, 'METHOD_NOT_ALLOWED', '/orders supports POST, not DELETE'],
    // An unknown route is reported before any problem with the body.
    [{ method: 'QUERY' as 'GET', url: '/orders' }, 405, 'METHOD_NOT_ALLOWED', '/orders supports POST, not QUERY'],
    [{ ...orderRequest('{'), url: '/nowhere' }, 404, 'ROUTE_NOT_FOUND', 'no route for POST /nowhere'],
    [{ method: 'GET', url: '/leader' }, 421, 'NOT_LEADER', 'this replica does not lead'],
    [{ method: 'GET', url: '/full' }, 503, 'OVERLOADED', 'too much to do'],
  ]

  for (const [request, code, reason, message] of cases) {
    const response = await app.inject(request)
    assertShape(t, response.json(), { error: { code, reason, message } }, `${request.method} ${request.url} ${reason}`)
    t.equal(response.statusCode, code)
    t.equal(response.headers['retry-after'], code === 503 ? '1' : undefined)
  }

  t.equal((await app.inject({ method: 'DELETE', url: '/products/Tux?a=b' })).headers.allow, 'GET, HEAD, PUT')
  t.equal((await app.inject({ method: 'GET', url: '/leader' })).json().error.leader, 'order-3')
  await app.close()
})

t.test("an unexpected error is a 500 that doesn't reveal its cause", async t => {
  const app = buildShop()
  const response = await app.inject({ method: 'GET', url: '/products/Tux' })
  t.equal(response.statusCode, 500)
  t.equal(response.json().error.reason, 'INTERNAL')
  t.notMatch(response.body, /swordfish|Error:|\.ts/)
  await app.close()
})

t.test('an error has the same request id in the response and in the logs', async t => {
  const app = buildShop()
  const logged: unknown[] = []
  app.log.error = (line: unknown) => logged.push(line)

  const getResponseId = async (requestId?: string) => {
    const headers = requestId === undefined ? {} : { 'x-request-id': requestId }
    return (await app.inject({ url: '/products/Tux', headers })).headers['x-request-id']
  }

  t.equal(await getResponseId('cart-8812'), 'cart-8812')
  for (const invalidId of ['', 'a b', 'é', 'x'.repeat(129)]) t.match(await getResponseId(invalidId), /^[0-9a-f-]{36}$/)
  const generatedId = await getResponseId()
  t.not(generatedId, await getResponseId())
  t.hasStrict(logged[0], { requestId: 'cart-8812', url: '/products/Tux' })
  t.hasStrict(logged[5], { requestId: generatedId })
  t.equal((await app.inject('/health')).headers['x-request-id'], undefined, 'successful responses have no id')
  await app.close()
})

t.test('a request that never reaches a route also gets a JSON error, and its connection is closed', async t => {
  const app = buildShop()
  t.teardown(() => app.close())
  await app.listen({ host: '127.0.0.1', port: 0 })
  const { port } = app.server.address() as AddressInfo

  const sendRaw = async (text: string): Promise<[head: string, body: string]> => {
    const socket = connect(port, '127.0.0.1').setEncoding('utf8')
    socket.write(text)
    const [head = '', body = ''] = (await socket.toArray()).join('').split('\r\n\r\n')
    return [head, body]
  }

  for (const [text, status, reason, message] of [
    [
      'hello?\r\n\r\n',
      '400 Bad Request',
      'INVALID',
      /^request must be valid HTTP and arrive in full before the timeout: /,
    ],
    ['GET /health HTTP/1.1\r\n\r\n', '400 Bad Request', 'INVALID', 'request must have exactly one Host header, got 0'],
    ['GET /health HTTP/1.1\r\nhost: a\r\nHOST: a\r\n\r\n', '400 Bad Request', 'INVALID', /one Host header, got 2$/],
    ['CONNECT a:443 HTTP/1.1\r\nhost: a\r\n\r\n', '405 Method Not Allowed', 'METHOD_NOT_ALLOWED', /not CONNECT$/],
  ] as const) {
    const [head, body] = await sendRaw(text)
    t.equal(head.split('\r\n')[0], `HTTP/1.1 ${status}`)
    t.match(head, /^connection: close$/im)
    t.match(head, /^x-request-id: [0-9a-f-]{36}$/im)
    t.equal(/^allow: GET, HEAD, POST, PUT, PATCH, DELETE$/im.test(head), reason === 'METHOD_NOT_ALLOWED')
    assertShape(t, JSON.parse(body), { error: { code: Number.parseInt(status, 10), reason, message } })
  }

  const validRequests = [
    'GET /health HTTP/1.0\r\n\r\n',
    'GET /health HTTP/1.1\r\nhost: host\r\nexpect: x\r\nconnection: close\r\n\r\n',
  ]
  for (const text of validRequests) t.match((await sendRaw(text))[0], /^HTTP\/1\.1 200 /)
})

t.test('requests pipelined after a rejected one are either executed and answered, or neither', async t => {
  const app = buildService({ name: 'shop' })
  const executed: string[] = []
  app.post<{ Params: { name: string } }>('/orders/:name', async request => {
    executed.push(request.params.name)
    return {}
  })
  t.teardown(() => app.close())
  await app.listen({ host: '127.0.0.1', port: 0 })

  const { port } = app.server.address() as AddressInfo
  const buildRequest = (name: string, head: string, body: string) =>
    `POST /orders/${name} HTTP/1.1\r\n${head}\r\ncontent-type: application/json\r\n${body}`
  const withContentLength = (body: string) => `content-length: ${body.length}\r\n\r\n${body}`
  const chunk = `transfer-encoding: chunked\r\n\r\n${(20_000).toString(16)}\r\n${' '.repeat(20_000)}\r\n0\r\n\r\n`

  for (const [name, rejectedRequest] of [
    ['no JSON', buildRequest('refused', 'host: x', withContentLength('{'))],
    ['too long', buildRequest('refused', 'host: x', withContentLength(' '.repeat(20_000)))],
    ['too long, in chunks', buildRequest('refused', 'host: x', chunk)],
    ['no host', buildRequest('refused', 'accept: */*', withContentLength('{}'))],
  ] as const) {
    executed.length = 0
    const socket = connect(port, '127.0.0.1').setEncoding('utf8')
    const order = buildRequest('a', 'host: x', withContentLength('{}'))
    socket.write(
      `${rejectedRequest}${order}${order}${buildRequest('b', 'host: x\r\nconnection: close', withContentLength('{}'))}`,
    )

    const text = (await socket.toArray()).join('')
    const statuses = text.match(/(?<=HTTP\/1\.1 )\d+/g)
    if (statuses?.length === 1) t.match(text, /^connection: close\r$/im, `${name}: the response announces the close`)
    t.match(statuses?.[0], /^4/, name)
    t.equal(statuses?.filter(status => status === '200').length, executed.length, name)
  }
})

t.test('a client that is rejected while still sending can finish and read the error', async t => {
  const app = buildShop()
  t.teardown(() => app.close())
  await app.listen({ host: '127.0.0.1', port: 0 })
  const { port } = app.server.address() as AddressInfo
  const tooLong = `POST /orders HTTP/1.1\r\nhost: a\r\n${jsonHeaderLine}content-length: 999999\r\n\r\n`

  for (const text of ['CONNECT a:443 HTTP/1.1\r\nhost: a\r\n\r\n', 'hello?\r\n\r\n', tooLong]) {
    const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
    socket.write(text)
    socket.resume()
    await once(socket, 'end')

    const failures: unknown[] = []
    for (let count = 0; count < 20; count += 1) {
      const failure = await new Promise(resolve => socket.write(Buffer.alloc(16_384), resolve))
      if (failure) failures.push(failure)
    }

    t.strictSame(failures, [], text)
    const closed = once(socket, 'close')
    socket.end()
    await closed
  }

  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  socket.write('hello?\r\n\r\n')
  socket.resume()
  await once(socket, 'end')

  const countConnections = () => new Promise(resolve => app.server.getConnections((_error, count) => resolve(count)))
  await waitFor('the server closes the connection eventually', async () => (await countConnections()) === 0)
  socket.destroy()
})

t.test("a client that resets its connection doesn't affect other clients", async t => {
  const app = buildShop()
  t.teardown(() => app.close())
  await app.listen({ host: '127.0.0.1', port: 0 })
  const { port } = app.server.address() as AddressInfo

  for (const text of ['CONNECT a:443 HTTP/1.1\r\nhost: a\r\n\r\n', 'hello?\r\n\r\n', 'GET /health HTTP/1.1\r\n\r\n']) {
    for (let attempt = 0; attempt < 50; attempt += 1) {
      const socket = connect(port, '127.0.0.1')
      await once(socket, 'connect')
      await new Promise(resolve => socket.write(text, resolve))
      socket.resetAndDestroy()
    }
  }

  const response = await fetch(`http://127.0.0.1:${port}/health`)
  t.equal(response.status, 200, await response.text())
})

t.test('a request from before the shutdown gets the last response on its connection, even an error', async t => {
  const app = buildService({ name: 'test' })
  const stopping = Promise.withResolvers<void>()
  let waitingCount = 0
  app.addHook('preClose', async () => stopping.resolve())
  app.get('/:outcome', async ({ url }) => {
    waitingCount++
    await stopping.promise
    if (url === '/failure') throw new BazaarError('PAYMENT_DOWN', 'try again')
    return {}
  })

  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  const responses = Promise.all([fetch(`${url}/success`), fetch(`${url}/failure`)])
  await waitFor('both requests to arrive', () => waitingCount === 2)
  await app.close()

  t.strictSame(
    (await responses).map(({ status, headers }) => `${status} ${headers.get('connection')}`),
    ['200 close', '503 close'],
  )
})

t.test('the health route responds, and metrics are computed on request', async t => {
  const app = buildShop()
  t.equal((await app.inject('/health')).statusCode, 200)
  const metrics = await app.inject('/metrics')
  t.match(metrics.headers['content-type'], /^text\/plain/)
  t.match(metrics.body, /^# TYPE answer gauge\nanswer 42$/m)
  t.match(metrics.body, /^# TYPE process_cpu_seconds_total counter\nprocess_cpu_seconds_total [\d.]+$/m)
  t.match(metrics.body, /^process_resident_memory_bytes \d+$/m)
  await app.close()
})

t.test('a process that is out of file descriptors still reports its memory', async t => {
  t.capture(process.memoryUsage, 'rss', () => {
    throw Object.assign(new Error('EMFILE: too many open files, uv_resident_set_memory'), { code: 'EMFILE' })
  })
  t.ok(getRssMiB() > 10)

  const app = buildShop()
  t.match((await app.inject('/metrics')).body, /^process_resident_memory_bytes \d+$/m)
  await app.close()
})

t.test('the configuration is parsed and validated by its schema', async t => {
  const schema = Type.Object({
    ...commonEnvSchema,
    PORT: Type.Integer({ minimum: 0, maximum: 65535, default: 8080 }),
    NOTE: Type.Optional(Type.String()),
  })
  const required = { BAZAAR_NAME: 'order-1', BAZAAR_DATA: '/data' }
  const config = readConfig(schema, { ...required, PORT: '80', NOTE: '', OTHER: 'x' })
  t.strictSame(config, { ...required, BAZAAR_REPLICAS: 3, BAZAAR_ON_MACHINES: 0, BAZAAR_SUPERVISED: 0, PORT: 80 })
  t.ok(Object.isFrozen(config))

  const invalidCases: [Record<string, string>, string][] = [
    [{ BAZAAR_DATA: '/data' }, 'BAZAAR_NAME is missing: it must be a name such as order-1'],
    [{ ...required, BAZAAR_DATA: 'data' }, 'BAZAAR_DATA must be an absolute path, got "data"'],
    [{ ...required, PORT: 'http' }, 'PORT must be a whole number 0..65535, got "http"'],
    [{ ...required, PORT: '0x50' }, 'PORT must be a whole number 0..65535, got "0x50"'],
    [{ ...required, PORT: '65536' }, 'PORT must be 0..65535, got 65536'],
  ]

  for (const [environment, message] of invalidCases) {
    t.throws(() => readConfig(schema, environment), new ConfigError(message), message)
  }
})

t.test('createValidator applies the same rules, and truncates long values in messages', async t => {
  const List = Type.Array(Type.Object({ price: Type.Number({ minimum: 0 }) }), { minItems: 1 })
  const validate = createValidator(List, 'the file')
  t.throws(() => validate([{ price: -1 }]), { message: '0.price must be at least 0, got -1' })
  t.throws(() => validate([{}]), { message: '0.price is missing: it must be a number of at least 0' })
  t.throws(() => validate('x'.repeat(500)), { message: /^the file must be an array.*, got "x{79}…$/ })
})

/** Sends one request per connection and finishes its response. Returns the connections. */
function serveRequests(scheduler: FairScheduler, method: string, count: number): PassThrough[] {
  return Array.from({ length: count }, () => {
    const [socket, response] = [new PassThrough(), new EventEmitter()]
    scheduler.onRequest({ method, socket } as never, response as never)
    response.emit('finish')
    return socket
  })
}

const countPaused = (sockets: PassThrough[]) => sockets.filter(socket => socket.isPaused()).length

t.test('from the 256th request of a turn, connections are paused, and then resume 16 at a time', async t => {
  const scheduler = new FairScheduler(() => true)
  t.equal(countPaused(serveRequests(scheduler, 'GET', 255)), 0)
  const sockets = serveRequests(scheduler, 'GET', 17)
  t.equal(countPaused(sockets), 17)

  await flushPromises()
  t.strictSame([countPaused(sockets), sockets.at(-1)?.isPaused()], [1, true])
  await flushPromises()
  t.equal(countPaused([...sockets, ...serveRequests(scheduler, 'GET', 1)]), 0)
})

t.test('without capacity, only writers are paused, and they resume once there is some', async t => {
  t.capture(performance, 'now', () => 5000)
  let hasCapacity = false
  const scheduler = new FairScheduler(() => hasCapacity)
  const writers = serveRequests(scheduler, 'POST', 2)
  const readers = ['GET', 'HEAD'].flatMap(method => serveRequests(scheduler, method, 1))
  t.strictSame([countPaused(writers), countPaused(readers)], [2, 0])

  hasCapacity = true
  await Promise.all(writers.map(socket => new Promise(resolve => socket.once('resume', resolve))))
  t.equal(countPaused(writers), 0)
})

t.test('4,096 pipelined requests may queue, and a response or a closed connection makes room', async t => {
  const tracker = new PendingRequestTracker()
  const [flooder, other] = [new PassThrough(), new PassThrough()]
  for (const socket of [flooder, other]) tracker.onConnection(socket as never)
  const handled: EventEmitter[] = []
  const add = (socket: PassThrough) => {
    const response = Object.assign(new EventEmitter(), { req: { complete: true } })
    return tracker.add({ socket } as never, response as never, () => handled.push(response))
  }
  const countAccepted = (socket: PassThrough) => Array.from({ length: 5000 }, () => add(socket)).filter(Boolean).length

  t.strictSame([countAccepted(flooder), handled.length], [1 + 4096, 1], 'the first is in progress')
  t.equal(countAccepted(other), 1, "a request that needn't queue is still handled")

  handled[0]?.emit('finish')
  await flushPromises()
  t.strictSame([countAccepted(other), handled.length], [1, 3])
  flooder.emit('close')
  t.equal(countAccepted(other), 4096 - 1)
})

t.test('of more than 512 throttled connections with unparsed requests, the oldest is closed', async t => {
  const throttle = new ReadThrottle(() => false)
  throttle.activate()
  const sockets = Array.from({ length: 513 }, () => new PassThrough())
  for (const socket of sockets) {
    throttle.onConnection(socket as never)
    socket.emit('data', Buffer.from('GET / HTTP/1.1\r\n\r\n'))
  }

  t.strictSame(
    sockets.flatMap((socket, index) => (socket.destroyed ? index : [])),
    [0],
  )
})

t.test('a full disk is named, without the path of the file', async t => {
  const response = await buildShop().inject('/no-space')
  const message = "the shop's disk is full; free up some space"
  t.strictSame(response.json(), { error: { code: 503, reason: 'OVERLOADED', message } })
})
