import { systemClock } from '@bazaar/contract'
import {
  createdAtIndexStatements,
  createSchemaSql,
  isCreatedAtIndexMissingSql,
  isSchemaIncompleteSql,
  viewNames,
} from './schema.ts'
import type { PostgresSession } from './session.ts'
import { buildFormatGuardStatement, statements } from './statements.ts'

/** How many log entries the cache table `bazaar_stock` may lag behind. Kept small, because a lag slows down stock queries. */
const uncountedMax = 200

/** Normally a follower updates the table `bazaar_stock`. The leader steps in when the table is this many log entries behind. */
const uncountedByLeaderMax = 4000
const entriesPerStockUpdate = 1000

/** How long to wait before trying again to replace a view that somebody was reading. */
const viewRetryMs = 5000

/** How long the database may take to make an index. An hour is enough for hundreds of millions of orders. */
const indexTimeoutMs = 60 * 60 * 1000

/** Creates any missing tables. Checks first, because creating takes a lock that VACUUM may hold for hours. */
export async function ensureTables(session: PostgresSession): Promise<void> {
  const { rows } = await session.query({ name: 'schema', text: isSchemaIncompleteSql })
  if (rows[0]?.[0] !== false) await session.run(createSchemaSql)
}

/** Builds the index on the orders' creation time if it is missing and no other replica is building it. Closes the session. */
export async function ensureCreatedAtIndex(session: PostgresSession): Promise<void> {
  const { rows } = await session.query(statements.tryNamedLock, ['index'])
  if (rows[0]?.[0] === true) {
    const { rows } = await session.query({ name: 'unsorted', text: isCreatedAtIndexMissingSql })
    if (rows[0]?.[0] === true) for (const text of createdAtIndexStatements) await session.run(text, indexTimeoutMs)
  }

  session.end(new Error('done'))
}

/** Keeps the SQL views, which other programs query, up to date. Every replica does this. */
export class SqlViewManager {
  readonly #warn: (message: string) => void
  /** The views that are not yet known to exist in their current version. */
  #old = new Set(viewNames)
  #triedAtMs = Number.NEGATIVE_INFINITY
  /** The index of the last log entry that is included in `bazaar_stock`, as far as this replica knows. */
  #countedIndex = 0
  #guardedFormat = 2
  #guardAgainAtMs = 0
  /** The last warning, kept so that the same warning is not printed twice in a row. */
  #complaint = ''

  constructor(warn: (message: string) => void) {
    this.#warn = warn
  }

  /** Creates missing views and replaces outdated views. A view that is in use is skipped, and a later call retries it. */
  async ensureViews(session: PostgresSession): Promise<void> {
    if (this.#old.size === 0 || systemClock.now() - this.#triedAtMs < viewRetryMs) return

    this.#triedAtMs = systemClock.now()
    for (const name of this.#old) {
      try {
        await session.query(statements.ensureView[name])
        this.#old.delete(name)
      } catch (error) {
        const readers = session.isOpen && (await session.query(statements.selectViewReaders, [name])).rows[0]?.[0]
        const why = readers ? `it is in use by ${readers}` : (error as Error).message
        this.#complain(`the view "${name}" stays as an older release made it: ${why}`)
      }
    }
  }

  /** Keeps releases that cannot read this log format from becoming leader. If that fails, a later call tries again. */
  async installFormatGuard(session: PostgresSession, format: number): Promise<void> {
    if (format <= this.#guardedFormat || systemClock.now() < this.#guardAgainAtMs) return
    try {
      await session.query(buildFormatGuardStatement(format))
      this.#guardedFormat = format
    } catch (error) {
      this.#guardAgainAtMs = systemClock.now() + viewRetryMs
      this.#complain(`the database cannot refuse releases that are too old for the log: ${(error as Error).message}`)
    }
  }

  /** Applies a batch of log entries to the table `bazaar_stock` if the table lags too far behind. Returns true if it did lag. */
  async updateStockTable(session: PostgresSession, lastIndex: number, isLeading: boolean): Promise<boolean> {
    const most = isLeading ? uncountedByLeaderMax : uncountedMax
    if (lastIndex - this.#countedIndex <= most) return false

    const counted = Number((await session.query(statements.selectStockIndex)).rows[0]?.[0])
    this.#countedIndex = counted
    if (lastIndex - counted <= most) return false

    const counting = session.query(statements.updateStock, [
      counted,
      Math.min(counted + entriesPerStockUpdate, lastIndex),
    ])
    await counting.catch(({ message }: Error) => {
      this.#countedIndex = lastIndex
      this.#complain(`the view "stock" gets slower, because new entries cannot be added up: ${message}`)
    })

    return true
  }

  #complain(message: string): void {
    if (message !== this.#complaint) this.#warn(message)
    this.#complaint = message
  }
}
