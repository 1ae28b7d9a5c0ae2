import { type BackoffOptions, backoffDelayMs, systemClock } from '@bazaar/contract'
import { createdAtIndexStatements, isCreatedAtIndexMissingSql } from '../sql/schema.ts'
import { statements } from '../sql/statements.ts'
import type { PostgresSession } from './session.ts'

/** The timeout for building the index. An hour is enough for hundreds of millions of orders. */
const buildTimeoutMs = 60 * 60 * 1000

/** The delay between attempts. It grows, because even a build that fails may read the whole log. */
const retryBackoff: BackoffOptions = { initialMs: 5000, maxMs: 60 * 60 * 1000 }

const selectIsMissing = { name: 'unsorted', text: isCreatedAtIndexMissingSql }

/** Builds the index on the orders' creation time in the background, until this replica has seen it complete. */
export class CreatedAtIndexBuilder {
  readonly #openSession: () => Promise<PostgresSession>
  readonly #warn: (message: string) => void
  #attemptCount = 0
  /** When to try building the index next. It's infinity while an attempt is running, and once the index is complete. */
  #nextAttemptAtMs = 0

  constructor(openSession: () => Promise<PostgresSession>, warn: (message: string) => void) {
    this.#openSession = openSession
    this.#warn = warn
  }

  /**
   * Starts a build if the index is still missing and the retry delay has passed. The index can be missing because the
   * database was down at startup, or because a build was interrupted.
   */
  async retryIfMissing(logSession: PostgresSession): Promise<void> {
    if (systemClock.now() < this.#nextAttemptAtMs) return

    if (await logSession.queryValue(selectIsMissing)) void this.attempt()
    else this.#nextAttemptAtMs = Number.POSITIVE_INFINITY
  }

  /**
   * Builds the index if it's missing, in `spareSession` or in a new session, and then closes that session. A failure is
   * logged and schedules a retry, so this never rejects.
   */
  async attempt(spareSession?: PostgresSession): Promise<void> {
    this.#nextAttemptAtMs = Number.POSITIVE_INFINITY
    try {
      if (await buildIfMissing(spareSession ?? (await this.#openSession()))) return
    } catch (error) {
      this.#warn(`could not create the index on order creation time yet: ${(error as Error).message}`)
    }

    this.#nextAttemptAtMs = systemClock.now() + backoffDelayMs(++this.#attemptCount, retryBackoff)
  }
}

/** Builds the index unless it exists, and closes the session. Returns false if another replica is building it. */
async function buildIfMissing(session: PostgresSession): Promise<boolean> {
  const hasLock = (await session.queryValue(statements.tryNamedLock, ['index'])) === true
  if (hasLock && (await session.queryValue(selectIsMissing))) {
    for (const sql of createdAtIndexStatements) await session.run(sql, buildTimeoutMs)
  }

  session.end(new Error('done'))
  return hasLock
}
