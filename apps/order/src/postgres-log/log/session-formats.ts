import { newestFormat } from '@bazaar/client/log-entry'
import type { AssumedFormats, Clock } from '@bazaar/contract'
import type { PostgresSession } from '../database/session.ts'
import { formatApplicationName } from '../sql/session-name.ts'
import { statements } from '../sql/statements.ts'

/** How long a leader relies on the formats that it has read. After that time, it can't have missed an announcement. */
export const formatLeaseMs = 3000

/** How long a replica that held back the format still does so after it disconnects, as it does during a rollback. */
export const restartGraceMs = 30_000

/** Replicas announce their log format in the name of their database session, where the leader reads it. */
export class SessionFormats {
  readonly #name: string
  readonly #clock: Clock
  readonly #getAnnouncedFormat: () => number
  #announced: { readonly session: PostgresSession; readonly format: number; readonly atMs: number } | null = null
  #supported = { format: 0, replicaCount: 0, seenAtMs: Number.NEGATIVE_INFINITY }
  #askedAtMs = Number.NEGATIVE_INFINITY

  constructor(name: string, clock: Clock, getAnnouncedFormat: () => number) {
    this.#name = name
    this.#clock = clock
    this.#getAnnouncedFormat = getAnnouncedFormat
  }

  /** The newest log format that all connected or restarting replicas can read; 0 if unknown. */
  get supported(): number {
    return this.#clock.now() - this.#askedAtMs < formatLeaseMs ? this.#supported.format : 0
  }

  get assumed(): AssumedFormats {
    // A replica that can't connect mustn't prevent the rollback that repairs it.
    if (!this.#announced?.session.isOpen) return { [this.#name]: this.#getAnnouncedFormat() }

    const { format, atMs } = this.#announced
    return { [this.#name]: this.#clock.now() - atMs < formatLeaseMs ? newestFormat : format }
  }

  /** Renames the session if this replica's announcement has changed. */
  async announce(session: PostgresSession): Promise<void> {
    const format = this.#getAnnouncedFormat()
    if (session === this.#announced?.session && format === this.#announced.format) return

    await session.query(statements.setApplicationName, [formatApplicationName(this.#name, format)])
    this.#announced = { session, format, atMs: this.#clock.now() }
  }

  async readAnnouncements(session: PostgresSession): Promise<void> {
    const askedAtMs = this.#clock.now()
    const { rows } = await session.query(statements.selectSupportedFormat)
    const [format = 0, replicaCount = 0] = (rows[0] ?? []).map(Number)

    const previous = this.#supported
    const hasOldestLeft = format > previous.format && replicaCount < previous.replicaCount
    const mayBeRestarting = hasOldestLeft && askedAtMs - previous.seenAtMs < restartGraceMs
    if (!mayBeRestarting) this.#supported = { format, replicaCount, seenAtMs: askedAtMs }
    this.#askedAtMs = askedAtMs
  }
}
