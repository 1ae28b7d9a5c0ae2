import { type ChildProcess, type ExecFileOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { bazaarVersion } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { startBuyers } from '../support/buyers.ts'
import { compileInProject } from '../support/client-package.ts'
import { isExecutable, repoRoot, run } from '../support/exec.ts'
import { packOnce } from '../support/npm-pack.ts'
import { isSoak } from '../support/soak.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

/** The package should download in seconds. */
const maxPackageBytes = 7_400_000

/** A storefront on another server installs only the client. */
const maxClientBytes = 345_000

/** The user ID and group ID of `nobody`. */
const nobodyId = 65534

/** The release workflow passes in the tarball that it's about to publish. The test then always runs. */
const packageFile = process.env.PACKAGE_FILE

const isRoot = process.getuid?.() === 0
const directory = createTempDirectory({ prefix: 'bazaar package ' })

const project = join(directory, 'my shop')
const installedPackage = join(project, 'node_modules/@bazaar/shop')

/** The PATH without this clone's directories, so that it leads to the npm and Node.js that a user would have. */
const systemPath = (process.env.PATH ?? '').split(delimiter).filter(path => path !== '' && !path.startsWith(repoRoot))
const hasNpm = systemPath.some(path => isExecutable(join(path, 'npm')))

/** Holds a copy of this clone's Node.js that every user can read. */
const pinnedNodeDirectory = join(directory, 'node')
const userNodeDirectory = systemPath.find(path => isExecutable(join(path, 'node'))) ?? pinnedNodeDirectory

/** Returns the options for running a program as an unprivileged user who has nothing from this clone. */
function asUser(nodeDirectory = userNodeDirectory): ExecFileOptions {
  const env = { PATH: [nodeDirectory, ...systemPath].join(delimiter), HOME: directory, TMPDIR: process.env.TMPDIR }
  return { cwd: project, env, ...(isRoot && { uid: nobodyId, gid: nobodyId }) }
}

const skip = packageFile === undefined && !hasNpm && 'needs npm'

t.test('the npm package installs and runs in a new project', { skip }, async t => {
  createProject()
  const tarball = join(directory, 'package.tgz')
  copyFileSync(packageFile ?? (await packOnce()).tarball, tarball)
  const { size } = statSync(tarball)
  t.ok(size < maxPackageBytes, `the package is small (${size} bytes)`)

  await run('npm', ['install', '--offline', tarball], asUser())
  const executables = readdirSync(join(project, 'node_modules/.bin'))
  t.strictSame(executables, ['bazaar'], "it installs offline and doesn't bring its own Node.js")

  const licenses = readFileSync(join(installedPackage, 'packages/cli/bundle/licences.txt'), 'utf8')
  for (const name of ['fastify', 'stripe']) {
    const license = new RegExp(String.raw`^${name} [\d.]+\n(?:(?!^\S+ \d+\.)[\s\S])*?Permission is hereby granted`, 'm')
    t.match(licenses, license, `it includes the license of ${name}, which is bundled`)
  }
  assertDocLinksResolve(t)

  const contractTypes = readFileSync(join(installedPackage, 'packages/client/bundle/types/contract.d.cts'), 'utf8')
  t.strictSame(contractTypes.match(/constructor\(reason: .*/g), [
    'constructor(reason: ErrorReason, message: string, leader?: string | null, details?: ErrorDetails);',
  ])

  const example = /```js\n(.*?)```/s.exec(readFileSync(join(repoRoot, 'docs/developers/client.md'), 'utf8'))?.[1] ?? ''
  await t.test('the documented example and a CommonJS program compile in a strict project', () =>
    compileInProject(project, { 'program.ts': example, 'required.cts': commonJsProgram }),
  )

  // All other tests use the pinned Node.js, so the package is tested on it only in a soak run and for a release.
  const nodeDirectories = new Set([userNodeDirectory])
  if (isSoak || packageFile !== undefined) nodeDirectories.add(pinnedNodeDirectory)

  for (const nodeDirectory of nodeDirectories) {
    const version = (await run(join(nodeDirectory, 'node'), ['--version'])).trim()
    await t.test(`it takes orders on Node.js ${version}`, t => testShop(t, asUser(nodeDirectory), version, example))
  }

  await t.test('commands that need a clone or another package say so', async t => {
    const bazaar = (...args: string[]) => run('npx', ['--no', '--', 'bazaar', ...args], asUser())
    await Promise.all([
      t.resolveMatch(bazaar('--help'), /^Bazaar is a self-hosted/),
      t.rejects(bazaar('status'), /pass your shop's directory with --data/),
      t.rejects(bazaar('stop'), /use: npx --no -- bazaar down/),
      t.rejects(bazaar('test'), /test needs the source code.* clone the repository/),
      t.rejects(bazaar('deploy'), /deploy needs the source code.* clone the repository/),
      t.rejects(bazaar('bench', '--plot', 'a.svg'), /run "npm install @observablehq\/plot linkedom"/),
    ])
  })
})

if (packageFile === undefined) {
  t.test("the client's package installs offline, and works with import, require, and types", { skip }, async t => {
    const { clone } = await packOnce()
    const output = await run('npm', ['run', '--silent', 'pack:client', '--', directory], { cwd: clone })
    const tarball = join(directory, `bazaar-client-${bazaarVersion}.tgz`)
    t.equal(output.trim(), tarball)
    t.ok(statSync(tarball).size < maxClientBytes, `it's small (${statSync(tarball).size} bytes)`)

    const cwd = createTempDirectory()
    writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }')
    await run('npm', ['install', '--offline', tarball], { cwd })
    t.strictSame(readdirSync(join(cwd, 'node_modules')), ['.package-lock.json', '@bazaar'])

    const specifier = '"@bazaar/shop/client"'
    const compare = `import(${specifier}).then(client => console.log(client.BazaarClient === require(${specifier}).BazaarClient))`
    t.equal(await run(process.execPath, ['--input-type=commonjs', '--eval', compare], { cwd }), 'true\n')
    await t.resolves(compileInProject(cwd, { 'required.cts': commonJsProgram }))
  })

  t.test('npm pack changes no tracked file, and leaves a clone that still runs', { skip }, async t => {
    const { clone } = await packOnce()
    t.equal(await run('git', ['ls-files', '--modified', '--others', '--exclude-standard'], { cwd: clone }), '')

    const shop = new TestShop(t, { repoDirectory: clone })
    await shop.up('--replicas', '1')
    t.hasStrict(await shop.request('POST', '/orders', { name: 'Fox', quantity: 1 }), { data: { number: 1 } })
  })
}

function createProject(): void {
  mkdirSync(pinnedNodeDirectory)
  copyFileSync(process.execPath, join(pinnedNodeDirectory, 'node'))

  mkdirSync(project)
  const manifest = join(project, 'package.json')
  writeFileSync(manifest, '{ "type": "module", "scripts": { "which": "node --version" } }')
  if (!isRoot) return

  for (const path of [directory, project, manifest]) chownSync(path, nobodyId, nobodyId)

  // The temporary directory may be accessible only to root.
  const canOthersEnter = (statSync(tmpdir()).mode & 0o001) !== 0
  if (!canOthersEnter) chmodSync(tmpdir(), 0o711)
}

function assertDocLinksResolve(t: Test): void {
  const guides = globSync(['*.md', 'docs/**/*.md'], { cwd: installedPackage })

  for (const document of guides) {
    const links = readFileSync(join(installedPackage, document), 'utf8').matchAll(/\]\((?!https?:|#)([^)#]+)/g)
    for (const [, path = ''] of links) {
      t.ok(existsSync(join(installedPackage, dirname(document), path)), `${document}: ${path}`)
    }
  }
}

const commonJsProgram = `import shop = require('@bazaar/shop/client')
const client = new shop.BazaarClient('http://127.0.0.1:8080', { token: 'secret' })
export const order: Promise<shop.OrderDetails | null> = client.findOrder(1)
export const paid: Promise<'placed' | 'refund'> = client.markOrderPaid(1, { data: { payment: 'pi_3X' } })
// @ts-expect-error "packed" can't be combined with other changes.
export const wrong = client.changeOrder(1, { state: 'placed', packed: true })
// @ts-expect-error A member is misspelled.
export const misspelled = client.changeOrder(1, { packed: true, traking: null })
export const mocked = new shop.BazaarClient(new URL('http://127.0.0.1:8080'), { fetch })`

/** Places orders for many customers at once through the package's client. */
const loadProgram = `import { BazaarClient } from '@bazaar/shop/client'
const shop = new BazaarClient(process.argv[2], { connections: 64 })
const numbers = new Set()
const customer = async () => {
  for (let order = 0; order < 50; order++) numbers.add((await shop.placeOrder({ name: 'Fox', quantity: 1 })).number)
}
await Promise.all(Array.from({ length: 64 }, customer))
console.log(numbers.size)
await shop.close()`

async function testShop(t: Test, user: ExecFileOptions, nodeVersion: string, example: string): Promise<void> {
  const scriptNodeVersion = await run('npm', ['run', '--silent', 'which'], user)
  t.equal(scriptNodeVersion.trim(), nodeVersion, "the project's scripts use this Node.js")

  // The name is random because the system's Node.js may have the same version as the pinned one.
  const dataDirectory = createTempDirectory({ parent: project, prefix: 'data ' })
  if (isRoot) chownSync(dataDirectory, nobodyId, nobodyId)

  // The shop gets its own process group, so that the test can interrupt all of it like Ctrl-C does.
  const upArgs = ['--no', '--', 'bazaar', 'up', '--port', '0', '--stock', '5000', '--data', dataDirectory]
  const up = spawn('npx', upArgs, { ...user, detached: true, stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => interrupt(up))

  let output = ''
  up.stdout.on('data', text => {
    output += text
  })
  await waitFor('the shop to be ready or to exit', () => /^ready .*\n/m.test(output) || up.exitCode !== null)
  const url = /^ready (.*)\n/m.exec(output)?.[1] ?? ''

  // Calling the executable directly saves half a second of npx startup per command.
  const bazaar = (...args: string[]) =>
    run(join(project, 'node_modules/.bin/bazaar'), [...args, '--data', dataDirectory], user)
  const readPids = async (): Promise<number[]> => {
    const { processes } = JSON.parse(await bazaar('status', '--json'))
    return processes.map(({ pid }: { pid: number }) => pid)
  }
  const initialPids = await readPids()

  const exampleProgram = example.replace('http://127.0.0.1:8080', url)
  t.match(await run('node', ['--input-type=module', '-e', exampleProgram], user), /^1 /, 'the example places an order')

  const requireProgram = "console.log(typeof require('@bazaar/shop/client').BazaarClient)"
  t.match(await run('node', ['--input-type=commonjs', '-e', requireProgram], user), 'function')

  writeFileSync(join(project, 'load.js'), loadProgram)
  t.equal((await run('node', ['load.js', url], user)).trim(), '3200', 'every order succeeds')
  t.strictSame(await readPids(), initialPids, 'no process crashed')

  const { numbers, stop } = startBuyers(url, 5)
  await bazaar('restart')
  await bazaar('kill', 'leader')
  const countAfterKill = numbers.length
  await waitFor('more orders', () => numbers.length > countAfterKill + 5)
  t.strictSame(await stop(), [], "clients don't notice a restart or a killed leader")
  t.equal(new Set(numbers).size, numbers.length, 'order numbers are unique')

  const exited = once(up, 'exit')
  const finalPids = await readPids()
  interrupt(up)
  await exited

  const leftoverPids = finalPids.filter(pid => existsSync(`/proc/${pid}`))
  t.match(output, /\nstopped\n$/, 'the shop shuts down cleanly')
  t.strictSame(leftoverPids, [], 'no process is left running')
}

function interrupt({ pid, exitCode, signalCode }: ChildProcess): void {
  if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, 'SIGINT')
}
