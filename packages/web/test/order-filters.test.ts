import './fixtures/browser-globals.ts'
import t from 'tap'
import { createQueryMatcher, fetchOrderPage, isOrderTab, newestCursor } from '../src/admin/orders/model/order-query.ts'
import { parseOrderSearch } from '../src/admin/orders/model/order-search.ts'
import { alerts } from '../src/admin/state/alerts.ts'
import { openAdmin } from './fixtures/admin.ts'
import { createFailure, mockApi, mockRoutes } from './fixtures/api.ts'
import { allOrders, createOrder, lastPage, stripePayment, toNumbers, yesterday } from './fixtures/orders.ts'

const orders = [
  { packed: false, payment: stripePayment },
  { packed: true, payment: { ...stripePayment, pendingRefunds: 5 } },
  { key: 'page-1', refunded: 5 },
  { state: 'held' },
  { state: 'cancelled', paidAt: yesterday },
  { state: 'expired' },
  { state: 'expired', key: 'store cart' },
].map((details, index) => createOrder({ number: index + 1, ...details }))

const select = (query: object) => toNumbers(orders.filter(createQueryMatcher({ ...allOrders, ...query })))

async function listRequests(query: object, before = newestCursor): Promise<string[]> {
  const notFound = createFailure('ORDER_NOT_FOUND', {}, 404)
  const paths = mockRoutes({ '/orders?': lastPage(), '/page/orders?': { data: [] }, '/orders/': notFound })
  await fetchOrderPage({ ...allOrders, showsAbandoned: true, ...query }, before, 50)
  return paths.map(path => path.replace(`&before=${before}&limit=50`, '').replace(/^\/orders\?/, ''))
}

t.beforeEach(() => {
  openAdmin()
  alerts.value = [{ kind: 'email-failed', order: 2 }, { kind: 'disk' }]
})

t.test('each tab asks for its own orders, and picks them from the loaded ones', async t => {
  for (const [tab, numbers, requests] of [
    ['unfulfilled', [1], ['packed=false']],
    ['unpaid', [4], ['state=held']],
    ['attention', [2, 5], ['/page/orders?numbers=2', 'owed=true']],
    ['fulfilled', [2, 3], ['state=placed']],
    ['refunded', [2, 3], ['refunded=true']],
    ['canceled', [5, 6], ['state=cancelled', 'state=expired']],
  ] as const) {
    t.strictSame(
      [isOrderTab(tab), select({ tab }), (await listRequests({ tab })).sort()],
      [true, numbers, requests],
      tab,
    )
  }
  t.strictSame(['7', 'constructor', null].map(isOrderTab), [false, false, false])
})

t.test('a channel has only its own orders, and abandoned carts are hidden unless asked for', async t => {
  t.strictSame(select({ channel: 'register' }), [3])
  t.strictSame(select({ channel: 'online' }), [1, 2])
  t.strictSame(select({ channel: 'online', showsAbandoned: true }), [1, 2, 7])
})

t.test("a search ignores the tab, and an order's number overrides every filter", async t => {
  t.strictSame(select({ tab: 'unpaid', text: 'mug' }), [1, 2, 3, 4, 5, 6])
  t.strictSame(select({ text: 'page-1' }), [3])
  for (const text of ['7', ' #7 ', 'Order #7', 'no. 7', '7 today']) {
    t.strictSame(select({ text, channel: 'register', period: 'lastMonth' }), [7], text)
  }
})

t.test('a number or a key is looked up only for the first page', async t => {
  t.strictSame(await listRequests({ text: '#17' }), ['/orders/17'])
  t.strictSame((await listRequests({ text: '17' })).sort(), ['/orders/17', 'key=17', 'search=17'])
  t.strictSame(await listRequests({ text: '17' }, 90), ['search=17'])
  t.strictSame(await listRequests({ text: 'red mug', tab: 'attention' }), ['search=red%20mug'])
})

t.test('an old order that is found by its number before a restore is on the first page', async t => {
  const rebuilt = createOrder({ number: 20, key: 'store rebuilt cs_1', reference: '17' })
  mockRoutes({ '/orders/17': { data: rebuilt }, '/orders?': { data: [createOrder({ number: 90 })], next: 90 } })
  const { data } = await fetchOrderPage({ ...allOrders, text: '17' }, newestCursor, 1)
  t.strictSame(toNumbers(data), [90, 20])
})

t.test("a failed lookup isn't shown as an order that doesn't exist", async t => {
  mockApi(createFailure('FORBIDDEN', {}, 403))
  await t.rejects(fetchOrderPage({ ...allOrders, text: '#17' }, newestCursor, 50), { reason: 'FORBIDDEN' })
})

t.test("a typed date means its latest occurrence in the shop's time zone, and an impossible one is text", async t => {
  for (const [date, ...texts] of [
    ['2026-12-21', 'today', 'Monday', '21.12.', ' Dec 21 '],
    ['2026-12-20', 'mug yesterday', 'sunday mug', '20 December'],
    ['2026-12-15', 'tuesday'],
    ['2026-01-02', 'January 2', '2.1.'],
    ['2025-12-22', '22.12.', 'December 22, 2025', '2025-12-22'],
    ['2027-03-04', '4.3.2027', '4 Mar 2027'],
    [null, '30.2.', '1.13.', '2026-13-01', 'sun hat', 'todays', 'red today mug'],
  ]) {
    for (const text of texts) t.equal(parseOrderSearch(text).date, date, text)
  }
  t.strictSame(await listRequests({ text: 'mug 30.2.' }), ['search=mug%2030.2.'])
})

t.test('a typed date replaces the period, and the other words still have to match', async t => {
  const period = 'lastMonth'
  t.strictSame(await listRequests({ period }), ['from=2026-11-01&to=2026-11-30'])
  t.strictSame(await listRequests({ period, text: 'today' }), ['from=2026-12-21&to=2026-12-21', 'search=today'])
  t.strictSame(
    ['page-1 yesterday', 'vase yesterday', 'today'].map(text => select({ period, text })),
    [[3], [], []],
  )
})
