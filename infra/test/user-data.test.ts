import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { assertShape } from '../../test/support/assert-shape.ts'
import { extractScript, useMockAws } from '../../test/support/deploy/template.ts'
import { createTempDirectory } from '../../test/support/temp-directory.ts'
import { parseStackSettings } from '../lib/settings.ts'
import { renderUserData } from '../lib/user-data.ts'
import { copyInstaller, relocate } from './instance-files.ts'
import { runToCompletion } from './mock-aws.ts'

/** These steps need a real instance, which test/deploy/ has. */
const stubbedSteps = `
${['swap', 'known_volume', 'toolchain', 'volume', 'https', 'opening', 'tidy'].map(step => `${step}() { :; }`).join('\n')}
build() { touch "$build_dir/.complete"; }
bazaar() { [[ -e $format_lock ]] && echo 'started with the lock' >&2; echo bazaar-order-1.service; }
`

/** Runs the real user data and installer in a directory, with a real repository and a mock of CloudFormation. */
async function createInstance(t: Test) {
  const home = createTempDirectory()
  const repository = join(home, 'repository')
  const formatLock = join(home, 'data/keep-format')
  for (const name of ['repository', 'data', 'bin']) mkdirSync(join(home, name))
  for (const program of ['systemctl', 'mount', 'mountpoint', 'umount', 'sleep', 'sync']) {
    writeFileSync(join(home, 'bin', program), `#!/bin/sh\necho ${program} "$@" >>${home}/calls\n`, { mode: 0o755 })
  }

  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false']
  const git = (...args: string[]) => execFileSync('git', ['-C', repository, ...author, ...args], { encoding: 'utf8' })
  git('init', '--quiet')

  /** Commits the installer with these functions replaced, and without these files. */
  const commit = (overrides = '', ...missingFiles: string[]) => {
    copyInstaller(join(repository, 'infra/instance'), home)
    appendFileSync(join(repository, 'infra/instance/services.sh'), stubbedSteps + overrides)
    for (const name of missingFiles) rmSync(join(repository, 'infra/instance', name))
    git('add', '--all')
    git('commit', '--quiet', '--allow-empty', '--message', 'change')
    return git('rev-parse', 'HEAD').trim()
  }

  let signal: unknown = null
  const server = createServer(async (request, response) => {
    signal = await json(request)
    response.writeHead(request.headers['content-type'] === undefined && isWaiting ? 200 : 403).end()
  })
  let isWaiting = true
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

  const boot = async (commit: string, { acceptsSignal = true, context = {} } = {}) => {
    const checkout = { repository: `file://${repository}`, privateRepository: null, commit }
    const defaults = { ...checkout, account: undefined, region: undefined, registry: url }
    const settings = parseStackSettings(key => (context as Record<string, string>)[key], defaults)
    const script = relocate(useMockAws(extractScript(renderUserData(settings, `${url}/${commit}`)), url), home)

    signal = null
    isWaiting = acceptsSignal
    writeFileSync(join(home, 'calls'), '')
    const env = { PATH: `${home}/bin:${process.env.PATH}` }
    const { status, stdout } = await runToCompletion('bash', ['-c', script], home, env)
    return { status, stdout, signal, calls: readFileSync(join(home, 'calls'), 'utf8') }
  }

  /** Returns whether the log format was locked when the services started, and whether it still is. */
  const bootAndReadLock = async (...args: Parameters<typeof boot>) => {
    const { stdout } = await boot(...args)
    return [stdout.includes('started with the lock'), existsSync(formatLock)]
  }

  const removeRepository = () => rmSync(repository, { recursive: true })
  return { home, formatLock, commit, boot, bootAndReadLock, removeRepository }
}

t.test('a new volume is restored before the services start, and only once', async t => {
  const instance = await createInstance(t)
  const stubs = `
    get_region() { echo eu-west-1; }
    bazaar() { echo "ran $1 $2 with $BAZAAR_BACKUP_TO: \${*:3}" >&2; }`
  const commit = instance.commit(stubs)
  const context = { restoreFrom: 's3://old', restoreUntil: 'now', stack: 'Copy' }
  const listCommands = async () => (await instance.boot(commit, { context })).stdout.match(/^ran deploy .*/gm)

  const options = `--deploy-options=--region eu-west-1 --stack Copy --commit ${commit}`
  assertShape(t, await listCommands(), [
    `ran deploy restore-volume with off: s3://old --until now --data ${instance.home}/data --replicas 3 ${options}`,
    /^ran deploy units with off: /,
  ])
  assertShape(t, await listCommands(), [/^ran deploy units /], 'a reboot')
})

t.test('a failed restore fails the deployment, and so does an installer that would ignore it', async t => {
  const instance = await createInstance(t)
  const context = { restoreFrom: 's3://old' }
  const failing = instance.commit('get_region() { :; }; bazaar() { echo "no backups"; false; }')
  assertShape(t, (await instance.boot(failing, { context })).signal, { Reason: 'step backups failed: no backups' })

  const old = instance.commit('', 'backups.sh')
  assertShape(t, (await instance.boot(old, { context })).signal, {
    Reason: 'step code failed: a restore needs 4.0 or later',
  })
})

t.test("a boot runs the commit's own installer, and signals success", async t => {
  const instance = await createInstance(t)
  const commit = instance.commit('opening() { echo "opened on $PORT"; }')
  instance.commit('opening() { false; }')

  assertShape(t, await instance.boot(commit, { context: { port: '81' } }), {
    status: 0,
    stdout: /opened on 81\n/,
    signal: { Status: 'SUCCESS', Reason: `commit ${commit} is taking orders`, UniqueId: /^[\w-]{36}$/ },
  })
})

t.test("the installer gets the name of the token's parameter, but not as ADMIN_TOKEN", async t => {
  const instance = await createInstance(t)
  const commit = instance.commit('secrets() { env | grep ADMIN_TOKEN; }')

  const { stdout } = await instance.boot(commit, { context: { adminToken: '/bazaar/token' } })
  t.match(stdout, 'step secrets\nADMIN_TOKEN_PARAMETER=/bazaar/token\nbazaar: step')
})

t.test('the first failing step is reported with the end of the log, which may start inside a character', async t => {
  const instance = await createInstance(t)
  const commit = instance.commit(`build() { printf 'é%.0s' {1..800}; echo ' "failed" '; false; echo 'went on'; }`)

  // Of the last 1,500 bytes, the text takes 11, and each é takes two.
  const expected = { Status: 'FAILURE', Reason: /^step build failed: é{744} "failed" $/ }
  assertShape(t, await instance.boot(commit), { status: 1, signal: expected })
})

t.test("the reason has neither the output of earlier steps nor pnpm's progress", async t => {
  const instance = await createInstance(t)
  const build = `build() { echo 'Progress: resolved 1'; echo 'ERR_PNPM_FETCH_404'; echo 'Progress: resolved 2'; false; }`
  const commit = instance.commit(`toolchain() { echo downloaded; }\n${build}`)

  t.hasStrict((await instance.boot(commit)).signal, { Reason: 'step build failed: ERR_PNPM_FETCH_404' })
})

t.test('a shutdown partway through sends no signal, and the next boot continues', async t => {
  const instance = await createInstance(t)
  // The shell that would send the signal is the ancestor that this test started.
  const findShell = `pid=$BASHPID; until (($(ps -o ppid= -p $pid) == ${process.pid})); do pid=$(ps -o ppid= -p $pid); done`
  const commit = instance.commit(`opening() { [[ -e ~/stopped ]] || { touch ~/stopped; ${findShell}; kill $pid; }; }`)

  t.equal((await instance.boot(commit)).signal, null)
  t.hasStrict((await instance.boot(commit)).signal, { Status: 'SUCCESS' })
})

t.test('the previous commit and Caddy start before a download, and a failed one is reported', async t => {
  const instance = await createInstance(t)
  const commit = instance.commit()
  mkdirSync(join(instance.home, 'systemd/system'), { recursive: true })
  writeFileSync(join(instance.home, 'systemd/system/bazaar-frontend-1.service'), 'Environment="BAZAAR_PORT=8080"')
  instance.removeRepository()

  assertShape(t, await instance.boot(commit, { context: { domain: 'shop.example' } }), {
    calls: /start bazaar.target\nsystemctl start caddy\nsleep 3\nsleep 6\nsleep 9\n$/,
    signal: { Status: 'FAILURE', Reason: /^step code failed: .*not appear to be a git repository/s },
  })
})

t.test('a complete build is never fetched again', async t => {
  const instance = await createInstance(t)
  const commit = instance.commit()
  t.hasStrict(await instance.boot(commit), { signal: { Status: 'SUCCESS' } })

  instance.removeRepository()
  t.hasStrict(await instance.boot(commit), { signal: { Status: 'SUCCESS' } })
})

t.test('a failed first deployment unmounts its volume, but a later one keeps the shop running', async t => {
  const instance = await createInstance(t)
  const [broken, working] = [instance.commit('opening() { false; }'), instance.commit()]
  t.match((await instance.boot(broken)).calls, /systemctl stop .*\numount \S+\/data\n$/s)

  await instance.boot(working)
  t.match((await instance.boot(broken)).calls, /\nsystemctl start bazaar\.target\n$/)
})

t.test("the order log keeps its format until CloudFormation can't roll back anymore", async t => {
  const { home, commit, bootAndReadLock } = await createInstance(t)
  const [first, second] = [commit(), commit('opening() { [[ -e ~/healthy ]]; }')]
  const unheard = { acceptsSignal: false }

  t.strictSame(await bootAndReadLock(first, unheard), [true, true], 'the success signal was lost')
  t.strictSame(await bootAndReadLock(first), [true, false], 'the success signal arrived')
  t.strictSame(await bootAndReadLock(first), [false, false], 'a plain reboot')
  t.strictSame(await bootAndReadLock(second), [true, true], 'a failure')
  writeFileSync(join(home, 'healthy'), '')
  t.strictSame(await bootAndReadLock(second), [true, true], 'a success after a failure that was already reported')
  t.strictSame(await bootAndReadLock(first, unheard), [true, false], 'a rollback')
})

t.test("a success that comes after CloudFormation's timeout leaves the log format locked", async t => {
  const { home, commit, bootAndReadLock } = await createInstance(t)
  const slow = commit()
  await bootAndReadLock(slow, { acceptsSignal: false })

  utimesSync(join(home, 'opt/deployment'), new Date(), new Date(Date.now() - 3_540_000))
  t.strictSame(await bootAndReadLock(slow), [true, true])
})

t.test('a lock that a person created stays after a deployment and a reboot', async t => {
  const { formatLock, commit, bootAndReadLock } = await createInstance(t)
  const first = commit()
  writeFileSync(formatLock, '')

  t.strictSame(await bootAndReadLock(first), [true, true])
  t.strictSame(await bootAndReadLock(first), [true, true])
})
