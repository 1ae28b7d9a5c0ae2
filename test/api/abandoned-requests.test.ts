import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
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
import { maxQueuedCommands } from '../../apps/order/src/sequencer.ts'
import { MemoryLog } from '../../apps/order/test/memory-log.ts'
import { waitFor } from '../support/wait.ts'

/** What a front-end gives up and sends again must not fill the queues of the process that it asks. */

/** A folder for sockets. */
function folderOf(t: Test): string {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-given-up-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  return folder
}

t.test('a catalog forgets the look-ups that a front-end has given up, and answers those that it repeats', async t => {
  const lookUps = 300
  // All attempts together would be more than the catalog once had room for.
  const attempts = 5
  const socket = join(folderOf(t), 'catalog-1.sock')
  const catalog = new Catalog(new ProductStore(), new ChangeFeed(systemClock), systemClock)
  let asked = 0
  const lookUp = catalog.lookup.bind(catalog)
  catalog.lookup = (wanted: ProductLookup) => {
    asked++
    return lookUp(wanted)
  }

  const app = buildCatalogApp({ name: 'catalog-1', catalog, follower: { following: null } })
  await app.listen({ path: socket })
  const client = new CatalogClient(socket)
  t.teardown(async () => {
    await client.close()
    await app.close()
  })

  const cache = new ProductCache(new CatalogPool([client], systemClock), systemClock)
  cache.open(1)
  const answers = Promise.all(Array.from({ length: lookUps }, (_, at) => cache.fetch(`product ${at}`)))
  await Promise.race([answers, waitFor('every look-up was repeated', () => asked >= attempts * lookUps)])
  t.ok(catalog.waitingLookupCount <= lookUps, `${catalog.waitingLookupCount} wait`)

  catalog.apply(Buffer.from(encodeLogLine(1, 1, null)))
  catalog.catchUpTo({ index: 1, term: 1 })
  t.strictSame(await answers, Array(lookUps).fill(null), 'there is no such product')
})

t.test('while the log stands still, orders that are sent again and again leave room for others', async t => {
  const socket = join(folderOf(t), 'order-1.sock')
  const log = new MemoryLog()
  const openLog = async () => log
  const replica = await buildReplica({
    ...{ name: 'order-1', openLog, clock: systemClock, wallClock: Date.now, seed: 1 },
    canUpgradeFormat: () => true,
    getRssMiB: () => 0,
  })
  t.teardown(() => replica.backgroundJobs.stop())

  let asked = 0
  const execute = replica.sequencer.execute.bind(replica.sequencer)
  replica.sequencer.execute = (commands, callerGone) => {
    asked += commands.length
    return execute(commands, callerGone)
  }

  const app = buildOrderApp('order-1', replica)
  await app.listen({ path: socket })
  log.becomeLeader()
  const replicas = new Map([['order-1', new OrderClient(socket)]])
  t.teardown(async () => {
    await replicas.get('order-1')?.close()
    await app.close()
  })

  const leader = new LeaderTracker(replicas, systemClock)
  const orders = new CommandSender({
    replicas,
    leader,
    clock: systemClock,
    onResult: () => {},
    limits: { attemptTimeoutMs: 50 },
  })

  await orders.submit({ type: 'product', key: 'product', name: 'Tux', price: 1, quantity: 2000 })
  const buy = (key: string): Command => ({ type: 'buy', key, name: 'Tux', quantity: 1 })
  log.isPaused = true
  const early = Array.from({ length: 1000 }, (_, at) => orders.submit(buy(`early ${at}`)))
  await waitFor('they were sent more often than there is room for', () => asked > 2 * maxQueuedCommands)

  const late = Array.from({ length: 500 }, (_, at) => orders.submit(buy(`late ${at}`)))
  const sent = asked
  await Promise.race([Promise.all(late), waitFor('the late ones were sent too', () => asked > sent + 2000)])
  log.resume()

  const numbers = (await Promise.all([...early, ...late])).map(({ order }) => order?.number)
  t.equal(new Set(numbers).size, 1500, 'each is accepted, once')
  t.equal(replica.ledger.orderCount, 1500)
})
