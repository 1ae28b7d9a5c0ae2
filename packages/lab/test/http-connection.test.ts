import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { mockDns, openConnection, send, serve } from './connections.ts'

const describeError = ({ name, message }) => `${name}: ${message}`
const countTimers = () => process.getActiveResourcesInfo().filter(type => type === 'Timeout').length

t.test('a connection sends the request and reads the status, cache status, and body', async t => {
  const url = await serve(t, async (request, response) => {
    const { method, url, headers } = request
    const body = await text(request)
    const seen = JSON.stringify({ method, url, key: headers['idempotency-key'], type: headers['content-type'], body })
    response.writeHead(201, { 'content-length': seen.length, 'Cache-Status': 'bazaar; hit' }).end(seen)
  })

  const request = { method: 'POST', path: '/orders', json: '{"a":1}', key: 'k-1' } as const
  const connection = openConnection(t, `${url}/store`)
  const response = await connection.send(request)
  t.strictSame([response.status, response.cacheStatus], [201, 'bazaar; hit'])

  const seen = { method: 'POST', url: '/store/orders', key: 'k-1', type: 'application/json', body: '{"a":1}' }
  t.strictSame(JSON.parse(response.body), seen)
})

t.test('a broken connection reports why, and the next request reconnects', async t => {
  let closed: Promise<unknown> | null = null
  const url = await serve(t, (request, response) => {
    if (request.url === '/reset') {
      request.socket.destroy()
    } else if (request.url === '/half') {
      response.writeHead(200, { 'content-length': 9 }).write('x', () => response.destroy())
    } else {
      closed = once(request.socket, 'close')
      response.end('fine', () => request.socket.end())
    }
  })

  const connection = openConnection(t, url)
  const message = 'GET /reset: other side closed'
  assertShape(t, await send(connection, '/reset'), { name: 'ConnectionError', message })
  assertShape(t, await send(connection, '/half'), { message: 'GET /half: other side closed' })
  t.hasStrict(await send(connection, '/fine'), { status: 200, body: 'fine' })

  await closed
  t.hasStrict(await send(connection, '/fine'), { status: 200, body: 'fine' }, 'it reconnects after an idle close')

  const closedServer = createServer().listen(0, '127.0.0.1')
  await once(closedServer, 'listening')
  const address = `127.0.0.1:${(closedServer.address() as AddressInfo).port}`
  await once(closedServer.close(), 'close')
  assertShape(t, await send(openConnection(t, `http://${address}`), '/'), {
    message: `GET /: connect ECONNREFUSED ${address}`,
  })
})

t.test('a response that never starts or never ends times out', async t => {
  let isHealthy = false
  const url = await serve(t, (request, response) => {
    if (isHealthy) response.end('fine')
    else if (request.url === '/half') response.writeHead(200, { 'content-length': 100 }).write('{"data":')

    if (isHealthy || request.url !== '/trickle') return
    const trickle = setInterval(() => response.write(' '), 20)
    response.on('close', () => clearInterval(trickle))
  })

  const connection = openConnection(t, url, 100)
  for (const path of ['/nothing', '/half', '/trickle']) {
    assertShape(t, await send(connection, path), {
      name: 'ConnectionError',
      message: `GET ${path}: no response within 0.1 s`,
    })
  }

  isHealthy = true
  t.hasStrict(await send(connection, '/'), { status: 200, body: 'fine' })
})

t.test('a request has only the headers that it needs', async t => {
  const url = await serve(t, (request, response) => response.end(JSON.stringify(request.headers)))
  const connection = openConnection(t, url)
  const echoHeaders = async request => JSON.parse((await connection.send(request)).body)

  const always = { host: new URL(url).host, connection: 'keep-alive', 'user-agent': 'bazaar-bench' }
  t.strictSame(await echoHeaders({ method: 'GET', path: '/' }), always)
  t.strictSame(await echoHeaders({ method: 'POST', path: '/', json: '"é"', key: 'k', token: 'secret' }), {
    ...always,
    'content-type': 'application/json',
    'content-length': '4',
    'idempotency-key': 'k',
    authorization: 'Bearer secret',
  })
})

t.test('an informational response is skipped, along with its headers', async t => {
  const url = await serve(t, (request, response) => {
    request.socket.write('HTTP/1.1 103 Early Hints\r\ncache-status: early\r\nretry-after: 9\r\n\r\n')
    response.writeHead(503, { 'retry-after': '2' }).end('busy')
  })

  const expected = { status: 503, cacheStatus: '', retryAfterMs: 2000, body: 'busy' }
  t.strictSame(await send(openConnection(t, url), '/'), expected)
})

t.test('a body is decoded without its byte order mark, even if its characters are split into chunks', async t => {
  const url = await serve(t, (_, response) => {
    for (const byte of Buffer.from('\ufeffCafé 🐧')) response.write(Buffer.of(byte))
    response.end()
  })

  const connection = openConnection(t, url)
  for (const label of ['first', 'second']) t.hasStrict(await send(connection, '/'), { body: 'Café 🐧' }, label)
})

t.test('a request that times out while it waits for the connection fails at once, and is never sent', async t => {
  const paths = []
  const url = await serve(t, (request, response) => {
    paths.push(request.url)
    response.end('fine')
  })
  const lookup = Promise.withResolvers()
  mockDns(t, onFound => void lookup.promise.then(onFound))

  const connection = openConnection(t, url.replace('127.0.0.1', 'shop.test'), 300)
  const errors = await Promise.all([send(connection, '/connecting'), send(connection, '/queued')])
  t.strictSame(errors.map(describeError), [
    'ConnectionError: GET /connecting: no response within 0.3 s',
    'ConnectionError: GET /queued: no response within 0.3 s',
  ])

  lookup.resolve(null)
  t.hasStrict(await send(connection, '/next'), { body: 'fine' })
  t.strictSame(paths, ['/next'])
})

t.test('a response over the size limit fails, and the next request reconnects', async t => {
  const body = 'x'.repeat(1024)
  const url = await serve(t, (request, response) =>
    Readable.from(request.url === '/' ? body : [body, 'x']).pipe(response),
  )

  const connection = openConnection(t, url, undefined, 1024)
  t.equal(
    describeError(await send(connection, '/large')),
    'ConnectionError: GET /large: Response content exceeded max size',
  )
  t.hasStrict(await send(connection, '/'), { body }, 'a response of exactly the limit is read')
})

t.test('closing a connection fails its running, queued, and later requests', async t => {
  const arrival = Promise.withResolvers()
  const connection = openConnection(t, await serve(t, request => arrival.resolve(request.socket)))
  const results = [send(connection, '/running'), send(connection, '/queued')]
  const socketClosed = once(await arrival.promise, 'close')

  connection.close()
  results.push(send(connection, '/later'))
  t.strictSame(
    (await Promise.all(results)).map(describeError),
    ['/running', '/queued', '/later'].map(path => `ConnectionError: GET ${path}: The client is destroyed`),
  )
  await socketClosed
})

t.test("an invalid request is rejected without quoting its headers, and doesn't affect the next one", async t => {
  const connection = openConnection(t, await serve(t, (_, response) => response.end('fine')))
  const sendInvalid = request => connection.send({ method: 'GET', path: '/', ...request }).catch(describeError)

  t.equal(await sendInvalid({ token: 'sec\nret' }), 'ConnectionError: GET /: invalid authorization header')
  t.equal(await sendInvalid({ key: '🐧' }), 'ConnectionError: GET /: invalid idempotency-key header')
  t.equal(await sendInvalid({ path: '/a b' }), 'ConnectionError: GET /a b: invalid request path')
  t.hasStrict(await send(connection, '/'), { body: 'fine' })
})

t.test('a finished request leaves no timer that would keep the process running', async t => {
  const connection = openConnection(t, await serve(t, (_, response) => response.end()))
  const timerCount = countTimers()

  for (const path of ['/', '/not valid']) {
    await send(connection, path)
    t.equal(countTimers(), timerCount, path)
  }
})
