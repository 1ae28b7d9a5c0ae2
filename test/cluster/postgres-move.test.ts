// Follows the PostgreSQL guide: into a database, to another host, and back in time. The tests run in order.
import { globSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findPostgresBinDirectory } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { readRepoFile } from '../support/docs/markdown.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { lockDatabase, sharedOwnerToken } from '../support/postgres-servers.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

if (postgresSkipReason) {
  t.plan(0, postgresSkipReason)
  process.exit()
}

const guide = 'docs/operations/postgresql.md'
const oldHost = await ReplicatedPostgresServer.create()
const newHost = await ReplicatedPostgresServer.create()
for (const host of [oldHost, newHost]) t.teardown(() => host.destroy())

const environment = {
  PATH: `${findPostgresBinDirectory()}:${process.env.PATH}`,
  PGHOST: '127.0.0.1',
  PGUSER: 'bazaar',
  ADMIN_TOKEN: sharedOwnerToken,
  BAZAAR_REPLICAS: '1',
}
const server = new TestShop(t, { environment })

const getUrl = (host: ReplicatedPostgresServer, user: string) => host.url.replace('bazaar@', `${user}@`)

/** Runs the first command of the guide that matches, as the administrator of `host`. */
async function runGuideCommand(pattern: RegExp, host: ReplicatedPostgresServer, dump = ''): Promise<string> {
  const command = pattern.exec(readRepoFile(guide))[0].replace('DUMP', dump)
  const { status, stdout, stderr } = await server.exec('sh', '-c', `export PGPORT=${host.port}; ${command}`)
  if (status !== 0) throw new Error(`${command} exited with status ${status}: ${stderr}`)
  return stdout
}

t.test('a shop moves from files into a database with its orders', async t => {
  oldHost.sql('CREATE ROLE shop LOGIN; ALTER DATABASE shop OWNER TO shop')
  await server.up()
  await buyOneUnit(server.url, 'in-files')

  await server.runDocCommands(guide, '## Move an existing shop')
  const [backup] = globSync('move-*.copy', { cwd: server.directory })
  server.dataDirectory = join(server.directory, 'new-data')
  await server.runDocCommands(guide, 'Restore it into the empty database', {
    'postgres://shop:password@db.example:5432/shop': getUrl(oldHost, 'shop'),
    $BACKUP: backup,
    ' up ': ' up -d ',
  })

  t.equal(await buyOneUnit(server.url, 'in-files'), 1)
})

t.test('the database moves to another host with its users, and the old one takes no more orders', async t => {
  oldHost.sql(`CREATE ROLE shop_2 LOGIN PASSWORD 'new password' IN ROLE shop;
    ALTER ROLE shop_2 SET search_path = shop, public;
    CREATE ROLE reporting LOGIN; GRANT SELECT ON orders TO reporting`)
  const number = await buyOneUnit(server.url, 'on-old-host')

  const roles = await runGuideCommand(/pg_dumpall [^`]*/, oldHost)
  const statements = roles.split('\n').filter(line => /^[A-Z].* (shop|shop_2|reporting)\b/.test(line))
  newHost.sql('DROP DATABASE shop', 'postgres')
  newHost.sql(statements.join('\n'), 'postgres')

  await server.runOrThrow('down')
  server.environment.BAZAAR_DATABASE = getUrl(oldHost, 'shop_2')
  const forgotten = new TestShop(t, { environment: server.environment })
  await forgotten.up()

  await runGuideCommand(/pg_dump [^`]*/, oldHost)
  await runGuideCommand(/createdb --.*/, newHost, globSync('shop-*.dump', { cwd: server.directory })[0])
  lockDatabase(oldHost, 'shop')
  t.equal((await forgotten.request('POST', '/orders', { name: 'Tux', quantity: 1 })).status, 503)

  server.environment.BAZAAR_DATABASE = getUrl(newHost, 'shop_2')
  await server.up()
  t.equal(await buyOneUnit(server.url, 'on-new-host'), number + 1)
  t.equal(newHost.sql('SET ROLE reporting; SELECT count(*) FROM orders').split('\n').at(-1), '3')
  t.strictSame(await server.listAlertsExceptMissingBackup(), [])
})

t.test('after a restore to a point in time, the lost order is reported, and its number stays unused', async t => {
  const restored = await newHost.takeBaseBackup()
  t.teardown(() => restored.destroy())
  const kept = await buyOneUnit(server.url, 'before-the-point')
  newHost.sql("SELECT pg_create_restore_point('point')")
  const lost = await buyOneUnit(server.url, 'after-the-point')

  await server.runOrThrow('down')
  restored.recoverTo(newHost, 'point')
  await waitFor('the end of the recovery', () => restored.sql('SELECT pg_is_in_recovery()') === 'f')
  lockDatabase(newHost, 'shop')

  server.environment.BAZAAR_DATABASE = getUrl(restored, 'shop_2')
  await server.up()
  t.teardown(() => server.stop())

  // The frontend restarts after a loss, which ends the requests that are under way.
  const alerts = await waitFor('the alert', async () => {
    const current = await server.listAlertsExceptMissingBackup().catch(() => [])
    return current.length > 0 && current
  })
  t.strictSame(
    alerts.map(({ kind, detail }) => [kind, detail]),
    [['orders-lost', `${lost}`]],
  )
  t.equal(await buyOneUnit(server.url, 'before-the-point'), kept)
  t.ok((await buyOneUnit(server.url, 'after-the-restore')) > lost)
})
