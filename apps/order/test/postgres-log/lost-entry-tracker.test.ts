import { mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { SyncTracker } from '../../../../test/support/sync-tracker.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { realDisk } from '../../src/log/disk.ts'
import { createLogEntry, LogFile } from '../../src/log/log-file.ts'
import { missingShopError } from '../../src/postgres-log/database/errors.ts'
import { LostEntryTracker } from '../../src/postgres-log/lost-entries/lost-entries.ts'
import { statements } from '../../src/postgres-log/sql/statements.ts'
import { MemoryFile } from '../fixtures/memory-file.ts'
import { MockSession } from '../fixtures/mock-session.ts'

const stateMachine = { apply() {}, reset() {} }

t.test('entries that the database lost are synced in a file, and their order numbers are not reused', async t => {
  const disk = new SyncTracker()
  const cache = new LogFile(await realDisk.open(join(disk.root, 'copy.jsonl')))
  t.teardown(() => cache.close())
  cache.append([1, 2, 3, 4].map(index => createLogEntry(index, 1, null)))
  const end = { lastOrder: 4, position: 4, format: 6 }
  const tracker = new LostEntryTracker(disk.root, [disk.root], { ...stateMachine, end })
  t.strictSame(await tracker.getRecoveryPayloads(), [])

  const queryValue = async (_: unknown, [index]: [number]) => encodeLogLine(index, index < 4 ? 1 : 2, null).trim()
  await tracker.quarantine({ queryValue } as never, cache)
  const lostName = readdirSync(disk.root).find(name => name.startsWith('lost-')) ?? ''
  t.equal(readFileSync(join(disk.root, lostName), 'utf8'), encodeLogLine(4, 1, null))
  t.strictSame(disk.findRisks(), [])
  t.equal(cache.lastIndex, 3)

  Object.assign(end, { lastOrder: 3, position: 3 })
  const restored = JSON.parse(`{${(await tracker.getRecoveryPayloads()).at(-1)}}`)
  t.ok(restored.lastOrder > 4 && restored.position > 4)

  Object.assign(end, { lastOrder: 9, position: 9 })
  const lateJump = JSON.parse(`{${await tracker.getRecoveryPayloads()}}`)
  t.hasStrict(lateJump, { lastOrder: 9, position: 1e9 }, 'event IDs jump even if the log has grown past the loss')
  end.position = 1e9
  t.strictSame(await tracker.getRecoveryPayloads(), [])
})

/** Sets up a server on which `order-1` has cached four entries. */
function setUp() {
  const root = createTempDirectory()
  mkdirSync(join(root, 'order-1'))
  const cache = new LogFile(new MemoryFile())
  cache.append([1, 2, 3, 4].map(index => createLogEntry(index, 1, null)))
  return { root, cache }
}

function createTracker(root: string, name: string, lastOrder: number): LostEntryTracker {
  const end = { lastOrder, position: lastOrder, format: 6 }
  const directories = [join(root, 'order-1'), join(root, 'order-2')]
  return new LostEntryTracker(join(root, name), directories, { ...stateMachine, end })
}

function connectToLogEndingAt(lastIndex: number) {
  const selectLine = ([index]) => (index <= lastIndex ? [[encodeLogLine(index, 1, null).trimEnd()]] : [])
  return new MockSession().on(statements.selectLine, selectLine).asSession()
}

t.test('a replica keeps its cache if the tables were emptied for a restore', async t => {
  const { root, cache } = setUp()
  await t.rejects(createTracker(root, 'order-1', 4).quarantine(connectToLogEndingAt(0), cache), missingShopError)
  t.strictSame([cache.lastIndex, readdirSync(join(root, 'order-1'))], [4, []])
})

t.test("a second loss doesn't erase the first, and the server's other replicas know of both", async t => {
  const { root, cache } = setUp()
  await createTracker(root, 'order-1', 5000).quarantine(connectToLogEndingAt(3), cache)
  await createTracker(root, 'order-1', 3).quarantine(connectToLogEndingAt(1), cache)

  const peer = createTracker(root, 'order-2', 1)
  t.equal((await peer.listLosses()).length, 2)
  t.equal(JSON.parse(`{${await peer.getRecoveryPayloads()}}`).lastOrder, 6000)
})

t.test('lost entries are found after the data directory has moved', async t => {
  const { root, cache } = setUp()
  await createTracker(root, 'order-1', 4).quarantine(connectToLogEndingAt(3), cache)
  const newRoot = createTempDirectory()
  renameSync(join(root, 'order-1'), join(newRoot, 'order-1'))

  const [{ path }] = await createTracker(newRoot, 'order-1', 3).listLosses()
  t.equal(readFileSync(path, 'utf8'), encodeLogLine(4, 1, null))
})
