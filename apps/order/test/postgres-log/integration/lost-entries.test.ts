import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import type { PostgresSession } from '../../../src/postgres-log/database/session.ts'
import { openLogCache } from '../../../src/postgres-log/log/log-cache.ts'
import { LostEntryTracker } from '../../../src/postgres-log/lost-entries/lost-entries.ts'

t.test('lost entries are saved intact while the cache is being read', async t => {
  const directory = createTempDirectory()
  const stateMachine = { end: { lastOrder: 0, position: 0, format: 1 }, apply() {}, reset() {} }
  const lines = [1, 2, 3].map(index =>
    encodeLogLine(index, 1, encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key: `key-${index}` })),
  )
  const cachePath = join(directory, 'copy.jsonl')
  writeFileSync(cachePath, lines.join(''))
  const cache = await openLogCache(cachePath, stateMachine)
  t.teardown(() => cache.close())

  // Another reader, such as a catalog's stream, follows each read.
  const read = cache.read.bind(cache)
  cache.read = (from, to) => {
    queueMicrotask(() => read(1, 1))
    return read(from, to)
  }

  const sessionWithFirstLine = { queryValue: async () => lines[0].trim() } as unknown as PostgresSession
  const tracker = new LostEntryTracker(directory, [directory], stateMachine)
  await tracker.quarantine(sessionWithFirstLine, cache)

  const [{ path }] = await tracker.listLosses()
  t.equal(readFileSync(path, 'utf8'), lines[1] + lines[2])
})
