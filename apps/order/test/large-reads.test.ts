import { join } from 'node:path'
import { OrderClient } from '@bazaar/client'
import { type Command, getReadSize, type OrderPage, type OrderQuery, type SalesReportPage } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { buildOrderApp } from '../src/app.ts'
import { OrderReader } from '../src/order-reader.ts'
import { createTestShop } from './fixtures/test-shop.ts'

const orderCount = 90
const allNumbers = Array.from({ length: orderCount }, (_, offset) => offset + 1)

/** Serves orders whose 100 titles take 50 kB as JSON, so that all of them don't fit in one message. */
async function serveLargeOrders(t: Test) {
  const { log, ledger, formatPolicy, execute } = await createTestShop({})
  const names = Array.from({ length: 100 }, (_, offset) => `P${offset}`)
  const title = '"'.repeat(250)
  await execute(...names.map((name): Command => ({ type: 'product', key: name, name, title, price: 1, quantity: 99 })))

  const lines = names.map(name => ({ name, quantity: 1 }))
  for (const number of allNumbers) await execute({ type: 'order', key: `order ${number}`, lines })

  const replica = { reader: new OrderReader(log, ledger, formatPolicy), feed: { close() {} } }
  const app = buildOrderApp('order-1', replica as never, { missingCount: 0 })
  const path = join(createTempDirectory(), 'order.sock')
  await app.listen({ path })

  const client = new OrderClient(path)
  t.teardown(() => client.close().then(() => app.close()))
  return client
}

t.test('many large reads at once all get their responses', async t => {
  const client = await serveLargeOrders(t)
  const repeat = (count: number, query: OrderQuery) =>
    Promise.all(Array.from({ length: count }, () => client.query(query, { timeoutMs: 600_000 })))

  const pages = (await repeat(12, { limit: 1000 })) as OrderPage[]
  t.strictSame(new Set(pages.map(({ orders }) => orders[0]?.lines.length)), new Set([100]))

  const orders = await repeat(450, { number: 7, withKey: true })
  t.equal(orders.filter(order => order !== null).length, 450)
})

t.test("a small page doesn't wait behind pages of as few, but large orders", async t => {
  const client = await serveLargeOrders(t)
  const lengths: number[] = []
  const list = async (limit: number) => lengths.push((await client.query({ limit })).orders.length)

  // All five start in the queue for short pages. The large ones then move to the queue for bulky pages.
  await Promise.all([list(20), list(20), list(20), list(20), list(1)])
  t.strictSame([lengths.at(-1), lengths.toSorted()], [20, [1, 20, 20, 20, 20]])
})

t.test("the store's list of active orders doesn't wait behind sales reports", async t => {
  const client = await serveLargeOrders(t)
  const finished: string[] = []
  const read = (name: string, query: OrderQuery) => client.query(query).then(() => finished.push(name))

  const reports = [1, 2, 3].map(() => read('report', { soldFrom: '2026-01-01', soldTo: '2026-01-01' }))
  await Promise.all([...reports, read('orders', { storeOrders: 'active', since: 0, after: 0, count: 500 })])
  t.equal(finished.at(-1), 'report')
})

t.test('pages of large orders and payments end early, and the next one continues exactly there', async t => {
  const client = await serveLargeOrders(t)

  const listed: number[][] = []
  for (let after: number | null = 0; after !== null;) {
    const page: OrderPage = await client.query({ limit: 1000, after })
    listed.push(page.orders.map(({ number }) => number))
    after = page.next
  }
  t.strictSame([listed.length, listed.flat()], [3, allNumbers])

  const pages: SalesReportPage[] = []
  for (let after: string | null | undefined; after !== null; after = pages.at(-1)?.next) {
    pages.push(await client.query({ soldFrom: '2026-01-01', soldTo: '2026-01-01', payments: true, after }))
  }
  const paid = pages.flatMap(({ payments = [] }) => payments.map(({ order }) => order))
  const unitsSold = pages.flatMap(({ sales }) => sales).reduce((sum, { sold }) => sum + sold, 0)
  t.strictSame([pages.length, paid, unitsSold], [3, allNumbers, 9000])
})

t.test('only a read that asks for much waits with the long pages', async t => {
  const expected: [OrderQuery, string][] = [
    [{ number: 1, withKey: true }, 'lookup'],
    [{ titlesOf: ['LP'] }, 'lookup'],
    [{ limit: 100 }, 'shortPage'],
    [{ limit: 1000, numbers: [1, 2] }, 'shortPage'],
    [{ limit: 1000, reference: 'WEB-7' }, 'shortPage'],
    [{ limit: 1000, payment: 'pi_7' }, 'shortPage'],
    [{ changesOf: 'LP', count: 20 }, 'shortPage'],
    [{ limit: 101 }, 'longPage'],
    [{ storeOrders: 'all', since: 0, after: 0, count: 500 }, 'longPage'],
    [{ soldFrom: '2026-01-01', soldTo: '2026-01-01' }, 'report'],
  ]
  for (const [query, size] of expected) t.equal(getReadSize(query), size, JSON.stringify(query))
})
