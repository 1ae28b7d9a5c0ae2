import { cpSync, globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { addServer, sharedOwnerToken } from '../support/postgres-servers.ts'
import { S3Server, s3SkipReason } from '../support/s3-server.ts'
import { startThreeNodes, withQuorum } from '../support/store/topologies.ts'
import { waitForStoredChanges } from '../support/stored-changes.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

async function startBucket(t: Test) {
  const s3 = await S3Server.start()
  t.teardown(() => s3.stop())

  const url = `s3://${s3.bucket}/shop`
  return {
    url,
    directory: join(s3.bucketDirectory, 'shop'),
    options: { args: ['--backup-to', url], environment: s3.env },
  }
}

t.test(
  "the changes go on after the leader's node dies, and the cluster can go back and undo that",
  { skip: s3SkipReason },
  async t => {
    const { url, directory, options } = await startBucket(t)
    const { servers, findJobRunner } = await startThreeNodes(t, options)
    const leader = await findJobRunner()
    const survivor = servers.find(server => server !== leader)
    await waitForStoredChanges(survivor, directory)

    await withQuorum(() => buyOneUnit(survivor.url, 'before'))
    const time = new Date().toISOString()
    await leader.cutPower()
    await withQuorum(() => buyOneUnit(survivor.url, 'after'))
    await waitForStoredChanges(survivor, directory)
    t.notMatch(await survivor.runOrThrow('status'), /^ {2}backup-/m)

    const newServer = new TestShop(t, { environment: options.environment })
    t.match(await newServer.runOrThrow('restore', url), /added the changes up to .*\nrestored 2 orders/)

    /** Follows the guide on a node that is up to date. Returns the keys of the orders, and the arguments that undo it. */
    const goBack = async (BACKUP: string) => {
      await Promise.all(servers.map(node => node.cutPower()))
      const replacements = { BACKUP, ' data/admin-token': '' }
      const output = await survivor.runDocCommands('docs/operations/cluster.md', '## Go back to a backup', replacements)

      const rewound = globSync(`${survivor.directory}/rewound-*`).sort().at(-1)
      for (const node of servers) {
        rmSync(node.dataDirectory, { recursive: true })
        cpSync(rewound, node.dataDirectory, { recursive: true })
      }
      await Promise.all(servers.map(node => node.upInForeground()))
      for (const node of servers) await waitFor('every node to be ready', () => node.isReady())

      const orders = await withQuorum(() => survivor.requestOrThrow('GET', '/orders'))
      return { keys: orders.map(({ key }) => key), undo: /restore (.*) --replace/.exec(output)?.[1] }
    }

    const { keys, undo } = await goBack(`${url} --until ${time}`)
    t.strictSame(keys, ['before'])
    t.strictSame((await goBack(undo)).keys, ['before', 'after'])
  },
)

t.test(
  'a database goes back without its erased customers, and then to its latest state',
  { skip: s3SkipReason || postgresSkipReason },
  async t => {
    const { url, directory, options } = await startBucket(t)
    const postgres = await PostgresServer.create()
    t.teardown(() => postgres.destroy())
    const server = await addServer(t, postgres.url, options)

    for (const name of ['Kim Example', 'Lou Example']) {
      await server.requestOrThrow('PUT', `/orders/${await buyOneUnit(server.url)}/address`, { name })
      await waitForStoredChanges(server, directory)
    }
    const beforeErasure = new Date().toISOString()
    await server.requestOrThrow('DELETE', '/orders/1/address')
    await buyOneUnit(server.url)
    await waitForStoredChanges(server, directory)
    await server.cutPower()

    const environment = { ...options.environment, BAZAAR_REPLICAS: '1', ADMIN_TOKEN: sharedOwnerToken }
    const newServer = new TestShop(t, { environment })
    const restoreInto = async (database: string, ...args: string[]) => {
      postgres.sql(`CREATE DATABASE ${database}`)
      newServer.environment.BAZAAR_DATABASE = postgres.url.replace(/\w+$/, database)
      const output = await newServer.runOrThrow('restore', ...args)

      const countBodiesWith = (name: string) =>
        postgres.sql(`SELECT count(*) FROM bazaar_bodies WHERE position('${name}' IN bytes) > 0`, database)
      t.strictSame(['Kim Example', 'Lou Example'].map(countBodiesWith), ['0', '1'])

      await newServer.up()
      t.hasStrict(await newServer.requestOrThrow('GET', '/orders/2/address'), { name: 'Lou Example' })
      await newServer.runOrThrow('down')
      return output
    }

    const output = await restoreInto('rewound', url, '--until', beforeErasure)
    t.match(output, /restored 2 orders.*\nleft out the later changes, which include 1 order\n/)

    const undo = /restore (.*) --database NEW_EMPTY_DATABASE_URL/.exec(output)[1].split(' ')
    t.match(await restoreInto('restored', ...undo), 'restored 3 orders')
  },
)
