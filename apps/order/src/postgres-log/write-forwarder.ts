import { randomUUID } from 'node:crypto'
import {
  BazaarError,
  type Clock,
  decodeRecordWrites,
  type ErrorBody,
  encodeRecordWrites,
  type Notifier,
  type RecordWrite,
  remoteLeaderName,
  rethrowUnexpected,
  sleep,
} from '@bazaar/contract'
import type { ReplicatedLog } from '../log/replicated-log.ts'
import { maxPendingRecordWrites, type RecordWriter } from '../records/record-writer.ts'
import type { RecordSession } from './record-session.ts'
import type { PreparedStatement } from './statements.ts'

/** How often the leader looks for forwarded writes while they keep coming. */
const requestPollIntervalMs = 100

/** After this long without a forwarded write, polling slows down to `idlePollIntervalMs`. */
const idleAfterMs = 5000

/** It is also the pause after a failed poll, so that the leader doesn't flood a troubled database with connections. */
const idlePollIntervalMs = 500

/** How often a standby server looks for the leader's response. */
const responsePollIntervalMs = 20

/** How long a standby server waits for the leader. It is shorter than the frontend's timeout for a write. */
const forwardTimeoutMs = 4000

/** The leader deletes requests of this age, which were left behind by a server that crashed. */
const maxRequestAgeMs = 2 * forwardTimeoutMs

/** The most rows in `bazaar_requests`, from all servers together. */
const maxStoredRequests = 64

/** Forwarded writes leave half of the leader's capacity to its own server. */
const maxConcurrentRequests = maxPendingRecordWrites / 2

const requestStatements = {
  insert: {
    name: 'insert request',
    text: `INSERT INTO bazaar_requests (id, request) SELECT $1::uuid, $2::bytea
WHERE (SELECT count(*) FROM bazaar_requests) < ${maxStoredRequests} RETURNING id`,
  },
  takeOldest: {
    name: 'take request',
    text: `WITH abandoned AS (DELETE FROM bazaar_requests WHERE created_at < now() - interval '${maxRequestAgeMs} ms')
UPDATE bazaar_requests SET is_taken = true WHERE id = (
  SELECT id FROM bazaar_requests WHERE NOT is_taken AND created_at > now() - interval '${forwardTimeoutMs} ms'
  ORDER BY created_at LIMIT 1 FOR UPDATE SKIP LOCKED
) RETURNING id, request`,
  },
  respond: { name: 'respond', text: "UPDATE bazaar_requests SET request = '', response = $2 WHERE id = $1" },
  selectResponse: { name: 'select response', text: 'SELECT response FROM bazaar_requests WHERE id = $1' },
  delete: { name: 'delete request', text: 'DELETE FROM bazaar_requests WHERE id = $1' },
} satisfies Record<string, PreparedStatement>

type WriteResponse = { version: number } | ErrorBody

export interface WriteForwarderDeps {
  readonly session: RecordSession
  readonly log: ReplicatedLog
  readonly writer: RecordWriter
  /** Is notified when the leadership changes. */
  readonly changes: Notifier
  readonly clock: Clock
}

/**
 * Lets a standby server write records. Servers that share a database can't reach each other, so the standby puts its
 * write into the table `bazaar_requests`, and the leader puts its response into the same row.
 */
export class WriteForwarder {
  readonly #deps: WriteForwarderDeps
  readonly #stopping = new AbortController()
  #forwardingCount = 0
  #servingCount = 0
  #lastRequestAtMs = Number.NEGATIVE_INFINITY

  constructor(deps: WriteForwarderDeps) {
    this.#deps = deps
  }

  /** Like `RecordWriter.write`, but also works while the leader is on another server. */
  async write(key: string, writes: readonly RecordWrite[]): Promise<number> {
    const { log, writer } = this.#deps
    if (log.leadership.leader !== remoteLeaderName) return writer.write(key, writes)
    if (this.#forwardingCount >= maxPendingRecordWrites) throw createBusyError()

    this.#forwardingCount++
    try {
      return await this.#forward(encodeRecordWrites(key, writes))
    } finally {
      this.#forwardingCount--
    }
  }

  /** Starts serving the writes of other servers whenever this replica is the leader. */
  start(): void {
    void this.#serveRequests()
  }

  stop(): void {
    this.#stopping.abort()
  }

  async #forward(request: Buffer): Promise<number> {
    const { session, clock } = this.#deps
    const deadline = clock.now() + forwardTimeoutMs
    const id = randomUUID()

    const insertedRows = await session.query(requestStatements.insert, [id, request])
    if (insertedRows.length === 0) throw createBusyError()

    try {
      const response = await this.#waitForResponse(id, deadline)
      if ('error' in response) throw BazaarError.from(response)

      await this.#waitUntilApplied(response.version, deadline)
      return response.version
    } finally {
      if (!this.#stopping.signal.aborted) await session.query(requestStatements.delete, [id]).catch(rethrowUnexpected)
    }
  }

  /** Gives up in a new term, because the old leader may have taken the request. The caller's retry is harmless. */
  async #waitForResponse(id: string, deadline: number): Promise<WriteResponse> {
    const { session, log } = this.#deps
    const { term } = log.leadership

    while ((await this.#pauseBefore(deadline)) && log.leadership.term === term) {
      const [row] = await session.query(requestStatements.selectResponse, [id])
      if (typeof row?.[0] === 'string') return JSON.parse(row[0])
    }

    throw new BazaarError('NO_QUORUM', "the server that takes orders didn't respond; check 'bazaar status' there")
  }

  /** Lets the caller read its own write from this replica. */
  async #waitUntilApplied(index: number, deadline: number): Promise<void> {
    while (this.#deps.log.appliedIndex < index) {
      if (!(await this.#pauseBefore(deadline))) return
    }
  }

  /** Returns false if the deadline has passed, or the replica is stopping. */
  async #pauseBefore(deadline: number): Promise<boolean> {
    const { clock } = this.#deps
    await sleep(clock, responsePollIntervalMs)
    return clock.now() < deadline && !this.#stopping.signal.aborted
  }

  async #serveRequests(): Promise<void> {
    const { log, changes, clock } = this.#deps
    const { signal } = this.#stopping

    while (!signal.aborted) {
      const pauseMs = await this.#takeRequests().then(
        () => (clock.now() - this.#lastRequestAtMs < idleAfterMs ? requestPollIntervalMs : idlePollIntervalMs),
        () => idlePollIntervalMs,
      )
      await sleep(clock, pauseMs, signal)
      await changes.waitUntil(() => log.leadership.isLeader, signal)
    }
  }

  async #takeRequests(): Promise<void> {
    const { session, log, clock } = this.#deps

    while (log.leadership.isLeader && this.#servingCount < maxConcurrentRequests) {
      const [row] = await session.query(requestStatements.takeOldest)
      if (row === undefined) return

      this.#lastRequestAtMs = clock.now()
      this.#servingCount++
      void this.#serve(row[0] as string, row[1] as Buffer).finally(() => this.#servingCount--)
    }
  }

  async #serve(id: string, request: Buffer): Promise<void> {
    const response = await this.#execute(request)
    if (this.#stopping.signal.aborted) return

    // If the response is lost, the other server times out and retries.
    await this.#deps.session.query(requestStatements.respond, [id, JSON.stringify(response)]).catch(rethrowUnexpected)
  }

  async #execute(request: Buffer): Promise<WriteResponse> {
    try {
      const { key, writes } = decodeRecordWrites(request)
      return { version: await this.#deps.writer.write(key, writes) }
    } catch (error) {
      if (!(error instanceof BazaarError)) return new BazaarError('INTERNAL', String(error)).toBody()

      // `NOT_LEADER` names a replica of this server, which the other server would mistake for its own.
      return (error.reason === 'NOT_LEADER' ? new BazaarError('NO_QUORUM', error.message) : error).toBody()
    }
  }
}

function createBusyError(): BazaarError {
  return new BazaarError('OVERLOADED', 'too many changes are already being saved; try again')
}
