import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { buyOneUnit } from '../support/buyers.ts'
import { copyBuiltRepo, repoUnderTest, runAsNobodyPrefix, TestShop } from '../support/test-shop.ts'

const [setpriv, ...nobody] = runAsNobodyPrefix

if (spawnSync(setpriv, [...nobody, 'test', '-r', join(repoUnderTest, 'bin/bazaar')]).status !== 0) {
  t.pass('two users', { skip: 'needs root, setpriv, and a clone that other users can read' })
  process.exit(0)
}

/** The user `nobody` owns a clone and runs a shop. A program in place of `systemctl` says that `unit` is the shop's unit. */
const shop = new TestShop(t)
const unit = join(shop.directory, 'bazaar.service')
shop.repoDirectory = join(shop.directory, 'clone')
copyBuiltRepo(repoUnderTest, shop.repoDirectory)
mkdirSync(join(shop.directory, 'bin'))

writeFileSync(join(shop.directory, 'bin/systemctl'), `#!/bin/sh\ncase $* in *FragmentPath*) echo ${unit} ;; esac\n`, {
  mode: 0o755,
})

Object.assign(shop.environment, {
  BAZAAR_REPLICAS: '1',
  HOME: shop.directory,
  PATH: `${shop.directory}/bin:${process.env.PATH}`,
})

execFileSync('chown', ['-Rh', 'nobody:', shop.directory])

// `bazaar test` gives each test file a temporary folder that only root can enter.
if ((statSync(tmpdir()).mode & 0o001) === 0) chmodSync(tmpdir(), 0o711)
shop.commandPrefix = runAsNobodyPrefix

/** Runs a command as root, whose new files nobody else can read. */
const asRoot = (...words: string[]) =>
  shop.exec('sh', '-c', 'umask 077; exec "$0" "$@"', `${shop.repoDirectory}/bin/bazaar`, ...words)
const filesOfRoot = (...paths: string[]) =>
  execFileSync('find', [...paths, '-user', 'root'], { cwd: shop.directory, encoding: 'utf8' })
const change = () => appendFileSync(join(shop.repoDirectory, 'apps/catalog/src/main.ts'), '\n')

t.test('after root has made a copy, the user can make the next one, and restore it', async t => {
  await shop.up()
  await buyOneUnit(shop.url)
  await shop.request('PUT', '/store', { name: 'Night Trains' })
  t.match(await asRoot('backup', 'shop.copy'), { status: 0 })
  t.match(await shop.run('restore', 'shop.copy', '--data', 'by-user'), { status: 0 })
  t.match(await shop.run('backup', 'shop.copy'), { status: 0, stderr: /the store is in/ })
})

t.test('the user can start a shop that root has restored', async t => {
  await shop.runOrThrow('down')
  mkdirSync(join(shop.directory, 'of-root'))
  shop.dataDirectory = join(shop.directory, 'of-root/shop')
  writeFileSync(unit, await shop.runOrThrow('service', 'install', '--print', '--user', 'nobody', '--port', '8443'))

  for (const data of [join(shop.directory, 'new'), shop.dataDirectory]) {
    t.match(await asRoot('restore', 'shop.copy', '--data', data), { status: 0 })
  }

  t.equal(filesOfRoot('new', shop.dataDirectory), '')
  await shop.up()
  t.equal(await buyOneUnit(shop.url), 1101)
})

t.test('an upgrade by root renews an old unit, and leaves no file of root in the clone', async t => {
  const wanted = readFileSync(unit, 'utf8')
  const old = wanted.replace('KillMode=mixed\n', '').replace(/ExecStart="[^"]+"/, 'ExecStart="/gone/node"')
  writeFileSync(unit, old)
  change()
  t.match(await asRoot('upgrade'), { status: 0, stdout: /^renewed \S+bazaar.service$/m })
  t.equal(readFileSync(unit, 'utf8'), wanted)
  t.equal(filesOfRoot('clone'), '')

  const edited = old.replace('MemoryMax=80%', 'MemoryMax=2G')
  writeFileSync(unit, edited)
  const advice = /sudo \S+ service install --user nobody --host 127.0.0.1 --port 8443 --data \S+\n.*drops MemoryMax=2G;/
  t.match(await shop.run('upgrade'), { status: 0, stderr: advice })
  t.equal(readFileSync(unit, 'utf8'), edited)
  t.equal(await buyOneUnit(shop.url), 1102)
})

t.test("in root's clone, the user is told who can build", async t => {
  execFileSync('chown', ['root', shop.repoDirectory])
  change()
  t.match(await shop.run('upgrade'), {
    status: 1,
    stderr: /belongs to another user, so run this once with sudo: \S+ upgrade/,
  })
})
