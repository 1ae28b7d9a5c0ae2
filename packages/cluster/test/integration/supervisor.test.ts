import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findHighestTermLeader } from '@bazaar/client'
import { pollUntil } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import type { ProcessSpec } from '../../src/base/topology.ts'
import { createLocalControl } from '../../src/control/control.ts'
import { probeHealth } from '../../src/control/status.ts'
import type { SupervisorNotice } from '../../src/supervisor/managed-process.ts'
import { maxLogFileBytes, ProcessOutput } from '../../src/supervisor/process-output.ts'
import { Supervisor } from '../../src/supervisor/supervisor.ts'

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
    // In a Linux container, there may be no init process to reap an orphan.
    return process.platform !== 'linux' || !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ')
  } catch {
    return false
  }
}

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
  t.hasStrict(notices[0], {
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

  t.doesNotThrow(() => process.kill(-Number(order.pid), 0), "it has its own process group, so Ctrl-C doesn't reach it")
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
  t.hasStrict(paused, [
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
  assertShape(t, notices[2], {
    exitReason: 'ended with status 3',
    lastError: 'simulated crash',
    log: /catalog-1\.log$/,
  })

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

t.test('a full heap is named in the notice, the log, and the status, until the next restart', async t => {
  const dataDir = createTempDirectory()
  const env = { STUB: 'greedy', NODE_OPTIONS: '--max-old-space-size=16' }
  const specs = ['order-1', 'frontend-1'].map(name => createSpec(dataDir, name, env))
  const { supervisor, notices } = createSupervisor(t, dataDir, specs)
  const control = createLocalControl('http://127.0.0.1', dataDir, supervisor)
  supervisor.start()
  for (const spec of specs) spec.env = { ...spec.env, STUB: '', NODE_OPTIONS: '' }
  await eventually(t, 'both recover', () => supervisor.processes.every(({ state }) => state === 'up'))

  const advice = "move the shop to a larger server, or raise its container's memory limit"
  const problem = `ran out of heap memory; ${advice}`
  t.hasStrict(
    notices.find(({ name }) => name === 'order-1'),
    { exitReason: 'ran out of heap memory', advice },
  )
  t.match(readFileSync(join(dataDir, 'logs/order-1.log'), 'utf8'), `"msg":"${problem}"`)

  const listTroubles = async () => (await control.status()).processes.map(each => [each.trouble, each.canRestart])
  t.strictSame(await listTroubles(), [
    [problem, undefined],
    ['ran out of heap memory; its heap limit is 192 MiB on any server, so please report this as a bug', true],
  ])

  await supervisor.find('order-1').restart()
  await supervisor.find('frontend-1').kill(true)
  t.strictSame(await listTroubles(), [
    [null, undefined],
    [null, undefined],
  ])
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
  assertShape(t, notices[1], {
    exitReason: 'did not start',
    restartInMs: 100,
    lastError: /^cannot start .*: spawn ENOTDIR$/,
  })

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
     import { Supervisor } from ${toImportSpecifier('supervisor/supervisor.ts')}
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

t.test('nothing outlives a supervisor that was killed, not even a paused process', async t => {
  const dataDir = createTempDirectory()
  const script = join(dataDir, 'supervise.ts')
  const toImportSpecifier = (file: string) => JSON.stringify(new URL(`../../src/${file}`, import.meta.url).href)
  writeFileSync(
    script,
    `import { Supervisor } from ${toImportSpecifier('supervisor/supervisor.ts')}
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

t.test('a deleted log file is recreated at the next rotation', async t => {
  const path = join(createTempDirectory(), 'order-1.log')
  const log = new ProcessOutput(path)
  t.teardown(() => log.close())
  log.write(Buffer.alloc(maxLogFileBytes, 'a'))
  rmSync(path)

  const filesBefore = readdirSync('/dev/fd').length
  log.write(Buffer.from('b\n'))
  t.equal(readFileSync(path, 'utf8'), 'b\n')
  t.equal(readdirSync('/dev/fd').length, filesBefore, 'the full one is closed')
})
