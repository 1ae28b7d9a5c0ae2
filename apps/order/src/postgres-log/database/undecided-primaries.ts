import type { Clock } from '@bazaar/contract'
import pg from 'pg'
import { type DatabaseError, readOnlyDatabaseError, standbyServerError } from './errors.ts'

/** A primary that doesn't respond for this long counts as stopped, since its computer may have been switched off. */
const maxSilenceMs = 10_000

/** The codes of errors which show that nothing listens at a server's address, or that it accepts no writes. */
const stoppedCodes = ['ECONNREFUSED', 'ENOENT', standbyServerError.code, readOnlyDatabaseError.code]

/**
 * The primaries that can't be told apart, while the shop waits for one of them to stop. One failed connection doesn't
 * prove that a server has stopped, and a leader may still be taking orders there.
 */
export class UndecidedPrimaries {
  readonly #clock: Pick<Clock, 'now'>
  /** When each server, by its URL, last responded. */
  readonly #respondedAtMs = new Map<string, number>()

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  add(server: string): void {
    this.#respondedAtMs.set(server, this.#clock.now())
  }

  /** Restarts each server's time limit. If no server could be reached, the fault may be in this process's network. */
  forgetSilence(): void {
    for (const server of this.#respondedAtMs.keys()) this.add(server)
  }

  clear(): void {
    this.#respondedAtMs.clear()
  }

  /**
   * Records an attempt to connect to all servers, in which null means success. Returns true if one of these primaries
   * couldn't be connected to, but isn't known to have stopped.
   */
  mustKeepWaiting(errorsByServer: ReadonlyMap<string, DatabaseError | null>): boolean {
    for (const [server, respondedAtMs] of this.#respondedAtMs) {
      const error = errorsByServer.get(server)

      // An error from PostgreSQL itself, such as "too many connections", is a response too.
      const hasResponded = error === null || (error instanceof pg.DatabaseError && !isPoolerWithoutServer(error))
      const hasStopped = stoppedCodes.includes(error?.code) || this.#clock.now() - respondedAtMs >= maxSilenceMs
      if (hasResponded) this.add(server)
      else if (hasStopped) this.#respondedAtMs.delete(server)
    }

    return [...errorsByServer].some(([server, error]) => error !== null && this.#respondedAtMs.has(server))
  }
}

/** PgBouncer keeps answering after its database has stopped, so these errors of its own count as silence. */
function isPoolerWithoutServer({ code, message }: pg.DatabaseError): boolean {
  return code === '08P01' && /cannot connect to server|server login has been failing|server down/.test(message)
}
