import { type BackoffOptions, backoffDelayMs, sleep, systemClock } from '@bazaar/contract'
import { describeDatabaseError } from './errors.ts'
import type { PostgresSession } from './session.ts'

/** How long to wait between two attempts to open a session. */
const retries: BackoffOptions = { initialMs: 20, maxMs: 250 }

interface SessionManagerOptions {
  readonly openSession: () => Promise<PostgresSession>
  readonly warn: (message: string) => void
  /** Called once with each new session. */
  readonly onConnect: (session: PostgresSession) => Promise<void>
  /** Does one round of work. Called in a loop without any pause until the session ends, so it must do its own waiting. */
  readonly poll: (session: PostgresSession) => Promise<void>
  readonly onDisconnect: () => void
}

/** Keeps a session with the database open: whenever a session ends, the keeper opens a new one. */
export class PostgresSessionManager {
  readonly #options: SessionManagerOptions
  readonly #stopped = new AbortController()
  session: PostgresSession | null = null
  /** Why the database cannot be used now; null if it can. */
  errorMessage: string | null = null
  /** The last warning, kept so that the same warning is not printed twice in a row. */
  #complaint = ''

  constructor(options: SessionManagerOptions) {
    this.#options = options
  }

  get stopSignal(): AbortSignal {
    return this.#stopped.signal
  }

  stop(): void {
    this.#stopped.abort()
    this.session?.end(new Error('stopped'))
  }

  /** Runs until `stop` is called. Rejects if `begin` or `turn` throws while the session is open, which is a bug in Bazaar. */
  async run(): Promise<void> {
    for (let failures = 0; !this.stopSignal.aborted; ) {
      try {
        await this.#useOne(() => {
          failures = 0
          this.errorMessage = null
        })
      } catch (error) {
        if (this.session !== null) {
          this.session.end(error as Error)
          throw error
        }

        this.#complain(error as Error)
      }

      failures++
      await sleep(systemClock, backoffDelayMs(failures, retries), this.stopSignal)
    }
  }

  async #useOne(onSuccess: () => void): Promise<void> {
    const { openSession, onConnect, poll, onDisconnect } = this.#options
    const session = await openSession()
    if (this.stopSignal.aborted) return session.end(new Error('stopped'))

    this.session = session
    session.onEnd = why => {
      this.session = null
      this.#complain(why)
      onDisconnect()
    }
    await onConnect(session)

    while (session.isOpen) {
      await poll(session)
      onSuccess()
    }
  }

  /** Logs an error as a warning, unless it repeats the last warning, so that a long outage does not flood the output. */
  #complain(error: Error): void {
    const { message } = error
    this.errorMessage = describeDatabaseError(error)
    if (this.stopSignal.aborted || message === this.#complaint) return
    this.#complaint = message
    this.#options.warn(`the database cannot be used now: ${message}`)
  }
}
