import { spawnSync } from 'node:child_process'
import t, { type Test } from 'tap'
import { repoRoot } from '../support/exec.ts'
import { pinLeader } from '../support/pin-leader.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { addServer } from '../support/postgres-servers.ts'
import { RecordingClients, scarceStockArgs } from '../support/recording-clients.ts'
import { checkOutRelease } from '../support/releases.ts'
import { bearer, repoUnderTest, type TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

/** The last release in which only the leader's server took orders. */
const releaseWithStandby = '44416a41'

const hasHistory = spawnSync('git', ['cat-file', '-e', releaseWithStandby], { cwd: repoRoot }).status === 0
const skip = postgresSkipReason || (!hasHistory && 'needs the full Git history')

t.test(`two servers go from ${releaseWithStandby} to this release and back, and lose nothing`, { skip }, async t => {
  const olderRepo = await checkOutRelease(releaseWithStandby)
  const database = await ReplicatedPostgresServer.create()
  t.teardown(() => database.destroy())
  const options = { args: scarceStockArgs, repoDirectory: olderRepo }
  const first = await addServer(t, database.url, options)
  pinLeader(database, first)
  const second = await addServer(t, database.url, options)

  const clients = new RecordingClients(t, [first, second])
  await clients.waitForService([first])

  // A token is a record, which a server forwards to a leader of either release.
  const tokens: string[] = []
  let newLeaderSinceMs = 0

  /** Stops a server, and starts it on other code once the remaining one serves. */
  const replace = async (server: TestShop, repoDirectory: string) => {
    const remaining = server === first ? second : first
    pinLeader(database, remaining)
    await server.runOrThrow('down')
    server.url = ''
    await clients.waitForService([remaining])

    server.repoDirectory = repoDirectory
    await server.upInForeground()
    tokens.push(await server.addToken(`token-${tokens.length}`))
  }

  const assertStandsBy = async (t: Test, server: TestShop) => {
    const sinceMs = performance.now()
    const readiness = waitFor('/ready says STANDBY', async () => {
      return (await server.request('GET', '/ready')).error?.reason === 'STANDBY'
    })
    await t.resolves(readiness)
    await t.resolves(waitFor('clients get STANDBY', () => clients.countStandbyErrors(server, sinceMs) > 0))
  }

  await t.test('an upgraded server stands by behind the older leader', async t => {
    await replace(second, repoUnderTest)
    await assertStandsBy(t, second)
    t.equal((await second.getOrder(1)).number, 1, 'it already answers order queries')
  })

  await t.test('once both are upgraded, both serve', async t => {
    await replace(first, repoUnderTest)
    newLeaderSinceMs = performance.now()
    await clients.waitForService([first, second])
    t.equal(clients.countStandbyErrors(first, newLeaderSinceMs), 0)
  })

  await t.test('a server that is rolled back hands over, and stands by as its release always did', async t => {
    await replace(second, olderRepo)
    await assertStandsBy(t, second)
    t.equal(clients.countStandbyErrors(first, newLeaderSinceMs), 0, 'the other server never stood by')
  })

  await t.test('once both are rolled back, the older release has every order and token', async t => {
    await replace(first, olderRepo)
    await clients.waitForService([second])
    await clients.stopAndAudit(t, database)

    const responses = await Promise.all(tokens.map(token => second.request('GET', '/orders', undefined, bearer(token))))
    const statuses = responses.map(({ status }) => status)
    t.strictSame(statuses, [200, 200, 200, 200])
  })
})
