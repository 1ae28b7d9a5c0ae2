import t from 'tap'
import { printShortages } from '../src/products/shortages.ts'

t.test('a shortage lists at most 50 open orders', async t => {
  const lines = [{ name: 'MUG', quantity: 1, returned: 0 }]
  const orders = Array.from({ length: 53 }, (_, index) => ({ number: index + 1, lines }))
  const getLogs = t.capture(console, 'log')

  await printShortages({ client: { listOrders: () => orders } } as never, new Map([['MUG', 2]]))
  t.match(getLogs()[0]?.args[0], /open orders: #1, (?:#\d+, ){48}#50 and 3 more$/)
})
