import { ConnectionError } from '@bazaar/contract/api/errors'

/** Codes that occur only before there is a connection. A user's `fetch` may report them without a `syscall`. */
const connectCodes = ['ECONNREFUSED', 'ENOENT', 'ENOTFOUND', 'EAI_AGAIN', 'UND_ERR_CONNECT_TIMEOUT']

/**
 * The codes with which Node.js rejects a server's certificate. `ERR_SSL_` codes are left out, because a server's alert
 * about the client's certificate can arrive after the request was sent.
 */
const certificateCodePatterns = [
  /^(CERT|CRL|ERR_TLS_CERT|ERROR_IN_CERT|ERROR_IN_CRL)_/,
  /^UNABLE_TO_(GET|DECRYPT|DECODE|VERIFY)_/,
  /^(DEPTH_ZERO_SELF_SIGNED_CERT|SELF_SIGNED_CERT_IN_CHAIN)$/,
  /^(INVALID_CA|INVALID_PURPOSE|PATH_LENGTH_EXCEEDED|HOSTNAME_MISMATCH)$/,
]

/** True if the error proves that the request never left this process. */
export function wasNeverSent(error: unknown): boolean {
  return error instanceof ConnectionError && getFailures(error.cause).every(isFailureToConnect)
}

/** True if the client didn't trust the server's certificate. */
export function isCertificateError(error: unknown): boolean {
  return error instanceof ConnectionError && hasCertificateCode(error.cause)
}

/** The error's message, or the message for each address that was tried. */
export function describeFailure(error: unknown): string {
  return getFailures(error)
    .map(failure => (failure instanceof Error ? failure.message : String(failure)))
    .join('; ')
}

/** For a host with several addresses, Node.js throws an `AggregateError` that has no message or `syscall` itself. */
function getFailures(error: unknown): readonly unknown[] {
  return error instanceof AggregateError && error.errors.length > 0 ? error.errors : [error]
}

/** Codes such as `ETIMEDOUT` and `EHOSTUNREACH` also occur after sending, so for those, the system call decides. */
function isFailureToConnect(failure: unknown): boolean {
  const { code = '', syscall } = (failure ?? {}) as NodeJS.ErrnoException
  if (syscall === 'connect' || syscall === 'getaddrinfo') return true
  return connectCodes.includes(code) || hasCertificateCode(failure)
}

function hasCertificateCode(failure: unknown): boolean {
  const { code = '' } = (failure ?? {}) as NodeJS.ErrnoException
  return certificateCodePatterns.some(pattern => pattern.test(code))
}
