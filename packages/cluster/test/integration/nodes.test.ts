import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { parseNodeAddress } from '@bazaar/contract'
import { readOrderAccessRequest, socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { findFreePort } from '../../../lab/src/free-port.ts'
import { nodeControlSocketName } from '../../src/base/data-directory.ts'
import type { ClusterSettings } from '../../src/base/topology.ts'
import { defaultClusterSettings } from '../../src/cluster.ts'
import { withRestartLock } from '../../src/control/control-client.ts'
import { startControlServer } from '../../src/control/control-server.ts'
import { NodeLinks, peerConnectGraceMs } from '../../src/machine-link.ts'
import { assertDataDirectoryMatchesNode, createHandshake, hasClusterEntries } from '../../src/nodes/handshake.ts'
import { createMultiNodeProcessGroup } from '../../src/nodes/multi-node-control.ts'
import { type ClusterNodes, resolveClusterNodes } from '../../src/nodes/nodes.ts'

const root = createTempDirectory()

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

const createKeyFile = (name: string, key = randomBytes(32).toString('hex')): string => write(join(root, name), key)
const clusterKey = createKeyFile('key')

const findFreeAddress = async (): Promise<string> => `127.0.0.1:${await findFreePort()}`

const createNodeList = async (): Promise<string[]> => [
  `a=${await findFreeAddress()}`,
  `b=${await findFreeAddress()}`,
  `c=${await findFreeAddress()}`,
]

const createSettings = (overrides: Partial<ClusterSettings>) => ({
  ...defaultClusterSettings,
  clusterKey,
  adminToken: 'secret',
  ...overrides,
})

/**
 * Starts the links of one node, without any shop processes. `files` are written to its data directory first. With
 * `hiddenPort`, the node listens where its peers don't look, which has the effect of a firewall.
 */
async function startNode(
  t: Test,
  { hiddenPort, ...overrides }: Partial<ClusterSettings> & { hiddenPort?: number },
  files: Record<string, string> = {},
) {
  const dataDir = createTempDirectory()
  for (const [name, text] of Object.entries(files)) write(join(dataDir, name), text)
  const settings = createSettings(overrides)
  const machines = resolveClusterNodes(settings) as ClusterNodes
  machines.local.port = hiddenPort ?? machines.local.port
  const notices: string[] = []
  const handshake = createHandshake(dataDir, machines, settings)
  const links = new NodeLinks({
    dataDir,
    nodes: machines,
    handshake,
    onNotice: notice => notices.push(Object.values(notice).join(' ')),
  })

  t.teardown(() => links.close())
  await links.open()
  const waitForNotice = async (pattern: RegExp) =>
    t.ok(await waitFor(`${pattern}`, () => notices.some(line => pattern.test(line))), `${pattern} in ${notices}`)

  return { data: dataDir, links, nodes: machines, notices, waitForNotice, port: machines.local.port }
}

t.test('conflicting settings are rejected with a reason', async t => {
  const machines = ['a=10.0.0.1:7000', 'b=[fd00::2]:7000', 'c=c.example:7000']
  const cases: [Partial<ClusterSettings>, RegExp][] = [
    [{ machine: '' }, /must be used together/],
    [{ clusterKey: '' }, /must be used together/],
    [{ machines: [] }, /must be used together/],
    [{ machines: machines.slice(0, 2) }, /3, 5, 7 or 9 nodes, got 2/],
    [{ machines: machines.with(1, 'a=10.0.0.2:7000') }, /twice/],
    [{ machines: machines.with(1, 'b=10.0.0.1:7000') }, /twice/],
    [{ machine: 'd' }, /one of a, b, c, got "d"/],
    [{ replicas: 5 }, /--replicas/],
    [{ catalogs: 2 }, /--catalogs/],
    [{ database: 'postgres://db/shop' }, /--database/],
    [{ isClassroom: true }, /--class/],
    [{ clusterKey: createKeyFile('short', 'secret\n') }, /at least 32 characters, got 6/],
  ]

  for (const [overrides, message] of cases) {
    t.throws(() => resolveClusterNodes(createSettings({ machines, machine: 'a', ...overrides })), {
      reason: 'WRONG_MACHINES',
      message,
    })
  }

  t.strictSame(resolveClusterNodes(createSettings({ machines, machine: 'b' }))?.local, {
    name: 'b',
    host: 'fd00::2',
    port: 7000,
    number: 2,
  })

  for (const address of ['10.0.0.1:7000', 'a=10.0.0.1', 'a=10.0.0.1:0', 'a=10.0.0.1:70000', 'a=fd00::2:7000']) {
    t.equal(parseNodeAddress(address), null, address)
  }
})

t.test('a data directory belongs to one node, and may have an online store', async t => {
  const machines = await createNodeList()
  const resolveAs = (machine: string) => resolveClusterNodes(createSettings({ machines, machine }))
  const { data: dataDir } = await startNode(t, { machines, machine: 'a' })
  t.doesNotThrow(() => assertDataDirectoryMatchesNode(dataDir, resolveAs('a')))

  for (const nodes of [resolveAs('b'), null])
    t.throws(() => assertDataDirectoryMatchesNode(dataDir, nodes), /belongs to machine 1 of 3/)
  await t.rejects(startNode(t, { machines, machine: 'a' }), /cannot listen as node a .*in use/, 'the same name twice')
  write(join(dataDir, 'store/settings.json'), '{"marks":["x"]}')
  t.doesNotThrow(() => assertDataDirectoryMatchesNode(dataDir, resolveAs('a')))
})

t.test("only entries that a node has stored since it joined count as a cluster's", async t => {
  const machines = await createNodeList()
  const empty = await startNode(t, { machines, machine: 'a' })
  const copiedLogs = { 'order-1/log.jsonl': 'orders', 'order-2/log.jsonl': 'orders' }
  const moved = await startNode(t, { machines: await createNodeList(), machine: 'b' }, copiedLogs)
  const check = () => Promise.all([empty.data, moved.data].map(hasClusterEntries))
  t.strictSame(await check(), [false, false])

  write(join(empty.data, 'order-1/log.jsonl'), 'orders')
  write(join(moved.data, 'order-2/log.jsonl'), 'orders, and newer orders')
  t.strictSame(await check(), [true, true])
})

t.test('a node that hears from both peers during startup joins one shop and remembers it', async t => {
  const list = await createNodeList()

  const createHandshakeAs = (machine: string, dataDir = createTempDirectory()) => {
    const settings = createSettings({ machines: list, machine })
    return { data: dataDir, ...createHandshake(dataDir, resolveClusterNodes(settings) as ClusterNodes, settings) }
  }

  const createMessage = async (machine: string, origin: string) => ({
    ...(await createHandshakeAs(machine).createMessage()),
    origin,
  })
  for (const [origin, difference] of [
    ['shop 1', null],
    ['shop 2', "has another shop's orders in its data directory"],
  ] as const) {
    const [a, b, c] = [await createMessage('a', 'shop 1'), createHandshakeAs('b'), await createMessage('c', origin)]
    t.strictSame(await Promise.all([b.claimDataDirectory(), b.findMismatch(a), b.findMismatch(c)]), [
      undefined,
      null,
      difference,
    ])
    t.hasStrict(
      await createHandshakeAs('b', b.data).createMessage(),
      { origin: 'shop 1' },
      'the origin survives a restart',
    )
  }

  const [b, empty] = [createHandshakeAs('b'), await createHandshakeAs('c').createMessage()]
  t.equal(await b.findMismatch(empty), null)
  t.equal(await b.findMismatch(await createMessage('a', 'shop 1')), null)
  t.match(
    await b.findMismatch({ ...empty, origin: 'shop 2' }),
    /another shop/,
    'a node that was empty at the first handshake',
  )
})

t.test('a replacement node needs neither --orders nor --products, unless its peer runs an older release', async t => {
  const machines = await createNodeList()
  const createNode = (overrides: Partial<ClusterSettings>) => {
    const dataDir = createTempDirectory()
    const settings = createSettings({ machines, ...overrides })
    return { dataDir, ...createHandshake(dataDir, resolveClusterNodes(settings) as ClusterNodes, settings) }
  }

  const existing = createNode({ machine: 'a', orders: 'token' })
  write(join(existing.dataDir, 'listed-products.json'), '[]')
  write(join(existing.dataDir, 'order-1/log.jsonl'), 'orders')
  const replacement = createNode({ machine: 'b', orders: 'open' })
  const message = await existing.createMessage()

  t.equal(await existing.findMismatch(await replacement.createMessage()), null)
  t.equal(await replacement.findMismatch(message), null)
  t.strictSame(await readOrderAccessRequest(replacement.dataDir), { access: 'token', reason: 'inherited' })
})

t.test("nodes with different settings don't link, and both report why", async t => {
  const differences: [Partial<ClusterSettings>, RegExp, Record<string, string>?][] = [
    [{ clusterKey: createKeyFile('other') }, /has a different --cluster-key/],
    [{ currency: 'EUR' }, /has --currency/],
    [{ timeZone: 'Europe/Berlin' }, /has --time-zone/],
    [{ adminToken: 'other' }, /has a different admin token/],
    [{}, /has --products/, { 'listed-products.json': '[]' }],
    [{}, /has another shop's orders/, { 'order-1/log.jsonl': 'other orders' }],
  ]

  for (const [overrides, pattern, files] of differences) {
    const machines = await createNodeList()
    const a = await startNode(t, { machines, machine: 'a' }, { 'order-1/log.jsonl': 'orders' })
    const b = await startNode(t, { machines, machine: 'b', ...overrides }, files)
    await Promise.all([a.waitForNotice(pattern), b.waitForNotice(pattern)])
    t.notOk(existsSync(socketPath(a.data, 'order-2')) || existsSync(socketPath(b.data, 'order-1')))
    t.notMatch(a.notices.join(), /secret|is linked/)
    for (const { links } of [a, b]) links.close()
  }
})

t.test('a node leaves its token file alone while it is being copied, and then links with the copied token', async t => {
  const machines = await createNodeList()
  const a = await startNode(t, { machines, machine: 'a', adminToken: '' }, { 'admin-token': 'renewed\n' })
  const b = await startNode(t, { machines, machine: 'b', adminToken: '' }, { 'admin-token': '' })
  const tokenPath = join(b.data, 'admin-token')

  await b.waitForNotice(/a has a different admin token/)
  t.equal(readFileSync(tokenPath, 'utf8'), '')

  writeFileSync(tokenPath, 'renewed\n')
  await Promise.all([a.waitForNotice(/b is linked/), b.waitForNotice(/a is linked/)])
})

t.test('nodes with different node lists both report the mismatch', async t => {
  const machines = await createNodeList()
  const a = await startNode(t, { machines, machine: 'a' })
  const b = await startNode(t, { machines: machines.with(1, `b=${await findFreeAddress()}`), machine: 'b' })
  await Promise.all([a.waitForNotice(/^node b has --machines a=/), b.waitForNotice(/^node a has --machines a=/)])
})

t.test("a node that its peers can't reach says so in its status, once they have had time to connect", async t => {
  const machines = await createNodeList()
  const a = await startNode(t, { machines, machine: 'a' })
  const b = await startNode(t, { machines, machine: 'b' })
  const beforeLinksMs = performance.now()
  const c = await startNode(t, { machines, machine: 'c', hiddenPort: await findFreePort() })

  const describeLater = () => c.links.describeMissingPeers(performance.now() + peerConnectGraceMs + 1)
  const advice = `check that 127.0.0.1:${c.port} is its address, and that no firewall blocks it`
  await Promise.all([c.waitForNotice(/a is linked/), c.waitForNotice(/b is linked/)])
  t.equal(c.links.describeMissingPeers(beforeLinksMs + peerConnectGraceMs), null)

  const links = { disconnectReasons: c.links.disconnectReasons, describeMissingPeers: describeLater }
  t.strictSame((await createMultiNodeProcessGroup(c.data, c.nodes, links).status()).machines, [
    { name: 'a', trouble: null },
    { name: 'b', trouble: null },
    { name: 'c', trouble: `is unreachable from nodes a and b; ${advice}` },
  ])

  b.links.close()
  await c.waitForNotice(/b has stopped answering/)
  t.equal(describeLater(), `is unreachable from node a; ${advice}`, "a peer that is down isn't expected to connect")

  const sockets: Socket[] = []
  const openedFirewall = createServer(socket => {
    const target = connect(c.port, '127.0.0.1')
    sockets.push(...[socket, target].map(side => side.on('error', () => {}).unref()))
    socket.pipe(target).pipe(socket)
  }).listen(a.nodes.all[2].port, '127.0.0.1')
  await a.waitForNotice(/c is linked/)
  t.equal(describeLater(), null)

  openedFirewall.close()
  for (const socket of sockets) socket.destroy()
  t.equal(await waitFor('the lost connection', describeLater), `is unreachable from node a; ${advice}`)
})

async function startLinkedPair(t: Test, serve: (socket: Socket) => void) {
  const machines = await createNodeList()
  const a = await startNode(t, { machines, machine: 'a' })
  const b = await startNode(t, { machines, machine: 'b' })
  const replica = createServer(socket => serve(socket.on('error', () => {}).unref())).listen(
    socketPath(b.data, 'order-2'),
  )
  t.teardown(() => void replica.close())
  await a.waitForNotice(/b is linked/)

  return { a, b, machines, openConnection: () => connect(socketPath(a.data, 'order-2')).on('error', () => {}) }
}

async function echo(socket: Socket, bytes: Buffer): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  socket.write(bytes)

  for await (const chunk of socket) {
    chunks.push(chunk)
    length += chunk.length
    if (length >= bytes.length) break
  }

  return Buffer.concat(chunks)
}

t.test("an unread connection doesn't block the others on a link or buffer without limit", async t => {
  let connections = 0
  const { a, b, openConnection } = await startLinkedPair(t, socket =>
    connections++ === 0 ? socket.pause() : socket.pipe(socket),
  )
  const unread = openConnection().unref()
  const mebibyte = Buffer.alloc(1 << 20)
  let writtenMiB = 0
  for (let count = 0; count < 32; count++) unread.write(mebibyte, () => writtenMiB++)
  await waitFor('the first connection', () => connections === 1)

  const payloads = Array.from({ length: 16 }, () => randomBytes(1 << 19))
  const echoes = await Promise.all(payloads.map(text => echo(openConnection(), text)))
  t.ok(echoes.every((reply, index) => reply.equals(payloads[index] as Buffer)))
  t.ok(writtenMiB <= 1, `${writtenMiB} MiB have left the writer`)

  // HTTP/2 would close the link after a thousand resets.
  for (let count = 0; count < 1200; count++) await echo(openConnection(), Buffer.from('x'))
  t.equal(a.notices.filter(line => line.startsWith('node b')).at(-1), 'node b is linked')
  const open = openConnection()
  await once(open, 'connect')
  b.links.close()
  await once(open.resume(), 'close')
  t.ok(
    await waitFor('the socket to go', () => !existsSync(socketPath(a.data, 'order-2'))),
    "a lost node's sockets are removed",
  )
  unread.destroy()
})

t.test("a client without the cluster key gets no data and can't lock out a node", async t => {
  const machines = await createNodeList()
  const a = await startNode(t, { machines, machine: 'a' })
  const sendRaw = (text: string) => buffer(connect(a.port, '127.0.0.1').end(text)).catch(() => Buffer.alloc(0))
  const alertBytes = 7

  for (const text of ['GET /status HTTP/1.1\r\n\r\n', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n']) {
    t.ok((await sendRaw(text)).length <= alertBytes)
  }

  for (const key of [{}, { pskCallback: () => ({ psk: randomBytes(32), identity: 'bazaar' }) }]) {
    const socket = connectTls({
      host: '127.0.0.1',
      port: a.port,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2'],
      ...key,
    })
    await t.rejects(once(socket, 'secureConnect'), { code: /^ERR_SSL_.*ALERT/ })
  }

  const closed: number[] = []
  const idle = Array.from({ length: 200 }, (_, index) =>
    connect(a.port, '127.0.0.1').on('close', () => closed.push(index)),
  )
  for (const socket of idle) socket.on('error', () => {}).resume()
  const b = await startNode(t, { machines, machine: 'b' })
  await b.waitForNotice(/a is linked/)

  const noticeCount = b.notices.length
  const latest = connect(a.port, '127.0.0.1').resume()
  await once(latest, 'close')
  await t.resolves(waitFor('idle clients to be disconnected', () => closed.length === idle.length))
  t.notMatch(b.notices.slice(noticeCount).join(), /\ba /, 'but an idle link stays')
})

t.test('a command learns that it has lost the restart lock', async t => {
  const dataDir = createTempDirectory()
  const server = await startControlServer(dataDir, nodeControlSocketName(1))

  await withRestartLock(dataDir, async signal => {
    t.notOk(signal.aborted)
    await Promise.all([once(signal, 'abort'), server.close()])
    t.throws(() => signal.throwIfAborted(), /lost the connection to the first node/)
  })
})
