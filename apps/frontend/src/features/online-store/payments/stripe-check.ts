import { dayMs } from '@bazaar/contract'

/** A request for the alerts after this long without one means that someone has just come to look. */
export const newVisitAfterMs = 60_000

/** The most checks in a day. Each costs one of Stripe's reads, and a script may ask for the alerts all day. */
export const maxChecksPerDay = 24

/**
 * Decides when to test the Stripe API key for someone who looks at the alerts. An idle store polls Stripe only a few
 * times an hour, and shouldn't claim in between that all is well.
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
