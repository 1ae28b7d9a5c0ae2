import assert from 'node:assert/strict'
import { systemClock } from '@bazaar/contract'
import tap from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { OrderSearch } from '../../src/orders/buyers/order-search.ts'
import { OrderQueries } from '../../src/orders/queries.ts'
import { shopTime } from '../fixtures/fake-cluster.ts'
import { ownerHeaders, setUpFrontend, shortTimeouts } from '../fixtures/frontend.ts'

// Every test starts a frontend, and on a busy machine they take longer than tap's default of 30 seconds.
tap.setTimeout(600_000)

const price = 25.99
const date = (seconds: number): string => new Date(Date.parse(shopTime) + 1000 * seconds).toISOString()
const tux = (quantity: number, returned = 0) => ({ name: 'Tux', quantity, price, returned })

/** Returns the order in a response, after checking that its version matches the ETag. */
function readOrder(response: { json(): { data: { version?: string } }; headers: Record<string, unknown> }): object {
  const { version, ...order } = response.json().data
  assert.equal(version, response.headers.etag)
  return order
}

/** Long enough that no request runs out of time, even on a busy machine. */
const longTimeouts = { orderLimits: { orderDeadlineMs: 600_000 }, catalogLimits: { lookupDeadlineMs: 600_000 } }

/** Starts a shop that also sells kites, with helpers for making requests as the owner. */
async function setUpShop(...[t, deps]: Parameters<typeof setUpFrontend>) {
  const built = await setUpFrontend(t, { ...longTimeouts, ...deps })
  const { cluster, app, get, post, patch } = built
  await cluster.shop.execute({ type: 'product', key: 'seed:Kite', name: 'Kite', price: 12, quantity: 3 })
  const withKey = (key?: string) => (key === undefined ? ownerHeaders : { ...ownerHeaders, 'idempotency-key': key })
  const owner = {
    get: (url: string) => get(url, ownerHeaders),
    post: (url: string, body: unknown, key?: string) => post(url, body, withKey(key)),
    patch: (url: string, body: unknown, key?: string) => patch(url, body, withKey(key)),
    put: (url: string, payload: object, key?: string) =>
      app.inject({ method: 'PUT', url, headers: withKey(key), payload }),
    remove: (url: string, key?: string) => app.inject({ method: 'DELETE', url, headers: withKey(key) }),
  }

  return { ...built, owner }
}

tap.test('a cart can be reserved, paid, partly returned, and read as one order', async t => {
  const { owner, get } = await setUpShop(t)
  const lines = [
    { name: 'Tux', quantity: 2 },
    { name: 'Kite', quantity: 1, price: 12 },
  ]
  const order = {
    ...{ number: 1, state: 'held', createdAt: date(0), expiresAt: date(900), key: 'cart-8812' },
    lines: [tux(2), { name: 'Kite', quantity: 1, price: 12, returned: 0 }],
    ...{ paidAt: null, updatedAt: date(0), total: 63.98, refund: 0, refundDue: 0, refunded: 0, currency: 'CHF' },
  }

  for (const time of ['first', 'second']) {
    const response = await owner.post('/orders', { lines, hold: 900 }, 'cart-8812')
    t.strictSame([response.statusCode, readOrder(response)], [200, order], `the ${time} time`)
  }

  t.equal((await get('/products/Tux')).json().data.quantity, 98, 'reserved units are not available')
  const paid = { ...order, state: 'placed', expiresAt: null, paidAt: date(0) }
  t.strictSame(readOrder(await owner.patch('/orders/1', { state: 'placed' })), paid)

  const back = await owner.patch('/orders/1', { lines: [{ name: 'Tux', returned: 1 }], restock: false })
  const returned = { ...paid, lines: [tux(2, 1), paid.lines[1]], refund: 25.99, refundDue: 25.99 }
  t.strictSame(readOrder(back), returned)
  t.strictSame(readOrder(await owner.get('/orders/1')), returned)
  t.equal((await get('/products/Tux')).json().data.quantity, 98)
  t.equal((await owner.patch('/orders/1', { state: 'cancelled' })).json().data.state, 'cancelled')
  t.equal((await get('/products/Tux')).json().data.quantity, 99)
})

tap.test('an order can be paid with adjustments, shipped, and refunded', async t => {
  const { owner, patch, get } = await setUpShop(t)
  const extras = [
    { title: '10 % off', price: -5.2 },
    { title: 'Shipping', price: 4.9 },
  ]
  const lines = [{ name: 'Tux', quantity: 2 }]
  const held = await owner.post('/orders', { lines, extras, hold: 2400, packed: false })
  t.hasStrict(held.json().data, { total: 51.68, extras, refund: 0, refunded: 0, packed: false })
  t.strictSame((await owner.get('/orders?packed=false')).json(), { data: [], next: null })

  const paid = await owner.patch('/orders/1', { state: 'placed', data: { payment: 'pi_3X' } })
  t.hasStrict(paid.json().data, { state: 'placed', data: { payment: 'pi_3X' }, extras })
  assertShape(t, (await owner.get('/orders?packed=false')).json(), { data: [{ number: 1 }], next: null })
  t.hasStrict((await owner.patch('/orders/1', { packed: true })).json().data, { packed: true })
  t.strictSame((await owner.get('/orders?packed=false')).json(), { data: [], next: null })

  const late = { ...ownerHeaders, 'if-match': paid.json().data.version }
  t.equal((await patch('/orders/1', { state: 'cancelled' }, late)).statusCode, 412, 'it was packed meanwhile')
  t.hasStrict((await owner.patch('/orders/1', { refunded: 20.79 })).json().data, { refunded: 20.79, refund: 0 })
  t.hasStrict((await owner.get('/sales?from=2026-07-01')).json(), {
    ...{ total: 51.98, charged: 51.68, refunded: 20.79, chargedBack: 0, tax: 0, otherExtras: 0 },
    extras: extras.map(({ title, price }) => ({ title, total: price })),
  })
  t.hasStrict((await owner.get('/sales?from=2026-07-01T00:00+02:00')).json(), { total: 51.98 }, 'from then until now')

  const preciseRefund = await owner.patch('/orders/1', { refunded: 20.791 })
  t.hasStrict(preciseRefund.json(), { error: { message: 'refunded must have at most 2 decimals, got 20.791' } })
  const preciseExtra = await owner.post('/orders', { lines, extras: [{ title: 'x', price: 0.001 }] })
  t.hasStrict(preciseExtra.json(), { error: { message: 'extras.price must have at most 2 decimals, got 0.001' } })
  t.hasStrict((await owner.patch('/orders/1', { packed: true, hold: 60 })).json(), {
    error: { message: 'hold and packed must be sent in separate requests' },
  })
  t.equal((await get('/orders?packed=true', ownerHeaders)).statusCode, 400)
})

tap.test('a single-product order can also be reserved', async t => {
  const { owner } = await setUpShop(t)
  const held = await owner.post('/orders', { name: 'Tux', quantity: 1, type: 'buy', hold: 60 }, 'k')
  const order = { number: 1, state: 'held', createdAt: date(0), expiresAt: date(60), key: 'k', lines: [tux(1)] }
  const money = { total: 25.99, refund: 0, refundDue: 0, refunded: 0, currency: 'CHF' }
  t.strictSame(readOrder(held), { ...order, ...money, paidAt: null, updatedAt: date(0) })
})

tap.test(
  'unauthenticated clients can read single-product orders without their keys, but cannot change them',
  async t => {
    const { owner, get, post, patch } = await setUpShop(t)
    const bought = (await post('/orders', { name: 'Tux', quantity: 2 }, { 'idempotency-key': 'mine' })).json().data
    const { order_number, transaction_number, ...order } = bought
    t.strictSame([order_number, transaction_number], [1, 1])
    t.strictSame((await get('/orders/1')).json(), { data: order })
    t.strictSame(readOrder(await owner.get('/orders/1')), { ...order, key: 'mine' })

    await owner.patch('/orders/1', { lines: [{ name: 'Tux', returned: 1 }] })
    const changed = { ...order, lines: [tux(2, 1)], refund: 25.99, refundDue: 25.99 }
    t.strictSame((await get('/orders/1')).json(), { data: changed })

    const retry = await post('/orders', { name: 'Tux', quantity: 2 }, { 'idempotency-key': 'mine' })
    t.strictSame(
      retry.json(),
      { data: { ...changed, order_number, transaction_number } },
      'a retry returns the current state',
    )

    const lines = [{ name: 'Tux', quantity: 1 }]
    await owner.post('/orders', { lines })
    const rejected = [
      post('/orders', { lines }),
      post('/orders', { name: 'Tux', quantity: 1, hold: 60 }),
      patch('/orders/1', { state: 'cancelled' }),
      get('/orders'),
      get('/orders?key=mine'),
      get('/orders/2'),
      get('/orders/2', { authorization: 'Bearer wrong' }),
    ]

    for (const [index, response] of (await Promise.all(rejected)).entries()) {
      t.hasStrict(response.json(), { error: { code: 401, reason: 'UNAUTHORIZED' } }, `request ${index}`)
      t.equal(response.headers['www-authenticate'], 'Bearer')
    }

    t.equal((await owner.get('/orders')).json().data.length, 2)
  },
)

tap.test('a shop that requires tokens rejects anonymous orders but still lists its products', async t => {
  const { owner, get, post } = await setUpShop(t, {
    accessPolicy: { orders: 'token' },
  })
  const order = { name: 'Tux', quantity: 1 }
  t.equal((await post('/orders', order)).statusCode, 401)
  t.equal((await owner.post('/orders', order)).statusCode, 200)
  t.equal((await get('/orders/1')).statusCode, 401)
  t.equal((await owner.get('/orders/1')).statusCode, 200)
  t.equal((await get('/products/Tux')).statusCode, 200)
})

const texts = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, index) => [`t${index}`, '']))

tap.test('the owner sees the private fields of an order, and If-Match guards changes', async t => {
  const { owner, get, patch } = await setUpShop(t, { currency: 'EUR' })
  const carried = { reference: 'WEB-8812', customer: 'c_481', data: { channel: 'web' } }
  const held = await owner.post('/orders', { name: 'Tux', quantity: 3, hold: 60, ...carried })
  t.hasStrict(held.json().data, { number: 1, ...carried, total: 77.97, refund: 0, refunded: 0, currency: 'EUR' })

  const { etag } = (await owner.get('/orders/1')).headers
  t.equal(held.headers.etag, etag)
  const change = (payload: object, ifMatch = `${etag}`) =>
    patch('/orders/1', payload, { ...ownerHeaders, 'if-match': ifMatch })
  const changed = await change({ lines: [{ name: 'Tux', quantity: 1 }] })
  assertShape(t, changed.json().data, { total: 25.99, lines: [{ quantity: 1 }] })
  t.hasStrict((await change({ state: 'placed' })).json(), { error: { code: 412, reason: 'CHANGED' } })

  // nginx weakens the ETag like this when it compresses the response.
  t.hasStrict((await change({ state: 'placed' }, `W/${changed.headers.etag}`)).json(), { data: { state: 'placed' } })
  t.hasStrict((await owner.patch('/orders/1', { state: 'cancelled', ifState: 'held' })).json(), {
    error: { code: 409, reason: 'WRONG_STATE', state: 'placed' },
  })

  for (const query of [
    'reference=WEB-8812',
    'customer=c_481&product=Tux',
    'from=2026-07-01&to=2026-07-01',
    'from=2026-07-01T00:30+02:00&to=2026-07-01',
  ]) {
    assertShape(t, (await owner.get(`/orders?${query}`)).json(), { data: [{ number: 1 }], next: null }, query)
  }

  t.strictSame((await owner.get('/orders?to=2026-06-30')).json(), { data: [], next: null }, "that is only UTC's date")
  t.equal((await get('/orders?reference=WEB-8812')).statusCode, 401)
})

tap.test('an ETag stays valid after requests that change nothing, but not after a change that is undone', async t => {
  const { owner, patch } = await setUpShop(t)
  const { etag } = (await owner.post('/orders', { name: 'Tux', quantity: 1, data: { note: 'a' } })).headers
  const note = (note: string, ifMatch = '*') =>
    patch('/orders/1', { data: { note } }, { ...ownerHeaders, 'if-match': ifMatch })
  const [same] = [await note('a'), await note('a')]
  t.not(same.headers.etag, etag, 'the log has an entry for the key')

  const both = await Promise.all([note('b', `${etag}`), note('c', `${same.headers.etag}`)])
  t.strictSame(
    both.map(({ statusCode }) => statusCode).sort(),
    [200, 412],
    'only one of two concurrent changes succeeds',
  )
  const { etag: before } = (await note('d')).headers
  await note('d')
  t.equal((await note('e', `${before}`)).statusCode, 200)

  await note('d')
  t.equal((await note('f', `${before}`)).statusCode, 412)
})

tap.test('bidirectional control characters are stripped from text', async t => {
  const { owner } = await setUpShop(t)
  const rightToLeftOverride = '\u202e'
  const order = {
    lines: [{ name: 'Tux', quantity: 1 }],
    reference: `A-1${rightToLeftOverride}`,
    data: { note: `\\u202e, ${rightToLeftOverride}but` },
  }
  const escaped = JSON.stringify(order).replaceAll(rightToLeftOverride, '\\u202E')
  t.hasStrict((await owner.post('/orders', order)).json().data, { reference: 'A-1', data: { note: '\\u202e, but' } })
  t.hasStrict((await owner.post('/orders', escaped)).json().data, { reference: 'A-1', data: { note: '\\u202e, but' } })
  assertShape(t, (await owner.get(`/orders?reference=A-1${encodeURIComponent(rightToLeftOverride)}`)).json(), {
    data: [{ number: 1 }, { number: 2 }],
  })
})

tap.test('a rejected request explains the problem and includes the details', async t => {
  const { owner } = await setUpShop(t)
  const line = { name: 'Tux', quantity: 1 }
  await owner.post('/orders', { lines: [line], hold: 60 }, 'used')
  await owner.post('/orders', { name: 'Tux', quantity: 1, type: 'sell' })

  const post = (body: unknown, key?: string) => owner.post('/orders', body, key)
  const patch = (body: unknown, number: number | string = 1) => owner.patch(`/orders/${number}`, body)
  const emptyChangeMessage =
    'body must have one of state, lines, hold, extras, refunded, waived, back, packed, tracking, data'
  const cases: [answer: ReturnType<typeof post>, status: number, reason: string, more: object][] = [
    [post({ lines: [] }), 400, 'INVALID', {}],
    [patch({ packed: true, refundMethod: 'cash' }), 400, 'INVALID', { message: /must come with refunded/ }],
    [patch({ refunded: 1, refundMethod: 'stripe' }), 400, 'INVALID', { message: /refundMethod/ }],
    [post({ lines: Array(101).fill(line) }), 400, 'INVALID', { message: /lines .*100/ }],
    [
      post({
        lines: [
          { ...line, price },
          { ...line, price: 1 },
        ],
      }),
      400,
      'INVALID',
      { message: /one price for Tux/ },
    ],
    [post({ ...line, reference: '' }), 400, 'INVALID', { message: /^reference must be 1–255 characters .*, got ""/ }],
    [post({ ...line, customer: 'a\nb' }), 400, 'INVALID', { message: /^customer must be 1–255 .*, got "a\\nb"/ }],
    [post({ ...line, type: 'sell', reference: 'r' }), 400, 'INVALID', { message: /^reference must be omitted/ }],
    [post({ ...line, data: { n: 1 } }), 400, 'INVALID', { message: 'data.n must be a string, got 1' }],
    [
      post({ ...line, data: texts(21) }),
      400,
      'INVALID',
      { message: /^data must be an object with at most 20 strings/ },
    ],
    [post({ lines: [{ ...line, quantity: 0 }] }), 400, 'INVALID', { message: /lines.*quantity must be .* got 0/ }],
    [post({ lines: [{ ...line, price: -1 }] }), 400, 'INVALID', { message: /lines.*price must be .* got -1/ }],
    [post({ lines: [{ ...line, returned: 1 }] }), 400, 'INVALID', { message: /returned is not a known field/ }],
    [post({ lines: [line], ...line }), 400, 'INVALID', { message: /is not a known field/ }],
    [post({ lines: [line], hold: 0 }), 400, 'INVALID', { message: 'hold must be 1..2592000, got 0' }],
    [post({ ...line, hold: 2_592_001 }), 400, 'INVALID', { message: 'hold must be 1..2592000, got 2592001' }],
    [post({ ...line, type: 'sell', hold: 60 }), 400, 'INVALID', { message: /^hold must be omitted/ }],
    [post(`{"lines":[{"name":"Tux","quantity":1,"quantity":2}]}`), 400, 'INVALID', { message: /duplicate fields/ }],
    [
      post(`{"lines":[{"name":"Tux","quantity":1}],"hold":1,"hold":9}`),
      400,
      'INVALID',
      { message: /duplicate fields/ },
    ],
    [post({ lines: [line], hold: 61 }, 'used'), 422, 'KEY_REUSED', {}],
    [post({ lines: [{ name: 'Yeti', quantity: 1 }] }), 404, 'PRODUCT_NOT_FOUND', { message: /"Yeti"/ }],
    [
      post({ lines: [line, { name: 'Kite', quantity: 4 }] }),
      409,
      'OUT_OF_STOCK',
      { short: [{ name: 'Kite', stock: 3 }] },
    ],
    [post({ name: 'Kite', quantity: 4 }), 409, 'OUT_OF_STOCK', { short: [{ name: 'Kite', stock: 3 }] }],
    [post({ lines: [{ ...line, price: 20 }] }), 409, 'PRICE_CHANGED', { prices: [{ name: 'Tux', price }] }],
    [post({ ...line, price: 20 }), 409, 'PRICE_CHANGED', { prices: [{ name: 'Tux', price }] }],
    [patch({}), 400, 'INVALID', { message: emptyChangeMessage }],
    [patch({ restock: false }), 400, 'INVALID', { message: emptyChangeMessage }],
    [
      patch({ state: 'placed', hold: 60 }),
      400,
      'INVALID',
      { message: 'state and hold must be sent in separate requests' },
    ],
    [patch({ state: 'expired' }), 400, 'INVALID', { message: /state must be "placed" or "cancelled"/ }],
    [patch({ state: 'placed', restock: false }), 400, 'INVALID', { message: /^restock must be omitted/ }],
    [patch({ back: [1], updateOriginal: true }), 400, 'INVALID', { message: /^updateOriginal must be omitted/ }],
    [patch({ hold: 60, restock: true }), 400, 'INVALID', { message: /^restock must be omitted/ }],
    [patch({ lines: [{ name: 'Tux', returned: -1 }] }), 400, 'INVALID', { message: /returned must be/ }],
    [
      patch({ data: {} }),
      400,
      'INVALID',
      { message: /^data must be an object with a string for each field .* got {}/ },
    ],
    [patch({ data: texts(21) }), 400, 'INVALID', { message: 'data must have at most 20 fields, got 21' }],
    [patch({ state: 'placed', ifState: 'paid' }), 400, 'INVALID', { message: /^ifState must be "held" or .* "paid"/ }],
    [
      owner.get('/orders?from=yesterday'),
      400,
      'INVALID',
      { message: /^from must be a date such as .*, got "yesterday"/ },
    ],
    [
      owner.get('/sales'),
      400,
      'INVALID',
      { message: 'from is missing: it must be a date such as 2026-12-20, or a time with its offset' },
    ],
    [owner.get('/orders?to=2026-02-30'), 400, 'INVALID', { message: /^to must be a date .*, got "2026-02-30"/ }],
    [owner.get('/orders?to=2026-02-03T10:00'), 400, 'INVALID', { message: /a time with its offset/ }],
    [patch({ state: 'placed' }, '01'), 400, 'INVALID', { message: /^number must be/ }],
    [patch({ state: 'placed' }, 9), 404, 'ORDER_NOT_FOUND', { message: '9: no such order' }],
    [patch({ lines: [{ name: 'Tux', returned: 1 }] }), 409, 'WRONG_STATE', { message: /order 1 is held/ }],
    [patch({ state: 'cancelled' }, 2), 409, 'WRONG_STATE', { message: /order 2 is a buyback/ }],
  ]

  for (const [pendingResponse, code, reason, expected] of cases) {
    const response = await pendingResponse
    assertShape(t, response.json(), { error: { code, reason, ...expected } }, response.body.slice(0, 160))
    t.equal(response.statusCode, code)
  }

  t.equal((await owner.get('/products/Tux')).json().data.quantity, 100, 'nothing was taken')
})

tap.test('the order list is paginated', async t => {
  const { owner } = await setUpShop(t)
  for (const [index, hold] of [60, undefined, 60, undefined, 60].entries()) {
    await owner.post('/orders', { lines: [{ name: 'Tux', quantity: 1 }], hold }, `cart-${index}`)
  }

  const list = async (query: string) => {
    const { data, next } = (await owner.get(`/orders${query}`)).json()
    return [data.map(({ number }: { number: number }) => number), next]
  }

  t.strictSame(await list(''), [[1, 2, 3, 4, 5], null])
  t.strictSame(await list('?limit=2'), [[1, 2], 2])
  t.strictSame(await list('?after=2&limit=2'), [[3, 4], 4])
  t.strictSame(await list('?after=4&limit=2'), [[5], null])
  t.strictSame(await list('?state=held&limit=2'), [[1, 3], 3])
  t.strictSame(await list('?before=5&limit=3'), [[4, 3, 2], 2])
  t.strictSame(await list('?key=cart-0'), [[1], null])
  t.strictSame(await list('?key=%22cart-0%22'), [[1], null], 'in quotes, as the header has it')
  t.strictSame(await list('?key=nobody'), [[], null])
  t.equal((await owner.get('/orders?limit=1')).json().data[0].key, 'cart-0')

  for (const query of [
    ...['limit=0', 'limit=1001', 'limit=x', 'limit=1&limit=2', 'after=-1', 'after=1.5', 'before=0', 'state=lost'],
    ...['colour=1', 'key=', 'key=a%20b', 'key=a&key=b', 'key=a&limit=1', 'after=1&before=5'],
  ]) {
    const { error } = (await owner.get(`/orders?${query}`)).json()
    t.hasStrict(error, { code: 400, reason: 'INVALID' }, `${query}: ${error?.message}`)
  }
})

tap.test('a response with an unknown outcome includes the idempotency key for a retry', async t => {
  const { cluster, owner, post } = await setUpShop(t, shortTimeouts)
  for (const name of ['order-1', 'order-2', 'order-3']) cluster.peer(name).kill()
  const lines = [{ name: 'Tux', quantity: 1 }]
  const created = await Promise.all([
    post('/orders', { name: 'Tux', quantity: 1 }),
    owner.post('/orders', { lines }),
    owner.patch('/orders/1', { state: 'placed' }),
    owner.post('/products/Tux/stock', { quantity: 1 }),
    owner.put('/products/Tux', { price: 1 }),
    owner.remove('/products/Tux'),
  ])

  const generatedKeys = created.map(({ headers }) => headers['idempotency-key'])
  assertShape(t, generatedKeys, Array(created.length).fill(/^own-\d$/))
  t.equal(new Set(generatedKeys).size, created.length, 'each request gets its own key')

  const given = await owner.post('/orders', { lines }, 'mine')
  t.strictSame([given.statusCode, given.headers['idempotency-key']], [503, 'mine'])
})

/** Makes the leader reject its next commands, as it does while they need a log format that a replica lacks. */
function rejectAsUpgrading({ shop }, count: number): void {
  const execute = shop.execute
  const error = { reason: 'UPGRADING', message: 'not yet' }
  shop.execute = async (...commands) => (count-- > 0 ? commands.map(() => ({ error })) : execute(...commands))
}

tap.test('during an upgrade, the shop reports that a request must wait', async t => {
  const { owner, cluster } = await setUpShop(t)
  rejectAsUpgrading(cluster, Number.POSITIVE_INFINITY)

  const response = await owner.post('/orders', { lines: [{ name: 'Tux', quantity: 1 }] })
  t.hasStrict(response.json(), { error: { code: 503, reason: 'UPGRADING' } })
  t.equal(response.headers['retry-after'], '1')
})

tap.test('a request that needs a new log format succeeds if the replicas announce it soon', async t => {
  const clock = { ...systemClock }
  const { owner, cluster } = await setUpShop(t, { clock })

  // The frontend retries for one second. Its clock stops here, so that the attempts may take any time.
  const stoppedAtMs = clock.now()
  clock.now = () => stoppedAtMs

  rejectAsUpgrading(cluster, 2)
  t.hasStrict((await owner.post('/orders', { lines: [{ name: 'Tux', quantity: 1 }] })).json(), { data: { number: 1 } })
})

tap.test('a product can be deactivated and reactivated', async t => {
  const { owner, get, post } = await setUpShop(t)
  await get('/products/Kite')
  t.equal((await post('/products/Kite', {})).statusCode, 405)

  const gone = { data: { name: 'Kite', price: 12, quantity: 3 } }
  t.strictSame((await owner.remove('/products/Kite', 'off')).json(), gone)
  t.strictSame((await owner.remove('/products/Kite', 'off')).json(), gone, 'a retry with the same key')
  t.equal((await get('/products/Kite')).statusCode, 404)
  t.strictSame((await get('/products')).json().data.length, 1)
  t.strictSame((await get('/products?offSale', ownerHeaders)).json(), {
    data: [{ ...gone.data, onShelf: 3, corrections: 0, counts: 0 }],
    next: null,
  })
  t.equal((await get('/products/Kite')).statusCode, 404, 'unauthenticated clients still cannot see it')
  t.equal((await owner.remove('/products/Kite')).statusCode, 404)
  t.equal((await owner.post('/products/Kite/stock', { quantity: 1 })).statusCode, 404)
  t.strictSame((await owner.put('/products/Kite', { price: 9 }, 'on')).json(), {
    data: { name: 'Kite', price: 9, quantity: 3 },
  })
  t.equal((await get('/products/Kite')).json().data.price, 9)

  await owner.remove('/products/Kite')
  const retry = await owner.put('/products/Kite', { price: 9 }, 'on')
  t.strictSame(retry.json(), { data: { name: 'Kite', price: 9, quantity: 3 } }, 'the retry had no effect')
  t.equal((await get('/products/Kite')).statusCode, 404)
})

tap.test('prices are limited to the decimals of the currency, and names to the maximum length', async t => {
  const { owner } = await setUpShop(t)
  for (const [price, status] of [
    [0.1, 200],
    [1_150_000.5, 200],
    [99_999_999, 200],
    [99_999_999.01, 400],
    [19.99, 200],
    [19.999, 400],
    [0.1 + 0.2, 200],
  ] as const) {
    t.equal((await owner.put('/products/Fox', { price })).statusCode, status, `${price}`)
  }

  const put = async (name: string) => (await owner.put(`/products/${encodeURIComponent(name)}`, { price: 1 })).json()
  t.hasStrict(await put('x'.repeat(64)), { data: { quantity: 0 } })
  assertShape(
    t,
    await put('\ufb2c'.repeat(255)),
    { error: { reason: 'INVALID', message: /1–255 characters/ } },
    'three in one',
  )

  for (const name of ['\u200b', ' ', '.\u200b', '\u200b..']) {
    assertShape(
      t,
      await put(name),
      { error: { reason: 'INVALID', message: /more than spaces and dots/ } },
      JSON.stringify(name),
    )
  }

  const yenShop = await setUpShop(t, { currency: 'JPY' })
  t.hasStrict((await yenShop.owner.put('/products/Fox', { price: 1.5 })).json(), {
    error: { reason: 'INVALID', message: 'price must have at most 0 decimals, got 1.5' },
  })
  t.equal((await yenShop.owner.put('/products/Fox', { price: 99_999_999 })).statusCode, 200)
  t.equal((await yenShop.owner.put('/products/Fox', { price: 100_000_000 })).statusCode, 400)
})

tap.test('a stock change of 0 is told that it must be another number', async t => {
  const { owner } = await setUpShop(t)
  const { error } = (await owner.post('/products/Kite/stock', { quantity: 0 })).json()
  t.equal(error.message, 'quantity must be a whole number -1000000..1000000 other than 0, got 0')
})

tap.test('in a bulk update, each product is rejected individually, whatever its name is', async t => {
  const { app } = await setUpShop(t)
  const payload = '[{"name":[[]],"price":1},null,{"name":"Fox","price":-1},{"name":"Yak","price":1}]'
  const { data } = (await app.inject({ method: 'PUT', url: '/products', headers: ownerHeaders, payload })).json()
  assertShape(t, data, [
    { error: { message: /^name must be / } },
    { error: { message: /^the product must be an object/ } },
    { name: 'Fox', error: { message: /^price must be/ } },
    { name: 'Yak', price: 1 },
  ])
})

tap.test('a poll gets a body only if it differs from the one that the client has', async t => {
  const { get, owner } = await setUpShop(t)
  const poll = (etag: unknown) => get('/tokens', { ...ownerHeaders, 'if-none-match': etag })

  const { etag } = (await poll('""')).headers
  t.hasStrict(await poll(etag), { statusCode: 304, body: '' })
  t.equal((await get('/tokens', { 'if-none-match': etag })).statusCode, 401)

  const store = await get('/store', { 'if-none-match': '""' })
  await waitFor('a later time', () => Date.now() > store.json().data.now)
  t.equal((await get('/store', { 'if-none-match': store.headers.etag })).statusCode, 304)

  await owner.post('/tokens', { name: 'packer', may: ['orders'] })
  assertShape(t, (await poll(etag)).json(), { data: [{ name: 'packer' }] })
})

tap.test('the admin looks up many orders with one request, and gets them as from the list', async t => {
  const { owner } = await setUpShop(t)
  for (const quantity of [1, 2, 3]) await owner.post('/orders', { lines: [{ name: 'Tux', quantity }] })
  const [first, , third] = (await owner.get('/orders')).json().data

  t.strictSame((await owner.get('/page/orders?numbers=3,99,1,3')).json(), { data: [third, first] })
  t.strictSame((await owner.get(`/page/orders?numbers=${Array(250).fill(1)}`)).json(), { data: [first] })

  for (const numbers of ['', '0', '1,', '1.5', '1&numbers=2', '9'.repeat(16), Array(251).fill(1)]) {
    const { error } = (await owner.get(`/page/orders?numbers=${numbers}`)).json()
    t.equal(error.reason, 'INVALID')
    t.match(error.message, 'up to 250 order numbers, separated by commas')
  }
})

tap.test('the order counts leave out the SKUs without shipping only for a tab that has their hash', async t => {
  const { owner } = await setUpShop(t)
  const read = async (hash: string) => (await owner.get(`/page/order-counts?skusHash=${hash}`)).json().data
  const { skusWithoutShipping, skusHash, ...counts } = await read('outdated')

  t.strictSame(skusWithoutShipping, [])
  t.strictSame(await read(skusHash), counts)
})

tap.test('the admin learns which SKUs are reserved, also from the second page of reservations', async t => {
  const { owner, cluster } = await setUpShop(t)
  const listReserved = async () => (await owner.get('/page/reserved-skus')).json().data
  await cluster.shop.execute({ type: 'product', key: 'seed:Pin', name: 'Pin', price: 1, quantity: 1000 })
  await owner.post('/orders', { lines: [{ name: 'Tux', quantity: 1 }] })
  t.strictSame(await listReserved(), [])

  const reserve = (name: string) => owner.post('/orders', { lines: [{ name, quantity: 1 }], hold: 900 })
  await Promise.all(Array.from({ length: 1000 }, () => reserve('Pin')))
  await reserve('Kite')
  t.strictSame(await listReserved(), ['Pin', 'Kite'])
})

tap.test("two long pages of orders are read at a time, and a short one doesn't wait for them", async t => {
  const { owner } = await setUpShop(t)
  const gate = Promise.withResolvers<void>()
  const limits: number[] = []
  t.capture(OrderQueries.prototype, 'execute', async ({ limit }: { limit: number }) => {
    limits.push(limit)
    if (limit === 1000) await gate.promise
    return { orders: [], next: null }
  })

  const long = Promise.all([1, 2, 3].map(() => owner.get('/orders?limit=1000')))
  await waitFor('the long pages', () => limits.length >= 2)
  t.equal((await owner.get('/orders?limit=100')).statusCode, 200)

  gate.resolve()
  const statusCodes = (await long).map(({ statusCode }) => statusCode)
  t.strictSame(statusCodes, [200, 200, 200])
  t.strictSame(limits, [1000, 1000, 100, 1000])
})

tap.test("a long page doesn't wait for searches, which may be waiting for their index", async t => {
  const { owner } = await setUpShop(t)
  const index = Promise.withResolvers<void>()
  const searches: string[] = []
  t.capture(OrderSearch.prototype, 'find', async (search: string) => {
    searches.push(search)
    await index.promise
    return { orders: [], next: null }
  })

  const found = Promise.all([1, 2, 3].map(() => owner.get('/orders?search=lp&limit=1000')))
  await waitFor('the searches', () => searches.length >= 2)

  let statusCode: number | undefined
  void owner.get('/orders?state=held&limit=1000').then(response => (statusCode = response.statusCode))
  await waitFor('the reservations', () => statusCode !== undefined)
  t.strictSame([statusCode, searches.length], [200, 2])

  index.resolve()
  await found
  t.equal(searches.length, 3)
})
