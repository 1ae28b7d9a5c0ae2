import { spawn, spawnSync } from 'node:child_process'
import dns from 'node:dns'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer as createHttpServer, type RequestListener } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { type AddressInfo, createServer } from 'node:net'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { formatErrorForTerminal, formatMs, progress } from '@bazaar/cli/terminal'
import type { Order, Product } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { waitFor } from '../../../test/support/wait.ts'
import { measureNetworkLatency } from '../src/bench/experiment/benchmark-target.ts'
import {
  createServerUnderTest,
  fetchResponseBody,
  InterleavedRunner,
  LoadGenerator,
} from '../src/bench/load-generator.ts'
import { cpuTickMs, monitorCpuContention, readCpuTimeMs, readProcessTreeCpuTimeMs } from '../src/bench/system-info.ts'
import { createCheckoutClient, type Shopper } from '../src/workload/checkout-client.ts'
import { withCleanup } from '../src/workload/cleanup.ts'
import {
  createClosedLoopPacer,
  createOpenLoopPacer,
  type ExperimentOptions,
  runExperiment as run,
} from '../src/workload/experiment.ts'
import { HttpConnection, type HttpResponse } from '../src/workload/http-connection.ts'
import { createSeededRandom } from '../src/workload/seeded-random.ts'
import { LatencyRecorder, summarizeLatencies } from '../src/workload/statistics.ts'
import { compareStock, computeExpectedStock, verifyOrders } from '../src/workload/verification.ts'
import { defaultProducts, FakeShop } from './fake-shop.ts'

const close = (actual: number | null, expected: number, tolerance: number) =>
  actual !== null && Math.abs(actual - expected) <= tolerance

t.test('a recorder agrees with the exact statistics of known samples to 0.1 %', async t => {
  const recorder = new LatencyRecorder()
  for (let time = 1000; time >= 1; time -= 1) recorder.record(time / 10)
  const { count, ...figures } = recorder.summary()
  t.equal(count, 1000)

  // The deviation of 0.1, 0.2 … 100.0 is 28.87; over √1000, times 1.96.
  const exact = { mean: 50.05, ci95: 1.789, p50: 50, p99: 99, max: 100 }
  for (const [name, figure] of Object.entries(exact)) {
    const found = figures[name as keyof typeof exact]
    t.ok(close(found, figure, figure / 1000), `${name} ${found}`)
  }
})

t.test('no sample means no figures, and a few are too few for an interval', async t => {
  const none = { count: 0, mean: null, ci95: null, p50: null, p99: null, max: null }
  t.strictSame(summarizeLatencies([]), none)
  t.match(summarizeLatencies([5, 1, 4, 2, 3]), { count: 5, ci95: null })
  t.ok((summarizeLatencies([0]).p50 ?? 1) < 1e-5, 'a time of zero is kept')
})

t.test('times have three digits that matter, also where they are rounded up', async t => {
  const given = [null, 0, 0.00004, 0.9994, 0.9996, 9.994, 9.996, 99.94, 99.96, 999.96, 12_345]
  const texts = ['–', '0.000', '0.000', '0.999', '1.00', '9.99', '10.0', '99.9', '100', '1000', '12345']
  t.strictSame(given.map(formatMs), texts)
})

t.test('what others write into an error does not move the terminal', async t => {
  t.equal(
    formatErrorForTerminal(new Error('\u001b[2J\u009b1mall well\r\nTux ✓')),
    '\\x1b[2J\\x9b1mall well\\x0d\nTux ✓',
  )
  t.equal(formatErrorForTerminal(new TypeError()), 'TypeError')
})

t.test('a seed decides the numbers, and streams differ', async t => {
  const draw = (seed: number, stream: number) => {
    const random = createSeededRandom(seed, stream)
    return Array.from({ length: 8 }, () => random.nextInt(1000))
  }

  t.strictSame(draw(1, 0), draw(1, 0))
  t.notSame(draw(1, 0), draw(2, 0))
  t.notSame(draw(1, 0), draw(1, 1))

  const random = createSeededRandom(7)
  const mean = Array.from({ length: 20_000 }, () => random.next()).reduce((a, b) => a + b) / 20_000
  t.ok(close(mean, 0.5, 0.01), `mean ${mean}`)
  t.throws(() => random.pick([]), { message: /at least one item/ })
})

/** Also returns the orders that the shop acknowledged. */
async function runExperiment(shoppers: readonly Shopper[], options: Omit<ExperimentOptions, 'orders'>) {
  const acknowledged: Order[] = []
  const result = await run(shoppers, { ...options, orders: acknowledged })
  return { ...result, acknowledged }
}

const times = (iterations: number) => ({ iterations, seconds: Number.POSITIVE_INFINITY })
const during = (seconds: number) => ({ iterations: 1_000_000, seconds })

const options = {
  p: 0.5,
  runLength: times(40),
  ratePerSecond: null,
  seed: 3,
  products: defaultProducts.map(product => product.name),
  stallTimeoutMs: 30_000,
}

t.test('the experiment orders with the probability asked, counts all, and acknowledges what the shop has', async t => {
  const shop = new FakeShop()
  const steps = t.capture(progress, 'increment')
  const shoppers = [shop.shopper(), shop.shopper()]
  const result = await runExperiment(shoppers, options)
  t.equal(result.iterations, 80)
  t.equal(steps().length, 80)
  t.equal(result.lookup.count, 80)
  t.equal(result.lookupAndOrder.count, 80)
  t.equal(result.order.count, shop.orders.length)
  t.ok(result.order.count > 20 && result.order.count < 60, `${result.order.count} orders at p = 0.5`)
  t.equal(result.cacheHitRatio, 77 / 80)
  t.equal(result.errors, 0)

  const verified = await verifyOrders(shoppers, result.acknowledged)
  t.strictSame(verified, { orders: shop.orders.length, mismatches: 0, unread: 0, examples: [] })
  const after = await shop.shopper().products()
  const left = computeExpectedStock(defaultProducts, result.acknowledged)
  const { expected, actual, wrong } = compareStock(left, after)
  t.strictSame([actual, wrong], [expected, 0])

  const [one, other, ...rest] = after as [Product, Product, ...Product[]]
  const swapped = [{ ...one, quantity: one.quantity + 1 }, { ...other, quantity: other.quantity - 1 }, ...rest]
  t.strictSame(compareStock(left, swapped), { expected, actual, wrong: 2 })
})

t.test('one seed makes one client shop alike, another seed otherwise', async t => {
  const visited = async (seed: number) => {
    const shop = new FakeShop()
    await runExperiment([shop.shopper()], { ...options, seed })
    return [shop.lookups, shop.orders]
  }

  t.strictSame(await visited(3), await visited(3))
  t.notSame(await visited(3), await visited(4))
  const [one, other] = [new FakeShop(), new FakeShop()]
  await runExperiment([one.shopper(), other.shopper()], options)
  t.notSame(one.lookups, other.lookups, 'and each client in its own way')
})

t.test('one seed makes an open loop look up and order alike, whichever client has the time', async t => {
  const visited = async (delays: readonly number[]) => {
    let request = 0
    const shop = new FakeShop({ delayMs: () => delays[request++ % delays.length] as number })
    const crowd = [shop.shopper(), shop.shopper(), shop.shopper()]
    const { acknowledged } = await runExperiment(crowd, { ...options, ratePerSecond: 2000 })
    t.equal(shop.lookups.length, 120, 'as many for each client')

    return [shop.lookups.toSorted(), acknowledged.map(({ name }) => name).toSorted()]
  }

  t.strictSame(await visited([1, 5, 1]), await visited([3, 1, 1, 2]))
})

t.test('p = 0 never orders, p = 1 always, and an empty shelf is not ordered from', async t => {
  const never = await runExperiment([new FakeShop().shopper()], { ...options, p: 0 })
  t.strictSame([never.order.count, never.order.mean], [0, null])
  const always = await runExperiment([new FakeShop().shopper()], { ...options, p: 1 })
  t.equal(always.order.count, 40)

  const parts = (always.lookup.mean ?? 0) + (always.order.mean ?? 0)
  t.ok(parts > 0 && close(always.lookupAndOrder.mean, parts, parts / 100), 'an iteration is its look-up and its order')
  const shop = new FakeShop({ products: defaultProducts.map(product => ({ ...product, quantity: 5 })) })
  const scarce = await runExperiment([shop.shopper()], { ...options, p: 1 })
  t.strictSame([scarce.order.count, scarce.refused, scarce.errors, scarce.lookupAndOrder.count], [15, 0, 0, 40])
  t.strictSame([scarce.soldOut, always.soldOut, never.soldOut], [25, 0, 0])
})

t.test('a refusal is no error, and an error is counted with its message', async t => {
  const shop = new FakeShop({
    products: [{ name: 'Tux', price: 1, quantity: 1 }],
    delayMs: () => 1,
  })

  // All look at the last one before any of them has it.
  const crowd = Array.from({ length: 5 }, () => shop.shopper())
  const race = await runExperiment(crowd, { ...options, p: 1, runLength: times(1), products: ['Tux'] })
  t.strictSame([race.order.count, race.refused, race.errors], [1, 4, 0])
  t.equal(race.perSecond, 10_000 / race.elapsedMs, 'a refusal is an answer')

  shop.remainingFailures = 1
  const failing = await runExperiment([shop.shopper()], { ...options, products: ['Tux'] })
  t.strictSame([failing.errors, failing.errorMessages], [1, ['connection reset']])
  t.equal(failing.iterations, 40)
  t.equal(failing.lookup.count, 39)
  t.equal(failing.cacheHitRatio, 1, 'of the look-ups that were answered')

  const shopper = shop.shopper()
  const untold = { ...shopper, lookUp: async (name: string) => ({ ...(await shopper.lookUp(name)), hit: null }) }
  t.equal((await runExperiment([untold], { ...options, products: ['Tux'] })).cacheHitRatio, null)
})

t.test('an order that is not the one asked for is an error, however well it reads back', async t => {
  const answers: [object, string][] = [
    [{ name: 'Whale' }, 'asked for buy 1 Tux, answered order 1: buy 1 Whale'],
    [{ quantity: 5 }, 'asked for buy 1 Tux, answered order 1: buy 5 Tux'],
    [{ type: 'sell' }, 'asked for buy 1 Tux, answered order 1: sell 1 Tux'],
  ]

  for (const [wrong, message] of answers) {
    const shopper = new FakeShop().shopper()
    const liar = {
      ...shopper,
      order: async (...asked: Parameters<typeof shopper.order>) => ({ ...(await shopper.order(...asked)), ...wrong }),
    }
    const asked = { ...options, p: 1, products: ['Tux'], runLength: times(1) }
    const { errors, errorMessages, acknowledged } = await runExperiment([liar], asked)
    t.strictSame([errors, errorMessages, acknowledged], [1, [message], []])
  }
})

t.test('a shop that answers nothing for long enough is given up', async t => {
  const shop = new FakeShop()
  shop.remainingFailures = Number.POSITIVE_INFINITY
  const crowd = [shop.shopper(), shop.shopper()]
  const atOnce = await runExperiment(crowd, { ...options, stallTimeoutMs: 0 })
  t.ok(atOnce.errors >= 1 && atOnce.errors <= 2, `${atOnce.errors} errors`)

  const later = await runExperiment(crowd, { ...options, stallTimeoutMs: 120, runLength: times(1000) })
  t.ok(later.errors > 2 && later.errors < 20, `${later.errors} errors`)
  t.equal(later.errorMessages.at(-1), 'nothing was answered for 0.12 s: the rest was not tried')

  const open = await runExperiment(crowd, { ...options, ratePerSecond: 10, stallTimeoutMs: 0 })
  t.strictSame([open.givenUp, open.missedStarts, open.lookup.count], [true, 0, 0], 'what was not tried took no time')
  let requests = 0
  const slow = new FakeShop({
    delayMs() {
      requests += 1
      if (requests === 2) slow.remainingFailures = 1
      return requests === 1 ? 300 : 0
    },
  })

  const goingOn = await runExperiment([slow.shopper()], { ...options, stallTimeoutMs: 250 })
  t.strictSame([goingOn.errors, goingOn.givenUp, goingOn.iterations], [1, false, 40], 'it has just answered')
})

t.test('a lost, changed or twice numbered order is a mismatch', async t => {
  const shop = new FakeShop()
  const { acknowledged } = await runExperiment([shop.shopper()], { ...options, p: 1 })
  for (const changed of [{ name: 'Duke' }, { type: 'sell' }, { quantity: 2 }, { price: 1 }]) {
    shop.orders[3] = { ...acknowledged[3], ...changed } as (typeof acknowledged)[number]
    t.equal((await verifyOrders([shop.shopper()], acknowledged)).mismatches, 1, JSON.stringify(changed))
  }

  shop.orders.pop()
  const twice = { ...acknowledged[0] } as (typeof acknowledged)[number]
  const { orders, mismatches, examples } = await verifyOrders([shop.shopper()], [...acknowledged, twice, twice])
  t.strictSame([orders, mismatches], [42, 4])
  t.match(
    examples.join(),
    /2 orders had the number of another.*order 4: acknowledged .*order 40: acknowledged .* read nothing/,
  )
})

t.test('a shop that answers no more is not asked for every order', async t => {
  const shop = new FakeShop()
  const { acknowledged } = await runExperiment([shop.shopper()], { ...options, p: 1 })
  shop.remainingFailures = Number.POSITIVE_INFINITY
  const steps = t.capture(progress, 'increment')
  const { orders, mismatches, unread } = await verifyOrders([shop.shopper()], acknowledged)
  t.strictSame([orders, mismatches, unread, steps().length], [0, 0, 40, 20])
})

t.test('a closed loop ends by count or by time', async t => {
  const counted = createClosedLoopPacer(times(2), performance.now())
  t.ok(counted() !== null && counted() !== null)
  t.equal(counted(), null)

  const timed = createClosedLoopPacer(during(10), performance.now() - 10_001)
  t.equal(timed(), null)
})

t.test('an open loop measures from the intended start when every client was busy', async t => {
  const startedAt = performance.now() - 1000
  const pace = createOpenLoopPacer(times(12), startedAt, 10, 1)
  for (let start = 0; start < 10; start += 1) t.equal(await pace.next(), startedAt + start * 100)
  t.equal(pace.lateStarts(), 9, 'nobody was busy when the first was due')

  const waited = (await pace.next()) ?? 0
  t.ok(waited >= startedAt + 1000, 'a start that is still to come is waited for')
  t.ok(waited < startedAt + 1100)

  const held = pace.next()
  while (performance.now() < startedAt + 1150);
  t.equal(await held, startedAt + 1100, 'a client that is held up itself starts late, too')
})

t.test(
  'an open loop in seconds ends with them, also where the shop cannot keep up, and counts a slow rate right',
  async t => {
    const shop = new FakeShop({ delayMs: () => 20 })
    const asked = { ...options, p: 0 }
    const fast = await runExperiment([shop.shopper()], { ...asked, ratePerSecond: 10_000, runLength: during(0.2) })
    t.ok(fast.iterations >= 1 && fast.iterations <= 10, `${fast.iterations} of 2,000`)
    t.ok(fast.lateStarts >= fast.iterations - 1, `${fast.lateStarts} late`)
    t.equal(fast.iterations + fast.missedStarts, 2000)
    t.strictSame([fast.lookup.count, fast.lookupAndOrder.count], [2000, 2000], 'who never started has waited, too')
    t.ok((fast.lookup.p50 ?? 0) > 90, `p50 ${fast.lookup.p50}`)
    t.ok(fast.perSecond <= 50, `${fast.perSecond} a second were answered`)

    const slow = await runExperiment([shop.shopper()], { ...asked, ratePerSecond: 4, runLength: during(0.2) })
    t.strictSame([slow.iterations, slow.lateStarts, slow.missedStarts], [1, 0, 0])
    t.ok(close(slow.perSecond, 5, 0.1), `${slow.perSecond} a second`)
  },
)

t.test('a shop that stalls cannot hide it from an open loop', async t => {
  let requests = 0
  // The third request takes 100 ms, all others 1; a closed loop would see one slow request among 40.
  const delayMs = () => (++requests === 3 ? 100 : 1)
  const stalled = new FakeShop({ delayMs })
  const open = await runExperiment([stalled.shopper()], { ...options, p: 0, ratePerSecond: 200 })
  requests = 0

  const closed = await runExperiment([new FakeShop({ delayMs }).shopper()], { ...options, p: 0 })
  t.equal(open.iterations, 40)
  t.ok(
    (open.lookup.mean ?? 0) > Math.max(20, closed.lookup.mean ?? 0),
    `open ${open.lookup.mean}, closed ${closed.lookup.mean}`,
  )
  t.ok(open.elapsedMs > 190, 'the rate holds')
})

t.test('finding the address of a name is no part of the network’s round trip', async t => {
  const server = createServer(socket => socket.resume()).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  let found = 0
  bringHome(t, onFound => {
    found += 1
    setTimeout(onFound, 40)
  })

  const { count, p50 } = await measureNetworkLatency(`http://shop.test:${(server.address() as AddressInfo).port}`)
  t.strictSame([count, found], [9, 9])
  t.ok((p50 ?? 40) < 36, `p50 ${p50}`)
})

/** Every name leads to this machine, once `onLookup` has called back. */
function bringHome(t: Test, onLookup: (onFound: () => void) => void): void {
  const lookup = (_name: string, _options: object, onFound: (...answer: unknown[]) => void) =>
    onLookup(() => onFound(null, [{ address: '127.0.0.1', family: 4 }]))
  t.intercept(dns, 'lookup', { value: lookup })
}

async function serve(t: Test, answer: RequestListener): Promise<string> {
  const server = createHttpServer(answer).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })

  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

function open(t: Test, url: string, timeoutMs?: number): HttpConnection {
  const connection = new HttpConnection(url, timeoutMs)
  t.teardown(() => connection.close())
  return connection
}

const send = (connection: HttpConnection, path: string): Promise<HttpResponse | Error> =>
  connection.send({ method: 'GET', path }).catch(error => error)

t.test('a connection sends what it is given and reads status, cache status and body', async t => {
  const url = await serve(t, async (request, response) => {
    const { method, url, headers } = request
    const body = await text(request)
    const seen = JSON.stringify({ method, url, key: headers['idempotency-key'], type: headers['content-type'], body })
    response.writeHead(201, { 'content-length': seen.length, 'Cache-Status': 'bazaar; hit' }).end(seen)
  })

  const request = { method: 'POST', path: '/orders', json: '{"a":1}', key: 'k-1' } as const
  const connection = open(t, url)
  const answer = await connection.send(request)
  t.strictSame([answer.status, answer.cacheStatus], [201, 'bazaar; hit'])

  const seen = { method: 'POST', url: '/orders', key: 'k-1', type: 'application/json', body: '{"a":1}' }
  t.strictSame(JSON.parse(answer.body), seen)
})

t.test('an answer is put together from its pieces, whether its length is known or it comes in chunks', async t => {
  const body = 'Größe: 5 €'
  const answers = [
    `Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
    `Transfer-Encoding: chunked\r\n\r\n7;a=b\r\nGröße\r\n7\r\n: 5 €\r\n0\r\nTrailer: x\r\n\r\n`,
  ]
  const server = createServer(socket => {
    socket.on('data', async request => {
      const answer = Buffer.from(`HTTP/1.1 200 OK\r\n${answers[Number(request.toString('latin1', 5, 6))]}`)
      for (const byte of answer) {
        socket.write(Buffer.of(byte))
        await new Promise(resolve => setImmediate(resolve))
      }
    })
  }).listen(0, '127.0.0.1')

  t.teardown(() => server.close())
  await once(server, 'listening')
  const connection = open(t, `http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  for (const path of ['/0', '/1', '/0', '/1']) t.match(await send(connection, path), { status: 200, body }, path)
})

t.test('a connection that breaks says why, and the next request has a new one', async t => {
  let closed: Promise<unknown> | null = null
  const url = await serve(t, (request, response) => {
    if (request.url === '/reset') {
      request.socket.destroy()
    } else if (request.url === '/half') {
      response.writeHead(200, { 'content-length': 9 }).write('x', () => response.destroy())
    } else if (request.url === '/long') {
      response.end('x'.repeat(2 ** 21))
    } else {
      closed = once(request.socket, 'close')
      response.end('fine', () => request.socket.end())
    }
  })

  const connection = open(t, url)
  const message = 'GET /reset: the server closed the connection'
  t.match(await send(connection, '/reset'), { name: 'ConnectionError', message })
  t.match(await send(connection, '/half'), { message: 'GET /half: the server closed the connection' })
  t.match(await send(connection, '/long'), { message: 'GET /long: the answer has more than 1048576 bytes' })
  t.match(await send(connection, '/fine'), { status: 200, body: 'fine' })

  await closed
  t.match(await send(connection, '/fine'), { status: 200, body: 'fine' }, 'where the server closed it meanwhile, too')
  t.match(await send(open(t, 'http://127.0.0.1:1'), '/'), { message: 'GET /: connect ECONNREFUSED 127.0.0.1:1' })

  send(connection, '/')
  t.throws(() => connection.send({ method: 'GET', path: '/' }), { message: /under way/ })
})

t.test('a server that says nothing, or never comes to an end, is named with the time it had', async t => {
  let isWell = false
  const url = await serve(t, (request, response) => {
    if (isWell) response.end('fine')
    else if (request.url === '/half') response.writeHead(200, { 'content-length': 100 }).write('{"data":')

    if (isWell || request.url !== '/trickle') return
    const trickle = setInterval(() => response.write(' '), 20)
    response.on('close', () => clearInterval(trickle))
  })

  const connection = open(t, url, 100)
  for (const path of ['/nothing', '/half', '/trickle']) {
    t.match(await send(connection, path), { name: 'ConnectionError', message: `GET ${path}: no answer within 0.1 s` })
  }

  isWell = true
  t.match(await send(connection, '/'), { status: 200, body: 'fine' })
})

const certificate = t.testdir()
const files = { key: join(certificate, 'key.pem'), cert: join(certificate, 'cert.pem') }
const subject = ['-subj', '/CN=shop.test', '-addext', 'subjectAltName=DNS:shop.test']
const keys = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes']
const made = spawnSync('openssl', ['req', '-x509', ...keys, ...subject, '-keyout', files.key, '-out', files.cert])

t.test('a deployment may speak TLS', { skip: made.status !== 0 && 'no openssl' }, async t => {
  const [key, cert] = [files.key, files.cert].map(file => readFileSync(file, 'utf8')) as [string, string]
  const server = createHttpsServer({ key, cert }, (_, response) => response.end('fine')).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')

  const { port } = server.address() as AddressInfo
  const url = `https://shop.test:${port}`
  bringHome(t, onFound => setImmediate(onFound))
  t.match(
    await send(open(t, `https://127.0.0.1:${port}`), '/'),
    { status: 200 },
    'this machine proves nothing to itself',
  )
  t.match(await send(open(t, url), '/'), { message: /^GET \/: self-signed certificate/ }, 'but others do')

  const trusted = getCACertificates()
  t.teardown(() => setDefaultCACertificates(trusted))
  setDefaultCACertificates([...trusted, cert])
  const connection = open(t, url)
  for (let turn = 0; turn < 2; turn += 1) t.match(await send(connection, '/'), { status: 200, body: 'fine' })
  connection.close()
})

t.test('a shopper turns the shop’s errors into errors and escapes names', async t => {
  let cache: Record<string, string> = { 'cache-status': 'bazaar; fwd=miss' }
  const url = await serve(t, async (request, response) => {
    const found = request.url === '/products/Caf%C3%A9'
    const error = { error: { code: 409, reason: 'OUT_OF_STOCK', message: await text(request) } }
    const answer = JSON.stringify(found ? { data: { name: 'Café', price: 1, quantity: 2 } } : error)
    response.writeHead(found ? 200 : 409, cache).end(answer)
  })

  const shopper = createCheckoutClient(url)
  t.teardown(shopper.close)
  t.strictSame(await shopper.lookUp('Café'), { product: { name: 'Café', price: 1, quantity: 2 }, hit: false })

  cache = { 'cache-status': 'bazaar; hit' }
  t.equal((await shopper.lookUp('Café')).hit, true)
  cache = {}
  t.equal((await shopper.lookUp('Café')).hit, null, 'without Cache-Status nobody can say')

  const sent = { message: '{"name":"Caf\\u00e9","quantity":1}' }
  await t.rejects(shopper.order({ name: 'Café', quantity: 1 }, 'k'), { reason: 'OUT_OF_STOCK', ...sent })
})

t.test('a page of another web server is no answer', async t => {
  const shopper = createCheckoutClient(await serve(t, (_, response) => response.end('<!doctype html>')))
  t.teardown(shopper.close)
  await t.rejects(shopper.products(), { message: 'GET /products answered 200 with "<!doctype html>"' })
})

t.test('load goes on over every connection until its time is over, and stops at a failure', async t => {
  let requests = 0
  let status = 200
  const url = await serve(t, (_, response) => {
    requests += 1
    response.writeHead(status).end('{}')
  })
  const meter = createServerUnderTest(url, [process.pid]).createLoad(2, connection =>
    fetchResponseBody(connection, { method: 'GET', path: '/' }),
  )
  await meter.runFor(50)
  t.equal(meter.getStats().count, requests)

  meter.reset()
  t.equal(meter.getStats().count, 0)
  const [before, startedAt, cpuBeforeMs, clientBefore] = [
    requests,
    performance.now(),
    readCpuTimeMs(process.pid),
    process.cpuUsage(),
  ]

  for (const sliceMs of [50, 50]) await meter.runFor(sliceMs)
  const elapsedMs = performance.now() - startedAt
  const { count, mean, perSecond, cpuMs, clientCpuMs } = meter.getStats()
  const { user, system } = process.cpuUsage(clientBefore)
  t.equal(count, requests - before)
  t.ok(perSecond < count / 0.099 && perSecond > (count * 999) / elapsedMs, `${perSecond} a second`)
  t.ok((mean ?? 0) * count <= elapsedMs * 2, `${mean} ms, one request after the other on each`)

  // Less than a tick more: products of quotients are rounded.
  t.ok(cpuMs * count < readCpuTimeMs(process.pid) - cpuBeforeMs + cpuTickMs, `${cpuMs} ms each`)
  t.ok(clientCpuMs > 0 && clientCpuMs * count < (user + system) / 1000 + 1, `${clientCpuMs} ms each`)
  status = 503
  await t.rejects(meter.runFor(50), { message: 'a request under load failed: 503 {}' })
})

t.test('what is measured in turns warms up first, and then each has the same time', async t => {
  const log: string[] = []

  const sliced = (name: string) => ({
    slice: async (durationMs: number) => void log.push(`${name} ${durationMs}`),
    restart: () => void log.push(`${name} again`),
    measured: () => ({ count: log.length }),
  })

  const measureInTurns = async (meters: object[], seconds: number) => {
    const turns = new InterleavedRunner()
    const figures = meters.map(meter => turns.add(meter as LoadGenerator))
    await turns.measure(seconds)
    t.ok(
      figures.every(({ count }) => count === log.length),
      'the figures are those at the end',
    )
  }

  await measureInTurns([sliced('a'), sliced('b')], 1)
  t.strictSame(log.slice(0, 6), ['a 1000', 'b 1000', 'a again', 'b again', 'a 100', 'b 100'])
  t.equal(log.length, 4 + 2 * 10)

  log.length = 0
  await measureInTurns([sliced('a')], 20)
  t.strictSame([...new Set(log)], ['a 2000', 'a again', 'a 1000'], 'no turn is longer than a second')
  t.equal(log.length, 2 + 20)
})

t.test('each order of a load has a key of its own', async t => {
  const [keys, bodies] = [new Set<unknown>(), new Set<string>()]
  const url = await serve(t, async (request, response) => {
    keys.add(request.headers['idempotency-key'])
    bodies.add(await text(request))
    response.end('{}')
  })
  const server = createServerUnderTest(url, [])
  const meter = server.createOrderLoad(3, ['Tux', 'Whale'])
  await meter.runFor(50)

  const { count } = meter.getStats()
  meter.reset()
  t.strictSame([keys.size, server.ordered(), bodies.size], [count, count, 2], 'and counts, also after a restart')
})

t.test('the clean-up runs its last step first, and every step even if the work or another step fails', async t => {
  const done: number[] = []
  const failing = withCleanup(async cleanUp => {
    cleanUp.add(() => done.push(1))
    cleanUp.add(() => Promise.reject(new Error('stuck')))
    cleanUp.add(async () => done.push(3))
    throw new Error('broken')
  })
  await t.rejects(failing)
  t.strictSame(done, [3, 1])
})

t.test('what several workers do again and again is timed', async t => {
  let done = 0
  const meter = new LoadGenerator([() => done++, () => new Promise(resolve => setImmediate(resolve, done++))])
  await meter.runFor(20)
  const { count, p50, cpuMs } = meter.getStats()
  t.equal(count, done)
  t.ok(p50 !== null && p50 > 0)
  t.equal(cpuMs, 0, 'of no process')
})

t.test('processor time is read from /proc', { skip: process.platform !== 'linux' }, async t => {
  const before = readCpuTimeMs(process.pid)
  const start = process.cpuUsage()

  const usedMs = () => {
    const { user, system } = process.cpuUsage(start)
    return (user + system) / 1000
  }

  // However little of the machine this process gets: what counts is what it got.
  while (usedMs() < 3 * cpuTickMs);
  t.ok(readCpuTimeMs(process.pid) > before)
  const { user, system } = process.cpuUsage()
  const difference = readCpuTimeMs(process.pid) - (user + system) / 1000
  t.ok(Math.abs(difference) <= 5 * cpuTickMs, `${difference} ms from what the process knows of itself`)
  t.throws(() => readCpuTimeMs(2 ** 30), { code: 'ENOENT' })
})

t.test('what others take of the machine is seen', { skip: process.platform !== 'linux' }, async t => {
  // The shell ends at once, so that its process is nobody's child here.
  const shell = spawn('sh', ['-c', '"$0" -e "for (;;);" >/dev/null & echo $!', process.execPath])
  const [line] = await once(shell.stdout, 'data')
  const pid = Number(line)
  t.teardown(() => process.kill(pid, 'SIGKILL'))
  await once(shell, 'exit')

  const disturbance = monitorCpuContention()
  const [beganAt, beganMs] = [performance.now(), readCpuTimeMs(pid)]
  await waitFor('enough of its time to be counted', () => readCpuTimeMs(pid) >= beganMs + 10 * cpuTickMs)
  const share = (readCpuTimeMs(pid) - beganMs) / (performance.now() - beganAt) / availableParallelism()
  t.ok((disturbance() ?? 0) > share / 2, `${disturbance()} of the machine, of which ${share} is what was started`)
})

t.test('what we start is no disturbance, not even once it has ended', async t => {
  const before = readProcessTreeCpuTimeMs()
  const ours = spawn(process.execPath, ['-e', ''])
  await once(ours, 'exit')
  const spentMs = readProcessTreeCpuTimeMs() - before

  // However little of the machine it got: it takes Node more than that to start.
  t.ok(spentMs >= 2 * cpuTickMs, `${spentMs} ms`)
})
