import { BazaarError, Notifier } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { LockedTableError } from '../../src/postgres-log/database/lazy-session.ts'
import { Forwarder } from '../../src/postgres-log/forwarding/forwarder.ts'
import { commandRequests } from '../../src/postgres-log/sql/request-statements.ts'

const outage = new BazaarError('NO_QUORUM', 'down')

async function setUp(t: Test, isLeader: boolean) {
  const clock = new ManualClock()
  await clock.advance(1_000_000)
  const log = { leadership: { isLeader, leader: 'order-1', term: 4 }, changes: new Notifier(clock) }
  const session = {
    purpose: 'commands',
    channels: new Set(),
    isOpen: false,
    error: null as Error | null,
    async query(statement: unknown) {
      if (this.error) throw this.error
      this.isOpen = true
      return statement === commandRequests.send ? [['']] : []
    },
    listen: (channel: string) => session.query(channel),
    close() {
      this.isOpen = false
    },
  }

  const execute = async () => ({})
  const forwarder = new Forwarder({
    kind: commandRequests,
    session: session as never,
    log,
    maxPending: 2,
    execute,
    clock,
  })
  t.teardown(() => forwarder.stop())
  void forwarder.run()
  await clock.advance(0)
  return { forwarder, session, log, clock }
}

t.test("a leader that can't listen for five seconds reports it, until it can or no longer leads", async t => {
  const { forwarder, session, log, clock } = await setUp(t, true)
  const failure = "this server can't take commands from others: down"
  const getFailureAfter = async (error: Error | null, durationMs: number) => {
    session.error = error
    await clock.advance(durationMs)
    return forwarder.failure
  }

  t.equal(await getFailureAfter(new LockedTableError(), 10_000), null, 'a lock holds up every server alike')
  t.equal(await getFailureAfter(outage, 5000), null)
  t.equal(await getFailureAfter(outage, 500), failure)
  t.equal(await getFailureAfter(null, 500), null)
  t.equal(await getFailureAfter(outage, 5500), failure)

  log.leadership = { isLeader: false, leader: 'elsewhere', term: 5 }
  t.equal(await getFailureAfter(outage, 500), null)
})

t.test('a trial fails without a connection, and closes only one that it has opened', async t => {
  const { forwarder, session } = await setUp(t, false)
  for (const wasOpen of [false, true]) {
    session.isOpen = wasOpen
    t.equal(await forwarder.beginTrial(), true)
    forwarder.endTrial()
    t.equal(session.isOpen, wasOpen)
  }

  session.error = outage
  t.equal(await forwarder.beginTrial(), false)
})

t.test('a sender waits through failed polls, and leaves a database that brings no response', async t => {
  const { forwarder, session, clock } = await setUp(t, false)
  const outcome = forwarder.forward(Buffer.from('order')).catch(error => [error.reason, error.message])
  await clock.advance(0)
  session.error = outage
  await clock.advance(3999)
  t.equal(session.isOpen, true)

  await clock.advance(1)
  t.strictSame(await outcome, ['NO_QUORUM', "the leader's server didn't respond"])
  t.equal(session.isOpen, false)
})
