import './fixtures/browser-globals.ts'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { setNow } from '../../../test/support/set-now.ts'
import {
  dismissNotice,
  hasPendingRequest,
  outboxNotices,
  resumeOutbox,
  sendMutation,
  sendOrder,
} from '../src/admin/state/outbox.ts'
import { accessToken, getStorageKey, safeSessionStorage } from '../src/shared/storage.ts'
import { createFailure, delayResponse, mockApi } from './fixtures/api.ts'
import { showTab } from './fixtures/timers.ts'

const unavailable = () => createFailure('UNAVAILABLE', {}, 503)
const addStock = () => sendMutation('1 Mug added', 'POST', '/products/MUG/stock', { quantity: 1 })
const listStates = () => outboxNotices.value.map(({ state }) => state)
const placed = { data: { number: 7 } }
const placeOrder = () =>
  sendOrder('Order', { lines: [] }, [{ what: 'Name', resource: 'address', body: { name: 'Ana' } }])

let now = 0
let wait: (seconds: number) => Promise<void>

t.beforeEach(t => {
  setNow(t, () => now)
  wait = showTab(t)
  outboxNotices.value = []
  accessToken.value = 'token-of-anna'
})

t.test('a write shows as slow after a second, and leaves no notice once it succeeds', async t => {
  const respond = delayResponse()
  void addStock()
  mockApi({})
  await addStock()
  t.strictSame(listStates(), ['sent'])
  await wait(1)
  t.strictSame(listStates(), ['slow'])

  respond({})
  await wait(0)
  t.strictSame(listStates(), [])
})

t.test("an unanswered order's notice follows it until it has a number, and stays until dismissed", async t => {
  mockApi(unavailable(), unavailable(), unavailable(), createFailure('FORBIDDEN', {}, 403), placed)
  void sendOrder('Order', { lines: [] }, [])
  await wait(0)
  t.strictSame(listStates(), ['doubt'])

  for (const [elapsedMs, state] of [
    [30_000, 'doubt'],
    [1, 'silent'],
    [0, 'signed out'],
    [0, 'done'],
  ] as const) {
    now += elapsedMs
    await wait(1)
    t.strictSame(listStates(), [state])
  }

  t.equal(outboxNotices.value[0].orderNumber, 7)
  dismissNotice(outboxNotices.value[0])
  t.strictSame(listStates(), [])
})

t.test('a write is confirmed within two seconds of the end of a long outage', async t => {
  mockApi(...Array.from({ length: 20 }, unavailable))
  void addStock()
  await wait(20)
  mockApi({})
  await wait(2)
  t.strictSame(listStates(), ['done'])
})

t.test('an unanswered write is repeated only on the routes that honor its key', async t => {
  const keyed = ['/clock', '/orders', '/orders/17', '/orders/17/replacements', '/products', '/products/MUG']
  for (const path of [...keyed, '/orders/17/note', '/store/products']) {
    mockApi(unavailable(), { data: 'repeated' })
    const outcome = sendMutation('Change', 'POST', path, {}).catch(({ reason }) => reason)
    await wait(1)
    t.strictSame(await outcome, keyed.includes(path) ? { data: 'repeated' } : 'UNAVAILABLE', path)
  }
})

t.test('a write that a reload interrupted shows as in doubt, and keeps its own token', async t => {
  const request = { key: 'page-1', method: 'POST', path: '/orders', token: 'token-of-ben', sinceMs: now }
  safeSessionStorage.setItem(getStorageKey('outbox'), JSON.stringify([request]))
  const { headers } = mockApi(placed)
  resumeOutbox(() => false)
  t.strictSame([listStates(), headers[0].authorization], [['doubt'], 'Bearer token-of-ben'])
  await wait(0)
})

t.test("an old write isn't confirmed until both steps of its lookup get a response", async t => {
  const reused = () => createFailure('KEY_REUSED')
  mockApi(unavailable(), unavailable(), reused(), unavailable(), reused(), { data: [placed.data] })
  const sending = sendOrder('Order', { lines: [] }, [])
  now += 11 * 60_000
  await wait(3)
  t.strictSame(await sending, placed.data)
})

t.test('an old stock change is confirmed for staff who may not read orders', async t => {
  mockApi(unavailable(), createFailure('KEY_REUSED'), createFailure('FORBIDDEN', {}, 403))
  void addStock()
  now += 11 * 60_000
  await wait(1)
  t.strictSame(listStates(), ['done'])
})

t.test("a new order's name is sent as the user who placed it, and leaves a notice only if it fails", async t => {
  const { headers } = mockApi(placed, {}, placed, createFailure('INVALID', {}, 400))
  void placeOrder()
  accessToken.value = 'token-of-ben'
  await wait(0)
  t.strictSame([listStates(), headers[1].authorization], [[], 'Bearer token-of-anna'])

  void placeOrder()
  await wait(0)
  assertShape(t, outboxNotices.value, [{ state: 'rejected', request: { what: 'Name for order #7' } }])
})

t.test("a new order's name is retried for hours, without holding up the next order", async t => {
  const turnedAway = () => createFailure('TOO_MANY_REQUESTS', {}, 429)
  const { requests } = mockApi(placed, turnedAway(), turnedAway(), {})
  await placeOrder()
  t.strictSame([listStates(), hasPendingRequest('/orders')], [['sent'], false])

  now += 5 * 3_600_000
  await wait(2)
  t.strictSame([requests.slice(1), listStates()], [Array(3).fill(['PUT /orders/7/address', { name: 'Ana' }]), []])
})

t.test('an unanswered name neither overwrites a newer one nor comes back after an erasure', async t => {
  for (const [order, resent] of [
    [{ buyer: { name: 'Anna' } }, []],
    [{ isErased: true }, []],
    [{ note: 'By phone' }, [['PUT /orders/7/address', { name: 'Ana' }]]],
  ]) {
    const { requests } = mockApi(placed, unavailable(), unavailable(), { data: order }, {})
    await placeOrder()
    await wait(2)
    t.strictSame(requests.slice(2), [['GET /orders/7'], ['GET /orders/7'], ...resent])
  }
})
