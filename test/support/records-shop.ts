import { randomUUID } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { OrderClient } from '@bazaar/client'
import { type Cluster, type ClusterOptions, startCluster } from '@bazaar/cluster'
import { BazaarError, ConnectionError, type RecordWrite, type StoredRecord } from '@bazaar/contract'
import { bodiesDirectoryPath, socketPath } from '@bazaar/data-directory'
import type { Test } from 'tap'
import { createTempDirectory } from './temp-directory.ts'
import { waitFor } from './wait.ts'
import './build.ts'

/** A running shop whose records a test reads and writes on the replicas' sockets, as a frontend does. */
export class RecordsShop {
  readonly cluster: Cluster
  readonly replicaNames: readonly string[]
  readonly #clients: ReadonlyMap<string, OrderClient>

  private constructor(cluster: Cluster, replicaCount: number) {
    this.cluster = cluster
    this.replicaNames = Array.from({ length: replicaCount }, (_, index) => `order-${index + 1}`)
    this.#clients = new Map(this.replicaNames.map(name => [name, new OrderClient(socketPath(cluster.data, name))]))
  }

  static async start(t: Test, options: Partial<ClusterOptions> & { replicas: number }): Promise<RecordsShop> {
    const directory = createTempDirectory()
    const cluster = await startCluster({ data: join(directory, 'data'), restock: 0, ...options })
    const shop = new RecordsShop(cluster, options.replicas)

    t.teardown(async () => {
      await cluster.stop()
      await Promise.all([...shop.#clients.values()].map(client => client.close()))
    })

    return shop
  }

  replica(name: string): OrderClient {
    return this.#clients.get(name) as OrderClient
  }

  /** Writes on any replica that accepts the write, and retries with the same key while replicas fail. */
  write(writes: readonly RecordWrite[], key = `records ${randomUUID()}`): Promise<number> {
    return this.#callAnyReplica('a write', ({ records }) => records.write(key, writes))
  }

  /** Returns all records as the leader has them, by path. */
  async list(): Promise<Map<string, StoredRecord>> {
    const updates = await this.#callAnyReplica('a read', ({ records }) => records.getUpdates(0, { mode: 'latest' }))
    return new Map(updates.records.map(record => [record.path, record]))
  }

  /** Reads a body from one replica, once that replica has this version of the record. */
  readBody(name: string, path: string, version: number): Promise<Buffer> {
    return waitFor(`${name} to serve ${path}`, async () => {
      const body = await this.replica(name).records.readBody(path).catch(ignoreTransientError)
      return body !== null && body.version >= version && body.bytes
    })
  }

  getLocation(name = 'order-1'): Promise<string> {
    return waitFor(`${name} to know its location`, async () => {
      const updates = await this.replica(name).records.getUpdates(0).catch(ignoreTransientError)
      return updates?.location ?? null
    })
  }

  listBodyFiles(name: string): string[] {
    const path = bodiesDirectoryPath(this.cluster.data, name)
    return existsSync(path) ? readdirSync(path) : []
  }

  #callAnyReplica<Result>(description: string, call: (client: OrderClient) => Promise<Result>): Promise<Result> {
    return waitFor(description, async () => {
      for (const client of this.#clients.values()) {
        const result = await call(client).catch(ignoreTransientError)
        if (result !== null) return result
      }

      return null
    })
  }
}

/** A new shop responds `UPGRADING` until its leader has heard from all replicas. */
function ignoreTransientError(error: unknown): null {
  if (error instanceof ConnectionError) return null
  if (error instanceof BazaarError && ['NOT_LEADER', 'NO_QUORUM', 'UPGRADING'].includes(error.reason)) return null
  throw error
}
