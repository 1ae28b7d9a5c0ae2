import type { PostgresSession } from './session.ts'

type Server = Pick<PostgresSession, 'timeline' | 'systemId'>

/**
 * Recognizes an outdated primary by its PostgreSQL timeline, which goes up with each failover to a standby.
 *
 * `pg_upgrade` starts again at timeline 1, with a new system identifier. After an upgrade at timeline 5, a server with
 * the new identifier can be current at timeline 1. A server whose identifier is different or unknown may predate
 * the upgrade, and counts as outdated below timeline 5.
 */
export class TimelineTracker {
  #systemId: string | null = null
  #highest = 0
  #highestSinceUpgrade = 0

  observe({ timeline }: Server): void {
    this.#highest = Math.max(this.#highest, timeline)
    this.#highestSinceUpgrade = Math.max(this.#highestSinceUpgrade, timeline)
  }

  /** Makes the server's system identifier the current one. The server must have all of this replica's entries. */
  adopt({ timeline, systemId }: Server): void {
    if (systemId === null) return

    const wasUpgraded = this.#systemId !== null && systemId !== this.#systemId
    if (wasUpgraded) this.#highestSinceUpgrade = timeline
    this.#systemId = systemId
  }

  isOutdated({ timeline, systemId }: Server): boolean {
    return timeline < (systemId === this.#systemId ? this.#highestSinceUpgrade : this.#highest)
  }
}
