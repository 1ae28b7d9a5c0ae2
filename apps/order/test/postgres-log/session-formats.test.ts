import { newestFormat } from '@bazaar/client'
import t from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { formatLeaseMs, restartGraceMs, SessionFormats } from '../../src/postgres-log/log/session-formats.ts'
import { MockSession } from '../fixtures/mock-session.ts'

/** At 0, a time and a duration would look the same. */
const startMs = 1_000_000

t.test('a kept format counts as known only once no leader relies on an earlier announcement', async t => {
  const clock = new ManualClock()
  await clock.advance(startMs)
  const session = { isOpen: true, query: async () => ({ rows: [[newestFormat, 2]] }) } as never
  const leader = new SessionFormats('order-1', clock, () => newestFormat)
  const keeper = new SessionFormats('order-2', clock, () => 6)
  await leader.readAnnouncements(session)
  await keeper.announce(session)

  await clock.advance(formatLeaseMs - 1)
  t.strictSame([leader.supported, keeper.assumed], [newestFormat, { 'order-2': newestFormat }])
  await clock.advance(1)
  t.strictSame([leader.supported, keeper.assumed], [0, { 'order-2': 6 }])
})

t.test('a replica holds back the format while it restarts, but not once it is upgraded or gone', async t => {
  const clock = new ManualClock()
  await clock.advance(startMs)
  const leader = new SessionFormats('order-1', clock, () => 7)
  const read = async (format: number, replicaCount: number) => {
    await leader.readAnnouncements({ query: async () => ({ rows: [[format, replicaCount]] }) } as never)
    return leader.supported
  }

  t.strictSame([await read(6, 2), await read(7, 1), await read(7, 2)], [6, 6, 7])

  await read(6, 2)
  await clock.advance(restartGraceMs - 1)
  t.equal(await read(7, 1), 6)
  await clock.advance(1)
  t.equal(await read(7, 1), 7)
})

t.test('an older replica counts at once, even if others have left', async t => {
  const leader = new SessionFormats('order-1', new ManualClock(), () => 7)
  await leader.readAnnouncements({ query: async () => ({ rows: [[7, 3]] }) } as never)
  await leader.readAnnouncements({ query: async () => ({ rows: [[6, 2]] }) } as never)
  t.equal(leader.supported, 6)
})

t.test("a replica without a session doesn't hold up a rollback, and announces again in its next one", async t => {
  const formats = new SessionFormats('order-1', new ManualClock(), () => 6)
  const session = new MockSession()
  await formats.announce(session.asSession())
  session.end(new Error('reset'))
  t.strictSame(formats.assumed, { 'order-1': 6 })

  await formats.announce(new MockSession().asSession())
  t.strictSame(formats.assumed, { 'order-1': newestFormat })
})
