import { setImmediate } from 'node:timers/promises'
import { dayMs, hourMs, recordPaths } from '@bazaar/contract'
import t from 'tap'
import { Random } from '../../../../../../test/simulation/random.ts'
import { StripeEventFeed } from '../../../../src/features/online-store/payments/event-feed.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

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
      wallClock: () => time.atStripe + time.errorMs,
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

/** Creates a feed whose events are in `pages`, newest first. While `state.isDown`, no payment can be settled. */
function setUpPagedFeed(pages: string[][], intentId?: string) {
  const records = new FakeRecords()
  const state = { isDown: false, pageReads: 0, settled: [] as string[] }
  async function* listEventPages() {
    for (const page of pages) {
      state.pageReads++
      yield page.map(id => ({ id, intentId: intentId ?? id, createdAt: dayMs }))
    }
  }

  const feed = new StripeEventFeed({
    account: { stripe: { keyId: 'key', listEventPages } },
    orders: { findByStripeId: async (number: string) => ({ number }) },
    settler: {
      settle: async (id: string) => (state.isDown ? Promise.reject(new Error('down')) : state.settled.push(id)),
    },
    records,
    wallClock: () => 0,
    warn() {},
  })
  return { feed, state, getSaved: () => JSON.parse(records.get(recordPaths.stripeFeed)?.value ?? 'null') }
}

t.test('a poll reads pages of events until one has nothing new', async t => {
  const pages = [['c'], ['b'], ['a']]
  const { feed, state } = setUpPagedFeed(pages)
  await feed.drain()
  t.strictSame([state.settled.splice(0), state.pageReads], [['c', 'b', 'a'], 3])

  pages.splice(0, 1, ['f', 'e'], ['d', 'c'])
  state.pageReads = 0
  await feed.drain()
  t.strictSame([state.settled, state.pageReads], [['f', 'e', 'd'], 3])
})

t.test('20,000 handled events are remembered, and one that is forgotten is handled again', async t => {
  for (const count of [20_000, 20_001]) {
    // The events are all about one payment, so a poll settles it once if any of them is new.
    const ids = Array.from({ length: count }, (_, index) => `evt_${index}`)
    const { feed, state } = setUpPagedFeed([ids], 'pi_1')
    await feed.drain()
    await feed.drain()
    t.strictSame(state.settled, count === 20_000 ? ['pi_1'] : ['pi_1', 'pi_1'])
  }
})

t.test('up to 500 failed payments wait for a retry, more keep the cursor in place, and none is lost', async t => {
  for (const count of [500, 501]) {
    const ids = Array.from({ length: count }, (_, index) => `pi_${index}`)
    const { feed, state, getSaved } = setUpPagedFeed([ids])
    state.isDown = true
    await feed.drain()
    t.equal(getSaved()?.retries.length, count === 500 ? 500 : undefined)

    state.isDown = false
    await feed.drain()
    t.equal(state.settled.toSorted().join(), ids.toSorted().join())
    t.strictSame(getSaved(), { cursor: dayMs, retries: [], keyId: 'key', isStripeTime: true })
  }
})

/** A feed with one page of `events`. `orders` has the payment statuses, by session or PaymentIntent. */
function setUpFeed(orders: Record<string, string> = {}) {
  const state = { now: dayMs, isCaughtUp: true, events: [] as object[], handled: [] as string[], since: [] as number[] }
  const failingIds = new Set<string>()
  const records = new FakeRecords()
  const stripe = {
    keyId: 'key',
    async *listEventPages(since: number) {
      state.since.push(Math.max(since, 0))
      yield state.events
    },
  }
  const findByStripeId = async (id: string) => {
    if (failingIds.has(id)) throw new Error('down')
    return id in orders ? { number: id, payment: { status: orders[id] } } : null
  }

  const createFeed = () =>
    new StripeEventFeed({
      account: { stripe, isOwnShopTag: (tag: string) => tag !== 'theirs' },
      orders: { findByStripeId },
      settler: { settle: async (id: string) => state.handled.push(`settle ${id}`) },
      rebuilder: {
        handleUnknownId: async (id: string, isSession: boolean) =>
          state.handled.push(`${isSession ? 'rebuild' : 'look up'} ${id}`),
      },
      isCaughtUp: () => state.isCaughtUp,
      records,
      wallClock: () => state.now,
      warn() {},
    } as never)
  const addEvent = (event: object) => {
    const id = `evt_${state.events.length}`
    state.events.unshift({ id, createdAt: state.now, sessionId: null, intentId: null, shopTag: null, ...event })
  }

  return { feed: createFeed(), createFeed, records, state, stripe, failingIds, addEvent }
}

t.test('what an event leads to', async t => {
  const orders = { cs_open: 'open', cs_paid: 'paid', pi_paid: 'paid' }
  const rows: [title: string, event: object, isCaughtUp: boolean, handled: string[]][] = [
    ['a payment', { sessionId: 'cs_open', shopTag: 'ours' }, false, ['settle cs_open']],
    ['a payment that the returning customer has reported', { sessionId: 'cs_paid', shopTag: 'ours' }, true, []],
    ['a refund or a dispute', { intentId: 'pi_paid' }, true, ['settle pi_paid']],
    ['a lost payment', { sessionId: 'cs_lost', shopTag: 'ours' }, true, ['rebuild cs_lost']],
    ['a lost payment that catching up will find', { sessionId: 'cs_lost', shopTag: 'ours' }, false, []],
    ['a refund without an order', { intentId: 'pi_lost' }, false, ['look up pi_lost']],
    ["another shop's payment", { sessionId: 'cs_lost', shopTag: 'theirs' }, true, []],
    ["another program's payment", { sessionId: 'cs_lost' }, true, []],
    ['a refund of a charge without a PaymentIntent', {}, true, []],
  ]

  for (const [title, event, isCaughtUp, handled] of rows) {
    const { feed, state, addEvent } = setUpFeed(orders)
    state.isCaughtUp = isCaughtUp
    addEvent(event)
    await feed.drain()
    t.strictSame(state.handled, handled, title)
  }
})

t.test('a poll begins five minutes before the newest known event, and at the start with another API key', async t => {
  const { feed, state, stripe, addEvent } = setUpFeed()
  addEvent({})
  for (let count = 0; count < 3; count++) await feed.drain()
  stripe.keyId = 'other key'
  await feed.drain()

  t.strictSame(state.since, [0, 86_100_000, 86_100_000, 0])
})

t.test('the cursor is saved at the first event, and then after every 25', async t => {
  const { feed, records, state, addEvent } = setUpFeed()
  const savedAfter: number[] = []

  for (let count = 1; count <= 60; count++) {
    const { index } = records
    state.now += hourMs
    addEvent({})
    await feed.drain()
    await feed.drain()
    if (records.index > index) savedAfter.push(count)
  }
  t.strictSame(savedAfter, [1, 26, 51])
})

for (const seed of [1, 2, 3]) {
  t.test(`no event is lost to crashes and failures, and a restart repeats few, with seed ${seed}`, async t => {
    const random = new Random(seed)
    const ids = Array.from({ length: 300 }, (_, index) => `pi_${index}`)
    const setup = setUpFeed(Object.fromEntries(ids.map(id => [id, 'paid'])))
    const { createFeed, records, state, stripe, failingIds, addEvent } = setup
    stripe.listEventPages = async function* (since: number) {
      yield state.events.filter(({ createdAt }) => createdAt >= since)
    }

    let { feed } = setup
    for (const id of ids) {
      state.now += hourMs
      addEvent({ intentId: id })
      if (random.chance(0.05)) failingIds.add(id)
      if (random.chance(0.1)) failingIds.clear()
      if (random.chance(0.1)) feed = createFeed()

      records.isUpgrading = random.chance(0.1)
      if (random.chance(0.8)) await feed.drain().catch(() => {})
    }

    records.isUpgrading = false
    failingIds.clear()
    await feed.drain()
    t.strictSame(new Set(state.handled.splice(0)), new Set(ids.map(id => `settle ${id}`)))

    await createFeed().drain()
    t.ok(state.handled.length <= 25, `${state.handled.length} events are repeated`)
  })
}

t.test('a failed payment is retried without a restart, and only until it succeeds', async t => {
  const { feed, state, failingIds, addEvent } = setUpFeed({ pi_1: 'paid' })
  addEvent({})
  await feed.drain()

  addEvent({ intentId: 'pi_1' })
  failingIds.add('pi_1')
  await feed.drain()
  failingIds.clear()
  await feed.drain()
  await feed.drain()
  t.strictSame(state.handled, ['settle pi_1'])
})

t.test("a payment that fails on one server is retried, although another server's poll ends later", async t => {
  const { feed, createFeed, state, stripe, failingIds, addEvent } = setUpFeed({ pi_1: 'paid' })
  const response = Promise.withResolvers<void>()
  const { listEventPages } = stripe
  stripe.listEventPages = async function* () {
    await response.promise
    yield []
  }
  const slowPoll = createFeed().drain()
  await setImmediate()

  stripe.listEventPages = listEventPages
  addEvent({ intentId: 'pi_1' })
  failingIds.add('pi_1')
  await feed.drain()
  response.resolve()
  await slowPoll

  failingIds.clear()
  await feed.drain()
  t.strictSame(state.handled, ['settle pi_1'])
})

t.test('a poll is due at the start, after its interval, and when the clock was set back', async t => {
  const { feed, state } = setUpFeed()
  t.equal(feed.isPollDue(5000), true)
  await feed.drain()

  const isDueAfter = (elapsedMs: number) => {
    state.now = dayMs + elapsedMs
    return feed.isPollDue(5000)
  }
  t.strictSame([0, 4999, 5000, -1].map(isDueAfter), [false, false, true, true])
})
