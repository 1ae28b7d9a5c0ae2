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
const searchMs = 100

/** The pauses between polls for the leader. They are short at first, because an election takes only about 150 ms. */
const rolePolls = { initialMs: 5, maxMs: 100, share: 1 / 20 }

/** The timeout for a replica's status. The search for the leader skips a replica that is slower. */
const statusTimeoutMs = 250

/** The pauses between polls while waiting for a leader. Each pause is `share` of the time waited so far, within the bounds. */
const roundPauses = { initialMs: 10, maxMs: 200, share: 1 / 20 }

type Peers<Status> = ReadonlyMap<string, { status(options: { timeoutMs: number }): Promise<Status> }>

/** Finds and caches the leader among the order replicas. Trusts only a replica that says that it is the leader itself. */
export class LeaderTracker {
  readonly #replicas: Peers<OrderStatus>
  readonly #clock: Clock
  name: string | null = null
  /** True if the leader runs on another machine that shares the PostgreSQL database with this one. */
  isRemote = false
  /** What is wrong with the shop's PostgreSQL database, as a replica has reported; null if nothing is. */
  databaseError: string | null = null
  /** Set while this machine cannot reach the shop's other machines. `find` then returns null without waiting for a leader. */
  partitionError: BazaarError | null = null
  #term = 0
  #lostAt: number
  #search: Promise<void> | null = null

  constructor(replicas: Peers<OrderStatus>, clock: Clock) {
    this.#replicas = replicas
    this.#clock = clock
    this.#lostAt = clock.now()
  }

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

  /** Call this when a request to the leader has failed. If the error names another leader, the next request goes there. */
  reportFailure(name: string, error: unknown): void {
    if (this.name !== name) return
    const hint = error instanceof BazaarError ? error.leader : null
    const useful = typeof hint === 'string' && hint !== name && this.#replicas.has(hint)
    this.name = useful ? hint : null
    if (!useful) this.#lostAt = this.#clock.now()
  }

  /** Asks all replicas whether they lead. Resolves when a leader is found, or after `searchMs`. */
  async #searchOnce(): Promise<void> {
    const over = new AbortController()
    const deadline = this.#clock.now() + searchMs
    this.isRemote = false
    await Promise.race([...this.#replicas.keys()].map(name => this.#poll(name, deadline, over.signal)))
    over.abort()
  }

  async #poll(name: string, deadline: number, over: AbortSignal): Promise<void> {
    while (!over.aborted && this.#clock.now() < deadline) {
      const askedAt = this.#clock.now()
      if (await this.#leads(name)) {
        // Ignore the answer to a status request that was sent before the last leader failed: it may be stale.
        if (askedAt >= this.#lostAt) this.name ??= name
        this.isRemote = false
        return
      }

      await sleep(this.#clock, pollDelayMs(this.#clock.now() - this.#lostAt, rolePolls), over)
    }
  }

  /** Whether this replica is the leader. False if its Raft term is older than the last known leader's: it has been replaced. */
  async #leads(name: string): Promise<boolean> {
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

/** The replica that leads in the highest term; null if none leads. */
export function findHighestTermLeader<Status extends { role: string | null; term: number | null }>(
  statuses: readonly Status[],
): Status | null {
  const leaders = statuses.filter(({ role }) => role === 'leader')
  return leaders.sort((one, other) => (other.term ?? 0) - (one.term ?? 0))[0] ?? null
}

/**
 * The leader that a majority of all `replicas` follows; null if there is none. The majority proves that no newer leader had been
 * elected when the replicas were asked. In a shop with PostgreSQL, the database confirms the leader instead.
 */
export function findQuorumLeader(statuses: readonly OrderStatus[], replicas: number): OrderStatus | null {
  const leader = findHighestTermLeader(statuses)
  if (leader?.confirmed !== undefined) return leader.confirmed ? leader : null
  const followers = statuses.filter(({ term, leader: followed }) => term === leader?.term && followed === leader.name)
  return followers.length > replicas / 2 ? leader : null
}

/** Asks all replicas who leads. Resolves when a majority agrees, or after `timeoutMs` with null as the leader. */
export async function discoverLeader(
  replicas: Peers<OrderStatus>,
  timeoutMs: number,
): Promise<{ leader: OrderStatus | null; statuses: readonly OrderStatus[] }> {
  const leaderIn = (told: readonly OrderStatus[]) => findQuorumLeader(told, replicas.size)
  const statuses = [...(await fetchStatuses(replicas, timeoutMs, told => leaderIn(told) !== null)).values()]
  return { leader: leaderIn(statuses), statuses }
}

/** Requests the status of all processes. Skips those that time out, and returns early once `suffices` accepts the answers. */
export function fetchStatuses<Status>(
  peers: Peers<Status>,
  timeoutMs: number,
  suffices: (told: readonly Status[]) => boolean = () => false,
): Promise<ReadonlyMap<string, Status>> {
  const told = new Map<string, Status>()
  return new Promise((resolve, reject) => {
    const asked = [...peers].map(async ([name, peer]) => {
      const status = await peer.status({ timeoutMs }).catch(rethrowUnexpected)
      if (status === undefined) return
      told.set(name, status)
      if (suffices([...told.values()])) resolve(new Map(told))
    })

    Promise.all(asked).then(() => resolve(told), reject)
  })
}

/**
 * Returns a log index that covers every order confirmed before this call; null if the signal aborts.
 *
 * This is Raft's ReadIndex (thesis, 6.4). A new leader's commit index may be out of date, so this function waits until the
 * leader has committed all entries that it had when it was first asked.
 */
export async function fetchReadIndex(
  replicas: Peers<OrderStatus>,
  clock: Clock,
  signal: AbortSignal,
): Promise<number | null> {
  const beganAtMs = clock.now()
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

    await sleep(clock, pollDelayMs(clock.now() - beganAtMs, roundPauses), signal)
  }

  return null
}
