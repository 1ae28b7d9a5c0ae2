/** An error of PostgreSQL, whose code is an SQLSTATE such as `23505`, or of the connection, with a code like `ECONNREFUSED`. */
export type DatabaseError = Error & { readonly code?: string | undefined }

const errorOf = (code: string, message: string): DatabaseError => Object.assign(new Error(message), { code })

export const standbyServerError = errorOf('STANDBY', 'a standby, which takes no writes')

export const readOnlyDatabaseError = errorOf(
  '25006',
  'the database is read-only: its provider may have made it so because its disk is nearly full',
)

export const standbyUnavailableError = errorOf(
  'NO_STANDBY',
  'the database waits for a standby that does not answer: start the standby, or, to sell with the orders on one server only, ' +
    "run these two commands in psql: ALTER SYSTEM SET synchronous_standby_names = ''; SELECT pg_reload_conf();",
)

export const connectionPoolerError = errorOf(
  'POOLER',
  "the address is that of a pooler, such as PgBouncer, which shares sessions among its clients: use the database's direct address, " +
    'or, if that has IPv6 only and this machine has not, the pooler in session mode (at Supabase: port 5432, not 6543)',
)

/** Whether the error says that a row was refused because another row has the same primary key. */
export const isUniqueViolation = (error: unknown): boolean => codeOf(error) === '23505'

export const isDatabaseDiskFull = (error: unknown): boolean => codeOf(error) === '53100'

/** Whether the error reveals a connection pooler such as PgBouncer, which mixes up the state of different sessions. */
const isPooler = (error: unknown): boolean => /^(POOLER|42P05|26000)$/.test(codeOf(error))

/** True for errors that no retry can fix: login or permission denied, no such database, or a connection pooler in between. */
export const isPermanentDatabaseError = (error: unknown): boolean =>
  /^(28...|3D000|42501)$/.test(codeOf(error)) || isPooler(error)

/** The message for the shop's owner when the database refuses the shop for good, such as for a wrong password. */
export function describePermanentError(error: Error): string {
  if (isPooler(error)) return connectionPoolerError.message
  if (codeOf(error) !== '42501') return `the database lets nobody in: ${error.message}`
  return `the database gives the shop's user too few rights: ${error.message}; let the user own the database, or create tables in it`
}

/** Says what is wrong with the database, without addresses and names, because everybody may read this text. */
export function describeDatabaseError(error: unknown): string {
  if (isDatabaseDiskFull(error)) return 'the disk of the database is full: it stores nothing until there is room'
  if (isPooler(error)) return connectionPoolerError.message
  if (isPermanentDatabaseError(error))
    return 'the database refuses the user or the name that the shop gives: bazaar logs says why'
  const known = [readOnlyDatabaseError, standbyUnavailableError].find(({ code }) => code === codeOf(error))

  return known?.message ?? 'the database cannot be reached, or does not answer'
}

function codeOf(error: unknown): string {
  return (error as DatabaseError).code ?? ''
}
