import { BazaarError } from '@bazaar/contract'
import { describeDatabaseError, isDatabaseDiskFull } from './errors.ts'
import { ensureRecordTables } from './record-schema.ts'
import { PostgresSession } from './session.ts'
import type { PreparedStatement } from './statements.ts'

/** The name must not start with `bazaar order-`, or the leader would take the session for an outdated replica. */
const applicationName = 'bazaar records'

/** The SQLSTATEs of a missing privilege, and of a table that is missing because the user may not create it. */
const permissionErrorCodes = ['42501', '42P01']

/** A replica's second database session, so that large bodies don't delay orders. It connects when it is needed. */
export class RecordSession {
  readonly #databaseUrl: string
  #opening: Promise<PostgresSession> | null = null

  constructor(databaseUrl: string) {
    this.#databaseUrl = databaseUrl
  }

  /** @throws BazaarError `OVERLOADED` if the database's disk is full or a privilege is missing, or else `NO_QUORUM` */
  async query(statement: PreparedStatement, values: readonly unknown[] = []): Promise<(readonly unknown[])[]> {
    this.#opening ??= this.#open()
    const opening = this.#opening

    try {
      const session = await opening
      return (await session.query(statement, values)).rows
    } catch (error) {
      if (this.#opening === opening) this.close()
      throw toBazaarError(error as NodeJS.ErrnoException)
    }
  }

  /** Ends the session. The next query opens a new one. */
  close(): void {
    this.#opening?.then(session => session.end(new Error('the session is no longer needed'))).catch(() => {})
    this.#opening = null
  }

  async #open(): Promise<PostgresSession> {
    const session = await PostgresSession.open(this.#databaseUrl, applicationName)
    await ensureRecordTables(session)
    return session
  }
}

/** Frontends retry `NO_QUORUM`, so the problems that only an operator can fix get another reason. */
function toBazaarError(error: NodeJS.ErrnoException): BazaarError {
  if (isDatabaseDiskFull(error)) return new BazaarError('OVERLOADED', describeDatabaseError(error))

  if (permissionErrorCodes.includes(error.code ?? '')) {
    const fix = "let the shop's database user create and change tables"
    return new BazaarError('OVERLOADED', `the database can't store settings and images: ${error.message}; ${fix}`)
  }

  return new BazaarError('NO_QUORUM', `the database request failed: ${error.message}`)
}
