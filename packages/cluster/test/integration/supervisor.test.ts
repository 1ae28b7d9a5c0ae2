import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findHighestTermLeader } from '@bazaar/client'
import { pollUntil } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { type ClusterControl, createLocalControl } from '../../src/control.ts'
import { connectCluster } from '../../src/control-client.ts'
import { startControlServer } from '../../src/control-server.ts'
import { getOrCreateAdminToken } from '../../src/data-directory.ts'
import { minStableUptimeMs, restartDelayMs, type SupervisorNotice } from '../../src/managed-process.ts'
import { maxLogFileBytes, ProcessOutput } from '../../src/process-output.ts'
import { calculateReadyTimeoutMs } from '../../src/startup-timeout.ts'
import { probeHealth, sendProcessRequest } from '../../src/status.ts'
import { Supervisor } from '../../src/supervisor.ts'
import { buildTopology, defaultClusterSettings, type ProcessSpec } from '../../src/topology.ts'

const stub = fileURLToPath(new URL('stub.mjs', import.meta.url))

function createSpec(dataDir: string, name: string, env: Record<string, string> = {}): ProcessSpec {
  return { name, entry: stub, env: { BAZAAR_NAME: name, BAZAAR_DATA: dataDir, ...env } }
}

function createSupervisor(t: Test, dataDir: string, specs: ProcessSpec[]) {
  const notices: SupervisorNotice[] = []
  const isHealthy = (name: string) => probeHealth(socketPath(dataDir, name), '/health', 1000)
  const supervisor = new Supervisor(specs, { dataDir, isHealthy, onNotice: notice => notices.push(notice) })
  t.teardown(() => supervisor.stop())

  return { supervisor, notices }
}

async function eventually(t: Test, description: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  t.ok(await waitFor(description, condition), description)
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}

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
  t.match(specs[0], { entry: /apps\/order\/dist\/bundle\.js$/, env: { BAZAAR_DATA: '/data', BAZAAR_REPLICAS: '5' } })
  t.match(specs[5]?.env, {
    BAZAAR_PRODUCTS: '/data/listed-products.json',
    BAZAAR_STOCK: '100',
    BAZAAR_RESTOCK_MS: '5000',
  })
  t.match(specs[7]?.env, { BAZAAR_PORT: '8080', BAZAAR_CACHE: '10000', BAZAAR_CATALOGS: '2', ADMIN_TOKEN: 'secret' })
  t.notOk(
    specs.slice(0, 7).some(({ env }) => 'ADMIN_TOKEN' in env),
    'only the frontend knows the token',
  )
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

t.test('the restart delay grows up to a limit', async t => {
  t.strictSame([0, 1, 2, 3, 6, 7, 50].map(restartDelayMs), [0, 100, 200, 400, 3200, 5000, 5000])
})

t.test('a killed process restarts at once, unless it is kept down', async t => {
  const dataDir = createTempDirectory()
  const supervisorEnv = { BAZAAR_CACHE: 'off', ADMIN_TOKEN: 'secret' }
  t.intercept(process, 'env', { value: { ...process.env, ...supervisorEnv } })

  const { supervisor, notices } = createSupervisor(t, dataDir, [createSpec(dataDir, 'order-1')])
  supervisor.start()
  const order = supervisor.find('order-1')
  await eventually(t, 'it comes up', () => order.state === 'up')

  const firstPid = order.pid

  await order.kill(false)
  await eventually(t, 'it comes up again', () => order.state === 'up' && order.pid !== firstPid)
  t.match(notices[0], {
    type: 'died',
    name: 'order-1',
    exitReason: 'was killed by SIGKILL',
    restartInMs: 0,
    lastError: '',
  })

  await eventually(t, 'the recovery is reported', () => notices.some(({ type }) => type === 'up'))
  await order.kill(false)
  await eventually(t, 'and again', () => order.state === 'up')
  t.strictSame(
    notices.flatMap(notice => (notice.type === 'died' ? notice.restartInMs : [])),
    [0, 0],
    'however often it is killed',
  )

  const [, group] = /\) \S \d+ (\d+)/.exec(readFileSync(`/proc/${order.pid}/stat`, 'utf8')) ?? []
  t.equal(Number(group), order.pid, "it has its own process group, so Ctrl-C doesn't reach it")
  order.pause()
  await Promise.all([order.kill(true), order.kill(false)])
  t.equal(order.state, 'down')
  t.throws(() => order.pause(), { reason: 'WRONG_STATE', message: 'order-1 is down' })
  t.equal(await pollUntil(() => order.state !== 'down', 300), null, 'it stays down')

  order.start()
  t.equal(order.state, 'starting')
  t.throws(() => order.start(), { message: /is already running/ })

  await eventually(t, 'until it is started', () => order.state === 'up')
  const log = readFileSync(join(dataDir, 'logs', 'order-1.log'), 'utf8')
  const output = JSON.parse(log.split('\n')[0] ?? '')
  t.strictSame(
    output,
    { name: 'order-1', cwd: dataDir, supervised: '1' },
    "it doesn't inherit the supervisor's settings",
  )
})

t.test("a paused process doesn't respond until it is resumed", async t => {
  const dataDir = createTempDirectory()
  const { supervisor } = createSupervisor(t, dataDir, [createSpec(dataDir, 'order-1'), createSpec(dataDir, 'order-2')])
  supervisor.start()
  const order = supervisor.find('order-2')
  await eventually(t, 'all are up', () => supervisor.processes.every(({ state }) => state === 'up'))
  order.pause()
  t.throws(() => order.pause(), { reason: 'WRONG_STATE', message: /paused/ })
  t.notOk(await probeHealth(socketPath(dataDir, 'order-2'), '/health', 200))

  const paused = (await createLocalControl('http://127.0.0.1', dataDir, supervisor).status()).processes
  t.match(paused, [
    { name: 'order-1', state: 'up', role: 'follower' },
    { state: 'paused', role: null, rssMiB: null },
  ])
  t.equal(findHighestTermLeader(paused), null)

  const { resume } = createLocalControl('http://127.0.0.1', dataDir, supervisor)
  await t.rejects(resume('order-1'), {
    reason: 'WRONG_STATE',
    message: 'order-1 is not paused; paused processes: order-2',
  })
  t.throws(() => order.start(), { reason: 'WRONG_STATE', message: 'order-2 is paused: resume it, or kill it' })
  t.equal(await resume('order-2'), 'order-2')
  t.throws(() => order.resume(), { message: /is not paused/ })
  await t.rejects(resume('order-1'), { message: /order-1 is not paused$/ })

  await eventually(t, 'it answers', () => probeHealth(socketPath(dataDir, 'order-2'), '/health', 200))
  const resumed = (await createLocalControl('http://127.0.0.1', dataDir, supervisor).status()).processes
  t.equal(findHighestTermLeader(resumed)?.name, 'order-2')

  const newer = { ...resumed[0], name: 'order-3', role: 'leader', term: 5 } as (typeof resumed)[number]
  t.equal(findHighestTermLeader([...resumed, newer])?.name, 'order-3', 'the higher term wins')
})

t.test('a crash loop backs off and reports the error', async t => {
  const dataDir = createTempDirectory()
  const spec = createSpec(dataDir, 'catalog-1', { STUB: 'crash' })
  const { supervisor, notices } = createSupervisor(t, dataDir, [spec])
  supervisor.start()
  await eventually(t, 'it dies three times', () => notices.length === 3)
  t.strictSame(
    notices.map(notice => notice.type === 'died' && notice.restartInMs),
    [0, 100, 200],
  )
  t.match(notices[2], { exitReason: 'ended with status 3', lastError: 'simulated crash', log: /catalog-1\.log$/ })

  const catalog = supervisor.find('catalog-1')
  await eventually(t, 'it waits', () => catalog.state === 'down')
  await t.rejects(catalog.kill(false), { reason: 'WRONG_STATE', message: 'catalog-1 is down' })

  await catalog.kill(true)
  t.equal(await pollUntil(() => catalog.state !== 'down', 500), null, 'it can be held down between two deaths')
  catalog.start()
  t.equal(catalog.lastError, 'simulated crash', 'the error is kept until the new process prints one')

  await eventually(t, 'it waits again', () => catalog.state === 'down')
  spec.env.STUB = ''
  catalog.start()
  const { pid } = catalog
  t.equal(await pollUntil(() => catalog.pid !== pid, 1000), null, 'a manual start cancels the pending restart')
})

t.test('a process that fails to spawn is retried until it starts', async t => {
  const dataDir = createTempDirectory()
  const { supervisor, notices } = createSupervisor(t, dataDir, [createSpec(dataDir, 'order-1')])
  supervisor.start()
  const order = supervisor.find('order-1')
  await eventually(t, 'it comes up', () => order.state === 'up')

  const movedDir = `${dataDir}-aside`
  t.teardown(() => rmSync(movedDir, { recursive: true, force: true }))
  renameSync(dataDir, movedDir)
  writeFileSync(dataDir, 'not a directory')
  await order.kill(false)
  await eventually(t, 'it is tried again', () => notices.length > 2)
  t.match(notices[1], { exitReason: 'did not start', restartInMs: 100, lastError: /^cannot start .*: spawn ENOTDIR$/ })

  rmSync(dataDir)
  renameSync(movedDir, dataDir)
  await eventually(t, 'it comes up again', () => order.state === 'up')
})

t.test('a supervisor that runs out of file descriptors restarts a process once some are free', async t => {
  const dataDir = createTempDirectory()
  const script = join(dataDir, 'supervise.ts')
  const toImportSpecifier = (file: string) => JSON.stringify(new URL(`../../src/${file}`, import.meta.url).href)
  writeFileSync(
    script,
    `import { closeSync, openSync } from 'node:fs'
     import { Supervisor } from ${toImportSpecifier('supervisor.ts')}
     const files = []
     const takeAll = () => { try { for (;;) files.push(openSync('/dev/null')) } catch {} }
     const onNotice = ({ type, exitReason }) => {
       console.log(exitReason ?? type)
       if (exitReason === 'did not start') for (const file of files.splice(0)) closeSync(file)
       else takeAll()
     }
     const specs = [${JSON.stringify(createSpec(dataDir, 'order-1'))}]
     const supervisor = new Supervisor(specs, { dataDir: ${JSON.stringify(dataDir)}, isHealthy: async () => true, onNotice })
     supervisor.start()
     setTimeout(() => process.kill(supervisor.processes[0].pid, 'SIGKILL'), 0)`,
  )

  const limited = ['-c', 'ulimit -n 100; exec "$@"', 'sh', process.execPath, script]
  const parent = spawn('sh', limited, { stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => parent.kill('SIGKILL'))
  let output = ''
  parent.stdout.on('data', chunk => {
    output += chunk
  })
  await eventually(
    t,
    'it is up again, or the supervisor has exited',
    () => output.endsWith('up\n') || parent.exitCode !== null,
  )
  t.equal(output, 'was killed by SIGKILL\ndid not start\nup\n')
})

t.test('stop cancels a pending restart', async t => {
  const dataDir = createTempDirectory()
  const { supervisor, notices } = createSupervisor(t, dataDir, [createSpec(dataDir, 'catalog-1', { STUB: 'crash' })])
  supervisor.start()
  await eventually(t, 'it waits for a while', () => notices.length === 4)
  await supervisor.stop()
  t.equal(await pollUntil(() => supervisor.find('catalog-1').state !== 'down', 800), null)
})

t.test('a process that was stable for a while restarts at once, despite earlier crashes', async t => {
  const dataDir = createTempDirectory()
  const { supervisor, notices } = createSupervisor(t, dataDir, [createSpec(dataDir, 'order-1')])
  supervisor.start()
  const order = supervisor.find('order-1')

  const crash = async (times: number) => {
    await eventually(t, `it runs after ${times - 1} deaths`, () => order.pid !== null)
    process.kill(order.pid as number, 'SIGKILL')
    await eventually(t, `it dies ${times} times`, () => order.crashCount === times)
  }

  await crash(1)
  await crash(2)
  await eventually(t, 'it is up again', () => order.state === 'up')
  const upAt = performance.now()
  await eventually(t, 'for a while', () => performance.now() - upAt >= minStableUptimeMs)
  await crash(3)

  const delaysMs = notices.flatMap(notice => (notice.type === 'died' ? notice.restartInMs : []))
  t.strictSame(delaysMs, [0, 100, 0])
})

t.test('stop ends processes that are paused or ignore SIGTERM', async t => {
  const dataDir = createTempDirectory()
  const specs = [createSpec(dataDir, 'order-1', { STUB: 'stubborn' }), createSpec(dataDir, 'frontend-1')]
  const { supervisor } = createSupervisor(t, dataDir, specs)
  supervisor.start()
  await eventually(t, 'all are up', () => supervisor.processes.every(({ state }) => state === 'up'))

  const pids = supervisor.processes.map(({ pid }) => pid ?? 0)
  supervisor.find('frontend-1').pause()
  await supervisor.stop()
  t.notOk(pids.some(isAlive))
  t.match(
    readFileSync(join(dataDir, 'logs', 'frontend-1.log'), 'utf8'),
    'received SIGTERM',
    'the paused process shut down gracefully',
  )
})

t.test('forceStop kills all processes and cancels pending restarts', async t => {
  const dataDir = createTempDirectory()
  const specs = [
    createSpec(dataDir, 'order-1', { STUB: 'stubborn' }),
    createSpec(dataDir, 'catalog-1', { STUB: 'crash' }),
  ]
  const { supervisor, notices } = createSupervisor(t, dataDir, specs)
  supervisor.start()

  const order = supervisor.find('order-1')
  await eventually(t, 'one is up, one waits', () => order.state === 'up' && notices.length > 3)
  await eventually(t, 'for its restart', () => supervisor.find('catalog-1').state === 'down')
  supervisor.forceStop()
  await eventually(t, 'all are gone', () => order.state === 'down')
  t.equal(await pollUntil(() => supervisor.processes.some(({ state }) => state !== 'down'), 800), null)
})

t.test('a process that is killed or started during shutdown stays down', async t => {
  const dataDir = createTempDirectory()
  const { supervisor, notices } = createSupervisor(t, dataDir, [
    createSpec(dataDir, 'order-1', { STUB: 'stubborn' }),
    createSpec(dataDir, 'order-2'),
  ])
  supervisor.start()
  await eventually(t, 'all are up', () => supervisor.processes.every(({ state }) => state === 'up'))

  const stopped = supervisor.stop()
  await eventually(t, 'one has stopped', () => supervisor.find('order-2').state === 'down')
  t.throws(() => supervisor.find('order-2').start(), { reason: 'WRONG_STATE', message: /the shop is shutting down$/ })

  await supervisor.find('order-1').kill(false)
  await stopped
  t.ok(supervisor.processes.every(({ state }) => state === 'down'))
  t.strictSame(notices, [], 'no crash is reported')
})

t.test("waiting for a start or a leader fails on shutdown and doesn't keep the supervisor alive", async t => {
  const dataDir = createTempDirectory()
  const { supervisor } = createSupervisor(t, dataDir, [
    createSpec(dataDir, 'order-1'),
    createSpec(dataDir, 'catalog-1'),
  ])
  const control = createLocalControl('http://127.0.0.1', dataDir, supervisor)
  const countTimers = () => process.getActiveResourcesInfo().filter(resource => resource === 'Timeout').length
  const timersBefore = countTimers()
  t.equal(await control.start('catalog-1'), 'catalog-1')

  const stopped = { reason: 'WRONG_STATE', message: 'order-1 was stopped before it responded' }
  const rejectedStart = t.rejects(control.start('order-1'), stopped)
  await control.pause('order-1')
  await control.kill('order-1', { keepDown: true })

  const noLeaderError = { reason: 'NO_LEADER', message: 'there is no leader: the shop is shutting down' }
  const rejectedKill = t.rejects(control.kill('leader'), noLeaderError)
  await supervisor.stop()
  await Promise.all([rejectedStart, rejectedKill])
  await eventually(t, 'no timer is left', () => countTimers() === timersBefore)
})

t.test('the frontend stops before the other processes', async t => {
  const dataDir = createTempDirectory()
  const specs = [createSpec(dataDir, 'order-1'), createSpec(dataDir, 'frontend-1', { STUB: 'stubborn' })]
  const { supervisor } = createSupervisor(t, dataDir, specs)
  supervisor.start()
  await eventually(t, 'all are up', () => supervisor.processes.every(({ state }) => state === 'up'))

  const stopped = supervisor.stop()
  t.equal(
    await pollUntil(() => supervisor.find('order-1').state === 'down', 300),
    null,
    'the replica stays up while the frontend drains',
  )
  await supervisor.find('frontend-1').kill(false)
  await stopped
})

t.test('nothing outlives a supervisor that was killed, not even a paused process', async t => {
  const dataDir = createTempDirectory()
  const script = join(dataDir, 'supervise.ts')
  const toImportSpecifier = (file: string) => JSON.stringify(new URL(`../../src/${file}`, import.meta.url).href)
  writeFileSync(
    script,
    `import { Supervisor } from ${toImportSpecifier('supervisor.ts')}
     const specs = ${JSON.stringify([createSpec(dataDir, 'order-1'), createSpec(dataDir, 'order-2')])}
     const healthy = new Set()
     const isHealthy = async name => { healthy.add(name); return true }
     const supervisor = new Supervisor(specs, { dataDir: ${JSON.stringify(dataDir)}, isHealthy, onNotice() {} })
     supervisor.start()
     setInterval(() => {
       if (!supervisor.processes.every(({ state }) => state === 'up')) return
       supervisor.find('order-2').pause()
       console.log(JSON.stringify(supervisor.processes.map(({ pid }) => pid)))
     }, 300)`,
  )

  const parent = spawn(process.execPath, [script], { stdio: ['ignore', 'pipe', 'inherit'] })
  const [line] = await once(parent.stdout, 'data')
  const pids = JSON.parse(String(line)) as number[]
  t.ok(pids.length === 2 && pids.every(isAlive))

  parent.kill('SIGKILL')
  await eventually(t, 'all are gone', () => !pids.some(isAlive))
})

t.test('a full log file is rotated, and the last error is tracked', async t => {
  const path = join(createTempDirectory(), 'order-1.log')
  const earlier = new ProcessOutput(path)
  earlier.write(Buffer.alloc(maxLogFileBytes - 1, 'a'))
  earlier.close()

  const log = new ProcessOutput(path)
  log.write(Buffer.from('b\n\n'))
  t.equal(readFileSync(path, 'utf8'), 'b\n\n')
  t.equal(log.lastError, 'b')

  log.write(
    Buffer.from('node:internal/loader:1\n\nError: no module x\n    at y (z)\n  code: 1\n}\n\nNode.js v24.0.0\n'),
  )
  log.write(Buffer.from('\nNode.js v24.0.0\n'))
  t.equal(log.lastError, 'Error: no module x')

  const writeJsonLine = (line: object) => log.write(Buffer.from(`${JSON.stringify(line)}\n`))
  writeJsonLine({ level: 60, name: 'order-1', msg: 'cannot continue: Error: fdatasync: EIO\n    at a (b)' })
  writeJsonLine({ level: 30, name: 'order-1', msg: 'nothing wrong' })
  t.equal(log.lastError, 'cannot continue: Error: fdatasync: EIO', 'a service logs JSON')

  writeJsonLine({ level: 40, msg: 'a warning' })
  t.equal(log.lastError, 'a warning')
  log.write(Buffer.from(`Error: first\nUncaught Error: ${'x'.repeat(600)}\nand so on\n`))
  t.equal(log.lastError, `Uncaught Error: ${'x'.repeat(484)}`, 'the last error, shortened')

  writeJsonLine({
    level: 60,
    err: { type: 'RangeError', message: 'too far', stack: 'RangeError: too far' },
    msg: 'too far',
  })
  t.equal(log.lastError, 'RangeError: too far')
  for (const chunk of ['{"level":60,"msg":"in two', ' pieces"}\n{"level":30,"msg":"x"}\n']) {
    log.write(Buffer.from(chunk))
  }

  t.equal(log.lastError, 'in two pieces')
  for (const chunk of [`{"level":60,"msg":"${'x'.repeat(65_536)}`, '"}\n']) log.write(Buffer.from(chunk))
  t.equal(log.lastError, '"}', "an overlong line isn't buffered")

  log.clearLastError()
  writeJsonLine({ level: 30, msg: 'listening' })
  t.equal(log.lastError, '', "the previous process's error is cleared")

  log.write(Buffer.from('{"level":60,"msg":"cut o'))
  log.clearLastError()
  log.write(Buffer.from('Error: of the next\n'))
  t.equal(log.lastError, 'Error: of the next', 'its partial line is cleared, too')
  t.equal(readFileSync(`${path}.1`).length, maxLogFileBytes - 1)
  t.equal(statSync(path).mode & 0o777, 0o600)

  log.close()
  const next = openSync(`${path}.next`, 'a')
  log.write(Buffer.from('too late'))
  closeSync(next)
  t.equal(readFileSync(`${path}.next`, 'utf8'), '', "late output isn't written to a reused descriptor")
})

t.test('a full disk only drops log lines', { skip: !existsSync('/dev/full') }, async t => {
  const log = new ProcessOutput('/dev/full')
  log.write(Buffer.from('Error: no room\n'))
  t.equal(log.lastError, 'Error: no room')
  log.close()
})

t.test('a deleted log file is recreated at the next rotation', async t => {
  const path = join(createTempDirectory(), 'order-1.log')
  const log = new ProcessOutput(path)
  t.teardown(() => log.close())
  log.write(Buffer.alloc(maxLogFileBytes, 'a'))
  rmSync(path)

  const filesBefore = readdirSync('/proc/self/fd').length
  log.write(Buffer.from('b\n'))
  t.equal(readFileSync(path, 'utf8'), 'b\n')
  t.equal(readdirSync('/proc/self/fd').length, filesBefore, 'the full one is closed')
})

t.test('the control socket forwards actions and reports errors', async t => {
  const dataDir = createTempDirectory()
  const calls: unknown[] = []
  const control: ClusterControl = {
    status: async () => ({ url: 'http://x', data: dataDir, leader: null, pid: 7, processes: [] }),
    kill: async (name, options) => {
      calls.push(['kill', name, options])
      return name
    },
    pause: async name => {
      calls.push(['pause', name])
      return name
    },
    resume: async name => createSupervisor(t, dataDir, [createSpec(dataDir, 'order-1')]).supervisor.find(name).name,
    start: async () => {
      throw new Error('boom')
    },
  }

  const client = connectCluster(dataDir)
  await t.rejects(client.status(), { reason: 'NOT_RUNNING', message: /no shop is running in/ })
  const server = await startControlServer(dataDir)
  t.equal(statSync(socketPath(dataDir, 'supervisor')).mode & 0o777, 0o600)
  await t.rejects(client.status(), { reason: 'NOT_RUNNING', message: /still starting/ })

  server.serve(control)

  t.strictSame(await client.status(), { url: 'http://x', data: dataDir, leader: null, pid: 7, processes: [] })
  t.equal(await client.kill('leader', { keepDown: true }), 'leader')
  await client.kill('order-1')
  await client.pause('a/b ?')
  t.strictSame(calls, [
    ['kill', 'leader', { keepDown: true }],
    ['kill', 'order-1', { keepDown: false }],
    ['pause', 'a/b ?'],
  ])
  await t.rejects(client.resume('order-9'), { reason: 'UNKNOWN_PROCESS', message: /choose one of leader, order-1/ })

  const unexpectedError = await client.start('order-1').catch((error: Error) => error)
  t.match(unexpectedError, { name: 'Error', message: /responded to POST \/processes\/order-1\/start with 500: boom$/ })
  const path = socketPath(dataDir, 'supervisor')
  const malformed = await sendProcessRequest(path, '/processes/%/resume', { method: 'POST', timeoutMs: 1000 })
  t.match(malformed, { status: 404, body: { error: { code: 404, reason: 'UNKNOWN_PROCESS', message: /named "%":/ } } })

  for (const [method, route] of [
    ['GET', '/processes/order-1/kill'],
    ['POST', '/processes/order-1/status'],
    ['POST', '/status'],
    ['GET', '//'],
  ] as const) {
    const notFound = {
      status: 404,
      body: { error: { code: 404, reason: 'ROUTE_NOT_FOUND', message: `no route for ${route}` } },
    }
    t.match(await sendProcessRequest(path, route, { method, timeoutMs: 1000 }), notFound, `${method} ${route}`)
  }

  t.equal(calls.length, 3, 'unknown routes have no effect')

  await t.rejects(startControlServer(dataDir), { reason: 'ALREADY_RUNNING', message: /a shop is already running in/ })
  t.ok(await client.status(), 'the first is still there')
  const partialRequest = connect(path)
  partialRequest.write('GET /sta')
  await once(partialRequest, 'ready')
  await client.status()
  await server.close()
  await once(partialRequest, 'close')

  const hangUpServer = createServer(connection => connection.destroy()).listen(`${path}.old`)
  await once(hangUpServer, 'listening')
  linkSync(`${path}.old`, path)
  await t.rejects(client.status(), { name: 'ConnectionError' }, 'a listener that hangs up still counts as running')

  hangUpServer.close()
  await once(hangUpServer, 'close')
  await t.rejects(
    client.status(),
    { reason: 'NOT_RUNNING', message: /no shop is running in/ },
    'the socket file is stale',
  )

  await (await startControlServer(dataDir)).close()
  t.notOk(existsSync(path), 'the stale socket file is replaced')
})

t.test('a larger order log extends the startup timeout', async t => {
  const dataDir = createTempDirectory()
  t.equal(calculateReadyTimeoutMs(dataDir, ['order-1', 'order-2']), 30_000)
  mkdirSync(join(dataDir, 'order-2'))
  writeFileSync(join(dataDir, 'order-2', 'log.jsonl'), '')
  truncateSync(join(dataDir, 'order-2', 'log.jsonl'), 1400 * 2 ** 20)
  t.equal(calculateReadyTimeoutMs(dataDir, ['order-1', 'order-2', 'catalog-1']), 310_000)
})
