import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { delimiter, join } from 'node:path'
import t, { type Test } from 'tap'
import { mockModule } from '../../../test/support/mock-module.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import type { ProcessExit } from '../src/systemd/crash-watch.ts'

const processNames = ['order-1', 'order-2', 'order-3', 'catalog-1', 'frontend-1']
await mockModule(import.meta.resolve('../../cluster/src/systemd/unit-files.ts'), {
  readDeployedUnits: () => ({ processNames, usesDatabase: false }),
})
const { plannedRestartStatus } = await import('@bazaar/contract')
const { runCommand } = await import('@bazaar/terminal')
const { deployCheckCommand } = await import('../src/commands/deploy.ts')
const { CrashWatch, readProcessExits } = await import('../src/systemd/crash-watch.ts')

const loopSeconds = [1, 3, 6, 9, 11]

const listExits = (name: string, seconds = loopSeconds, status = 1): ProcessExit[] =>
  seconds.map(second => ({ unit: `bazaar-${name}.service`, status, atMs: second * 1000 }))

/** Starts watching at second 0, and returns the reason for giving up at a later second, or null. */
function findReason(exits: ProcessExit[], { second = 12, usesDatabase = false, names = processNames } = {}) {
  let nowMs = 0
  const watch = new CrashWatch({ processNames: names, usesDatabase }, { now: () => nowMs, readExits: () => exits })
  nowMs = second * 1000

  try {
    watch.assertShopCanOpen()
    return null
  } catch (error) {
    return (error as Error).message
  }
}

function mockJournalctl(t: Test, script: string): void {
  const directory = createTempDirectory()
  writeFileSync(join(directory, 'journalctl'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })

  const { PATH } = process.env
  process.env.PATH = directory + delimiter + PATH
  t.teardown(() => {
    process.env.PATH = PATH
  })
}

function printJournal(exits: ProcessExit[]): string {
  const entries = exits.map(({ unit, status, atMs }) =>
    JSON.stringify({ UNIT: unit, EXIT_STATUS: String(status), __MONOTONIC_TIMESTAMP: String(atMs * 1000) }),
  )
  return entries.map(entry => `echo '${entry}'`).join('\n')
}

t.test("a shop can't open while its frontend or its catalog keeps crashing", async t => {
  t.equal(findReason(listExits('frontend-1')), 'not ready, because frontend-1 keeps crashing')
  t.equal(findReason(listExits('catalog-1', loopSeconds, 9)), 'not ready, because catalog-1 keeps crashing')
})

t.test('a shop needs a majority of its replicas, or just one with a database', async t => {
  const two = [...listExits('order-1'), ...listExits('order-3')]
  t.equal(findReason(listExits('order-1')), null)
  t.equal(findReason(two), 'not ready, because order-1, order-3 keep crashing')
  t.equal(findReason(listExits('order-1'), { names: ['order-1'] }), 'not ready, because order-1 keeps crashing')

  t.equal(findReason(two, { usesDatabase: true }), null)
  t.equal(
    findReason([...two, ...listExits('order-2')], { usesDatabase: true }),
    'not ready, because order-1, order-2, order-3 keep crashing',
  )
})

t.test("planned restarts, clean exits, and crashes from before this start don't count", async t => {
  t.equal(findReason(listExits('frontend-1', loopSeconds, plannedRestartStatus)), null)
  t.equal(findReason(listExits('frontend-1', loopSeconds, 0)), null)
  t.equal(findReason(listExits('frontend-1', [-12, -9, -6, -3, -1, 1]), { second: 2 }), null)
})

t.test('a process that crashes a few times, or only briefly, gets its time', async t => {
  t.equal(findReason(listExits('frontend-1', [1, 4, 8, 11])), null)
  t.equal(findReason(listExits('frontend-1', [1, 2, 3, 4, 5, 6, 7])), null)
})

t.test('a process that has stayed up since its crashes has recovered from them', async t => {
  t.equal(findReason(listExits('catalog-1'), { second: 26 }), null)
  t.equal(findReason(listExits('catalog-1', [...loopSeconds, 40]), { second: 41 }), null)
})

t.test('the journal is read at most once a second', async t => {
  let nowMs = 0
  const readAtMs: number[] = []
  const readExits = () => {
    readAtMs.push(nowMs)
    return []
  }

  const watch = new CrashWatch({ processNames, usesDatabase: false }, { now: () => nowMs, readExits })
  for (; nowMs <= 2500; nowMs += 250) watch.assertShopCanOpen()
  t.strictSame(readAtMs, [1000, 2000])
})

t.test("a journal that can't be read fails no deployment", async t => {
  mockJournalctl(t, `${printJournal(listExits('frontend-1'))}\nexit 1`)
  t.strictSame(readProcessExits(), [])
})

t.test('deploy check gives up on a shop that keeps crashing, but not on one that is ready', async t => {
  mockJournalctl(t, printJournal(listExits('catalog-1')))
  process.env.BAZAAR_DATA = createTempDirectory()
  t.teardown(() => delete process.env.BAZAAR_DATA)

  // The shop's first response comes after all of the crashes.
  let nowNs = 0n
  let readyStatus = 503
  t.capture(process.hrtime, 'bigint', () => nowNs)
  const server = createServer((request, response) => {
    nowNs = 12_000_000_000n
    response.writeHead(request.url === '/ready' ? readyStatus : 200).end('{"data":[]}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())

  const errors = t.capture(console, 'error')
  t.capture(console, 'log')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const check = () => runCommand(deployCheckCommand, ['--url', url, '--wait', '5s'])

  t.equal(await check(), 1)
  t.strictSame(errors.args(), [[`bazaar: ${url}: not ready, because catalog-1 keeps crashing`]])

  nowNs = 0n
  readyStatus = 200
  t.equal(await check(), 0)
})
