import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CatalogClient } from '@bazaar/client'
import type { CatalogChange } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { FakeCluster } from '../fake-cluster.ts'
import '../../../../test/support/build.ts'

const bundlePath = fileURLToPath(new URL('../../dist/bundle.js', import.meta.url))

/** Prepares to run real catalog processes in a temporary directory, against a fake cluster of order replicas. */
async function setUp(t: Test) {
  const directory = createTempDirectory()
  const cluster = await new FakeCluster(directory).start()
  const children = new Set<ChildProcess>()
  const clients: CatalogClient[] = []
  t.teardown(async () => {
    for (const child of children) child.kill('SIGKILL')
    await Promise.all(clients.map(client => client.close()))
    await cluster.stop()
  })

  const start = (environment: Record<string, string> = {}, name = 'catalog-1') => {
    const child = spawn(process.execPath, [bundlePath], {
      cwd: directory,
      env: { BAZAAR_NAME: name, BAZAAR_DATA: directory, BAZAAR_RESTOCK_MS: '0', ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    children.add(child)

    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', chunk => {
        output += chunk
      })
    }

    const exited = once(child, 'close').then(([code]) => {
      children.delete(child)
      return code as number | null
    })
    const client = new CatalogClient(socketPath(directory, name))
    clients.push(client)

    const isReady = () =>
      client.status().then(
        ({ ready }) => ready,
        () => false,
      )

    return { client, exited, output: () => output, kill: (signal: NodeJS.Signals) => child.kill(signal), isReady }
  }

  return { directory, cluster, start }
}

t.test('several catalogs seed a new log only once, and all serve the same products', async t => {
  const { cluster, start } = await setUp(t)
  const catalogs = [start({ BAZAAR_STOCK: '7' }), start({ BAZAAR_STOCK: '7' }, 'catalog-2')] as const
  for (const catalog of catalogs) await waitFor('ready', catalog.isReady)
  const lists = await Promise.all(
    catalogs.map(({ client }) => client.listProductsJSON({ index: cluster.lines.length })),
  )
  t.strictSame(lists[0], lists[1])

  const products = JSON.parse(String(lists[0]?.data))
  t.equal(products.length, 12)
  t.strictSame(products[0], { name: 'Tux', price: 25.99, quantity: 7 })
  t.equal(cluster.lines.filter(line => line.includes('"seeded"')).length, 1)
  t.equal(cluster.lines.length, 14)

  for (const catalog of catalogs) {
    catalog.kill('SIGTERM')
    t.equal(await catalog.exited, 0, catalog.output())
  }
})

t.test('a catalog that starts alone says what it is waiting for, and when the wait is over', async t => {
  const { start } = await setUp(t)
  const directory = createTempDirectory()
  const catalog = start({ BAZAAR_DATA: directory, BAZAAR_REPLICAS: '3' })
  await waitFor('the message', () => catalog.output().includes('waiting'))
  t.match(catalog.output(), `"waiting for the order replicas (order-1, order-2, order-3) in ${directory}"`)
  t.notMatch(catalog.output(), 'caught up')

  const cluster = await new FakeCluster(directory).start()
  t.teardown(() => cluster.stop())
  await waitFor('the end of the wait', () => catalog.output().includes('"caught up with the order log"'))
})

t.test('a catalog that is killed repeatedly never serves an older state', async t => {
  const { cluster, start } = await setUp(t)
  let catalog = start({ BAZAAR_STOCK: '100000' })
  await waitFor('ready', catalog.isReady)
  let lastIndex = 0
  let lastQuantity = 100_000

  const checkLookup = async () => {
    const { index, data } = await catalog.client.product('Tux', 0)
    t.ok(index >= lastIndex && (data?.quantity ?? 0) <= lastQuantity, `index ${index} after ${lastIndex}`)
    lastIndex = index
    lastQuantity = data?.quantity ?? 0
  }

  for (let round = 0; round < 5; round += 1) {
    for (let count = 0; count < 200; count += 1) cluster.buy('Tux')
    // The first restarts have only the log. From here on, they also have a snapshot of an earlier state.
    if (round === 2) {
      await waitFor('ready', catalog.isReady)
      catalog.kill('SIGTERM')
      t.equal(await catalog.exited, 0, catalog.output())
      catalog = start()
    }

    await waitFor('a first response', () =>
      checkLookup().then(
        () => true,
        () => false,
      ),
    )

    await checkLookup()
    t.equal((await catalog.client.product('Tux', cluster.lines.length)).data?.quantity, 100_000 - (round + 1) * 200)
    catalog.kill('SIGKILL')
    await catalog.exited
    catalog = start()
  }

  await waitFor('ready', catalog.isReady)
  await checkLookup()
  t.equal(lastQuantity, 99_000)
})

t.test('orders appear in the feed and in lookups right away, and the feed ends when the catalog stops', async t => {
  const { cluster, start } = await setUp(t)
  const catalog = start()
  await waitFor('ready', catalog.isReady)
  const changes: CatalogChange[] = []
  const subscribed = (async () => {
    for await (const batch of catalog.client.changes()) changes.push(...batch)
  })()
  await waitFor('the first line', () => changes.length > 0)
  t.strictSame(changes[0], { index: cluster.lines.length })

  const index = cluster.buy('Robot')
  t.strictSame((await catalog.client.product('Robot', index)).data?.quantity, 99)
  await waitFor('the change', () => changes.some(change => change.name === 'Robot' && change.index === index))
  await waitFor('a heartbeat', () => changes.at(-1)?.name === undefined && changes.at(-1)?.index === index)
  t.equal((await catalog.client.product('None', index)).data, null)

  catalog.kill('SIGTERM')
  await t.rejects(subscribed, { name: 'ConnectionError' })
  t.equal(await catalog.exited, 0, catalog.output())
})

t.test('a sold-out product is restocked at the configured interval', async t => {
  const { cluster, start, directory } = await setUp(t)
  const file = join(directory, 'products.json')
  writeFileSync(
    file,
    JSON.stringify([
      { name: 'Füchsin 🦊', price: 3, quantity: 2 },
      { name: 'Kite', price: 1 },
    ]),
  )

  const catalog = start({ BAZAAR_PRODUCTS: file, BAZAAR_STOCK: '1', BAZAAR_RESTOCK_MS: '50' })
  await waitFor('ready', catalog.isReady)
  cluster.buy('Füchsin 🦊')
  const index = cluster.buy('Füchsin 🦊')
  await waitFor('restocked', async () => (await catalog.client.product('Füchsin 🦊', index)).data?.quantity === 2)
  t.equal((await catalog.client.product('Kite', 0)).data?.quantity, 1)
  t.equal(cluster.lines.filter(line => line.includes('"stock"')).length, 1)
})

t.test('a snapshot that is corrupt or belongs to another log is discarded', async t => {
  const { cluster, start, directory } = await setUp(t)
  const path = join(directory, 'catalog-1', 'catalog.json')
  const first = start()
  await waitFor('ready', first.isReady)
  for (let count = 0; count < 30; count += 1) cluster.buy('Fox')
  await first.client.listProductsJSON({ index: cluster.lines.length })
  first.kill('SIGTERM')
  await first.exited
  t.equal(JSON.parse(readFileSync(path, 'utf8')).appliedIndex, 44)

  cluster.wipe()
  cluster.elect('order-3')
  const second = start()
  await waitFor('seeded again', second.isReady)

  const { index, data } = await second.client.product('Fox', cluster.lines.length)
  t.strictSame([index, data?.quantity], [14, 100])
  t.match(second.output(), /order-3 ends at 1, but the catalog has applied index 44/)

  second.kill('SIGTERM')
  await second.exited

  writeFileSync(path, readFileSync(path, 'utf8').replace('"balance":100', '"balance":900'))
  const third = start()
  await waitFor('ready', third.isReady)
  t.equal((await third.client.product('Tux', 14)).data?.quantity, 100)
  t.match(third.output(), /is corrupt: moved it to/)
  t.ok(existsSync(`${path}.corrupt`))
})

t.test('an invalid product file makes the catalog exit with status 2', async t => {
  const { start, directory } = await setUp(t)
  const file = join(directory, 'products.json')
  writeFileSync(file, '[{"name":"Tux","price":-1}]')
  const catalog = start({ BAZAAR_PRODUCTS: file })
  t.equal(await catalog.exited, 2)
  t.match(catalog.output(), /products\.json: 0\.price must be 0\.\.99999999, got -1\n$/)
})
