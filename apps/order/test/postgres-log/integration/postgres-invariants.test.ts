import assert from 'node:assert/strict'
import { encodeLogEvent } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../test/support/assert-shape.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../../../../../test/support/postgres.ts'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../test/support/wait.ts'
import { minBulkFetchLines } from '../../../src/postgres-log/log/log-cache.ts'
import { openPostgresLog } from '../../../src/postgres-log/log/open-postgres-log.ts'

const payload = encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key: '' })
const breakInvariant = (): void => assert.fail('a broken invariant')

t.test('a replica stops if it cannot apply a committed entry', { skip: postgresSkipReason }, async t => {
  const server = await ReplicatedPostgresServer.create()
  const dataDirectory = createTempDirectory()
  t.teardown(() => server.destroy())

  const failures: Error[] = []
  const openLog = (id: number) =>
    openPostgresLog({
      name: `order-${id}`,
      id,
      replicaCount: 3,
      dataDirectory,
      databaseUrl: server.url,
      warn: () => {},
      onFatalError: error => failures.push(error),
    })({ end: { lastOrder: 0, position: 0, format: 1 }, apply: breakInvariant, reset: () => {} })

  const log = await openLog(1)
  await log.start()
  await waitFor('a leader', () => log.leadership.isLeader)
  for (let count = 0; count <= minBulkFetchLines; count += 1000) await log.propose(Array(1000).fill(payload))

  log.onCommitted = breakInvariant
  await t.rejects(log.propose([payload]))
  await log.stop()
  assertShape(t, failures, [{ message: 'a broken invariant' }], 'as the leader')

  await t.rejects(openLog(2), { message: 'a broken invariant' }, 'while it catches up at startup')
})
