import {
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { dirname, join } from 'node:path'
import { catalogSettings, jsonChecksum, toEnvVars } from '@bazaar/contract'
import { clearOrderAccessRequest, readOrderAccessRequest } from '@bazaar/data-directory'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { SyncTracker } from '../../../test/support/sync-tracker.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import {
  assertStorageMatches,
  detectReplicaCount,
  getOrCreateAdminToken,
  prepareDataDirectory,
  resolveOrderAccess,
} from '../src/base/data-directory.ts'
import { buildTopology, type ClusterSettings } from '../src/base/topology.ts'
import { defaultClusterSettings } from '../src/cluster.ts'
import { getRecoveryAdvice, waitUntilReady } from '../src/control/wait-until-ready.ts'
import { assertDataDirectoryMatchesNode, createHandshake } from '../src/nodes/handshake.ts'
import { type ClusterNodes, resolveClusterNodes } from '../src/nodes/nodes.ts'
import { calculateReadyTimeoutMs, createStartupTimeout } from '../src/supervisor/startup-timeout.ts'
import { formatLostLogSteps } from '../src/systemd/installation.ts'
import { withFakeSystem } from './fake-system.ts'

function createDataDirectory(files: Record<string, string>): string {
  const dataDir = createTempDirectory()
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dataDir, name)), { recursive: true })
    writeFileSync(join(dataDir, name), text)
  }

  return dataDir
}

async function setUpNode(
  machine: string,
  files: Record<string, string> = {},
  overrides: Partial<ClusterSettings> = {},
) {
  const dataDir = createDataDirectory({ key: 'k'.repeat(32), ...files })
  const machines = ['a=127.0.0.1:1', 'b=127.0.0.1:2', 'c=127.0.0.1:3']
  const clusterKey = join(dataDir, 'key')
  const settings = { ...defaultClusterSettings, machines, machine, clusterKey, adminToken: 'secret', ...overrides }
  const nodes = resolveClusterNodes(settings) as ClusterNodes
  const handshake = createHandshake(dataDir, nodes, settings)
  await handshake.claimDataDirectory()

  return { dataDir, nodes, ...handshake, message: await handshake.createMessage() }
}

t.test('a new data directory and its parents are synced, and only their owner can read them', async t => {
  const disk = new SyncTracker()
  const dataDir = await prepareDataDirectory(join(disk.root, 'shops/one'))
  t.strictSame(disk.findRisks(), [])
  t.equal(statSync(dataDir).mode & 0o777, 0o700)
  await t.rejects(prepareDataDirectory(join(createDataDirectory({ file: '' }), 'file')), /not a directory/)
})

t.test('a shop keeps its number of replicas, even if some of their files are lost', async t => {
  const state = (replicas: number, checked = replicas) =>
    JSON.stringify({ replicas, replicasCrc: jsonChecksum(checked) })
  for (const [files, count] of [
    [{ 'order-1/log.jsonl': '' }, null],
    [{ 'order-1/state.json': '{', 'order-2/state.json': state(5) }, 5],
    [{ 'order-1/state.json': state(7, 3), 'order-3/log.jsonl': '', 'order-9.sock': '' }, 3],
    [{ 'order-1/state.json': '{}', 'order-4/state.json': '{}' }, 5],
    [{ 'machine.json': '{}', 'order-1/state.json': '{}' }, null],
    [{ 'machine.json': '{}', 'order-1/state.json': state(3) }, 3],
  ] as const) {
    t.equal(detectReplicaCount(createDataDirectory(files)), count, Object.keys(files).join())
  }
})

t.test('orders in files are never opened with a database, or the other way around', async t => {
  for (const isInDatabase of [false, true]) {
    const file = isInDatabase ? 'copy.jsonl' : 'log.jsonl'
    const dataDir = createDataDirectory({ 'order-1/other': '', [`order-2/${file}`]: '' })
    t.doesNotThrow(() => assertStorageMatches(dataDir, isInDatabase))
    t.throws(() => assertStorageMatches(dataDir, !isInDatabase), { reason: 'OTHER_STORAGE' })
  }
})

t.test('a closed shop stays closed, and a change counts as one until it has reached the records', async t => {
  const dataDir = createTempDirectory()
  const resolve = async (requested: 'open' | 'token' | null) => [
    await resolveOrderAccess(dataDir, requested),
    (await readOrderAccessRequest(dataDir))?.reason,
  ]
  t.strictSame(await resolve(null), ['samples', undefined])
  t.strictSame(await resolve('open'), ['open', 'changed'])
  t.strictSame(await resolve(null), ['open', 'changed'])
  t.strictSame(await resolve('token'), ['token', 'changed'])
  t.strictSame(await resolve('token'), ['token', 'changed'])

  await clearOrderAccessRequest(dataDir, { access: 'token', reason: 'changed' })
  t.strictSame(await resolve(null), ['token', undefined])
  t.strictSame(await resolve('token'), ['token', 'repeated'])
  t.strictSame(await resolve('open'), ['open', 'changed'])
})

t.test('the admin token is created once, and an unusable one is reported with its path', async t => {
  const dataDir = createTempDirectory()
  const path = join(dataDir, 'admin-token')
  const token = await getOrCreateAdminToken(dataDir)
  t.equal(await getOrCreateAdminToken(dataDir), token)
  t.strictSame([readFileSync(path, 'utf8'), statSync(path).mode & 0o777], [`${token}\n`, 0o600])

  for (const corruptToken of ['\0'.repeat(33), 'two\nlines\n']) {
    writeFileSync(path, corruptToken)
    await t.rejects(getOrCreateAdminToken(dataDir), {
      reason: 'TOKEN_UNUSABLE',
      message: RegExp(`${path} must contain only visible ASCII`),
    })
  }

  rmSync(path)
  mkdirSync(path)
  await t.rejects(getOrCreateAdminToken(dataDir), {
    reason: 'TOKEN_UNUSABLE',
    message: RegExp(`${path} cannot be read: EISDIR`),
  })
})

t.test('the admin token is never read or written through a symlink', async t => {
  const dataDir = createTempDirectory()
  const path = join(dataDir, 'admin-token')
  const targetPath = join(dataDir, 'secret')
  writeFileSync(targetPath, 'secret')
  symlinkSync(targetPath, `${path}.new`)

  const token = await getOrCreateAdminToken(dataDir)
  t.strictSame([readFileSync(targetPath, 'utf8'), await getOrCreateAdminToken(dataDir)], ['secret', token])
  rmSync(path)
  symlinkSync(targetPath, path)
  await t.rejects(getOrCreateAdminToken(dataDir), {
    reason: 'TOKEN_UNUSABLE',
    message: RegExp(`${path} is a symbolic link`),
  })
})

t.test('the topology names every process and gives each its environment', async t => {
  const settings = {
    ...defaultClusterSettings,
    replicas: 5,
    catalogs: 2,
    products: [],
    restock: 5000,
    adminToken: 'secret',
  }
  const specs = buildTopology(settings, '/data')
  t.strictSame(
    specs.map(({ name }) => name),
    ['order-1', 'order-2', 'order-3', 'order-4', 'order-5', 'catalog-1', 'catalog-2', 'frontend-1'],
  )
  assertShape(t, specs[0], {
    entry: /apps\/order\/dist\/bundle\.js$/,
    env: { BAZAAR_DATA: '/data', BAZAAR_REPLICAS: '5' },
  })
  t.hasStrict(specs[5]?.env, {
    BAZAAR_PRODUCTS: '/data/listed-products.json',
    BAZAAR_STOCK: '100',
    BAZAAR_RESTOCK_MS: '5000',
  })
  t.hasStrict(specs[7]?.env, {
    BAZAAR_PORT: '8080',
    BAZAAR_CACHE: '10000',
    BAZAAR_CATALOGS: '2',
    ADMIN_TOKEN: 'secret',
  })
  t.notOk(
    specs.slice(0, 7).some(({ env }) => 'ADMIN_TOKEN' in env),
    'only the frontend knows the token',
  )
})

t.test("a node's topology has only its own processes, and passes on settings that aren't the defaults", async t => {
  const changed = { database: 'postgres:///shop', timeZone: 'Asia/Tokyo', logLevel: 'debug', stock: 7, restock: 0 }
  const [order, catalog, frontend] = buildTopology({ ...defaultClusterSettings, ...changed }, '/data', 2, 2 ** 30)
  const common = {
    BAZAAR_DATA: '/data',
    BAZAAR_REPLICAS: '3',
    BAZAAR_LOG_LEVEL: 'debug',
    BAZAAR_ON_MACHINES: '1',
    NODE_OPTIONS: '--max-semi-space-size=2 --max-old-space-size=192',
    MALLOC_ARENA_MAX: '1',
  }

  t.strictSame(order?.env, {
    ...common,
    BAZAAR_NAME: 'order-2',
    BAZAAR_DATABASE: 'postgres:///shop',
    BAZAAR_TIME_ZONE: 'Asia/Tokyo',
  })
  t.strictSame(catalog?.env, {
    ...common,
    ...toEnvVars(catalogSettings, defaultClusterSettings),
    BAZAAR_NAME: 'catalog-2',
    BAZAAR_STOCK: '7',
    BAZAAR_RESTOCK_MS: '0',
  })
  t.hasStrict(frontend?.env, { BAZAAR_NAME: 'frontend-2' })
})

t.test("only the replicas' heap grows with the server's memory", async t => {
  const listHeapLimits = (memoryBytes?: number) =>
    buildTopology({ ...defaultClusterSettings, replicas: 1 }, '/data', undefined, memoryBytes).map(({ env }) =>
      Number(/--max-old-space-size=(\d+)$/.exec(env.NODE_OPTIONS ?? '')?.[1]),
    )

  t.strictSame(listHeapLimits(512 * 2 ** 20), [192, 192, 192])
  t.strictSame(listHeapLimits(2 * 2 ** 30), [368, 192, 192])
  t.strictSame(listHeapLimits(16 * 2 ** 30), [2949, 192, 192])

  const totalmem = t.capture(os, 'totalmem', () => 8 * 2 ** 30)
  t.teardown(() => {
    totalmem.restore()
    syncBuiltinESMExports()
  })
  syncBuiltinESMExports()
  t.capture(process, 'constrainedMemory', () => 4 * 2 ** 30)
  const env: NodeJS.ProcessEnv = {}
  t.intercept(process, 'env', { value: env })
  t.strictSame(listHeapLimits(), [737, 192, 192], 'in a container')

  env.INVOCATION_ID = '4f0c'
  t.strictSame(listHeapLimits(), [1474, 192, 192], "in a systemd unit, such as the one that writes AWS's units")
})

t.test('the frontend may control processes only in a demo or a classroom', async t => {
  for (const [mode, expected] of [
    [{}, [undefined, '0']],
    [{ isDemo: true }, ['supervisor', '0']],
    [{ isClassroom: true }, ['supervisor', '1']],
  ]) {
    const env = buildTopology({ ...defaultClusterSettings, ...mode }, '/data').at(-1)?.env
    t.strictSame([env?.BAZAAR_SUPERVISOR, env?.BAZAAR_CLASS], expected)
  }
})

t.test("a node joins one shop for good, and its data directory can't be another node's", async t => {
  const first = await setUpNode('a', { 'order-1/log.jsonl': 'orders' })
  const second = await setUpNode('b', { 'order-1/log.jsonl': 'other orders' })
  const empty = await setUpNode('c')
  t.match(await first.findMismatch(second.message), /another shop's orders/)
  t.equal(await first.findMismatch(empty.message), null)
  t.equal(await empty.findMismatch(first.message), null)
  await empty.claimDataDirectory()
  t.match(await empty.findMismatch(second.message), /another shop's orders/)

  t.doesNotThrow(() => assertDataDirectoryMatchesNode(first.dataDir, first.nodes))
  for (const nodes of [second.nodes, null]) {
    t.throws(() => assertDataDirectoryMatchesNode(first.dataDir, nodes), { reason: 'WRONG_MACHINES' })
  }
})

t.test('nodes need the same settings and admin token, and a closed one closes the others', async t => {
  const node = await setUpNode('a')
  const meet = async (overrides: Partial<ClusterSettings>) =>
    node.findMismatch((await setUpNode('b', {}, overrides)).message)
  t.equal(await meet({}), null)
  t.match(await meet({ currency: 'CHF' }), /has --currency CHF/)
  t.match(await meet({ adminToken: 'other' }), /different admin token/)
  t.equal(await readOrderAccessRequest(node.dataDir), null)

  t.equal(await meet({ orders: 'token' }), null)
  t.strictSame(await readOrderAccessRequest(node.dataDir), { access: 'token', reason: 'inherited' })
  t.notSame(node.nodes.deriveSecret('owner'), node.nodes.deriveSecret('link'))
  await t.rejects(setUpNode('a', { key: 'k'.repeat(31) }), /at least 32 characters/)
})

t.test('a startup fails on a crash loop or a timeout, but a node waits on standby', async t => {
  const start = async (process: object, { isMultiNode = false, state = 'ready' } = {}) => {
    let outcome: string | null = 'waiting'
    await withFakeSystem(async ({ clock }) => {
      const frontend = { name: 'frontend-1', pid: null, state: 'up', crashCount: 0, exitReason: '', lastError: '' }
      const shop = {
        dataDir: createTempDirectory(),
        processes: [{ ...frontend, ...process }],
        getStatus: async () => ({ processes: [] }),
        getReadiness: async () => ({ state, message: state === 'ready' ? null : 'no leader' }),
        isMultiNode,
      }
      void waitUntilReady(shop as never)
        .catch(error => error.message)
        .then(result => {
          outcome = result
        })
      await clock.advance(31_000)
    })
    return outcome
  }

  t.equal(await start({ crashCount: 2 }), null)
  t.match(await start({ crashCount: 3, lastError: 'EIO' }), /keeps crashing.*last output: EIO/)
  t.match(await start({ crashCount: 1, exitReason: 'ended with status 2' }), /keeps crashing/)
  t.match(await start({ state: 'starting' }), /^not ready after 30 s: frontend-1 starting$/)
  const fullHeap = { heapProblem: 'ran out of heap memory; move it', lastError: '9: 0x1c2 [node]' }
  t.equal(await start({ ...fullHeap, crashCount: 3 }), 'frontend-1 keeps crashing: it ran out of heap memory; move it')
  t.equal(
    await start({ ...fullHeap, crashCount: 1, state: 'starting' }),
    'not ready after 30 s: frontend-1 starting (ran out of heap memory; move it)',
  )
  t.match(await start({}, { state: 'not ready' }), /^not ready after 30 s: no leader/)
  t.equal(await start({}, { state: 'not ready', isMultiNode: true }), 'no leader')
})

t.test('recovery is advised only if most replicas of an existing shop have lost their vote', async t => {
  const advise = (lastIndex: number, ...roles: string[]) => {
    const processes = roles.map((role, index) => ({ name: `order-${index + 1}`, role, lastIndex: index * lastIndex }))
    return getRecoveryAdvice({ data: '/data', processes } as never)
  }
  t.match(advise(5, 'learner', 'learner', 'follower'), /recover/)
  t.equal(advise(5, 'learner', 'follower', 'follower'), null)
  t.equal(advise(0, 'learner', 'learner', 'learner'), null)
})

t.test('if every log is empty, restore is advised, and also recover if a log was set aside', async t => {
  const advise = (data: string, third = {}, machine?: string) => {
    const learner = { role: 'learner', term: 4, lastIndex: 0, trouble: null }
    const processes = [{}, {}, third].map((fields, index) => ({ name: `order-${index + 1}`, ...learner, ...fields }))
    return getRecoveryAdvice({ data, processes, machine } as never)
  }

  const damaged = createDataDirectory({
    'order-1/log.jsonl.corrupt-2026-06-01T120000.000Z': 'short',
    'order-2/log.jsonl.corrupt-2026-01-01T093015.000Z': 'the most entries',
  })
  t.match(
    advise(damaged),
    /^no replica has the order log anymore.* restore BACKUP --replace --replicas 3 --data \S+; if no backup/,
  )
  t.match(advise(damaged), /newer than a set-aside log from 2026-01-01 09:30 UTC, run: \S+ recover --data \S+$/)
  t.match(formatLostLogSteps(damaged), /restore BACKUP.* log from 2026-01-01 09:30 UTC.* recover .* --accept-loss/s)
  t.match(advise(damaged, {}, 'a'), /After losing two nodes' disks/)

  utimesSync(join(damaged, 'order-2/log.jsonl.corrupt-2026-01-01T093015.000Z'), 0, new Date('2025-03-04T05:06Z'))
  t.match(advise(damaged), /log from 2025-03-04 05:06 UTC/, 'a log may have ended long before it was set aside')

  const emptied = createDataDirectory({ 'order-2/log.jsonl': '', 'order-2/log.jsonl.corrupt-2026': '' })
  t.match(advise(emptied), /^no replica has the order log anymore.* restore BACKUP --replace --replicas 3 --data \S+$/)
  t.notMatch(formatLostLogSteps(emptied), /recover/)
  t.match(advise(emptied, { role: null, lastIndex: null }), /^too few voting/, 'a silent replica may have the log')

  const trouble = 'no replica has the order log anymore, so the shop stays closed; stop it'
  t.equal(advise(emptied, { trouble }), null, "the steps aren't printed twice")
})

t.test('a larger order log extends the startup timeout', async t => {
  const dataDir = createTempDirectory()
  t.equal(calculateReadyTimeoutMs(dataDir, ['order-1', 'order-2']), 30_000)
  mkdirSync(join(dataDir, 'order-2'))
  writeFileSync(join(dataDir, 'order-2', 'log.jsonl'), '')
  truncateSync(join(dataDir, 'order-2', 'log.jsonl'), 1400 * 2 ** 20)
  t.equal(calculateReadyTimeoutMs(dataDir, ['order-1', 'order-2', 'catalog-1']), 310_000)
})

t.test('a server with an empty disk gets time for the log that it downloads, but not forever', async t => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)

  const dataDir = createDataDirectory({ 'order-1/copy.jsonl': '' })
  const processes = [{ name: 'order-1', pid: null, state: 'up', crashCount: 0, exitReason: '', lastError: '' }]
  const getReadiness = async () => {
    if (nowMs > 0) truncateSync(join(dataDir, 'order-1/copy.jsonl'), 1000 * 2 ** 20)
    nowMs += nowMs === 0 ? 1 : 100_000
    return { state: 'not ready', message: null }
  }

  const shop = { dataDir, processes, getReadiness, getStatus: async () => ({ processes: [] }), isMultiNode: false }
  await t.rejects(waitUntilReady(shop as never), /not ready after 300 s/)
})

const replica = { pid: 1, state: 'starting' } as const
const frontend = { pid: 2, state: 'up' } as const

t.test("a process that makes progress doesn't time out, but an idle one does", async t => {
  t.equal(
    createStartupTimeout(
      () => 30_000,
      0,
      () => 0,
    )([replica]),
    true,
    'it has done nothing yet',
  )
  t.equal(
    createStartupTimeout(
      () => 30_000,
      60_000,
      () => 10,
    )([replica]),
    false,
  )
})

t.test("only a starting process's CPU time counts, up to a budget based on its log size", async t => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)

  const measureTimeoutMs = (timeoutMs: number, getCpuTimeMs: (pid: number) => number) => {
    nowMs = 0
    const hasTimedOut = createStartupTimeout(() => timeoutMs, 5000, getCpuTimeMs)
    while (!hasTimedOut([replica, frontend])) nowMs += 1000
    return nowMs
  }

  t.equal(
    measureTimeoutMs(370_000, pid => (pid === frontend.pid ? nowMs : 10)),
    5000,
    'the replica hangs while the frontend is busy',
  )

  const busyLoop = () => nowMs
  t.equal(measureTimeoutMs(30_000, busyLoop), 64_000, 'an endless loop with an empty log')
  t.equal(measureTimeoutMs(370_000, busyLoop), 744_000, 'ten million orders')

  const mostlyIdle = () => nowMs / 100
  t.equal(measureTimeoutMs(30_000, mostlyIdle), 604_000, 'only its timers run')
})

t.test('under Kubernetes, the startup timeout begins only when the database is back', async t => {
  const start = async (waitsForDatabase: boolean) => {
    let nowMs = 0
    t.capture(performance, 'now', () => nowMs)

    const processes = [{ name: 'order-1', pid: null, state: 'up', crashCount: 0, exitReason: '', lastError: '' }]
    const getReadiness = async () => {
      nowMs += nowMs === 0 ? 1 : 20_000
      return { state: 'not ready', message: null }
    }
    const getStatus = async () => ({ processes: [] })
    const shouldKeepWaiting = async () => waitsForDatabase && nowMs < 110_000

    const shop = { dataDir: createTempDirectory(), processes, getReadiness, getStatus, shouldKeepWaiting }
    return waitUntilReady(shop as never).catch(error => error.message)
  }

  t.equal(await start(false), 'not ready after 40 s: order-1 up')
  t.equal(await start(true), 'not ready after 140 s: order-1 up')
})
