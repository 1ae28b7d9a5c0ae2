import t from 'tap'
import { outdatedPrimaryError } from '../../src/postgres-log/database/errors.ts'
import { statements } from '../../src/postgres-log/sql/statements.ts'
import { startFollower } from '../fixtures/mock-database-log.ts'
import { createSqlError } from '../fixtures/mock-session.ts'

const notLeader = { reason: 'NOT_LEADER' }

t.test('a stand-in catches up for a read, but appends nothing', async t => {
  const { log, session, database } = await startFollower(t)
  await log.readBarrier()
  database.addEntry()
  await log.readBarrier()
  t.equal(log.appliedIndex, 2)

  await t.rejects(log.propose(['']), notLeader)
  t.strictSame(session.getCalls(statements.append), [])
})

t.test('a stand-in serves no read from a database that is behind it', async t => {
  const { log, session, database, fatalErrors } = await startFollower(t)
  database.lines.pop()
  await t.rejects(log.readBarrier(), notLeader)
  t.strictSame([session.endReason?.message, fatalErrors], ["the database doesn't have entry 1", []])
  await t.rejects(log.standIn.catchUpTo(2), notLeader)
})

t.test('a stand-in disconnects from a database that lacks an entry that the leader has confirmed', async t => {
  const { log, session, fatalErrors } = await startFollower(t)
  await t.rejects(log.standIn.catchUpTo(2), notLeader)
  t.strictSame([session.endReason?.message, fatalErrors], ["the database doesn't have entry 2", []])
})

t.test("a replica exits if it can't apply an entry, in a read or in a poll", async t => {
  const { log, database, clock, fatalErrors } = await startFollower(t)
  log.onCommitted = () => {
    throw new Error(`bad entry ${log.appliedIndex}`)
  }
  database.addEntry()
  await t.rejects(log.readBarrier(), notLeader)
  database.addEntry()
  await clock.advance(25)
  t.strictSame(fatalErrors, ['bad entry 2', 'bad entry 3'])
})

t.test('a replica exits if its cache is corrupt', async t => {
  const { log, cache, fatalErrors } = await startFollower(t)
  cache.read = () => {
    throw new Error('corrupt')
  }
  t.throws(() => log.readLines(1, 1), new Error('corrupt'))
  t.strictSame(fatalErrors, ['corrupt'])
})

t.test('a poll whose session has ended names no leader, and creates no view or index', async t => {
  const { log, session, database, clock, schemaChecks } = await startFollower(t)
  log.onCommitted = () => session.end(new Error('reset'))
  database.addEntry()
  await clock.advance(100)
  t.equal(log.leadership.leader, null)
  t.strictSame(schemaChecks, ['views', 'index'], 'only the first poll did')
})

t.test('after an outage, a leader on another server gets time to reconnect', async t => {
  const { log, session, database, clock } = await startFollower(t)
  session.end(new Error('reset'))
  database.leader.isGone = true
  database.allowSession()
  await clock.advance(1000)
  t.strictSame([log.leadership.isLeader, log.isWaitingForDatabase], [false, false])
})

t.test('a replica keeps its entries from an outdated primary, and restarts if the current one lacks them', async t => {
  const { log, session, database, clock, warnings, fatalErrors } = await startFollower(t)
  const outdated = [database.allowSession(), database.allowSession()]
  for (const each of outdated) each.timeline = 0
  database.lines.pop()
  session.end(new Error('reset'))
  await clock.advance(1000)
  for (const each of outdated) t.equal(each.endReason, outdatedPrimaryError)
  t.strictSame([fatalErrors, log.appliedIndex], [[], 1])

  const current = database.allowSession()
  await clock.advance(1000)
  t.strictSame([warnings.at(-1), current.isOpen], ['quarantined', false])
  t.strictSame(fatalErrors, ['the database has lost entries: restarting this replica without them'])
})

// A server is written as its system identifier, or ? if that's unknown, and its timeline. The last one lacks an entry.
for (const [name, servers, isOutdated] of [
  ['a standby that was promoted after pg_upgrade', 'A3 B1 B2', false],
  ['such a standby, if one earlier identifier was unknown,', 'A3 ?3 B1 B2', false],
  ['the primary that such a standby replaced', 'A3 B1 B2 B1', true],
  ['an old primary from before pg_upgrade', 'A3 B1 A2', true],
  ['another system on an earlier timeline', 'A3 B1', true],
  ['an earlier timeline without any identifiers', '?3 ?1 ?2', true],
  ['a later timeline without any identifiers', '?1 ?2', false],
  ['an earlier timeline whose identifier became readable', '?3 A2 A2', true],
  ['an earlier timeline whose identifier became unreadable', 'A3 ?2 ?2', true],
  ['a primary that was replaced by one without an identifier', 'A1 ?2 A1', true],
] as const) {
  t.test(`${name} counts as ${isOutdated ? 'outdated' : 'current'}`, async t => {
    const { session, database, clock, warnings } = await startFollower(t)
    const steps = servers.split(' ')
    let current = session
    for (const [index, [id, timeline]] of steps.entries()) {
      if (index === steps.length - 1) database.lines.pop()
      current.end(new Error('reset'))
      current = Object.assign(database.allowSession(), { systemId: id === '?' ? null : id, timeline: Number(timeline) })
      await clock.advance(1000)
    }

    t.equal(current.endReason === outdatedPrimaryError, isOutdated)
    t.equal(warnings.includes('quarantined'), !isOutdated)
  })
}

t.test('a list of servers that could not be read is an error, and is read again after a second', async t => {
  const { log, session, clock } = await startFollower(t)
  const failure = { reason: 'NO_QUORUM', message: 'the database is unreachable or not responding' }
  session.on({ name: 'replicas' }, createSqlError('57014'))
  await t.rejects(log.listServers(), failure)

  session.on({ name: 'replicas' }, [])
  await clock.advance(999)
  await t.rejects(log.listServers(), failure)
  await clock.advance(1)
  t.strictSame(await log.listServers(), [])

  session.end(createSqlError('53300'))
  await t.rejects(log.listServers(), { reason: 'NO_QUORUM', message: 'the database has no free connections' })
})
