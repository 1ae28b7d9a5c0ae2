import './fixtures/browser-globals.ts'
import t from 'tap'
import { visibleSections } from '../src/admin/frame/sections.ts'
import { shopHealth } from '../src/admin/frame/shop-health.ts'
import { describeAlert } from '../src/admin/home/alert-wording.ts'
import { listAttentionItems } from '../src/admin/home/attention-items.ts'
import { listSetupSteps, loadSetupProgress } from '../src/admin/home/setup-steps.ts'
import { clusterStatus } from '../src/admin/state/cluster-status.ts'
import { indexByName, products } from '../src/admin/state/product-state.ts'
import { buildHref, route, startRouter } from '../src/admin/state/router.ts'
import { isConnected } from '../src/admin/state/shop-events.ts'
import { shopInfo } from '../src/admin/state/shop-info.ts'
import { externalUrl } from '../src/admin/state/shop-urls.ts'
import { openAdmin } from './fixtures/admin.ts'
import { mockApi } from './fixtures/api.ts'

const owner = { isOwner: true, may: ['orders', 'stock'], samples: [] }

t.beforeEach(() => openAdmin(owner))

t.test('a user sees only the sections that they may open, and More only if the tab bar is full', async t => {
  const listSections = (user: object) => {
    openAdmin(user)
    return visibleSections.value.map(({ id, isUnderMore }) => (isUnderMore ? `(${id})` : id)).join(' ')
  }

  t.equal(listSections(owner), 'home orders ship (products) register (sales) (settings)')
  t.equal(listSections({ may: ['orders'] }), 'home orders ship register (sales)')
  t.equal(listSections({ may: ['stock'] }), 'home products')
  t.equal(listSections({ may: [], ordersNeedToken: false }), 'register')
  t.equal(listSections({ may: [] }), '')
})

t.test('the URL for other devices is the public one, or else the network address, and never loopback', async t => {
  const getUrl = (urls: object) => {
    openAdmin(urls)
    return externalUrl.value
  }

  t.equal(
    getUrl({ publicUrl: 'https://shop.example/north', address: 'http://lan.example' }),
    'https://shop.example/north/',
  )
  t.equal(getUrl({ address: 'http://lan.example' }), 'http://lan.example/')
  t.equal(getUrl({ address: 'http://localhost:8090' }), null)
  t.equal(getUrl({ address: undefined }), null)

  for (const host of ['localhost-shop.example', 'localhost.example', '127.shop.example']) {
    t.equal(getUrl({ publicUrl: `https://${host}` }), `https://${host}/`)
  }
  for (const host of ['shop.localhost', '127.0.0.2:8080', '[::1]:8080']) {
    t.equal(getUrl({ publicUrl: `http://${host}` }), null, host)
  }
})

t.test("the sidebar warns of any problem, and reports an outage only if the shop can't sell", async t => {
  const [up, down, full] = [{ role: 'follower' }, { role: 'down' }, { role: 'follower', diskFull: true }]
  const hung = { ...up, isDiskHung: true }
  const troubled = { ...up, trouble: 'no database' }
  const describe = (leader: string | null, replicas: object[], catalogs = [down, up]) => {
    clusterStatus.value = { leader, replicas, catalogs } as never
    return shopHealth.value.outage?.title ?? shopHealth.value.warning
  }

  isConnected.value = true
  for (const [leader, replicas, expected] of [
    ['order-1', [up, troubled, full], undefined],
    ['order-1', [up, up, down], '1 of 3 replicas are down'],
    ['order-1', [up, full, full], 'The shop can’t take orders: the disk is full'],
    ['order-1', [up, up, hung], 'A disk isn’t responding'],
    ['order-1', [up, down, hung], 'The shop can’t take orders: a disk isn’t responding'],
    [null, [up, up, down], 'Orders are briefly delayed'],
    [null, [up, { role: 'learner' }, down], 'The shop can’t take orders: 1 of 3 replicas are down'],
    [null, [up, down], 'The shop can’t take orders: 1 of 2 replicas are down'],
    [null, [troubled], 'The shop can’t take orders: no database'],
  ]) {
    t.equal(describe(leader, replicas), expected)
  }
  t.equal(describe('order-1', [up], [down, down]), 'The catalog is restarting')

  isConnected.value = false
  t.equal(describe('order-1', [up]), 'Can’t reach the server')
})

t.test('an alert says what happened, whether it is urgent, and where to fix it', async t => {
  const summarize = (alert: object) => {
    const { isUrgent, title, action } = describeAlert(alert as never, 'Ana')
    return [isUrgent && 'urgent', title, action?.href].filter(Boolean).join(' | ')
  }
  const sale = { order: 7, amount: 12.5, since: '2026-12-01T00:00:00Z' }

  for (const [kind, details, expected] of [
    ['withdrawal', sale, 'urgent | Withdrawal by Ana | #orders/7/refund'],
    ['withdrawal', { ...sale, cause: 'partial' }, 'urgent | Withdrawal by Ana | #orders/7'],
    ['refund-failed', sale, 'urgent | Refund to Ana failed | #orders/7'],
    ['refund-failed', { ...sale, cause: 'unconfirmed' }, 'urgent | Refund to Ana isn’t confirmed | #orders/7'],
    ['dispute', sale, 'urgent | Ana disputed €12.50 | #orders/7'],
    ['dispute', { order: 7 }, 'urgent | Ana disputed a payment | #orders/7'],
    ['payment-mismatch', sale, 'Check the payment from Ana | #orders/7'],
    ['payment-mismatch', { subject: 'pi_1' }, 'Payment without an order | #home/alert/payment-mismatch-pi_1'],
    ['payment-mismatch', { cause: 'test-orders' }, 'Void or keep your test orders | #settings/payments'],
    ['balance-low', { detail: '#7' }, 'urgent | Your Stripe balance is too low for refunds'],
    ['email-failed', sale, 'Email to Ana failed | #orders/7/resend'],
    ['email-failed', { cause: 'deferred' }, 'Some emails are delayed | #settings/email'],
    ['email-failed', { cause: 'login-failed' }, 'Emails aren’t going out | #settings/email'],
    ['email-failed', { cause: 'contact-rejected' }, 'Emails to you aren’t being delivered | #settings/email'],
    ['stripe-unreachable', {}, 'urgent | Stripe isn’t responding | #settings/payments'],
    ['stripe-unreachable', { cause: 'key-locked' }, 'urgent | Your Stripe API key is locked | #settings/payments'],
    ['stripe-unreachable', { cause: 'key-rejected' }, 'urgent | Stripe rejects your API key | #settings/payments'],
    ['checkout-rejected', {}, 'urgent | Customers can’t check out | #settings/payments'],
    ['replica-down', { cause: 'degraded', subject: 'order-3' }, 'Replica order-3 is down | #settings/system'],
    [
      'replica-down',
      { cause: 'degraded', subject: 'order-3', detail: 'the database has no free connections' },
      'urgent | Replica order-3 can’t use the database | #settings/system',
    ],
    [
      'replica-down',
      { cause: 'disk-hung', subject: 'order-3' },
      'urgent | The disk of replica order-3 isn’t responding | #settings/system',
    ],
    ['replica-down', {}, 'urgent | The shop can’t take orders | #settings/system'],
    ['disk-low', {}, 'The server’s disk is almost full | #home/alert/disk-low'],
    ['disk-low', { cause: 'full' }, 'urgent | The server’s disk is full | #home/alert/disk-low-full'],
    ['proxy-misconfigured', {}, 'urgent | Customers may share one IP address | #home/alert/proxy-misconfigured'],
    ['open-ordering', {}, 'urgent | Anyone can order without paying | #home/alert/open-ordering'],
    ['paused', {}, 'urgent | The shop is paused'],
    ['webhook-stuck', { subject: 'erp' }, 'The webhook to erp is failing | #home/alert/webhook-stuck-erp'],
    ['backup-failed', {}, 'The last backup failed | #settings/backups'],
    ['backup-failed', { cause: 'cleanup-failed' }, 'Old backups can’t be deleted | #settings/backups'],
    [
      'backup-failed',
      { cause: 'option-lost' },
      'Backups stopped when this shop was restored or moved | #settings/backups',
    ],
    ['backup-missing', {}, 'No backup yet | #settings/backups'],
    ['backup-missing', { count: 3 }, 'No backup for 3 days | #settings/backups'],
    ['from-a-newer-release', { message: 'something new' }, 'something new'],
  ]) {
    t.equal(summarize({ kind, ...details }), expected)
  }
})

t.test("an alert doesn't link staff to the owner's settings", async t => {
  openAdmin()
  t.equal(describeAlert({ kind: 'backup-failed' } as never, undefined).action, undefined)
})

t.test("a withdrawal's deadline counts the days in the shop's time zone", async t => {
  const getDue = (deadline: string) => describeAlert({ kind: 'withdrawal', deadline } as never, undefined).due

  t.strictSame(['2026-12-22T11:00:00Z', '2026-12-21T10:59:00Z', '2026-12-20T12:00:00Z'].map(getDue), [
    'Refund by December 23 (2 days left)',
    'Refund by December 21 (today)',
    'Refund by December 21 (overdue)',
  ])
})

t.test('Needs attention lists money first, with one row per order that names its worst problem', async t => {
  const owed = (number: number) => ({
    number,
    state: 'placed',
    total: 24.3,
    lines: [{ name: 'MUG', price: 8.1, quantity: 3, returned: 2 }],
  })
  const items = listAttentionItems({
    awaitingReturn: [],
    alerts: [
      { kind: 'backup-missing' },
      { kind: 'withdrawal', order: 7, deadline: '2026-12-22T11:00:00Z', cause: 'shipped' },
      { kind: 'email-failed', order: 7 },
      { kind: 'refund-failed', order: 7, amount: 5, detail: 'declined' },
    ],
    owedOrders: [owed(7), owed(8)],
    shortages: [{ name: 'MUG', title: 'Mug', units: 2, onHand: 0 }],
    ordersToShip: [owed(5), { ...owed(6), lines: [] }],
    lostDisputes: [{ order: 9, amount: 20 }],
  } as never)
  const wordings = items.map(({ describe }) => describe('Ana'))

  t.strictSame(
    items.map(({ key }) => key),
    ['refund-failed-7', 'refund-due-8', 'shortage-MUG', 'backup-missing', 'lost-dispute-9'],
  )
  t.hasStrict(wordings, [
    {
      due: 'Refund by December 23 (2 days left)',
      text: 'The customer’s bank declined it. You still owe €5.00 · A customer withdrew · An email to a customer failed',
    },
    { text: 'Returned or removed, but not refunded', action: { label: 'Refund €16.20', href: '#orders/8/refund' } },
    { title: 'Mug: 2 too few for open orders.', text: 'Affected orders: #5' },
    { title: 'No backup yet' },
    { title: 'Lost dispute with Ana', text: 'The bank returned €20.00 to the customer' },
  ])
})

t.test('old items that are away share one row', async t => {
  const describe = (...numbers: number[]) => {
    const none = { alerts: [], owedOrders: [], shortages: [], ordersToShip: [], lostDisputes: [] }
    const items = listAttentionItems({ ...none, awaitingReturn: numbers.map(number => ({ number })) as never })
    return items.map(item => item.describe(undefined)).map(({ title, text, action }) => [title, text, action?.href])
  }

  t.strictSame(describe(), [])
  t.equal(describe(4)[0]?.at(-1), '#orders/4')
  t.strictSame(describe(4, 9), [
    ['2 replacements have old items that aren’t back', '#4, #9', '#orders/awaiting-return'],
  ])
})

t.test('the row for old items gives no total if only the newest replacements are loaded', async t => {
  const none = { alerts: [], owedOrders: [], shortages: [], ordersToShip: [], lostDisputes: [] }
  const awaitingReturn = Array.from({ length: 50 }, (_, index) => ({ number: index + 1 })) as never
  const [item] = listAttentionItems({ ...none, awaitingReturn, hasMoreAwaitingReturn: true })

  t.hasStrict(item.describe(undefined), {
    title: 'At least 50 replacements have old items that aren’t back',
    text: 'The newest is #50',
    action: { href: '#orders/awaiting-return' },
  })
})

t.test('each setup step checks itself off, and sample products and blank pages count for nothing', async t => {
  const blank = { name: 'North', currency: '', delivery: [], isTaxChosen: false, state: 'none', isTest: false }
  const listDone = (store: object, progress: object = {}) =>
    listSetupSteps({ ...blank, pages: [{ title: 'Terms', text: ' ' }], ...store } as never, {
      hasTestOrder: false,
      lastBackupAt: null,
      ...progress,
    })
      .filter(({ isDone }) => isDone)
      .map(({ text }) => text)

  t.strictSame(listDone({}), ['2 products added'])

  products.value = indexByName([{ name: 'Tux', price: 25.99, quantity: 1 }])
  shopInfo.value = { ...shopInfo.value, samples: ['Tux'] } as never
  for (const [store, progress, expected] of [
    [{ state: 'open', isTest: true }, {}, []],
    [{ currency: 'NZD' }, {}, ['North · NZD']],
    [{ delivery: [{ title: 'Post' }, { title: 'Pickup' }] }, {}, ['Post, Pickup']],
    [{ pages: [{ title: 'Privacy', text: 'None' }] }, {}, ['Privacy']],
    [{ mail: { from: 'shop@example.com' } }, {}, ['Sent from shop@example.com']],
    [{ state: 'open', isTest: true }, { hasTestOrder: true }, ['Stripe is connected']],
    [{ state: 'closed' }, {}, ['Stripe is connected', 'Customers pay with real money']],
  ]) {
    t.strictSame(listDone(store, progress), expected)
  }
})

t.test('setup counts the newest backup of any destination, and only a paid test order', async t => {
  const times = ['2026-12-18T03:00:00Z', '2026-12-19T03:00:00Z', null, '2026-12-17T03:00:00Z']
  const backups = { data: { destinations: times.map(lastSuccessAt => ({ lastSuccessAt })) } }

  for (const status of ['paid', 'open']) {
    mockApi(backups, { data: [{}, { payment: { status } }] })
    t.strictSame(await loadSetupProgress(true), { hasTestOrder: status === 'paid', lastBackupAt: times[1] })
  }
})

t.test("a URL's hash opens its view and item", async t => {
  for (const [hash, ...expected] of [
    ['#orders/7/refund', 'orders', '7', 'refund'],
    [buildHref('products', 'a/b 5%'), 'products', 'a/b 5%', null],
    ['#ship/', 'ship', null, null],
    ['#settings/staff/ana', 'settings', 'staff', 'ana'],
    ['#constructor/7', 'home', null, null],
  ]) {
    Object.assign(location, { hash })
    startRouter()
    t.strictSame([route.value.view, route.value.itemId, route.value.action], expected)
  }
})
