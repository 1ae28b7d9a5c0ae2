import { type BackoffOptions, backoffDelayMs, sleep, systemClock } from '@bazaar/contract'
import { describeDatabaseError, isPermanentDatabaseError } from './errors.ts'
import type { PostgresSession } from './session.ts'

/** The delay between attempts to open a session. */
const reconnectBackoff: BackoffOptions = { initialMs: 20, maxMs: 250 }

interface SessionManagerOptions {
  readonly openSession: () => Promise<PostgresSession>
  readonly info?: ((message: string) => void) | undefined
  readonly warn: (message: string) => void
  /** Called once with each new session. */
  readonly onConnect: (session: PostgresSession) => Promise<void>
  /**
   * Does one round of work. Called in a loop without any pause until the session ends, so it must do its own waiting.
   */
  readonly poll: (session: PostgresSession) => Promise<void>
  readonly onDisconnect: () => void
}

/** Keeps a database session open by opening a new one whenever the current one ends. */
export class PostgresSessionManager {
  readonly #options: SessionManagerOptions
  readonly #stopController = new AbortController()
  session: PostgresSession | null = null
  /** Why the database is unavailable, or null if it's available. */
  #error: Error | null = null
  #consecutiveFailures = 0
  /** The last warning, kept so that the same warning is not printed twice in a row. */
  #lastWarning = ''

  constructor(options: SessionManagerOptions) {
    this.#options = options
  }

  get stopSignal(): AbortSignal {
    return this.#stopController.signal
  }

  get errorMessage(): string | null {
    return this.#error && describeDatabaseError(this.#error)
  }

  get isOutage(): boolean {
    return this.#error !== null && !isPermanentDatabaseError(this.#error)
  }

  stop(): void {
    this.#stopController.abort()
    this.session?.end(new Error('stopped'))
  }

  /** Runs until `stop` is called. Rejects if `onConnect` or `poll` throws while the session is open, which is a bug. */
  async run(): Promise<void> {
    while (!this.stopSignal.aborted) {
      try {
        await this.#runSession()
      } catch (error) {
        if (this.session !== null) {
          this.session.end(error as Error)
          throw error
        }

        this.#reportError(error as Error)
      }

      this.#consecutiveFailures++
      await sleep(systemClock, backoffDelayMs(this.#consecutiveFailures, reconnectBackoff), this.stopSignal)
    }
  }

  /** Opens a session and polls with it until it ends. */
  async #runSession(): Promise<void> {
    const { openSession, onConnect, poll, onDisconnect } = this.#options
    const session = await openSession()
    if (this.stopSignal.aborted) return session.end(new Error('stopped'))

    this.session = session
    session.onEnd = reason => {
      this.session = null
      this.#reportError(reason)
      onDisconnect()
    }
    await onConnect(session)

    while (session.isOpen) {
      await poll(session)
      // A session can end while a poll is pausing. That poll succeeds, but the database is still unavailable.
      if (!session.isOpen) return

      if (this.#lastWarning !== '') this.#reportRecovery()
      this.#consecutiveFailures = 0
      this.#error = null
    }
  }

  #reportRecovery(): void {
    this.#lastWarning = ''
    this.#options.info?.('the database is available again')
  }

  /**
   * Logs an error as a warning, unless it repeats the last warning, so that a long outage does not flood the output.
   */
  #reportError(error: Error): void {
    const { message } = error
    this.#error = error
    if (this.stopSignal.aborted || message === this.#lastWarning) return

    this.#lastWarning = message
    this.#options.warn(`the database is unavailable: ${message}`)
  }
}
