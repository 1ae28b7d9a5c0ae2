import { type DeliveryLine, getHoldReason, hasOpenWithdrawal, type ShippingMethod } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { findCartItems } from '../../../../src/features/online-store/checkout/cart-items.ts'
import { chooseShipping } from '../../../../src/features/online-store/checkout/shipping-choice.ts'
import { addWithdrawal, describeWithdrawals } from '../../../../src/features/online-store/checkout/withdrawals.ts'
import { getOrderAlerts } from '../../../../src/features/online-store/payments/order-alerts.ts'
import type { StoreOrder } from '../../../../src/features/online-store/payments/settlement-types.ts'
import { addWithdrawnItems, eraseBuyer } from '../../../../src/orders/buyers/buyer-entry.ts'

const methods: ShippingMethod[] = [
  { title: 'Standard', countries: ['DE', 'AT'], price: 4.9, extraItemPrice: 1 },
  { title: 'Standard', countries: ['US', 'UK', 'AT'], price: 18 },
  { title: 'At the show', countries: [], price: 0 },
]

const shirt: DeliveryLine = { quantity: 2, delivery: 'ship' }
const ticket: DeliveryLine = { quantity: 5, delivery: 'none' }
const drum: DeliveryLine = { quantity: 1, delivery: 'pickup' }

t.test('shipping above the highest price is the fault of the cart', async t => {
  const getPrice = (extraShipping: number) =>
    chooseShipping([{ title: 'Freight', countries: ['VN'], price: 0 }], [{ ...shirt, extraShipping }], {})?.price
  const error = { reason: 'INVALID', details: { cause: 'maximum-total' } }

  t.equal(getPrice(40_000_000), 80_000_000)
  t.throws(() => getPrice(60_000_000), error)
})

t.test('of two methods with one title, the one that the buyer chose is charged', async t => {
  const getPrice = (choice: object) => chooseShipping(methods, [shirt], { delivery: 'Standard', ...choice })?.price

  t.equal(getPrice({}), 5.9, '4.90, and 1.00 for the second shirt')
  t.equal(getPrice({ country: 'US' }), 18)
  t.equal(getPrice({ country: 'AT', deliveryIndex: 1 }), 18)
  t.equal(getPrice({ country: 'US', deliveryIndex: 0 }), 18, "an index can't buy another country's price")
  t.equal(getPrice({ deliveryIndex: 2 }), 5.9, 'the title wins after the methods were reordered')
})

t.test('extra shipping is added per unit to every shipping method, but not to pickup', async t => {
  const lines = [{ ...shirt, quantity: 3, extraShipping: 0.1 }, shirt, { ...ticket, extraShipping: 50 }]
  const prices = [0, 1, 2].map(deliveryIndex => chooseShipping(methods, lines, { deliveryIndex })?.price)

  // Five shirts are shipped, three of them with extra shipping: 4.90 + 4 × 1.00 + 0.30, and 18.00 + 0.30.
  t.strictSame(prices, [9.2, 18.3, 0])
})

t.test('Stripe gets only the chosen country, and only codes that it knows', async t => {
  t.strictSame(chooseShipping(methods, [shirt], { country: 'GB' }), { title: 'Standard', price: 18, countries: ['GB'] })
  t.strictSame(chooseShipping(methods, [shirt], { deliveryIndex: 1 })?.countries, ['US', 'GB', 'AT'])
  t.strictSame(chooseShipping(methods, [shirt], { delivery: 'At the show', country: 'JP' })?.countries, [])
})

t.test("a choice that can't deliver the cart is rejected, and never replaced by a pickup", async t => {
  t.throws(() => chooseShipping(methods, [shirt], { country: 'JP' }), { details: { cause: 'country' } })
  t.throws(() => chooseShipping(methods, [shirt], { delivery: 'Express' }), { details: { cause: 'delivery' } })
  t.throws(() => chooseShipping(methods, [shirt], { deliveryIndex: 7 }), /deliveryIndex must be one of 0, 1, 2/)
  t.throws(() => chooseShipping(methods, [shirt, drum], { delivery: 'Standard' }), /pickup only/)
})

t.test("the items decide what a cart needs, even if the store doesn't offer it", async t => {
  t.equal(chooseShipping(methods, [shirt, ticket], {})?.price, 5.9)
  t.equal(chooseShipping(methods, [ticket], { delivery: 'Standard', country: 'JP' }), null)
  t.equal(chooseShipping(methods, [shirt, drum], { country: 'DE' })?.title, 'At the show')
  t.strictSame(chooseShipping(methods.slice(0, 2), [drum], {}), { title: 'Pickup', price: 0, countries: [] })
})

t.test('a store without a rate or a pickup location sells only what needs no parcel', async t => {
  t.throws(() => chooseShipping([], [shirt, ticket], {}), { details: { cause: 'delivery' } })
  t.equal(chooseShipping([], [ticket], {}), null)
  t.equal(chooseShipping([], [drum], {})?.title, 'Pickup')
})

const paidOrder = {
  number: 7,
  state: 'placed',
  packed: false,
  updated: 0,
  lines: [{ name: 'LP', quantity: 3, price: 10, returned: 0 }],
  payment: { sessionId: 'cs_1', status: 'paid', isTest: false, amount: 30 },
} as unknown as StoreOrder

const onDay = (day: number) => new Date(Date.UTC(2027, 2, day)).toISOString()

function withdraw(order: StoreOrder, day: number, isPartial: boolean): StoreOrder {
  return { ...order, payment: addWithdrawal(order, { at: onDay(day), isPartial }) ?? order.payment }
}

t.test('a partial withdrawal names no amount, and holds the order only until it is settled', async t => {
  const withdrawn = withdraw(paidOrder, 1, true)
  const [alert] = getOrderAlerts(withdrawn, 0)
  t.hasStrict(alert, { cause: 'partial', deadline: onDay(15) })
  t.equal(alert?.amount, undefined)
  t.equal(getHoldReason(withdrawn), 'withdrawn')

  const refunded = { ...withdrawn, refunded: 10, paid: 1, lines: [{ name: 'LP', quantity: 3, price: 10, returned: 1 }] }
  t.equal(getHoldReason(refunded), null)
})

t.test('a withdrawal from the whole order holds it until it is resolved', async t => {
  const withdrawn = withdraw(paidOrder, 1, false)
  t.equal(getHoldReason(withdrawn), 'withdrawn')
  t.equal(getHoldReason({ ...withdrawn, payment: { ...withdrawn.payment, withdrawalResolvedAt: onDay(2) } }), null)
})

t.test('a second withdrawal keeps the open deadline, or reopens the order with its own', async t => {
  const first = withdraw(paidOrder, 1, true)
  assertShape(t, getOrderAlerts(withdraw(first, 5, true), 0), [{ deadline: onDay(15) }])

  const resolved = { ...first, payment: { ...first.payment, withdrawalResolvedAt: onDay(2) } }
  t.notOk(hasOpenWithdrawal(resolved))
  assertShape(t, getOrderAlerts(withdraw(resolved, 5, true), 0), [{ cause: 'partial', deadline: onDay(19) }])
  assertShape(t, getOrderAlerts(withdraw(resolved, 5, false), 0), [
    { cause: 'unshipped', amount: 30, deadline: onDay(19) },
  ])
})

t.test('a retry adds nothing, and the limit covers partial and whole withdrawals', async t => {
  t.equal(addWithdrawal(withdraw(paidOrder, 1, true), { at: onDay(1), isPartial: true }), null)
  t.equal(addWithdrawal(withdraw(paidOrder, 1, false), { at: onDay(2), isPartial: true }), null)

  let order = paidOrder
  for (let day = 1; day <= 10; day++) order = withdraw(order, day, true)
  t.throws(() => withdraw(order, 11, true), { details: { cause: 'withdrawal-limit' } })
  t.throws(() => withdraw(order, 11, false), { details: { cause: 'withdrawal-limit' } })
})

t.test('a resolved withdrawal from the whole order covers no later one, and holds nothing', async t => {
  const first = withdraw(paidOrder, 1, false)
  const resolved = { ...first, payment: { ...first.payment, withdrawalResolvedAt: onDay(2) } }

  const again = withdraw(resolved, 5, false)
  assertShape(t, getOrderAlerts(again, 0), [{ amount: 30, deadline: onDay(19) }])
  t.equal(addWithdrawal(again, { at: onDay(6), isPartial: false }), null)
  t.strictSame(describeWithdrawals(again), [
    { at: onDay(1), isPartial: false, items: null, isResolved: true },
    { at: onDay(5), isPartial: false, items: null },
  ])

  const partial = withdraw(withdraw(resolved, 5, true), 6, true)
  t.equal(partial.payment.withdrawals?.length, 3)
  const lines = [{ name: 'LP', quantity: 3, price: 10, returned: 1 }]
  t.equal(getHoldReason({ ...partial, refunded: 10, paid: 1, lines }), null)
})

t.test('a customer can withdraw from what they kept after a refunded return, but not after a full refund', async t => {
  const refund = (returned: number, refunded: number) => {
    const lines = [{ name: 'LP', quantity: 3, price: 10, returned }]
    return { ...withdraw(paidOrder, 1, false), packed: true, paid: 1, refunded, lines }
  }

  for (const isPartial of [false, true]) {
    t.equal(withdraw(refund(1, 10), 5, isPartial).payment.withdrawals?.length, 2)
    for (const order of [refund(1, 0), refund(3, 30), refund(0, 30)]) {
      t.equal(addWithdrawal(order, { at: onDay(5), isPartial }), null)
    }
  }
})

t.test('the same words are a retry only for a while, and are erased with the buyer', async t => {
  const entry = addWithdrawnItems({}, { at: onDay(1), items: 'One LP' }, [])
  const repeat = { at: '2027-03-01T00:05:00.000Z', items: 'One LP' }
  t.equal(addWithdrawnItems(entry, repeat, []), entry)
  t.equal(addWithdrawnItems(entry, repeat, [onDay(1)]).withdrawnItems?.length, 2, 'once the first is resolved')
  t.equal(addWithdrawnItems(entry, { at: onDay(2), items: 'One LP' }, []).withdrawnItems?.length, 2)

  const erased = eraseBuyer(entry, { at: onDay(3), by: null })
  t.equal(erased.withdrawnItems, undefined)
  t.equal(eraseBuyer(erased, { at: onDay(4), by: null }), erased)

  const later = { at: onDay(4), items: 'Another' }
  const withdrawnAgain = addWithdrawnItems(erased, later, [])
  t.strictSame(withdrawnAgain, { ...erased, withdrawnItems: [later] }, 'the seller gets the words of an erased buyer')
  t.equal(eraseBuyer(withdrawnAgain, { at: onDay(5), by: null }).withdrawnItems, undefined)
})

t.test('an order keeps the words of its first 20 withdrawals', async t => {
  const withdrawals = Array.from({ length: 21 }, (_, index) => ({ at: onDay(1), items: `LP ${index}` }))
  const entry = withdrawals.reduce((entry, added) => addWithdrawnItems(entry, added, []), {})
  t.strictSame(entry, { withdrawnItems: withdrawals.slice(0, 20) })
})

t.test('a cart hides drafts, shows the lower limit, and offers the next size for a sold-out one', async t => {
  const variants = Object.entries({ S: 1, M: 0, L: 0, XL: 1 }).map(([name, available]) => ({
    name,
    available,
    values: [name],
  }))
  const deps = {
    store: { settings: { maxItemsPerProduct: 10 } },
    listings: {
      findBySku: (name: string) => ({ isDraft: name === 'draft', opens: null, variant: { values: [name] } }),
      get: async () => ({ variants }),
    },
    cache: { getProduct: async (name: string) => (name === 'M' ? { quantity: 0, perCustomer: 2 } : { quantity: 1 }) },
  }

  const [draft, small, medium] = await findCartItems(deps as never, ['draft', 'S', 'M'])
  t.equal(draft, null)
  t.strictSame([small?.limit, small?.alternative], [10, undefined])
  t.strictSame([medium?.limit, medium?.alternative?.name], [2, 'XL'])
})
