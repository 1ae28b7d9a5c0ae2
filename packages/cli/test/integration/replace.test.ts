import { once } from 'node:events'
import fs, { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { jsonChecksum } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { createShopWithForeignReplica } from '../../../../test/support/foreign-replica.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { TestRestore } from '../restore-fixture.ts'

const { startCluster, withReplacementLock, withShopLock } = await import('@bazaar/cluster')
const { runCommand } = await import('@bazaar/terminal')
const { archiveCommand } = await import('../../src/commands/archive.ts')

const replicas = ['order-1', 'order-2', 'order-3']
const finishAdvice = { message: /so the shop stays closed; finish it with: \S*bazaar restore --finish --data / }
const getNextNumber = ({ output }: TestRestore) => Number(output.match(/(?<=gets number )\d+/g)?.at(-1))
const listSetAside = ({ data }: TestRestore) => readdirSync(data).filter(name => name.startsWith('replaced-'))

function addFile({ data }: TestRestore, path: string, content = ''): void {
  mkdirSync(dirname(join(data, path)), { recursive: true })
  writeFileSync(join(data, path), content)
}

/** Returns a shop with orders 1 to 3, and a backup that has only the first. */
async function createShop() {
  const shop = new TestRestore()
  shop.addOrder(1)
  const backup = await shop.writeBackup('old.jsonl')
  shop.addOrder(2)
  shop.addOrder(3)
  await shop.run('--next-number', '4')
  addFile(shop, 'catalog-1/catalog.json')
  shop.output = ''

  return { shop, backup, log: shop.read('order-1/log.jsonl') }
}

/** Makes one rename of the switch fail, after `count` of them have succeeded. */
function breakRename(t: Test, dataDirectory: string, count: number): void {
  const { renameSync } = fs
  let remaining = count
  fs.renameSync = (from, to) => {
    const isInSwitch = existsSync(join(dataDirectory, 'switching.json')) || basename(String(to)) === 'switching.json'
    if (isInSwitch && remaining-- === 0) throw new Error('the disk failed')
    renameSync(from, to)
  }
  syncBuiltinESMExports()
  t.teardown(() => {
    fs.renameSync = renameSync
    syncBuiltinESMExports()
  })
}

t.beforeEach(() => void delete process.env.ADMIN_TOKEN)

t.test('--replace sets the orders aside under the date, and says how many the backup lacks', async t => {
  const { shop, backup, log } = await createShop()
  await shop.runFrom(backup, '--replace')

  const [setAside = ''] = listSetAside(shop)
  t.match(setAside, /^replaced-\d{4}-\d\d-\d\d-/)
  t.match(shop.output, `orders are in ${join(shop.data, setAside)}; the backup lacks 2 of them\n`)
  t.strictSame(readdirSync(join(shop.data, setAside)), ['catalog-1', ...replicas])
  t.equal(shop.read(`${setAside}/order-3/log.jsonl`), log)
  t.strictSame(
    shop.readLog().entries.flatMap(({ number }) => number ?? []),
    [1],
  )
  t.strictSame(readdirSync(shop.data), ['next-number.json', ...replicas, setAside])
})

t.test('--replace restores a shop that has lost the directories of all its processes', async t => {
  const { shop, backup } = await createShop()
  for (const name of ['catalog-1', ...replicas]) rmSync(join(shop.data, name), { recursive: true })
  addFile(shop, 'admin-token', 'a-token-that-is-long-enough\n')

  await shop.runFrom(backup, '--replace', '--replicas', '5')
  t.strictSame(
    readdirSync(shop.data).filter(name => name.startsWith('order-')),
    [...replicas, 'order-4', 'order-5'],
  )
})

t.test("another shop's order doesn't count as backed up because it has the same number", async t => {
  const { shop } = await createShop()
  const other = new TestRestore()
  other.addOrder(1, { key: 'another-customer' })

  await shop.runFrom(await other.writeBackup(), '--replace')
  t.match(shop.output, 'the backup lacks 3 of them')
})

t.test('numbers skip past every line that is set aside, even in a ring buffer or after a damaged line', async t => {
  const other = new TestRestore()
  other.addOrder(5000)
  const lines = readFileSync(await other.writeBackup(), 'latin1')

  for (const name of ['log.jsonl', 'log.ring', 'log.jsonl.corrupt-2020']) {
    const { shop, backup } = await createShop()
    addFile(shop, `order-2/${name}`, `{"index":1,"damaged\n${lines}`)
    await shop.runFrom(backup, '--replace')
    t.equal(getNextNumber(shop), 6001, name)
  }
})

t.test('a restore skips past the earlier ones, even without their logs, unless --next-number is given', async t => {
  const { shop, backup } = await createShop()
  const restoreAgain = async (...args: string[]) => {
    for (const name of ['catalog-1', ...replicas]) rmSync(join(shop.data, name), { recursive: true, force: true })
    await shop.runFrom(backup, ...args)
    return getNextNumber(shop)
  }

  t.equal(await restoreAgain(), 1101)
  t.equal(await restoreAgain(), 2101)
  t.equal(await restoreAgain('--next-number', '7'), 7)
  t.equal(await restoreAgain(), 3101)

  await shop.runFrom(backup, '--database', 'postgres://127.0.0.1/shop')
  t.equal(getNextNumber(shop), 4101)
  t.equal(JSON.parse(shop.read('next-number.json')).nextOrder, 4101)
})

t.test('a second --replace gives no event the ID of one that subscribers have seen', async t => {
  const { shop, backup } = await createShop()
  const replace = async () => {
    await shop.runFrom(backup, '--replace')
    return shop.readLog().entries.at(-1).position
  }

  t.strictSame([await replace(), await replace()], [1e9, 2e9])
})

t.test("a restore skips past the earlier ones' event IDs, even without their logs", async t => {
  const { shop, backup } = await createShop()
  const restoreAgain = async (...args: string[]) => {
    for (const name of ['catalog-1', ...replicas]) rmSync(join(shop.data, name), { recursive: true, force: true })
    await shop.runFrom(backup, ...args)
    return shop.readLog().entries.at(-1).position
  }

  t.strictSame([await restoreAgain(), await restoreAgain(), await restoreAgain('--next-number', '7')], [1e9, 2e9, 3e9])

  addFile(shop, 'next-number.json', '{"nextOr')
  await t.rejects(restoreAgain(), { message: /next-number\.json cannot be read/ })
  t.equal(await restoreAgain('--next-number', '7'), 1e9, "a damaged file doesn't block every restore")
})

t.test('--replace keeps the number of replicas', async t => {
  const { shop, backup } = await createShop()
  addFile(shop, 'order-1/state.json', JSON.stringify({ replicas: 5, replicasCrc: jsonChecksum(5) }))

  await t.rejects(shop.runFrom(backup, '--replace', '--replicas', '3'), { message: /--replicas must be 5/ })
  await shop.runFrom(backup, '--replace')
  t.equal(shop.read('order-5/log.jsonl'), shop.read('order-1/log.jsonl'))
})

t.test('a refusal or a failure before the switch changes nothing', async t => {
  const { shop, backup, log } = await createShop()
  const files = readdirSync(shop.data)
  const replace = (...args: string[]) => shop.runFrom(backup, '--replace', ...args)

  await t.rejects(replace('--next-number', '1'), { message: /must be above 1/ })
  await t.rejects(replace('--database', 'postgres://127.0.0.1/shop'), { message: /cannot be used with --database/ })
  await t.rejects(shop.runFrom(backup, '--finish'), { message: '--finish takes no FILE' })
  await t.rejects(shop.runFrom('--replace'), { message: /^FILE is required/ })
  await t.rejects(shop.runFrom('--finish'), { message: /no archive or restore to finish/ })
  await t.rejects(withReplacementLock(shop.data, replace), { message: /an archive or restore is in progress/ })
  await t.rejects(withShopLock(shop.data, [], replace), { message: /an archive or restore is in progress/ })
  await t.rejects(new TestRestore().runFrom(backup, '--replace'), { message: /^no shop found/ })

  shop.recover = () => 1
  await t.rejects(replace(), { message: /nothing was restored/ })
  t.strictSame([readdirSync(shop.data), shop.read('order-1/log.jsonl')], [files, log])
})

t.test("a cluster node and a PostgreSQL server are left alone, and get their guide's steps", async t => {
  const guidesByFile = {
    'machine.json': /operations\/cluster\.md$/,
    'order-2/copy.jsonl': /operations\/postgresql\.md$/,
  }

  for (const [file, message] of Object.entries(guidesByFile)) {
    const server = new TestRestore()
    addFile(server, file)
    const archive = ['--since', '2020-01-01', join(server.root, 'archive'), '--data', server.data]

    await t.rejects(server.run(), { message })
    await t.rejects(server.run('--replace'), { message })
    await t.rejects(runCommand(archiveCommand, archive), { message })
    t.equal(readdirSync(server.data).length, 1)

    t.equal(await server.run('--database', 'postgres://127.0.0.1/shop'), 0)
  }
})

t.test("an archive's directory must be new, and in one that exists", async t => {
  const { shop } = await createShop()
  addFile(shop, 'order-1/state.json', JSON.stringify({ replicas: 3, replicasCrc: jsonChecksum(3) }))
  const archive = (path: string) => runCommand(archiveCommand, ['--since', '2020-01-01', path, '--data', shop.data])
  const workingDirectory = process.cwd()
  t.teardown(() => process.chdir(workingDirectory))

  await t.rejects(archive(shop.root), { message: /already exists/ })
  await t.rejects(archive(join(shop.root, 'usb/2020')), { message: /\/usb doesn't exist; create it/ })
})

t.test('an archive changes nothing while a replica stays out, and says what to do', async t => {
  const data = await createShopWithForeignReplica()
  writeFileSync(join(data, 'order-1/state.json'), JSON.stringify({ replicas: 3, replicasCrc: jsonChecksum(3) }))
  const workingDirectory = process.cwd()
  t.teardown(() => process.chdir(workingDirectory))

  const args = ['--since', '2020-01-01', join(createTempDirectory(), 'archive'), '--data', data]
  await t.rejects(runCommand(archiveCommand, args), { message: /^can't archive while order-3 stays out, .* move / })
  t.strictSame(readdirSync(data), replicas)
})

t.test("an archive doesn't close a shop whose replica hangs", async t => {
  const { shop } = await createShop()
  addFile(shop, 'order-1/state.json', JSON.stringify({ replicas: 3, replicasCrc: jsonChecksum(3) }))
  const workingDirectory = process.cwd()
  t.teardown(() => process.chdir(workingDirectory))

  const processes = [
    { name: 'frontend-1', state: 'up', role: null, trouble: null },
    { name: 'order-1', state: 'down', role: null, trouble: null },
    { name: 'order-2', state: 'up', role: 'leader', trouble: null },
  ]
  const supervisor = createServer((_request, response) => {
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' })
    response.end(JSON.stringify({ data: shop.data, pid: process.pid, processes }))
  })
  await once(supervisor.listen(socketPath(shop.data, 'supervisor')), 'listening')
  t.teardown(() => supervisor.close())

  const args = ['--since', '2020-01-01', join(shop.root, 'archive'), '--data', shop.data]
  for (const report of [
    { role: 'follower', trouble: "its disk isn't responding" },
    { role: null, trouble: null },
  ]) {
    processes[3] = { name: 'order-3', state: 'up', ...report }
    await t.rejects(runCommand(archiveCommand, args), { message: /^can't archive while order-3 or its disk isn't / })
  }
})

t.test('a switch that stops at any rename leaves the old shop, or a closed one that --finish completes', async t => {
  t.capture(console, 'error')

  // The marker comes first. Then the catalog and three replicas move out, and three replicas move in.
  for (let count = 0; count < 8; count++) {
    await t.test(`after ${count} renames`, async t => {
      const { shop, backup, log } = await createShop()
      breakRename(t, shop.data, count)

      if (count === 0) {
        await t.rejects(shop.runFrom(backup, '--replace'), { message: 'the disk failed' })
        t.strictSame([existsSync(join(shop.data, 'switching.json')), shop.read('order-1/log.jsonl')], [false, log])
        return
      }

      await t.rejects(shop.runFrom(backup, '--replace'), finishAdvice)
      await t.rejects(startCluster({ data: shop.data }), finishAdvice)
      await t.rejects(shop.runFrom(backup), finishAdvice)
      await t.rejects(shop.runFrom(backup, '--replace'), finishAdvice)

      // Under units, a catalog starts without the replicas.
      addFile(shop, 'catalog-1/catalog.json')
      await shop.runFrom('--finish')

      const [setAside = ''] = listSetAside(shop)
      t.match(shop.output, `${setAside}; the backup lacks 2 of them\n`)
      t.strictSame(readdirSync(shop.data), ['next-number.json', ...replicas, setAside])
      for (const name of replicas) {
        t.equal(shop.read(`${setAside}/${name}/log.jsonl`), log)
        t.match(shop.read(`${name}/log.jsonl`), '"lastOrder":1100')
      }
    })
  }
})

t.test('--finish ends an interrupted plain restore, and leaves no directory for old logs', async t => {
  t.capture(console, 'error')
  const shop = new TestRestore()
  breakRename(t, shop.data, 1)
  await t.rejects(shop.run(), finishAdvice)

  await shop.runFrom('--finish')
  t.strictSame(readdirSync(shop.data), ['next-number.json', ...replicas])
})
