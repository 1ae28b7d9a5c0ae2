import { BazaarError, type BodyRef, type Clock, sleep } from '@bazaar/contract'
import { hashBody } from '@bazaar/data-directory'
import type { RecordTable } from '../domain/record-table.ts'
import type { ReplicatedLog } from '../log/replicated-log.ts'
import type { BodyStore } from '../records/body-store.ts'
import { PostgresSession } from './session.ts'
import type { PreparedStatement } from './statements.ts'

/** The pause between rounds of erasing dead bodies. */
const eraseIntervalMs = 250

/** The name must not start with `bazaar order-`, or the leader would take the session for an outdated replica. */
const applicationName = 'bazaar records'

/** Images are compressed already, so `EXTERNAL` keeps PostgreSQL from trying again. */
export const createBodiesTableSql = `SELECT pg_advisory_xact_lock(hashtext('bazaar schema'));
DO $$ BEGIN IF to_regclass('bazaar_bodies') IS NULL THEN
  CREATE TABLE bazaar_bodies (id text PRIMARY KEY, bytes bytea NOT NULL);
  ALTER TABLE bazaar_bodies ALTER bytes SET STORAGE EXTERNAL;
END IF; END $$`

export const bodyStatements = {
  insert: {
    name: 'insert body',
    text: 'INSERT INTO bazaar_bodies VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET bytes = $2',
  },
  select: { name: 'select body', text: 'SELECT bytes FROM bazaar_bodies WHERE id = $1' },
  selectIds: { name: 'select body ids', text: 'SELECT id FROM bazaar_bodies' },
  /** Only the current leader deletes: after a dump was restored, another replica's log may be ahead of the database. */
  delete: {
    name: 'delete bodies',
    text: 'DELETE FROM bazaar_bodies WHERE id = ANY($1) AND (SELECT term FROM bazaar_leader) = $2',
  },
  /** A standby server has the same ids as its primary. A database that was loaded from a dump has others. */
  selectLocation: {
    name: 'select location',
    text: `SELECT concat_ws(' ', 'database', (SELECT system_identifier FROM pg_control_system()), oid,
  'bazaar_log'::regclass::oid) FROM pg_database WHERE datname = current_database()`,
  },
} satisfies Record<string, PreparedStatement>

export interface PostgresBodyStoreDeps {
  readonly databaseUrl: string
  readonly records: RecordTable
  readonly log: ReplicatedLog
  readonly clock: Clock
}

/** Keeps one row per body. It has its own session, because a large body would otherwise delay orders. */
export class PostgresBodyStore implements BodyStore {
  readonly #deps: PostgresBodyStoreDeps
  readonly #stopping = new AbortController()
  /** On the leader: the stored bodies that no record refers to. */
  readonly #unreferencedIds = new Set<string>()
  /** The term in which this replica last listed the table, to find the bodies that earlier leaders left behind. */
  #listedInTerm = 0
  #session: Promise<PostgresSession> | null = null
  readonly missingCount = 0
  location: string | null = null

  constructor(deps: PostgresBodyStoreDeps) {
    this.#deps = deps
    deps.records.onBodyChange = (id, isLive) => {
      if (isLive) this.#unreferencedIds.delete(id)
      else if (deps.log.leadership.isLeader) this.#unreferencedIds.add(id)
    }
  }

  async store(id: string, bytes: Buffer): Promise<void> {
    this.#unreferencedIds.add(id)
    await this.#query(bodyStatements.insert, [id, bytes])
  }

  async read({ id, hash }: BodyRef): Promise<Buffer | null> {
    const [row] = await this.#query(bodyStatements.select, [id])
    const bytes = row?.[0] as Buffer | undefined
    return bytes !== undefined && hashBody(bytes) === hash ? bytes : null
  }

  start(): void {
    void this.#maintain()
  }

  stop(): void {
    this.#stopping.abort()
    this.#closeSession()
  }

  async #maintain(): Promise<void> {
    const { signal } = this.#stopping

    while (!signal.aborted) {
      try {
        this.location ??= await this.#readLocation()
        await this.#eraseDeadBodies()
      } catch {
        // The replica already reports an unreachable database, and the next round tries again.
      }

      await sleep(this.#deps.clock, eraseIntervalMs, signal)
    }
  }

  async #readLocation(): Promise<string> {
    const [row] = await this.#query(bodyStatements.selectLocation)

    // A shop without records needs no second connection per replica.
    if (this.#deps.records.changedAtIndex === 0) this.#closeSession()
    return String(row?.[0])
  }

  async #eraseDeadBodies(): Promise<void> {
    const { records, log } = this.#deps
    const { isLeader, term } = log.leadership
    if (!isLeader || records.changedAtIndex === 0) return

    if (term !== this.#listedInTerm) {
      for (const [id] of await this.#query(bodyStatements.selectIds)) {
        if (!records.liveBodies.has(String(id))) this.#unreferencedIds.add(String(id))
      }
      this.#listedInTerm = term
    }

    const deadIds = [...this.#unreferencedIds].filter(id => records.isDeadBody(id))
    if (deadIds.length > 0) await this.#query(bodyStatements.delete, [deadIds, term])
    for (const id of deadIds) this.#unreferencedIds.delete(id)
  }

  async #query(statement: PreparedStatement, values: readonly unknown[] = []): Promise<(readonly unknown[])[]> {
    this.#session ??= this.#openSession()
    const opening = this.#session

    try {
      const session = await opening
      return (await session.query(statement, values)).rows
    } catch (error) {
      if (this.#session === opening) this.#closeSession()
      throw new BazaarError('NO_QUORUM', `the database request failed: ${(error as Error).message}`)
    }
  }

  async #openSession(): Promise<PostgresSession> {
    const session = await PostgresSession.open(this.#deps.databaseUrl, applicationName)
    await session.run(createBodiesTableSql)
    return session
  }

  #closeSession(): void {
    this.#session?.then(session => session.end(new Error('the session is no longer needed'))).catch(() => {})
    this.#session = null
  }
}
