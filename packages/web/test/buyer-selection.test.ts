import './fixtures/browser-globals.ts'
import t from 'tap'
import { getBuyerSelection } from '../src/admin/buyers/buyer-selection.ts'
import { planProductRefund } from '../src/admin/buyers/product-refund-plan.ts'

const variants = [
  { name: 'FRI', values: ['Friday'] },
  { name: 'SAT', values: ['Saturday'] },
]
const select = (id: string, key = 'FRI') => getBuyerSelection({ key, title: id, listing: { id, variants } } as never)

const line = (name: string, returned = 0, price = 30) => ({ name, price, quantity: 1, returned })

/** By default, the order has a ticket for Friday and a record, which were paid through Stripe. */
function createRow({ number = 1, paid = 60, payment = {}, ...overrides } = {}) {
  const order = {
    number,
    key: 'store cart',
    state: 'placed',
    paidAt: '2026-12-01T00:00:00Z',
    packed: false,
    lines: [line('FRI'), line('LP')],
    total: paid,
    payment: payment === null ? undefined : { status: 'paid', isTest: false, amount: paid, ...payment },
    ...overrides,
  } as never
  return { order, plan: planProductRefund(order, ['FRI', 'SAT']) }
}

const returned = { lines: [line('FRI', 1), line('LP')] }
const startsChecked = (order: object) => select('untouched').has(createRow(order))

t.test('each product keeps its own choices, whichever of its variants comes first', async t => {
  const rows = [1, 2].map(number => createRow({ number }))
  select('concert').setVariant('SAT', false)
  select('concert').setOrders([rows[1]], false)
  select('concert').setArchiving(false)

  const reopened = select('concert', 'SAT')
  t.strictSame(reopened.skus, ['FRI'])
  t.strictSame([...rows, createRow({ number: 3 })].map(reopened.has), [true, false, true])
  t.equal(reopened.wantsArchiving, false)

  const other = select('play')
  t.strictSame(other.skus, ['FRI', 'SAT'])
  t.strictSame(rows.map(other.has), [true, true])
  t.equal(other.wantsArchiving, true)
})

t.test('an order starts unchecked if its chosen items were all returned and settled', async t => {
  t.equal(startsChecked({ ...returned, waived: 30 }), false)
  t.equal(startsChecked({ ...returned, waived: 30, key: 'page-1', payment: null }), false)
  t.equal(startsChecked({ ...returned, refunded: 30 }), false)

  t.equal(startsChecked({ ...returned, waived: 10 }), true, 'some money is still due')
  t.equal(startsChecked({ lines: [line('FRI', 1), line('SAT')], waived: 30 }), true, 'a ticket is left')
  t.equal(startsChecked({ lines: [line('FRI'), line('LP', 1)], waived: 30 }), true, 'only the record was settled')
})

t.test('an order that a run left unfinished starts checked', async t => {
  t.equal(startsChecked(returned), true)
  t.equal(startsChecked({ ...returned, payment: { failedRefund: { total: 30 } } }), true)
  t.equal(startsChecked({ paid: 30, lines: [line('FRI', 1)], payment: { pendingRefunds: 30 } }), true)

  const freeWithFee = { paid: 2, lines: [line('FRI', 1, 0)] }
  t.equal(startsChecked(freeWithFee), true)
  t.equal(startsChecked({ ...freeWithFee, payment: { unconfirmedRefund: { amount: 2 } } }), true)
})

t.test('only the orders that would otherwise be included count as left out', async t => {
  const rows = [createRow(), createRow({ number: 2 }), createRow({ number: 3, ...returned, refunded: 30 })]
  select('gala').setOrders(rows.slice(1), false)
  t.equal(select('gala').countLeftOut(rows), 1)
})

t.test('an order that is checked again drops out once it is refunded, unless it is checked after that', async t => {
  const refunded = createRow({ ...returned, refunded: 30 })
  select('revue').setOrders([createRow()], false)
  select('revue').setOrders([createRow()], true)
  t.strictSame([createRow(), refunded].map(select('revue').has), [true, false])

  select('revue').setOrders([refunded], true)
  t.equal(select('revue').has(refunded), true)
})

const bothReturned = (price: number) => ({ paid: 30 + price, lines: [line('FRI', 1), line('LP', 1, price)] })

t.test('an order starts unchecked if what it is owed is for another item', async t => {
  for (const price of [20, 50]) {
    t.equal(startsChecked({ ...bothReturned(price), refunded: 30 }), false, `refunded, and ${price} is due`)
    t.equal(startsChecked({ ...bothReturned(price), waived: 30 }), false, `waived, and ${price} is due`)
    t.equal(startsChecked(bothReturned(price)), true, 'both are due')
  }

  const canceled = { paid: 50, lines: [line('FRI', 1), line('LP', 0, 20)], refunded: 30, state: 'cancelled' }
  t.equal(startsChecked(canceled), false, 'the record was canceled')
  for (const price of [20, 50]) {
    t.equal(startsChecked({ ...bothReturned(price), refunded: price }), true, 'only the ticket is due')
  }
})

t.test('an interrupted run finds its order, even if a refunded record cost as much as the ticket', async t => {
  const row = createRow({ ...bothReturned(30), refunded: 30 })
  t.equal(select('tour').has(row), true)
  t.hasStrict(row.plan, { status: 'ready', amount: 30 })
})

t.test('an order starts checked if the ticket may be among what it is owed, or a refund has failed', async t => {
  const lines = [line('FRI', 1), line('LP', 1, 50), line('CD', 1, 10)]
  t.equal(startsChecked({ paid: 90, lines, refunded: 50 }), true)
  t.equal(startsChecked({ ...bothReturned(20), refunded: 30, payment: { failedRefund: { total: 50 } } }), true)
})

t.test('the choices for a bare SKU hold once it has a listing, and can be changed there', async t => {
  const bare = () => getBuyerSelection({ key: 'SUN', title: 'Sunday' } as never)
  const listing = { id: 'matinee', variants: [...variants, { name: 'SUN', values: ['Sunday'] }] }
  const listed = () => getBuyerSelection({ key: 'FRI', title: 'Matinee', listing } as never)
  const row = createRow()

  bare().setOrders([row], false)
  bare().setArchiving(false)
  t.strictSame([listed().has(row), listed().wantsArchiving], [false, false])

  listed().setOrders([row], true)
  t.strictSame([listed().has(row), listed().wantsArchiving], [true, false])
})
