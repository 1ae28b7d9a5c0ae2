import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { formatChangeName, getChangeFolderName } from '../src/changes/change-names.ts'
import { DirectoryDestination } from '../src/destinations/directory-destination.ts'
import { BackupLog } from '../src/format/backup-log.ts'
import { sendChanges } from '../src/worker/send-changes.ts'

const nameBackup = (sequence: number, shop = 'a') => `bazaar-${shop.repeat(12)}-00000${sequence}-20200101T000000Z.jsonl`

t.test("a shop doesn't continue its backup once another history has continued a newer one", async t => {
  const directory = t.testdir()
  const line = Buffer.from(
    encodeLogLine(1, 1, encodeLogEvent({ type: 'records', serial: 0, changes: [], at: 1, key: '' })),
  )
  const log = new BackupLog()
  log.consume(line)

  const replica = {
    status: async () => ({
      name: 'order-1',
      role: 'leader',
      leader: 'order-1',
      term: 1,
      hasQuorum: true,
      commitIndex: 1,
      lastIndex: 1,
    }),
    async *log() {
      yield line
    },
  }
  const send = () =>
    sendChanges(new DirectoryDestination(directory), new Map([['order-1', replica]]), {
      shop: { dataDirectory: directory, replicaNames: ['order-1'] },
      base: { name: nameBackup(2), end: log.end },
      previous: null,
    })
  const addBackup = (name: string) => writeFileSync(join(directory, name), '')
  const addChanges = (name: string) => {
    const folder = join(directory, getChangeFolderName(name))
    mkdirSync(folder)
    writeFileSync(join(folder, formatChangeName({ run: '1'.repeat(12), number: 1, madeAt: 0, end: log.end })), '')
  }

  for (const name of [nameBackup(1), nameBackup(2), nameBackup(3), nameBackup(4, 'b')]) addBackup(name)
  for (const name of [nameBackup(1), nameBackup(4, 'b'), nameBackup(5)]) addChanges(name)
  t.strictSame(await send(), { last: null }, "older, unverified, deleted, and other shops' backups don't matter")

  addChanges(nameBackup(3))
  t.strictSame(await send(), { needsBackup: 'a restore would take a newer one, which this shop has not made' })
})
