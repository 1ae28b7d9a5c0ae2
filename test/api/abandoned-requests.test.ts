import { join } from 'node:path'
import { CatalogClient, LeaderTracker, OrderClient } from '@bazaar/client'
import { type Command, encodeLogLine, type ProductLookup, systemClock } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { buildCatalogApp } from '../../apps/catalog/src/app.ts'
import { Catalog } from '../../apps/catalog/src/catalog.ts'
import { ChangeFeed } from '../../apps/catalog/src/change-feed.ts'
import { ProductStore } from '../../apps/catalog/src/product-store.ts'
import { CommandSender } from '../../apps/frontend/src/orders/command-sender.ts'
import { ProductCache } from '../../apps/frontend/src/products/cache.ts'
import { CatalogPool } from '../../apps/frontend/src/products/catalog-pool.ts'
import { buildOrderApp } from '../../apps/order/src/app.ts'
import { buildReplica } from '../../apps/order/src/replica.ts'
import { MemoryLog } from '../../apps/order/test/fixtures/memory-log.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'

// Requests that the frontend abandons and retries must not fill up the queues of the process it sends them to.

/** Long enough that the frontend keeps retrying until the test is done, even on a busy machine. */
const deadlineMs = 300_000

t.test('the catalog drops lookups that the frontend abandoned, and responds to their retries', async t => {
  const lookupCount = 300
  // If abandoned attempts stayed queued, each lookup would be waiting this many times.
  const attempts = 5
  const socket = join(createTempDirectory(), 'catalog-1.sock')
  const catalog = new Catalog(new ProductStore(), new ChangeFeed(systemClock), systemClock)

  let receivedCount = 0
  const originalLookup = catalog.lookup.bind(catalog)
  catalog.lookup = (query: ProductLookup) => {
    receivedCount++
    return originalLookup(query)
  }

  const app = buildCatalogApp({ name: 'catalog-1', catalog, follower: { following: null } })
  await app.listen({ path: socket })
  const client = new CatalogClient(socket)
  t.teardown(async () => {
    await client.close()
    await app.close()
  })

  const pool = new CatalogPool([client], systemClock, { lookupDeadlineMs: deadlineMs })
  const cache = new ProductCache(pool, systemClock)
  cache.open(1)
  const results = Promise.all(Array.from({ length: lookupCount }, (_, index) => cache.fetch(`product ${index}`)))
  await Promise.race([results, waitFor('every lookup to be retried', () => receivedCount >= attempts * lookupCount)])

  // A retry can arrive just before the catalog learns that the previous attempt was abandoned.
  t.ok(catalog.waitingLookupCount <= 2 * lookupCount, `${catalog.waitingLookupCount} lookups are waiting`)

  catalog.apply(Buffer.from(encodeLogLine(1, 1, null)))
  catalog.catchUpTo({ index: 1, term: 1 })
  t.strictSame(await results, Array(lookupCount).fill(null), 'every lookup finds that the product does not exist')
})

/** Serves a real replica, which leads on a log in memory. */
async function startLeader(t: Test) {
  const socket = join(createTempDirectory(), 'order-1.sock')
  const log = new MemoryLog()
  const replica = await buildReplica({
    name: 'order-1',
    openLog: async () => log,
    clock: systemClock,
    wallClock: Date.now,
    seed: 1,
    canUpgradeFormat: () => true,
    getRssMiB: () => 0,
    onFatalError: error => t.error(error),
    onError: message => t.fail(message),
  })
  t.teardown(() => replica.backgroundJobs.stop())

  const app = buildOrderApp('order-1', replica, { missingCount: 0 })
  await app.listen({ path: socket })
  log.becomeLeader()

  const client = new OrderClient(socket)
  t.teardown(async () => {
    await client.close()
    await app.close()
  })

  return { log, replica, client }
}

t.test('a leader refuses a call that the frontend abandoned in an earlier term', async t => {
  const { log, client } = await startLeader(t)
  const { term } = log.leadership
  const command: Command = { type: 'product', key: 'product', name: 'Tux', price: 3, quantity: 2 }

  await t.rejects(client.execute([command], { term: term - 1 }), { reason: 'NOT_LEADER' })
  t.hasStrict(await client.execute([command], { term }), [{ product: { name: 'Tux', quantity: 2 } }])
})

t.test('while the order log is stalled, the frontend waits instead of sending its orders again', async t => {
  const { log, replica, client } = await startLeader(t)

  let receivedCount = 0
  const execute = replica.sequencer.execute.bind(replica.sequencer)
  replica.sequencer.execute = (commands, ...rest) => {
    receivedCount += commands.filter(({ type }) => type === 'buy' || type === 'product').length
    return execute(commands, ...rest)
  }

  const replicas = new Map([['order-1', client]])
  let pollCount = 0
  const follower = {
    async status() {
      pollCount++
      return { ...replica.getStatus(), name: 'order-2', role: 'follower' }
    },
  }

  const leader = new LeaderTracker(new Map([...replicas, ['order-2', follower]]), systemClock)
  const orders = new CommandSender({
    replicas,
    leader,
    clock: systemClock,
    onResult: () => {},
    limits: { orderDeadlineMs: deadlineMs },
  })

  await orders.submit({ type: 'product', key: 'product', name: 'Tux', price: 1, quantity: 2000 })
  const buy = (key: string): Command => ({ type: 'buy', key, name: 'Tux', quantity: 1 })

  log.isPaused = true
  const earlyOrders = Array.from({ length: 1000 }, (_, index) => orders.submit(buy(`early ${index}`)))
  const pollsBefore = pollCount
  await waitFor('the frontend has found the orders slow', () => pollCount > pollsBefore + 5)

  const lateOrders = Array.from({ length: 500 }, (_, index) => orders.submit(buy(`late ${index}`)))
  log.resume()

  const numbers = (await Promise.all([...earlyOrders, ...lateOrders])).map(({ order }) => order?.number)
  t.equal(new Set(numbers).size, numbers.length, 'every order is accepted exactly once')
  t.equal(replica.ledger.orderCount, numbers.length)
  t.equal(receivedCount, numbers.length + 1, 'and was sent only once, like the product')
})
