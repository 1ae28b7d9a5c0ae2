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
 * The statements for `bazaar_requests`.
 * - Commands are stored with `is_taken`, because an older leader takes every other row for a record write. They're
 *   only ever found by ID, so dead rows don't slow them down.
 * - Any database user may listen and notify, so a notification carries only an ID.
 * - The table is unlogged, so nothing here holds NOTIFY's global lock while waiting for a disk or a standby.
 */
export const requestStatements = {
  sendCommands: {
    name: 'send commands',
    text: 'INSERT INTO bazaar_requests (id, request, is_taken) VALUES ($1, $2, true) RETURNING pg_notify($3, id::text)',
  },

  sendRecordWrite: {
    name: 'send record write',
    text: `INSERT INTO bazaar_requests (id, request) SELECT $1::uuid, $2::bytea
WHERE (SELECT count(*) FROM bazaar_requests WHERE NOT is_taken) < ${maxStoredRecordWrites}
RETURNING pg_notify($3, id::text)`,
  },

  notifyAgain: {
    name: 'notify again',
    text: 'SELECT pg_notify($2, id::text) FROM bazaar_requests WHERE id = ANY($1) AND response IS NULL',
  },

  /** Older releases send no notifications. This also deletes the abandoned rows of both kinds. */
  listRecordWrites: {
    name: 'list requests',
    text: `WITH abandoned AS (DELETE FROM bazaar_requests WHERE created_at < now() - interval '${maxRequestAgeMs} ms')
SELECT id FROM bazaar_requests WHERE NOT is_taken AND created_at > now() - interval '${forwardTimeoutMs} ms'
ORDER BY created_at`,
  },

  take: {
    name: 'take request',
    text: `DELETE FROM bazaar_requests WHERE id = $1 AND is_taken = $2 AND response IS NULL
AND created_at > now() - interval '${forwardTimeoutMs} ms' RETURNING request`,
  },

  respond: {
    name: 'respond',
    text: `INSERT INTO bazaar_requests (id, request, is_taken, response) VALUES ($1, '', true, $2)
RETURNING pg_notify('bazaar_' || left(id::text, ${senderIdLength}), id::text)`,
  },

  takeResponses: {
    name: 'take responses',
    text: 'DELETE FROM bazaar_requests WHERE id = ANY($1) AND response IS NOT NULL RETURNING id, response',
  },
} satisfies Record<string, PreparedStatement>
