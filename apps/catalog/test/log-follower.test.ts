import type { ReplicaClients } from '@bazaar/client'
import { BazaarError, type Command, systemClock } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { waitFor } from '../../../test/support/wait.ts'
import { Catalog } from '../src/catalog.ts'
import { ChangeFeed } from '../src/change-feed.ts'
import { CatalogCommandSender } from '../src/command-sender.ts'
import { LogFollower } from '../src/log-follower.ts'
import { ProductStore } from '../src/product-store.ts'
import { buildLogLine, FakeCluster, linesToBuffer } from './fake-cluster.ts'

const never = new Promise(() => {})

const initialStock = 1000
const seedCommand: Command = { type: 'product', key: 'seed Tux', name: 'Tux', price: 25.99, quantity: initialStock }

/** Starts a cluster with one product, and a follower that reads its log. */
async function startFollower(t: Test, prepare: (cluster: FakeCluster) => void = () => {}) {
  const directory = createTempDirectory()
  const cluster = await new FakeCluster(directory).start()
  cluster.execute(seedCommand)
  prepare(cluster)

  const warnings: string[] = []
  const catalog = new Catalog(new ProductStore(), new ChangeFeed(systemClock), systemClock)
  const clients = cluster.clients()
  const follower = new LogFollower(clients, catalog, systemClock, message => void warnings.push(message))
  const run = follower.run()
  run.catch(() => {})
  t.teardown(async () => {
    follower.stop()
    catalog.stop()
    await Promise.allSettled([run, ...[...clients.values()].map(client => client.close())])
    await cluster.stop()
  })

  const isCaughtUp = () => catalog.products.appliedIndex === cluster.lines.length
  const getQuantity = () => catalog.products.get('Tux')?.balance
  return { cluster, catalog, follower, run, warnings, isCaughtUp, getQuantity }
}

t.test('the follower streams from the leader, however the lines are chunked', async t => {
  const { cluster, catalog, follower, isCaughtUp, getQuantity } = await startFollower(t, cluster => {
    for (const replica of cluster.replicas) replica.chunkBytes = 7
    for (let count = 0; count < 50; count += 1) cluster.buy('Tux')
  })
  await waitFor('ready', () => catalog.isReady && isCaughtUp())
  t.equal(getQuantity(), initialStock - 50)
  await waitFor('the leader is followed', () => follower.following === 'order-3')

  for (let count = 0; count < 50; count += 1) cluster.buy('Tux')
  await waitFor('all applied', isCaughtUp)
  t.equal(getQuantity(), initialStock - 2 * 50)
})

t.test('when the leader is killed, the follower switches to any replica and then to the new leader', async t => {
  const { cluster, catalog, follower, isCaughtUp } = await startFollower(t)
  await waitFor('ready', () => catalog.isReady)
  cluster.leader = null
  await cluster.replica('order-3').stop()
  await waitFor('another replica is followed', () => follower.following !== null && follower.following !== 'order-3')
  cluster.elect('order-1')
  cluster.buy('Tux')
  await waitFor('all applied', isCaughtUp)
  await waitFor('the leader is followed', () => follower.following === 'order-1')
  await waitFor(
    'one stream is left',
    () => cluster.replica('order-2').streamCount + cluster.replica('order-1').streamCount === 1,
  )
  await cluster.replica('order-3').start()
  cluster.elect('order-3')
  await waitFor('the leader that came back is followed', () => follower.following === 'order-3')
})

t.test('when the leader goes silent, the follower switches to the newly elected one', async t => {
  const { cluster, catalog, follower, isCaughtUp } = await startFollower(t)
  await waitFor('ready', () => catalog.isReady && follower.following === 'order-3')
  cluster.replica('order-3').isPaused = true
  cluster.elect('order-2')

  cluster.buy('Tux')
  await waitFor('all applied', isCaughtUp)
  t.equal(follower.following, 'order-2')
  await waitFor('the silent stream is closed', () => cluster.replica('order-3').streamCount === 0)
})

t.test('a silent stream is dropped even when there is no leader', async t => {
  const { cluster, catalog, follower } = await startFollower(t)
  await waitFor('ready', () => catalog.isReady && follower.following === 'order-3')
  cluster.leader = null
  cluster.replica('order-3').isPaused = true
  await waitFor('another is followed', () => follower.following !== null && follower.following !== 'order-3')
})

t.test('a corrupt line is not applied, and the follower switches to another replica', async t => {
  const { cluster, catalog, follower, warnings, isCaughtUp, getQuantity } = await startFollower(t, cluster => {
    cluster.buy('Tux')
    cluster.replica('order-3').mangle = line => line.replace('"quantity":1,', '"quantity":9,')
  })
  await waitFor('all applied', isCaughtUp)
  t.not(follower.following, 'order-3')
  t.ok(catalog.isReady, 'the leader still provides the catch-up target')

  cluster.buy('Tux')
  await waitFor('all applied', isCaughtUp)
  t.equal(getQuantity(), initialStock - 2)
  assertShape(t, warnings, [/^order-3: checksum mismatch in log line/])
})

t.test('a new leader whose commit index lags does not cause a reset', async t => {
  const { cluster, catalog, follower, warnings, isCaughtUp } = await startFollower(t)
  await waitFor('ready', () => catalog.isReady && isCaughtUp())
  cluster.uncommittedCount = 2
  cluster.elect('order-2')
  await waitFor('the new leader is followed', () => follower.following === 'order-2')
  t.ok(catalog.isReady)
  t.strictSame(warnings, [])
})

t.test('a log that was wiped is read from the start', async t => {
  const { cluster, catalog, follower, warnings, isCaughtUp, getQuantity } = await startFollower(t)
  for (let count = 0; count < 20; count += 1) cluster.buy('Tux')
  await waitFor('all applied', isCaughtUp)
  cluster.wipe()
  cluster.elect('order-3')
  cluster.execute({ ...seedCommand, quantity: 5 })
  await waitFor('the new log is applied', () => isCaughtUp() && getQuantity() === 5)
  await waitFor('ready', () => catalog.isReady && follower.following === 'order-3')
  t.match(warnings[0], /rebuilding the products from the start of the log$/)
})

t.test('a different log that is already longer is detected by the last applied line', async t => {
  const { cluster, warnings, isCaughtUp, getQuantity } = await startFollower(t)
  await waitFor('all applied', isCaughtUp)
  const length = cluster.lines.length
  cluster.wipe()
  cluster.elect('order-3')
  cluster.execute({ ...seedCommand, key: 'other', quantity: 500 })
  while (cluster.lines.length < length + 30) cluster.buy('Tux', `new-${cluster.lines.length}`)
  // Every line but the term's first entry and the product is a purchase.
  const boughtCount = cluster.lines.length - 2
  await waitFor('the new log is applied', () => isCaughtUp() && getQuantity() === 500 - boughtCount)
  t.match(warnings.join(), /differs from the one that was applied/)
})

/** Starts a follower that has applied the log up to index 3, against a single scripted leader. */
function followScriptedLeader(t: Test, status: () => Promise<unknown>, log: (after: number) => Promise<unknown>) {
  const catalog = new Catalog(new ProductStore(), new ChangeFeed(systemClock), systemClock)
  const apply = (...indexes: number[]) => catalog.apply(buildNoopLines(...indexes))
  apply(1, 2, 3)
  const replicas = new Map([['order-1', { status, log }]]) as unknown as ReplicaClients<'log' | 'status'>
  const warnings: string[] = []
  const follower = new LogFollower(replicas, catalog, systemClock, message => void warnings.push(message))
  t.teardown(() => follower.stop())

  return { catalog, apply, run: follower.run(), warnings }
}

const buildNoopLines = (...indexes: number[]) =>
  linesToBuffer(indexes.map(index => buildLogLine(index, 1, { type: 'noop' })))
const leaderStatus = { name: 'order-1', leader: 'order-1', role: 'leader', term: 1, lastIndex: 3, commitIndex: 3 }

t.test('a stream that was requested before a reset is discarded', async t => {
  const requestedIndexes: number[] = []
  const { promise: opened, resolve: open } = Promise.withResolvers()
  const log = (after: number) => (requestedIndexes.push(after) === 1 ? opened : never)
  const { catalog, run } = followScriptedLeader(t, async () => leaderStatus, log)
  await waitFor('the log is requested', () => requestedIndexes.length === 1)
  catalog.reset()
  open([buildNoopLines(3)])
  await Promise.race([run, waitFor('it is requested again', () => requestedIndexes.length === 2)])
  t.strictSame(requestedIndexes, [2, 0])
})

t.test('entries applied while the status request is in flight do not cause a reset', async t => {
  const requestedIndexes: number[] = []
  const { promise: statusResponse, resolve: respond } = Promise.withResolvers()

  const log = (after: number) => {
    requestedIndexes.push(after)
    return never
  }

  const { apply, warnings } = followScriptedLeader(t, () => statusResponse, log)
  apply(4)
  respond(leaderStatus)
  await waitFor('the log is requested', () => requestedIndexes.length === 1)
  t.strictSame(requestedIndexes, [3])
  t.strictSame(warnings, [])
})

t.test("the catalog is not ready until it has an entry of the leader's own term", async t => {
  const requestedIndexes: number[] = []

  const log = (after: number) => {
    requestedIndexes.push(after)
    return never
  }

  const { catalog } = followScriptedLeader(t, async () => ({ ...leaderStatus, term: 2 }), log)
  await waitFor('the log is requested', () => requestedIndexes.length === 1)
  t.notOk(catalog.isReady)
})

t.test('a gap in the stream is a bug and ends the follower', async t => {
  const { cluster, catalog, run } = await startFollower(t)
  await waitFor('ready', () => catalog.isReady)
  cluster.replica('order-3').mangle = () => buildLogLine(99, 1, { type: 'noop' })
  cluster.buy('Tux')
  await t.rejects(run, /gap/)
})

t.test('after all replicas were down, the follower resumes where it left off', async t => {
  const { cluster, catalog, follower, isCaughtUp } = await startFollower(t)
  await waitFor('all applied', () => catalog.isReady && isCaughtUp())
  await cluster.stop()
  await waitFor('no replica is followed', () => follower.following === null)

  const appliedIndex = catalog.products.appliedIndex
  t.ok(catalog.isReady, 'the catalog still serves what it has')
  cluster.buy('Tux')
  for (const replica of cluster.replicas) replica.requestedAfterIndexes.length = 0
  await Promise.all(cluster.replicas.map(replica => replica.start()))
  await waitFor('all applied', isCaughtUp)

  // The follower may read from another replica before it finds the leader, and then asks the leader for later lines.
  const requestedIndexes = cluster.replicas.flatMap(replica => replica.requestedAfterIndexes)
  t.equal(Math.min(...requestedIndexes), appliedIndex - 1, 'starting with the last applied line')
})

t.test('the follower backs off from replicas that end every stream immediately', async t => {
  const { cluster } = await startFollower(t, cluster => {
    for (const replica of cluster.replicas) replica.shouldEndStreamsImmediately = true
  })
  const countRequests = () => cluster.replicas.flatMap(replica => replica.requestedAfterIndexes).length
  await waitFor('some attempts', () => countRequests() >= 3)

  const countBefore = countRequests()
  const startMs = performance.now()
  await waitFor('more attempts', () => countRequests() >= countBefore + 5)
  t.ok(performance.now() - startMs > 100, `5 attempts in ${performance.now() - startMs} ms`)
})

t.test('commands go to whichever replica is the leader', async t => {
  const { cluster } = await startFollower(t)
  const commands = new CatalogCommandSender(cluster.clients(), systemClock)
  const addStock = (key: string): Command => ({ type: 'stock', key, name: 'Tux', quantity: 1 })
  t.strictSame(await commands.execute([addStock('1')]), [{ index: 3 }])

  await cluster.replica('order-3').stop()
  cluster.elect('order-2')
  t.strictSame(await commands.execute([addStock('2')]), [{ index: 5 }])

  cluster.leader = null
  await t.rejects(commands.execute([addStock('3')]), { name: 'BazaarError', reason: 'NO_QUORUM' })
})

t.test('the sender gives up on a leader that keeps rejecting commands', async t => {
  let attempts = 0

  const execute = async () => {
    attempts++
    throw new BazaarError('OVERLOADED', 'too much')
  }

  const replicas = new Map([['order-1', { execute, status: async () => leaderStatus }]]) as unknown as ReplicaClients<
    'execute' | 'status'
  >
  await t.rejects(new CatalogCommandSender(replicas, systemClock).execute([]), {
    name: 'BazaarError',
    reason: 'OVERLOADED',
  })
  t.equal(attempts, 3)
})
