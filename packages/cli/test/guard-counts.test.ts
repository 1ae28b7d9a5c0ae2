import { planImport } from '@bazaar/products'
import t from 'tap'
import { planWithGuardedCounts } from '../src/products/guard-counts.ts'

const toProducts = (stock: Record<string, number>) =>
  Object.entries(stock).map(([name, quantity]) => ({ name, price: 9, quantity }))

t.test("a count's stock is read after its corrections, and other products keep their sales", async t => {
  let stock = { MUG: 50, CAP: 5 }
  const call = async () => {
    stock = { MUG: 45, CAP: 4 }
    return { body: { corrections: 3 } }
  }
  const shop = { client: { listProducts: () => toProducts(stock) }, requester: { call } }

  const file = toProducts({ MUG: 40, CAP: 5 })
  const plan = await planWithGuardedCounts(shop as never, products => planImport(file, products, { counted: true }))
  t.strictSame(plan.counts, [{ name: 'MUG', counted: 40, seen: 45, ifCorrections: 3 }])
})
