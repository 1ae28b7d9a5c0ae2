import type { KnownLeader } from '@bazaar/client'
import { type Backoff, BazaarError, type Clock, ConnectionError, pauseAfter, sleep } from '@bazaar/contract'

export const retryPauses: Backoff = { firstMs: 5, maxMs: 100 }

/** The error on a machine that cannot reach the shop's other machines. The front-end does not retry after it. */
export class CutOffError extends BazaarError {}

/** Whether the front-end should retry after this error. OVERLOADED is not retried, but passed on to the client. */
export function isTransient(error: unknown): boolean {
  if (error instanceof ConnectionError) return true
  if (error instanceof CutOffError) return false
  return error instanceof BazaarError && ['NOT_LEADER', 'NO_QUORUM', 'INTERNAL'].includes(error.reason)
}

export function standbyError(): BazaarError {
  return new BazaarError('STANDBY', 'this shop is on standby: another machine with the same database is selling')
}

/** Returns an error if waiting for a leader is pointless, because this machine is only a backup or is cut off from the others. */
export function reasonNotToWait(leader: KnownLeader): BazaarError | null {
  return leader.isElsewhere ? standbyError() : leader.cutOff
}

/** Retries `attempt` until it returns a value; undefined after the deadline. The first `quickAttempts` have no pause. */
export async function askUntil<Answer>(
  { clock, deadline, quickAttempts }: { clock: Clock; deadline: number; quickAttempts: number },
  attempt: () => Promise<Answer | undefined>,
): Promise<Answer | undefined> {
  for (let failures = 0; clock.now() < deadline; failures++) {
    if (failures >= quickAttempts) await sleep(clock, pauseAfter(failures - quickAttempts + 1, retryPauses))
    try {
      const answer = await attempt()
      if (answer !== undefined) return answer
    } catch (error) {
      if (!isTransient(error)) throw error
    }
  }

  return undefined
}
