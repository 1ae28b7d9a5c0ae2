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

/** How often the leader checks that it still listens, and looks for the record writes of older releases. */
const requestPollIntervalMs = 500

/** How often a waiting sender notifies the leader again and looks for responses, in case a notification was lost. */
const responsePollIntervalMs = 100

/** A leader that can't listen for this long gives way. One lost connection is replaced much sooner. */
const maxListenFailureMs = 5000

const requestIdPattern = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/

export interface ForwarderDeps<Response> {
  readonly kind: RequestKind
  readonly session: LazySession
  readonly log: Pick<PostgresLog, 'leadership' | 'changes'>
  /** How many calls a sender may have waiting. The leader runs half as many, to leave room for its own server. */
  readonly maxPending: number
  /** Runs on the leader. */
  readonly execute: (request: Buffer, id: string) => Promise<Response>
  readonly clock: Clock
}

/**
 * Carries calls to a leader on another server, and their responses back. Servers that share a database can't reach each
 * other, so both go through the table `bazaar_requests`.
 */
export class Forwarder<Response extends object> {
  /** Set while this replica leads, and has long been unable to listen. */
  failure: string | null = null
  readonly #deps: ForwarderDeps<Response>
  readonly #stopping = new AbortController()
  readonly #senderId = randomUUID().slice(0, senderIdLength)
  /** The response to each call of this replica, by ID. It's null until it has arrived. */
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
   * @throws BazaarError the leader's error, `OVERLOADED`, or `NO_QUORUM`, after which the call may still take effect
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
      // After a failover, the old primary may still respond. So this session reconnects whenever the log's does.
      if (leadership.leader === null) session.close()
      if (!leadership.isLeader) this.#notePoll(null)
      void this.#requestPoll.run()

      const timeoutMs = leadership.isLeader ? requestPollIntervalMs : undefined
      await log.changes.waitUntil(() => log.leadership !== leadership, signal, timeoutMs)
    }
  }

  /** Does what a leader does. Returns whether that worked. `endTrial` frees the connection if this opened it. */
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

  /** Each term has its own channel, so that notifications don't pile up for a frozen former leader. */
  get #leaderChannel(): string {
    return `bazaar_${this.#deps.session.purpose}_${this.#deps.log.leadership.term}`
  }

  /** Gives up when the leadership changes, because the old leader may have taken the request. */
  async #exchange(id: string, request: Buffer): Promise<string> {
    const { kind, session, log, clock } = this.#deps
    const { signal } = this.#stopping
    const { leadership } = log

    if (!session.channels.has(this.#ownChannel)) await session.listen(this.#ownChannel)
    const sent = await session.query(kind.send, [id, request, this.#leaderChannel])
    if (sent.length === 0) throw createBusyError()

    // On a slow link, a request and its response both wait behind this server's images. That isn't the leader's time.
    const deadline = clock.now() + forwardTimeoutMs
    const isOver = () => this.#pending.get(id) !== null || log.leadership !== leadership || signal.aborted
    while (!isOver() && clock.now() < deadline) {
      await log.changes.waitUntil(isOver, signal, responsePollIntervalMs)
      if (!isOver()) void this.#responsePoll.run()
    }
    if (!isOver()) await this.#responseReader.run()

    // The silence may be that of a primary that a standby has replaced.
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

    // Repeating this reveals a connection that has died silently.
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

  /** Listens to a channel and, as the leader, serves the requests that are waiting. Returns this server's fault. */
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

  /** A request that finds no room stays in the table until the next poll. */
  async #serve(id: string): Promise<void> {
    const { kind, session, execute, maxPending } = this.#deps
    if (!this.#isServing || this.#servedIds.has(id) || this.#servedIds.size >= maxPending / 2) return

    this.#servedIds.add(id)
    try {
      const [row] = await session.query(kind.take, [id])
      if (row === undefined) return

      const response = await execute(row[0] as Buffer, id).catch(error => toForwardedError(error).toBody())
      // The column is text, and the database's encoding may lack some characters of a title.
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

  // `NOT_LEADER` names a replica of this server, which the other server would mistake for its own.
  return error.reason === 'NOT_LEADER' ? new BazaarError('NO_QUORUM', error.message) : error
}
