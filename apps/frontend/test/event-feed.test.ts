import { dayMs, hourMs, recordPaths } from '@bazaar/contract'
import t from 'tap'
import { StripeEventFeed } from '../src/store/payments/event-feed.ts'
import { FakeRecords } from './fixtures/fake-records.ts'

/** Each poll is made by a new frontend, which has only the saved cursor, and returns the payments that it settles. */
function setUp() {
  const time = { atStripe: Date.UTC(2027, 0, 1), errorMs: 0 }
  const records = new FakeRecords()
  const events: { id: string; intentId: string; createdAt: number }[] = []
  const stripe = {
    keyId: 'key',
    async *listEventPages(since: number) {
      yield events.filter(({ createdAt }) => createdAt >= since)
    },
  }

  const addEvent = (intentId: string) => {
    events.unshift({ id: intentId, intentId, createdAt: time.atStripe })
    time.atStripe += hourMs
  }
  const poll = async () => {
    const settled: string[] = []
    await new StripeEventFeed({
      account: { stripe },
      orders: { findByStripeId: async (number: string) => ({ number }) },
      settler: { settle: async (id: string) => settled.push(id) },
      records,
      now: () => time.atStripe + time.errorMs,
    } as never).drain()

    return settled
  }

  return { time, records, addEvent, poll }
}

t.test("no event is skipped, whatever the server's clock says", async t => {
  for (const errorMs of [3 * hourMs, 400 * dayMs, -400 * dayMs]) {
    const { time, addEvent, poll } = setUp()
    time.errorMs = errorMs
    await poll()

    addEvent('first')
    addEvent('second')
    t.strictSame(await poll(), ['second', 'first'])

    addEvent('third')
    time.errorMs = 0
    t.strictSame(await poll(), ['third', 'second'], 'the poll begins just before the newest known event')
  }
})

t.test("an older release's cursor may have skipped events, so they are all read once", async t => {
  for (const aheadMs of [0, 400 * dayMs]) {
    const { time, records, addEvent, poll } = setUp()
    addEvent('skipped')
    addEvent('newest')

    const value = JSON.stringify({ cursor: time.atStripe + aheadMs, retries: [], keyId: 'key' })
    await records.write([{ path: recordPaths.stripeFeed, value }])
    t.strictSame([await poll(), await poll()], [['newest', 'skipped'], ['newest']])
  }
})
