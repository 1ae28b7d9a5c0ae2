import './fixtures/browser-globals.ts'
import type { OrderWithBuyer } from '@bazaar/contract'
import t from 'tap'
import { customerOrders, customerSearches } from '../../../test/support/store/customer-searches.ts'
import { parcelBuyers, parcelSearches } from '../../../test/support/store/parcel-searches.ts'
import { createQueryMatcher, fetchOrderPage, newestCursor } from '../src/admin/orders/model/order-query.ts'
import { parseOrderSearch } from '../src/admin/orders/model/order-search.ts'
import { openAdmin } from './fixtures/admin.ts'

openAdmin()

const details = { state: 'placed', createdAt: '2020-01-01T12:00:00Z', lines: [{ name: 'MUG', quantity: 1 }] }
const orders = parcelBuyers.map((buyer, index) => ({ ...details, number: index + 1, buyer }) as OrderWithBuyer)

const toQuery = (text: string) => ({ text, tab: 'all', period: 'any', channel: 'all', showsAbandoned: false }) as const
const toNumbers = (found: readonly OrderWithBuyer[]) => found.map(({ number }) => number)

t.test('the instant filter finds the same streets and phone numbers as the server', async t => {
  for (const [search, numbers] of parcelSearches) {
    t.strictSame(toNumbers(orders.filter(createQueryMatcher(toQuery(search)))), numbers, search)
  }
})

t.test('the instant filter finds the same email addresses and products as the server', async t => {
  const loaded = customerOrders.map(({ product, ...order }, index) => {
    return { ...details, ...order, number: index + 1, lines: [{ name: product, quantity: 1 }] } as OrderWithBuyer
  })

  for (const [search, numbers] of Object.entries(customerSearches)) {
    t.strictSame(toNumbers(loaded.filter(parseOrderSearch(search).matches)), numbers, search)
  }
})

t.test('a street that reads like a date is fetched whatever the order’s date', async t => {
  globalThis.fetch = async url => {
    const { searchParams } = new URL(String(url), location.href)
    const isUndatedSearch = searchParams.has('search') && !searchParams.has('from')
    return Response.json({ data: isUndatedSearch ? orders : [], next: null })
  }

  const { data } = await fetchOrderPage(toQuery('12 May Street'), newestCursor, 50)
  t.strictSame(toNumbers(data), [5])
})

t.test('a date in a product’s title finds its orders whatever their date', async t => {
  const tickets = ['Launch, May 1', 'Launch, May 15', 'Friday Jazz', 'Launch'].map(
    (title, index) => ({ ...details, number: index + 1, lines: [{ name: 'TIX', title }] }) as OrderWithBuyer,
  )
  const find = (search: string) => toNumbers(tickets.filter(createQueryMatcher(toQuery(search))))

  t.strictSame(find('Launch, May 1'), [1])
  t.strictSame(find('may 15'), [2])
  t.strictSame(find('friday jazz'), [3])
  t.strictSame(find('launch 2020-01-02'), [1, 2, 4], 'the day of the orders in the shop’s time zone')
})
