import { spawnSync } from 'node:child_process'
import t from 'tap'
import { repoRoot } from '../support/exec.ts'
import { createPng } from '../support/images.ts'
import { pinLeader } from '../support/pin-leader.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { addServer } from '../support/postgres-servers.ts'
import { RecordingClients, scarceStockArgs } from '../support/recording-clients.ts'
import { checkOutRelease, latestRelease } from '../support/releases.ts'
import { repoUnderTest, type TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const hasHistory = spawnSync('git', ['cat-file', '-e', latestRelease], { cwd: repoRoot }).status === 0
const skip = postgresSkipReason || (!hasHistory && 'needs the full Git history')

t.test(`two servers go from ${latestRelease} to this release and back while both take orders`, { skip }, async t => {
  const olderRepo = await checkOutRelease(latestRelease)
  const database = await ReplicatedPostgresServer.create()
  t.teardown(() => database.destroy())

  const options = { args: scarceStockArgs, repoDirectory: olderRepo }
  const first = await addServer(t, database.url, options)
  pinLeader(database, first)
  const second = await addServer(t, database.url, options)
  const clients = new RecordingClients(t, [first, second])
  await clients.waitForService([first, second])

  const images = new Map<string, Buffer>()

  /** Restarts a server on other code, so that it forwards orders and an image to the other one. */
  const replace = async (server: TestShop, repoDirectory: string) => {
    const remaining = server === first ? second : first
    pinLeader(database, remaining)
    await server.runOrThrow('down')
    server.url = ''
    await clients.waitForService([remaining])

    server.repoDirectory = repoDirectory
    await server.upInForeground()
    await clients.waitForService([first, second])

    const image = createPng(8, 8 + images.size)
    images.set((await server.requestOrThrow('POST', '/images', image)).url, image)
  }

  const waitForStatus = (pattern: RegExp) =>
    t.resolves(waitFor(`status to match ${pattern}`, async () => pattern.test((await second.run('status')).stdout)))

  // Each release forwards to the other one and to itself.
  await replace(second, repoUnderTest)
  await waitForStatus(/this server\n.* leader\n1 of 2 servers runs a version other than|leader\n.* this server\n1 of 2/)
  await replace(first, repoUnderTest)
  await waitForStatus(/──\n(?:.* (?:leader, this server|[\d.]+)\n){2}$/)
  await replace(second, olderRepo)
  await replace(first, olderRepo)

  await clients.stopAndAudit(t, database)
  t.equal(images.size, 4)
  for (const [url, image] of images) {
    await t.resolves(waitFor(url, async () => (await second.request('GET', `/${url}`)).bytes.equals(image)))
  }
})
