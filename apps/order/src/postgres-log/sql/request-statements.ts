import type { PreparedStatement } from './statements.ts'

/** How long a server waits for the leader. It is shorter than the frontend's timeout for a silent connection. */
export const forwardTimeoutMs = 4000

/** The leader deletes rows of this age, whose senders have given up or crashed. */
const maxRequestAgeMs = 2 * forwardTimeoutMs

/** The most record writes that wait in `bazaar_requests`, from all servers together. Each may hold an image. */
const maxStoredRecordWrites = 64

/** A request's ID starts with this many characters that name its sender's channel. */
export const senderIdLength = 8

/**
 * The statements for `bazaar_requests` that all kinds of requests share.
 * - Any database user may listen and notify, so a notification carries only an ID.
 * - The table is unlogged, so nothing here holds NOTIFY's global lock while waiting for a disk or a standby.
 */
export const requestStatements = {
  notifyAgain: {
    name: 'notify again',
    text: 'SELECT pg_notify($2, id::text) FROM bazaar_requests WHERE id = ANY($1) AND response IS NULL',
  },

  takeResponses: {
    name: 'take responses',
    text: 'DELETE FROM bazaar_requests WHERE id = ANY($1) AND response IS NOT NULL RETURNING id, response',
  },
} satisfies Record<string, PreparedStatement>

/** What differs between the kinds of requests. */
export interface RequestKind {
  /** Larger requests go one at a time. On a slow link, each response would otherwise wait behind all of them. */
  readonly maxConcurrentBytes: number
  /** Stores request `$2` with ID `$1`, and notifies channel `$3`. Returns no row if too many are waiting. */
  readonly send: PreparedStatement
  /** Returns the request with ID `$1`, at most once, and only while its sender waits. */
  readonly take: PreparedStatement
  /** Stores response `$2` to the request with ID `$1`, and notifies its sender. */
  readonly respond: PreparedStatement
  /** Lists the IDs of requests that may have come without a notification. */
  readonly list?: PreparedStatement
}

/** Commands have no line feed, which tells them from a record write that the leader has taken. */
const firstLineLength = `position(decode('0a', 'hex') IN request)`
const notifySender = `pg_notify('bazaar_' || left(id::text, ${senderIdLength}), id::text)`
const isRecent = `created_at > now() - interval '${forwardTimeoutMs} ms'`

/**
 * Commands are stored with `is_taken`, because an older leader takes every other row for a record write. They're only
 * ever found by ID, so dead rows don't slow them down.
 */
export const commandRequests: RequestKind = {
  maxConcurrentBytes: Number.POSITIVE_INFINITY,

  send: {
    name: 'send commands',
    text: 'INSERT INTO bazaar_requests (id, request, is_taken) VALUES ($1, $2, true) RETURNING pg_notify($3, id::text)',
  },

  take: {
    name: 'take commands',
    text: `DELETE FROM bazaar_requests WHERE id = $1 AND is_taken AND response IS NULL AND ${isRecent}
AND ${firstLineLength} = 0 RETURNING request`,
  },

  respond: {
    name: 'respond to commands',
    text: `INSERT INTO bazaar_requests (id, request, is_taken, response) VALUES ($1, '', true, $2)
RETURNING ${notifySender}`,
  },
}

/** The leader reads only a record write's first line. The bodies after it stay in the row until they're copied. */
export const recordRequests: RequestKind = {
  maxConcurrentBytes: 64 * 1024,

  send: {
    name: 'send record write',
    text: `INSERT INTO bazaar_requests (id, request, created_at) SELECT $1::uuid, $2::bytea, clock_timestamp()
WHERE (SELECT count(*) FROM bazaar_requests WHERE NOT is_taken) < ${maxStoredRecordWrites}
RETURNING pg_notify($3, id::text)`,
  },

  take: {
    name: 'take record write',
    text: `UPDATE bazaar_requests SET is_taken = true WHERE id = $1 AND NOT is_taken AND ${isRecent}
RETURNING substring(request FOR ${firstLineLength})`,
  },

  respond: {
    name: 'respond to record write',
    text: `UPDATE bazaar_requests SET request = '', response = $2, created_at = now() WHERE id = $1
RETURNING ${notifySender}`,
  },

  /** Older releases send no notifications. This also deletes the abandoned rows of both kinds. */
  list: {
    name: 'list requests',
    text: `WITH abandoned AS (DELETE FROM bazaar_requests WHERE created_at < now() - interval '${maxRequestAgeMs} ms')
SELECT id FROM bazaar_requests WHERE NOT is_taken AND ${isRecent} ORDER BY created_at`,
  },
}
