import { dayMs } from '@bazaar/contract'

/** If nobody has requested the alerts for this long, the next request counts as a new visit, and tests the API key. */
export const newVisitAfterMs = 60_000

/**
 * The most tests of the API key in a day. Each uses up one of the reads that Stripe allows, and a script that requests
 * the alerts every few minutes would look like a new visit each time.
 */
export const maxChecksPerDay = 24

/**
 * Decides when a request for the alerts should first test the Stripe API key. An idle store calls Stripe only a few
 * times an hour, so without a test, the seller could see no alert although the key has stopped working.
 */
export class StripeCheckSchedule {
  #requestedAt = Number.NEGATIVE_INFINITY
  #checkTimes: number[] = []

  /** Call this for each request. Returns whether to test the key now. */
  observeRequest(now: number): boolean {
    const isNewVisit = Math.abs(now - this.#requestedAt) >= newVisitAfterMs
    this.#requestedAt = now
    this.#checkTimes = this.#checkTimes.filter(time => Math.abs(now - time) < dayMs)
    if (!isNewVisit || this.#checkTimes.length >= maxChecksPerDay) return false

    this.#checkTimes.push(now)
    return true
  }
}
