import { on, once } from 'node:events'
import { createServer, type RequestListener, type ServerResponse } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { text } from 'node:stream/consumers'
import tap, { type Test } from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { maxStreamLineBytes, RetryingRequester, streamShopEvents } from '../src/index.ts'

/** Starts a server that uses these handlers in turn. Later requests wait for the test to respond. */
async function setUp(t: Test, ...handlers: RequestListener[]) {
  const keys: unknown[] = []
  const server = createServer((request, response) => {
    keys.push(request.headers['idempotency-key'])
    handlers.shift()?.(request, response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const requester = new RetryingRequester(url, { token: 'secret', connections: 1, timeoutMs: 20_000 })
  t.teardown(async () => {
    await requester.close()
    server.close().closeAllConnections()
  })

  const requests = on(server, 'request')
  const nextResponse = async (): Promise<ServerResponse> => (await requests.next()).value[1]
  return { url, server, requester, keys, nextResponse }
}

function respond(status: number, body: string, headers = {}): RequestListener {
  return (_, response) => response.writeHead(status, headers).end(body)
}

function fail(code: number, reason: string, headers = {}): RequestListener {
  return respond(code, JSON.stringify({ error: { code, reason, message: reason } }), headers)
}

const succeed = respond(200, '{"data":{}}')
const cutMidway: RequestListener = (_, response) => response.write('{"da', () => response.destroy())
const orderStream = { type: 'order', path: '/events' }

tap.test('a write that may have been received is repeated only if that is safe', async t => {
  for (const failure of [cutMidway, respond(502, '<html>'), fail(503, 'NO_QUORUM')]) {
    const { requester, keys } = await setUp(t, failure, failure, succeed)
    const error = await requester.call('POST', '/x').catch(error => error)
    t.strictSame(keys, [error.idempotencyKey])
    await t.resolves(requester.call('POST', '/x', '{}', { isRepeatable: true }))
  }

  const { requester, keys } = await setUp(t, fail(429, 'TOO_MANY_REQUESTS'), fail(503, 'UPGRADING'), cutMidway)
  await t.rejects(requester.call('POST', '/x'), { name: 'ConnectionError' })
  t.equal(keys.length, 3, 'a request that was rejected untouched is repeated')
})

tap.test("an answer that a retry won't change is an error that says what came back", async t => {
  const cases: [RequestListener, object][] = [
    [respond(301, '', { location: '/new' }), { status: 301, message: /redirect to \/new/ }],
    [respond(200, '<h1>Sign in'), { name: 'ConnectionError', message: /status 200 .*<h1>Sign in/ }],
    [respond(200, '{"ok":true}'), { message: /unexpected body.*ok/ }],
    [respond(200, ''), { message: /empty body/ }],
    [respond(403, 'Blocked'), { status: 403, message: /Blocked/ }],
    [fail(409, 'NEWER'), { name: 'BazaarError', reason: 'NEWER', code: 409 }],
  ]

  for (const [handler, expected] of cases) {
    const { requester } = await setUp(t, handler, handler, handler)
    await t.rejects(requester.get('/x'), expected)
    await t.rejects(requester.bytes('GET', '/x', undefined, { expectedType: 'image/' }), expected)
    await t.rejects(streamShopEvents(requester, orderStream, {}).next(), expected)
  }
})

tap.test('nothing is retried before Retry-After', async t => {
  const { requester } = await setUp(t, fail(503, 'OVERLOADED', { 'retry-after': 60 }), succeed)
  await t.rejects(requester.get('/x'), { reason: 'OVERLOADED', retryAfterMs: 60_000 })
})

tap.test('a timeout, a signal and close() each end a write with its key, even one that is queued', async t => {
  const { requester, nextResponse } = await setUp(t)
  const write = (key: string, options = {}) =>
    requester.call('POST', '/x', '{}', { ...options, headers: { 'idempotency-key': key } }).catch(error => error)
  const open = write('open')
  await nextResponse()
  assertShape(t, await write('late', { timeoutMs: 10 }), { message: /within 10 ms/, idempotencyKey: 'late' })

  const signal = AbortSignal.timeout(10)
  assertShape(t, await write('aborted', { signal }), { name: 'TimeoutError', idempotencyKey: 'aborted' })
  t.equal((await write('other', { signal })).idempotencyKey, undefined, "no write gets another's key")

  await requester.close()
  assertShape(t, await open, { message: /client is closed/, idempotencyKey: 'open' })
  assertShape(t, await write('after'), { message: /client is closed/ })
})

const unsent = { name: 'ConnectionError', message: /POST \/x: not sent, .* ms$/, isOutcomeUnknown: false }

tap.test("writes that end in the queue didn't happen, and cost no connection", async t => {
  const { server, requester, keys, nextResponse } = await setUp(t)
  let connections = 0
  server.on('connection', () => connections++)
  const write = (options: object) => requester.call('POST', '/x', '{}', options).catch(error => error)
  const first = write({ headers: { 'idempotency-key': 'first' } })
  const firstResponse = await nextResponse()

  assertShape(t, await write({ timeoutMs: 10, isRepeatable: true }), unsent)
  t.equal((await write({ signal: AbortSignal.timeout(10) })).isOutcomeUnknown, undefined)
  await t.rejects(requester.send('GET', '/x', undefined, { timeoutMs: 10 }))

  const last = write({ headers: { 'idempotency-key': 'last' } })
  firstResponse.end('{"data":{}}')
  const lastResponse = await nextResponse()
  lastResponse.end('{"data":{}}')
  t.hasStrict([await first, await last], [{ status: 200 }, { status: 200 }])
  t.strictSame({ keys, connections }, { keys: ['first', 'last'], connections: 1 })
})

tap.test('a write that has waited for over 80% of its time is neither sent nor retried', async t => {
  const { requester, keys, nextResponse } = await setUp(t, () => {}, succeed, succeed)
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const write = (key: string, timeoutMs: number) =>
    requester.call('POST', '/x', '{}', { timeoutMs, headers: { 'idempotency-key': key } }).catch(error => error)
  const [first, late, inTime] = [write('first', 100_000), write('late', 99_999), write('in time', 100_000)]

  const response = await nextResponse()
  nowMs = 80_000
  response.end('{"data":{}}')
  assertShape(t, await late, unsent)
  t.hasStrict([await first, await inTime], [{ status: 200 }, { status: 200 }])
  t.strictSame(keys, ['first', 'in time'])
})

tap.test("a write whose connection is never established didn't happen", async t => {
  const silentServer = createTcpServer(socket => t.teardown(() => socket.destroy()))
  await once(silentServer.listen(0, '127.0.0.1'), 'listening')
  const requester = new RetryingRequester(`https://127.0.0.1:${(silentServer.address() as AddressInfo).port}`, {})
  const accepted = once(silentServer, 'connection')

  assertShape(t, await requester.call('POST', '/x', '{}', { timeoutMs: 50 }).catch(error => error), unsent)
  await accepted
  await requester.close()
  silentServer.close()
})

tap.test("a retry that ends in the queue doesn't hide that the first attempt may have happened", async t => {
  const { requester, nextResponse } = await setUp(t)
  const outcome = requester.call('POST', '/x', '{}', { timeoutMs: 1500, isRepeatable: true }).catch(error => error)
  const response = await nextResponse()
  requester.get('/blocking').catch(() => {})
  response.destroy()
  assertShape(t, await outcome, { message: /other side closed/, isOutcomeUnknown: true })
})

tap.test('a stream delivers an event that was cut off once, and close() ends it', async t => {
  const send = (body: string) => respond(200, body, { 'content-type': 'text/event-stream' })
  const event = 'id: 1\nevent: order\ndata: {}\n'
  const { requester, nextResponse } = await setUp(t, send(event), send(`${event}\n`))
  const events = Array.fromAsync(streamShopEvents(requester, orderStream, {}))
  for (let count = 0; count < 3; count++) await nextResponse()
  await requester.close()
  t.strictSame(await events, [{ position: 1 }])
})

tap.test('a stream may use any spelling that the standard allows', async t => {
  const body = ': comment\r\nid:1\r\ndata:{"a":\r\ndata: "é"}\r\nevent:order\r\n\r\n'
  const { requester, nextResponse } = await setUp(t, respond(200, body, { 'content-type': 'text/event-stream' }))
  const events = Array.fromAsync(streamShopEvents(requester, orderStream, {}))
  for (let count = 0; count < 2; count++) await nextResponse()
  await requester.close()
  t.strictSame(await events, [{ a: 'é', position: 1 }])
})

tap.test('a stream fails on an event that is too long, even if its lines are short', async t => {
  const line = `data: ${'x'.repeat(1024)}\n`
  const body = line.repeat((2 * maxStreamLineBytes) / 1024)
  const send = respond(200, body, { 'content-type': 'text/event-stream' })
  const { requester } = await setUp(t, send, fail(400, 'INVALID'))
  await t.rejects(Array.fromAsync(streamShopEvents(requester, orderStream, {})), { message: /max buffer size/ })
})

tap.test("requests go below the URL's path, and a download that is cut short throws", async t => {
  const echo: RequestListener = (request, response) => response.end(request.url)
  for (const path of ['/merch', '/merch/']) {
    const requester = new RetryingRequester((await setUp(t, echo, echo, cutMidway)).url + path, {})
    t.teardown(() => requester.close())
    t.equal(await requester.text('/metrics'), '/merch/metrics')
    t.equal(await text(await requester.download('/file')), '/merch/file')
    await t.rejects(requester.download('/file').then(text), { name: 'ConnectionError' })
  }
})

tap.test("an earlier rejection doesn't hide that a write which timed out may have happened", async t => {
  const { requester, nextResponse } = await setUp(t, fail(429, 'TOO_MANY_REQUESTS'))
  const outcome = requester.call('POST', '/tokens', '{}', { timeoutMs: 1500 }).catch(error => error)
  await nextResponse()
  assertShape(t, await outcome, { name: 'ConnectionError', message: /no response/ })
})
