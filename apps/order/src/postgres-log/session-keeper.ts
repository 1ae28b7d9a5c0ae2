import { type Backoff, pauseAfter, sleep, systemClock } from '@bazaar/contract'
import type { Session } from './session.ts'
import { troubleIn } from './troubles.ts'

/** How long to wait between two attempts to open a session. */
const retries: Backoff = { firstMs: 20, maxMs: 250 }

interface SessionKeeperOptions {
  readonly openSession: () => Promise<Session>
  readonly warn: (message: string) => void
  /** Called once with each new session. */
  readonly begin: (session: Session) => Promise<void>
  /** Does one round of work. Called in a loop without any pause until the session ends, so it must do its own waiting. */
  readonly turn: (session: Session) => Promise<void>
  readonly onEnd: () => void
}

/** Keeps a session with the database open: whenever a session ends, the keeper opens a new one. */
export class SessionKeeper {
  readonly #options: SessionKeeperOptions
  readonly #stopped = new AbortController()
  session: Session | null = null
  /** Why the database cannot be used now; null if it can. */
  trouble: string | null = null
  /** The last warning, kept so that the same warning is not printed twice in a row. */
  #complaint = ''

  constructor(options: SessionKeeperOptions) {
    this.#options = options
  }

  get stopping(): AbortSignal {
    return this.#stopped.signal
  }

  stop(): void {
    this.#stopped.abort()
    this.session?.end(new Error('stopped'))
  }

  /** Runs until `stop` is called. Rejects if `begin` or `turn` throws while the session is open, which is a bug in Bazaar. */
  async run(): Promise<void> {
    for (let failures = 0; !this.stopping.aborted; ) {
      try {
        await this.#useOne(() => {
          failures = 0
          this.trouble = null
        })
      } catch (error) {
        if (this.session !== null) {
          this.session.end(error as Error)
          throw error
        }

        this.#complain(error as Error)
      }

      failures++
      await sleep(systemClock, pauseAfter(failures, retries), this.stopping)
    }
  }

  async #useOne(onSuccess: () => void): Promise<void> {
    const { openSession, begin, turn, onEnd } = this.#options
    const session = await openSession()
    if (this.stopping.aborted) return session.end(new Error('stopped'))

    this.session = session
    session.onEnd = why => {
      this.session = null
      this.#complain(why)
      onEnd()
    }
    await begin(session)

    while (session.isOpen) {
      await turn(session)
      onSuccess()
    }
  }

  /** Logs an error as a warning, unless it repeats the last warning, so that a long outage does not flood the output. */
  #complain(error: Error): void {
    const { message } = error
    this.trouble = troubleIn(error)
    if (this.stopping.aborted || message === this.#complaint) return
    this.#complaint = message
    this.#options.warn(`the database cannot be used now: ${message}`)
  }
}
