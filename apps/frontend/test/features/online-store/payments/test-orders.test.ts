import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { refusal } from '../../../../../../test/support/mocks/stripe-api/errors.ts'
import { openShop } from '../../../../../../test/support/payment-simulation/open-shop.ts'
import { TestOrders } from '../../../../src/features/online-store/payments/test-orders.ts'
import { StripeGateway } from '../../../../src/features/online-store/stripe/gateway.ts'
import { FakeRecords } from '../../../fixtures/fake-records.ts'

/** A shop with seven mugs and a test key. `voidWhenLive` hasn't been called, as in an older release. */
async function openTestShop() {
  const shop = await openShop()
  const { world, send } = shop
  world.apiKey = 'sk_test_simulation'

  const voidIfDue = () => send(({ testOrders }) => testOrders.voidIfDue())
  const goLive = () => {
    world.apiKey = 'sk_live_simulation'
    return voidIfDue()
  }
  const reserveWithoutSession = () => {
    const lines = [{ name: 'mug', quantity: 1 }]
    return send(({ orders }) =>
      orders.reserve({ key: 'crashed', lines, extras: [], hasLimitedProduct: false, needsShipping: true }),
    )
  }

  return { ...shop, voidIfDue, goLive, reserveWithoutSession }
}

t.test('going live restocks the test orders and erases their buyers, before the first real checkout', async t => {
  const { world, send, buy, checkOut, voidIfDue, reserveWithoutSession, listAccountAlerts } = await openTestShop()
  await send(({ testOrders }) => testOrders.voidWhenLive())
  await buy('paid')
  await checkOut('open')
  await reserveWithoutSession()
  await voidIfDue()
  t.equal(world.shop.getStock('mug'), 2, 'they count while the store has a test key')

  world.apiKey = 'sk_live_simulation'
  await checkOut('real')
  assertShape(t, world.shop.listOrders('all'), [
    { state: 'cancelled', payment: { isVoid: true } },
    { state: 'cancelled', payment: { isVoid: true } },
    { state: 'held', payment: undefined },
    { state: 'held', payment: { isVoid: undefined } },
  ])
  t.strictSame([world.shop.getStock('mug'), listAccountAlerts(), world.problems], [4, [], []])
  t.hasStrict(await send(({ checkoutImport }) => checkoutImport.getOrFetch(1)), { isErased: true, buyer: null })
  t.equal(await send(({ checkoutImport }) => checkoutImport.getOrFetch(2)), null, 'a cart has no buyer to erase')
})

t.test('real orders stay when a store goes live for the second time', async t => {
  const { world, send, buy, goLive } = await openTestShop()
  await goLive()
  await buy('real')

  world.apiKey = 'sk_test_simulation'
  await send(({ testOrders }) => testOrders.voidWhenLive())
  await buy('test')
  await goLive()
  assertShape(t, world.shop.listOrders('all'), [{ state: 'placed' }, { state: 'cancelled' }])
})

for (const [shouldVoid, stock] of [
  [true, 7],
  [false, 3],
] as const) {
  t.test(
    `the owner of an older release's live store is asked, and ${shouldVoid ? 'voids' : 'keeps'} the test orders`,
    async t => {
      const { world, send, buy, checkOut, goLive, voidIfDue, listAccountAlerts } = await openTestShop()
      await buy('paid')
      await checkOut('open')
      await goLive()
      await voidIfDue()
      t.equal(world.shop.getStock('mug'), 3)
      assertShape(t, listAccountAlerts(), [{ kind: 'payment-mismatch', cause: 'test-orders', since: /^2027-01-01/ }])

      await send(({ testOrders }) => testOrders.confirm(shouldVoid))
      await voidIfDue()
      t.strictSame([world.shop.getStock('mug'), listAccountAlerts()], [stock, []])
    },
  )
}

t.test("the owner isn't asked about test orders that were never paid, or are void", async t => {
  const { send, buy, checkOut, goLive, listAccountAlerts } = await openTestShop()
  await checkOut('open')
  const { number } = await buy('paid')
  await send(({ testOrders }) => testOrders.voidOrder(number))

  await goLive()
  t.strictSame(listAccountAlerts(), [])
})

t.test("a server's check for an older release's test orders doesn't undo the decision to void them", async t => {
  const { world, send, buy, voidIfDue } = await openTestShop()
  await buy('paid')

  world.apiKey = 'sk_live_simulation'
  await send(({ testOrders }) => Promise.all([testOrders.voidIfDue(), testOrders.voidWhenLive()]))
  await voidIfDue()
  t.equal(world.shop.getStock('mug'), 7)
})

t.test('open test checkouts are closed before the store goes live, if Stripe responds', async t => {
  const { world, mock, send, buy, checkOut, reserveWithoutSession } = await openTestShop()
  await buy('paid')
  const { page } = await checkOut('open')
  await reserveWithoutSession()

  const stripe = new StripeGateway({
    key: world.apiKey,
    url: 'http://127.0.0.1',
    clock: world.clock,
    fetch: mock.fetch,
  })
  const expire = () => send(({ testOrders }) => testOrders.expireOpenSessions(stripe))
  mock.rule = () => refusal(401, 'This key was deleted.')
  t.equal(await expire(), undefined)

  mock.rule = null
  mock.requests.length = 0
  await expire()
  assertShape(t, mock.requests, [{ path: `/v1/checkout/sessions/${page}/expire`, status: 200 }])
})

t.test('a store without an API key has nothing to void', async t => {
  const testOrders = new TestOrders({ account: { stripe: null }, records: new FakeRecords() } as never)
  await t.resolves(testOrders.voidIfDue())
})
