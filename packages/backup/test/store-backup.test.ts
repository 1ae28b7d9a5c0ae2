import { readdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import t, { type Test } from 'tap'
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

  const { backups, cleanupProblem } = await storeBackup(destination, shopId, produce)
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

    await t.rejects(storeBackup(destination, shopId, produce), { name: 'UnusableBackupError' })
    t.same(list(), existingNames.toSorted())
  })
}

t.test('a backup that fails midway leaves the destination as it was', async t => {
  const { destination, list } = setUp(t)
  const failMidway = async (output: BackupOutput) => {
    await output('first part')
    throw new Error('the replicas are gone')
  }

  await t.rejects(storeBackup(destination, shopId, failMidway), /the replicas are gone/)
  t.same(list(), existingNames.toSorted())
})

t.test('a destination that forbids deleting keeps the new backup, and the problem is reported', async t => {
  const { destination } = setUp(t)
  destination.delete = () => Promise.reject(new DestinationError('no-permission', 'no permission to delete'))

  const { backups, cleanupProblem } = await storeBackup(destination, shopId, produce)
  t.equal(backups.length, 5)
  t.match(cleanupProblem, { cause: 'cleanup-failed', message: 'no permission to delete' })
})

t.test("a backup stops before it takes the disk's last free space", async t => {
  const directory = t.testdir()
  const { blocks, bsize } = statfsSync(directory)
  const asLargeAsTheDisk = { length: blocks * bsize } as Uint8Array

  const output = guardFreeSpace(directory, async () => t.fail('nothing is written') as never)
  await t.rejects(output(asLargeAsTheDisk), { problem: 'full' })
})
