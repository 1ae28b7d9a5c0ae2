import { missingShopError, partialShopError } from './errors.ts'
import type { PostgresSession } from './session.ts'

/** A dump creates the tables, fills them, adds their keys and indexes, and fills the materialized view last. */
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
 * Call this before creating anything, because a table or a row of ours would make a restore fail.
 * @throws DatabaseError, and ends the session, if the database has only a part of a shop, or none though it should
 */
export async function checkShopPresence(session: PostgresSession, { mayBeNew }: { mayBeNew: boolean }): Promise<void> {
  const [hasTables, isUnfinished] = (await session.query(selectSchemaState)).rows[0] ?? []
  if (isUnfinished) throw endSession(session, partialShopError)

  const [hasEntries, hasLeaderRow] = hasTables ? ((await session.query(selectRowState)).rows[0] ?? []) : []
  if (!hasEntries && !mayBeNew) throw endSession(session, missingShopError)
  if (hasTables && !hasLeaderRow) throw endSession(session, partialShopError)
}

/** Returns the error to throw. With an open session, it would count as a bug instead of causing a reconnection. */
export function endSession(session: PostgresSession, reason: Error): Error {
  session.end(reason)
  return reason
}
