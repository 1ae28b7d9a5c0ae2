import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { parseNodeAddress, pollUntil } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { assertDataDirectoryMatchesNode, createHandshake } from '../../src/handshake.ts'
import { NodeLinks } from '../../src/machine-link.ts'
import { type ClusterNodes, resolveClusterNodes } from '../../src/nodes.ts'
import { type ClusterSettings, defaultSettings } from '../../src/topology.ts'

const patienceMs = 20_000
const root = mkdtempSync(join(tmpdir(), 'bazaar-test-'))
t.teardown(() => rmSync(root, { recursive: true }))

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

const keyFile = (name: string, key = randomBytes(32).toString('hex')): string => write(join(root, name), key)
const clusterKey = keyFile('key')

async function freeAddress(): Promise<string> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as { port: number }
  await new Promise(resolve => server.close(resolve))

  return `127.0.0.1:${port}`
}

const newList = async (): Promise<string[]> => [
  `a=${await freeAddress()}`,
  `b=${await freeAddress()}`,
  `c=${await freeAddress()}`,
]

const settingsOf = (given: Partial<ClusterSettings>) => ({
  ...defaultSettings,
  clusterKey,
  adminToken: 'secret',
  ...given,
})

/** The links of one machine, without the processes of a shop. `files` are written into its data folder first. */
async function start(t: Test, given: Partial<ClusterSettings>, files: Record<string, string> = {}) {
  const data = mkdtempSync(join(root, 'data-'))
  for (const [name, text] of Object.entries(files)) write(join(data, name), text)
  const settings = settingsOf(given)
  const machines = resolveClusterNodes(settings) as ClusterNodes
  const said: string[] = []
  const agreement = createHandshake(data, machines, settings)
  const links = new NodeLinks({
    data,
    machines,
    agreement,
    onNotice: notice => said.push(Object.values(notice).join(' ')),
  })

  t.teardown(() => links.close())
  await links.open()
  const says = async (news: RegExp) =>
    t.ok(await pollUntil(() => said.some(line => news.test(line)), patienceMs), `${news} in ${said}`)

  return { data, links, said, says, port: machines.local.port }
}

t.test('settings that do not fit together are refused, with the reason', async t => {
  const machines = ['a=10.0.0.1:7000', 'b=[fd00::2]:7000', 'c=c.example:7000']
  const wrong: [Partial<ClusterSettings>, RegExp][] = [
    [{ machine: '' }, /need each other/],
    [{ clusterKey: '' }, /need each other/],
    [{ machines: [] }, /need each other/],
    [{ machines: machines.slice(0, 2) }, /3, 5, 7 or 9 machines, got 2/],
    [{ machines: machines.with(1, 'a=10.0.0.2:7000') }, /twice/],
    [{ machines: machines.with(1, 'b=10.0.0.1:7000') }, /twice/],
    [{ machine: 'd' }, /one of a, b, c, got "d"/],
    [{ replicas: 5 }, /--replicas/],
    [{ catalogs: 2 }, /--catalogs/],
    [{ database: 'postgres://db/shop' }, /--database/],
    [{ isClassroom: true }, /--class/],
    [{ clusterKey: keyFile('short', 'secret\n') }, /32 characters or more, got 6/],
  ]

  for (const [given, message] of wrong) {
    t.throws(() => resolveClusterNodes(settingsOf({ machines, machine: 'a', ...given })), {
      reason: 'WRONG_MACHINES',
      message,
    })
  }

  t.strictSame(resolveClusterNodes(settingsOf({ machines, machine: 'b' }))?.local, {
    name: 'b',
    host: 'fd00::2',
    port: 7000,
    number: 2,
  })

  for (const words of ['10.0.0.1:7000', 'a=10.0.0.1', 'a=10.0.0.1:0', 'a=10.0.0.1:70000', 'a=fd00::2:7000']) {
    t.equal(parseNodeAddress(words), null, words)
  }
})

t.test('a data folder belongs to one machine, and a store stays on a single machine', async t => {
  const machines = await newList()
  const as = (machine: string) => resolveClusterNodes(settingsOf({ machines, machine }))
  const { data } = await start(t, { machines, machine: 'a' })
  t.doesNotThrow(() => assertDataDirectoryMatchesNode(data, as('a')))

  for (const other of [as('b'), null])
    t.throws(() => assertDataDirectoryMatchesNode(data, other), /belongs to machine 1 of 3/)
  await t.rejects(start(t, { machines, machine: 'a' }), /cannot listen as machine a .*in use/, 'the same name twice')
  write(join(data, 'store/settings.json'), '{"marks":["x"]}')
  t.throws(() => assertDataDirectoryMatchesNode(data, as('a')), /has a store/)
})

t.test('a machine that is called by both others while it starts joins one shop, and remembers which', async t => {
  const list = await newList()

  const agreementAs = (machine: string, data = mkdtempSync(join(root, 'data-'))) => {
    const settings = settingsOf({ machines: list, machine })
    return { data, ...createHandshake(data, resolveClusterNodes(settings) as ClusterNodes, settings) }
  }

  const greetingOf = async (machine: string, origin: string) => ({ ...(await agreementAs(machine).greeting()), origin })
  for (const [origin, difference] of [
    ['shop 1', null],
    ['shop 2', 'has the orders of another shop in its data folder'],
  ] as const) {
    const [a, b, c] = [await greetingOf('a', 'shop 1'), agreementAs('b'), await greetingOf('c', origin)]
    t.strictSame(await Promise.all([b.claimDataDirectory(), b.findMismatch(a), b.findMismatch(c)]), [
      undefined,
      null,
      difference,
    ])
    t.match(await agreementAs('b', b.data).greeting(), { origin: 'shop 1' }, 'also after a restart')
  }

  const [b, empty] = [agreementAs('b'), await agreementAs('c').greeting()]
  t.equal(await b.findMismatch(empty), null)
  t.equal(await b.findMismatch(await greetingOf('a', 'shop 1')), null)
  t.match(
    await b.findMismatch({ ...empty, origin: 'shop 2' }),
    /another shop/,
    'a machine that was empty when they first met',
  )
})

t.test('machines that differ get no link, and both say why', async t => {
  const differences: [Partial<ClusterSettings>, RegExp, Record<string, string>?][] = [
    [{ clusterKey: keyFile('other') }, /has another --cluster-key/],
    [{ currency: 'EUR' }, /has --currency/],
    [{ orders: 'token' }, /has --orders/],
    [{ timeZone: 'Europe/Berlin' }, /has --time-zone/],
    [{ adminToken: 'other' }, /has another owner's token/],
    [{}, /has --products/, { 'listed-products.json': '[]' }],
    [{}, /has the orders of another shop/, { 'order-1/log.jsonl': 'other orders' }],
  ]

  for (const [given, news, files] of differences) {
    const machines = await newList()
    const a = await start(t, { machines, machine: 'a' }, { 'order-1/log.jsonl': 'orders' })
    const b = await start(t, { machines, machine: 'b', ...given }, files)
    await Promise.all([a.says(news), b.says(news)])
    t.notOk(existsSync(socketPath(a.data, 'order-2')) || existsSync(socketPath(b.data, 'order-1')))
    t.notMatch(a.said.join(), /secret|is linked/)
    for (const { links } of [a, b]) links.close()
  }
})

t.test('a machine with another list is told so, and so is the machine that it calls', async t => {
  const machines = await newList()
  const a = await start(t, { machines, machine: 'a' })
  const b = await start(t, { machines: machines.with(1, `b=${await freeAddress()}`), machine: 'b' })
  await Promise.all([a.says(/^machine b has --machines a=/), b.says(/^machine a has --machines a=/)])
})

async function linked(t: Test, serve: (socket: Socket) => void) {
  const machines = await newList()
  const a = await start(t, { machines, machine: 'a' })
  const b = await start(t, { machines, machine: 'b' })
  const replica = createServer(socket => serve(socket.on('error', () => {}).unref())).listen(
    socketPath(b.data, 'order-2'),
  )
  t.teardown(() => void replica.close())
  await a.says(/b is linked/)

  return { a, b, machines, call: () => connect(socketPath(a.data, 'order-2')).on('error', () => {}) }
}

async function echo(socket: Socket, bytes: Buffer): Promise<Buffer> {
  const chunks: Buffer[] = []
  let length = 0
  socket.write(bytes)

  for await (const chunk of socket) {
    length += chunks[chunks.push(chunk) - 1]?.length ?? 0
    if (length >= bytes.length) break
  }

  return Buffer.concat(chunks)
}

t.test('a link carries many connections, and one that nobody reads holds up no other and fills no memory', async t => {
  let connections = 0
  const { a, b, call } = await linked(t, socket => (connections++ === 0 ? socket.pause() : socket.pipe(socket)))
  const unread = call().unref()
  const mebibyte = Buffer.alloc(1 << 20)
  let taken = 0
  for (let count = 0; count < 32; count++) unread.write(mebibyte, () => taken++)
  await pollUntil(() => connections === 1, patienceMs)

  const texts = Array.from({ length: 16 }, () => randomBytes(1 << 19))
  const echoes = await Promise.all(texts.map(text => echo(call(), text)))
  t.ok(echoes.every((each, at) => each.equals(texts[at] as Buffer)))
  t.ok(taken <= 1, `${taken} MiB have left the writer`)

  // HTTP/2 would close the link after a thousand resets.
  for (let count = 0; count < 1200; count++) await echo(call(), Buffer.from('x'))
  t.equal(a.said.filter(line => line.startsWith('machine b')).at(-1), 'machine b is linked')
  const open = call()
  await once(open, 'connect')
  b.links.close()
  await once(open.resume(), 'close')
  t.ok(
    await pollUntil(() => !existsSync(socketPath(a.data, 'order-2')), patienceMs),
    'the sockets of a lost machine are gone',
  )
  unread.destroy()
})

t.test('without the key, nobody gets a word out of the port, or keeps a machine out', async t => {
  const machines = await newList()
  const a = await start(t, { machines, machine: 'a' })
  const answerTo = (text: string) => buffer(connect(a.port, '127.0.0.1').end(text)).catch(() => Buffer.alloc(0))
  const alertBytes = 7

  for (const text of ['GET /status HTTP/1.1\r\n\r\n', 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n']) {
    t.ok((await answerTo(text)).length <= alertBytes)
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
  const idle = Array.from({ length: 200 }, (_, at) => connect(a.port, '127.0.0.1').on('close', () => closed.push(at)))
  for (const socket of idle) socket.on('error', () => {}).resume()
  const b = await start(t, { machines, machine: 'b' })
  await b.says(/a is linked/)

  const [heard, latest] = [b.said.length, connect(a.port, '127.0.0.1').resume()]
  await once(latest, 'close')
  t.equal(closed.length, idle.length, 'idle callers are sent away')
  t.notMatch(b.said.slice(heard).join(), /machine a/, 'but an idle link stays')
})
