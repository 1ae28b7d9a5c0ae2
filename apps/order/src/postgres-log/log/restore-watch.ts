import { systemClock } from '@bazaar/contract'
import type { LogFile } from '../../log/log-file.ts'
import type { PostgresSession } from '../database/session.ts'
import { endSession } from '../database/shop-presence.ts'
import { statements } from '../sql/statements.ts'
import { getLastLineEnding } from './log-cache.ts'

/** How often a replica checks without a reason for suspicion. */
const restoreCheckIntervalMs = 1000

/** Ends a session whose tables were emptied or restored under it. The next session finds out what is left. */
export class RestoreWatch {
  readonly #cache: LogFile
  readonly #timeoutMs: number
  #lastCheck: { session: PostgresSession; tableId: unknown; atMs: number } | null = null

  constructor(cache: LogFile, timeoutMs: number) {
    this.#cache = cache
    this.#timeoutMs = timeoutMs
  }

  async checkIfDue(session: PostgresSession): Promise<void> {
    const last = this.#lastCheck
    if (last?.session !== session || systemClock.now() - last.atMs >= restoreCheckIntervalMs) await this.check(session)
  }

  async check(session: PostgresSession): Promise<void> {
    const values = [this.#cache.lastIndex, getLastLineEnding(this.#cache)]
    const { rows } = await session.query(statements.selectLogIdentity, values, this.#timeoutMs)
    const tableId = rows[0]?.[0]

    const isReplaced = this.#lastCheck?.session === session && this.#lastCheck.tableId !== tableId
    if (tableId === undefined || isReplaced) throw endSession(session, new Error('its tables were emptied or restored'))
    this.#lastCheck = { session, tableId, atMs: systemClock.now() }
  }
}
