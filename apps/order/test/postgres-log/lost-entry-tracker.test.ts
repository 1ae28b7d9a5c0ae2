import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { SyncTracker } from '../../../../test/support/sync-tracker.ts'
import { realDisk } from '../../src/log/disk.ts'
import { createLogEntry, LogFile } from '../../src/log/log-file.ts'
import { LostEntryTracker } from '../../src/postgres-log/lost-entries/lost-entries.ts'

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
