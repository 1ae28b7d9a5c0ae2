// Access changes on PostgreSQL while the file `keep-format` keeps the log from holding records.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { keepFormatFile, readTokenChanges } from '@bazaar/data-directory'
import t from 'tap'
import { PostgresSession } from '../../apps/order/src/postgres-log/database/session.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { addServer, sharedOwnerToken } from '../support/postgres-servers.ts'
import { bearer, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

t.test('a server without records confirms removals only while it is alone', { skip: postgresSkipReason }, async t => {
  const postgres = await ReplicatedPostgresServer.create()
  t.teardown(() => postgres.destroy())

  const environment = { BAZAAR_DATABASE: postgres.url, BAZAAR_REPLICAS: '1', ADMIN_TOKEN: sharedOwnerToken }
  const shop = new TestShop(t, { environment })
  const keepFormatPath = join(shop.dataDirectory, keepFormatFile)
  mkdirSync(shop.dataDirectory, { recursive: true })
  writeFileSync(keepFormatPath, '')
  await shop.upInForeground()

  const { code } = (await shop.request('POST', '/invitations', { name: 'sam', may: ['orders'] })).data
  const session = (await shop.requestAsBuyer('POST', '/sessions', { code })).data.token
  const secrets = [session, await shop.addToken('till'), await shop.addToken('erp'), await shop.addToken('kept')]
  const signOut = async () => (await shop.request('DELETE', '/sessions/this', undefined, bearer(session))).status
  const remove = async () => (await shop.request('DELETE', '/tokens/till')).status

  t.strictSame([await signOut(), await signOut(), await remove(), await remove()], [200, 401, 200, 404])
  t.equal(await shop.runOrThrow('token', 'remove', 'erp'), '')

  const olderServer = await PostgresSession.open(postgres.url, 'bazaar order-1 reads format 5')
  await t.resolves(waitFor('an idle older server prevents a confirmation', async () => (await remove()) === 503))
  olderServer.end(new Error('done'))

  rmSync(keepFormatPath)
  await waitFor('the changes are shared', async () => (await readTokenChanges(shop.dataDirectory)).length === 0)
  const later = await addServer(t, postgres.url)
  const getStatus = (secret: string) =>
    waitFor('the later server can check the token', async () => {
      const { status } = await later.request('GET', '/products', undefined, bearer(secret))
      return status !== 503 && status
    })
  t.strictSame(await Promise.all(secrets.map(getStatus)), [401, 401, 401, 200])
})
