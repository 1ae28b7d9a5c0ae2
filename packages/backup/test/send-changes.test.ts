import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { formatChangeName, getChangeFolderName } from '../src/changes/change-names.ts'
import { DirectoryDestination } from '../src/destinations/directory-destination.ts'
import { BackupLog } from '../src/format/backup-log.ts'
import { sendChanges } from '../src/worker/send-changes.ts'
import { createReplica, DirectoryBucket } from './fake-shop.ts'

const nameBackup = (sequence: number, shop = 'a') => `bazaar-${shop.repeat(12)}-00000${sequence}-20200101T000000Z.jsonl`
const noNewer = { backups: [], hasChanges: false }

/** A shop whose backup number 2 has its first entry. */
function createShop(t: Test, Destination = DirectoryBucket) {
  const directory = t.testdir()
  const lines: Buffer[] = []
  const log = new BackupLog()
  const addEntry = () => {
    const event = encodeLogEvent({ type: 'records', serial: 0, changes: [], at: 1, key: '' })
    lines.push(Buffer.from(encodeLogLine(lines.length + 1, 1, event)))
    log.consume(lines.at(-1))
    return log.end
  }

  const base = { name: nameBackup(2), end: addEntry() }
  const send = (fields = {}) =>
    sendChanges(new Destination(directory), new Map([['order-1', createReplica(lines)]]), {
      shop: { dataDirectory: directory, replicaNames: ['order-1'] },
      base,
      previous: null,
      isCheckDue: false,
      baseBytes: 0,
      otherBaseNames: [],
      knownEnds: [],
      ...fields,
    })
  const addBackup = (name: string) => writeFileSync(join(directory, name), '')
  const addChanges = (name: string, end = base.end) => {
    const folder = join(directory, getChangeFolderName(name))
    mkdirSync(folder, { recursive: true })
    writeFileSync(
      join(folder, formatChangeName({ run: '1'.repeat(12), number: 1, madeAt: Date.now() + 1000, end })),
      '',
    )
  }
  const remove = (name: string) => rmSync(join(directory, name), { recursive: true })

  addBackup(base.name)
  return { addEntry, send, addBackup, addChanges, remove }
}

t.test("a shop doesn't continue its backup once another history has continued a newer one", async t => {
  const { send, addBackup, addChanges } = createShop(t)
  const backups = [{ name: nameBackup(3), madeAt: '2020-01-01T00:00:00.000Z', size: 0 }]

  for (const name of [nameBackup(1), nameBackup(3), nameBackup(4, 'b')]) addBackup(name)
  for (const name of [nameBackup(1), nameBackup(4, 'b')]) addChanges(name)
  t.strictSame(
    await send(),
    { last: null, knownEnds: [], newer: { backups, hasChanges: false } },
    "older, unverified, and other shops' backups don't stop it",
  )

  addChanges(nameBackup(3))
  t.strictSame(await send(), {
    needsBackup: 'a newer one has changes of its own',
    newer: { backups, hasChanges: true },
  })
  t.strictSame(
    await send({ otherBaseNames: [nameBackup(3)] }),
    { last: null, knownEnds: [], newer: noNewer },
    'one place, two names',
  )

  addChanges(nameBackup(5))
  const { needsBackup } = await send({ otherBaseNames: [nameBackup(3)] })
  t.equal(needsBackup, 'a newer one has changes of its own', 'the folder of a deleted backup')
})

t.test("a shop doesn't begin or continue a run if another run ends at an entry that its log lacks", async t => {
  const needsBackup = "the shop's log doesn't continue what is stored there"

  for (const [changeEnd, expected] of [
    [end => end, undefined],
    [end => ({ ...end, checksum: end.checksum + 1 }), needsBackup],
    [end => ({ ...end, index: end.index + 4 }), needsBackup],
  ]) {
    const { addEntry, send, addChanges } = createShop(t)
    const end = addEntry()
    for (let count = 0; count < 3; count++) addEntry()
    const { last } = await send()
    addChanges(nameBackup(2), changeEnd(end))

    t.equal((await send({ previous: last, isCheckDue: true })).needsBackup, expected)
    t.equal((await send()).needsBackup, expected)
  }
})

for (const [place, Destination, fields] of [
  ['a bucket whose check is due', DirectoryBucket, { isCheckDue: true }],
  ['a directory', DirectoryDestination, {}],
]) {
  t.test(`${place} gets a new run if it has lost a change file, and a backup if it has lost that`, async t => {
    const { addEntry, send, remove } = createShop(t, Destination)
    addEntry()
    const first = await send()
    addEntry()
    const { last: previous } = await send({ previous: first.last, ...fields })
    t.hasStrict(previous, { run: first.last.run, number: 2 })

    remove(join(getChangeFolderName(nameBackup(2)), formatChangeName(first.last)))
    const { last } = await send({ previous, ...fields })
    t.hasStrict(last, { number: 1, end: previous.end })

    t.equal((await send({ previous: last, baseBytes: 1, ...fields })).needsBackup, 'the last one is gone or damaged')
    remove(nameBackup(2))
    t.equal((await send({ previous: last, ...fields })).needsBackup, 'the last one is gone or damaged')
  })
}

t.test("a bucket isn't listed between its checks", async t => {
  const { addEntry, send } = createShop(t)
  addEntry()
  const { last: previous } = await send()

  const listings = t.capture(DirectoryBucket.prototype, 'list')
  addEntry()
  t.hasStrict(await send({ previous }), { last: { number: 2 }, newer: null })
  t.equal(listings().length, 0)
})
