import { BazaarError } from '@bazaar/contract'
import type { PreparedStatement } from '../sql/statements.ts'
import { describeDatabaseError, isDatabaseDiskFull, isLockTimeout } from './errors.ts'
import { ensureRecordTables } from './record-schema.ts'
import { PostgresSession } from './session.ts'
import { checkShopPresence } from './shop-presence.ts'

/** The SQLSTATEs of a missing privilege, and of a table that is missing because the user may not create it. */
const permissionErrorCodes = ['42501', '42P01']

/**
 * SQL that makes the session for commands plan each statement once, and always use an index. While `bazaar_requests` is
 * empty, PostgreSQL would choose to scan it. That plan becomes slow when a long transaction elsewhere keeps VACUUM from
 * removing the table's deleted rows.
 */
const commandPlansSql = 'SET plan_cache_mode = force_generic_plan; SET enable_seqscan = off; SET jit = off'

const tasksByPurpose = { records: 'store settings and images', commands: 'pass orders between servers' }

export type SessionPurpose = keyof typeof tasksByPurpose

/**
 * A query timed out waiting for a lock. The queries that were queued behind it on the same session fail with this error
 * too, so that they don't pile up while the table stays locked.
 */
export class LockedTableError extends BazaarError {
  constructor() {
    super('NO_QUORUM', 'a table in the database is locked; try again shortly')
  }
}

/**
 * An extra database session for records or forwarded commands, so that their queries and the log's don't wait for each
 * other. It connects at the first query, and again at the next query after an error.
 */
export class LazySession {
  readonly purpose: SessionPurpose
  readonly #databaseUrl: string
  readonly #timeoutMs: number | undefined
  #opening: Promise<PostgresSession> | null = null
  /** The channels that the current connection listens to. */
  readonly channels = new Set<string>()
  onNotification: (payload: string) => void = () => {}

  constructor(databaseUrl: string, purpose: SessionPurpose, timeoutMs?: number) {
    this.#databaseUrl = databaseUrl
    this.purpose = purpose
    this.#timeoutMs = timeoutMs
  }

  get isOpen(): boolean {
    return this.#opening !== null
  }

  /** @throws BazaarError `OVERLOADED` if the database's disk is full or a privilege is missing, or else `NO_QUORUM` */
  async query(statement: PreparedStatement, values: readonly unknown[] = []): Promise<(readonly unknown[])[]> {
    this.#opening ??= this.#open()
    const opening = this.#opening
    const forget = (): void => {
      if (this.#opening === opening) this.close()
    }

    try {
      const session = await opening
      session.onEnd = forget
      return (await session.query(statement, values, this.#timeoutMs)).rows
    } catch (error) {
      forget()
      throw this.#toBazaarError(error as NodeJS.ErrnoException)
    }
  }

  async listen(channel: string): Promise<void> {
    await this.query({ name: '', text: `LISTEN ${channel}` })
    if (this.isOpen) this.channels.add(channel)
  }

  /** Ends the session. The next query opens a new one. */
  close(): void {
    this.#opening?.then(session => session.end(new Error('the session is no longer needed'))).catch(() => {})
    this.#opening = null
    this.channels.clear()
  }

  async #open(): Promise<PostgresSession> {
    // The name must not start with `bazaar order-`, or the leader would take the session for an outdated replica.
    const session = await PostgresSession.open(this.#databaseUrl, `bazaar ${this.purpose}`)
    session.onNotification = payload => this.onNotification(payload)
    await checkShopPresence(session, { mayBeNew: false })
    await ensureRecordTables(session)
    if (this.purpose === 'commands') await session.run(commandPlansSql)
    return session
  }

  /**
   * Converts a database error for the frontend, which retries after `NO_QUORUM`. Retrying can't fix a full disk or a
   * missing privilege, so those become `OVERLOADED` instead.
   */
  #toBazaarError(error: NodeJS.ErrnoException): BazaarError {
    if (isLockTimeout(error)) return new LockedTableError()
    if (permissionErrorCodes.includes(error.code ?? '')) {
      const problem = `the database can't ${tasksByPurpose[this.purpose]}: ${error.message}`
      return new BazaarError('OVERLOADED', `${problem}; let the shop's database user create and change tables`)
    }

    return new BazaarError(isDatabaseDiskFull(error) ? 'OVERLOADED' : 'NO_QUORUM', describeDatabaseError(error))
  }
}
