import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { sharedOwnerToken } from '../support/postgres-servers.ts'
import { copyBuiltRepo, repoUnderTest, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

t.test('commands work on every server of a shop on PostgreSQL', { skip: postgresSkipReason }, async t => {
  const database = await PostgresServer.create()
  t.teardown(() => database.destroy())

  const environment = { ADMIN_TOKEN: sharedOwnerToken, BAZAAR_DATABASE: database.url, BAZAAR_REPLICAS: '1' }
  const [first, second] = [new TestShop(t, { environment }), new TestShop(t, { environment })]

  // An upgrade may replace the bundles, which other tests are running.
  second.repoDirectory = join(second.directory, 'clone')
  copyBuiltRepo(repoUnderTest, second.repoDirectory)

  const start = async (server: TestShop, price: number): Promise<string> => {
    writeFileSync(join(server.directory, 'products.json'), JSON.stringify([{ name: 'Tux', price, quantity: 10 }]))
    const output = await server.runOrThrow('up', '-d', '--orders', 'open', '--products', 'products.json')
    server.url = /^ready (\S+)$/m.exec(output)?.[1] ?? ''
    return output
  }
  const fetchPrice = async () => (await second.request('GET', '/products/Tux')).data?.price

  // On a busy machine, the leader could move by itself. This constraint keeps it on the first server.
  await start(first, 20)
  const firstHost = database.sql('SELECT place FROM bazaar_leader')
  database.sql(`ALTER TABLE bazaar_leader ADD CONSTRAINT pinned CHECK (place = '${firstHost}')`)

  await t.test("a server that joins doesn't apply its product file", async t => {
    t.match(await start(second, 25), 'products: the file applies once this server has the leader\n')
    t.equal(await fetchPrice(), 20)
  })

  await t.test('status and kill say where the leader is', async t => {
    await waitFor('the status', async () => (await second.run('status')).stdout.includes('another server leads'))
    const { status, stderr } = await second.run('kill', 'leader')
    t.equal(status, 1)
    t.match(stderr, 'the leader is on another server; run the command there')
  })

  await t.test('a backup has the orders of both servers', async t => {
    for (const { url } of [second, first]) await buyOneUnit(url)
    t.match(await second.runOrThrow('backup', 'shop.backup'), /^2 orders backed up/m)
  })

  await t.test('a server restarts without the leader', async t => {
    t.match(await second.runOrThrow('restart'), /^order-1 restarted\n.*frontend-1 restarted\n/s)
    t.equal(await buyOneUnit(second.url), 3)
    t.equal(await fetchPrice(), 20)
  })

  await t.test('a server upgrades without the leader', async t => {
    t.match(await second.runOrThrow('upgrade'), /^order-1 restarted\n.*frontend-1 restarted\nupgraded; /s)
    t.equal(await buyOneUnit(second.url), 4)
  })

  await t.test("the leader's server restarts, and the other one's file applies once it leads", async t => {
    database.sql('ALTER TABLE bazaar_leader DROP CONSTRAINT pinned')
    t.match(await first.runOrThrow('restart', 'order-1'), 'order-1 restarted\n')
    t.equal(await buyOneUnit(first.url), 5)

    await first.runOrThrow('down')
    await waitFor('the new price', async () => (await fetchPrice()) === 25)
  })
})
