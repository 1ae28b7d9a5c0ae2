import { getPostgresHost, splitPostgresUrl } from '@bazaar/contract'
import pg from 'pg'
import { connectionPoolerError, type DatabaseError, readOnlyDatabaseError, standbyServerError } from './errors.ts'
import { type PreparedStatement, statements } from './statements.ts'

/** The timeout for connecting. It is short, because a failover waits until each server has answered or timed out. */
const connectTimeoutMs = 1000

/** How long a server may take to answer, unless the caller gives another limit. */
const answerTimeoutMs = 10_000

/** How long a statement may wait for a row that another session has locked. */
const lockTimeoutMs = 1000

/**
 * SQL that sets up every database session:
 * - Commits wait until the standby server has the data.
 * - `bazaar.mark` detects a connection pooler: a new connection already has this setting only if it is being reused.
 * - NOTICE messages are turned off, because `Session` would disconnect on receiving one.
 * - With TCP keepalives, the server drops an unreachable client after 5 s and releases its locks.
 * - Server-side timeouts are off, because building an index may take an hour. The client times out each query instead.
 */
const settings = `SET synchronous_commit = on; SET bazaar.mark = 'set'; SET lock_timeout = ${lockTimeoutMs}; SET client_min_messages = warning;
SET tcp_keepalives_idle = 2; SET tcp_keepalives_interval = 1; SET tcp_keepalives_count = 3;
SELECT set_config(name, '0', false) FROM pg_settings
WHERE name IN ('statement_timeout', 'transaction_timeout', 'idle_session_timeout', 'idle_in_transaction_session_timeout')`

/** Each PostgreSQL warning names its C source file. This file's warnings (transaction ID wraparound) do not affect commits. */
const harmlessSource = 'varsup.c'

type Row = readonly (string | boolean | null)[]

/**
 * A connection to the primary database server. An unexpected error closes it. So does a warning, because PostgreSQL merely
 * warns when it commits rows without waiting for the standby, and a failover would lose those rows.
 */
export class PostgresSession {
  readonly #client: pg.Client
  /** The highest PostgreSQL timeline among the servers that answered. The number goes up with each failover to a standby. */
  timeline: number
  /** For each query that waits or runs, the function that rejects its promise. */
  readonly #rejections = new Set<(reason: Error) => void>()
  /** Resolves when the last query has ended. The next query waits for this, because node-postgres runs one query at a time. */
  #last: Promise<unknown> = Promise.resolve()
  /** Why the session ended; null while it is open. */
  #failure: Error | null = null
  onEnd: (why: Error) => void = () => {}

  private constructor(client: pg.Client, timeline: number) {
    this.#client = client
    this.timeline = timeline
    client.on('error', error => this.end(error))
    client.on('end', () => this.end(new Error('the server closed the connection')))
    client.on('notice', ({ severity, message, file }) => {
      if (file !== harmlessSource) this.end(new Error(`${severity}: ${message}`))
    })
  }

  /**
   * Connects to the primary among the servers in `url`. If several servers accept writes, as when an old primary comes back after
   * a failover, picks the server with the newest log.
   * @throws Error that says for each server why it cannot be used
   */
  static async open(url: string, applicationName: string): Promise<PostgresSession> {
    const servers = splitPostgresUrl(url)
    const sessions = await Promise.allSettled(servers.map(server => PostgresSession.#connect(server, applicationName)))
    const open = sessions.flatMap(session => (session.status === 'fulfilled' ? session.value : []))
    if (open.length > 0) return open.length > 1 ? newestOf(open) : (open[0] as PostgresSession)

    const reasons = sessions.map(session => (session as PromiseRejectedResult).reason as DatabaseError)
    const text = reasons.map(({ message, code }, at) => `${getPostgresHost(servers[at] as string)}: ${message || code}`)

    // The combined error gets a code only if all servers, apart from standbys, failed with the same code.
    const codes = new Set(reasons.flatMap(({ code }) => (code === standbyServerError.code ? [] : code)))
    throw Object.assign(new Error(text.join('; ')), { code: codes.size === 1 ? [...codes][0] : undefined })
  }

  static async #connect(url: string, applicationName: string): Promise<PostgresSession> {
    const client = new pg.Client({
      connectionString: url,
      connectionTimeoutMillis: connectTimeoutMs,
      query_timeout: answerTimeoutMs,
      keepAlive: true,
      application_name: applicationName,
    })

    // Without a listener, an error event would end the process. This listener does nothing, because the query reports the error.
    client.on('error', () => {})
    try {
      await client.connect()
      const text =
        "SELECT pg_is_in_recovery(), current_setting('transaction_read_only'), current_setting('bazaar.mark', true)"
      const { rows } = await client.query({ text, rowMode: 'array' })
      if (rows[0]?.[0] !== false) throw standbyServerError
      if (rows[0]?.[1] !== 'off') throw readOnlyDatabaseError
      if (rows[0]?.[2] === 'set') throw connectionPoolerError

      await client.query(settings)
      return new PostgresSession(client, await timelineOf(client))
    } catch (error) {
      close(client)
      throw error
    }
  }

  get isOpen(): boolean {
    return this.#failure === null
  }

  /** Runs several statements in one transaction. */
  async run(text: string, timeoutMs = answerTimeoutMs): Promise<void> {
    await this.#send({ text }, timeoutMs)
  }

  /**
   * Runs a statement. Resolves with the rows and with `count`, the number of rows that were returned or changed.
   *
   * @throws DatabaseError, which ends the session unless the statement's `mayFail` matches the error's code
   */
  query(
    statement: PreparedStatement,
    values: readonly unknown[] = [],
    timeoutMs = answerTimeoutMs,
  ): Promise<{ rows: Row[]; count: number }> {
    const { name, text, nonFatalCodes } = statement
    return this.#send({ name, text, values: [...values], rowMode: 'array' }, timeoutMs, nonFatalCodes)
  }

  end(why: Error): void {
    if (this.#failure !== null) return

    this.#failure = why
    close(this.#client)
    for (const reject of this.#rejections) reject(why)
    this.#rejections.clear()
    this.onEnd(why)
  }

  /**
   * Runs `COPY … TO STDOUT` and calls `onRow` with each row's bytes, which are valid only during the call.
   * The session ends if `onRow` throws, or if the server sends nothing for `silenceMs`: TCP needs hours to notice a dead server.
   */
  async copy(text: string, onRow: (bytes: Buffer) => void, silenceMs = answerTimeoutMs): Promise<void> {
    const silence = setTimeout(() => this.end(new Error(`the server sent nothing for ${silenceMs} ms`)), silenceMs)
    const copied = this.#next(
      () =>
        new Promise((resolve, reject) => {
          const query = new CopyQuery(text, (error, result) => (error ? reject(error) : resolve(result)))
          query.handleCopyData = ({ chunk }) => {
            silence.refresh()
            try {
              if (this.isOpen) onRow(chunk)
            } catch (error) {
              this.end(error as Error)
            }
          }

          this.#client.query(query)
        }),
    )

    await copied.finally(() => clearTimeout(silence))
  }

  #send(
    config: pg.QueryConfig & { rowMode?: string },
    timeoutMs: number,
    mayFail?: RegExp,
  ): Promise<{ rows: Row[]; count: number }> {
    return this.#next(async () => {
      const { rows, rowCount } = await this.#client.query({ ...config, query_timeout: timeoutMs } as pg.QueryConfig)
      return { rows: rows as unknown as Row[], count: rowCount ?? 0 }
    }, mayFail)
  }

  /** Runs a query when the earlier queries are done. An error ends the session, unless `mayFail` matches the error's code. */
  #next<Result>(query: () => Promise<Result>, mayFail?: RegExp): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== null) return reject(this.#failure)

      this.#rejections.add(reject)
      this.#last = this.#last.then(async () => {
        if (this.#failure !== null) return

        try {
          const result = await query()
          if (this.#failure === null) resolve(result)
        } catch (error) {
          if (mayFail?.test((error as DatabaseError).code ?? '') !== true) this.end(error as Error)
          reject(error as Error)
        }

        this.#rejections.delete(reject)
      })
    })
  }
}

/** Given one session per database server, picks the session whose server has the newest log, and closes the others. */
async function newestOf(sessions: readonly PostgresSession[]): Promise<PostgresSession> {
  let newest: PostgresSession | undefined
  try {
    const ranked = await Promise.all(
      sessions.map(async session => {
        const { rows } = await session
          .query(statements.selectLastEntry)
          .catch(error => (session.isOpen ? { rows: [] } : Promise.reject(error)))
        return { session, term: Number(rows[0]?.[0] ?? 0), index: Number(rows[0]?.[1] ?? 0) }
      }),
    )

    ranked.sort((a, b) => b.term - a.term || b.index - a.index || b.session.timeline - a.session.timeline)
    newest = ranked[0]?.session as PostgresSession

    // Remembers this server as newer than the others. If it fails later and only an outdated server answers, the replica
    // then refuses the outdated server instead of giving up the entries that are missing there.
    newest.timeline = Math.max(...sessions.map(other => other.timeline + (other === newest ? 0 : 1)))
    return newest
  } finally {
    for (const session of sessions) {
      if (session !== newest) session.end(new Error('another server is newer'))
    }
  }
}

/** A query for `COPY`. node-postgres calls its `handleCopyData` with the bytes of each row. */
class CopyQuery extends pg.Query {
  /** The largest possible timeout, because a `COPY` may run for long. `Session.copy` has an idle timeout instead. */
  readonly query_timeout = 2 ** 31 - 1
  declare handleCopyData: (message: { chunk: Buffer }) => void
}

/** The server's timeline number, which goes up with each failover. 0 for PostgreSQL-compatible services without timelines. */
async function timelineOf(client: pg.Client): Promise<number> {
  const text = 'SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)'
  const { rows } = await client.query({ text, rowMode: 'array' }).catch(() => ({ rows: [] as string[][] }))
  return Number.parseInt(rows[0]?.[0] ?? '0', 16)
}

/** Closes the connection at once, because the usual way to close it would wait for a server that hangs. */
function close(client: pg.Client): void {
  ;(client as unknown as { connection: { stream: { destroy(): void } } }).connection.stream.destroy()
}
