import t from 'tap'
import { Impairment } from '../../src/log/leader-duty.ts'
import { standbyUnavailableError } from '../../src/postgres-log/database/errors.ts'
import { findPossibleImpairment } from '../../src/postgres-log/log/impairments.ts'
import { statements } from '../../src/postgres-log/sql/statements.ts'
import { startFollower } from '../fixtures/mock-database-log.ts'
import { createSqlError } from '../fixtures/mock-session.ts'

t.test('a silent leader is evicted and replaced once its lease has expired', async t => {
  const { log, session, clock } = await startFollower(t)
  await clock.advance(2000)
  t.equal(log.leadership.isLeader, false)
  await clock.advance(25)
  t.strictSame([log.leadership.isLeader, session.getCalls(statements.evictLeader)], [true, [[3]]])
})

t.test("a rival that holds the next term's lock is evicted only after four seconds", async t => {
  const { session, clock, removeLeader } = await startFollower(t)
  session.on(statements.tryLeaderLock, [[false]])
  await removeLeader()
  await clock.advance(4000)
  t.strictSame(session.getCalls(statements.evictLeader), [])
  await clock.advance(1000)
  t.strictSame(session.getCalls(statements.evictLeader), [[4]])
  t.strictSame(session.getCalls(statements.claimLeadership), [])
})

t.test('a candidate says so if its rival is waiting for a standby', async t => {
  const { log, session, removeLeader } = await startFollower(t)
  session.on(statements.tryLeaderLock, [[false]]).on(statements.isWaitingForStandby, [[true]])
  await removeLeader()
  t.strictSame([log.status.trouble, log.isWaitingForDatabase], [standbyUnavailableError.message, true])
})

t.test('a candidate whose claim comes too late releases both locks', async t => {
  const { session, removeLeader } = await startFollower(t)
  session.on(statements.claimLeadership, 0)
  await removeLeader()
  t.strictSame(session.getCalls(statements.tryLeaderLock), [[4], [1_073_741_828]])
  t.strictSame(session.getCalls(statements.releaseLeaderLock), [[1_073_741_828], [4]])
})

for (const [name, result] of Object.entries({ before: 0, during: createSqlError('23505') })) {
  t.test(`a candidate applies an entry that the old leader commits ${name} its own first append`, async t => {
    const { log, session, database, removeLeader } = await startFollower(t)
    session.on(statements.append, () => {
      database.addEntry()
      session.on(statements.append, database.append)
      return result
    })
    await removeLeader()
    t.hasStrict(log.status, { role: 'leader', commitIndex: 3 })
  })
}

t.test("a candidate keeps its claim alive while the database's disk is full, until a later term begins", async t => {
  const { log, session, database, clock, removeLeader } = await startFollower(t)
  session.on(statements.append, createSqlError('53100'))
  await removeLeader()
  await clock.advance(1000)
  t.strictSame(session.getCalls(statements.heartbeat), [[4], [4], [4]])
  t.strictSame([log.leadership.isLeader, log.isWritable], [false, false])

  database.leader = { term: 5, name: 'order-2', hostId: 'there', isGone: false }
  await clock.advance(600)
  t.strictSame(log.leadership, { isLeader: false, leader: 'elsewhere', term: 5 })
})

t.test("a candidate doesn't lead if its session ends as its term begins", async t => {
  const { log, session, removeLeader } = await startFollower(t)
  session.on(statements.selectSupportedFormat, () => {
    session.end(new Error('reset'))
    return [[9, 1]]
  })
  await removeLeader()
  t.strictSame(log.leadership, { isLeader: false, leader: null, term: 3 })
})

t.test('a follower with a full disk lets the others take over first', async t => {
  const { log, database, file, clock, removeLeader } = await startFollower(t)
  file.isFull = true
  database.addEntry()
  await removeLeader()
  await clock.advance(4000)
  t.strictSame(log.leadership, { isLeader: false, leader: null, term: 3 })
  await clock.advance(250)
  t.equal(log.leadership.isLeader, true)
})

t.test('a duty must be known to work, except for secrets that are not why the leader gives way', async t => {
  const { none, noSecrets, noFrontend, noDiskSpace } = Impairment
  const find = (impairment: Impairment, failure: string | null, leaderImpairment: Impairment) =>
    findPossibleImpairment([{ impairment, failure, isWorking: () => false }], leaderImpairment)

  t.equal(find(noFrontend, null, noDiskSpace), noFrontend)
  t.equal(find(noSecrets, null, noDiskSpace), none)
  t.equal(find(noSecrets, 'locked', noDiskSpace), noSecrets)
  t.equal(find(noSecrets, null, noSecrets), noSecrets)
})
