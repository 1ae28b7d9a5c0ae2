import { type BuyerEntry, type LogEntry, maxNumbersPerQuery, systemClock } from '@bazaar/contract'
import { parseSearch } from '@bazaar/contract/rules/order-search'
import { toSearchText } from '@bazaar/contract/rules/search-text'
import t from 'tap'
import { customerOrders, customerSearches } from '../../../../test/support/store/customer-searches.ts'
import { parcelBuyers, parcelSearches } from '../../../../test/support/store/parcel-searches.ts'
import { correctBuyer, eraseBuyer } from '../../src/orders/buyers/buyer-entry.ts'
import { OrderSearch } from '../../src/orders/buyers/order-search.ts'
import { maxSearchableOrders, SearchIndex } from '../../src/orders/buyers/search-index.ts'

function order(number: number, name: string, fields = {}): LogEntry {
  return { type: 'order', number, lines: [{ name, quantity: 1 }], ...fields } as unknown as LogEntry
}

function findAll(index: SearchIndex, search: string, cursor = 0, step: 1 | -1 = 1): number[] {
  return [...index.scan(parseSearch(search), cursor, step)].flat()
}

t.test('case, accents and letters without an accented form are ignored both ways', async t => {
  const pairs = [
    ['Weiß', 'WEISS'],
    ['Søren', 'soren'],
    ['Søren', 'soeren'],
    ['Łódź', 'lodz'],
    ['Müller', 'Mueller'],
    ['Müller', 'muller'],
    ['Mu\u0308ller', 'mueller'],
    ['Yılmaz', 'YILMAZ'],
    ['İzmir', 'izmir'],
    ['O’Brien', "o'brien"],
    ['12” single', '12" single'],
    ['2025–26', '2025-26'],
    ['ΟΔΥΣΣΕΑΣ', 'οδυσσέας'],
  ] as const

  const finds = (text: string, search: string) =>
    parseSearch(search).every(({ isInNote }) => isInNote(toSearchText([text])))
  for (const [a, b] of pairs) t.ok(finds(a, b) && finds(b, a), `${a} and ${b}`)
  t.notOk(finds('Anna', 'a.*a'), 'a search is no pattern')
})

t.test('an order must match every word, in any of its fields', async t => {
  const index = new SearchIndex()
  const find = (search: string) => findAll(index, search)
  const setTitle = (title: string) => index.apply({ type: 'product', name: 'TS-M', title } as LogEntry)

  setTitle('Tour Shirt')
  index.apply(order(1, 'TS-M', { reference: 'WEB-8812', data: { note: 'ring twice' } }))
  index.apply(order(1, 'TS-M', { reference: 'WEB-8812', dataAt: 2 }))
  index.apply(order(2, 'LP', { tracking: { code: '00340434161094042557' }, customer: 'store store-8a42' }))
  index.apply(order(3, 'TS-M', { reference: 'box 2' }))

  const buyers: [number, BuyerEntry][] = [
    [1, { buyer: { name: 'Anna Adler', email: 'anna3@example.org' } }],
    [2, { buyer: { name: 'Anna Berg' }, note: 'gift' }],
  ]
  index.setBuyers(0, 1, new Map(buyers))

  const expected = {
    anna: [1, 2],
    'Adler, Anna': [1],
    'anna shirt': [1],
    'ts-m': [1, 3],
    'gift berg': [2],
    twice: [1],
    '8812': [1],
    '2': [2, 3],
    '#2': [2],
    '3': [3],
    '161': [],
    '94042557': [2],
    '8a42': [],
  }
  for (const [search, numbers] of Object.entries(expected)) t.strictSame(find(search), numbers, search)

  setTitle('Hoodie')
  t.strictSame([find('shirt'), find('hoodie')], [[1, 3], []], 'orders keep the title under which they were placed')
})

t.test("an order is found by its product's title after a change of price", async t => {
  const index = new SearchIndex()
  index.apply({ type: 'product', name: 'TS-M', price: 20, title: 'Tour Shirt' } as LogEntry)
  index.apply(order(1, 'TS-M'))
  index.apply({ type: 'product', name: 'TS-M', price: 25 } as LogEntry)
  index.apply(order(2, 'TS-M'))

  t.strictSame(findAll(index, 'shirt'), [1, 2])
})

t.test('a product that is added to an older reservation is found by the title that the order shows', async t => {
  const index = new SearchIndex()
  const find = (search: string) => findAll(index, search)
  const setTitle = (title: string) => index.apply({ type: 'product', name: 'POT', title } as LogEntry)

  // The first order is older than the product.
  index.apply(order(1, 'LP'))
  setTitle('Teapot')
  index.apply(order(2, 'LP'))
  setTitle('Kettle')
  index.apply(order(3, 'LP'))
  index.apply(order(1, 'LP'))
  setTitle('Jug')
  setTitle('Pitcher')
  for (const number of [1, 2, 3, 4]) index.apply(order(number, 'POT'))

  t.strictSame(['teapot', 'kettle', 'jug', 'pitcher'].map(find), [[1, 2], [3], [], [4]])
})

t.test('a returned parcel is found by its street or phone number', async t => {
  const index = new SearchIndex()
  const find = (search: string) => findAll(index, search)
  const entries = new Map<number, BuyerEntry>(parcelBuyers.map((buyer, position) => [position + 1, { buyer }]))
  for (const number of entries.keys()) index.apply(order(number, 'MUG'))
  index.setBuyers(0, 1, entries)

  for (const [search, numbers] of parcelSearches) t.strictSame(find(search), numbers, search)

  index.setBuyers(0, 2, entries.set(1, eraseBuyer(entries.get(1) as BuyerEntry, { at: '', by: null })))
  t.strictSame([find('Königstraße 12'), find('030 1234567')], [[], []], 'an erased buyer is not found')

  const change = { address: { line1: 'Lindenweg 4' } }
  index.setBuyers(0, 3, entries.set(2, correctBuyer(entries.get(2) as BuyerEntry, change, { at: '', by: null })))
  t.strictSame([find('marx'), find('lindenweg')], [[], [2]], 'a corrected address is found only by its new street')
})

t.test('a whole email address finds only its own orders, and a plural finds its product', async t => {
  const index = new SearchIndex()
  for (const [position, { product, ...fields }] of customerOrders.entries())
    index.apply(order(position + 1, product, fields))
  index.setBuyers(0, 1, new Map(customerOrders.map((entry, position) => [position + 1, entry as BuyerEntry])))

  for (const [search, numbers] of Object.entries(customerSearches))
    t.strictSame(findAll(index, search), numbers, search)
})

t.test('a list of tracking numbers finds only the orders that have one of them now', async t => {
  const index = new SearchIndex()
  for (const [number, code] of ['1Z9', '1z 8', '1Z99', '1Z8'].entries())
    index.apply(order(number + 1, 'LP', { tracking: { code } }))
  index.apply(order(4, 'LP', { reference: '1Z9' }))

  t.strictSame([...index.scan([], 0, 1, new Set(['1Z9', '1Z8']))].flat(), [1, 2])
})

t.test('the index keeps only the newest orders, and finds older ones by number', async t => {
  const index = new SearchIndex()
  const lastNumber = maxSearchableOrders + 1000
  for (let number = 1; number <= lastNumber; number += 100) index.apply(order(number, 'LP'))
  index.apply(order(1, 'LP'))

  const [oldest = 0] = findAll(index, 'lp')
  t.equal(oldest, 901, 'whole pages of 100 are dropped, and one more than the limit stays')
  t.strictSame(findAll(index, '#1'), [1])

  index.apply(order(lastNumber, 'LP', { reference: 'box 7' }))
  t.strictSame(findAll(index, '7'), [7, lastNumber])
  t.strictSame(findAll(index, '7', 7), [lastNumber])
  t.strictSame(findAll(index, '7', lastNumber + 1, -1), [lastNumber, 7])
  t.strictSame(findAll(index, '7', 7, -1), [])
})

/**
 * Searches `count` orders that all match. The leader keeps those that pass `isListed`, at most `pageSize` at a time.
 */
function createSearch(count: number, isListed = (_number: number) => true, pageSize = Number.POSITIVE_INFINITY) {
  const entries = Array.from({ length: count }, (_, offset) => order(offset + 1, 'LP', { index: offset + 1 }))
  const querySizes: number[] = []
  async function execute({ numbers, limit }) {
    querySizes.push(numbers.length)
    const listed = numbers.filter(isListed)
    const orders = listed.slice(0, Math.min(limit, pageSize))
    return { orders, next: orders.length < listed.length ? orders.at(-1) : null }
  }

  const search = new OrderSearch({
    records: { index: count, subscribe() {}, list: () => [] },
    pages: { refresh() {} },
    log: { readEntriesAfter: () => [entries.slice(0, 1), entries.slice(1)] },
    queries: { execute },
    clock: systemClock,
  })
  return { find: (query: object) => search.find('lp', query), querySizes }
}

t.test('search results come in pages, the newest first unless the query has `after`', async t => {
  const { find } = createSearch(5)

  t.strictSame(await find({ limit: 2 }), { orders: [5, 4], next: 4 })
  t.strictSame(await find({ limit: 2, before: 4 }), { orders: [3, 2], next: 2 })
  t.strictSame(await find({ limit: 2, before: 3 }), { orders: [2, 1], next: null })
  t.strictSame(await find({ limit: 2, after: 1 }), { orders: [2, 3], next: 3 })
  t.strictSame(await createSearch(5, undefined, 1).find({ limit: 2 }), { orders: [5], next: 5 }, 'large orders')
})

t.test('a page of search results is filled from more matches than one query takes', async t => {
  const count = maxNumbersPerQuery + 4
  const { find, querySizes } = createSearch(count, number => number <= 2 || number === count)

  t.strictSame(await find({ limit: 2 }), { orders: [count, 2], next: 2 })
  t.strictSame(querySizes, [2, maxNumbersPerQuery, 2])
})

t.test('a search stops once it knows that there is another page', async t => {
  const { find, querySizes } = createSearch(1000)
  const scan = SearchIndex.prototype.scan
  let matchCount = 0
  t.capture(SearchIndex.prototype, 'scan', function* (this: SearchIndex, ...args: Parameters<typeof scan>) {
    for (const numbers of scan.apply(this, args)) {
      matchCount += numbers.length
      yield numbers
    }
  })

  t.strictSame(await find({ limit: 2, before: 503 }), { orders: [502, 501], next: 501 })
  t.strictSame([matchCount, querySizes], [3, [2]])
})

t.test('searches of many orders let other requests through, however many there are', async t => {
  const { find } = createSearch(2)
  const events: string[] = []
  t.capture(SearchIndex.prototype, 'scan', function* () {
    yield* Array(150).fill([])
    events.push('search')
    setImmediate(() => events.push('other request'))
  })

  await Promise.all([find({ limit: 1 }), find({ limit: 1 })])
  t.strictSame(events.slice(0, 3), ['search', 'other request', 'search'])
})

t.test('a page of search results is filled even if every order in a full index has to be checked', async t => {
  // Indexing this many orders would take too long.
  const blocks = Array.from({ length: maxSearchableOrders }, (_, offset) => [maxSearchableOrders - offset])
  t.capture(SearchIndex.prototype, 'scan', () => blocks.values())
  const { find } = createSearch(2, number => number === 1 || number === maxSearchableOrders)

  t.strictSame(await find({ limit: 2 }), { orders: [maxSearchableOrders, 1], next: null })
})

t.test('at most 64 searches run at once', async t => {
  const { find } = createSearch(2)
  const running = Promise.all(Array.from({ length: 64 }, () => find({ limit: 1 })))
  await t.rejects(find({ limit: 1 }), { reason: 'OVERLOADED' })

  await running
  t.strictSame(await find({ limit: 1 }), { orders: [2], next: 2 })
})
