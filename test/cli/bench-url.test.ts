import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, request as forward, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { Requester } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import t, { type Test } from 'tap'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { assertShape } from '../support/assert-shape.ts'
import { getProxySkipReason, startProxy } from '../support/reverse-proxy.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

const main = fileURLToPath(new URL('../../packages/cli/src/main.ts', import.meta.url))

// Several tests wait for a real timeout or rate limit, so they run side by side.
t.jobs = 4

async function startShop(t: Test) {
  const { url, stop } = await startCluster({ data: createTempDirectory(), replicas: 1 })
  t.teardown(() => stop())
  const fetchStock = async (): Promise<unknown> => (await fetch(`${url}/products`)).json()

  return { url, fetchStock, initialStock: await fetchStock() }
}

function startBench(t: Test, url: string, ...options: string[]) {
  // `env` removes the options that tap adds to every Node process.
  const child = spawn('env', ['NODE_OPTIONS=', process.execPath, main, 'bench', '--url', url, ...options])
  t.teardown(() => child.kill('SIGKILL'))
  const output = { stderr: '' }
  child.stderr.setEncoding('utf8').on('data', chunk => {
    output.stderr += chunk
  })
  const ended = Promise.all([once(child, 'close'), text(child.stdout)])

  return { child, output, result: ended.then(([[status], stdout]) => ({ status, stdout, ...output })) }
}

/** Starts a proxy that passes a request on to the shop if `shouldForward` returns true. */
async function startFilter(
  t: Test,
  shopUrl: string,
  shouldForward: (request: IncomingMessage, response: ServerResponse) => boolean,
): Promise<string> {
  const server = createServer((request, response) => {
    if (!shouldForward(request, response)) return

    const { method, headers } = request
    const upstream = forward(`${shopUrl}${request.url}`, { method, headers }, answer =>
      answer.pipe(response.writeHead(answer.statusCode as number, answer.headers)),
    )
    request.pipe(upstream).on('error', () => response.destroy())
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())

  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function startNginxOnPort(t: Test, shopUrl: string, directives = ''): Promise<string> {
  const address = `127.0.0.1:${await findFreePort()}`
  await startProxy(t, 'nginx', (directory, socket) => {
    const file = join(directory, 'nginx.conf')
    const tempPaths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      name => `${name}_temp_path ${directory}/${name};`,
    )
    const server = `server { listen ${address}; listen unix:${socket}; location / { proxy_pass ${shopUrl}; } }`
    const http = `http { access_log off; ${tempPaths.join(' ')} ${directives} ${server} }`
    writeFileSync(file, `daemon off; pid ${directory}/pid; events {} ${http}`)

    return ['-e', 'stderr', '-c', file]
  })

  return `http://${address}`
}

async function startCaddyWithHttps(t: Test, shopUrl: string): Promise<string> {
  const url = `https://127.0.0.1:${await findFreePort()}`
  await startProxy(t, 'env', (directory, socket) => {
    const file = join(directory, 'Caddyfile')
    const options = `{\n admin unix/${socket}\n skip_install_trust\n auto_https disable_redirects\n}`
    writeFileSync(file, `${options}\n${url} {\n bind 127.0.0.1\n tls internal\n reverse_proxy ${shopUrl}\n}\n`)

    return [`XDG_CONFIG_HOME=${directory}`, `XDG_DATA_HOME=${directory}`, 'caddy', 'run', '--config', file]
  })

  const requester = new Requester(url)
  await waitFor("Caddy's certificate", () => requester.get('/products').catch(() => null))
  await requester.close()
  return url
}

/** By default, 24 requests add stock, and the warm-up sends about 1,500. */
const requestsBeforeMeasuring = 1_800

t.test('a shop that falls silent ends the run within 90 s, and its extra stock is listed', async t => {
  const shop = await startShop(t)
  let requests = 0
  let lastResponseAt = 0
  const url = await startFilter(t, shop.url, () => {
    if (++requests > requestsBeforeMeasuring) return false
    lastResponseAt = performance.now()
    return true
  })

  const { status, stdout, stderr } = await startBench(t, url).result
  const silentMs = performance.now() - lastResponseAt
  t.ok(silentMs < 90_000, `it ended after ${silentMs} ms`)
  t.equal(status, 1)
  t.match(stdout, '\nINCOMPLETE: the figures until the run was aborted\n')
  t.match(stdout, /: no response within 15 s\n.*\n[\d,]+ orders couldn't be read\nthe stock couldn't be restored\n/s)
  t.notMatch(stdout, /acknowledgment|NaN/)
  t.match(stderr, /^bazaar: couldn't restore the stock: POST \/orders: no response within 15 s\n/)
  t.match(stderr, /\n {2}Tux: (\d+ to )?\d{2,3} extra, 100 before the benchmark\n/)
})

t.test('the stock is restored behind a limit of 60 requests in each minute', async t => {
  const shop = await startShop(t)
  const window = { endsAt: 0, requests: 0 }
  const url = await startFilter(t, shop.url, (_, response) => {
    if (performance.now() > window.endsAt) Object.assign(window, { endsAt: performance.now() + 60_000, requests: 0 })
    if (++window.requests <= 60) return true
    response.writeHead(429).end('Too Many Requests')
    return false
  })

  const { status, stderr } = await startBench(t, url).result
  t.equal(status, 1)
  t.match(stderr, /^bazaar: the shop failed while warming up: .* returned 429 with "Too Many Requests"\n$/)
  t.strictSame(await shop.fetchStock(), shop.initialStock)
})

const nginxOptions = { skip: getProxySkipReason('nginx') }

t.test("the stock is restored behind nginx's limit of 60 requests a minute", nginxOptions, async t => {
  const shop = await startShop(t)
  const limit = 'limit_req_zone $server_port zone=all:1m rate=60r/m; limit_req zone=all burst=60 nodelay;'
  const { status, stderr } = await startBench(t, await startNginxOnPort(t, shop.url, limit)).result
  t.equal(status, 1)
  t.match(stderr, /^bazaar: the shop failed while warming up: .* returned 503 with .*\n$/)
  t.strictSame(await shop.fetchStock(), shop.initialStock)
})

for (const [name, start, skip] of [
  ['a default nginx', startNginxOnPort, getProxySkipReason('nginx')],
  ['Caddy with HTTPS', startCaddyWithHttps, getProxySkipReason('caddy')],
] as const) {
  t.test(`a default run has no error through ${name}`, { skip }, async t => {
    const shop = await startShop(t)
    const result = await startBench(t, await start(t, shop.url)).result
    assertShape(t, result, {
      status: 0,
      stdout: /, 0 differ\n\nall checks passed\n$/,
      stderr: /^$/,
    })
    t.strictSame(await shop.fetchStock(), shop.initialStock)
  })
}

t.test('Ctrl-C restores the stock, and prints the figures so far as incomplete', async t => {
  const shop = await startShop(t)
  let requests = 0
  const url = await startFilter(t, shop.url, () => ++requests > 0)
  const [json, csv] = ['a.json', 'a.csv'].map(name => join(createTempDirectory(), name)) as [string, string]

  const bench = startBench(t, url, '--iterations', '100000', '--json', json, '--csv', csv)
  const maxWarmUpMs = 240_000
  await waitFor('the measurement', () => requests > requestsBeforeMeasuring, maxWarmUpMs)
  bench.child.kill('SIGINT')

  const { status, stdout, stderr } = await bench.result
  t.strictSame([status, stderr], [1, 'bazaar: interrupted\n'])
  t.match(stdout, /\nINCOMPLETE: the figures until the run was interrupted\n.*\n +0 +deployed +[1-9]/s)
  t.match(stdout, / not checked\n\nthe run was interrupted\nFAILED\n$/)
  t.notMatch(stdout, /NaN|undefined/)
  t.hasStrict(JSON.parse(readFileSync(json, 'utf8')), {
    incomplete: 'interrupted',
    leftExtraStock: false,
    passed: false,
  })
  t.notOk(existsSync(csv))
  t.strictSame(await shop.fetchStock(), shop.initialStock)
})

t.test('a second Ctrl-C exits at once, and lists the extra stock', async t => {
  const shop = await startShop(t)
  let orders = 0
  const url = await startFilter(t, shop.url, ({ method }) => method === 'GET' || ++orders === 1)

  const bench = startBench(t, url)
  await waitFor('the second order', () => orders === 2)
  bench.child.kill('SIGINT')
  await waitFor('the first Ctrl-C', () => bench.output.stderr !== '')
  bench.child.kill('SIGINT')

  assertShape(t, await bench.result, {
    status: 1,
    stderr: /the benchmark was stopped\n {2}\w+: \d+ extra, 100 before .*\n {2}\w+: 0 to \d+ extra, /,
  })
})
