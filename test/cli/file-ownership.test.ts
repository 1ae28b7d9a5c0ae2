import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, chmodSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { copyBuiltRepo, repoUnderTest, runAsNobodyPrefix, TestShop } from '../support/test-shop.ts'

const [setpriv, ...setprivArgs] = runAsNobodyPrefix
const canRunAsNobody =
  spawnSync(setpriv, [...setprivArgs, 'test', '-r', join(repoUnderTest, 'bin/bazaar')]).status === 0

if (!canRunAsNobody) {
  t.pass('file ownership', { skip: 'needs root, setpriv, and a clone that other users can read' })
  process.exit(0)
}

// The user `nobody` owns a clone and runs a shop. A mock `systemctl` reports `unitFile` as the shop's systemd unit.
const shop = new TestShop(t)
const unitFile = join(shop.directory, 'bazaar.service')
shop.repoDirectory = join(shop.directory, 'clone')
copyBuiltRepo(repoUnderTest, shop.repoDirectory)
mkdirSync(join(shop.directory, 'bin'))

writeFileSync(
  join(shop.directory, 'bin/systemctl'),
  `#!/bin/sh\ncase $* in *FragmentPath*) echo ${unitFile} ;; esac\n`,
  {
    mode: 0o755,
  },
)

Object.assign(shop.environment, {
  BAZAAR_REPLICAS: '1',
  HOME: shop.directory,
  PATH: `${shop.directory}/bin:${process.env.PATH}`,
})

execFileSync('chown', ['-Rh', 'nobody:', shop.directory])

// `bazaar test` gives each test file a temporary directory that only root can enter.
if ((statSync(tmpdir()).mode & 0o001) === 0) chmodSync(tmpdir(), 0o711)
shop.commandPrefix = runAsNobodyPrefix

/** Runs `bazaar` as root, with a umask that hides new files from everyone else. */
const runAsRoot = (...args: string[]) =>
  shop.exec('sh', '-c', 'umask 077; exec "$0" "$@"', `${shop.repoDirectory}/bin/bazaar`, ...args)

const findRootOwnedFiles = (...paths: string[]) =>
  execFileSync('find', [...paths, '-user', 'root'], { cwd: shop.directory, encoding: 'utf8' })

const editSource = () => appendFileSync(join(shop.repoDirectory, 'apps/catalog/src/main.ts'), '\n')

t.test('after root takes a backup, the user can restore it and overwrite it', async t => {
  await shop.up()
  await buyOneUnit(shop.url)
  await shop.request('PUT', '/store', { name: 'Night Trains' })

  t.hasStrict(await runAsRoot('backup', 'shop.copy'), { status: 0 })
  t.hasStrict(await shop.run('restore', 'shop.copy', '--data', 'by-user'), { status: 0 })
  assertShape(t, await shop.run('backup', 'shop.copy'), { status: 0, stderr: /online store backed up to/ })
})

t.test('the user can start a shop that root has restored', async t => {
  await shop.runOrThrow('down')
  mkdirSync(join(shop.directory, 'owned-by-root'))
  shop.dataDirectory = join(shop.directory, 'owned-by-root/shop')
  writeFileSync(unitFile, await shop.runOrThrow('service', 'install', '--print', '--user', 'nobody', '--port', '8443'))

  for (const dataDirectory of [join(shop.directory, 'new'), shop.dataDirectory]) {
    t.hasStrict(await runAsRoot('restore', 'shop.copy', '--data', dataDirectory), { status: 0 })
  }

  t.equal(findRootOwnedFiles('new', shop.dataDirectory), '')

  await shop.up()
  t.equal(await buyOneUnit(shop.url), 1101)
})

t.test("hooks add finds the service's shop", async t => {
  const command = `env -u BAZAAR_DATA -C bin ${shop.repoDirectory}/bin/bazaar hooks add http://127.0.0.1:9/ --yes`
  assertShape(t, await shop.exec('sh', '-c', command), { status: 0, stderr: /using the shop of bazaar\.service/ })
})

t.test("root's up warns about another user's directory", async t => {
  t.match((await runAsRoot('up')).stderr, /^bazaar: \S+ belongs to another user, who won't be able to read/)
})

t.test('an upgrade run by root updates an outdated unit and leaves no root-owned files in the clone', async t => {
  const currentUnit = readFileSync(unitFile, 'utf8')
  const outdatedUnit = currentUnit
    .replace('KillMode=mixed\n', '')
    .replace(/ExecStart="[^"]+"/, 'ExecStart="/gone/node"')
  writeFileSync(unitFile, outdatedUnit)
  editSource()

  assertShape(t, await runAsRoot('upgrade'), { status: 0, stdout: /^updated \S+bazaar.service$/m })
  t.equal(readFileSync(unitFile, 'utf8'), currentUnit)
  t.equal(findRootOwnedFiles('clone'), '')

  // A unit that was edited by hand is left alone.
  const editedUnit = outdatedUnit.replace('MemoryMax=80%', 'MemoryMax=2G')
  writeFileSync(unitFile, editedUnit)
  const advice =
    /sudo \S+ service install --user nobody --host 127.0.0.1 --port 8443 --data \S+\n.*removes MemoryMax=2G;/
  assertShape(t, await shop.run('upgrade'), { status: 0, stderr: advice })
  t.equal(readFileSync(unitFile, 'utf8'), editedUnit)
  t.equal(await buyOneUnit(shop.url), 1102)
})

t.test('in a clone that root owns, the user is told to build with sudo', async t => {
  execFileSync('chown', ['root', shop.repoDirectory])
  editSource()
  assertShape(t, await shop.run('upgrade'), {
    status: 1,
    stderr: /belongs to another user, so run this once with sudo: \S+ upgrade/,
  })
})
