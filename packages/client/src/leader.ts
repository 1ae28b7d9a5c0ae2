import {
  BazaarError,
  type Clock,
  type OrderStatus,
  pollDelayMs,
  remoteLeaderName,
  rethrowUnexpected,
  sleep,
} from '@bazaar/contract'

/** How long a replica may take to say whether it is the leader. It is short, because orders wait meanwhile. */
export const leaderProbeTimeoutMs = 100

/** The time limit of one search for the leader. After that, a caller with time left searches again. */
const searchTimeoutMs = 100

/** The delays between polls for the leader. They are short at first, because an election takes only about 150 ms. */
const leaderPollDelays = { initialMs: 5, maxMs: 100, share: 1 / 20 }

/** The timeout for a replica's status. The search for the leader skips a replica that is slower. */
const statusTimeoutMs = 250

/** The delays between polls for a read index. Each is `share` of the time waited so far, within the bounds. */
const readIndexPollDelays = { initialMs: 10, maxMs: 200, share: 1 / 20 }

type Peers<Status> = ReadonlyMap<string, { status(options: { timeoutMs: number }): Promise<Status> }>

/**
 * Finds and caches the leader among the order replicas. It trusts only a replica that says it is the leader itself,
 * because the others may still name a leader that has died.
 */
export class LeaderTracker {
  readonly #replicas: Peers<OrderStatus>
  readonly #clock: Clock
  name: string | null = null
  /** True if the leader runs on another server that shares the PostgreSQL database with this one. */
  isRemote = false
  /** The PostgreSQL error that a replica last reported, or null. */
  databaseError: string | null = null
  /** Set while this node can't reach the other cluster nodes. `find` then returns null without waiting. */
  partitionError: BazaarError | null = null
  #term = 0
  #leaderLostAt: number
  #search: Promise<void> | null = null

  constructor(replicas: Peers<OrderStatus>, clock: Clock) {
    this.#replicas = replicas
    this.#clock = clock
    this.#leaderLostAt = clock.now()
  }

  /** Returns the leader's name, or null if none is found by `deadline`. Concurrent callers share one search. */
  async find(deadline: number): Promise<string | null> {
    while (this.name === null && this.#clock.now() < deadline && this.partitionError === null) {
      this.#search ??= this.#searchOnce().finally(() => {
        this.#search = null
      })
      await this.#search
      if (this.isRemote) break
    }

    return this.partitionError === null ? this.name : null
  }

  /** Call this when a request to the leader fails. If the error names another leader, the next request goes there. */
  reportFailure(name: string, error: unknown): void {
    if (this.name !== name) return

    const hint = error instanceof BazaarError ? error.leader : null
    const isUsableHint = typeof hint === 'string' && hint !== name && this.#replicas.has(hint)
    this.name = isUsableHint ? hint : null
    if (!isUsableHint) this.#leaderLostAt = this.#clock.now()
  }

  /** Polls all replicas. Resolves when a leader is found, or after `searchTimeoutMs`. */
  async #searchOnce(): Promise<void> {
    const controller = new AbortController()
    const deadline = this.#clock.now() + searchTimeoutMs
    this.isRemote = false
    await Promise.race([...this.#replicas.keys()].map(name => this.#poll(name, deadline, controller.signal)))
    controller.abort()
  }

  async #poll(name: string, deadline: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.#clock.now() < deadline) {
      const sentAt = this.#clock.now()
      if (await this.#isLeader(name)) {
        // A response to a request that was sent before the last leader failed may be stale.
        if (sentAt >= this.#leaderLostAt) this.name ??= name
        this.isRemote = false
        return
      }

      await sleep(this.#clock, pollDelayMs(this.#clock.now() - this.#leaderLostAt, leaderPollDelays), signal)
    }
  }

  /** Whether this replica is the leader. One whose Raft term is older than the last known leader's was replaced. */
  async #isLeader(name: string): Promise<boolean> {
    try {
      const status = await this.#replicas.get(name)?.status({ timeoutMs: leaderProbeTimeoutMs })
      if (this.name === null && status?.leader === remoteLeaderName) this.isRemote = true
      this.databaseError = status?.trouble ?? null
      if (status?.role !== 'leader' || status.term < this.#term) return false

      this.#term = status.term
      return true
    } catch (error) {
      rethrowUnexpected(error)
      return false
    }
  }
}

/** Returns the leader with the highest term, or null if there is no leader. */
export function findHighestTermLeader<Status extends { role: string | null; term: number | null }>(
  statuses: readonly Status[],
): Status | null {
  const leaders = statuses.filter(({ role }) => role === 'leader')
  return leaders.sort((a, b) => (b.term ?? 0) - (a.term ?? 0))[0] ?? null
}

/**
 * Returns the leader that a majority of the replicas follows, or null. The majority proves that no newer leader had
 * been elected when the replicas responded. With PostgreSQL, the database confirms the leader instead.
 */
export function findQuorumLeader(statuses: readonly OrderStatus[], replicaCount: number): OrderStatus | null {
  const leader = findHighestTermLeader(statuses)
  if (leader === null) return null
  if (leader.confirmed !== undefined) return leader.confirmed ? leader : null

  const followers = statuses.filter(status => status.term === leader.term && status.leader === leader.name)
  return followers.length > replicaCount / 2 ? leader : null
}

/** Asks all replicas who the leader is. Resolves when a majority agrees, or after `timeoutMs` with a null leader. */
export async function discoverLeader(
  replicas: Peers<OrderStatus>,
  timeoutMs: number,
): Promise<{ leader: OrderStatus | null; statuses: readonly OrderStatus[] }> {
  const hasQuorum = (received: readonly OrderStatus[]) => findQuorumLeader(received, replicas.size) !== null
  const statusByName = await fetchStatuses(replicas, timeoutMs, hasQuorum)

  const statuses = [...statusByName.values()]
  return { leader: findQuorumLeader(statuses, replicas.size), statuses }
}

/** Requests every peer's status. Skips peers that time out, and returns early once `isEnough` returns true. */
export function fetchStatuses<Status>(
  peers: Peers<Status>,
  timeoutMs: number,
  isEnough: (statuses: readonly Status[]) => boolean = () => false,
): Promise<ReadonlyMap<string, Status>> {
  const statuses = new Map<string, Status>()
  return new Promise((resolve, reject) => {
    const requests = [...peers].map(async ([name, peer]) => {
      const status = await peer.status({ timeoutMs }).catch(rethrowUnexpected)
      if (status === undefined) return
      statuses.set(name, status)
      if (isEnough([...statuses.values()])) resolve(new Map(statuses))
    })

    Promise.all(requests).then(() => resolve(statuses), reject)
  })
}

/**
 * Returns a log index that covers every order confirmed before this call; null if the signal aborts.
 *
 * This is Raft's ReadIndex (thesis, 6.4). A new leader's commit index may be out of date, so this function waits until
 * the leader has committed all entries that it had when it was first asked.
 */
export async function fetchReadIndex(
  replicas: Peers<OrderStatus>,
  clock: Clock,
  signal: AbortSignal,
): Promise<number | null> {
  const startedAt = clock.now()
  let term = 0
  let lastIndex = 0

  while (!signal.aborted) {
    const { leader } = await discoverLeader(replicas, statusTimeoutMs)
    if (leader !== null) {
      if (leader.term !== term) {
        term = leader.term
        lastIndex = leader.lastIndex
      }

      if (leader.commitIndex >= lastIndex) return leader.commitIndex
    }

    await sleep(clock, pollDelayMs(clock.now() - startedAt, readIndexPollDelays), signal)
  }

  return null
}
