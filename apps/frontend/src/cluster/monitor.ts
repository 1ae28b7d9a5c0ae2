import {
  type CatalogClient,
  type ClusterStatus,
  fetchStatuses,
  findHighestTermLeader,
  type LeaderTracker,
  type ReplicaClients,
} from '@bazaar/client'
import {
  BazaarError,
  type FrontendStatus,
  getSystemTimeZone,
  type OrderStatus,
  remoteLeaderName,
  type VoteRecord,
} from '@bazaar/contract'
import type { ProductCache } from '../products/cache.ts'
import { createStandbyError } from './retry.ts'

/** The timeout for a process's status. A process that misses it is shown as down. */
export const clusterStatusTimeoutMs = 300

export interface ClusterMonitorDeps {
  replicas: ReplicaClients<'status' | 'votes'>
  catalogs: ReadonlyMap<string, Pick<CatalogClient, 'status'>>
  cache: ProductCache
  getFrontendStatus: () => FrontendStatus
  leader: LeaderTracker
}

/** Whether the orders are stored in PostgreSQL. Only then does a replica's status have the field `confirmed`. */
export const isPostgresBacked = (up: readonly Pick<OrderStatus, 'confirmed'>[]): boolean =>
  up.some(({ confirmed }) => confirmed !== undefined)

/** Collects the status of all processes of the shop. Concurrent callers share one result. */
export class ClusterMonitor {
  readonly #parts: ClusterMonitorDeps
  #asking: Promise<ClusterStatus> | null = null

  constructor(parts: ClusterMonitorDeps) {
    this.#parts = parts
  }

  get partitionError(): BazaarError | null {
    return this.#parts.leader.partitionError
  }

  /** Returns the status of all processes, for `GET /cluster`. Waits at most `clusterStatusTimeoutMs` for their answers. */
  status(): Promise<ClusterStatus> {
    this.#asking ??= this.#ask().finally(() => {
      this.#asking = null
    })
    return this.#asking
  }

  async #ask(): Promise<ClusterStatus> {
    const { replicas, catalogs, getFrontendStatus } = this.#parts
    const [orderStatuses, catalogStatuses] = await Promise.all([
      fetchStatuses(replicas, clusterStatusTimeoutMs),
      fetchStatuses(catalogs, clusterStatusTimeoutMs),
    ])
    const up = [...orderStatuses.values()]
    const lastIndex = Math.max(0, ...up.map(status => status.lastIndex))

    return {
      leader: findHighestTermLeader(up)?.name ?? null,
      term: Math.max(0, ...up.map(({ term }) => term)),
      replicas: Array.from(replicas.keys(), name => {
        const status = orderStatuses.get(name)
        if (status === undefined) return { name, role: 'down' }
        return { zone: getSystemTimeZone(), ...status, lag: lastIndex - status.lastIndex }
      }),
      catalogs: Array.from(catalogs.keys(), name => {
        const status = catalogStatuses.get(name)
        if (status === undefined) return { name, role: 'down' }
        return { ...status, role: 'catalog', lag: Math.max(0, lastIndex - status.appliedIndex) }
      }),
      frontend: getFrontendStatus(),
    }
  }

  /** Returns the votes that each replica has granted or refused in leader elections. */
  async getVotes(): Promise<Record<string, readonly VoteRecord[]>> {
    const asked = Array.from(this.#parts.replicas, async ([name, replica]) => {
      return [name, await replica.votes({ timeoutMs: clusterStatusTimeoutMs }).catch(() => [])] as const
    })
    return Object.fromEntries(await Promise.all(asked))
  }

  /** Why the shop cannot sell at the moment; null if it can. */
  async getReadinessError(): Promise<BazaarError | null> {
    const status = await this.status()
    if (this.partitionError !== null) return this.partitionError

    const up = status.replicas.filter(replica => replica.role !== 'down')
    if (status.leader === null && up.some(({ leader }) => leader === remoteLeaderName)) return createStandbyError()

    const obstacle = this.#obstacleIn(status, isPostgresBacked(up))
    return obstacle === null ? null : new BazaarError('NO_QUORUM', obstacle)
  }

  #obstacleIn({ leader, replicas, catalogs }: ClusterStatus, isInDatabase: boolean): string | null {
    const down = replicas.flatMap(({ name, role }) => (role === 'down' ? `${name} is down` : []))
    const full = replicas.flatMap(replica => (replica.role !== 'down' && replica.diskFull ? replica.name : []))
    const unable = [...down, ...full.map(name => `the disk of ${name} is full`)]
    if (!isInDatabase && unable.length >= replicas.length / 2) {
      return `no majority of order replicas takes orders: ${unable.join(', ')}`
    }

    const [trouble] = replicas.flatMap(replica =>
      replica.role !== 'down' && (leader === null || replica.name === leader) ? (replica.trouble ?? []) : [],
    )
    if (trouble !== undefined) return trouble
    if (leader === null) {
      const learners = replicas.filter(({ role }) => role === 'learner').map(({ name }) => name)
      const why = learners.length === 0 ? '' : `; without a vote yet: ${learners.join(', ')}`
      return `no order replica leads${why}`
    }
    if (replicas.some(replica => replica.name === leader && 'isOpening' in replica)) return 'the shop is about to open'
    if (full.includes(leader)) return `the disk of ${leader}, which leads, is full`
    if (!this.#parts.cache.isOpen) return 'no majority of order replicas has been heard from yet'

    return catalogs.some(catalog => catalog.role === 'catalog' && catalog.ready) ? null : 'no catalog is ready'
  }
}
