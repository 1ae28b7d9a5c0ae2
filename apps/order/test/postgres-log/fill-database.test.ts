import { Readable } from 'node:stream'
import { encodeLogLine } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { PostgresSession } from '../../src/postgres-log/database/session.ts'
import { statements } from '../../src/postgres-log/sql/statements.ts'
import { createSqlError, MockSession } from '../fixtures/mock-session.ts'

const lines = encodeLogLine(1, 1, null) + encodeLogLine(2, 7, null)
let runCount = 0

/** Runs the program in this process, with `chunks` as its standard input. */
async function fill(t: Test, chunks: string[], session = new MockSession()) {
  const errors: string[] = []
  t.capture(console, 'error', (message: string) => void errors.push(message))
  t.capture(PostgresSession, 'open', async () => session.on(statements.selectEncoding, [['UTF8']]).asSession())
  t.intercept(process, 'stdin', { value: Readable.from(chunks.map(chunk => Buffer.from(chunk))) })

  // A module runs only once per URL.
  await import(`../../src/tools/fill-database.ts?run=${++runCount}`)
  const { exitCode = 0 } = process
  process.exitCode = 0

  const sentCommit = session.getCalls({ name: 'run' }).some(([sql]) => sql === 'COMMIT')
  return { exitCode, errors, sentCommit }
}

for (const [name, chunks] of Object.entries({ alone: [lines, '\n'], 'with the log': [`${lines}\n`] })) {
  t.test(`the log and its last term are committed if the empty line arrives ${name}`, async t => {
    const session = new MockSession()
    t.strictSame(await fill(t, chunks, session), { exitCode: 0, errors: [], sentCommit: true })
    t.strictSame(session.getCalls(statements.bulkInsert), [[1, lines.trimEnd()]])
    t.strictSame(session.getCalls(statements.claimLeadership), [[0, 7, '', '']])
  })
}

t.test('nothing is committed if the input ends without the empty line', async t => {
  const errors = ['bazaar: the backup ended early; nothing was restored']
  t.strictSame(await fill(t, [lines]), { exitCode: 1, errors, sentCommit: false })
})

t.test("an unconfirmed commit doesn't claim that nothing was restored", async t => {
  const session = new MockSession().on({ name: 'run' }, ([sql]) => (sql === 'COMMIT' ? createSqlError('01000') : []))
  const problem = 'all orders are stored, but no standby database has confirmed them: error 01000'
  const errors = [`bazaar: ${problem}. Check the standby, then start the shop`]
  t.strictSame(await fill(t, [lines, '\n'], session), { exitCode: 1, errors, sentCommit: true })
})
