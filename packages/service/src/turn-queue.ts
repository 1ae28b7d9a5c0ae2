import { BazaarError, type Clock, systemClock } from '@bazaar/contract'

/** A read that has waited this long for its turn is rejected, because its caller is about to give up. */
export const maxTurnWaitMs = 8000

interface TurnLimits {
  readonly maxRunning: number
  readonly maxWaiting: number
  /** What the error calls the waiting work. Defaults to `reads`. */
  readonly subject?: string
}

/** Lets only a few reads or uploads run at a time, in the order in which they arrive. */
export class TurnQueue {
  readonly #limits: TurnLimits
  readonly #clock: Pick<Clock, 'now'>
  readonly #waiting: (() => void)[] = []
  #runningCount = 0

  constructor(limits: TurnLimits, clock: Pick<Clock, 'now'> = systemClock) {
    this.#limits = limits
    this.#clock = clock
  }

  /** @throws BazaarError `OVERLOADED` if too many calls are waiting, or this one has waited too long */
  async run<Result>(read: () => Promise<Result>): Promise<Result> {
    const { maxRunning, maxWaiting, subject = 'reads' } = this.#limits
    if (this.#waiting.length >= maxWaiting) throw createOverloadError(subject)

    const deadline = this.#clock.now() + maxTurnWaitMs
    if (this.#runningCount < maxRunning) this.#runningCount++
    else await new Promise<void>(start => this.#waiting.push(start))

    try {
      if (this.#clock.now() > deadline) throw createOverloadError(subject)
      return await read()
    } finally {
      const startNext = this.#waiting.shift()
      if (startNext === undefined) this.#runningCount--
      else startNext()
    }
  }
}

function createOverloadError(subject: string): BazaarError {
  return new BazaarError('OVERLOADED', `too many ${subject} are waiting for their turn; try again`)
}
