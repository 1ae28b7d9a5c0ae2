import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'

const fixture = fileURLToPath(new URL('process.fixture.ts', import.meta.url))
const hasStrace = spawnSync('strace', ['-V']).status === 0
const children = new Set<ChildProcess>()
const tempDir = createTempDirectory()
const socket = join(tempDir, 'order-1.sock')

t.teardown(() => {
  for (const child of children) child.kill('SIGKILL')
})

interface ServiceProcess {
  child: ChildProcess
  output(): string
  /** Resolves once the output contains the text, or the process has exited. */
  waitForOutput(expected: string): Promise<unknown>
  exitCode: Promise<number | null>
}

function startFixture(environment: Record<string, string> = {}, wrapper: readonly string[] = []): ServiceProcess {
  const [command = '', ...args] = [...wrapper, process.execPath, fixture]
  const child = spawn(command, args, {
    env: { BAZAAR_NAME: 'order-1', BAZAAR_DATA: tempDir, FIXTURE_SOCKET: socket, ...environment },
    stdio: 'pipe',
  })
  children.add(child)

  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', chunk => {
      output += chunk
    })
  }

  const exitCode = once(child, 'close').then(([code]) => {
    children.delete(child)
    return code as number | null
  })

  const waitForOutput = (expected: string) => waitFor(expected, () => output.includes(expected) || !children.has(child))

  return { child, output: () => output, waitForOutput, exitCode }
}

async function get(path: string): Promise<{ status: number | undefined; body: string }> {
  const outgoing = request({ socketPath: socket, path }).end()
  const [response] = await once(outgoing, 'response')
  return { status: response.statusCode, body: await text(response) }
}

t.test('a stopping service finishes requests in flight and removes its socket', async t => {
  const service = startFixture()
  await service.waitForOutput('listening')
  t.equal(statSync(socket).mode & 0o777, 0o600)

  const slow = get('/slow')
  await service.waitForOutput('request received')
  service.child.kill('SIGTERM')
  t.strictSame(await slow, { status: 200, body: '{"done":true}' })
  t.equal(await service.exitCode, 0)
  t.match(service.output(), /stopped/)
  t.notOk(existsSync(socket))
})

t.test('every client that connects before the port closes gets a response', async t => {
  const service = startFixture()
  await service.waitForOutput('listening')
  const url = `http://127.0.0.1:${/port (\d+)/.exec(service.output())?.[1]}`
  const failures: string[] = []
  let responseCount = 0

  const tryRequest = async (): Promise<boolean> => {
    try {
      await (await fetch(url)).json()
      responseCount++
      return true
    } catch (error) {
      const { cause } = error as Error
      if (`${cause}`.includes('ECONNREFUSED')) return false
      failures.push(`${cause}`)
      return true
    }
  }

  const runClient = async () => {
    while (await tryRequest()) {
      if (responseCount === 50) service.child.kill('SIGTERM')
    }
  }

  await Promise.all(Array.from({ length: 16 }, runClient))
  t.strictSame(failures, [])
  t.ok(responseCount > 50)
  t.equal(await service.exitCode, 0)
})

t.test('a supervised service stops with its supervisor, and shuts down only once', async t => {
  for (const signal of [null, 'SIGTERM'] as const) {
    const service = startFixture({ BAZAAR_SUPERVISED: '1' })
    await service.waitForOutput('listening')
    if (signal !== null) service.child.kill(signal)
    service.child.stdin?.destroy()
    t.equal(await service.exitCode, 0, service.output())
    t.equal(service.output().split('stopped').length, 2)
  }
})

t.test('the next service replaces the socket of one that was killed', async t => {
  const first = startFixture()
  await first.waitForOutput('listening')
  first.child.kill('SIGKILL')
  await first.exitCode
  t.ok(existsSync(socket))

  const second = startFixture()
  await second.waitForOutput('listening')

  // An unsupervised service keeps running when its standard input closes.
  second.child.stdin?.destroy()
  const third = startFixture()
  t.equal(await third.exitCode, 1)
  t.match(third.output(), /another process is already listening/)
  t.equal((await get('/slow')).status, 200, 'the second still has its socket')

  second.child.kill('SIGTERM')
  await second.exitCode
})

t.test('an uncaught error is logged and exits the process with status 1', async t => {
  const service = startFixture()
  await service.waitForOutput('listening')
  await get('/crash').catch(() => {})
  t.equal(await service.exitCode, 1)
  t.match(service.output(), /"level":60.*something broke/)
  t.notMatch(service.output(), /stopped/)
})

for (const signal of ['SIGSEGV', 'SIGBUS', 'SIGFPE', 'SIGILL', 'SIGTRAP', 'SIGABRT'] as const) {
  t.test(`${signal} kills the process without a graceful shutdown`, async t => {
    const withoutCoreDump = ['/bin/sh', '-c', 'ulimit -c 0 && exec "$@"', 'sh']
    const service = startFixture({}, withoutCoreDump)
    await service.waitForOutput('listening')

    service.child.kill(signal)
    await service.exitCode
    t.equal(service.child.signalCode, signal)
  })
}

t.test("a request's errors are logged, both before and after its response", async t => {
  const service = startFixture()
  await service.waitForOutput('listening')
  t.equal((await get('/bug')).status, 500)
  t.equal((await get('/late-bug')).status, 200)

  await service.waitForOutput('after the response')
  service.child.kill('SIGTERM')
  await service.exitCode
  const lines = service.output().match(/^\{.*\}$/gm) ?? []
  t.equal(lines.length, 5)
  assertShape(
    t,
    lines.map(line => JSON.parse(line)),
    [
      { level: 30, name: 'order-1', msg: `started on ${socket}` },
      { level: 30, name: 'order-1', msg: /started on http:\/\/127\.0\.0\.1:/ },
      { level: 50, name: 'order-1', method: 'GET', url: '/bug', err: { message: 'something failed', stack: String } },
      { level: 50, name: 'order-1', err: { message: 'something failed after the response' } },
      { level: 30, name: 'order-1', msg: 'stopping' },
    ],
  )
})

t.test('an invalid configuration exits the process with status 2 and one line of output', async t => {
  const service = startFixture({ BAZAAR_REPLICAS: 'many' })
  t.equal(await service.exitCode, 2)
  t.equal(service.output(), 'BAZAAR_REPLICAS must be a whole number 1..9, got "many"\n')
})

const faults = [
  { fault: 'write:error=ENOSPC', code: 'ENOSPC' },
  { fault: 'fsync:error=EIO', code: 'EIO' },
  { fault: 'rename:error=EIO', code: 'EIO' },
]

const skip = hasStrace ? false : 'strace is not installed'

for (const { fault, code } of faults) {
  t.test(`${fault} leaves the old file and no temporary one`, { skip }, async t => {
    const dataDir = createTempDirectory()
    const file = join(dataDir, 'state.json')
    writeFileSync(file, '"older"\n')
    writeFileSync(`${file}.new`, '"half')

    // Inject faults only into calls that touch the temporary file; -P matches them by path and descriptor.
    const wrapper = ['strace', '-f', '-qq', '-o', '/dev/null', '-P', `${file}.new`, '-e', `inject=${fault}`]
    const service = startFixture({ FIXTURE_FILE: file, BAZAAR_SUPERVISED: '1' }, wrapper)
    await service.waitForOutput('listening')
    t.equal((await get('/write')).body, code)
    t.strictSame(readdirSync(dataDir), ['state.json'])
    t.equal(readFileSync(file, 'utf8'), '"older"\n')

    service.child.stdin?.destroy()
    await service.exitCode
  })
}
