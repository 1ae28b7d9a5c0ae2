import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { newestFormat } from '@bazaar/client/log-entry'
import { encodeLogEvent, type LogEvent } from '@bazaar/contract'
import pg from 'pg'
import t from 'tap'
import { postgresSkipReason, ReplicatedPostgresServer } from '../../../../test/support/postgres.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { minBulkFetchLines } from '../../src/postgres-log/log-cache.ts'
import { openPostgresLog } from '../../src/postgres-log/open-postgres-log.ts'
import { PostgresSession } from '../../src/postgres-log/session.ts'
import { type Harness, type Member, runReplicatedLogSuite } from '../replicated-log-suite.ts'

interface DatabaseMember extends Member {
  readonly warnings: string[]
  readonly failures: Error[]
}

async function startMember(database: string, data: string, id: number): Promise<DatabaseMember> {
  const applied: string[] = []
  const warnings: string[] = []
  const failures: Error[] = []
  const open = openPostgresLog({
    name: `order-${id}`,
    replicaCount: 3,
    dataDirectory: data,
    databaseUrl: database,
    warn: message => warnings.push(message),
    onFatalError: error => failures.push(error),
  })

  const log = await open({
    end: { lastOrder: 0, position: 0, format: 1 },
    apply: line => void applied.push(line.text),
    reset: () => void applied.splice(0),
  })
  log.onCommitted = lines => {
    while (lines.next()) applied.push(lines.text)
  }
  await log.start()

  return { log, applied, warnings, failures, crash: () => log.stop() }
}

t.test('PostgreSQL is a replicated log', { skip: postgresSkipReason }, async t => {
  const server = await ReplicatedPostgresServer.create()
  t.teardown(() => server.destroy())
  let databases = 0
  await runReplicatedLogSuite(t, async (): Promise<Harness> => {
    const data = mkdtempSync(join(tmpdir(), 'bazaar-postgres-log-'))
    const database = `shop${++databases}`
    server.sql(`CREATE DATABASE ${database}`)
    const running = new Set<DatabaseMember>()

    return {
      isDatabaseBacked: true,
      async start(id) {
        const member = await startMember(server.url.replace(/shop$/, database), data, id)
        running.add(member)
        return member
      },
      waitForBootstrap: async () => {},
      wipe: async id => rmSync(join(data, `order-${id}`), { recursive: true }),
      async close() {
        for (const { log, failures } of running) {
          await log.stop()
          t.same(failures, [])
        }

        rmSync(data, { recursive: true })
      },
    }
  })
})

t.test('with a synchronous standby', { skip: postgresSkipReason }, async t => {
  const primary = await ReplicatedPostgresServer.create()
  const standby = await primary.standby()
  const data = mkdtempSync(join(tmpdir(), 'bazaar-postgres-log-'))
  const { log, applied, warnings, failures } = await startMember(primary.getMultiHostUrl(standby), data, 1)
  t.teardown(async () => {
    await log.stop()
    for (const server of [primary, standby]) server.destroy()
    rmSync(data, { recursive: true })
  })

  const leads = () => waitFor('a leader', () => log.leadership.isLeader)
  const fact = (key: string): string => encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key })
  const propose = (key: string) =>
    waitFor(`${key} is committed`, () => log.propose([fact(key)]).catch((): null => null))
  const keys = () => applied.flatMap(line => /"key":"([^"]*)"/.exec(line)?.[1] ?? [])

  await t.test('what only the primary has counts for nothing, though it reports success', async t => {
    await leads()
    await log.propose([fact('kept')])
    standby.kill()
    const proposed = log.propose([fact('alone')])
    const waiting = "pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
    await waitFor('it waits for the standby', () => primary.sql(`SELECT ${waiting}`) !== '')
    primary.sql(`SELECT pg_cancel_backend(pid) FROM (SELECT ${waiting}) AS waiting`)
    await t.rejects(proposed, { reason: 'NOT_LEADER' } as unknown as Error)
    t.match(warnings, [/canceling wait for synchronous replication/])
    t.equal(log.status.role, 'follower')

    standby.start()
    await propose('later')
    t.same(keys().slice(0, 1).concat(keys().slice(-1)), ['kept', 'later'])
  })

  await t.test('the standby takes over, and the old primary that comes back is left alone', async t => {
    primary.kill()
    standby.promote()
    await propose('promoted')
    primary.configure({ synchronous_standby_names: '' })
    primary.start()

    // Its session is gone, as after a fault of the network.
    standby.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'bazaar order-1%'")
    await waitFor('it steps down', () => !log.leadership.isLeader)
    await propose('newest')
    t.match(standby.sql('SELECT line FROM bazaar_log ORDER BY index DESC LIMIT 1'), '"key":"newest"')
    t.same(keys().slice(-2), ['promoted', 'newest'])
    t.same(failures, [])
  })
})

t.test('a database as its provider and others leave it', { skip: postgresSkipReason }, async t => {
  const server = await ReplicatedPostgresServer.create()
  const data = mkdtempSync(join(tmpdir(), 'bazaar-postgres-log-'))
  let { log, warnings, failures, crash } = await startMember(server.url, data, 1)
  t.teardown(async () => {
    await crash()
    server.destroy()
    rmSync(data, { recursive: true })
  })

  const leads = () => waitFor('a leader', () => log.leadership.isLeader)
  const fact = encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key: 'some' })

  const setAll = (setting: string) =>
    server.sql(`ALTER DATABASE shop ${setting};
      SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE 'bazaar %'`)

  await leads()

  await t.test('it may warn of transaction numbers with every write', async t => {
    server.exhaustTransactionIds()
    const client = new pg.Client({ connectionString: server.url })
    const files: unknown[] = []
    client.on('notice', ({ file }) => files.push(file))
    await client.connect()
    await client.query('CREATE TABLE others ()')
    await client.end()
    t.same(new Set(files), new Set(['varsup.c']), 'it does')

    await waitFor('it leads anew', () => log.propose([fact]).catch((): null => null))
    const { term } = log.leadership
    for (let count = 0; count < 10; count++) await log.propose([fact])
    t.equal(log.leadership.term, term)
  })

  await t.test('what it allows others to take ends no statement of the shop', async t => {
    setAll('SET statement_timeout = 40')
    const session = await PostgresSession.open(server.url, 'reader')
    await session.run('SELECT pg_sleep(0.2)')
    t.ok(session.isOpen)

    session.end(new Error('done'))
    server.sql('ALTER DATABASE shop RESET statement_timeout', 'postgres')
  })

  await t.test('a read-only one is told as such', async t => {
    setAll('SET default_transaction_read_only = on')
    const cause = 'the database is read-only: its provider may have made it so because its disk is nearly full'
    await waitFor('the cause', () => log.status.trouble === cause)
    server.sql('ALTER DATABASE shop RESET default_transaction_read_only', 'postgres')
    await leads()
    t.equal(log.status.trouble, undefined)
  })

  await t.test('a release with new views sells while somebody reads the old ones, and says who does', async t => {
    server.sql("COMMENT ON COLUMN orders.number IS 'version 1'")
    const reader = new pg.Client({ connectionString: server.url, application_name: 'report' })
    await reader.connect()
    await reader.query('BEGIN; SELECT count(*) FROM orders')

    const restart = async () => {
      await crash()
      ;({ log, warnings, failures, crash } = await startMember(server.url, data, 1))
      await leads()
      await log.propose([fact])
    }

    await restart()
    t.match(warnings, [/^the view "orders" stays .* in use by bazaar \(report, process \d+\)$/])
    const version = "SELECT col_description('orders'::regclass, 1)"
    t.equal(server.sql(version), 'version 1')
    t.equal(server.sql('SELECT count(*) FROM orders'), '0', 'others read it, too')

    await reader.end()
    await restart()
    t.not(server.sql(version), 'version 1')

    const line = { name: 'Tea', quantity: 2, price: 4.5, returned: 0, stock: -2 }
    const numbers = { number: 1, until: 0, at: 1, created: 1, held: 0, expired: 0, returned: 0 }
    const extras = [{ title: 'Shipping', price: 4.9 }]
    await log.propose([
      encodeLogEvent({ type: 'product', name: 'Tea', title: 'Green tea', price: 4.5, quantity: 5, key: 'tea' }),
      encodeLogEvent({
        type: 'order',
        state: 'placed',
        key: 'o',
        lines: [line],
        data: { title: 'Ms' },
        extras,
        ...numbers,
      }),
    ])
    t.equal(
      server.sql("SELECT title, quantity FROM stock WHERE name = 'Tea'"),
      'Green tea|3',
      'titles in orders are others',
    )
    t.equal(server.sql("SELECT total, extras -> 0 ->> 'title', refunded FROM orders"), '13.9|Shipping|0')
    t.same([warnings, failures], [[], []])
  })
})

t.test('who starts without a copy has all of it before it counts', { skip: postgresSkipReason }, async t => {
  const server = await ReplicatedPostgresServer.create()
  const data = mkdtempSync(join(tmpdir(), 'bazaar-postgres-log-'))
  const first = await startMember(server.url, data, 1)
  t.teardown(() => {
    server.destroy()
    rmSync(data, { recursive: true })
  })
  await waitFor('a leader', () => first.log.leadership.isLeader)

  const name = 'Löwe \u{1f981} \\ "'
  const reason = 'older releases took \0 and half an emoji: \ud83e'
  const facts: LogEvent[] = [
    { type: 'product', name, price: 9.5, quantity: 50_000, key: 'product' },
    { type: 'stock', name, quantity: -1, reason, key: 'stock' },
  ]
  await first.log.propose(facts.map(encodeLogEvent))

  for (let count = 0; count <= minBulkFetchLines; count += 1000) {
    const fact = (number: number): string =>
      encodeLogEvent({ type: 'buy', number, name, quantity: 1, price: 9.5, at: number * 1000, key: `${number}` })
    await first.log.propose(Array.from({ length: 1000 }, (_, at) => fact(count + at + 1)))
  }

  const lines = first.applied.join('')
  await first.crash()
  rmSync(join(data, 'order-1'), { recursive: true })
  const members = await Promise.all([1, 2, 3].map(id => startMember(server.url, data, id)))
  const hasAll = ({ applied }: Member) =>
    waitFor('it has all lines', () => applied.length > minBulkFetchLines && applied.join('').startsWith(lines))
  await Promise.all(members.map(hasAll))

  // Another one has the copies of these to read.
  rmSync(join(data, 'order-2'), { recursive: true })
  await members[1]?.crash()
  const again = await startMember(server.url, data, 2)
  await hasAll(again)

  await t.test('a user who may make no tables is told so at once', async t => {
    server.sql('CREATE ROLE guest LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC', 'postgres')
    const database = server.url.replace('bazaar@', 'guest@').replace(/shop$/, 'postgres')
    await t.rejects(startMember(database, data, 4), {
      message: /too few rights: .*public; let the user own the database/,
    })
  })

  await t.test('a new format waits until no older release is connected', async t => {
    const formats = () => [first, ...members, again].find(({ log }) => log.leadership.isLeader)?.log.maxSupportedFormat
    await waitFor('all read the newest', () => formats() === newestFormat)
    const older = new pg.Client({ connectionString: server.url, application_name: 'bazaar order-1' })
    await older.connect()
    await waitFor('one does not', () => formats() === 2)
    await older.end()
    await waitFor('it is gone', () => formats() === newestFormat)
    t.pass()
  })

  await t.test('a server that vanishes while it sends the log is missed', async t => {
    const session = await PostgresSession.open(server.url, 'reader')
    await t.rejects(
      session.copy('COPY (SELECT pg_sleep(600)) TO STDOUT', () => {}, 100),
      {
        message: 'the server sent nothing for 100 ms',
      },
    )
    t.notOk(session.isOpen)
  })

  await t.test('the views answer at once, however many orders there are', async t => {
    const uncounted = 'SELECT (SELECT max(index) FROM bazaar_log) - index FROM bazaar_counted'
    await waitFor('the stock is added up', () => Number(server.sql(uncounted)) <= 200)
    await waitFor('orders are sorted', () => server.sql("SELECT to_regclass('bazaar_log_created')") !== '')
    const newest = ['number', 'created_at'].map(column => `SELECT number FROM orders ORDER BY ${column} DESC LIMIT 3`)
    for (const query of newest) t.equal(server.sql(query), '21000\n20999\n20998')
    t.equal(server.sql('SELECT * FROM stock'), `${name}|9.5|28999|t||`)

    const history = 'SELECT what, change, quantity, number FROM stock_history ORDER BY index LIMIT 3'
    t.equal(server.sql(history), 'stocked|50000|50000|\nstocked|-1|49999|\nsold|-1|49998|1')
    t.equal(server.sql('SELECT sum(change) FROM stock_history'), '28999')

    for (const query of [...newest, 'SELECT * FROM stock', 'SELECT * FROM order_lines ORDER BY number DESC LIMIT 3']) {
      const times = Array.from({ length: 5 }, () =>
        /Execution Time: (\S+)/.exec(server.sql(`EXPLAIN ANALYZE ${query}`)),
      )
      t.ok(Math.min(...times.map(time => Number(time?.[1]))) < 50, query)
    }
  })

  for (const { log, failures } of [...members, again]) {
    await log.stop()
    t.same(failures, [])
  }
})
