import { BazaarError, dayMs, recordPaths } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { openShop } from '../../../../../../test/support/payment-simulation/open-shop.ts'
import { Server } from '../../../../../../test/support/payment-simulation/server.ts'
import { OrderRebuilder } from '../../../../src/features/online-store/payments/order-rebuilder.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

const mugs = { name: 'mug', title: 'Enamel cup', quantity: 2, unitPrice: 1299 }
const vase = { name: 'vase', title: 'Stoneware jar', quantity: 1, unitPrice: 8000 }
const mail = { title: 'Mail', price: 490, countries: ['DE'] }

t.test("another shop's payments on the same Stripe account become no orders, and cost no reads", async t => {
  const { world, mock, reconcile, openUnloggedSession, listReadSessions, listAccountAlerts } = await openShop()
  for (const shop of ['another-shop', undefined]) {
    mock.pay(await openUnloggedSession({ shop }))
    mock.refund(mock.pay(await openUnloggedSession({ shop })).id, { amount: 100 })
  }

  t.strictSame(await listReadSessions(reconcile), [])
  t.strictSame([world.shop.listOrders('all'), world.shop.getStock('mug'), listAccountAlerts()], [[], 7, []])
  t.strictSame(world.warnings, [])
})

t.test('a rebuilt order has what the customer paid, and a warning that it may have shipped', async t => {
  const { world, mock, catchUp, openUnloggedSession } = await openShop()
  await world.shop.deliver('vase', 1)
  const lines = [{ ...mugs, unitPrice: 1000 }, vase]
  const sessionId = await openUnloggedSession({ order: '12', delivery: 'Mail' }, { lines, shipping: mail })
  const { payment_intent: intentId } = mock.pay(sessionId, { discount: 1000 })

  t.equal(await catchUp(), 1)
  t.ok(world.shop.records.get(recordPaths.hasRebuiltOrders), 'customers may now name an order by its old number')
  assertShape(t, world.shop.listOrders('all'), [
    {
      state: 'placed',
      reference: '12',
      lines: [
        { name: 'mug', quantity: 2, price: 10 },
        { name: 'vase', quantity: 1, price: 80 },
      ],
      extras: [
        { title: 'Mail', price: 4.9 },
        { title: 'Discount', price: -10 },
      ],
      payment: {
        sessionId,
        intentId,
        status: 'paid',
        amount: 94.9,
        lineTotals: [18, 72],
        delivery: { title: 'Mail', isPickup: false },
        mismatch: { message: /may already have shipped as order 12\..*2 × Enamel cup, 1 × Stoneware jar$/ },
      },
    },
  ])
})

t.test('a rebuilt order is picked up, or has no delivery, as the customer chose', async t => {
  const { world, mock, catchUp, openUnloggedSession } = await openShop()
  mock.pay(
    await openUnloggedSession({ delivery: 'Pickup' }, { shipping: { title: 'Pickup', price: 0, countries: [] } }),
  )
  mock.pay(await openUnloggedSession({ order: '2' }))

  await catchUp()
  assertShape(t, world.shop.listOrders('all'), [
    { extras: [{ title: 'Pickup', price: 0 }], payment: { delivery: { title: 'Pickup', isPickup: true } } },
    { extras: undefined, payment: { delivery: undefined } },
  ])
})

t.test('a lost bank debit reserves its items, and its discount is booked once, when the money arrives', async t => {
  const { world, mock, catchUp, reconcile, openUnloggedSession } = await openShop()
  const { id } = mock.pay(await openUnloggedSession({ delivery: 'Mail' }, { shipping: mail }), {
    delayed: true,
    discount: 200,
  })
  await catchUp()
  assertShape(t, world.shop.listOrders('all'), [
    { state: 'held', extras: [{ price: 4.9 }], payment: { status: 'processing' } },
  ])

  mock.finishDebit(id)
  await reconcile()
  assertShape(t, world.shop.listOrders('all'), [{ state: 'placed', extras: [{ price: 4.9 }, { price: -2 }] }])
})

t.test("a test order is rebuilt too, and a large order's warning is cut short", async t => {
  const { world, mock, catchUp, openUnloggedSession } = await openShop()
  world.apiKey = 'sk_test_simulation'
  mock.pay(await openUnloggedSession({}, { lines: [{ ...mugs, title: 'x'.repeat(5000) }] }))

  await catchUp()
  assertShape(t, world.shop.listOrders('all'), [{ payment: { isTest: true, mismatch: { message: /^.{4000}$/s } } }])
})

t.test("a refunded payment whose items are gone has no alert, and doesn't count as rebuilt", async t => {
  const { mock, catchUp, openUnloggedSession, listAccountAlerts } = await openShop()
  mock.refund(mock.pay(await openUnloggedSession({}, { lines: [vase] })).id)

  t.strictSame([await catchUp(), listAccountAlerts()], [0, []])
})

t.test("a lost live payment's alert stays, and a test payment's ends, when the store changes its mode", async t => {
  for (const [before, after, alertCount] of [
    ['sk_live_simulation', 'sk_test_simulation', 1],
    ['sk_test_simulation', 'sk_live_simulation', 0],
  ] as const) {
    const { world, mock, catchUp, reconcile, openUnloggedSession, listAccountAlerts } = await openShop()
    world.apiKey = before
    mock.pay(await openUnloggedSession({}, { lines: [vase] }))
    await catchUp()
    t.equal(listAccountAlerts().length, 1)

    world.apiKey = after
    t.strictSame(await reconcile(), { checked: 0, updated: 0, rebuilt: 0 })
    t.equal(listAccountAlerts().length, alertCount)
  }
})

t.test("a lost payment's alert outlasts another account's key, and the right key rebuilds its order", async t => {
  const { world, mock, buy, reconcile, openUnloggedSession, listAccountAlerts } = await openShop()
  mock.pay(await openUnloggedSession({ order: '12' }, { lines: [vase] }))
  await reconcile()

  // No search of Stripe's lists reaches a payment that is this old, and has a newer one after it.
  await world.clock.advance(40 * dayMs)
  await buy('newer')
  await reconcile()

  world.apiKey = world.stripe.otherAccountKey
  await reconcile()
  const alerts = listAccountAlerts().filter(({ cause }) => cause === 'order-missing')
  assertShape(t, alerts, [{ amount: 80, since: /^2027-01-01/ }])

  world.apiKey = 'sk_live_simulation'
  await world.shop.deliver('vase', 1)
  t.strictSame([await reconcile(), listAccountAlerts()], [{ checked: 1, updated: 0, rebuilt: 1 }, []])
})

t.test("after a move to another account, a lost payment's alert ends in 30 days", async t => {
  const { world, mock, reconcile, openUnloggedSession, listAccountAlerts } = await openShop()
  mock.pay(await openUnloggedSession({ order: '12' }, { lines: [vase] }))
  await reconcile()

  const { otherAccountKey } = world.stripe
  const countAlertsAfter = async (days: number, key = otherAccountKey) => {
    world.apiKey = key
    await world.clock.advance(days * dayMs)
    await reconcile()
    return listAccountAlerts().filter(({ cause }) => cause === 'order-missing').length
  }

  t.equal(await countAlertsAfter(100), 1, "the alert's own age doesn't count")
  t.equal(await countAlertsAfter(20, 'sk_live_simulation'), 1)
  t.equal(await countAlertsAfter(20), 1, 'the days start over after the right key')
  t.strictSame([await countAlertsAfter(29), await countAlertsAfter(1)], [1, 0])
})

t.test('a lost order is rebuilt with its refund and its buyer', async t => {
  const { world, mock, send, catchUp, openUnloggedSession } = await openShop()
  mock.refund(mock.pay(await openUnloggedSession(), { name: 'Anna Adler' }).id, { amount: 500 })

  await catchUp()
  assertShape(t, world.shop.listOrders('all'), [{ number: 1101, refunded: 5 }])
  assertShape(t, await send(({ checkoutImport }) => checkoutImport.getOrFetch(1101)), { buyer: { name: 'Anna Adler' } })
})

t.test(
  "a payment whose items are gone has an alert, and its products can't be bought until they are restocked",
  async t => {
    const { world, mock, checkOut, tryCheckout, reconcile, openUnloggedSession, listAccountAlerts } = await openShop()
    const { payment_intent: subject } = mock.pay(await openUnloggedSession({ order: '12' }, { lines: [mugs, vase] }))

    t.hasStrict(await tryCheckout('early'), { reason: 'PAYMENT_DOWN' })
    const message = new RegExp(
      `^A customer paid 105.98 EUR \\(${subject}\\) for order 12, .* Restock and reconcile again`,
    )
    const alert = {
      kind: 'payment-mismatch',
      cause: 'order-missing',
      since: /^2027-01-01T00:00:/,
      amount: 105.98,
      subject,
      message,
    }
    assertShape(t, listAccountAlerts(), [alert])

    await world.clock.advance(40 * dayMs)
    await reconcile()
    t.strictSame(await reconcile(), { checked: 0, updated: 0, rebuilt: 0 })
    assertShape(t, listAccountAlerts(), [alert], 'it keeps its date, however old the payment is')

    await world.shop.deliver('vase', 1)
    t.strictSame(await reconcile(), { checked: 0, updated: 0, rebuilt: 1 })
    t.strictSame([listAccountAlerts(), mock.all('refund')], [[], []])
    await checkOut('late')
  },
)

t.test('a lost payment leaves other products on sale', async t => {
  const { mock, checkOut, openUnloggedSession, listAccountAlerts } = await openShop()
  mock.pay(await openUnloggedSession({}, { lines: [vase] }))

  await checkOut('mugs')
  assertShape(t, listAccountAlerts(), [{ cause: 'order-missing' }])
})

t.test("an older release's payment, which doesn't name its products, is to be shipped by hand", async t => {
  const { mock, checkOut, openUnloggedSession, listAccountAlerts } = await openShop()
  mock.pay(await openUnloggedSession({}, { lines: [{ ...mugs, name: undefined }] }))

  await checkOut('mugs')
  assertShape(t, listAccountAlerts(), [{ cause: 'order-missing', message: /Ship it by hand/ }])
})

type Mock = Awaited<ReturnType<typeof openShop>>['mock']

const endings: [title: string, act: (mock: Mock, id: string) => unknown, isResolved: boolean][] = [
  ['a refund', (mock, id) => mock.refund(id), true],
  ['a partial refund', (mock, id) => mock.refund(id, { amount: 7999 }), false],
  ['an open dispute', (mock, id) => mock.openDispute(id), false],
  ['a lost dispute', (mock, id) => mock.closeDispute(mock.openDispute(id).id, 'lost'), true],
]
for (const [title, act, isResolved] of endings) {
  t.test(`${title} ${isResolved ? 'ends' : "doesn't end"} the alert about a lost payment at the next poll`, async t => {
    const { world, mock, tick, reconcile, openUnloggedSession, listAccountAlerts } = await openShop()
    const other = mock.pay(await openUnloggedSession({ order: '1' }, { lines: [vase] }))
    const lost = mock.pay(await openUnloggedSession({ order: '2' }, { lines: [vase] }))
    await reconcile()

    act(mock, lost.id)
    await world.clock.advance(15 * 60_000)
    await tick()
    t.strictSame(
      listAccountAlerts().map(({ subject }) => subject),
      isResolved ? [other.payment_intent] : [other.payment_intent, lost.payment_intent],
    )
  })
}

t.test('a free order that cannot be rebuilt has an alert too', async t => {
  const { mock, catchUp, openUnloggedSession, listAccountAlerts } = await openShop()
  const { id } = mock.pay(await openUnloggedSession({}, { lines: [{ ...vase, unitPrice: 0 }] }))

  await catchUp()
  assertShape(t, listAccountAlerts(), [{ amount: 0, subject: undefined, message: new RegExp(id) }])
})

t.test('the alert about a lost bank debit ends when the debit fails', async t => {
  const { world, mock, catchUp, reconcile, openUnloggedSession, listAccountAlerts } = await openShop()
  const { id } = mock.pay(await openUnloggedSession({}, { lines: [vase] }), { delayed: true })
  await catchUp()
  t.equal(listAccountAlerts().length, 1)

  mock.finishDebit(id, false)
  await world.shop.deliver('vase', 1)
  await reconcile()
  t.strictSame([listAccountAlerts(), world.shop.listOrders('all')], [[], []])
})

t.test('a server whose database has just lost data rebuilds nothing before it restarts', async t => {
  const { world, mock, catchUp, openUnloggedSession } = await openShop()
  mock.pay(await openUnloggedSession())
  world.servers = [new Server(world, { isUnawareOfLoss: true })]

  t.hasStrict(await catchUp(), { reason: 'NO_QUORUM' })
  t.strictSame(world.shop.listOrders('all'), [])
})

/** A rebuilder for which every session is a lost payment for one vase. Its order log fails with `state.error`. */
function setUpRebuilder(archive?: object) {
  const state = {
    error: new BazaarError('OUT_OF_STOCK', 'no vases') as Error,
    metadata: { shop: 'ours' },
    hasOrder: false,
  }
  const readPayment = async (id: string) => ({
    session: { id, status: 'processing', total: 8000, refunded: 0, metadata: state.metadata },
    lines: [vase],
    disputes: [],
  })
  const records = new FakeRecords()
  const rebuilder = new OrderRebuilder({
    account: { stripe: { readPayment }, currency: 'EUR', isOwnShopTag: (tag: string) => tag === 'ours' },
    orders: { findByStripeId: async () => (state.hasOrder ? {} : null), rebuild: () => Promise.reject(state.error) },
    positions: { archive, hasNewDataLoss: async () => false },
    records,
    wallClock: () => 0,
  } as never)

  return { rebuilder, records, state }
}

t.test("an order log that doesn't respond is no reason to give up on a payment", async t => {
  const { rebuilder, state } = setUpRebuilder()
  state.error = new BazaarError('NO_QUORUM', 'no leader')

  await t.rejects(rebuilder.rebuild('cs_1'), { reason: 'NO_QUORUM' })
  t.strictSame(rebuilder.alerts, [])
})

t.test("a payment isn't lost if another server has rebuilt its order, or it is another shop's", async t => {
  for (const change of [{ hasOrder: true }, { metadata: { shop: 'theirs' } }]) {
    const { rebuilder, state } = setUpRebuilder()
    await rebuilder.rebuild('cs_1')
    Object.assign(state, change)

    t.strictSame([await rebuilder.rebuild('cs_1'), rebuilder.alerts], [false, []])
  }
})

t.test('200 lost payments are listed, and then no product is sold, since any may be owed', async t => {
  const { rebuilder } = setUpRebuilder()
  for (let count = 1; count < 200; count++) await rebuilder.rebuild(`cs_${count}`)
  t.equal(rebuilder.isOwed('mug'), false)

  for (const id of ['cs_200', 'cs_201']) await rebuilder.rebuild(id)
  t.strictSame([rebuilder.isOwed('mug'), rebuilder.alerts.length], [true, 200])
})

t.test("the orders that `restore --since` left out aren't lost", async t => {
  const archive = { since: '2027-01-01', lastOrder: 50 }
  const rows: [title: string, archive: object, created: string, order: string, isExpected: boolean][] = [
    ['while the day before lasts anywhere', archive, '2027-01-01T11:59:59Z', '50', false],
    ['once the date has begun everywhere', archive, '2027-01-01T12:00:00Z', '50', true],
    ['an order that is newer than the backup', archive, '2026-12-31T00:00:00Z', '51', true],
    ["an older release's archive", { since: '2027-01-01' }, '2026-12-31T00:00:00Z', '51', false],
  ]

  for (const [title, archive, created, order, isExpected] of rows) {
    const session = { createdAt: Date.parse(created), metadata: { shop: 'ours', order } }
    t.equal(setUpRebuilder(archive).rebuilder.expectsOrder(session as never), isExpected, title)
  }
})

t.test("an older release's lost payment, which lists no products, closes none", async t => {
  const { rebuilder, records } = setUpRebuilder()
  const value = JSON.stringify([{ sessionId: 'cs_1', intentId: 'pi_1', since: 0, message: 'Lost.' }])
  await records.write([{ path: recordPaths.lostPayments, value }])

  t.strictSame([rebuilder.alerts.length, rebuilder.isOwed('vase')], [1, false])
})
