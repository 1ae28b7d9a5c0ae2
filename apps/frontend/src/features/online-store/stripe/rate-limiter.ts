import { BazaarError, type Clock, sleep } from '@bazaar/contract'

/** Stripe allows 25 requests per second, and several servers may share them. */
const requestsPerSecond = 20

/** The most requests that wait for their turn, which takes over four minutes. */
const maxWaitingStripeRequests = 5000

/** Spaces out the requests to Stripe. Requests that a person is waiting for go first. */
export class StripeRateLimiter {
  readonly #clock: Clock
  readonly #urgent: (() => void)[] = []
  readonly #background: (() => void)[] = []
  #isRunning = false
  #backoffMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves when the next request may be sent. */
  async waitForTurn(isUrgent: boolean): Promise<void> {
    if (this.#urgent.length + this.#background.length >= maxWaitingStripeRequests) {
      throw new BazaarError('OVERLOADED', 'too many requests are waiting for Stripe; try again in a minute')
    }

    const queue = isUrgent ? this.#urgent : this.#background
    await new Promise<void>(resolve => {
      queue.push(resolve)
      if (!this.#isRunning) void this.#run()
    })
  }

  /** Holds back all waiting requests, after Stripe has responded with a 429. */
  backOff(delayMs: number): void {
    this.#backoffMs = Math.max(this.#backoffMs, delayMs)
  }

  async #run(): Promise<void> {
    this.#isRunning = true

    while (this.#urgent.length + this.#background.length > 0) {
      const backoffMs = this.#backoffMs
      this.#backoffMs = 0
      if (backoffMs > 0) await sleep(this.#clock, backoffMs)

      const startRequest = this.#urgent.shift() ?? this.#background.shift()
      startRequest?.()
      await sleep(this.#clock, 1000 / requestsPerSecond)
    }

    this.#isRunning = false
  }
}
