import { newestFormat } from '@bazaar/client/log-entry'
import type { AssumedFormats, Clock } from '@bazaar/contract'
import type { PostgresSession } from '../database/session.ts'
import { formatApplicationName } from '../sql/session-name.ts'
import { statements } from '../sql/statements.ts'

/**
 * How long a leader relies on the formats that it has read from the replicas' session names. So once a replica's
 * announcement is this old, no leader can still be acting on an earlier one.
 */
export const formatLeaseMs = 3000

/**
 * If the replica with the oldest format disconnects, the leader still counts its format for this long. The replica may
 * only be restarting, as during a rollback, and must be able to read the log when it comes back.
 */
export const restartGraceMs = 30_000

/**
 * Tracks which log format all replicas can read. Each replica announces the newest format that it reads in the name of
 * its database session, and the leader reads those names.
 */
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
    // A rollback waits until this value drops. Without a session, report the format that this replica would announce,
    // so that a release that can't connect to the database can still be rolled back.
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
