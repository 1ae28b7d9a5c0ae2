import { randomUUID } from 'node:crypto'
import {
  BazaarError,
  type Clock,
  CoalescedCall,
  createSerialQueue,
  rethrowUnexpected,
  sleep,
  toAsciiJson,
} from '@bazaar/contract'
import { type LazySession, LockedTableError } from '../database/lazy-session.ts'
import type { PostgresLog } from '../log/postgres-log.ts'
import { forwardTimeoutMs, type RequestKind, requestStatements, senderIdLength } from '../sql/request-statements.ts'

/**
 * How often the leader checks that its connection still listens for requests. It then also looks for record writes whose
 * notifications it has missed.
 */
const requestPollIntervalMs = 500

/** How often a waiting sender notifies the leader again and looks for responses, in case a notification was lost. */
const responsePollIntervalMs = 100

/**
 * If the leader can't listen for requests for this long, it asks to be replaced. Reconnecting takes much less time, so
 * one dropped connection doesn't cause a handover.
 */
const maxListenFailureMs = 5000

const requestIdPattern = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/

export interface ForwarderDeps<Response> {
  readonly kind: RequestKind
  readonly session: LazySession
  readonly log: Pick<PostgresLog, 'leadership' | 'changes'>
  /**
   * How many forwarded calls this replica may have waiting for a response. As the leader, it runs at most half as many
   * calls from other servers at a time, to leave capacity for its own server's requests.
   */
  readonly maxPending: number
  /** Executes a forwarded request on the leader, and returns the response for its sender. */
  readonly execute: (request: Buffer, id: string) => Promise<Response>
  readonly clock: Clock
}

/**
 * Carries calls to a leader on another server, and their responses back. Servers that share a database can't reach each
 * other, so both go through the table `bazaar_requests`.
 */
export class Forwarder<Response extends object> {
  /**
   * Describes the problem if this replica leads and has been unable to listen for `maxListenFailureMs`. Otherwise null.
   */
  failure: string | null = null
  readonly #deps: ForwarderDeps<Response>
  readonly #stopping = new AbortController()
  readonly #senderId = randomUUID().slice(0, senderIdLength)
  /**
   * The calls that this replica has forwarded and is waiting for, by ID. The value is null until the response arrives.
   */
  readonly #pending = new Map<string, string | null>()
  /** On the leader: the calls of other servers that are running. */
  readonly #servedIds = new Set<string>()
  #failingSinceMs: number | null = null
  #isOpenForTrial = false
  readonly #inTurn = createSerialQueue()
  readonly #responseReader = new CoalescedCall(() => this.#takeResponses().catch(rethrowUnexpected))
  readonly #responsePoll = new CoalescedCall(() => this.#pollResponses().catch(rethrowUnexpected))
  readonly #requestPoll = new CoalescedCall(() => this.#pollRequests())

  constructor(deps: ForwarderDeps<Response>) {
    this.#deps = deps
    deps.session.onNotification = id => {
      if (this.#pending.has(id)) void this.#responseReader.run()
      else if (requestIdPattern.test(id)) void this.#serve(id)
    }
  }

  /**
   * Sends a request to the leader, and returns its response.
   * @throws BazaarError the error that the leader responded with, `OVERLOADED` if too many requests are waiting, or
   * `NO_QUORUM` if no response came. After `NO_QUORUM`, the request may still take effect.
   */
  async forward(request: Buffer): Promise<Response> {
    if (this.#pending.size >= this.#deps.maxPending) throw createBusyError()

    const id = this.#senderId + randomUUID().slice(senderIdLength)
    this.#pending.set(id, null)
    try {
      const exchange = () => this.#exchange(id, request)
      const isLarge = request.length > this.#deps.kind.maxConcurrentBytes
      const response = JSON.parse(await (isLarge ? this.#inTurn(exchange) : exchange()))
      if ('error' in response) throw BazaarError.from(response, { allowUnknownReason: true })
      return response
    } finally {
      this.#pending.delete(id)
    }
  }

  /** Serves the calls of other servers whenever this replica is the leader, until `stop` is called. */
  async run(): Promise<void> {
    const { session, log } = this.#deps
    const { signal } = this.#stopping

    while (!signal.aborted) {
      const { leadership } = log
      // No leader is known after the log's session has ended, which may mean a database failover. Close this session
      // too, because it could otherwise stay connected to the old primary.
      if (leadership.leader === null) session.close()
      if (!leadership.isLeader) this.#notePoll(null)
      void this.#requestPoll.run()

      const timeoutMs = leadership.isLeader ? requestPollIntervalMs : undefined
      await log.changes.waitUntil(() => log.leadership !== leadership, signal, timeoutMs)
    }
  }

  /**
   * Tests whether this follower could serve other servers if it became the leader, by connecting to the database and
   * listening as a leader does. Returns true if that worked. Call `endTrial` afterward, which closes the connection if
   * it was opened only for this test.
   */
  async beginTrial(): Promise<boolean> {
    if (this.#stopping.signal.aborted) return false

    this.#isOpenForTrial = !this.#deps.session.isOpen
    return (await this.#listen(this.#ownChannel)) === null
  }

  endTrial(): void {
    if (this.#isOpenForTrial && !this.#isServing && this.#pending.size === 0) this.#deps.session.close()
  }

  stop(): void {
    this.#stopping.abort()
    this.#deps.session.close()
  }

  get #isServing(): boolean {
    return this.#deps.log.leadership.isLeader && !this.#stopping.signal.aborted
  }

  get #ownChannel(): string {
    return `bazaar_${this.#senderId}`
  }

  /**
   * The channel on which the leader is notified of requests. Each term has its own, because a frozen former leader
   * still listens on its channel, and PostgreSQL would have to keep every new notification for it.
   */
  get #leaderChannel(): string {
    return `bazaar_${this.#deps.session.purpose}_${this.#deps.log.leadership.term}`
  }

  /**
   * Stores a request for the leader, and waits for the response. If the leadership changes, it fails at once: the old
   * leader may have taken the request already, and then the new leader would never respond to it.
   */
  async #exchange(id: string, request: Buffer): Promise<string> {
    const { kind, session, log, clock } = this.#deps
    const { signal } = this.#stopping
    const { leadership } = log

    if (!session.channels.has(this.#ownChannel)) await session.listen(this.#ownChannel)
    const sent = await session.query(kind.send, [id, request, this.#leaderChannel])
    if (sent.length === 0) throw createBusyError()

    // The timeout starts only once the request is stored. On a slow connection, the request may first have waited
    // behind this server's image uploads, and that time shouldn't count against the leader.
    const deadline = clock.now() + forwardTimeoutMs
    const isOver = () => this.#pending.get(id) !== null || log.leadership !== leadership || signal.aborted
    while (!isOver() && clock.now() < deadline) {
      await log.changes.waitUntil(isOver, signal, responsePollIntervalMs)
      if (!isOver()) void this.#responsePoll.run()
    }
    if (!isOver()) await this.#responseReader.run()

    // If there is still no response, this session may be connected to an old primary that a standby has replaced. Close
    // it, so that the next request connects to the current primary.
    if (!isOver()) session.close()

    const response = this.#pending.get(id)
    if (!response) throw new BazaarError('NO_QUORUM', "the leader's server didn't respond")
    return response
  }

  async #pollResponses(): Promise<void> {
    const { session, clock } = this.#deps
    await this.#responseReader.run()
    if (this.#pending.size === 0) return

    await session.query(requestStatements.notifyAgain, [[...this.#pending.keys()], this.#leaderChannel])
    await sleep(clock, responsePollIntervalMs, this.#stopping.signal)
  }

  async #takeResponses(): Promise<void> {
    const { session, log } = this.#deps
    if (this.#pending.size === 0) return

    const rows = await session.query(requestStatements.takeResponses, [[...this.#pending.keys()]])
    for (const [id, response] of rows as [string, string][]) {
      if (this.#pending.has(id)) this.#pending.set(id, response)
    }
    log.changes.notify()
  }

  async #pollRequests(): Promise<void> {
    if (!this.#isServing) return

    // The session usually listens already. Sending `LISTEN` again reveals a connection that has died without an error.
    this.#notePoll(await this.#listen(this.#leaderChannel))
  }

  #notePoll(error: BazaarError | null): void {
    const nowMs = this.#deps.clock.now()
    this.#failingSinceMs = error === null || !this.#isServing ? null : (this.#failingSinceMs ?? nowMs)

    const hasFailed = nowMs - (this.#failingSinceMs ?? nowMs) >= maxListenFailureMs
    this.failure = hasFailed
      ? `this server can't take ${this.#deps.session.purpose} from others: ${error?.message}`
      : null
  }

  /**
   * Listens to `channel`. On the leader, this also starts serving the requests that are already waiting.
   *
   * Returns the error after a failure that may be this server's own, because another leader could then do better.
   * Returns null after a success, and after a failure that all servers share.
   */
  async #listen(channel: string): Promise<BazaarError | null> {
    const { kind, session } = this.#deps
    try {
      await session.listen(channel)
      for (const [id] of kind.list === undefined ? [] : await session.query(kind.list)) void this.#serve(id as string)
      return null
    } catch (error) {
      // A locked table, as under VACUUM FULL, holds up every server alike, so another leader wouldn't help.
      if (error instanceof LockedTableError) return null
      if (error instanceof BazaarError) return error
      throw error
    }
  }

  /**
   * On the leader: takes the request with this ID, executes it, and stores the response. If too many requests are
   * running already, this one stays in the table, and is tried again when its sender repeats the notification.
   */
  async #serve(id: string): Promise<void> {
    const { kind, session, execute, maxPending } = this.#deps
    if (!this.#isServing || this.#servedIds.has(id) || this.#servedIds.size >= maxPending / 2) return

    this.#servedIds.add(id)
    try {
      const [row] = await session.query(kind.take, [id])
      if (row === undefined) return

      const response = await execute(row[0] as Buffer, id).catch(error => toForwardedError(error).toBody())
      // The response is escaped to ASCII, because it's stored as text, and the database's encoding may lack some of its
      // characters, such as those in a product's title.
      if (this.#isServing) await session.query(kind.respond, [id, toAsciiJson(response)])
    } catch (error) {
      // Without a response, the sender times out and retries.
      rethrowUnexpected(error)
    } finally {
      this.#servedIds.delete(id)
    }
  }
}

function createBusyError(): BazaarError {
  return new BazaarError('OVERLOADED', 'too many changes are already being saved; try again')
}

function toForwardedError(error: unknown): BazaarError {
  if (!(error instanceof BazaarError)) return new BazaarError('INTERNAL', String(error))

  // A `NOT_LEADER` error names the replica to try instead, such as `order-2`. Every server uses the same names, so the
  // sender would try its own `order-2`. `NO_QUORUM` just makes it retry.
  return error.reason === 'NOT_LEADER' ? new BazaarError('NO_QUORUM', error.message) : error
}
