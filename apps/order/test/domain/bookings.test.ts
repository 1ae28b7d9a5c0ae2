import { calculateOrderTotal, type OrderLogEvent, sumAmounts } from '@bazaar/contract'
import t from 'tap'
import { listBookings } from '../../src/domain/queries/bookings.ts'

const shipping = { title: 'Shipping', price: 5.9 }

function createOrder(extras: { title: string; price: number }[], payment?: object) {
  const lines = [{ name: 'LP', quantity: 2, price: 24, returned: 0 }]
  return { type: 'order', number: 1, state: 'placed', paid: 1, before: 1, lines, extras, payment } as OrderLogEvent
}

/** What each refund reverses, given the order's refunded total after each one. */
function reverse(order: OrderLogEvent, totals: number[]) {
  return totals.map((refunded, index) => {
    const previous = { ...order, refunded: totals[index - 1] ?? 0 }
    return listBookings({ ...order, refunded, change: { refunded } }, previous)[0]?.reversedExtras ?? []
  })
}

t.test('a refund counts toward the items first and shipping last', async t => {
  t.strictSame(reverse(createOrder([shipping]), [24, 50, 53.9]), [
    [],
    [{ title: 'Shipping', price: -2 }],
    [{ title: 'Shipping', price: -3.9 }],
  ])
})

t.test('what exceeds the returned items counts toward shipping, and only once', async t => {
  const order = createOrder([shipping])
  const withReturns = (returned: number) => order.lines.map(line => ({ ...line, returned }))
  t.strictSame(reverse({ ...order, lines: withReturns(1) }, [29.9]), [[{ title: 'Shipping', price: -5.9 }]])

  const second = { ...order, lines: withReturns(2), refunded: 53.9, change: { refunded: 53.9 } }
  const [booking] = listBookings(second, { refunded: 29.9, refundedLines: withReturns(1) })
  t.strictSame([booking?.amount, booking?.reversedExtras], [-24, undefined])
})

t.test('a refund that fails charges the shipping again', async t => {
  t.strictSame(reverse(createOrder([shipping]), [53.9, 0])[1], [shipping])
})

t.test("a refund takes its share of the discount and of Stripe's tax", async t => {
  const extras = [
    { title: 'Discount', price: -8 },
    { title: 'Tax', price: 4 },
  ]
  t.strictSame(reverse(createOrder(extras, { status: 'paid', amount: 44, tax: 4 }), [22]), [
    [
      { title: 'Discount', price: 4 },
      { title: 'Tax', price: -2 },
    ],
  ])
})

t.test('a series of refunds that ends with the whole amount reverses each adjustment exactly', async t => {
  for (const discount of [0.01, 7.77, 48, 50]) {
    const order = createOrder([shipping, { title: 'Coupon', price: -discount }])
    const total = calculateOrderTotal(order)
    const partialTotals = [0.01, 3.33, 1, 39.99, 41.07, 53.88].filter(amount => amount < total)

    const reversed = reverse(order, [...partialTotals, total]).flat()
    const sumOf = (title: string) =>
      sumAmounts(reversed.filter(extra => extra.title === title).map(({ price }) => price))
    t.strictSame([sumOf('Shipping'), sumOf('Coupon')], [-5.9, discount], `with a discount of ${discount}`)
  }
})
