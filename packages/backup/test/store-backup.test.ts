import { readdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { DestinationError } from '../src/destinations/destination.ts'
import { DirectoryDestination } from '../src/destinations/directory-destination.ts'
import { type BackupOutput, BackupWriter } from '../src/format/backup-file.ts'
import { BackupLog } from '../src/format/backup-log.ts'
import { guardFreeSpace } from '../src/worker/disk-guard.ts'
import { storeBackup } from '../src/worker/store-backup.ts'

const shopId = '0123456789ab'
const nameBackup = (sequence: number, id = shopId) => `bazaar-${id}-00000${sequence}-20200101T0${sequence}0000Z.jsonl`

/** With a fifth backup, the second one expires. */
const existingNames = [
  ...[1, 2, 3, 4].map(sequence => nameBackup(sequence)),
  nameBackup(2, 'ffffffffffff'),
  'notes.txt',
]

const series = { shopId, startedAt: Date.now(), verifiedNames: existingNames, unverifiedTimes: [] }

function setUp(t: Test) {
  const directory = t.testdir(Object.fromEntries(existingNames.map(name => [name, 'earlier'])))
  return { directory, destination: new DirectoryDestination(directory), list: () => readdirSync(directory).sort() }
}

async function produce(output: BackupOutput) {
  const order = encodeLogEvent({ type: 'buy', number: 1, name: 'Tux', quantity: 1, price: 5, at: 1, key: 'a' })
  const writer = new BackupWriter(output)
  const log = new BackupLog()

  await writer.writeLines(log.consume(Buffer.from(encodeLogLine(1, 1, order))))
  await writer.writeTrailer(log, { access: { isClosed: true, hasStore: false } })
  return { warnings: [] }
}

t.test("a verified backup replaces the shop's expired ones and the remains of a killed upload", async t => {
  const { directory, destination, list } = setUp(t)
  writeFileSync(join(directory, `${nameBackup(5)}.0a.incomplete`), 'half')

  const { backups, cleanupProblem } = await storeBackup(destination, series, produce)
  const names = backups.map(({ name }) => name)
  t.match(names, [/-000005-/, nameBackup(4), nameBackup(3), nameBackup(1)])
  t.same(list(), [...names, nameBackup(2, 'ffffffffffff'), 'notes.txt'].sort())
  t.equal(cleanupProblem, null)
})

for (const [part, from, to] of [
  ['log', 'Tux', 'Tex'],
  ['trailer', '"isClosed":true', '"isClosed":null'],
] as const) {
  t.test(`a backup that comes back with a damaged ${part} is deleted, and all others stay`, async t => {
    const { directory, destination, list } = setUp(t)
    destination.get = async function* (name) {
      yield Buffer.from(readFileSync(join(directory, name), 'utf8').replace(from, to))
    }

    await t.rejects(storeBackup(destination, series, produce), { name: 'UnusableBackupError' })
    t.same(list(), existingNames.toSorted())
  })
}

t.test('an unverified backup counts only once it has been read back', async t => {
  const { directory, destination, list } = setUp(t)
  const unverifiedTimes = [1000, 2500, 3000]
  const { get } = destination
  const refuse = () => {
    throw new DestinationError('unreachable', 'no response')
  }

  destination.get = refuse
  for (const startedAt of unverifiedTimes) await t.rejects(storeBackup(destination, { ...series, startedAt }, produce))
  const [damaged = '', intact, unreadable] = list().filter(name => name.includes('-1970'))
  writeFileSync(join(directory, damaged), 'half')

  destination.get = name => (name === unreadable ? refuse() : get.call(destination, name))
  const result = await storeBackup(destination, { ...series, unverifiedTimes }, produce)
  t.match(
    result.backups.map(({ name }) => name),
    [/-000008-/, intact, nameBackup(4), nameBackup(1)],
  )
  t.same([result.unverifiedTimes, result.foreignBackups], [[3000], []])
  t.same(
    list().filter(name => name.includes('-1970')),
    [intact, unreadable],
  )
})

t.test('backups that a copy of the shop wrote are kept and reported', async t => {
  const { destination, list } = setUp(t)
  const result = await storeBackup(destination, { ...series, verifiedNames: [nameBackup(1)] }, produce)

  t.same(
    result.foreignBackups.map(({ name }) => name),
    [nameBackup(4), nameBackup(3), nameBackup(2)],
  )
  t.equal(result.backups.length, 2)
  t.equal(list().length, existingNames.length + 1)
})

t.test('a backup that fails midway leaves the destination as it was', async t => {
  const { destination, list } = setUp(t)
  const failMidway = async (output: BackupOutput) => {
    await output('first part')
    throw new Error('the replicas are gone')
  }

  await t.rejects(storeBackup(destination, series, failMidway), /the replicas are gone/)
  t.same(list(), existingNames.toSorted())
})

t.test('a destination that forbids deleting keeps the new backup, and the problem is reported', async t => {
  const { destination } = setUp(t)
  destination.delete = () => Promise.reject(new DestinationError('no-permission', 'no permission to delete'))

  const { backups, cleanupProblem } = await storeBackup(destination, series, produce)
  t.equal(backups.length, 5)
  t.match(cleanupProblem, { cause: 'cleanup-failed', message: 'no permission to delete' })
})

t.test("a backup stops before it takes the disk's last free space", async t => {
  const directory = createTempDirectory()
  const { blocks, bsize } = statfsSync(directory)
  const asLargeAsTheDisk = { length: blocks * bsize } as Uint8Array

  const output = guardFreeSpace(directory, async () => t.fail('nothing is written') as never)
  await t.rejects(output(asLargeAsTheDisk), { problem: 'full' })
})
