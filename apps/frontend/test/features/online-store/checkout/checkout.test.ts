import { BazaarError, Command, type ErrorReason, storeKeyPrefix } from '@bazaar/contract'
import { createValidator } from '@bazaar/service'
import t from 'tap'
import { ManualClock } from '../../../../../../packages/contract/test/manual-clock.ts'
import { asJson } from '../../../../../../test/support/as-json.ts'
import { BuyerOrders } from '../../../../src/features/online-store/checkout/buyer-orders.ts'
import { Checkout, type CheckoutRequest } from '../../../../src/features/online-store/checkout/checkout.ts'
import { SessionCache } from '../../../../src/features/online-store/checkout/session-cache.ts'
import { Settler } from '../../../../src/features/online-store/payments/settler.ts'
import { StoreOrders } from '../../../../src/features/online-store/payments/store-orders.ts'
import { checkoutRoutes } from '../../../../src/features/online-store/routes/checkout.ts'
import { type SessionRequest, StripeError } from '../../../../src/features/online-store/stripe/types.ts'
import { PublicUrl } from '../../../../src/http/public-url.ts'

const key = 'a-key-of-sixteen'
const failWith = (error: Error) => () => {
  throw error
}

/** What a test can change. `previous` is the customer's earlier order, and `payment` its payment. */
type Overrides = Partial<
  Record<'deps' | 'account' | 'stripe' | 'item' | 'product' | 'reserved' | 'previous' | 'payment', object>
>

/** Creates a checkout whose effects on the order log, the limits and Stripe are listed in `steps`. */
function setUpCheckout(overrides: Overrides = {}) {
  const steps: string[] = []
  const commands: Command[] = []
  const sessionRequests: SessionRequest[] = []
  const order = {
    number: 2,
    index: 9,
    created: 1000,
    updated: 1000,
    paid: 0,
    key: storeKeyPrefix + key,
    state: 'held',
    lines: [{ name: 'Tux', price: 5, quantity: 2 }],
  }
  const payment = { sessionId: 'cs_1', status: 'open', isTest: true, deadline: 1001, ...overrides.payment }
  const previous = { ...order, number: 1, key: `${storeKeyPrefix}old`, payment, ...overrides.previous }

  async function submit(command: Command) {
    commands.push(command)
    const update = command.type === 'payment' ? command.update : undefined
    if (command.type === 'order') steps.push('reserve')
    else steps.push(update?.payment.status === 'open' ? 'attach' : 'cancel')
    return { record: { ...order, payment: update?.payment, ...overrides.reserved } }
  }
  async function createSession(request: SessionRequest) {
    steps.push('open')
    sessionRequests.push(request)
    return { id: 'cs_2', url: '/pay', status: 'open', isTest: true }
  }
  async function closeSession() {
    steps.push('close')
    return { isClosed: true, order: previous }
  }

  const account = {
    currency: 'EUR',
    shopTag: 'tag',
    paymentWindowMs: 500,
    settings: { delivery: [{ title: 'Mail', countries: ['DE'], price: 3 }] },
    stripe: { isTest: true, createSession, ...overrides.stripe },
    assertOpen() {},
    ...overrides.account,
  }
  const deps = {
    account,
    orders: new StoreOrders({ commands: { submit }, queries: { execute: async () => previous } } as never),
    sessions: new SessionCache(account as never),
    settler: { closeSession },
    health: { observeCheckout() {} },
    activeOrders: { addCart() {} },
    limits: {
      admit: () => ({ orderNumber: null }),
      attach: () => steps.push('count'),
      release: () => steps.push('release'),
      beginPayment() {},
    },
    cache: { getProduct: async () => ({ name: 'Tux', ...overrides.product }) },
    describeItem: (name: string) => (name === 'Tux' ? overrides.item : null),
    catchUp: { isDone: true, waitUntilDone: async () => true },
    rebuilder: { isOwed: () => false },
    positions: { hasNewDataLoss: async () => false },
    clock: new ManualClock(),
    wallClock: () => 1000,
    isJobRunner: () => false,
    ...overrides.deps,
  }
  const checkout = new Checkout(deps as never)
  const begin = (request: Partial<CheckoutRequest> = {}) =>
    checkout.begin({
      key,
      lines: [{ name: 'tux', quantity: 2 }],
      home: '/',
      clientAddress: 'a',
      network: 'a',
      language: 'en',
      ...request,
    })

  return { checkout, begin, steps, commands, sessionRequests, deps }
}

const normalSteps = ['reserve', 'count', 'open', 'attach']

t.test('a double click reserves once, and opens one session for the items and shipping', async t => {
  const { begin, steps, commands, sessionRequests } = setUpCheckout({ product: { perCustomer: 2 } })
  await Promise.all([begin(), begin()])
  t.strictSame(steps, normalSteps)
  t.hasStrict(commands[0], { extras: [{ title: 'Mail', price: 3 }], packed: false, customer: storeKeyPrefix + key })
  t.hasStrict(commands[1], { ifIndex: 9, update: { payment: { sessionId: 'cs_2', deadline: 1500 } } })
  t.hasStrict(sessionRequests, [{ lines: [{ unitPrice: 500, quantity: 2 }], shipping: { price: 300 } }])
})

t.test(
  "two customers with the same short key don't share an order, but a long key survives a new IP address",
  async t => {
    for (const [usedKey, orderCount] of [
      [key.slice(1), 2],
      [key, 1],
    ] as const) {
      const { begin, commands } = setUpCheckout()
      for (const clientAddress of ['a', 'b']) await begin({ key: usedKey, clientAddress })
      t.equal(new Set(commands.filter(({ type }) => type === 'order').map(({ key }) => key)).size, orderCount)
    }
  },
)

t.test("a cart without shipping or limits has no adjustments and no customer, and isn't to be shipped", async t => {
  const { deps, commands } = setUpCheckout()
  const lines = [{ name: 'Tux', quantity: 2 }]
  await deps.orders.reserve({ key, lines, extras: [], hasLimitedProduct: false, needsShipping: false })
  t.strictSame(asJson(commands), [{ type: 'order', key: 'store a-key-of-sixteen', lines, hold: 90_000 }])
})

t.test('the longest idempotency key still gives a limited product a customer ID that the log accepts', async t => {
  const { begin, commands } = setUpCheckout({ product: { perCustomer: 2 } })
  await begin({ key: 'k'.repeat(255) })
  t.equal(createValidator(Command, 'body')(asJson(commands[0])).type, 'order')
})

t.test('a checkout that another server has just opened gets the session that was logged', async t => {
  const readPayment = async (id: string) => ({ session: { id, url: '/pay', status: 'open' } })
  const { begin, deps } = setUpCheckout({ stripe: { readPayment } })
  deps.orders.updatePayment = () => Promise.reject(new BazaarError('CHANGED', ''))
  t.equal((await begin()).page, 'cs_1')
})

t.test("nothing is reserved for a cart that can't be sold", async t => {
  const cases: Record<string, [Overrides, reason: string]> = {
    'a closed store': [{ account: { assertOpen: failWith(new BazaarError('STORE_CLOSED', '')) } }, 'STORE_CLOSED'],
    'a Stripe outage': [{ deps: { health: { isDown: true } } }, 'PAYMENT_DOWN'],
    'payments still to recover': [{ deps: { catchUp: { waitUntilDone: async () => false } } }, 'PAYMENT_DOWN'],
    'stock owed to a lost order': [{ deps: { rebuilder: { isOwed: () => true } } }, 'PAYMENT_DOWN'],
    'a draft': [{ item: { isDraft: true } }, 'PRODUCT_NOT_FOUND'],
    'before the launch': [{ item: { opens: '2030-01-01T00:00:00Z' } }, 'STORE_CLOSED'],
    'the earlier cart was paid': [{ previous: { state: 'placed' } }, 'ALREADY_PAID'],
  }
  for (const [name, [overrides, reason]] of Object.entries(cases)) {
    const { begin, steps } = setUpCheckout(overrides)
    await t.rejects(begin({ instead: 'cs_1' }), { reason }, name)
    t.strictSame(steps, [], name)
  }
})

t.test("the reservation is canceled if its session can't be opened", async t => {
  const rejectSession = (code: string, parameter = '') => ({
    stripe: { createSession: failWith(new StripeError(400, code, '', parameter)) },
  })
  const cases: [Overrides, error: object][] = [
    [rejectSession('amount_too_small'), { details: { cause: 'minimum-total' } }],
    [rejectSession('amount_too_large'), { details: { cause: 'maximum-total' } }],
    [
      rejectSession('parameter_invalid_integer', 'line_items[0][price_data][unit_amount]'),
      { details: { cause: 'maximum-total' } },
    ],
    [rejectSession('parameter_invalid_integer', 'expires_at'), { message: "can't take payments" }],
    [rejectSession('other'), { message: "can't take payments" }],
    [{ deps: { positions: { hasNewDataLoss: async () => true } } }, { reason: 'PAYMENT_DOWN' }],
  ]
  for (const [overrides, error] of cases) {
    const { begin, commands } = setUpCheckout(overrides)
    await t.rejects(begin(), error)
    t.hasStrict(commands[1], { number: 2, change: { state: 'cancelled', ifState: 'held' }, ifMatch: '"9-rs"' })
  }
})

const createOrdersThatFail = (reason: ErrorReason) =>
  new StoreOrders({ commands: { submit: () => Promise.reject(new BazaarError(reason, '')) } } as never)

t.test("a reservation without a session is left alone if it has changed, but an outage isn't ignored", async t => {
  const order = { number: 1 } as never
  await t.resolves(createOrdersThatFail('CHANGED').cancelUnopened(order, '"1"'))
  await t.rejects(createOrdersThatFail('NO_QUORUM').cancelUnopened(order, '"1"'), { reason: 'NO_QUORUM' })
})

t.test('a retry for an order that has ended opens no session', async t => {
  for (const [state, reason] of Object.entries({ placed: 'ALREADY_PAID', expired: 'WRONG_STATE' })) {
    const { begin, sessionRequests } = setUpCheckout({ reserved: { state } })
    await t.rejects(begin(), { reason })
    t.equal(sessionRequests.length, 0)
  }
})

t.test('a changed cart closes the earlier session first, and keeps its deadline', async t => {
  const { begin, steps, commands } = setUpCheckout()
  await begin({ instead: 'cs_1' })
  t.strictSame(steps, ['close', 'cancel', ...normalSteps])
  t.hasStrict(commands.at(-1), { update: { payment: { deadline: 1001 } } })
})

t.test("the time to pay counts from the leader's time, whatever this server's clock says", async t => {
  for (const now of [-1_200_000, 1_200_000]) {
    const deps = { wallClock: () => now }
    const getDeadline = ({ commands }) => commands.at(-1).update.payment.deadline

    const fresh = setUpCheckout({ deps })
    await fresh.begin()
    t.equal(getDeadline(fresh), 1500)

    for (const [deadline, expected] of [
      [1001, 1001],
      [1000, 1500],
    ]) {
      const changed = setUpCheckout({ deps, payment: { deadline } })
      await changed.begin({ instead: 'cs_1' })
      const corrections = now > 0 && deadline === 1000 ? ['attach'] : []
      t.strictSame(changed.steps, ['close', 'cancel', ...normalSteps, ...corrections], 'the earlier cart is released')
      t.equal(getDeadline(changed), expected, 'and passes on its deadline unless that is over')
    }

    const { checkout, steps } = setUpCheckout({ deps })
    await checkout.release('cs_1')
    t.strictSame(steps, ['close', 'cancel'])
  }
})

t.test('a checkout that is resumed, or that waited for Stripe, gets the whole time to pay on any server', async t => {
  const listDeadlines = async (now: number) => {
    const { begin, commands } = setUpCheckout({ deps: { wallClock: () => now }, reserved: { updated: 26_000 } })
    await begin()
    return commands.slice(1).map(({ update }) => update.payment.deadline)
  }

  t.strictSame(await listDeadlines(25_990), [26_490], 'a correct clock needs one log entry')
  t.strictSame(await listDeadlines(-1_200_000), [1500, 26_500])
  t.strictSame(await listDeadlines(1_200_000), [1_200_500, 26_500])
})

t.test("a customer's page closes an overdue checkout only on the leader's server", async t => {
  for (const isJobRunner of [false, true]) {
    const session = { id: 'cs_1', status: 'open', metadata: { order: '1' } }
    const expireSession = async () => Object.assign(session, { status: 'expired' })
    const { deps, steps } = setUpCheckout({ stripe: { expireSession, readPayment: async () => ({ session }) } })
    const settler = new Settler({
      ...deps,
      wallClock: () => 1_200_000,
      isJobRunner: () => isJobRunner,
      checkoutImport: { save() {} },
      onSettled() {},
    } as never)

    await new BuyerOrders({ ...deps, settler } as never).find('cs_1')
    t.strictSame([session.status, steps], isJobRunner ? ['expired', ['cancel']] : ['open', []])
  }
})

t.test("an earlier order is left alone unless it's another cart with an open session", async t => {
  const payments = [{ sessionId: 'cs_other' }, { isVoid: true }, { isTest: false }]
  const cases = [
    ...payments.map(payment => ({ payment })),
    { previous: { key: storeKeyPrefix + key } },
    { previous: { state: 'expired' } },
    { previous: { state: 'cancelled' }, payment: { status: 'processing' } },
    { deps: { settler: { closeSession: async (order: object) => ({ isClosed: false, order }) } } },
  ]
  for (const overrides of cases) {
    const { begin, steps } = setUpCheckout(overrides)
    await begin({ instead: 'cs_1' })
    t.strictSame(steps, normalSteps, JSON.stringify(overrides))
  }
})

t.test("a cart that is paid while it's being replaced isn't ordered twice", async t => {
  const paid = { state: 'placed', payment: { status: 'paid' } }
  const debited = { state: 'held', paid: 0, payment: { status: 'processing' } }

  for (const order of [paid, debited]) {
    const closeSession = async () => ({ isClosed: false, order })
    const { begin, steps } = setUpCheckout({ deps: { settler: { closeSession } } })
    await t.rejects(begin({ instead: 'cs_1' }), { reason: 'ALREADY_PAID' })
    t.strictSame(steps, ['release'])
  }
})

t.test("a cart whose bank debit is pending isn't replaced, even after its reservation has expired", async t => {
  for (const state of ['held', 'expired']) {
    const { begin, steps } = setUpCheckout({ previous: { state }, payment: { status: 'processing' } })
    await t.rejects(begin({ instead: 'cs_1' }), { reason: 'ALREADY_PAID' })
    t.strictSame(steps, [])
  }
})

t.test('releasing a cart cancels it, except in a paused shop', async t => {
  const { checkout, steps } = setUpCheckout()
  await checkout.release('cs_1')
  t.strictSame(steps, ['close', 'cancel'])
  await t.rejects(setUpCheckout({ account: { isPaused: true } }).checkout.release('cs_1'), { reason: 'PAYMENT_DOWN' })
})

t.test('a session is cached without its buyer, and read again only once its payment has moved on', async t => {
  const reads: string[] = []
  const readPayment = async (id: string) => {
    reads.push(id)
    return id === 'cs_1' ? { session: { id, status: 'paid' } } : null
  }
  const { sessions } = setUpCheckout({ stripe: { readPayment } }).deps
  const get = (sessionId: string, status = 'open', isTest = true) =>
    sessions.get({ payment: { sessionId, status, isTest } } as never)
  sessions.remember({ id: 'cs_1', status: 'open', buyer: { email: 'buyer@example.com' } } as never)

  t.equal((await get('cs_1'))?.buyer.email, null)
  t.equal((await get('cs_1', 'paid'))?.status, 'paid')
  t.equal((await get('cs_1'))?.status, 'paid')
  t.strictSame([await get('cs_gone'), await get('cs_gone'), await get('cs_live', 'open', false)], [null, null, null])
  t.strictSame(reads, ['cs_1', 'cs_gone'])
})

t.test("a customer's polling reads from Stripe every five seconds at most, and only with reads to spare", async t => {
  let now = 0
  const readTimes: number[] = []
  const allowance = { hasSpareReads: true }
  const settler = { settle: async () => void readTimes.push(now) }
  const orders = new BuyerOrders({ ...setUpCheckout().deps, settler, allowance, wallClock: () => now } as never)

  for (now of [0, 4999, 5000, 10_000]) {
    allowance.hasSpareReads = now < 10_000
    await orders.find('cs_1')
  }
  t.strictSame(readTimes, [0, 5000])
  await t.rejects(orders.find('pi_1'), { reason: 'ORDER_NOT_FOUND' }, "a payment's ID doesn't show the order")
})

t.test('the time of the last read is kept for the 10,000 sessions that were polled last', async t => {
  const reads: number[] = []
  const orders = new BuyerOrders({
    account: {},
    orders: { findByStripeId: async sessionId => ({ number: sessionId, payment: { sessionId, status: 'open' } }) },
    settler: { settle: async number => void reads.push(number) },
    wallClock: () => 0,
  })

  for (let id = 1; id <= 10_001; id++) await orders.find(id)
  await orders.find(2)
  await orders.find(1)
  t.strictSame(reads.slice(10_001), [1])
})

t.test("a withdrawal needs the buyer's email address and a paid order", async t => {
  const buyers = { get: async () => ({ buyer: { email: 'Buyer@example.com' } }) }
  const orders = new BuyerOrders({ ...setUpCheckout().deps, buyers, isBackfilled: () => true } as never)
  await t.rejects(orders.withdraw({ number: 1, email: 'other@example.com' }), { reason: 'ORDER_NOT_FOUND' })
  await t.rejects(orders.withdraw({ number: 1, email: ' BUYER@example.com ' }), { reason: 'WRONG_STATE' })
})

t.test("a checkout that has reserved its items isn't reported as unprocessed", async t => {
  const { begin, deps } = setUpCheckout()
  deps.orders.updatePayment = () => Promise.reject(new BazaarError('UPGRADING', 'being upgraded'))
  await t.rejects(begin(), { reason: 'NO_QUORUM' })

  const unopened = setUpCheckout({ stripe: { createSession: () => Promise.reject(new Error('no session')) } })
  unopened.deps.orders.cancelUnopened = () => Promise.reject(new BazaarError('UPGRADING', 'being upgraded'))
  await t.rejects(unopened.begin(), { reason: 'NO_QUORUM' })

  const slow = setUpCheckout({ stripe: { createSession: () => new Promise(() => {}) } })
  await Promise.all([t.rejects(slow.begin(), { reason: 'NO_QUORUM' }), slow.deps.clock.advance(60_000)])
})

t.test('beyond 5,000 checkouts that are being opened, only a retry may wait, until they have ended', async t => {
  const catchingUp = Promise.withResolvers<boolean>()
  const catchUp = { isDone: true, waitUntilDone: () => catchingUp.promise }
  const { begin } = setUpCheckout({ deps: { catchUp, clock: { now: () => 0, setTimer() {}, clearTimer() {} } } })
  const waiting = Array.from({ length: 5000 }, (_, index) => begin({ key: `${key} ${index}` }))
  const retry = begin({ key: `${key} 0` })
  const rejected = begin()

  const failure = new Error('the catch-up has failed')
  catchingUp.reject(failure)
  const outcomes = await Promise.allSettled([...waiting, retry, rejected])
  t.hasStrict(outcomes.pop().reason, { reason: 'OVERLOADED' })
  t.ok(outcomes.every(({ reason }) => reason === failure))

  catchUp.waitUntilDone = async () => true
  t.equal((await begin()).page, 'cs_2')
})

t.test('both return URLs must be pages of the shop, and cancelUrl defaults to home', async t => {
  const publicUrl = new PublicUrl({ publicUrl: 'https://shop.example' })
  const shop = 'https://shop.example/'
  const app = { get: () => {}, delete: () => {}, post: t.captureFn((..._route: unknown[]) => {}) }
  const checkout = { begin: async ({ home, cancelUrl }: CheckoutRequest) => [home, cancelUrl] }
  await checkoutRoutes(app as never, { publicUrl, payments: { checkout } } as never)

  const handler = app.post.calls[0]?.args.at(-1) as (request: object) => Promise<{ data: string[] }>
  const begin = async (body: object) =>
    (await handler({ body, ip: '127.0.0.1', host: 'shop.example', headers: {} })).data

  t.strictSame(await begin({}), [shop, shop])
  t.strictSame(await begin({ home: `${shop}order` }), [`${shop}order`, `${shop}order`])
  t.strictSame(await begin({ cancelUrl: `${shop}cart?paid=cs_1` }), [shop, `${shop}cart`])
  for (const field of ['home', 'cancelUrl']) {
    const message = new RegExp(`^${field} must be a page of this shop`)
    await t.rejects(begin({ [field]: 'https://other.example/' }), { reason: 'INVALID', message })
  }
})

t.test("a canceled order's page lists only the items that were recorded as returned", async t => {
  const lines = ['M', 'Cap'].map(name => ({ name, quantity: 1, price: 30, returned: 0 }))
  const order = { number: 1, state: 'cancelled', packed: true, lines }

  for (const returned of [0, 1]) {
    const replacement = {
      number: 2,
      state: 'placed',
      packed: true,
      lines: [{ name: 'L', quantity: 1, price: 0, returned }],
      replaces: { order: 1, items: [{ from: 1, sku: 'M', back: 1 }] },
    }
    const orders = new BuyerOrders({ orders: { listReplacements: async () => [replacement] } } as never)
    const { takenBack } = await orders.readExchanges(order as never)
    t.strictSame(
      takenBack?.returned.map(({ name }) => name),
      returned ? ['L'] : [],
    )
  }
})
