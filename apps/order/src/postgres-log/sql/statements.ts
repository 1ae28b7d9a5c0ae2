import { Impairment } from '../../log/leader-duty.ts'
import { buildViewSql, isMissingOrOutdated, updateStockSql, viewNames } from './schema.ts'
import { formatMarker, replicaNamePrefix } from './session-name.ts'

/**
 * SQL for the first key of this shop's advisory locks. It's derived from the OID of the table `bazaar_leader`, so shops
 * in different schemas of one database don't block each other.
 */
export const lockClass = `('bazaar_leader'::regclass::oid::bigint % 2147483647)::int`

/** SQL for the two keys of the advisory lock that the leader holds: one for the shop, and one for the term. */
const leaderLockKeys = (term: string): string => `${lockClass}, (${term} % 2147483647)::int`

/** Tables and a `WHERE` clause that find the session with the leader's lock for `term`. Callers may append `AND …`. */
const leaderSession = (term: string): string => `pg_locks JOIN pg_stat_activity USING (pid)
WHERE datname = current_database() AND locktype = 'advisory' AND granted AND mode = 'ExclusiveLock'
  AND (classid, objid) = (${leaderLockKeys(term)})`

/** SQL that is true unless another session holds the lock for `term`. */
const isLockFree = (term: string): string => `pg_try_advisory_xact_lock_shared(${leaderLockKeys(term)})`

/**
 * A leader shows that it accepts forwarded commands by holding a second advisory lock, whose number is its term plus
 * this offset. A follower forwards nothing to a leader without that lock.
 */
export const forwardingLockOffset = 2 ** 30

/**
 * An impairment's position in this list determines the number of the lock that announces it. Replicas of other releases
 * look for the same numbers, so add new impairments only at the end.
 */
const impairmentsByLock: readonly Impairment[] = [
  Impairment.noDiskSpace,
  Impairment.noFrontend,
  Impairment.noForwarding,
  Impairment.noSecrets,
]

/**
 * A leader with an impairment asks to be replaced by holding an extra advisory lock. The lock's number is the offset
 * that this returns, minus the leader's term. An older release ignores the locks of impairments that it doesn't know.
 */
export const getImpairmentLockOffset = (impairment: Impairment): number =>
  -impairmentsByLock.indexOf(impairment) * 2 ** 28

/** SQL for the `Impairment` that the leader announces. */
const leaderImpairment = `CASE ${impairmentsByLock
  .map(level => `WHEN NOT ${isLockFree(`(${getImpairmentLockOffset(level)} - term)`)} THEN ${level}`)
  .join(' ')} ELSE ${Impairment.none} END`

/** A statement that the server prepares once for each connection. */
export interface PreparedStatement {
  readonly name: string
  readonly text: string
  /** The SQLSTATE codes of errors that leave the connection open. Any other error closes the connection. */
  readonly nonFatalCodes?: RegExp
}

/** The CSV quote character for `COPY`: a control character that no log line contains. */
const csvQuote = "E'\\x02'"

/**
 * SQL that downloads the log lines after `afterIndex`, up to `lastIndex`. Each row of the output has up to 500 lines,
 * and each line ends with a line feed.
 */
export const buildCopySql = (afterIndex: number, lastIndex: number): string => `COPY (
  SELECT (SELECT string_agg(line || E'\\n', '' ORDER BY index) FROM bazaar_log WHERE index > first AND index <= least(first + 500, ${lastIndex}))
  FROM generate_series(${afterIndex}, ${lastIndex - 1}, 500) AS first
) TO STDOUT (FORMAT csv, DELIMITER E'\\x01', QUOTE ${csvQuote}, ESCAPE ${csvQuote}, FORCE_QUOTE *)`

/**
 * SQL that inserts log lines, starting at index `$1`. `linesParameter` holds the lines, joined by
 * newlines.
 */
const buildInsertSql = (linesParameter: string): string => `INSERT INTO bazaar_log (index, line)
SELECT $1::bigint + place - 1, line FROM unnest(string_to_array(${linesParameter}::text, E'\\n')) WITH ORDINALITY AS batch (line, place)`

/**
 * Matches every error code from PostgreSQL, but not connection errors like `EPIPE`. Use it as the `nonFatalCodes` of a
 * statement that the shop can do without, so that its failure doesn't end the session.
 */
export const anySqlState = /^(?!E)[0-9A-Z]{5}$/

/**
 * Creates a trigger that keeps a replica from becoming leader if it cannot read this log format.
 * Some old releases need this, because they can fail to notice the new format themselves.
 */
export const buildFormatGuardStatement = (format: number): PreparedStatement => ({
  name: `refuse ${format}`,
  text: `DO $$ BEGIN
  SET LOCAL lock_timeout = '20ms';
  IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'bazaar_leader'::regclass AND tgname = 'bazaar_format_${format}') THEN
    CREATE OR REPLACE FUNCTION bazaar_refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''%'', TG_ARGV[0]; END';
    CREATE TRIGGER bazaar_format_${format} BEFORE UPDATE OF term ON bazaar_leader FOR EACH ROW
    WHEN (current_setting('application_name') ~ '${replicaNamePrefix}.(( .+)?${formatMarker}(${[...Array(format).keys()].join('|')}))?$')
    EXECUTE FUNCTION bazaar_refuse('the log has format ${format}, which this release of Bazaar cannot read: install a newer one');
  END IF;
END $$`,
  nonFatalCodes: anySqlState,
})

/**
 * SQL that is true if log line `$1` ends with `ending`, or if `$1` is 0. The end of a line has its checksum, so a
 * replica can check this way that the database still has the last line that the replica has cached.
 */
const hasLineEnding = (ending: string): string =>
  `($1::bigint = 0 OR (SELECT right(line, length(${ending}::text)) = ${ending} FROM bazaar_log WHERE index = $1))`

export const statements = {
  /**
   * Appends the lines `$3` for the leader of term `$2`; the first line gets index `$1`. Appends nothing if `$1` is not
   * the next index, or if a later term has begun. If two leaders write at the same time, the primary key rejects the
   * second one's lines.
   */
  append: {
    name: 'append',
    text: `${buildInsertSql('$3')}
WHERE (SELECT coalesce(max(index), 0) FROM bazaar_log) = $1::bigint - 1
  AND (SELECT term FROM bazaar_leader WHERE id = 1) = $2::bigint`,
    nonFatalCodes: /^(23505|53100)$/,
  },

  /**
   * Inserts the log lines `$2`, starting at index `$1`. Used to restore a backup, so it does not check who is the
   * leader.
   */
  bulkInsert: { name: 'fill', text: buildInsertSql('$2') },

  /**
   * The heartbeat of the leader of term `$1`. Updates no row if a later term has begun. It has to be a write: after a
   * database failover, the old primary may still serve reads, so a read wouldn't prove that this replica still leads.
   */
  heartbeat: {
    name: 'beat',
    text: 'UPDATE bazaar_leader SET beat = beat + 1 WHERE id = 1 AND term = $1',
  },

  /**
   * Reads one row with these columns:
   * - The leader's term, name, host ID, and heartbeat count.
   * - The last log index.
   * - Whether the leader's lock is free, which means that its session has ended.
   * - The impairment for which the leader asks to be replaced, if any.
   * - Whether the leader accepts forwarded commands.
   * - The OID of the log's table, which changes when a dump is restored.
   *
   * `$1` and `$2` are the index and the ending of the replica's last cached line. If the database doesn't have that
   * line, no row is returned.
   */
  selectLeader: {
    name: 'look',
    text: `SELECT term, name, place, beat, (SELECT coalesce(max(index), 0) FROM bazaar_log),
  ${isLockFree('term')}, ${leaderImpairment}, NOT ${isLockFree(`(term + ${forwardingLockOffset})`)},
  'bazaar_log'::regclass::oid::text
FROM bazaar_leader WHERE id = 1 AND ${hasLineEnding('$2')}`,
  },

  /**
   * Reads the last log index, up to which a stand-in must catch up before it answers a query.
   *
   * A plain `SELECT` could see entries that a failover then loses. `FOR KEY SHARE` doesn't block the leader, but makes
   * PostgreSQL commit this statement like a write. So it returns only once the synchronous standby has every entry that
   * it saw, and it never returns on an old primary whose standby was promoted.
   */
  confirmLastIndex: {
    name: 'confirm',
    text: 'SELECT (SELECT coalesce(max(index), 0) FROM bazaar_log) FROM bazaar_leader WHERE id = 1 FOR KEY SHARE',
  },

  /**
   * Reads the log lines after index `$1` as one string, limited to `$2` lines and about `$3` bytes.
   *
   * `$4` is the ending of line `$1` in the replica's cache. If the database's line ends differently, as it may after a
   * restore, nothing is read, because the later lines wouldn't belong to the log that the replica has cached.
   */
  selectLines: {
    name: 'read',
    text: `SELECT string_agg(line || E'\\n', '' ORDER BY index) FROM (
  SELECT index, line, sum(octet_length(line)) OVER (ORDER BY index) - octet_length(line) AS before
  FROM (SELECT index, line FROM bazaar_log WHERE index > $1 ORDER BY index LIMIT $2) AS near
) AS next WHERE before < $3
  AND ${hasLineEnding('$4')}`,
  },

  /** Tries to take the advisory lock named `$1`, for example so that only one replica per server downloads the log. */
  tryNamedLock: { name: 'reader', text: `SELECT pg_try_advisory_lock(${lockClass}, hashtext($1))` },

  setApplicationName: { name: 'announce', text: `SELECT set_config('application_name', $1, false)` },

  /**
   * Reads the newest log format that all connected replicas support (0 if none is connected), and how many are
   * connected. A replica that announces no format counts as format 2. The pattern starts with `%` because a connection
   * pooler may have added a prefix to the session name of an older release.
   *
   * Several shops can share a database. A session is left out only if its server lock (see `joinServerList`) is for
   * another shop's log. One without that lock may be this shop's: it may have just connected, or run an older release.
   */
  selectSupportedFormat: {
    name: 'formats',
    text: `SELECT coalesce(min(coalesce(substring(application_name FROM '${formatMarker}([0-9]+)$')::int, 2)), 0), count(*)::int
FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE '%${replicaNamePrefix}%'
AND NOT EXISTS (
  SELECT FROM pg_locks JOIN pg_class ON classid = (pg_class.oid::bigint % 2147483647)::int
  WHERE pg_locks.pid = pg_stat_activity.pid AND locktype = 'advisory'
    AND relname = 'bazaar_log' AND pg_class.oid <> 'bazaar_log'::regclass
)`,
  },

  /**
   * Tests for a full disk by inserting a row and rolling back. The row is long, because a short row might still fit.
   */
  probeDiskSpace: {
    name: 'room',
    text: `DO $$ BEGIN
  INSERT INTO bazaar_log (index, line) VALUES (0, repeat(' ', 1900));
  RAISE SQLSTATE 'BZ000';
EXCEPTION WHEN SQLSTATE 'BZ000' THEN NULL; END $$`,
    nonFatalCodes: /^53100$/,
  },

  /** Reads the index of the last log entry that is included in the table `bazaar_stock`. */
  selectStockIndex: { name: 'counted', text: 'SELECT index FROM bazaar_counted' },

  /** Brings the table `bazaar_stock` up to date: from the log entry with index `$1` to the entry with index `$2`. */
  updateStock: { name: 'count', text: updateStockSql, nonFatalCodes: anySqlState },

  /** For each view, the statement that creates or replaces it. The statement fails while the view is being read. */
  ensureView: Object.fromEntries(
    viewNames.map(name => [name, { name: `renew ${name}`, text: buildViewSql(name), nonFatalCodes: anySqlState }]),
  ) as Record<(typeof viewNames)[number], PreparedStatement>,

  isViewOutdated: { name: 'outdated', text: `SELECT ${isMissingOrOutdated('$1::text')}`, nonFatalCodes: anySqlState },

  selectEncoding: { name: 'encoding', text: 'SHOW server_encoding' },

  /** Lists the sessions that are reading the view `$1`, which keeps it from being replaced. */
  selectViewReaders: {
    name: 'readers',
    text: `SELECT string_agg(DISTINCT format('%s (%s, process %s)', usename, coalesce(nullif(application_name, ''), 'no name'), pid), ', ')
FROM pg_locks JOIN pg_stat_activity USING (pid)
WHERE relation = to_regclass($1::text) AND granted AND pid <> pg_backend_pid()`,
  },

  /** Reads the term and index of the last log entry. Error 42P01 means that the table does not exist yet. */
  selectLastEntry: {
    name: 'last',
    text: `SELECT substring(line FROM '"term":([0-9]+)'), index FROM bazaar_log ORDER BY index DESC LIMIT 1`,
    nonFatalCodes: /^42P01$/,
  },

  /**
   * Given the last log index `$1`, reads these members of `PrimaryState`: `lastBatchId`, `indexBeforeLastBatch`,
   * `claimedTerm`, `heartbeatCount`, `hasPendingWrite`, and `startedAt`.
   */
  selectLatestWrites: {
    name: 'writes',
    text: `SELECT last.xmin::text,
  (SELECT index FROM bazaar_log WHERE index < $1 AND NOT xmin = last.xmin ORDER BY index DESC LIMIT 1),
  term, beat,
  EXISTS (SELECT FROM ${leaderSession('term')} AND wait_event = 'SyncRep'),
  extract(epoch FROM pg_postmaster_start_time())::text
FROM bazaar_leader, bazaar_log AS last WHERE id = 1 AND last.index = $1`,
  },

  /** Checks whether a replica's write has been waiting for a standby's confirmation for more than a second. */
  isWaitingForStandby: {
    name: 'standby',
    text: `SELECT count(*) > 0 FROM pg_stat_activity WHERE datname = current_database()
AND application_name LIKE '${replicaNamePrefix}%' AND wait_event = 'SyncRep' AND query_start < now() - interval '1 s'`,
  },

  selectLine: { name: 'line', text: 'SELECT line FROM bazaar_log WHERE index = $1' },

  tryLeaderLock: { name: 'lock', text: `SELECT pg_try_advisory_lock(${leaderLockKeys('$1::bigint')})` },

  releaseLeaderLock: { name: 'unlock', text: `SELECT pg_advisory_unlock(${leaderLockKeys('$1::bigint')})` },

  /**
   * Terminates the session that holds the leader's lock for term `$1`. If that replica is frozen or its network has
   * failed, its session would otherwise keep its locks.
   */
  evictLeader: {
    name: 'evict',
    text: `SELECT pg_terminate_backend(pid) FROM ${leaderSession('$1::bigint')} AND usename = current_user`,
  },

  /**
   * Makes replica `$3` with host ID `$4` the leader of term `$2`. Does nothing if `$1` is no longer the current term.
   * The heartbeats count on across terms, because `choosePrimary` compares them to see how far a standby is behind.
   */
  claimLeadership: {
    name: 'take',
    text: 'UPDATE bazaar_leader SET term = $2, name = $3, place = $4 WHERE id = 1 AND term = $1',
  },
} as const
