/** The one answer to "Was this request processed?", for the client and for the shop's own pages. */

export interface FailedAttempt {
  /** The response's HTTP status. Undefined if no response arrived. */
  readonly status: number | undefined
  /** The shop's error reason. Undefined if the response wasn't the shop's, but a proxy's. */
  readonly reason?: string | undefined
}

/**
 * Whether an attempt that was sent is known to have changed nothing. After any other failure, the outcome is unknown,
 * and later rejections don't settle it. Such a request may be repeated only with the same idempotency key, or if
 * repeating it is harmless.
 *
 * A whole request's `OVERLOADED` can come after a part of the work. For one item of a bulk request, it can't.
 */
export function hadNoEffect({ status, reason }: FailedAttempt): boolean {
  // A proxy sends these two instead of passing the request on.
  if (status === 413 || status === 429) return true
  if (status === undefined || reason === undefined) return false

  return status < 500 || reason === 'UPGRADING'
}
