import './fixtures/browser-globals.ts'
import t from 'tap'
import { countUnits, createBuyerMatcher, groupBuyers, listGuestWarnings } from '../src/admin/buyers/guests.ts'
import { putNotesFirst } from '../src/admin/buyers/product-orders.ts'

const variants = [
  { name: 'FRI', label: 'Friday' },
  { name: 'SAT', label: 'Saturday' },
]
const line = (name: string, quantity = 1, returned = 0) => ({ name, price: 10, quantity, returned })
const paid = { status: 'paid', amount: 10 }

function group(...orders: object[]) {
  const defaults = { key: 'store cart', state: 'placed', total: 10, lines: [line('FRI')], payment: paid }
  const rows = orders.map((order, index) => ({ order: { number: index + 1, ...defaults, ...order } }))
  return groupBuyers({ rows, replacements: new Map() } as never, variants)
}

const listNumbers = rows => rows.map(({ order }) => order.number)

t.test('buyers are sorted by name whatever its case and accents, with nameless ones last', async t => {
  const names = [undefined, 'Zoe', 'émile', 'adam', undefined, 'Eve', 'Adam']
  const { guests } = group(...names.map(name => ({ buyer: name && { name } })))
  t.strictSame(listNumbers(guests), [4, 7, 3, 6, 2, 1, 5])
})

t.test('a buyer has the chosen variants that they have not returned', async t => {
  const { guests } = group({ lines: [line('LP', 5), line('SAT', 3, 1), line('FRI')] }, { lines: [line('SAT', 4)] })

  t.strictSame(guests[0].items, [
    { name: 'FRI', label: 'Friday', units: 1 },
    { name: 'SAT', label: 'Saturday', units: 2 },
  ])
  t.equal(countUnits(guests), 7)
  t.equal(countUnits(guests, 'SAT'), 6)
})

t.test('carts in checkout and orders with nothing left are no guests, but unpaid orders are', async t => {
  const { guests, inCheckout, former } = group(
    { state: 'held', payment: { status: 'processing' } },
    { state: 'held', key: 'page-1', payment: undefined },
    { state: 'held', payment: { status: 'open' } },
    { state: 'cancelled', paidAt: '2026-12-01T00:00:00Z' },
    { lines: [line('FRI', 1, 1), line('LP')] },
    { payment: { ...paid, pendingRefunds: 10 } },
  )

  t.strictSame([guests, inCheckout, former].map(listNumbers), [[1, 2], [3], [4, 5, 6]])
})

t.test('a guest is marked for a withdrawal or a dispute until it is resolved', async t => {
  const withdrawnAt = '2026-12-02T00:00:00Z'
  const warn = (payment: object, overrides: object = {}) => {
    const order = { state: 'placed', total: 10, lines: [line('FRI')], payment: { ...paid, ...payment }, ...overrides }
    return listGuestWarnings({ order, plan: { status: 'review' } } as never)
  }

  t.strictSame(warn({}), [])
  t.strictSame(warn({ withdrawnAt }), ['Withdrawn'])
  t.strictSame(warn({ withdrawnAt }, { packed: true }), ['Withdrawn'])
  t.strictSame(warn({ withdrawnAt, withdrawals: [{ at: withdrawnAt, isPartial: true }] }), ['Partly withdrawn'])
  t.strictSame(warn({ withdrawnAt, withdrawalResolvedAt: '2026-12-03T00:00:00Z' }), [])
  t.strictSame(warn({ dispute: {} }), ['Disputed'])
  t.strictSame(warn({ withdrawnAt, dispute: {} }), ['Withdrawn', 'Disputed'])
  t.strictSame(warn({ chargedBack: 10 }), ['Lost dispute'])
})

t.test('the search finds any part of a name, whatever its case and accents, and an order number', async t => {
  const { guests } = group(...['Émile Zola', 'Jana Müller', 'Zoe Miller'].map(name => ({ buyer: { name } })), {})
  const search = (query: string) => listNumbers(guests.filter(createBuyerMatcher(query)))

  t.strictSame(search(''), [1, 2, 3, 4])
  t.strictSame(search('zo'), [1, 3])
  t.strictSame(search('zola emile'), [1])
  t.strictSame(search('mueller'), [2])
  t.strictSame(search('#4'), [4])
  t.strictSame(search('Kim'), [])
})

t.test('a refund lists the orders with a note first, and otherwise keeps their order', async t => {
  const { guests } = group({}, { note: 'Moved to Sunday' }, { note: '' }, { data: { note: 'Wheelchair' } })
  t.strictSame(listNumbers(putNotesFirst(guests)), [2, 4, 1, 3])
})
