/** An error from PostgreSQL, with an SQLSTATE code like `23505`, or from the connection, like `ECONNREFUSED`. */
export type DatabaseError = Error & { readonly code?: string | undefined }

const sqlState = {
  uniqueViolation: '23505',
  readOnlyTransaction: '25006',
  invalidStatementName: '26000',
  unknownDatabase: '3D000',
  insufficientPrivilege: '42501',
  duplicatePreparedStatement: '42P05',
  diskFull: '53100',
} as const

/** SQLSTATE class 28: the login was rejected. */
const authorizationErrorPattern = /^28...$/

export const standbyServerError = createDatabaseError('STANDBY', 'this server is a standby and does not accept writes')

export const readOnlyDatabaseError = createDatabaseError(
  sqlState.readOnlyTransaction,
  'the database is read-only: your provider may have restricted it because its disk is nearly full',
)

export const standbyUnavailableError = createDatabaseError(
  'NO_STANDBY',
  'the database is waiting for a standby that is not responding: start the standby or, to keep selling with orders ' +
    "stored on only one server, run these two commands in psql: ALTER SYSTEM SET synchronous_standby_names = ''; " +
    'SELECT pg_reload_conf();',
)

export const connectionPoolerError = createDatabaseError(
  'POOLER',
  'the database URL points to a connection pooler, such as PgBouncer, that shares sessions between clients: use the ' +
    "database's direct URL or, if that is IPv6 only and this server has no IPv6, use the pooler in session mode " +
    '(on Supabase: port 5432, not 6543)',
)

export function isUniqueViolation(error: unknown): boolean {
  return getErrorCode(error) === sqlState.uniqueViolation
}

export function isDatabaseDiskFull(error: unknown): boolean {
  return getErrorCode(error) === sqlState.diskFull
}

/** True for errors that no retry can fix: login or permission denied, no such database, or a connection pooler. */
export function isPermanentDatabaseError(error: unknown): boolean {
  const code = getErrorCode(error)
  return (
    authorizationErrorPattern.test(code) ||
    code === sqlState.unknownDatabase ||
    code === sqlState.insufficientPrivilege ||
    isPoolerError(error)
  )
}

/** Describes a permanent error, such as a wrong password, for the shop's owner. */
export function describePermanentError(error: Error): string {
  if (isPoolerError(error)) return connectionPoolerError.message

  if (getErrorCode(error) === sqlState.insufficientPrivilege) {
    const fix = 'make the user the owner of the database, or allow it to create tables'
    return `the shop's database user lacks permissions: ${error.message}; ${fix}`
  }

  return `the database rejected the connection: ${error.message}`
}

/** Describes what is wrong with the database. The text is public, so it leaves out hosts and names. */
export function describeDatabaseError(error: unknown): string {
  if (isDatabaseDiskFull(error)) return 'the database disk is full: nothing can be stored until space is freed'
  if (isPoolerError(error)) return connectionPoolerError.message
  if (isPermanentDatabaseError(error)) {
    return "the database rejected the shop's user or database name: run bazaar logs for details"
  }

  const code = getErrorCode(error)
  if (code === readOnlyDatabaseError.code) return readOnlyDatabaseError.message
  if (code === standbyUnavailableError.code) return standbyUnavailableError.message
  return 'the database is unreachable or not responding'
}

/** A connection pooler such as PgBouncer gives itself away by mixing up different sessions' prepared statements. */
function isPoolerError(error: unknown): boolean {
  const code = getErrorCode(error)
  return (
    code === connectionPoolerError.code ||
    code === sqlState.duplicatePreparedStatement ||
    code === sqlState.invalidStatementName
  )
}

function createDatabaseError(code: string, message: string): DatabaseError {
  return Object.assign(new Error(message), { code })
}

function getErrorCode(error: unknown): string {
  return (error as DatabaseError).code ?? ''
}
