/**
 * Decides when a shop has gone without a successful response for too long. Experiments that take turns on one shop
 * share a detector, so that they give up together. The time between their turns doesn't count.
 */
export class StallDetector {
  readonly timeoutMs: number
  #hasStalled = false
  #lastSuccessAt = 0
  #pausedAt = 0

  constructor(timeoutMs: number) {
    this.timeoutMs = timeoutMs
  }

  get hasStalled(): boolean {
    return this.#hasStalled
  }

  resume(): void {
    this.#lastSuccessAt += performance.now() - this.#pausedAt
  }

  pause(): void {
    this.#pausedAt = performance.now()
  }

  recordSuccess(): void {
    this.#lastSuccessAt = performance.now()
  }

  recordFailure(): void {
    if (performance.now() - this.#lastSuccessAt >= this.timeoutMs) this.#hasStalled = true
  }
}
