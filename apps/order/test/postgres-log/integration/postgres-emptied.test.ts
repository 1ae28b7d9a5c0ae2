import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { findPostgresBinDirectory } from '../../../../../packages/lab/src/bench/comparison/postgres-server.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../../../../../test/support/postgres.ts'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../test/support/wait.ts'
import { LazySession } from '../../../src/postgres-log/database/lazy-session.ts'
import { openPostgresLog } from '../../../src/postgres-log/log/open-postgres-log.ts'

const skip = postgresSkipReason
let server: ReplicatedPostgresServer
let databaseCount = 0

t.before(async () => {
  if (!skip) server = await ReplicatedPostgresServer.create()
})
t.teardown(() => server?.destroy())

const createPayload = (key: string) => encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key })
const run = (program: string, args: string[], input?: Buffer) =>
  execFileSync(join(findPostgresBinDirectory(), program), args, { input })

/** Starts a leader and another server's follower, which have both cached an entry. */
async function setUp(t: Test) {
  const database = `shop${++databaseCount}`
  server.sql(`CREATE DATABASE ${database}`)
  const databaseUrl = server.url.replace(/shop$/, database)
  const sql = (text: string) => server.sql(text, database)

  const start = async (dataDirectory = createTempDirectory(), name = 'order-1') => {
    const failures: Error[] = []
    const onFatalError = (error: Error) => failures.push(error)
    const open = openPostgresLog({ name, replicaCount: 2, dataDirectory, databaseUrl, warn() {}, onFatalError })
    const log = await open({ end: { lastOrder: 0, position: 0, format: 1 }, apply() {}, reset() {} })
    t.teardown(() => log.stop())
    await log.start()

    const readCache = () => readFileSync(join(dataDirectory, name, 'copy.jsonl'), 'utf8')
    const waitForTrouble = (text: string) => waitFor(text, () => log.status.trouble?.includes(text))
    return { log, dataDirectory, failures, readCache, waitForTrouble }
  }

  const first = await start()
  await waitFor('an entry', () => first.log.propose([createPayload('kept')]).catch(() => null))
  const replicas = [first, await start()]
  await waitFor('the follower has it', () => replicas[1].readCache().includes('kept'))
  const isIndexValid = "SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('bazaar_log_created_at')"
  await waitFor('the index is built', () => sql(isIndexValid) === 't')

  const dump = run('pg_dump', ['-Fc', databaseUrl])
  const restore = (...args: string[]) => run('pg_restore', ['--exit-on-error', '-d', databaseUrl, ...args], dump)
  return { replicas, start, sql, restore, databaseUrl }
}

t.test('replicas and side sessions create nothing at any stage of a restore', { skip }, async t => {
  const { replicas, start, sql, restore, databaseUrl } = await setUp(t)
  const sideSession = new LazySession(databaseUrl, 'records')
  t.teardown(() => sideSession.close())
  const expectTrouble = async (text: string) => {
    for (const replica of replicas) await replica.waitForTrouble(text)
    await t.rejects(sideSession.query({ name: '', text: 'SELECT' }), { reason: 'NO_QUORUM', message: text })
  }

  sql('ALTER SCHEMA public RENAME TO old; CREATE SCHEMA public')
  // This replica has no cache, but its server has.
  replicas.push(await start(replicas[0].dataDirectory, 'order-2'))
  await expectTrouble('has no shop')
  t.equal(sql("SELECT count(*) FROM pg_class WHERE relnamespace = 'public'::regnamespace"), '0')

  restore('--section=pre-data')
  await expectTrouble('only a part')
  restore('--section=data')
  replicas.push(await start())
  await expectTrouble('only a part')
  restore('--section=post-data')

  for (const { log, failures } of replicas) {
    await waitFor('the replica goes on', () => log.leadership.leader !== null || failures.length > 0)
    t.strictSame(failures, [])
  }
})

for (const [table, trouble] of [
  ['bazaar_log', 'has no shop'],
  ['bazaar_leader', 'only a part'],
]) {
  t.test(`idle replicas keep their caches if ${table} is emptied under their sessions`, { skip }, async t => {
    const { replicas, sql } = await setUp(t)
    sql(`DELETE FROM ${table}`)

    for (const { waitForTrouble, readCache, dataDirectory, failures } of replicas) {
      await waitForTrouble(trouble)
      t.match(readCache(), 'kept')
      t.strictSame([readdirSync(join(dataDirectory, 'order-1')), failures], [['copy.jsonl'], []])
    }
    t.equal(sql(`SELECT count(*) FROM ${table}`), '0')
  })
}

t.test("replicas don't continue their log with another history", { skip }, async t => {
  const { replicas, sql } = await setUp(t)
  const toRow = (index: number) => `(${index}, '${encodeLogLine(index, 1, createPayload('other')).trim()}')`
  sql(`DELETE FROM bazaar_log WHERE index > 1; INSERT INTO bazaar_log VALUES ${[2, 3, 4, 5, 6].map(toRow)}`)

  for (const { failures, readCache } of replicas) {
    t.equal((await waitFor('a restart', () => failures[0])).name, 'PlannedRestart')
    t.notMatch(readCache(), /kept|other/)
  }
})

t.test('replicas notice a restore that loses nothing and ends no session', { skip }, async t => {
  const { replicas, restore } = await setUp(t)
  const { databaseLocation } = replicas[0].log
  restore('--clean', '--single-transaction')
  for (const { log } of replicas)
    await t.resolves(waitFor('a new location', () => log.databaseLocation !== databaseLocation))
})
