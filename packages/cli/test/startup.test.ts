import { once } from 'node:events'
import { mkdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { dirname } from 'node:path'
import { type ProcessStatus, replicaLogPath } from '@bazaar/cluster'
import { ownerTokenName } from '@bazaar/contract'
import { readTokens } from '@bazaar/data-directory'
import { runCommand } from '@bazaar/terminal'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { parseDeployOptions } from '../src/commands/deploy-options.ts'
import { tokenCommand } from '../src/commands/token.ts'
import { buildSignInLink, type ShopLocation } from '../src/sign-in/link-text.ts'
import { checkBackupOption } from '../src/startup/backup-option.ts'
import { checkEnvironmentVariables } from '../src/startup/environment.ts'
import { describeWait, fetchNotReadyReason } from '../src/startup/progress.ts'

const url = 'http://127.0.0.1:8080'
const networkUrl = 'http://192.168.1.5:8080'
const publicUrl = 'https://shop.example/north'

t.test('a sign-in link uses the URL that a browser can reach, and warns about plain HTTP', async t => {
  const cases: [name: string, location: Partial<ShopLocation>, base: string, notes: RegExp][] = [
    ['on this computer', {}, url, /^$/],
    ['over SSH', { isOverSsh: true }, url, /^Only this server .* ssh -L 8080:127\.0\.0\.1:8080 SERVER$/],
    ['on all interfaces', { networkUrl }, networkUrl, /^Warning: .* plain HTTP/],
    ['in a container', { networkUrl, isInContainer: true }, url, /BAZAAR_PUBLIC_URL\.\nWarning: /],
    ['with a public URL', { networkUrl, publicUrl, isInContainer: true, isOverSsh: true }, publicUrl, /^$/],
    ['with a public HTTP URL', { publicUrl: 'http://127.shop.example' }, 'http://127.shop.example', /^Warning: /],
    ['with a certificate', { networkUrl, certificateUrl: 'https://shop.example' }, 'https://shop.example', /^$/],
  ]

  for (const [name, location, base, notes] of cases) {
    const link = buildSignInLink('abc', { url, ...location })
    t.equal(link.url, `${base}/shop#code=abc`, name)
    t.match(link.notes.join('\n'), notes, name)
  }
})

t.test('startup progress names what the shop is waiting for', async t => {
  const data = createTempDirectory()

  const positions = { term: 1, lastIndex: 5, commitIndex: 5, appliedIndex: 5 }
  const follower = { name: 'order-1', pid: 2, state: 'up', role: 'follower', leader: null, ...positions } as const
  const describe = (changes: Partial<ProcessStatus>, leader: string | null = null) =>
    describeWait({ url, data, pid: 1, leader, processes: [{ ...follower, rssMiB: 1, trouble: null, ...changes }] })

  t.equal(describe({ state: 'starting' }), 'waiting for order-1 to start')
  t.match(describe({ state: 'down' }), /order-1, which has exited; .* logs order-1 --data /)
  t.equal(describe({ trouble: 'its disk is full' }), 'waiting for order-1: its disk is full')
  t.equal(describe({}), 'waiting for the order replicas to elect a leader')
  t.equal(describe({ role: 'leader' }, 'order-1'), null)

  const logPath = replicaLogPath(data, 'order-1')
  mkdirSync(dirname(logPath))
  writeFileSync(logPath, '')
  truncateSync(logPath, 40_000_000)
  t.equal(describe({ state: 'starting' }), 'waiting for order-1 to read the order log (40 MB)')
})

t.test('startup progress asks the frontend with the request ID that keeps a 503 out of its log', async t => {
  const requests = []
  const frontend = createServer((request, response) => {
    requests.push([request.url, request.headers['x-request-id']])
    const error = { code: 503, reason: 'NO_QUORUM', message: 'no catalog is ready' }
    response.writeHead(503, { 'content-type': 'application/json' }).end(JSON.stringify({ error }))
  })
  await once(frontend.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => frontend.close())

  const reason = await fetchNotReadyReason(`http://127.0.0.1:${frontend.address().port}`)
  t.equal(reason, 'waiting for the shop: no catalog is ready')
  t.strictSame(requests, [['/ready', 'readiness-probe']])
})

t.test("backups can't go into the data directory, even through a link", async t => {
  const root = createTempDirectory()
  const data = `${root}/data`
  mkdirSync(data)
  symlinkSync(data, `${root}/link`)
  writeFileSync(`${root}/file`, '')

  for (const path of [data, `${data}/..backups`, `${root}/link/new/backups`]) {
    await t.rejects(checkBackupOption(path, data), /must be outside the data directory/)
  }
  await t.rejects(checkBackupOption(`${root}/file/backups`, data), /--backup-to can't be used/)
  mkdirSync(`${data}-backups`)
  await t.resolves(checkBackupOption(`${data}-backups`, data))
})

t.test('a misspelled variable stops the start, and an unrelated one only warns', async t => {
  const warnings = t.capture(console, 'error')
  for (const name of ['BAZAAR_ORDER', 'BAZAAR_ODRERZ', 'BAZAAR_DAAT', 'BAZAAR_DATAS']) {
    t.throws(() => checkEnvironmentVariables([name]), /did you mean BAZAAR_(ORDERS|DATA)\?/, name)
  }

  checkEnvironmentVariables([
    'PATH',
    'BAZAAR_ORDERS',
    'BAZAAR_DATA',
    'BAZAAR_TOKEN',
    'BAZAAR_PORT_80_TCP',
    'BAZAAR_HOME',
  ])
  t.strictSame(warnings.args(), [['bazaar: ignoring unknown variables: BAZAAR_HOME']])
})

t.test('deploy deletes data or skips its prompt only on request, and the last value of an option wins', async t => {
  t.hasStrict(parseDeployOptions(['destroy']), { command: 'destroy', withData: false, yes: false })
  t.hasStrict(parseDeployOptions(['destroy', '--with-data']), { withData: true, yes: false })
  t.hasStrict(parseDeployOptions(['--stack=a', '--stack=b', '--domain=']), {
    command: 'deploy',
    context: { stack: 'b', domain: '' },
  })
  t.strictSame(parseDeployOptions(['restore', 'snap-1']).commandArgs, ['snap-1'])
  t.strictSame(parseDeployOptions(['bench', '--clients', '2']).commandArgs, ['--clients', '2'])
  t.throws(() => parseDeployOptions(['destroy', 'Staging']), /unexpected argument/)
  t.throws(() => parseDeployOptions(['constructor']), /unknown command/)
})

t.test('a token gets the permissions and the grace period of its options, and --help changes nothing', async t => {
  const data = createTempDirectory()
  t.capture(process, 'chdir')
  t.capture(console, 'log')
  t.intercept(Date, 'now', { value: () => 0 })
  t.intercept(process, 'env', { value: {} })
  const run = (line: string) => runCommand(tokenCommand, [...line.split(' '), '--data', data])

  await run('add till --may orders,read')
  await run('renew till --keep-old 1500ms')
  await run('remove till --help')
  t.hasStrict(await readTokens(data), [{ name: 'till', may: ['orders', 'read'], old: { until: 2000 } }])
  await run('renew till')
  t.equal((await readTokens(data))[0].old, undefined)

  const misuses = ['add a', 'add a --may owner', 'renew till --may stock', 'remove till --keep-old 1s', 'delete till']
  for (const line of [...misuses, `renew ${ownerTokenName} --keep-old 1s`]) {
    await t.rejects(run(line), { name: 'CommandLineError' }, line)
  }
  process.env.ADMIN_TOKEN = 'chosen'
  await t.rejects(run(`renew ${ownerTokenName}`), /comes from ADMIN_TOKEN/)

  await run('remove till')
  t.strictSame(await readTokens(data), [])
})
