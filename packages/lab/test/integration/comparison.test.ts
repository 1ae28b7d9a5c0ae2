import t from 'tap'
import { startReferenceServices } from '../../src/bench/comparison/comparison.ts'
import { findPostgresBinDirectory, PostgresServer } from '../../src/bench/comparison/postgres-server.ts'
import { createCheckoutClient } from '../../src/workload/checkout-client.ts'

t.test(
  'the reference service never oversells, places each order once, and reports its stock and orders',
  { skip: findPostgresBinDirectory() === null && 'no PostgreSQL' },
  async t => {
    const database = await PostgresServer.create()
    t.teardown(() => database.destroy())
    const [service] = await startReferenceServices(database, ['Tux', 'Whale'], {
      add: step => t.teardown(step),
      shouldWaitForWork: false,
    })
    database.sql("UPDATE products SET stock = 3 WHERE name = 'Tux'", 'usual')

    const order = async (key: string, quantity: number, name = 'Tux') => {
      const headers = { 'content-type': 'application/json', 'idempotency-key': key }
      const response = await fetch(`${service?.url}/orders`, {
        method: 'POST',
        headers,
        body: JSON.stringify({ name, quantity }),
      })

      return { status: response.status, body: await response.json() }
    }

    const orders = [await order('a', 2), await order('a', 2), await order('b', 2), await order('c', 1)]
    t.strictSame(
      orders.map(({ status }) => status),
      [200, 200, 409, 200],
    )
    t.strictSame(orders[0], orders[1])
    t.equal(database.sql("SELECT stock FROM products WHERE name = 'Tux'", 'usual'), '0')

    database.sql("UPDATE products SET stock = 20 WHERE name = 'Whale'", 'usual')
    // 30 customers want 20 units at once, and each sends the same order twice.
    const keys = Array.from({ length: 60 }, (_, index) => `whale-${index % 30}`)
    const rush = await Promise.all(keys.map(key => order(key, 1, 'Whale')))
    t.equal(rush.filter(({ status }) => status === 200).length, 40)
    t.strictSame(rush.slice(0, 30), rush.slice(30), 'each customer gets the same response twice')

    const sold = "SELECT (SELECT stock FROM products WHERE name = 'Whale'), count(*) FROM orders WHERE name = 'Whale'"
    t.equal(database.sql(sold, 'usual'), '0|20')

    const client = createCheckoutClient(service?.url ?? '')
    t.teardown(client.close)
    database.sql("UPDATE products SET stock = 7 WHERE name = 'Tux'", 'usual')
    const tux = { name: 'Tux', price: 25.99, quantity: 7 }
    t.strictSame(await client.lookUp('Tux'), { product: tux, hit: null })
    t.strictSame(new Set(await client.products()), new Set([tux, { ...tux, name: 'Whale', quantity: 0 }]))
    t.strictSame(await client.findOrder(1), { number: 1, name: 'Tux', type: 'buy', quantity: 2, price: 25.99 })
    await t.rejects(client.lookUp('Fox'), { reason: 'PRODUCT_NOT_FOUND' })
    await t.rejects(client.findOrder(1000), { reason: 'ORDER_NOT_FOUND' })
  },
)
