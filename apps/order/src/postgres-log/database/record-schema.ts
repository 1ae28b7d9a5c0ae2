import type { PostgresSession } from './session.ts'

/**
 * SQL that creates the tables for records and forwarding:
 * - `bazaar_bodies`: one row per body. Images are compressed already, so `EXTERNAL` keeps PostgreSQL from trying again.
 * - `bazaar_requests`: the commands and record writes that other servers forward to the leader. A lost row only causes
 *   a retry, so the table is unlogged.
 * - `bazaar_location`: a random ID that identifies this database. It's a materialized view, because a dump contains
 *   only the view's query. So a database that is loaded from a dump gets a new ID, while a standby has its primary's.
 *
 * A missing privilege is ignored, so that a shop whose database user can't create tables can still take orders.
 */
const createRecordTablesSql = `SELECT pg_advisory_xact_lock(hashtext('bazaar schema'));
DO $$ BEGIN
  CREATE TABLE IF NOT EXISTS bazaar_bodies (id text PRIMARY KEY, bytes bytea NOT NULL);
  ALTER TABLE bazaar_bodies ALTER bytes SET STORAGE EXTERNAL;
  CREATE UNLOGGED TABLE IF NOT EXISTS bazaar_requests (
    id uuid PRIMARY KEY,
    request bytea NOT NULL,
    created_at timestamptz NOT NULL DEFAULT now(),
    is_taken boolean NOT NULL DEFAULT false,
    response text
  );
  ALTER TABLE bazaar_requests ALTER request SET STORAGE EXTERNAL;
  CREATE MATERIALIZED VIEW IF NOT EXISTS bazaar_location AS SELECT md5(random()::text || clock_timestamp()::text) AS id;
  GRANT SELECT ON bazaar_location TO PUBLIC;
EXCEPTION WHEN insufficient_privilege THEN NULL; END $$`

const isLocationViewPresent = { name: 'has location', text: "SELECT to_regclass('bazaar_location') IS NOT NULL" }

const isRecordSchemaComplete = {
  name: 'record schema',
  text: `SELECT to_regclass('bazaar_bodies') IS NOT NULL AND to_regclass('bazaar_requests') IS NOT NULL
  AND to_regclass('bazaar_location') IS NOT NULL`,
}

const selectRandomId = { name: 'location id', text: 'SELECT id FROM bazaar_location' }

/** A copy made with `CREATE DATABASE … TEMPLATE` has the same random ID as the original, but a different OID. */
const selectDatabaseOid = {
  name: 'database oid',
  text: 'SELECT oid FROM pg_database WHERE datname = current_database()',
}

export async function ensureRecordTables(session: PostgresSession): Promise<void> {
  const isComplete = await session.queryValue(isRecordSchemaComplete)
  if (!isComplete) await session.run(createRecordTablesSql)
}

/** Identifies the database, so that a copy can be told from the original. A failover doesn't change the result. */
export async function readDatabaseLocation(session: PostgresSession): Promise<string> {
  const oid = await session.queryValue(selectDatabaseOid)
  const hasRandomId = await session.queryValue(isLocationViewPresent)

  return hasRandomId ? `database ${oid} ${await session.queryValue(selectRandomId)}` : `database ${oid}`
}
