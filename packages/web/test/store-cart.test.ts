import { assertShape } from '../../../test/support/assert-shape.ts'
import './fixtures/browser-globals.ts'
import t from 'tap'
import { setNow } from '../../../test/support/set-now.ts'
import { getStorageKey, safeLocalStorage } from '../src/shared/storage.ts'
import { addLinkProblem, followAddLink } from '../src/storefront/checkout/add-link.ts'
import { beginCheckout, cartMessage, checkoutStatus } from '../src/storefront/checkout/begin-checkout.ts'
import {
  addToStoreCart,
  cart,
  cartCount,
  readStoredCart,
  removePaidItems,
  updateCart,
} from '../src/storefront/checkout/cart.ts'
import { canOrder, changeQuantities, reduceToAvailable, swapVariant } from '../src/storefront/checkout/cart-actions.ts'
import {
  cartItems,
  cartLines,
  loadCartItems,
  orderableLines,
  pricedCartCount,
  reducedLines,
  updateCartItem,
} from '../src/storefront/checkout/cart-items.ts'
import { cartSubtotal, cartTotal, selectedDelivery } from '../src/storefront/checkout/cart-totals.ts'
import { describeShortage } from '../src/storefront/checkout/checkout-errors.ts'
import {
  checkoutOrder,
  isOrderMissing,
  pollCheckoutOrder,
  wasPaidTooLate,
} from '../src/storefront/checkout/order-data.ts'
import {
  checkPreviousCheckout,
  hasPreviousCheckoutClosed,
  releasePreviousCheckout,
} from '../src/storefront/checkout/previous-checkout.ts'
import { findLegacyRedirect } from '../src/storefront/legacy-urls.ts'
import { getShippingNote } from '../src/storefront/pages/shipping-note.ts'
import { reloadStorefrontInfo, startStoreClock, watchStock } from '../src/storefront/state/live-data.ts'
import {
  isUpcoming,
  setPageData,
  storefrontInfo,
  storeState,
  storeTime,
  toStoreUrl,
} from '../src/storefront/state/store-info.ts'
import { createFailure, delayResponse, mockApi } from './fixtures/api.ts'
import { showTab } from './fixtures/timers.ts'

const mug = { name: 'MUG', title: 'Mug', price: 8, available: 5, inCarts: 0, limit: 10, delivery: 'ship', opens: null }
const cap = { ...mug, name: 'CAP', title: 'Cap', price: 20, limit: 2 }
const delivery = [
  { title: 'Express', countries: ['DE', 'AT'], price: 9 },
  { title: 'Standard', countries: ['DE'], price: 4 },
  { title: 'Pickup', countries: [], price: 0 },
]
const store = { state: 'open', currency: 'EUR', delivery, payMinutes: 30 }
const session = { page: 'cs_2', url: 'http://127.0.0.1/pay', total: 20 }
const stillOpen = { data: { state: 'unpaid' } }
const listItems = (...data: unknown[]) => ({ data, state: 'open' })
const readUnits = () => readStoredCart().units

t.beforeEach(() => {
  location.assign('cart')
  storefrontInfo.value = store as never
  cart.value = { units: { MUG: 2 } }
  cartItems.value = new Map(Object.entries({ MUG: mug, CAP: cap })) as never
  checkoutStatus.value = 'none'
})

t.test('adding a product that is already in the cart adds to its quantity', async t => {
  addToStoreCart('MUG', 3)
  addToStoreCart('constructor', 1)
  t.strictSame(Object.entries(readUnits()), [
    ['MUG', 5],
    ['constructor', 1],
  ])
  t.equal(cartCount.value, 6)
})

t.test('a change to the cart keeps what another tab has just saved', async t => {
  safeLocalStorage.setItem(getStorageKey('store'), JSON.stringify({ units: { MUG: 3, CAP: 1 }, country: 'AT' }))
  addToStoreCart('MUG', 1)
  t.strictSame(readStoredCart(), { units: { MUG: 4, CAP: 1 }, country: 'AT' })
})

t.test('paying removes only the paid units and their reservation', async t => {
  updateCart({ units: { MUG: 3, CAP: 1 }, country: 'AT', page: 'cs_1', kept: { MUG: 2, CAP: 2 } })
  removePaidItems(['MUG', 'CAP'].map(name => ({ name, quantity: 2 })))
  t.strictSame(readStoredCart(), { units: { MUG: 1 }, country: 'AT' })
})

t.test("a line is capped by its limit, and by the stock plus the customer's own reservation", async t => {
  t.strictSame(reducedLines.value, [])
  updateCart({ units: { MUG: 9, CAP: 3 }, kept: { MUG: 1, CAP: 1 } })
  t.equal(cartSubtotal.value, 88)
  reduceToAvailable()
  t.strictSame(readUnits(), { MUG: 6, CAP: 2 })
})

t.test("the badge counts what the cart prices, and the stored units of items that aren't loaded", async t => {
  updateCart({ units: { CAP: 3 } })
  t.strictSame([pricedCartCount.value, cartCount.value], [2, 3])

  addToStoreCart('PIN', 4)
  t.equal(pricedCartCount.value, 6)

  // A checkout is released when `cartCount` is 0, which mustn't happen because the items have sold out.
  mockApi(listItems({ ...cap, available: 0 }, null))
  await loadCartItems()
  t.strictSame([pricedCartCount.value, cartCount.value], [0, 7])
})

t.test('products that are sold out or no longer for sale keep their titles, and are not ordered', async t => {
  addToStoreCart('CAP', 1)
  mockApi(listItems(mug, cap), listItems(null, { ...cap, available: 0 }))
  await loadCartItems()
  await loadCartItems()
  t.strictSame(
    reducedLines.value.map(({ title }) => title),
    ['Mug', 'Cap'],
  )
  t.strictSame(orderableLines.value, [])
  t.equal(cartTotal.value, 0)
})

t.test('taking another variant adds all of the line’s units to that variant', async t => {
  addToStoreCart('CAP', 1)
  mockApi(listItems(cap))
  await swapVariant('MUG', 'CAP')
  t.strictSame(readUnits(), { CAP: 3 })
})

t.test('the total includes the chosen shipping method, or else the cheapest to the country', async t => {
  for (const [choice, total] of [
    [{}, 20],
    [{ delivery: 'Express' }, 25],
    [{ delivery: 'Pickup' }, 16],
    [{ country: 'AT', delivery: 'Standard' }, 25],
  ] as const) {
    cart.value = { units: { MUG: 2 }, ...choice }
    t.equal(cartTotal.value, total)
  }
  t.match(getShippingNote({ delivery: 'ship', extraShipping: 1 }), 'Shipping to Germany from €5.00.')
})

t.test('a customer in a country without shipping has to choose pickup themselves', async t => {
  updateCart({ country: 'US' })
  t.equal(selectedDelivery.value, undefined)
  t.notOk(canOrder())
  updateCart({ delivery: 'Pickup' })
  t.ok(canOrder())
})

t.test("a cart can't be ordered before it has loaded, before a launch, or in a closed store", async t => {
  changeQuantities({ NEW: 1 })
  t.notOk(canOrder())
  updateCartItem('CAP', { opens: '2999-01-01T00:00:00.000Z' })
  changeQuantities({ NEW: 0, CAP: 1 })
  t.notOk(canOrder())
  changeQuantities({ CAP: 0 })
  t.ok(canOrder())
  storefrontInfo.value = { ...storefrontInfo.value, state: 'closed' }
  t.notOk(canOrder())
})

t.test('a link adds its quantity once, up to what is available', async t => {
  for (const [quantity, units, isShort] of [
    ['-2', 3, false],
    ['3', 5, false],
    ['4', 5, true],
  ] as const) {
    changeQuantities({ MUG: 2 })
    mockApi(listItems(mug), listItems(mug))
    location.assign(`cart?add=MUG&quantity=${quantity}`)
    await followAddLink()
    await followAddLink()
    t.strictSame(readUnits(), { MUG: units })
    t.equal(addLinkProblem.value !== '', isShort)
  }
})

t.test('a checkout orders what the cart showed, once, in place of the previous checkout', async t => {
  const { requests } = mockApi(stillOpen, { data: session })
  updateCart({ page: 'cs_1' })
  const clicks = [beginCheckout(), beginCheckout()]
  changeQuantities({ MUG: 5 })
  t.notOk(canOrder())
  await Promise.all(clicks)

  t.equal(requests.length, 2)
  t.hasStrict(requests[1]?.[1], {
    lines: [{ name: 'MUG', quantity: 2, price: 8 }],
    delivery: 'Standard',
    deliveryIndex: 1,
    country: 'DE',
    instead: 'cs_1',
  })
  t.strictSame(readStoredCart(), { units: { MUG: 2 }, page: 'cs_2', kept: { MUG: 2 } })
  t.equal(location.href, session.url)
})

t.test('a customer is never sent to pay a total that differs from the one they saw', async t => {
  for (const total of [19.99, 20.01]) {
    updateCart({ page: undefined })
    mockApi({ data: { ...session, total } }, { data: store }, listItems(mug))
    await beginCheckout()
    t.not(location.href, session.url)
    t.match(cartMessage.value, 'review your total')
  }
})

/** Two mugs were ordered, and the page was closed before the response. */
function leaveUnanswered(ageMinutes = 0): void {
  const body = {
    lines: [{ name: 'MUG', quantity: 2, price: 8 }],
    delivery: 'Standard',
    deliveryIndex: 1,
    country: 'DE',
  }
  updateCart({ sent: { key: 'earlier', body, at: Date.now() - ageMinutes * 60_000 } })
}

const listKeys = (headers: Record<string, string>[]) =>
  headers.map(sent => (sent['idempotency-key'] === 'earlier' ? 'earlier' : 'new'))

t.test('an unanswered checkout counts as the customer’s own until its reservation must have ended', async t => {
  for (const [ageMinutes, quantity] of [
    [39, 2],
    [40, 0],
  ]) {
    updateCartItem('MUG', { available: 0, inCarts: 2 })
    leaveUnanswered(ageMinutes)
    t.equal(cartLines.value[0]?.quantity, quantity)
  }
})

t.test('a checkout keeps its idempotency key only while it may have reserved the items', async t => {
  leaveUnanswered()
  const { headers } = mockApi(...['TOO_MANY_REQUESTS', 'OUT_OF_STOCK', 'TOO_MANY_REQUESTS'].map(r => createFailure(r)))
  for (let click = 0; click < 3; click++) await beginCheckout()

  t.strictSame(listKeys(headers), ['earlier', 'earlier', 'new'])
  t.equal(readStoredCart().sent, undefined)
})

t.test('a cart that has changed since an unanswered checkout replaces its session', async t => {
  leaveUnanswered()
  changeQuantities({ MUG: 1 })
  const { requests, headers } = mockApi({ data: { ...session, page: 'cs_1' } }, { data: { ...session, total: 12 } })
  await beginCheckout()

  t.strictSame(listKeys(headers), ['earlier', 'new'])
  t.hasStrict(requests[1]?.[1], { lines: [{ name: 'MUG', quantity: 1 }], instead: 'cs_1' })
  t.strictSame(readStoredCart(), { units: { MUG: 1 }, page: 'cs_2', kept: { MUG: 1 } })
  t.equal(location.href, session.url)
})

t.test('a changed cart waits for an unanswered checkout only while that may hold items', async t => {
  for (const [failure, keys] of [
    [createFailure('OUT_OF_STOCK'), ['earlier', 'new']],
    [createFailure('TOO_MANY_REQUESTS', {}, 429), ['earlier', 'new']],
    [createFailure('STORE_CLOSED', { cause: 'before-launch' }), ['earlier', 'new']],
    [createFailure('PAYMENT_DOWN', {}, 503), ['earlier']],
  ] as const) {
    leaveUnanswered()
    changeQuantities({ MUG: 1 })
    const { headers } = mockApi(failure)
    await beginCheckout()
    t.strictSame(listKeys(headers), keys)
  }
})

t.test('a retry starts over by itself if the earlier checkout has ended', async t => {
  leaveUnanswered()
  const { headers } = mockApi(createFailure('WRONG_STATE'), { data: session })
  await beginCheckout()
  t.strictSame([listKeys(headers), cartMessage.value, location.href], [['earlier', 'new'], '', session.url])
})

t.test('a waiting tab doesn’t start over once another tab has replaced its checkout', async t => {
  for (const replacement of [{ page: 'cs_other' }, { sent: { key: 'other', body: { lines: [] }, at: Date.now() } }]) {
    cart.value = { units: { MUG: 2 } }
    leaveUnanswered()
    const respond = delayResponse()
    const waiting = beginCheckout()

    updateCart({ units: { MUG: 1 }, sent: undefined, ...replacement })
    const { requests } = mockApi()
    respond(createFailure('WRONG_STATE'))
    await waiting

    t.strictSame([requests, readStoredCart()], [[], { units: { MUG: 1 }, ...replacement }])
  }
})

t.test('an unanswered checkout is kept when the session that it replaces turns out to have ended', async t => {
  updateCart({ page: 'cs_1' })
  leaveUnanswered()
  mockApi({ data: { state: 'ended' } })
  await checkPreviousCheckout(true)
  t.strictSame([readStoredCart().page, readStoredCart().sent?.key], [undefined, 'earlier'])
})

t.test('a customer isn’t sent to pay if their cart changes while they wait, even at the same total', async t => {
  const respond = delayResponse()
  const waiting = beginCheckout()
  updateCartItem('CAP', { price: 16 })
  updateCart({ units: { CAP: 1 } })
  mockApi({ data: store }, listItems({ ...cap, price: 16 }))
  respond({ data: session })
  await waiting

  t.not(location.href, session.url)
  t.equal(cartMessage.value, 'Your cart has changed. Please review it.')
  t.hasStrict(readStoredCart(), { page: 'cs_2', kept: { MUG: 2 } })
})

t.test('a rejected checkout updates the prices and stock, without counting reserved units twice', async t => {
  for (const stock of [3, 1]) {
    updateCart({ units: { MUG: 4 }, kept: { MUG: 2 } })
    mockApi(createFailure('OUT_OF_STOCK', { short: [{ name: 'MUG', stock }], prices: [{ name: 'MUG', price: 9 }] }))
    await beginCheckout()
    t.hasStrict(cartLines.value, [{ quantity: stock, item: { price: 9, available: stock === 3 ? 1 : 0 } }])
  }
})

t.test('whoever loses the race for the last units is told that they are reserved', async t => {
  mockApi(createFailure('OUT_OF_STOCK', { short: [{ name: 'MUG', stock: 0 }] }))
  await beginCheckout()
  assertShape(t, reducedLines.value.map(describeShortage), [/“Mug” is reserved for another order\./])
})

t.test(
  'after an error from Stripe, the customer’s own released units don’t look reserved for another order',
  async t => {
    const respond = delayResponse()
    const waiting = beginCheckout()
    updateCartItem('MUG', { available: 0, inCarts: 2 })

    const shortages: string[] = []
    t.teardown(reducedLines.subscribe(lines => shortages.push(...lines.map(describeShortage))))
    mockApi(listItems({ ...mug, available: 2 }))
    respond(createFailure('PAYMENT_DOWN', {}, 503))
    await waiting

    t.strictSame(shortages, [])
    t.match(cartMessage.value, 'We can’t take payments right now.')
  },
)

t.test('a checkout that was already paid leads to its order, and a closed one is forgotten', async t => {
  updateCart({ page: 'cs_1', kept: { MUG: 2 } })
  mockApi(stillOpen, createFailure('ALREADY_PAID'), stillOpen, createFailure('WRONG_STATE'))
  await beginCheckout()
  t.equal(location.search, '?paid=cs_1')
  await beginCheckout()
  t.strictSame(readStoredCart(), { units: { MUG: 2 } })
})

t.test('items that were added since a checkout stay to be ordered, and its own are never ordered twice', async t => {
  const lines = [{ name: 'MUG', quantity: 2 }]
  const reload = [{ data: store }, listItems(cap)]

  for (const responses of [
    [{ data: { state: 'unpaid', isSlow: true, lines } }, ...reload, ...reload],
    [stillOpen, createFailure('ALREADY_PAID'), { data: { state: 'paid', lines } }],
  ]) {
    cart.value = { units: { MUG: 2, CAP: 1 }, page: 'cs_1', kept: { MUG: 2 } }
    mockApi(...responses)
    await beginCheckout()
    t.strictSame([readUnits(), location.search], [{ CAP: 1 }, ''])
    t.equal(cartMessage.value, 'Your cart has changed. Please review it.')
  }
})

t.test('only a cart with an earlier checkout polls it, and a failed poll changes nothing', async t => {
  const { requests } = mockApi({ data: { isOpen: true } }, createFailure('INVALID', {}, 400), {
    data: { isOpen: false },
  })
  t.strictSame([await hasPreviousCheckoutClosed(), requests], [false, []])

  updateCart({ page: 'cs_1' })
  for (const hasClosed of [false, false, true]) t.equal(await hasPreviousCheckoutClosed(), hasClosed)
})

t.test("a checkout that may have reserved items keeps its key while the store can't take payments", async t => {
  const paymentDown = () => createFailure('PAYMENT_DOWN', {}, 503)
  updateCart({ sent: undefined })
  mockApi(paymentDown())
  await beginCheckout()
  t.equal(readStoredCart().sent, undefined)

  const { headers } = mockApi(createFailure('NO_QUORUM', {}, 503), paymentDown(), paymentDown(), { data: session })
  for (let click = 0; click < 3; click++) await beginCheckout()
  t.strictSame(
    headers.map(sent => sent['idempotency-key']),
    Array(4).fill(headers[0]?.['idempotency-key']),
  )
})

t.test("a large cart's products are loaded 25 at a time", async t => {
  const items = Array.from({ length: 26 }, (_, index) => ({ ...mug, name: `MUG-${index + 1}` }))
  const { requests } = mockApi(listItems(...items.slice(0, 25)), listItems(items[25]))

  t.strictSame(await loadCartItems(items.map(({ name }) => name)), items)
  assertShape(t, requests.flat(), [/^GET \/page\/cart\?name=MUG-1&.*&name=MUG-25$/, /^GET \/page\/cart\?name=MUG-26$/])
})

t.test("the links in an older release's emails and bookmarks lead to today's pages", async t => {
  storefrontInfo.value = { ...store, policies: [{ title: 'Legal notice', link: 'legal/1' }] } as never

  for (const [page, search, hash, target] of [
    ['product', '', '#basket', 'cart'],
    ['home', '', '#page/Legal%20notice', 'legal/1'],
    ['home', '', '#page/Impressum', 'legal/1'],
    ['order', '?paid=cs_1', '#withdraw', 'withdraw?paid=cs_1'],
    ['home', '?paid=cs_1', '', 'order?paid=cs_1'],
    ['home', '', '#orders/7', 'shop#orders/7'],
    ['product', '', '#orders/7', null],
    ['home', '', '#shopping', null],
    ['home', '', '', null],
  ]) {
    location.assign(`./${search}`)
    Object.assign(location, { hash })
    t.equal(findLegacyRedirect(page), target)
  }
})

const leftCheckout = { units: { MUG: 5 }, page: 'cs_1' }
const describeOrder = (details: object) => ({ data: { lines: [{ name: 'MUG', quantity: 2 }], ...details } })

t.test("a checkout that the customer left takes its items out of the cart only if it's paid or being paid", async t => {
  for (const [response, ...expected] of [
    [describeOrder({ state: 'unpaid' }), 5, 'cs_1'],
    [describeOrder({ state: 'unpaid', isSlow: true }), 5 - 2, undefined],
    [describeOrder({ state: 'paid' }), 5 - 2, undefined],
    [describeOrder({ state: 'ended' }), 5, undefined],
    [createFailure('ORDER_NOT_FOUND', {}, 404), 5, undefined],
  ]) {
    updateCart(leftCheckout)
    mockApi(response)
    await checkPreviousCheckout(false)
    t.strictSame([readUnits().MUG, readStoredCart().page], expected)
  }
})

t.test('a customer who has paid for the checkout that they left can be sent to its order', async t => {
  Object.assign(location, { replace: location.assign })
  updateCart(leftCheckout)
  mockApi(describeOrder({ state: 'paid' }))
  await checkPreviousCheckout(true)
  t.equal(location.href, 'http://127.0.0.1/north/order?paid=cs_1')
})

t.test('a released checkout is checked again, even if the shop refuses to release it', async t => {
  updateCart(leftCheckout)
  const { requests } = mockApi(createFailure('WRONG_STATE'), describeOrder({ state: 'paid' }))
  await releasePreviousCheckout('cs_1')
  t.strictSame(requests.flat(), ['DELETE /page/checkout/cs_1', 'GET /checkout/cs_1'])
  t.strictSame(readUnits(), { MUG: 5 - 2 })
})

t.test('an order link that was cut off counts as missing without a request', async t => {
  const { requests } = mockApi()
  await pollCheckoutOrder('cs_')
  t.strictSame([isOrderMissing.value, requests], [true, []])
})

t.test('an order is polled every two seconds until its payment has an outcome, and then less often', async t => {
  const wait = showTab(t)
  updateCart(leftCheckout)
  const late = describeOrder({ state: 'refunded', isPaidTooLate: true })
  const { requests } = mockApi(describeOrder({ state: 'unpaid' }), late)
  void pollCheckoutOrder('cs_1')
  await wait(2)
  t.strictSame([checkoutOrder.value.state, wasPaidTooLate.value], ['refunded', true])

  await wait(59)
  t.equal(requests.length, 2)
})

t.test("an order that was paid in time and then refunded doesn't count as paid too late", async t => {
  const wait = showTab(t)
  updateCart(leftCheckout)
  mockApi(describeOrder({ state: 'refunded' }))
  void pollCheckoutOrder('cs_1')
  await wait(1)
  t.strictSame([checkoutOrder.value.state, cart.value.page, wasPaidTooLate.value], ['refunded', undefined, false])
})

t.test('a store opens at its launch time without asking the server', async t => {
  const opens = '2026-12-21T09:00:00+13:00'
  storefrontInfo.value = { ...store, state: 'soon', opens }
  for (const [time, ...expected] of [
    [Date.parse(opens) - 1, 'soon', true],
    [Date.parse(opens), 'open', false],
    [null, 'soon', true],
  ]) {
    storeTime.value = time
    t.strictSame([storeState.value, isUpcoming(opens)], expected)
  }
})

t.test("a link keeps its own query, and the visitor's language only if they chose one", async t => {
  setPageData({ store, keepsLanguage: true })
  t.equal(toStoreUrl('order?paid=cs_1', { q: 'a&b' }), 'order?paid=cs_1&lang=en&q=a%26b')
  setPageData({ store, keepsLanguage: false })
  t.equal(toStoreUrl(''), './')
})

t.test("reloading the store's settings keeps the images that the page shows", async t => {
  storefrontInfo.value = { ...store, logo: 'old logo' }
  mockApi({ data: { state: 'closed', logo: 'new logo', now: Date.now() } })
  await reloadStorefrontInfo()
  t.hasStrict(storefrontInfo.value, { state: 'closed', logo: 'old logo', currency: 'EUR' })
})

t.test('stock is polled with its ETag, and only a new response is reported', async t => {
  const wait = showTab(t)
  t.intercept(Math, 'random', { value: () => 0.5 })
  const stock = { state: 'open', listings: [{ available: 3 }] }
  const { headers } = mockApi(
    Response.json({ data: stock }, { headers: { etag: '"7"' } }),
    new Response(null, { status: 304 }),
  )
  const onChange = t.captureFn(() => {})
  t.teardown(watchStock(new URLSearchParams({ listing: 'mug' }), onChange))
  await wait(4)

  t.strictSame(headers, [{}, { 'if-none-match': '"7"' }])
  t.strictSame(onChange.args(), [[stock]])
})

t.test("the store's clock follows the server's, and ignores a Date header that is missing or close", async t => {
  const wait = showTab(t)
  const now = Date.parse('2027-01-01T12:00:00Z')
  setNow(t, () => now)
  const intervals = t.capture(globalThis, 'setInterval')
  t.teardown(() => {
    storeTime.value = null
  })

  mockApi({ data: { now: now + 5000 } })
  await reloadStorefrontInfo()
  startStoreClock()
  t.equal(storeTime.value, now + 5000)

  const [[tick]] = intervals.args()
  const dated = (offsetMs: number) => ({ date: new Date(now + offsetMs).toUTCString() })
  for (const [headers, offsetMs] of [
    [dated(60_000), 60_000],
    [dated(61_000), 60_000],
    [{}, 60_000],
    [dated(-30_000), -30_000],
  ] as const) {
    mockApi(new Response(null, { status: 304, headers }))
    const stop = watchStock(new URLSearchParams({ listing: 'mug' }), () => {})
    await wait(0)
    stop()
    tick()
    t.equal(storeTime.value, now + offsetMs)
  }
})

t.test("the store's settings are reloaded when a stock poll reports another state", async t => {
  const wait = showTab(t)
  mockApi({ data: { state: 'closed' } }, { data: { state: 'closed', now: Date.now() } })
  t.teardown(watchStock(new URLSearchParams({ listing: 'mug' }), () => {}))
  await wait(0)
  t.equal(storeState.value, 'closed')
})
