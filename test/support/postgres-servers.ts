import type { Test } from 'tap'
import type { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { readRepoFile } from './docs/markdown.ts'
import { type ShopOptions, TestShop } from './test-shop.ts'
import { waitFor } from './wait.ts'

export const sharedOwnerToken = 'the-owner-token-of-all-test-servers'

/** Starts one more server of the shop in this database, in the foreground, with an empty disk and one replica. */
export async function addServer(t: Test, databaseUrl: string, options: ShopOptions = {}): Promise<TestShop> {
  const defaults = { BAZAAR_DATABASE: databaseUrl, ADMIN_TOKEN: sharedOwnerToken, BAZAAR_REPLICAS: '1' }
  const server = new TestShop(t, { ...options, environment: { ...defaults, ...options.environment } })
  await server.upInForeground()
  return server
}

/** Waits until one of these servers has the leader, and returns it. */
export function findLeaderServer(servers: readonly TestShop[]): Promise<TestShop> {
  return waitFor('a server has the leader', async () => {
    const responses = await Promise.all(servers.map(server => server.request('GET', '/cluster').catch(() => null)))
    return servers[responses.findIndex(response => response?.data?.leader?.startsWith('order-'))]
  })
}

/** Locks a database with the guide's statements. */
export function lockDatabase(postgres: PostgresServer, name: string): void {
  const [, section] = readRepoFile('docs/operations/postgresql.md').split('## Switch to a new database')
  const statements = /```sql\n(.*?)```/s.exec(section)[1].replaceAll(/\bshop\b/g, name)
  for (const statement of statements.trim().split('\n')) postgres.sql(statement, 'postgres')
}
