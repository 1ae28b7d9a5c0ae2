import t, { type Test } from 'tap'
import { postgresSkipReason, ReplicatedPostgresServer } from '../../../../../test/support/postgres.ts'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../test/support/wait.ts'
import { PostgresSession } from '../../../src/postgres-log/database/session.ts'
import { ensureTables } from '../../../src/postgres-log/database/views.ts'
import { openPostgresLog } from '../../../src/postgres-log/log/open-postgres-log.ts'

const skip = postgresSkipReason
const isIndexValid = "SELECT indisvalid FROM pg_index WHERE indexrelid = to_regclass('bazaar_log_created_at')"

async function setUp(t: Test) {
  const server = await ReplicatedPostgresServer.create()
  t.teardown(() => server.destroy())

  const startReplica = async () => {
    const options = { name: 'order-1', replicaCount: 1, dataDirectory: createTempDirectory(), databaseUrl: server.url }
    const open = openPostgresLog({ ...options, warn() {}, onFatalError: error => t.error(error) })
    const log = await open({ end: { lastOrder: 0, position: 0, format: 1 }, apply() {}, reset() {} })
    t.teardown(() => log.stop())
    await log.start()
  }
  const waitForIndex = () => waitFor('the index is built', () => server.sql(isIndexValid) === 't')
  return { server, startReplica, waitForIndex }
}

t.test('a replica that starts before its database builds the index on the creation time', { skip }, async t => {
  const { server, startReplica, waitForIndex } = await setUp(t)
  server.kill()
  await startReplica()

  server.start()
  await t.resolves(waitForIndex())
})

t.test('a build that was interrupted starts over', { skip }, async t => {
  const { server, startReplica, waitForIndex } = await setUp(t)

  // The build waits for this transaction.
  const writer = await PostgresSession.open(server.url, 'writer')
  await ensureTables(writer)
  await writer.run('BEGIN; LOCK bazaar_log IN ROW EXCLUSIVE MODE')
  await startReplica()
  await waitFor('the build begins', () => server.sql(isIndexValid) === 'f')

  t.equal(server.sql('SELECT pg_terminate_backend(pid) FROM pg_stat_progress_create_index'), 't')
  writer.end(new Error('done'))
  await t.resolves(waitForIndex())
})
