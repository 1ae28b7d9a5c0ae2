import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { findPostgresBinDirectory, PostgresServer } from '../../../packages/lab/src/bench/comparison/postgres-server.ts'
import { findFreePort } from '../../../packages/lab/src/free-port.ts'
import { findLeaderServer } from '../postgres-servers.ts'
import { createTempDirectory } from '../temp-directory.ts'
import { type ShopOptions, TestShop } from '../test-shop.ts'
import { waitFor } from '../wait.ts'

const ownerToken = 'the-owner-token-that-all-servers-share'

/** A running shop on several servers, all on loopback. */
export interface Topology {
  servers: readonly TestShop[]
  /** Waits for a leader and returns its server, which runs the background jobs. */
  findJobRunner: () => Promise<TestShop>
  /** Only with PostgreSQL: returns the output of `pg_dump`. */
  dumpDatabase?: () => Buffer
}

export async function startThreeNodes(t: Test, options: ShopOptions): Promise<Topology> {
  const servers = await createThreeNodes(t, options)
  await Promise.all(servers.map(server => server.upInForeground()))
  for (const server of servers) await waitFor('every node to be ready', () => server.isReady())

  // The nodes run order-1, order-2, and order-3, in that order.
  const findJobRunner = (): Promise<TestShop> =>
    waitFor('a leader', async () => {
      const responses = await Promise.all(servers.map(server => server.request('GET', '/cluster').catch(() => null)))
      return servers.find((_, index) => responses[index]?.data?.leader === `order-${index + 1}`) ?? null
    })

  return { servers, findJobRunner }
}

/** Returns the nodes a, b, and c of a new cluster, without starting them. */
export async function createThreeNodes(t: Test, options: ShopOptions): Promise<TestShop[]> {
  const keyDirectory = createTempDirectory()
  const keyFile = join(keyDirectory, 'cluster.key')
  writeFileSync(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 })

  const names = ['a', 'b', 'c']
  const addresses = await Promise.all(names.map(async name => `${name}=127.0.0.1:${await findFreePort()}`))
  const clusterArgs = ['--cluster-key', keyFile, '--machines', addresses.join(',')]
  return names.map(name => createServer(t, options, [...clusterArgs, '--machine', name]))
}

export async function startTwoServersOnPostgres(t: Test, options: ShopOptions): Promise<Topology> {
  const database = await PostgresServer.create()
  t.teardown(() => database.destroy())

  const args = ['--database', database.url, '--replicas', '1']
  const servers = Array.from({ length: 2 }, () => createServer(t, options, args))
  for (const server of servers) await server.upInForeground()

  const pgDump = join(findPostgresBinDirectory() ?? '', 'pg_dump')
  const dumpDatabase = (): Buffer => execFileSync(pgDump, [database.url], { maxBuffer: 2 ** 30 })

  return { servers, findJobRunner: () => findLeaderServer(servers), dumpDatabase }
}

function createServer(t: Test, options: ShopOptions, topologyArgs: readonly string[]): TestShop {
  const args = [...(options.args ?? []), ...topologyArgs]
  return new TestShop(t, { args, environment: { ADMIN_TOKEN: ownerToken, ...options.environment } })
}

/**
 * Repeats `request` while it fails with `NO_QUORUM`. On a busy machine, a node can lose its links for a moment after
 * another one has stopped or started.
 */
export async function withQuorum<T>(request: () => Promise<T>): Promise<T> {
  const { result } = await waitFor('a quorum', async () => {
    try {
      return { result: await request() }
    } catch (error) {
      if (String(error).includes('NO_QUORUM')) return null
      throw error
    }
  })

  return result
}
