import type { CheckoutResponse } from '@bazaar/contract'
import t from 'tap'
import { CatchUp } from '../../apps/frontend/src/features/online-store/payments/catch-up.ts'
import { ManualClock } from '../../packages/contract/test/manual-clock.ts'
import { assertShape } from '../support/assert-shape.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import type { Session } from '../support/mocks/stripe-api/types.ts'
import { dayMs, hourMs, minuteMs } from '../support/payment-simulation/durations.ts'
import { home, openShop } from '../support/payment-simulation/open-shop.ts'

t.test('an ordinary start takes two reads, and leaves open checkouts alone', async t => {
  const { mock, restart, buy, checkOut } = await openShop()
  await buy('paid')
  const { page } = await checkOut('open')

  restart()
  mock.requests.length = 0
  await checkOut('next')
  t.strictSame(
    mock.requests.map(({ method }) => method),
    ['GET', 'GET', 'POST'],
  )
  t.equal(mock.get<Session>(page).status, 'open')
})

t.test("Stripe sends a buyer back to the storefront's whole URL", async t => {
  const { mock, checkOut } = await openShop()
  const { page } = await checkOut('cart')
  t.hasStrict(mock.get<Session>(page), { success_url: `${home}&paid={CHECKOUT_SESSION_ID}`, cancel_url: home })
})

t.test("a buyer's retry gets the session that a crash kept from being logged", async t => {
  const { world, mock, restart, tryCheckout, checkOut } = await openShop()
  mock.rule = ({ method }) => void (method === 'POST' && world.jobRunner?.kill())
  t.equal(await tryCheckout('cart'), null)

  mock.rule = null
  restart()
  const { page, number } = await checkOut('cart')
  assertShape(t, mock.all('checkout.session'), { length: 1, 0: { id: page, status: 'open' } })
  t.strictSame(world.shop.ledger.readOrder(number)?.payment?.delivery, { title: 'Mail', isPickup: false })
})

t.test('a checkout that stays closed has an alert, whatever the cause', async t => {
  const { mock, tick, tryCheckout, checkOut, listAlerts } = await openShop()
  mock.rule = () => refusal(400, 'Something new.')
  t.hasStrict(await tryCheckout('cart'), { reason: 'PAYMENT_DOWN' })
  t.hasStrict(await listAlerts(), [{ kind: 'checkout-rejected', cause: 'catching-up' }])

  mock.rule = null
  await tick()
  t.strictSame(await listAlerts(), [])
  await checkOut('cart')
})

t.test('lost payments are found when the right key comes back, however old they are by then', async t => {
  const { world, mock, buy, goBackTo, send, tryCheckout, listAlerts } = await openShop()
  const snapshot = world.shop.backUp()
  await buy('first')
  await buy('second')
  mock.pay(((await tryCheckout('debit')) as CheckoutResponse).page, { delayed: true })
  await world.clock.advance(90 * dayMs)

  world.apiKey = 'sk_test_simulation'
  await goBackTo(snapshot)
  t.hasStrict(await send(({ reconciler }) => reconciler.reconcile()), { rebuilt: 0 })

  world.apiKey = 'sk_live_simulation'
  t.hasStrict(await tryCheckout('fourth'), { reason: 'OUT_OF_STOCK' })
  assertShape(t, world.shop.listOrders('all'), [
    { number: 1101, reference: '1', state: 'placed' },
    { number: 1102, reference: '2', state: 'placed' },
    { number: 1103, reference: '3', state: 'held', payment: { mismatch: { message: /2 × Enamel cup$/ } } },
  ])
  assertShape(t, await listAlerts(), { length: 2 })
})

t.test('a lost payment is found although Stripe created its session shortly before the last logged one', async t => {
  const { world, mock, buy, goBackTo, send } = await openShop()
  const { page } = await buy('logged')
  const snapshot = world.shop.backUp()

  // Turning Stripe's clock back gives the same dates as a response that took 30 seconds to be logged.
  mock.clockOffset = mock.get<Session>(page).created - 30 - Math.floor(world.now() / 1000)
  const lost = await buy('lost')
  mock.clockOffset = 0
  t.hasStrict(mock.all('checkout.session'), [{ id: page }, { id: lost.page }], 'the lost one is listed last')

  await goBackTo(snapshot)
  t.equal(await send(({ catchUp }) => catchUp.run()), 1)
  t.equal(world.shop.getStock('mug'), 3)
})

t.test('a crash at any step of catching up hides no payment', async t => {
  const { world, buy, goBackTo, restart, send, tryCheckout } = await openShop()
  const snapshot = world.shop.backUp()
  for (const key of ['first', 'second', 'third']) {
    await buy(key)
    await world.clock.advance(10 * minuteMs)
  }

  for (let steps = 0, isFinished = false; !isFinished; steps += 3) {
    await goBackTo(snapshot)
    world.jobRunner?.killAfter(steps)
    isFinished = (await send(({ catchUp }) => catchUp.run())) === 3

    restart()
    t.hasStrict(await tryCheckout('fourth'), { reason: 'OUT_OF_STOCK' })
  }
})

t.test("an order stays reserved with another account's key, and has an alert after 25 hours", async t => {
  const { world, checkOut, send, tick, listAlerts } = await openShop()
  const { page, number } = await checkOut('cart')
  world.apiKey = world.stripe.otherAccountKey
  await send(({ checkout }) => checkout.release(page))
  await tick()
  t.strictSame(await listAlerts(), [])

  await world.clock.advance(2 * dayMs)
  await world.shop.expireReservations()
  await tick()
  t.equal(world.shop.getStock('mug'), 5)
  t.hasStrict(await listAlerts(), [{ kind: 'payment-mismatch', cause: 'reserved-too-long', order: number }])

  await world.shop.submit({ type: 'change', key: 'staff', number, change: { state: 'cancelled' } })
  t.strictSame(await listAlerts(), [])
})

t.test('a confirmed order that a snapshot has as a cart is not refunded without an alert', async t => {
  const { world, mock, checkOut, goBackTo, tick, listAlerts } = await openShop()
  const { page, number } = await checkOut('cart')
  const snapshot = world.shop.backUp()
  mock.pay(page)

  await goBackTo(snapshot)
  await world.shop.submit({ type: 'change', key: 'staff', number, change: { state: 'cancelled' } })
  await tick()
  t.equal(mock.all('refund').length, 1)
  t.hasStrict(await listAlerts(), [{ kind: 'payment-mismatch', cause: 'late-payment', order: number }])

  await world.clock.advance(7 * dayMs)
  await tick()
  t.strictSame(await listAlerts(), [])
})

t.test('catching up lists sessions without expansions, and still tells a failed debit from a lost payment', async t => {
  const { world, mock, checkOut, goBackTo } = await openShop()
  const snapshot = world.shop.backUp()
  const { page } = await checkOut('debit')
  mock.pay(page, { delayed: true })
  mock.finishDebit(page, false)

  await goBackTo(snapshot)
  mock.requests.length = 0
  t.equal((await checkOut('next')).number, 1, 'no order numbers are skipped')

  const lists = mock.requests.filter(({ method, path }) => method === 'GET' && path === '/v1/checkout/sessions')
  t.strictSame(
    lists.map(({ params }) => Object.keys(params).join()),
    ['status,limit', 'status,limit'],
  )
})

for (const state of ['off', 'asleep']) {
  t.test(`after a weekend ${state}, a reservation has no alert before Stripe is asked`, async t => {
    const { world, checkOut, restart, tick, listAlerts } = await openShop()
    await checkOut('cart')
    await tick()
    await world.clock.advance(2 * dayMs)
    if (state === 'off') restart()
    t.strictSame(await listAlerts(), [])

    await tick()
    t.equal(world.shop.getStock('mug'), 7)
  })
}

t.test("a lost cart can't be paid, its number isn't issued again, and another shop's cart stays open", async t => {
  const { mock, checkOut, openUnloggedSession } = await openShop()
  const pages = [
    await openUnloggedSession({ order: '2500' }),
    await openUnloggedSession({ order: '7' }),
    await openUnloggedSession({ order: '9000', shop: 'another-shop' }),
  ]

  t.equal((await checkOut('next')).number, 3501)
  t.strictSame(
    pages.map(page => mock.get<Session>(page).status),
    ['expired', 'expired', 'open'],
  )
})

t.test('a lost cart whose order number was edited in Stripe keeps nobody from buying', async t => {
  const { mock, checkOut, openUnloggedSession } = await openShop()
  for (const order of [undefined, 'No. 12', '12 (gift)', '1234567890123', '7']) await openUnloggedSession({ order })

  t.equal((await checkOut('next')).number, 1101, 'only the intact number is skipped')
  t.strictSame(
    mock.all('checkout.session').map(({ status }) => status),
    ['open', 'expired', 'expired', 'expired', 'expired', 'expired'],
  )
})

/** A cart as a crash leaves it: two mugs are reserved, and it has no session. */
const unopenedCart = {
  key: 'crashed',
  lines: [{ name: 'mug', quantity: 2 }],
  extras: [],
  hasLimitedProduct: false,
  needsShipping: true,
}

t.test('a cart gets its unlogged session with the way of delivery', async t => {
  for (const [delivery, expected] of [
    ['Pickup', { title: 'Pickup', isPickup: true }],
    ['', undefined],
  ]) {
    const { world, send, catchUp, openUnloggedSession } = await openShop()
    await send(({ orders }) => orders.reserve(unopenedCart))
    const sessionId = await openUnloggedSession({ delivery })

    await catchUp()
    assertShape(t, world.shop.listOrders('all'), [{ state: 'held', payment: { sessionId, delivery: expected } }])
  }
})

t.test("an unlogged session can't be paid if its cart was canceled, or has another session", async t => {
  const { world, mock, send, checkOut, catchUp, openUnloggedSession } = await openShop()
  const { page } = await checkOut('cart')
  await send(({ orders }) => orders.reserve(unopenedCart))
  await world.shop.submit({ type: 'change', key: 'staff', number: 2, change: { state: 'cancelled' } })
  const unlogged = [await openUnloggedSession({ order: '1' }), await openUnloggedSession({ order: '2' })]

  await catchUp()
  t.strictSame(
    [page, ...unlogged].map(id => mock.get<Session>(id).status),
    ['open', 'expired', 'expired'],
  )
  assertShape(t, world.shop.listOrders('active'), [{ number: 1, payment: { sessionId: page } }])
})

t.test('a cart without a session keeps its items, unless a lost payment may need them', async t => {
  const { world, mock, send, catchUp, openUnloggedSession } = await openShop()
  await send(({ orders }) => orders.reserve({ ...unopenedCart, lines: [{ name: 'mug', quantity: 7 }] }))
  t.strictSame([await catchUp(), world.shop.getStock('mug')], [0, 0])

  mock.pay(await openUnloggedSession({ order: '2' }))
  t.strictSame([await catchUp(), world.shop.getStock('mug')], [1, 5])
})

t.test('a lost order gets the items of one that was refunded, and open carts keep theirs', async t => {
  const { world, mock, buy, checkOut, restart, catchUp, openUnloggedSession } = await openShop()
  const { page } = await buy('refunded')
  await checkOut('second')
  await checkOut('third')
  mock.refund(page)
  mock.pay(await openUnloggedSession({ order: '4' }))

  restart()
  t.equal(await catchUp(), 1)
  t.strictSame(
    world.shop.listOrders('all').map(({ state }) => state),
    ['cancelled', 'held', 'held', 'placed'],
  )
})

t.test('a bank debit is read at a start only once it is overdue, when Stripe has dropped its event', async t => {
  const { world, mock, checkOut, catchUp, listReadSessions } = await openShop()
  const { page, number } = await checkOut('debit')
  mock.pay(page, { delayed: true })
  t.strictSame(await listReadSessions(catchUp), [page], 'the cart is no longer open')
  t.strictSame(await listReadSessions(catchUp), [])

  mock.finishDebit(page)
  await world.clock.advance(31 * dayMs)
  await catchUp()
  t.equal(world.shop.ledger.readOrder(number)?.state, 'placed')
})

/** A catch-up without orders, whose Stripe account has the completed `sessions`, newest first. */
function setUpCatchUp(sessions: { id: string; createdAt: number }[] = []) {
  const clock = new ManualClock()
  const state = { isDown: false, response: Promise.resolve(), attemptTimes: [] as number[], rebuilt: [] as string[] }
  const stripe = {
    async *listUnexpandedSessions(status: string) {
      if (status === 'complete') return yield* sessions.map(session => ({ ...session, metadata: {} }))

      state.attemptTimes.push(clock.now())
      await state.response
      if (state.isDown) throw new Error('Stripe is down')
    },
  }
  const deps = {
    account: { stripe, isPaused: false },
    positions: { isLoaded: true },
    allowance: { hasSpareReads: true },
    orders: { listActive: () => [], findByStripeId: async (id: string) => (id === 'logged' ? {} : null) },
    rebuilder: {
      lostSessionIds: ['reported'],
      expectsOrder: ({ id }: { id: string }) => id !== 'foreign',
      rebuild: async (id: string) => state.rebuilt.push(id),
    },
    feed: { drain() {} },
    testOrders: { voidIfDue() {} },
    getAuditStart: () => 10 * dayMs,
    clock,
    wallClock: () => Date.UTC(2027, 0, 1) + clock.now(),
    warn() {},
  }

  return { ...deps, state, catchUp: new CatchUp(deps as never) }
}

t.test('how far back the search for lost payments goes', async t => {
  const recent = 20 * dayMs
  const old = dayMs
  const at = (createdAt: number, id: string, count = 1) => Array.from({ length: count }, () => ({ id, createdAt }))
  const rows: [title: string, sessions: ReturnType<typeof at>[], rebuilt: string[]][] = [
    [
      'a minute past the newest logged payment',
      [at(recent, 'logged'), at(recent - 30_000, 'logged'), at(recent - 60_000, 'a'), at(recent - 60_001, 'b')],
      ['a'],
    ],
    ['not past a payment that already has an alert', [at(recent, 'reported'), at(recent - hourMs, 'a')], []],
    ["past any number of other shops' recent payments", [at(10 * dayMs, 'foreign', 150), at(old, 'a')], ['a']],
    [
      'past 99 of their old ones in a row',
      [at(old, 'foreign', 99), at(old, 'a'), at(old, 'foreign', 99), at(old, 'b')],
      ['b', 'a'],
    ],
    ['not past 100 of those', [at(old, 'foreign', 100), at(old, 'a')], []],
  ]

  for (const [title, sessions, rebuilt] of rows) {
    const { catchUp, state } = setUpCatchUp(sessions.flat())
    await catchUp.run()
    t.strictSame(state.rebuilt, rebuilt, title)
  }
})

t.test(
  'failed attempts are repeated less and less often, and rarely if reads are scarce and no buyer waits',
  async t => {
    const rows: [hasSpareReads: boolean, isUrgent: boolean, seconds: number[]][] = [
      [true, false, [0, 1, 3, 7, 15, 25, 35]],
      [false, true, [0, 1, 3, 7, 15, 25, 35]],
      [false, false, [0, 1, 3, 7, 15, 31]],
    ]

    for (const [hasSpareReads, isUrgent, seconds] of rows) {
      const { catchUp, state, allowance, clock } = setUpCatchUp()
      state.isDown = true
      allowance.hasSpareReads = hasSpareReads
      while (clock.now() < 40_000) {
        await (isUrgent ? catchUp.runIfDue({ isUrgent }) : catchUp.runIfDue())
        await clock.advance(1000)
      }
      t.strictSame(
        state.attemptTimes.map(ms => ms / 1000),
        seconds,
      )
    }
  },
)

t.test('a new API key is tried at once, and no more after it has worked', async t => {
  const { catchUp, state, account } = setUpCatchUp()
  state.isDown = true
  await catchUp.runIfDue()

  state.isDown = false
  account.stripe = { ...account.stripe }
  await catchUp.runIfDue()
  await catchUp.runIfDue()
  t.strictSame([catchUp.isDone, state.attemptTimes], [true, [0, 0]])
})

t.test('a buyer waits for 20 seconds, during which Stripe is asked even if reads are scarce', async t => {
  const { catchUp, state, allowance, clock } = setUpCatchUp()
  state.isDown = true
  allowance.hasSpareReads = false
  const buyers = Promise.all([catchUp.waitUntilDone(), catchUp.waitUntilDone()])
  const outcome = buyers.then(results => [results, clock.now()])
  await clock.advance(24_000)
  t.strictSame(await outcome, [[false, false], 20_000])

  state.isDown = false
  const nextBuyer = catchUp.waitUntilDone().then(result => [result, clock.now()])
  await clock.advance(20_000)
  t.strictSame(await nextBuyer, [true, 25_100])
  t.strictSame(state.attemptTimes, [0, 1000, 3000, 7000, 15_000, 25_000])
})

t.test('the alert comes after 20 seconds without checkout, counted anew for each API key', async t => {
  const { catchUp, state, account, clock } = setUpCatchUp()
  await catchUp.runIfDue()
  await clock.advance(hourMs)

  state.response = new Promise(() => {})
  account.stripe = { ...account.stripe }
  void catchUp.runIfDue()
  await clock.advance(19_999)
  t.strictSame(catchUp.alerts, [])
  await clock.advance(1)
  assertShape(t, catchUp.alerts, [{ cause: 'catching-up', since: '2027-01-01T01:00:00.000Z' }])
})

t.test('a paused shop leaves Stripe alone, and has no alert about catching up', async t => {
  const { catchUp, state, account, clock } = setUpCatchUp()
  account.isPaused = true
  await catchUp.runIfDue()
  await clock.advance(hourMs)
  await catchUp.runIfDue()
  t.strictSame([catchUp.alerts, state.attemptTimes], [[], []])

  account.isPaused = false
  await catchUp.runIfDue()
  t.equal(catchUp.isDone, true, 'checkout opens as soon as the owner has confirmed')
})

t.test("a server that hasn't reached the order log rebuilds nothing, and has no alert", async t => {
  const { catchUp, state, positions, clock } = setUpCatchUp([{ id: 'archived', createdAt: dayMs }])
  positions.isLoaded = false
  await catchUp.runIfDue()
  await clock.advance(hourMs)

  await t.rejects(catchUp.run(), { reason: 'NO_QUORUM' })
  t.strictSame([catchUp.alerts, state.rebuilt], [[], []])
})

t.test('a shop without an API key has not caught up', async t => {
  t.equal(new CatchUp({ account: { stripe: null } } as never).isDone, false)
})
