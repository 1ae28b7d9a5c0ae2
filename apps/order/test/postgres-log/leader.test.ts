import { encodeLogEvent } from '@bazaar/contract'
import t from 'tap'
import { Impairment } from '../../src/log/leader-duty.ts'
import { statements } from '../../src/postgres-log/sql/statements.ts'
import { startLeader } from '../fixtures/mock-database-log.ts'
import { createSqlError } from '../fixtures/mock-session.ts'

const payload = encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key: 'a' })
const diskFull = createSqlError('53100')
const diskFullMessage = 'the database disk is full: nothing can be stored until space is freed'
const notLeader = { reason: 'NOT_LEADER' }
const noLeader = { isLeader: false, leader: null, term: 4 }

t.test("a leader keeps probing the database's full disk, and then continues at the same index", async t => {
  const { log, session, database, clock, fatalErrors } = await startLeader(t)
  session.on(statements.append, diskFull).on(statements.probeDiskSpace, diskFull)
  await t.rejects(log.propose([payload, payload]), { reason: 'OVERLOADED', message: diskFullMessage })

  await clock.advance(1900)
  t.equal(session.getCalls(statements.probeDiskSpace).length, 3)
  t.strictSame(log.status, { role: 'leader', lastIndex: 2, commitIndex: 2, trouble: diskFullMessage })
  t.strictSame([log.isWritable, fatalErrors], [false, []])

  session.on(statements.append, database.append).on(statements.probeDiskSpace, 0)
  await clock.advance(2000)
  t.strictSame([log.isWritable, log.status.trouble], [true, undefined])
  t.equal(session.getCalls(statements.probeDiskSpace).length, 4)
  t.equal(await log.propose([payload]), 3)
})

t.test("a former leader stops reporting the database's full disk", async t => {
  const { log, session, database, clock } = await startLeader(t)
  session.on(statements.append, diskFull)
  await t.rejects(log.propose([payload]), { reason: 'OVERLOADED' })

  database.leader = { term: 5, name: 'order-3', hostId: 'here', isGone: false }
  database.allowSession()
  await clock.advance(400)
  t.strictSame([log.isWritable, log.leadership], [true, { isLeader: false, leader: 'order-3', term: 5 }])
})

t.test('a leader with a full local disk keeps its entries, and asks to be replaced after two seconds', async t => {
  const { log, session, database, file, clock } = await startLeader(t)
  const getLocks = () => session.getCalls(statements.tryLeaderLock).slice(2)
  file.isFull = true
  t.equal(await log.propose([payload]), 3)

  await clock.advance(1999)
  t.strictSame([log.isWritable, getLocks()], [false, []])
  await clock.advance(1000)
  t.strictSame([log.isWritable, getLocks()], [false, [[-4]]])

  file.isFull = false
  await clock.advance(400)
  t.strictSame([log.isWritable, session.getCalls(statements.releaseLeaderLock)], [true, [[-4]]])
  t.equal(file.read(0, file.size).toString(), database.lines.join(''))
})

t.test('a failed duty is announced once its lock is free, and again in the next term', async t => {
  const { log, session, database, clock, warnings } = await startLeader(t)
  session.on(statements.tryLeaderLock, [[false]])
  log.duties.push({ impairment: Impairment.noFrontend, failure: 'no frontend', isWorking: () => false })
  await clock.advance(1000)
  t.strictSame(warnings, [])

  session.on(statements.tryLeaderLock, [[true]])
  await clock.advance(1000)
  t.strictSame(warnings, ['no frontend; this leader gives way to any server that is better off'])

  const next = database.allowSession()
  session.end(new Error('reset'))
  await clock.advance(5000)
  t.strictSame(next.getCalls(statements.tryLeaderLock).at(-1), [-268_435_461])
})

const failedAppends = {
  'stores nothing': 0,
  'loses a race': createSqlError('23505'),
  'times out': new Error('timeout'),
}
for (const [name, result] of Object.entries(failedAppends)) {
  t.test(`a leader whose append ${name} confirms nothing, and steps down`, async t => {
    const { log, session } = await startLeader(t)
    session.on(statements.append, result)

    await t.rejects(log.propose([payload]), notLeader)
    await t.rejects(log.propose([payload]), notLeader)
    t.strictSame([log.leadership, log.isWritable], [noLeader, true])
    t.hasStrict(log.status, { role: 'follower', lastIndex: 2, commitIndex: 2 })
  })
}

for (const [name, result] of Object.entries({ 'finds a later term': 0, 'finds the disk full': diskFull })) {
  t.test(`a leader whose heartbeat ${name} serves no read`, async t => {
    const { log, session } = await startLeader(t)
    await Promise.all([log.readBarrier(), log.readBarrier()])
    t.strictSame(session.getCalls(statements.heartbeat), [[4]])

    session.on(statements.heartbeat, result)
    await t.rejects(log.readBarrier(), notLeader)
    t.strictSame(log.leadership, noLeader)
  })
}

t.test("a leader that was frozen past its lease doesn't claim the role until it has written again", async t => {
  const { log, clock } = await startLeader(t)
  const wakeAtMs = clock.now() + 2000
  clock.now = () => wakeAtMs
  t.equal(log.status.role, 'follower')
  await log.readBarrier()
  t.equal(log.status.role, 'leader')
})

t.test('a leader exits if its disk fails with a committed entry', async t => {
  const { log, file, fatalErrors } = await startLeader(t)
  file.append = () => {
    throw new Error('I/O error')
  }
  await t.rejects(log.propose([payload]), new Error('I/O error'))
  t.strictSame(fatalErrors, ['I/O error'])
})

t.test('a leader that learns of lost orders steps down, and skips their numbers in its next term', async t => {
  const { log, database, clock, recoveryPayloads, removeLeader } = await startLeader(t)
  recoveryPayloads.push(payload)
  await clock.advance(600)
  t.strictSame(log.leadership, noLeader)

  log.onCommitted = () => recoveryPayloads.pop()
  database.allowSession()
  await removeLeader()
  await clock.advance(250)
  t.strictSame(
    [log.leadership.term, database.lines.map(line => line.includes(payload))],
    [5, [false, false, false, true]],
  )
})

t.test('a leader notices that its tables were restored, and leads again in a new session', async t => {
  const { log, session, database, clock, fatalErrors } = await startLeader(t)
  database.tableId = '200'
  await clock.advance(600)
  t.strictSame([session.endReason?.message, fatalErrors], ['its tables were emptied or restored', []])

  database.leader.isGone = true
  database.allowSession()
  await clock.advance(250)
  t.strictSame(log.leadership, { isLeader: true, leader: 'order-1', term: 5 })
})
