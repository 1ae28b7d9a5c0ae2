// The variables that only a deployment, a cluster node or a classroom sets, seen through a frontend process.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { dayMs, formatSignInDigest } from '@bazaar/contract'
import { hashToken, socketPath } from '@bazaar/data-directory'
import { readConfig } from '@bazaar/service'
import t, { type Test } from 'tap'
import { StoreEnv } from '../../src/features/online-store/index.ts'
import '../../../../test/support/build.ts'
import { findFreePort } from '../../../../packages/lab/src/free-port.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { readFrontendConfig } from '../../src/config.ts'
import { FakeCluster } from '../fixtures/fake-cluster.ts'

const ownerToken = 'the-chosen-token'
const asOwner = { authorization: `Bearer ${ownerToken}` }

/** Starts the built frontend on a fake cluster, whose catalog also has the socket of node 2's. */
async function startProcess(t: Test, variables: Record<string, string>, files: Record<string, string> = {}) {
  const cluster = await FakeCluster.start()
  const { dataDirectory } = cluster
  symlinkSync(cluster.peer('catalog-1').socket, socketPath(dataDirectory, 'catalog-2'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dataDirectory, name), text)

  const port = await findFreePort()
  const env = { BAZAAR_DATA: dataDirectory, BAZAAR_PORT: String(port), ADMIN_TOKEN: ownerToken, ...variables }
  const child = spawn(process.execPath, [join(import.meta.dirname, '../../dist/bundle.js')], {
    env: { ...env, BAZAAR_STRIPE_URL: 'http://127.0.0.1:1', BAZAAR_SUPERVISED: '1', BAZAAR_LOG_LEVEL: 'error' },
    stdio: ['pipe', 'ignore', 'inherit'],
  })
  const exited = once(child, 'exit')
  t.teardown(async () => {
    child.kill('SIGKILL')
    await exited
    await cluster.stop()
  })

  const url = `http://127.0.0.1:${port}`
  const send = async (method: string, path: string, body?: object, headers = {}) =>
    (await fetch(url + path, { method, headers, body: JSON.stringify(body) })).json()
  await waitFor('ready', async () => (await fetch(`${url}/ready`).catch(() => null))?.ok, 300_000)

  return { cluster, child, url, send }
}

t.test('node 2 of a deployed shop', async t => {
  const code = 'the-deployment-code'
  const { cluster, child, url, send } = await startProcess(t, {
    BAZAAR_NAME: 'frontend-2',
    BAZAAR_ON_MACHINES: '1',
    BAZAAR_SIGN_IN_DIGEST: formatSignInDigest({ digest: hashToken(code), expiresAt: Date.now() + dayMs }),
  })

  await t.test("uses its own node's catalog", async t => {
    const { data } = await send('GET', '/cluster', undefined, asOwner)
    t.strictSame([data.frontend.name, data.catalogs.length], ['frontend-2', 1])
    t.match(await (await fetch(`${url}/metrics`, { headers: asOwner })).text(), 'process_up{process="catalog-2"} 1')
    t.hasStrict(await send('GET', '/products/Tux'), { data: { quantity: 100 } })
  })

  await t.test('sells samples to anyone', async t => {
    const order = { name: 'Tux', quantity: 2 }
    t.hasStrict(await send('POST', '/orders', order), { data: { number: 1 } })
  })

  await t.test("signs the owner in with the deployment's link", async t => {
    const { data } = await send('POST', '/sessions', { code })
    const shop = await send('GET', '/page/shop', undefined, { authorization: `Bearer ${data.token}` })
    t.hasStrict(shop.data, { isOwner: true, hasControl: false })
  })

  await t.test("notices that it's cut off", async t => {
    for (const name of ['order-1', 'order-3']) cluster.peer(name).kill()
    const readProblem = async () => (await send('GET', '/ready')).error?.message ?? ''
    await waitFor('the partition', async () => (await readProblem()).includes('cut off'))
    t.equal(await readProblem(), 'this node is cut off from order-1 and order-3')
  })

  await t.test('stops once its supervisor is gone', async t => {
    child.stdin.end()
    t.equal(await waitFor('the exit', () => child.exitCode), 0)
  })
})

t.test('the --orders that a restore has stored outranks the one in a systemd unit', async t => {
  const variables = { BAZAAR_NAME: 'frontend-1', BAZAAR_ORDERS: 'open' }
  const { send } = await startProcess(t, variables, { 'orders-setting': 'token\n' })

  t.hasStrict(await send('POST', '/orders', { name: 'Tux', quantity: 1 }), { error: { reason: 'UNAUTHORIZED' } })
})

t.test('a classroom demo', async t => {
  const { send } = await startProcess(t, {
    BAZAAR_NAME: 'frontend-1',
    BAZAAR_CLASS: '1',
    BAZAAR_SUPERVISOR: 'supervisor',
  })

  await t.test('lets students join, and the owner control the processes', async t => {
    t.hasStrict(await send('POST', '/class/customers', {}), { data: { customer: 1, isNew: true } })
    t.hasStrict(await send('GET', '/page/shop', undefined, asOwner), { data: { hasControl: true } })
  })

  await t.test('sells one unit at a time', async t => {
    t.hasStrict(await send('POST', '/orders', { name: 'Tux', quantity: 1 }), { data: { number: 1 } })
    t.hasStrict(await send('POST', '/orders', { name: 'Tux', quantity: 2 }), { error: { reason: 'UNAUTHORIZED' } })
  })

  await t.test('has no online store', async t => {
    t.hasStrict(await send('GET', '/store'), { error: { reason: 'ROUTE_NOT_FOUND' } })
  })
})

const required = { BAZAAR_NAME: 'frontend-1', BAZAAR_DATA: '/data' }

t.test('without variables, a frontend is no demo, controls no processes, and uses the real Stripe', async t => {
  t.hasStrict(readFrontendConfig(required), {
    inheritedSockets: 0,
    supervisorName: '',
    isClassroom: false,
    signInDigest: '',
  })
  t.equal(readConfig(StoreEnv, required).BAZAAR_STRIPE_URL, 'https://api.stripe.com')
})

t.test("a frontend takes systemd's sockets only if they're meant for its own process", async t => {
  const countSockets = (pid: number) =>
    readFrontendConfig({ ...required, LISTEN_FDS: '1', LISTEN_PID: String(pid) }).inheritedSockets

  t.equal(countSockets(process.pid), 1)
  t.equal(countSockets(process.ppid), 0)
})

t.test('HTTPS needs both a certificate and its key', async t => {
  const cert = { BAZAAR_TLS_CERT: '/tls/shop.pem' }
  const key = { BAZAAR_TLS_KEY: '/tls/shop.key' }
  t.strictSame(
    [cert, key, { ...cert, ...key }].map(files => readFrontendConfig({ ...required, ...files }).keyPair),
    [null, null, { cert: '/tls/shop.pem', key: '/tls/shop.key' }],
  )
})
