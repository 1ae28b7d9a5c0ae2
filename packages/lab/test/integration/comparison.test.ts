import t from 'tap'
import {
  buildComparisonReport,
  type ComparisonResult,
  startReferenceServices,
} from '../../src/bench/comparison/comparison.ts'
import { findPostgresBinDirectory, PostgresServer } from '../../src/bench/comparison/postgres-server.ts'

const buildStats = (perSecond: number) => {
  const times = { count: 100, mean: 1, ci95: 0.1, p50: 1000 / perSecond, p90: 2, p99: 3, max: 4 }
  return { ...times, perSecond, cpuMs: 1, clientCpuMs: 0.1 }
}

const result: ComparisonResult = {
  loads: [
    {
      connections: 64,
      products: 1,
      usual: { ...buildStats(1000), poolSize: 4 },
      usualOnTwo: { ...buildStats(500), poolSize: 4 },
      bazaar: buildStats(9500),
      onPostgres: buildStats(8000),
    },
  ],
  orders: { acknowledged: 700, counted: 700 },
  machine: { cpu: 'AMD EPYC', cores: 2, memoryGiB: 4, system: 'Linux', node: '24' },
  disturbance: 0,
  seconds: 5,
}

t.test("the report shows Bazaar's speedup over the reference service", async t => {
  const { text, json } = buildComparisonReport(result)
  t.match(text, /64 connections, one hot product +9,500 +1,000 +9\.5 +500 +19\.0 +8,000 +8\.0\n/)
  t.match(json, { loads: [{ times: { bazaar: 9.5, bazaarOnTwo: 19, onPostgres: 8 } }], passed: true })
  t.notMatch(JSON.stringify(json), /cpuMs/i, "the database's CPU time is unknown")

  const doubled = { ...result, orders: { acknowledged: 700, counted: 701 } }
  t.match(buildComparisonReport(doubled), { text: /FAILED$/, failures: [/didn't store each order exactly once/] })
})

t.test(
  'the reference service never oversells, and places each order once',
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
  },
)
