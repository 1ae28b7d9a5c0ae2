import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { createLogEntry, LogFile } from '../../src/log/log-file.ts'
import { fetchMissingEntries, minBulkFetchLines } from '../../src/postgres-log/log/log-cache.ts'
import { buildCopySql, statements } from '../../src/postgres-log/sql/statements.ts'
import { useManualSystemClock } from '../fixtures/manual-system-clock.ts'
import { MemoryFile } from '../fixtures/memory-file.ts'
import { MockSession } from '../fixtures/mock-session.ts'

/** After these lines, a replica is close enough to the end of the log for the bulk download to stop. */
const lines = [1, 2, 3].map(index => encodeLogLine(index, 1, null))
const lastIndex = minBulkFetchLines + lines.length

function setUp() {
  const file = new MemoryFile()
  const cache = new LogFile(file)
  const peerPath = join(createTempDirectory(), 'copy.jsonl')
  const downloads: string[] = []
  const session = Object.assign(new MockSession(), {
    async copy(sql: string, onRow: (row: Buffer) => void) {
      downloads.push(sql)
      onRow(Buffer.from(`"${lines.slice(cache.lastIndex).join('')}"\n`))
    },
  })
    .on(statements.selectLine, ([index]) => [[lines[Number(index) - 1].trimEnd()]])
    .on(statements.selectLastEntry, [[1, lastIndex]])
    .on(statements.tryNamedLock, [[true]])

  const options = { cache, stateMachine: { apply() {} } as never, hostId: 'here', peerCachePaths: [peerPath] }
  const fetchEntries = () => fetchMissingEntries(session.asSession(), options)
  const readFile = () => file.read(0, file.size).toString()
  return { cache, session, peerPath, downloads, fetchEntries, readFile }
}

t.test('nothing is downloaded on top of an entry that the database has lost', async t => {
  const { cache, downloads, fetchEntries } = setUp()
  cache.append([createLogEntry(1, 1, '"type":"stock","name":"Tux","quantity":1,"key":"lost"')])
  await fetchEntries()
  t.strictSame([cache.lastIndex, downloads], [1, []])
})

t.test('if the downloading peer dies, a waiting replica continues after its last whole line', async t => {
  const clock = await useManualSystemClock(t)
  const { session, peerPath, downloads, fetchEntries, readFile } = setUp()
  writeFileSync(peerPath, lines[0] + lines[1].slice(0, 10))
  session.on(statements.tryNamedLock, [[false]])
  const fetching = fetchEntries()
  await clock.advance(100)
  t.strictSame([readFile(), downloads], [lines[0], []])

  session.on(statements.tryNamedLock, [[true]])
  await clock.advance(100)
  await fetching
  t.strictSame([readFile(), downloads], [lines.join(''), [buildCopySql(1, lastIndex)]])
})

t.test("a peer's cache from before a restore isn't copied", async t => {
  const { peerPath, downloads, fetchEntries, readFile } = setUp()
  writeFileSync(peerPath, lines[0] + encodeLogLine(2, 1, '"type":"stock","name":"Tux","quantity":1,"key":"old"'))
  await fetchEntries()
  t.strictSame([readFile(), downloads], [lines.join(''), [buildCopySql(0, lastIndex)]])
})

t.test("a peer's cache may be missing, but one that can't be read is an error", async t => {
  const missing = setUp()
  await missing.fetchEntries()
  t.equal(missing.readFile(), lines.join(''))

  const unreadable = setUp()
  mkdirSync(unreadable.peerPath)
  await t.rejects(unreadable.fetchEntries(), { code: 'EISDIR' })
})
