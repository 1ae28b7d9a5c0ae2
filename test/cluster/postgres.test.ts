import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { FrontendClient } from '@bazaar/client'
import { type Cluster, startCluster } from '@bazaar/cluster'
import t from 'tap'
import { formatSupervisorStatus } from '../../packages/cli/src/commands/status.ts'
import { findPostgresBinDirectory, PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { createGermanLocale, postgresSkipReason } from '../support/postgres.ts'
import { runOrderScenarios } from '../support/scenarios/orders.ts'
import { runPostPaymentScenarios } from '../support/scenarios/post-payment.ts'
import { waitFor } from '../support/wait.ts'

/** A small disk is a file system in memory. */
const noMount = process.getuid?.() !== 0 && 'only root can mount a small disk'
const command = join(import.meta.dirname, '../../bin/bazaar')

if (postgresSkipReason !== false) t.pass('a shop on PostgreSQL', { skip: postgresSkipReason })
else await onPostgres()

async function onPostgres(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'bazaar-on-postgres-'))
  t.teardown(() => rmSync(folder, { recursive: true }))

  // For what the server's own user reads or writes, who may not get into root's folder for temporary files.
  const common = mkdtempSync(join(process.getuid?.() === 0 ? '/tmp' : folder, 'bazaar-common-'))
  t.teardown(() => rmSync(common, { recursive: true, force: true }))
  chmodSync(common, 0o755)
  const language = createGermanLocale(common)
  const server = await PostgresServer.create(language)
  t.teardown(() => server.destroy())

  const databaseAt = (name: string): string => server.url.replace(/shop$/, name)

  const newDatabase = (name: string): string => {
    server.sql(`CREATE DATABASE ${name}`)
    return databaseAt(name)
  }

  const bazaar = (...words: string[]): string => {
    const { stdout, stderr } = spawnSync(command, words, { encoding: 'utf8' })
    return `${stdout}${stderr}`
  }

  await t.test('what a shop lives through', t => runOrderScenarios(t, server.url))

  const soakOnly = { skip: process.env.BAZAAR_SOAK !== '1' && 'runs on files; with --soak also here' }
  await t.test('the work after the payment', soakOnly, t => runPostPaymentScenarios(t, newDatabase('after')))

  await t.test('a shop moves into a database and back, with every order and its number', async t => {
    const buy = async ({ url }: Cluster, count: number): Promise<void> => {
      const shop = new FrontendClient(url)
      for (let placed = 0; placed < count; placed++) await shop.order({ name: 'Tux', quantity: 1, type: 'buy' })
      await shop.close()
    }

    const copyOf = async (cluster: Cluster, name: string): Promise<string> => {
      const copy = join(folder, name)
      t.match(bazaar('backup', copy, '--data', cluster.data), /orders are in/)
      await cluster.stop()
      return copy
    }

    const first = await startCluster({ data: join(folder, 'files') })
    await buy(first, 3)
    const there = await copyOf(first, 'there')
    const database = newDatabase('moved')
    const moved = ['restore', there, '--database', database, '--next-number', '4']
    t.match(
      bazaar('restore', there, '--database', database, '--next-number', '3'),
      /must be above 3.*nothing was restored/,
    )
    t.match(bazaar(...moved), /^restored 3 orders.*\nthe next order gets number 4\n/)
    t.match(bazaar(...moved), /has a shop already; nothing was restored/)
    await t.rejects(startCluster({ data: join(folder, 'files'), database }), {
      reason: 'OTHER_STORAGE',
    } as unknown as Error)

    const second = await startCluster({ data: join(folder, 'copies'), database })
    await buy(second, 2)
    const back = await copyOf(second, 'back')
    await t.rejects(startCluster({ data: join(folder, 'copies') }), { reason: 'OTHER_STORAGE' } as unknown as Error)

    const restored = bazaar('restore', back, '--data', join(folder, 'back-in-files'))
    t.match(restored, /^restored 5 orders.*\nthe next order gets number 1101: customers may have lower ones/)
    const third = await startCluster({ data: join(folder, 'back-in-files') })
    await buy(third, 1)

    const shop = new FrontendClient(third.url)
    t.match(await (await fetch(`${third.url}/orders/1101`)).json(), { data: { number: 1101, name: 'Tux' } })
    t.equal((await fetch(`${third.url}/orders/6`)).status, 404)

    const events = (after: number) =>
      fetch(`${third.url}/events?orders&after=${after}`, { headers: { authorization: `Bearer ${third.adminToken}` } })
    const lost = await events(500)
    t.match(
      [lost.status, await lost.text()],
      [400, /no events up to 500: the shop was restored from a copy that ends at/],
    )

    const reader = (await events(1)).body?.pipeThrough(new TextDecoderStream()).getReader()
    let heard = ''
    while (!heard.includes('"number":1101')) heard += (await reader?.read())?.value
    t.match(heard, /^id: 10000000\d\d\nevent: order\ndata: \{"number":1101,/m, 'new ones are where nobody has read')

    await reader?.cancel()
    t.equal((await shop.product('Tux')).product?.quantity, 94)
    await shop.close()
    await third.stop()
  })

  await t.test('a copy that no standby confirms is stored, and restore says so', async t => {
    server.sql('CREATE DATABASE unconfirmed TEMPLATE moved')
    server.sql('TRUNCATE bazaar_log, bazaar_stock; UPDATE bazaar_counted SET index = 0', 'unconfirmed')
    server.sql('UPDATE bazaar_leader SET term = 0', 'unconfirmed')

    const confirming = (names: string): void => {
      server.sql(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`)
      server.sql('SELECT pg_reload_conf()')
    }

    confirming('none')
    const words = ['restore', join(folder, 'there'), '--database', databaseAt('unconfirmed')]
    const restoring = spawn(command, words, { stdio: 'pipe' })
    const said = text(restoring.stderr)
    const waiting = "pid FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query = 'COMMIT'"
    await waitFor('it waits', () => server.sql(`SELECT ${waiting}`) !== '')
    server.sql(`SELECT pg_cancel_backend(pid) FROM (SELECT ${waiting}) AS waiting`)
    t.match(await said, /^bazaar: all orders are stored, but no standby .* has confirmed it/)

    confirming('')
    t.equal(server.sql('SELECT count(*) FROM orders', 'unconfirmed'), '3')
  })

  await t.test('what clients were told holds, whatever is killed and paused', async t => {
    const faults = ['--fault', 'kill,down,pause', '--target', 'leader,follower', '--seconds', '3']
    t.match(bazaar('chaos', ...faults, '--database', newDatabase('chaos')), /\nall well\n$/)
  })

  await t.test('a class hears that a database keeps its orders', async t => {
    const words = ['up', '--class', '--host', '127.0.0.1', '--port', '0', '--data', join(folder, 'class')]
    const env = { ...process.env, BAZAAR_DATABASE: newDatabase('class') }
    const teacher = spawn(command, words, { env, stdio: ['ignore', 'pipe', 'inherit'] })
    let told = ''
    teacher.stdout.on('data', text => {
      told += text
    })

    const url = await waitFor('the address for phones', () => /phones: +(\S+)/.exec(told)?.[1] ?? null)
    const reader = (await fetch(`${url}/events?after=0`)).body?.pipeThrough(new TextDecoderStream()).getReader()
    let heard = ''
    while (!/"leader":"order-\d","isInDatabase":true/.test(heard)) heard += (await reader?.read())?.value
    t.pass('and the wall does not speak of votes')

    await reader?.cancel()
    teacher.kill('SIGTERM')
    await once(teacher, 'exit')
  })

  await t.test('a database that lets nobody in is told at once', async t => {
    const data = mkdtempSync(join(folder, 'refused-'))
    const began = performance.now()
    const database = server.url.replace(/shop$/, 'nowhere')
    await t.rejects(startCluster({ data, database }), { message: /the database lets nobody in: .*nowhere/ })
    t.ok(performance.now() - began < 15_000)
  })

  await t.test('two shops on one database: one sells, and the other takes over', async t => {
    const database = newDatabase('two')
    const first = await startCluster({ data: join(folder, 'one'), database })
    const second = await startCluster({ data: join(folder, 'other'), database })
    t.equal(first.standbyReason, null)
    t.match(second.standbyReason, /another machine with the same database is selling/)

    const order = { method: 'POST', body: '{"name":"Tux","quantity":1,"type":"buy"}' }
    const placed = async ({ url }: Cluster) => (await fetch(`${url}/orders`, order)).json()
    t.match(await placed(first), { data: { number: 1 } })
    t.match(await placed(second), { error: { code: 503, reason: 'STANDBY' } })

    await first.stop()
    await waitFor('the other one is ready', async () => (await fetch(`${second.url}/ready`)).ok)
    t.match(await placed(second), { data: { number: 2 } })
    await second.stop()
  })

  await t.test('a shop goes on while its database is cleaned up, and says what is wrong with it', async t => {
    // As after `pg_dump` and `psql`: who sold last was another machine.
    server.sql('CREATE DATABASE restored TEMPLATE two')
    const cluster = await startCluster({ data: join(folder, 'restored'), database: databaseAt('restored') })
    t.teardown(() => cluster.stop())
    t.equal(cluster.standbyReason, null, 'no other machine is blamed')

    const order = async (): Promise<unknown> => {
      const answer = await fetch(`${cluster.url}/orders`, { method: 'POST', body: '{"name":"Tux","quantity":1}' })
      return answer.json()
    }

    t.match(await order(), { data: { number: 3 } })

    // What VACUUM of the log holds for as long as it takes, and VACUUM FULL of the table beside it.
    const held = `BEGIN; LOCK TABLE bazaar_log IN SHARE UPDATE EXCLUSIVE MODE;
      LOCK TABLE bazaar_stock IN ACCESS EXCLUSIVE MODE; SELECT pg_sleep(600)`
    const psql = join(findPostgresBinDirectory() as string, 'psql')
    const vacuum = spawn(psql, [databaseAt('restored'), '-c', held], { stdio: 'ignore' })
    const cleaning = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    await waitFor('it is cleaned up', () => server.sql(cleaning, 'restored') === '1')
    for (const name of ['order-1', 'order-2', 'order-3']) await cluster.restart(name)
    t.match(await order(), { data: { number: 4 } }, 'with new connections')

    vacuum.kill()

    server.kill()
    const why = async () => (await (await fetch(`${cluster.url}/ready`)).json()).error?.message
    const cause = 'the database cannot be reached, or does not answer'
    await waitFor('the cause', async () => (await why()) === cause)

    // Each replica notices by itself, and one of them is enough for the answer above.
    const told = async () => formatSupervisorStatus(await cluster.status()).includes(`order-1: ${cause}\n`)
    await waitFor('the status has the cause, too', told)
    server.start()
    await waitFor('it is ready', async () => (await why()) === undefined)
    t.match(await order(), { data: { number: 5 } })
  })

  await t.test(
    'a full disk closes the shop until there is room, and no leader gives way',
    { skip: noMount },
    async t => {
      const disk = join(common, 'disk')
      mkdirSync(disk)
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=32m,mode=777', 'tmpfs', disk])
      t.teardown(() => execFileSync('umount', ['--lazy', disk]))
      execFileSync('install', ['-d', '-o', 'postgres', join(disk, 'space')])
      server.sql(`CREATE TABLESPACE small LOCATION '${join(disk, 'space')}'`)
      server.sql('CREATE DATABASE small TABLESPACE small')

      const cluster = await startCluster({ data: join(folder, 'small'), database: databaseAt('small') })
      t.teardown(() => cluster.stop())

      const order = async (): Promise<number> => {
        const body = JSON.stringify({ name: 'Tux', quantity: 1, type: 'sell' })
        const headers = { authorization: `Bearer ${cluster.adminToken}` }
        return (await fetch(`${cluster.url}/orders`, { method: 'POST', headers, body })).status
      }

      const termOf = async () => (await cluster.status()).processes[0]?.term
      const term = await termOf()
      spawnSync('dd', ['if=/dev/zero', `of=${join(disk, 'filler')}`, 'bs=4k'])
      await waitFor('it is full', async () => (await order()) === 503)

      const ready = async () => (await (await fetch(`${cluster.url}/ready`)).json()).error?.message
      const cause = 'the disk of the database is full: it stores nothing until there is room'
      t.equal(await ready(), cause)
      t.match(formatSupervisorStatus(await cluster.status()), cause)
      t.same(new Set(await Promise.all(Array.from({ length: 100 }, order))), new Set([503]))
      t.equal(await termOf(), term)

      await cluster.restart('leader')
      // The next one notices with its first entry, or with the first order.
      await waitFor('it says so, too', async () => (await ready()) === cause || ((await order()) === 0 && null))
      rmSync(join(disk, 'filler'))
      await waitFor('it sells again', async () => (await order()) === 200)
      t.ok(((await termOf()) as number) - (term as number) <= 2)
      t.equal(await ready(), undefined)
    },
  )
}
