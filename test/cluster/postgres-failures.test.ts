import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findAvailablePort, findPostgresBinDirectory } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const poolerMissing = spawnSync('pgbouncer', ['--version']).status !== 0 && 'no PgBouncer'

t.test('beside the marked ways of PostgreSQL', { skip: postgresSkipReason }, async t => {
  const server = await ReplicatedPostgresServer.create()
  t.teardown(() => server.destroy())
  const shop = new TestShop(t)
  const at = (name: string, { url } = server) => url.replace(/shop$/, name)
  const program = (name: string, words: string[], input = '') =>
    execFileSync(join(findPostgresBinDirectory() as string, name), words, { input, encoding: 'utf8' })

  const restore = (dump: string, name: string) => {
    server.sql(`CREATE DATABASE ${name}`, 'postgres')
    program('psql', ['-q', '-v', 'ON_ERROR_STOP=1', at(name)], dump)
  }

  const buySome = async (count: number) => {
    for (let bought = 1; bought < count; bought++) await buyOneUnit(shop.url)
    return buyOneUnit(shop.url)
  }

  const whyNotReady = async () => (await shop.request('GET', '/ready')).error?.message ?? null

  await t.test('after an older dump was restored, no order number is given twice', async t => {
    shop.environment.BAZAAR_DATABASE = server.url
    await shop.up()
    await buySome(3)
    const dump = program('pg_dump', [server.url])
    t.equal(await buySome(4), 7)

    const events = await shop.request('GET', '/cluster')
    await shop.runOrThrow('down')
    server.sql('DROP DATABASE shop', 'postgres')
    restore(dump, 'shop')
    await shop.up()
    t.equal(await buyOneUnit(shop.url), 1101)
    t.match(
      [await shop.request('GET', '/orders/3'), await shop.request('GET', '/orders/4')],
      [{ status: 200 }, { status: 404 }],
    )
    t.equal((await shop.request('GET', '/products/Tux')).data.quantity, 96)

    const lostPosition = Math.max(...events.data.replicas.map(({ appliedIndex }) => appliedIndex))
    t.match(await shop.request('GET', `/events?orders&after=${lostPosition}`), { status: 400, text: /restored/ })
    const asides = ['order-1', 'order-2', 'order-3'].flatMap(name =>
      readdirSync(join(shop.dataDirectory, name)).flatMap(file =>
        file.startsWith('lost-') ? join(shop.dataDirectory, name, file) : [],
      ),
    )
    const numbers = asides.map(path =>
      Array.from(readFileSync(path, 'latin1').matchAll(/"number":(\d+)/g), ([, n]) => n).join(),
    )
    t.ok(numbers.includes('4,5,6,7'), 'the owner can read the lost orders')
    t.match(await shop.runOrThrow('logs'), /no longer has the entries \d+ to \d+, which are now in \S+lost-/)

    await shop.runOrThrow('kill', 'leader')
    t.equal(await buyOneUnit(shop.url), 1102, 'the next leader skips nothing')

    // The same dump once more, and this time under a shop that runs.
    restore(dump, 'again')
    server.sql('DROP DATABASE shop WITH (FORCE)', 'postgres')
    server.sql('ALTER DATABASE again RENAME TO shop', 'postgres')
    const next = await waitFor('it sells again', () => buyOneUnit(shop.url).catch((): null => null))
    t.equal(next, 2201)
    await waitFor('look-ups follow', async () => (await shop.request('GET', '/products/Tux')).data?.quantity === 96)
  })

  const standby = await server.standby()
  t.teardown(() => standby.destroy())

  await t.test('a shop whose database waits for a standby that is gone says so, with the two commands', async t => {
    await buyOneUnit(shop.url)
    standby.kill()
    const why = await waitFor('the cause', async () => /waits for a standby.*/.exec(await whyNotReady())?.[0] ?? null)
    t.match(await shop.runOrThrow('logs'), why)

    const commands = why.split('psql: ')[1]?.split(/(?<=;) /) ?? []
    t.equal(commands.length, 2)
    for (const command of commands) server.sql(command)
    await waitFor('it is ready', async () => (await whyNotReady()) === null)
    t.equal(await buyOneUnit(shop.url), 2203)
  })

  await t.test('of two servers the one with the newest log counts, though the other has taken over later', async t => {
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
    await waitFor('the stale server is refused', async () =>
      /a standby has replaced this server/.test(await shop.runOrThrow('logs')),
    )
    server.start()
    t.equal(await buyOneUnit(shop.url), 2205, 'also while it was the only one that answered')
    await shop.runOrThrow('down')
  })

  await t.test('a pooler is called a pooler, and one in session mode works', { skip: poolerMissing }, async t => {
    const folder = mkdtempSync('/tmp/bazaar-pooler-')
    const port = await findAvailablePort()
    const database = (mode: string) => `${mode} = host=127.0.0.1 port=${server.port} dbname=shop pool_mode=${mode}`
    const settings = [`listen_addr = 127.0.0.1`, `listen_port = ${port}`, 'unix_socket_dir =', 'auth_type = trust']
    const lines = [
      '[databases]',
      database('transaction'),
      database('session'),
      '[pgbouncer]',
      ...settings,
      'auth_file = users',
    ]

    writeFileSync(join(folder, 'settings'), lines.join('\n'))
    writeFileSync(join(folder, 'users'), '"bazaar" ""\n')
    chmodSync(folder, 0o755)
    const asUser = process.getuid?.() === 0 ? ['-u', 'postgres'] : []
    const pooler = spawn('pgbouncer', [...asUser, 'settings'], { cwd: folder, stdio: 'ignore' })
    t.teardown(async () => {
      pooler.kill('SIGKILL')
      await once(pooler, 'exit')
      rmSync(folder, { recursive: true })
    })

    const through = (mode: string) => `postgres://bazaar@127.0.0.1:${port}/${mode}`
    await waitFor(
      'the pooler',
      () =>
        spawnSync(join(findPostgresBinDirectory() as string, 'pg_isready'), ['-d', through('session')]).status === 0,
    )
    shop.environment.BAZAAR_DATABASE = through('transaction')
    t.match(await shop.run('up', '-d'), {
      status: 1,
      stdout: /the address is that of a pooler.* IPv6 only .* session mode/,
    })

    shop.environment.BAZAAR_DATABASE = through('session')
    await shop.up()
    t.equal(await buyOneUnit(shop.url), 2206)
    await shop.runOrThrow('down')
  })
})
