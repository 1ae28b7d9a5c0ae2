// Follows the guide "Run several servers", with its own HAProxy configuration.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { drainMs } from '../../packages/service/src/graceful-shutdown.ts'
import { createSelfSignedCertificate, opensslSkipReason } from '../support/certificate.ts'
import { readRepoFile } from '../support/docs/markdown.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { addServer, findLeaderServer, sharedOwnerToken } from '../support/postgres-servers.ts'
import { killIfRunning } from '../support/process-tree.ts'
import { getProxySkipReason, startProxy } from '../support/reverse-proxy.ts'
import { tryCheckout } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { type ShopResponse, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const skip = postgresSkipReason || opensslSkipReason || getProxySkipReason('haproxy')
const guideConfig = /```haproxy\n(.*?) *```/s.exec(readRepoFile('docs/operations/several-servers.md'))?.[1] ?? ''

/** The clients' pause between requests, which leaves CPU time for the servers that are starting. */
const thinkTimeMs = 100

t.test("HAProxy's checks give up on a server in time", async t => {
  const patterns = [/timeout check (\d+)s/, / inter (\d+)ms/, / fastinter (\d+)ms/, / fall (\d+)/]
  const [timeoutSeconds, intervalMs, retryMs, failureCount] = patterns.map(pattern =>
    Number(pattern.exec(guideConfig)?.[1]),
  )
  const pausesMs = intervalMs + (failureCount - 1) * retryMs
  t.ok(pausesMs < drainMs, 'on a stopping one before its port closes')
  t.equal(pausesMs + failureCount * timeoutSeconds * 1000, 8600, 'on a frozen one within ten seconds')
})

t.test('three servers behind HAProxy, with clients that never retry', { skip }, async t => {
  const database = await ReplicatedPostgresServer.create()
  t.teardown(() => database.destroy())
  const stripe = await startStripe(t)

  const startServer = (port: number) => {
    const environment = {
      BAZAAR_PORT: `${port}`,
      BAZAAR_PRODUCTS: 'none',
      BAZAAR_ORDERS: 'token',
      BAZAAR_PUBLIC_URL: 'https://shop.example',
      BAZAAR_TRUST_PROXY: '127.0.0.1',
    }
    return addServer(t, database.url, storeOptions(stripe, environment))
  }

  const ports = [await findFreePort(), await findFreePort(), await findFreePort()]
  const servers = await Promise.all(ports.map(startServer))
  const { shop, waitForReady } = await startHAProxy(t, ports)

  await openStore(shop)
  const { name, cart } = await shop.addProduct({ quantity: 100_000 })
  for (const server of servers) {
    await waitFor('the product page', async () => (await server.requestAsBuyer('GET', '/')).text.includes('Album 1'))
  }

  const order = () => shop.request('POST', '/orders', { name, quantity: 1 })
  const lookUp = () => shop.requestAsBuyer('GET', `/products/${name}`)

  await t.test('replacing each server in turn fails no request', async t => {
    const orders = startClient(t, order)
    const lookups = startClient(t, lookUp)
    // If HAProxy passed this header on, the carts would soon exceed that network's limit.
    const checkouts = startClient(t, () => tryCheckout(shop, cart, { 'x-forwarded-for': '203.0.113.7' }))
    const clients = [orders, lookups, checkouts]

    // The leader's server goes second, so that both a forwarding server and a leader stop.
    const leaderIndex = servers.indexOf(await findLeaderServer(servers))
    for (const index of [2, 0, 1].map(offset => (leaderIndex + offset) % servers.length)) {
      const server = servers[index]
      process.kill(server.pids[0], 'SIGTERM')
      await waitFor('the server to exit', () => server.pids.length === 0)

      servers[index] = await startServer(ports[index])
      await waitForReady(ports)
      await Promise.all(clients.map(client => client.waitForResponses(2 * servers.length)))
    }

    await Promise.all(clients.map(client => client.stop()))
    t.strictSame(orders.listFailures(), [], `all ${orders.responses.length} orders succeed`)
    t.strictSame(lookups.listFailures(), [], `all ${lookups.responses.length} lookups succeed`)
    t.strictSame(checkouts.listFailures(), [], `all ${checkouts.responses.length} checkouts succeed`)
    t.equal(
      database.sql('SELECT state, count(*) FROM orders GROUP BY state ORDER BY state'),
      `held|${checkouts.responses.length}\nplaced|${orders.responses.length}`,
      'each of them is stored once',
    )
  })

  await t.test('customers can browse during an outage that leaves no server ready', async t => {
    const lookups = startClient(t, lookUp)
    await lookups.waitForResponses(servers.length)
    database.kill()
    await waitForReady([])
    await lookups.waitForResponses(2 * servers.length)

    database.start()
    await waitForReady(ports)
    await lookups.stop()
    t.strictSame(lookups.listFailures(), [], `all ${lookups.responses.length} lookups succeed`)
  })

  await t.test("the other servers take all orders once the leader's server is frozen", async t => {
    const frozen = await findLeaderServer(servers)
    const { pids } = frozen
    for (const pid of pids) process.kill(pid, 'SIGSTOP')
    t.teardown(() => pids.forEach(killIfRunning))
    await waitForReady(ports.toSpliced(servers.indexOf(frozen), 1))

    const orders = startClient(t, order)
    await orders.waitForResponses(2 * servers.length)
    await orders.stop()
    t.strictSame(orders.listFailures(), [], `all ${orders.responses.length} orders succeed`)
  })
})

/** Changes only the guide's addresses and certificate, and adds a plain port and a socket for the test. */
async function startHAProxy(t: Test, serverPorts: readonly number[]) {
  const port = await findFreePort()
  const statsSocket = await startProxy(t, 'haproxy', (directory, socket) => {
    const { cert, key } = createSelfSignedCertificate(directory, 'shop.example')
    appendFileSync(cert, readFileSync(key))

    let serverCount = 0
    const config = guideConfig
      .replace(/bind \S+/, `bind 127.0.0.1:${port}\nbind ${directory}/https`)
      .replace(/crt \S+/, `crt ${cert}`)
      .replaceAll(/(?<=^ *server \w+ )\S+/gm, () => `127.0.0.1:${serverPorts[serverCount++ % serverPorts.length]}`)
    const file = join(directory, 'haproxy.cfg')
    writeFileSync(file, `global\nmaxconn 256\nstats socket ${socket}\n${config}`)

    return ['-db', '-f', file]
  })

  /** Waits until HAProxy counts exactly the servers on these ports as ready. */
  const waitForReady = (ports: readonly number[]) =>
    waitFor(`the ready servers to be [${ports}]`, async () => {
      const csv = await text(connect(statsSocket).end('show stat\n'))
      const [header, ...rows] = csv.split('\n').map(line => line.split(','))
      const states = rows.filter(([backend]) => backend === 'ready').map(row => row[header.indexOf('status')])
      return serverPorts.every((port, index) => states[index] === (ports.includes(port) ? 'UP' : 'DOWN'))
    })

  const shop = new TestShop(null, { environment: { ADMIN_TOKEN: sharedOwnerToken } })
  shop.url = `http://127.0.0.1:${port}`
  return { shop, waitForReady }
}

/** Sends one request after another, and never repeats one. */
function startClient(t: Test, send: () => Promise<ShopResponse>) {
  const responses: Pick<ShopResponse, 'status' | 'text'>[] = []
  let isStopping = false

  const run = async (): Promise<void> => {
    while (!isStopping) {
      responses.push(await send().catch(error => ({ status: 0, text: String(error.cause ?? error) })))
      await sleep(thinkTimeMs)
    }
  }
  const running = run()

  const stop = (): Promise<void> => {
    isStopping = true
    return running
  }
  t.teardown(stop)

  return {
    responses,
    stop,
    listFailures: () => responses.filter(({ status }) => status !== 200).map(({ status, text }) => `${status} ${text}`),
    waitForResponses(count: number) {
      const target = responses.length + count
      return waitFor(`${count} more responses`, () => responses.length >= target)
    },
  }
}
