import { BazaarError, backoffDelayMs, type Clock, sleep } from '@bazaar/contract'

/** Each lost attempt means that someone else's change was saved, so only heavy contention reaches this limit. */
const maxAttempts = 40

/** The longest pauses between attempts. */
const conflictBackoff = { initialMs: 2, maxMs: 200 }

export interface ConflictSource {
  readonly clock: Clock
  /** Fetches the changes that got in first. An attempt that reads the latest state by itself doesn't need it. */
  refresh?(): Promise<void>
}

/** Whether a write was rejected because what it was based on has changed. */
export function isConflict(error: unknown): boolean {
  return error instanceof BazaarError && error.reason === 'CHANGED'
}

/**
 * Runs `attempt`, which reads something and then writes on the condition that it hasn't changed, until that holds.
 *
 * @throws BazaarError `OVERLOADED` if others keep getting in first, or any other error of `attempt`
 */
export async function retryOnConflict<Result>(
  source: ConflictSource,
  attempt: () => Promise<Result>,
  shouldRetry: (error: unknown) => boolean = isConflict,
): Promise<Result> {
  const { clock } = source

  for (let attemptNumber = 1; ; attemptNumber++) {
    try {
      return await attempt()
    } catch (error) {
      if (!shouldRetry(error)) throw error
      if (attemptNumber === maxAttempts)
        throw new BazaarError('OVERLOADED', 'others keep changing the same data; try again')
    }

    // The pause varies, so that two servers don't keep colliding. Unlike a random one, a simulation can replay it.
    await sleep(clock, clock.now() % backoffDelayMs(attemptNumber, conflictBackoff))
    await source.refresh?.()
  }
}
