import { AssertionError } from 'node:assert'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogLine } from '@bazaar/contract'
import { ConfigError } from '@bazaar/service'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import {
  getConnectionErrorCode,
  isPermanentDatabaseError,
  missingShopError,
} from '../../src/postgres-log/database/errors.ts'
import { PostgresSession } from '../../src/postgres-log/database/session.ts'
import { createSqlError, MockSession } from '../fixtures/mock-session.ts'
import { startMember } from '../fixtures/postgres-member.ts'

/** Starts and stops a replica, and returns its first warning. */
async function start(t: Test, open: () => Promise<PostgresSession>, directory = createTempDirectory()) {
  t.capture(PostgresSession, 'open', open)
  const { log, warnings } = await startMember('', directory, 1)
  await log.stop()
  return warnings[0]
}

t.test('a replica starts while its database is down', async t => {
  t.equal(await start(t, () => Promise.reject(new Error('down'))), 'the database is unavailable: down')
})

t.test("a replica doesn't start with a wrong password", async t => {
  const error = await start(t, () => Promise.reject(createSqlError('28P01'))).catch(error => error)
  t.type(error, ConfigError)
  t.equal(error.message, 'the database rejected the connection: error 28P01')
})

for (const error of [new ConfigError('a newer format'), new AssertionError({ message: 'a damaged entry' })]) {
  t.test(`${error.message} is not taken for an outage`, async t => {
    t.equal(await start(t, () => Promise.reject(error)).catch(thrown => thrown), error)
  })
}

t.test('a new replica starts no shop in an empty database if another replica has seen one', async t => {
  const directory = createTempDirectory()
  mkdirSync(join(directory, 'order-3'))
  writeFileSync(join(directory, 'order-3/copy.jsonl'), encodeLogLine(1, 1, null))
  const warning = await start(t, async () => new MockSession().asSession(), directory)
  t.equal(warning, `the database is unavailable: ${missingShopError.message}`)
})

t.test("PgBouncer's rejections are final, but its passing errors aren't", async t => {
  const isFinal = (message: string) =>
    isPermanentDatabaseError({ code: getConnectionErrorCode({ message, code: '08P01' }) })
  const rejections = ['SASL authentication failed', 'password authentication failed', 'no such database: shopp']
  const passing = ['query_wait_timeout', 'no more connections allowed (max_client_conn)', 'server conn crashed?']
  t.strictSame([...rejections, ...passing].filter(isFinal), rejections)
})
