import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findPostgresBinDirectory } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { assertShape } from '../support/assert-shape.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { readRepoFile } from '../support/docs/markdown.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { addServer } from '../support/postgres-servers.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const poolerSkipReason = spawnSync('pgbouncer', ['--version']).status !== 0 && 'no PgBouncer'

const findProgram = (name: string) => join(findPostgresBinDirectory() as string, name)
const runProgram = (name: string, args: string[], input = '') =>
  execFileSync(findProgram(name), args, { input, encoding: 'utf8' })

/** Returns the order numbers in each `lost-` file of the replicas, as one comma-separated string per file. */
function readLostOrderNumbers(dataDirectory: string): string[] {
  const paths = ['order-1', 'order-2', 'order-3'].flatMap(replica => {
    const files = readdirSync(join(dataDirectory, replica)).filter(file => file.startsWith('lost-'))
    return files.map(file => join(dataDirectory, replica, file))
  })

  return paths.map(path => {
    const matches = readFileSync(path, 'latin1').matchAll(/"number":(\d+)/g)
    return Array.from(matches, match => match[1]).join()
  })
}

t.test('the shop handles PostgreSQL failures and misconfiguration', { skip: postgresSkipReason }, async t => {
  const server = await ReplicatedPostgresServer.create()
  t.teardown(() => server.destroy())
  const shop = new TestShop(t)

  const restoreDump = (dump: string, database: string) => {
    server.sql(`CREATE DATABASE ${database}`, 'postgres')
    runProgram('psql', ['-q', '-v', 'ON_ERROR_STOP=1', server.url.replace(/shop$/, database)], dump)
  }

  /** Places `count` orders and returns the number of the last one. */
  const placeOrders = async (count: number) => {
    for (let placed = 1; placed < count; placed++) await buyOneUnit(shop.url)
    return buyOneUnit(shop.url)
  }

  const fetchReadinessError = async () => (await shop.request('GET', '/ready')).error?.message ?? null

  await t.test('no order number is reused after an older dump is restored', async t => {
    shop.environment.BAZAAR_DATABASE = server.url
    await shop.up()
    await placeOrders(3)
    const dump = runProgram('pg_dump', [server.url])
    t.equal(await placeOrders(4), 7)

    const clusterStatus = await shop.request('GET', '/cluster')
    await shop.runOrThrow('down')
    server.sql('DROP DATABASE shop', 'postgres')
    restoreDump(dump, 'shop')
    await shop.up()

    t.equal(await buyOneUnit(shop.url), 1101)
    t.hasStrict(
      [await shop.request('GET', '/orders/3'), await shop.request('GET', '/orders/4')],
      [{ status: 200 }, { status: 404 }],
    )
    t.equal((await shop.request('GET', '/products/Tux')).data.quantity, 96)

    const lostPosition = Math.max(...clusterStatus.data.replicas.map(({ appliedIndex }) => appliedIndex))
    assertShape(t, await shop.request('GET', `/events?orders&after=${lostPosition}`), { status: 400, text: /restored/ })
    assertShape(t, await shop.request('GET', `/events/orders?after=${lostPosition}`), { status: 400, text: /restored/ })
    t.ok(readLostOrderNumbers(shop.dataDirectory).includes('4,5,6,7'), 'the lost orders are saved to a file')
    t.match(await shop.runOrThrow('logs'), /no longer has the entries \d+ to \d+, which are now in \S+lost-/)

    await shop.runOrThrow('kill', 'leader')
    t.equal(await buyOneUnit(shop.url), 1102, "the next leader doesn't skip any more numbers")

    // Restore the same dump again, this time while the shop is running.
    const earlierLogLength = shop.readLog('frontend-1').length
    restoreDump(dump, 'again')
    server.sql('DROP DATABASE shop WITH (FORCE)', 'postgres')
    server.sql('ALTER DATABASE again RENAME TO shop', 'postgres')

    // The frontend restarts when it notices the loss, which ends an order or a lookup that is under way.
    const tryToBuy = () => buyOneUnit(shop.url, 'after-the-restore').catch((): null => null)
    t.equal(await waitFor('the shop takes orders again', tryToBuy), 2201)

    // It may take an order and show the new stock before it notices, so neither proves that the restart is over.
    const readNewLogLines = () => shop.readLog('frontend-1').slice(earlierLogLength)
    await waitFor('the frontend restarts', () => readNewLogLines().includes('restarting this frontend'))

    const lookUp = () => shop.request('GET', '/products/Tux').catch(() => null)
    await waitFor('lookups show the new stock', async () => (await lookUp())?.data?.quantity === 96)
  })

  const standby = await server.standby()
  t.teardown(() => standby.destroy())

  await t.test('if the database is waiting for a dead standby, the shop says so, and the guide has a fix', async t => {
    await buyOneUnit(shop.url)
    standby.kill()
    const message = await waitFor(
      '/ready reports the cause',
      async () => /is waiting for a standby.*/.exec(await fetchReadinessError())?.[0] ?? null,
    )
    t.match(await shop.runOrThrow('logs'), message)

    t.equal(message, 'is waiting for a standby to confirm its writes: if this lasts, see docs/operations/postgresql.md')

    const guide = readRepoFile('docs/operations/postgresql.md')
    const [commands] = /ALTER SYSTEM SET synchronous_standby_names[^`]*/.exec(guide)
    runProgram('psql', ['-q', '-v', 'ON_ERROR_STOP=1', server.url], commands)
    await waitFor('the shop is ready', async () => (await fetchReadinessError()) === null)
    t.equal(await buyOneUnit(shop.url), 2203)
  })

  await t.test('the shop uses the server with the newest log, even if the other was promoted later', async t => {
    await shop.runOrThrow('down')
    server.kill()
    standby.start()
    standby.promote()
    server.start()

    shop.environment.BAZAAR_DATABASE = standby.getMultiHostUrl(server)
    await shop.up()
    t.equal(await buyOneUnit(shop.url), 2204)
    t.equal(standby.sql('SELECT max(number) FROM orders'), '2202')

    server.kill()
    const rejection = /the database is an outdated primary .* stop and start every server/
    await waitFor('the stale server is rejected', async () => rejection.test(await fetchReadinessError()))
    t.match((await shop.run('status')).stdout, rejection)

    const alert = await waitFor('the alert', async () => {
      const { data } = await shop.request('GET', '/alerts')
      return data?.find(({ kind }) => kind === 'replica-down') ?? null
    })
    t.match(alert.message, rejection)

    server.start()
    t.equal(await buyOneUnit(shop.url), 2205, "the stale server wasn't used, even while it was the only one up")
    await shop.runOrThrow('down')
  })

  await t.test(
    'a pooler is rejected in transaction mode and works in session mode',
    { skip: poolerSkipReason },
    async t => {
      const directory = createTempDirectory({ parent: '/tmp' })
      const port = await findFreePort()
      const formatDatabaseEntry = (mode: string) =>
        `${mode} = host=127.0.0.1 port=${server.port} dbname=shop pool_mode=${mode}`
      const settings = [
        '[databases]',
        formatDatabaseEntry('transaction'),
        formatDatabaseEntry('session'),
        '[pgbouncer]',
        'listen_addr = 127.0.0.1',
        `listen_port = ${port}`,
        'unix_socket_dir =',
        'auth_type = trust',
        'auth_file = users',
      ]

      writeFileSync(join(directory, 'settings'), settings.join('\n'))
      writeFileSync(join(directory, 'users'), '"bazaar" ""\n"merch" ""\n')
      chmodSync(directory, 0o755)

      // PgBouncer won't run as root.
      const userArgs = process.getuid?.() === 0 ? ['-u', 'postgres'] : []
      const pooler = spawn('pgbouncer', [...userArgs, 'settings'], { cwd: directory, stdio: 'ignore' })
      t.teardown(async () => {
        pooler.kill('SIGKILL')
        await once(pooler, 'exit')
      })

      const getPoolerUrl = (mode: string) => `postgres://bazaar@127.0.0.1:${port}/${mode}`
      const isPoolerReady = () => spawnSync(findProgram('pg_isready'), ['-d', getPoolerUrl('session')]).status === 0
      await waitFor('the pooler is ready', isPoolerReady)

      shop.environment.BAZAAR_DATABASE = getPoolerUrl('transaction')
      assertShape(t, await shop.run('up', '-d'), {
        status: 1,
        stdout: /the database URL points to a connection pooler.* IPv6 only .* session mode/,
      })

      shop.environment.BAZAAR_DATABASE = getPoolerUrl('session')
      await shop.up()
      t.equal(await buyOneUnit(shop.url), 2206)
      await shop.runOrThrow('down')

      const [schemaSql] = /CREATE ROLE merch[^`]*/.exec(readRepoFile('docs/operations/postgresql.md'))
      server.sql(schemaSql)
      const secondShop = await addServer(t, getPoolerUrl('session').replace('bazaar@', 'merch@'))
      await buyOneUnit(secondShop.url)
      t.equal(server.sql('SELECT number FROM merch.orders'), '1', "the guide's schema for a second shop works too")
    },
  )
})
