import { type ChildProcess, type ExecFileOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { startBuyers } from '../support/buyers.ts'
import { isExecutable, repoRoot, run } from '../support/exec.ts'
import { createPackageTarball } from '../support/npm-pack.ts'
import { waitFor } from '../support/wait.ts'

/** What the package must stay below, so that it is there in seconds. */
const packageBytesMax = 3_000_000

/** Of the client without the shop, for a storefront on another machine. */
const clientBytesMax = 300_000
const nobody = 65534

/** A release gives the file that it is about to publish. The test is then never skipped. */
const packageFile = process.env.PACKAGE_FILE

const isRoot = process.getuid?.() === 0
const folder = mkdtempSync(join(tmpdir(), 'bazaar package '))
t.teardown(() => rmSync(folder, { recursive: true, force: true }))
const project = join(folder, 'my shop')

/** The programs of the machine, without those of this clone: its `npm`, and the Node that a user has. */
const machine = (process.env.PATH ?? '').split(delimiter).filter(path => path !== '' && !path.startsWith(repoRoot))
const ownNode = machine.find(path => isExecutable(join(path, 'node')))
const hasNpm = machine.some(path => isExecutable(join(path, 'npm')))

/** Node 24 in a folder of its own, where everybody may read it. */
const newNode = join(folder, 'node')

/** As somebody who is not root, with nothing of this clone at hand. */
function asUser(node: string): ExecFileOptions {
  const env = { PATH: [node, ...machine].join(delimiter), HOME: folder, TMPDIR: process.env.TMPDIR }
  return { cwd: project, env, ...(isRoot && { uid: nobody, gid: nobody }) }
}

t.test('the package', { skip: hasNpm || packageFile !== undefined ? false : 'the machine has no npm' }, async t => {
  mkdirSync(project)
  mkdirSync(newNode)
  copyFileSync(process.execPath, join(newNode, 'node'))
  const tarball = join(folder, 'package.tgz')
  copyFileSync(packageFile ?? (await createPackageTarball(folder)), tarball)
  t.ok(statSync(tarball).size < packageBytesMax, `${statSync(tarball).size} bytes are few`)

  writeFileSync(join(project, 'package.json'), '{ "type": "module", "scripts": { "which": "node --version" } }')
  if (isRoot) {
    for (const path of [folder, project, join(project, 'package.json')]) chownSync(path, nobody, nobody)
    // The folder for temporary files may be root's alone.
    if ((statSync(tmpdir()).mode & 0o001) === 0) chmodSync(tmpdir(), 0o711)
  }

  await run('npm', ['install', '--offline', tarball], asUser(ownNode ?? newNode))
  t.strictSame(
    readdirSync(join(project, 'node_modules/.bin')),
    ['bazaar'],
    'it installs without a network, and no Node',
  )

  const licences = join(project, 'node_modules/@bazaar/shop/packages/cli/bundle/licences.txt')
  t.match(
    readFileSync(licences, 'utf8'),
    /^fastify 5\.[\d.]+\n(?:(?!^\S+ \d+\.)[\s\S])*?Permission is hereby granted/m,
    'licences travel with what is bundled',
  )

  const installed = join(project, 'node_modules/@bazaar/shop')
  const documents = ['README.md', ...readdirSync(join(installed, 'docs')).map(name => join('docs', name))]
  for (const document of documents.filter(name => name.endsWith('.md'))) {
    const links = readFileSync(join(installed, document), 'utf8').matchAll(/\]\((?!https?:|#)([^)#]+)/g)
    for (const [, path = ''] of links) {
      t.ok(existsSync(join(installed, dirname(document), path)), `${document}: ${path}`)
    }
  }

  const example = /```js\n(.*?)```/s.exec(readFileSync(join(repoRoot, 'docs/api.md'), 'utf8'))?.[1] ?? ''
  await t.test('the documented program compiles in a strict project, and one that loads the client with require', () =>
    compiles({ 'program.ts': example, 'required.cts': required }),
  )

  const clientAlone = await run('npm', ['pack', '--json', '--dry-run', join(installed, 'packages/client/bundle')])
  t.ok(JSON.parse(clientAlone)[0].size < clientBytesMax, 'the client alone is small')

  // All other tests run on the new Node, so only a soak tries the package on it, too.
  for (const node of new Set([ownNode ?? newNode, ...(process.env.BAZAAR_SOAK === '1' ? [newNode] : [])])) {
    const version = (await run(join(node, 'node'), ['--version'])).trim()
    await t.test(`sells on Node ${version}`, t => sells(t, asUser(node), version, example))
  }

  await t.test('what needs a clone says so, and what needs another package', async t => {
    const bazaar = (...words: string[]) => run('npx', ['--no', '--', 'bazaar', ...words], asUser(ownNode ?? newNode))
    await Promise.all([
      t.resolveMatch(bazaar('--help'), /^Bazaar takes orders/),
      t.rejects(bazaar('status'), /start it with: npx --no -- bazaar up --data /),
      t.rejects(bazaar('test'), /test works on the project's sources.* in a clone/),
      t.rejects(bazaar('deploy'), /deploy works on the project's sources.* in a clone/),
      t.rejects(bazaar('bench', '--plot', 'a.svg'), /run "npm install @observablehq\/plot linkedom"/),
    ])
  })
})

const required = `import shop = require('@bazaar/shop/client')
const client = new shop.BazaarClient('http://127.0.0.1:8080', { token: 'secret' })
export const order: Promise<shop.OrderDetails | null> = client.findOrder(1)
export const paid: Promise<'placed' | 'refund'> = client.paid(1, { data: { payment: 'pi_3X' } })
// @ts-expect-error Packing stands alone.
export const wrong = client.changeOrder(1, { state: 'placed', packed: true })`

async function compiles(programs: Record<string, string>): Promise<void> {
  for (const [name, text] of Object.entries(programs)) writeFileSync(join(project, name), text)
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    noEmit: true,
    module: 'nodenext',
    types: ['node'],
    typeRoots: [join(repoRoot, 'node_modules/@types')],
  }

  writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: Object.keys(programs) }))
  await run(process.execPath, [join(repoRoot, 'node_modules/typescript/bin/tsc'), '--project', project])
}

/** Orders of many customers at once, by the package's own client. */
const crowd = `import { BazaarClient } from '@bazaar/shop/client'
const shop = new BazaarClient(process.argv[2], 64)
const numbers = new Set()
const customer = async () => {
  for (let order = 0; order < 50; order++) numbers.add((await shop.order({ name: 'Fox', quantity: 1 })).number)
}
await Promise.all(Array.from({ length: 64 }, customer))
console.log(numbers.size)
await shop.close()`

async function sells(t: Test, user: ExecFileOptions, version: string, example: string): Promise<void> {
  t.equal(
    (await run('npm', ['run', '--silent', 'which'], user)).trim(),
    version,
    "the project's scripts have this Node",
  )

  // The machine's own Node may have the same version.
  const data = mkdtempSync(join(project, 'data '))
  if (isRoot) chownSync(data, nobody, nobody)
  const words = ['--no', '--', 'bazaar', 'up', '--port', '0', '--stock', '5000', '--data', data]

  // A group of its own, which Ctrl-C reaches as a whole.
  const up = spawn('npx', words, { ...user, detached: true, stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => interrupt(up))
  let said = ''
  up.stdout.on('data', text => {
    said += text
  })
  await waitFor('ready, or an end', () => /^ready .*\n/m.test(said) || up.exitCode !== null)

  const url = /^ready (.*)\n/m.exec(said)?.[1] ?? ''

  // The program that npx has just found, without half a second of npm for each call.
  const bazaar = (...words: string[]) =>
    run(join(project, 'node_modules/.bin/bazaar'), [...words, '--data', data], user)
  const status = async () => JSON.parse(await bazaar('status', '--json'))
  const pids = async (): Promise<number[]> => (await status()).processes.map(({ pid }: { pid: number }) => pid)
  const before = await pids()
  const node = (program: string, ...args: string[]) =>
    run('node', ['--input-type=module', '-e', program, ...args], user)
  t.match(await node(example.replace('http://127.0.0.1:8080', url)), /^1 /, 'the documented program buys')

  const loaded = "console.log(typeof require('@bazaar/shop/client').BazaarClient)"
  t.match(await run('node', ['--input-type=commonjs', '-e', loaded], user), 'function')
  writeFileSync(join(project, 'crowd.js'), crowd)
  t.equal((await run('node', ['crowd.js', url], user)).trim(), '3200', 'every customer has an order')
  t.strictSame(await pids(), before, 'no process died')

  const { numbers, stop } = startBuyers(url, 5)
  await bazaar('restart')
  await bazaar('kill', 'leader')
  const last = numbers.length
  await waitFor('orders go on', () => numbers.length > last + 5)
  t.strictSame(await stop(), [], 'no client notices a restart, or a leader that is killed')
  t.equal(new Set(numbers).size, numbers.length, 'no number is given twice')

  const exit = once(up, 'exit')
  const after = await pids()
  interrupt(up)
  await exit
  t.match(said, /\nstopped\n$/, 'it stops in order')
  t.strictSame(
    after.filter(pid => existsSync(`/proc/${pid}`)),
    [],
    'no process is left',
  )
}

function interrupt({ pid, exitCode, signalCode }: ChildProcess): void {
  if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, 'SIGINT')
}
