import pg from 'pg'
import t from 'tap'
import { readOnlyDatabaseError, standbyServerError } from '../../src/postgres-log/database/errors.ts'
import { UndecidedPrimaries } from '../../src/postgres-log/database/undecided-primaries.ts'

const timeout = new Error('timeout expired')

/** Returns a function that tells whether the shop still waits, if the given servers fail after that many seconds. */
function startWaiting() {
  let nowMs = 500_000
  const undecided = new UndecidedPrimaries({ now: () => nowMs })
  for (const server of ['old', 'promoted']) undecided.add(server)

  return (seconds, errors) => {
    nowMs = 500_000 + seconds * 1000
    return undecided.mustKeepWaiting(new Map(Object.entries({ old: null, promoted: null, ...errors })))
  }
}

t.test('the wait ends at once if a primary is down, read-only, or a standby', async t => {
  for (const error of [{ code: 'ECONNREFUSED' }, { code: 'ENOENT' }, readOnlyDatabaseError, standbyServerError]) {
    t.equal(startWaiting()(0, { old: error, third: timeout }), false, error.code)
  }
})

t.test('a silent primary counts as stopped ten seconds after its last response', async t => {
  const waits = startWaiting()
  t.equal(waits(9, { old: timeout }), true)
  t.equal(waits(60, { old: new pg.DatabaseError('too many connections', 0, 'error') }), true)
  t.equal(waits(69, { old: timeout }), true)
  t.equal(waits(70, { old: timeout }), false)
})

t.test("the time in which no server can be reached doesn't count as one server's silence", async t => {
  let nowMs = 0
  const undecided = new UndecidedPrimaries({ now: () => nowMs })
  undecided.add('old')
  nowMs = 60_000
  undecided.forgetSilence()
  t.equal(undecided.mustKeepWaiting(new Map([['old', timeout]])), true)
})

t.test("a pooler's error counts as silence only if it can't reach its database", async t => {
  const createError = message => Object.assign(new pg.DatabaseError(message, 0, 'error'), { code: '08P01' })
  const waits = startWaiting()
  t.equal(waits(30, { old: createError('query_wait_timeout') }), true)
  t.equal(waits(60, { old: createError('no more connections allowed (max_client_conn)') }), true)
  t.equal(waits(69, { old: createError('server login has been failing') }), true)
  t.equal(waits(70, { old: createError('server login has been failing') }), false)
})
