import t, { type Test } from 'tap'
import { flushPromises } from '../../../../packages/contract/test/manual-clock.ts'
import { missingShopError, partialShopError } from '../../src/postgres-log/database/errors.ts'
import { LazySession } from '../../src/postgres-log/database/lazy-session.ts'
import { PostgresSession } from '../../src/postgres-log/database/session.ts'
import { createSqlError, MockSession } from '../fixtures/mock-session.ts'

const statement = { name: 'test', text: '' }

function setUp(t: Test, { hasTables = true, isUnfinished = false, hasEntries = true, hasLeader = true } = {}) {
  const sessions: MockSession[] = []
  t.capture(PostgresSession, 'open', async () => {
    const session = new MockSession()
      .on({ name: 'schema state' }, [[hasTables, isUnfinished]])
      .on({ name: 'row state' }, [[hasEntries, hasLeader]])
    sessions.unshift(session)
    return session.asSession()
  })
  return { sessions, lazy: new LazySession('', 'records') }
}

t.test('a failed query says whether a retry can help, and the next one reconnects', async t => {
  const { lazy, sessions } = setUp(t)
  const advice = "let the shop's database user create and change tables"
  for (const [code, reason, message] of [
    ['55P03', 'NO_QUORUM', 'a table in the database is locked; try again shortly'],
    ['EPIPE', 'NO_QUORUM', 'the database is unreachable or not responding'],
    ['53100', 'OVERLOADED', 'the database disk is full: nothing can be stored until space is freed'],
    ['42501', 'OVERLOADED', `the database can't store settings and images: error 42501; ${advice}`],
    ['42P01', 'OVERLOADED', `the database can't store settings and images: error 42P01; ${advice}`],
  ]) {
    await lazy.query(statement)
    sessions[0].on(statement, createSqlError(code))
    await t.rejects(lazy.query(statement), { reason, message })
  }
  t.equal(sessions.length, 5)
})

t.test("an idle session that ends loses its channels, but an old session's end doesn't close a new one", async t => {
  const { lazy, sessions } = setUp(t)
  await lazy.listen('first')
  lazy.close()
  await lazy.listen('second')
  await flushPromises()
  t.strictSame([[...lazy.channels], sessions.map(session => session.isOpen)], [['second'], [true, false]])

  sessions[0].end(new Error('reset'))
  t.strictSame([lazy.isOpen, lazy.channels.size], [false, 0])
})

for (const [name, state, error] of [
  ['no tables', { hasTables: false }, missingShopError],
  ['no entries', { hasEntries: false }, missingShopError],
  ['no row for the leader', { hasLeader: false }, partialShopError],
  ['an unfinished restore', { isUnfinished: true }, partialShopError],
] as const) {
  t.test(`nothing is created in a database with ${name}`, async t => {
    const { lazy, sessions } = setUp(t, state)
    await t.rejects(lazy.query(statement), { reason: 'NO_QUORUM', message: error.message })
    t.strictSame([lazy.isOpen, sessions[0].isOpen, sessions[0].getCalls({ name: 'run' })], [false, false, []])
  })
}
