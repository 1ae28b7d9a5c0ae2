import { missingShopError, partialShopError } from './errors.ts'
import type { PostgresSession } from './session.ts'

/**
 * Reads whether the log's two main tables exist, and whether a restore is unfinished. Restoring a dump creates the
 * tables, fills them, adds their keys, and fills the materialized view last. So a table without a primary key, or a
 * materialized view that isn't filled, means that the restore hasn't finished.
 */
const selectSchemaState = {
  name: 'schema state',
  text: `SELECT count(*) FILTER (WHERE relname IN ('bazaar_log', 'bazaar_leader')) = 2,
  bool_or(CASE relkind WHEN 'm' THEN NOT relispopulated
    ELSE NOT EXISTS (SELECT FROM pg_index WHERE indrelid = pg_class.oid AND indisprimary) END)
FROM unnest('{log,leader,counted,stock,bodies,requests,location}'::text[]) AS suffix
JOIN pg_class ON pg_class.oid = to_regclass('bazaar_' || suffix)`,
}

const selectRowState = {
  name: 'row state',
  text: 'SELECT EXISTS (SELECT FROM bazaar_log), EXISTS (SELECT FROM bazaar_leader)',
}

/**
 * Checks that the database has a complete shop, or has none and `mayBeNew` allows that. Call this before creating any
 * table or row: someone may be restoring a dump, which would fail on anything that already exists.
 * @throws DatabaseError, and ends the session, if the check fails
 */
export async function checkShopPresence(session: PostgresSession, { mayBeNew }: { mayBeNew: boolean }): Promise<void> {
  const [hasTables, isUnfinished] = (await session.query(selectSchemaState)).rows[0] ?? []
  if (isUnfinished) throw endSession(session, partialShopError)

  const [hasEntries, hasLeaderRow] = hasTables ? ((await session.query(selectRowState)).rows[0] ?? []) : []
  if (!hasEntries && !mayBeNew) throw endSession(session, missingShopError)
  if (hasTables && !hasLeaderRow) throw endSession(session, partialShopError)
}

/**
 * Ends the session, and returns `reason` for the caller to throw. `PostgresSessionManager` reconnects after an error
 * only if the session has ended. It treats an error in an open session as a bug, which stops the replica.
 */
export function endSession(session: PostgresSession, reason: Error): Error {
  session.end(reason)
  return reason
}
