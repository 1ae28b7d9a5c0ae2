import './fixtures/browser-globals.ts'
import t from 'tap'
import { describeOrderStatus } from '../src/storefront/checkout/order-wording.ts'
import { storefrontInfo } from '../src/storefront/state/store-info.ts'

storefrontInfo.value = { currency: 'EUR' } as never

t.test("a buyer isn't told to wait for money that staff have paid them", async t => {
  const describe = (refunded: number, refundedOutside?: number) =>
    describeOrderStatus({ state: 'refunded', total: 29, refunded, refundedOutside } as never)[1]?.trim()

  t.match(describe(29), /^\D*29\.00 is on its way/)
  t.match(describe(29, 10), /^We paid \D*10\.00 back to you directly\. \D*19\.00 is on its way/)
  t.match(describe(29, 29), /^We paid \D*29\.00 back to you directly\.$/)
})

t.test("a canceled order's page promises only the money that is on its way", async t => {
  const describe = (amounts: object): string[] =>
    describeOrderStatus({ state: 'refunded', total: 29, refunded: 0, ...amounts } as never).map(text => text.trim())
  const onItsWay = (amount: string): string =>
    `${amount} is on its way back to you. It can take up to 10 business days.`

  t.strictSame(describe({ pendingRefunds: 0 }), [
    'Your order was canceled',
    'No refund is on its way right now. If you expect one, please contact us.',
  ])
  t.strictSame(describe({ refunded: 10, pendingRefunds: 0 }), ['Your order was canceled', onItsWay('€10.00')])
  t.strictSame(describe({ refunded: 10, pendingRefunds: 19 }), ['Your order was refunded', onItsWay('€29.00')])
  t.strictSame(describe({ total: 0, pendingRefunds: 0 }), ['Your order was canceled', ''], 'a free order')
})

t.test("a shipped order's heading follows its returns and replacements", async t => {
  const parcel = (returned: number) => ({ lines: [{ quantity: 2, returned }], shippedAt: '2027-01-02T12:00:00Z' })
  const waiting = { ...parcel(0), shippedAt: null }
  const order = { state: 'packed', needsShipping: true, withdrawals: [], delivery: {} }

  for (const [returned, replacements, heading] of [
    [1, undefined, 'Your order is on its way'],
    [2, undefined, 'We received your return'],
    [2, [waiting], 'We’re preparing your replacement'],
    [0, [waiting, parcel(0)], 'We’re preparing your replacement'],
    [0, [parcel(0)], 'Your replacement is on its way'],
    [2, [parcel(0)], 'Your replacement is on its way'],
    [2, [parcel(0), parcel(2)], 'We received your return'],
  ] as const) {
    t.strictSame(describeOrderStatus({ ...order, ...parcel(returned), replacements } as never), [heading])
  }
})

t.test('after an exchange, the heading claims a return only if an item came back', async t => {
  const order = { state: 'packed', needsShipping: true, withdrawals: [], delivery: {} }
  const describe = (returned: object[], notSent: object[]) =>
    describeOrderStatus({ ...order, lines: [{ quantity: 1, returned: 1 }], takenBack: { returned, notSent } } as never)
  const oneL = [{ name: 'L', quantity: 1 }]

  t.strictSame(describe(oneL, []), ['We received your return'])
  t.strictSame(describe([], oneL), ['Your replacement was canceled'])
  t.strictSame(describe([], []), ['Your order is on its way'])
})

t.test('an order without a payment says what became of its bank debit', async t => {
  const describe = (debit: object) => describeOrderStatus({ state: 'ended', ...debit } as never).join('. ')

  t.equal(describe({}), 'This order wasn’t completed. You weren’t charged.')
  t.equal(
    describe({ isSlow: true }),
    'Your order was canceled. If your bank still completes the payment, we’ll refund it.',
  )
  t.equal(describe({ hasDebitFailed: true }), 'Your payment didn’t go through. You weren’t charged.')
})

t.test('a pending debit promises no reservation, because it can outlast one', async t => {
  t.strictSame(describeOrderStatus({ state: 'unpaid', isSlow: true, withdrawals: [] } as never), [
    'Thank you! We got your order.',
    'Your bank needs a few days to process the payment.',
  ])
})
