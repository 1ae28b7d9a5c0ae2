import { customers, references, skus, states, titles } from '../random-operations.ts'
import { getRefundDue, isToShip, type Order } from '../rules/state.ts'
import type { Query } from '../shop.ts'
import { sortBy } from '../values.ts'
import { assertSame, type Comparison } from './comparison.ts'

interface Filter {
  query: Query
  matches(order: Order): boolean
}

const combinationCount = 15
const keyLookupCount = 10

/** Checks the whole list, each filter alone, some combinations of filters, and some lookups by idempotency key. */
export async function checkOrderLists(comparison: Comparison): Promise<void> {
  const { shop, model, dice } = comparison

  await checkList(comparison, [])
  for (const filter of drawFilters(comparison)) await checkList(comparison, [filter])
  for (const title of titles) await checkList(comparison, [searchFor(title)])
  for (let count = 0; count < combinationCount; count++) {
    await checkList(comparison, dice.several(drawFilters(comparison), 2, 3))
  }

  for (const { number, key, by } of dice.several(model.orders, keyLookupCount)) {
    const { data } = await shop.get('/orders', { key }, by)
    assertSame(`the order with the key ${key}`, data, [model.getLatestVersion(number)])
  }
}

async function checkList({ shop, model, dice }: Comparison, filters: Filter[]): Promise<void> {
  const query = Object.assign({ limit: dice.pick([7, 50, 1000]) }, ...filters.map(filter => filter.query))
  const orders = model.orders.filter(order => filters.every(filter => filter.matches(order)))
  const expected = orders.map(order => model.getLatestVersion(order.number))

  const oldestFirst = await shop.getAllPages('/orders', { ...query, after: 0 }, 'after')
  assertSame(`the orders for ${JSON.stringify(query)}, oldest first`, oldestFirst, expected)

  const newestFirst = await shop.getAllPages('/orders', { ...query, before: model.orders.length + 1 }, 'before')
  assertSame(`the orders for ${JSON.stringify(query)}, newest first`, newestFirst, expected.toReversed())
}

/** Returns one filter of each kind. */
function drawFilters({ dice, moments }: Comparison): Filter[] {
  const state = dice.pick(states)
  const reference = dice.pick(references)
  const customer = dice.pick(customers)
  const product = dice.pick(skus)
  const [from, to] = sortBy(dice.several(moments, 2), 'time')

  return [
    { query: { state }, matches: order => order.state === state },
    { query: { reference }, matches: order => order.reference === reference },
    { query: { customer }, matches: order => order.customer === customer },
    { query: { product }, matches: order => order.lines.some(line => line.name === product) },
    { query: { from: from.time }, matches: order => order.number > from.orderCount },
    { query: { to: to.time }, matches: order => order.number <= to.orderCount },
    { query: { packed: false }, matches: isToShip },
    { query: { owed: true }, matches: order => getRefundDue(order) > order.waived },
    { query: { refunded: true }, matches: order => order.refunded > 0 },
    // Only the online store's carts can be abandoned.
    { query: { abandoned: false }, matches: () => true },
    searchFor(dice.pick([...customers, ...titles])),
  ]
}

function searchFor(word: string): Filter {
  return {
    query: { search: word },
    matches: ({ customer, lines }) => customer === word || lines.some(line => line.title === word),
  }
}
