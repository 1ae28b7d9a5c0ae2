import t, { type Test } from 'tap'
import { pinLeader } from '../support/pin-leader.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { addServer, findLeaderServer } from '../support/postgres-servers.ts'
import { startThreeNodes } from '../support/store/topologies.ts'
import type { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const skip = postgresSkipReason

/** Starts two servers, each with its own database user. The one that will break has the leader, and three replicas. */
async function startOnPostgres(t: Test) {
  const database = await ReplicatedPostgresServer.create()
  t.teardown(() => database.destroy())
  database.sql('CREATE ROLE shop; ALTER DATABASE shop OWNER TO shop; GRANT ALL ON SCHEMA public TO shop')

  const servers = []
  for (const user of ['one', 'two']) {
    database.sql(`CREATE ROLE ${user} LOGIN IN ROLE shop; ALTER ROLE ${user} SET role = shop`)
    const environment = { BAZAAR_REPLICAS: user === 'one' ? '3' : '1' }
    servers.push(await addServer(t, database.url.replace('bazaar@', `${user}@`), { environment }))
  }

  const [broken, other] = servers
  pinLeader(database, broken)
  if ((await findLeaderServer(servers)) !== broken) await other.runOrThrow('kill', 'order-1')
  await waitFor('the first server leads', async () => (await findLeaderServer(servers)) === broken)

  // Even with the leader pinned, this replica could evict one that is slow.
  await other.runOrThrow('pause', 'order-1')
  return { database, broken, other }
}

const readReplicaLogs = (server: TestShop) =>
  ['order-1', 'order-2', 'order-3'].map(name => server.readLog(name)).join('')

/** Waits for the offer to give way, and then lets the other server accept it. */
async function assertHandover(t: Test, { database, broken, other }, warning: RegExp) {
  await t.resolves(waitFor('the warning', () => warning.test(readReplicaLogs(broken))))
  database.sql('DROP TRIGGER pin_leader ON bazaar_leader')
  await other.runOrThrow('resume', 'order-1')

  await findLeaderServer([other])
  await waitFor('the other server is ready', () => other.isReady())
  t.equal((await other.request('POST', '/orders', { name: 'Tux', quantity: 1 })).status, 200)
}

t.test('on PostgreSQL, a leader whose frontend hangs gives way to another server', { skip }, async t => {
  const shop = await startOnPostgres(t)
  await shop.broken.runOrThrow('pause', 'frontend-1')
  await assertHandover(t, shop, /this server's frontend hasn't responded for 20 s; this leader gives way/)
})

t.test("on PostgreSQL, a leader that can't listen for orders says why, and gives way", { skip }, async t => {
  const shop = await startOnPostgres(t)
  shop.database.sql('ALTER ROLE one CONNECTION LIMIT 0')
  shop.database.sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
    WHERE usename = 'one' AND application_name = 'bazaar commands'`)
  await assertHandover(t, shop, /can't take commands from others: the database has no free connections/)
})

t.test('in a cluster, a leader whose frontend hangs gives way to another node', async t => {
  const { servers, findJobRunner } = await startThreeNodes(t, {})
  const broken = await findJobRunner()
  const number = servers.indexOf(broken) + 1
  const other = servers[number % 3]
  await broken.runOrThrow('pause', `frontend-${number}`)

  const leader = waitFor('another node leads', async () => {
    const { leader } = await other.requestOrThrow('GET', '/cluster')
    return leader !== null && leader !== `order-${number}`
  })
  await t.resolves(leader)
})
