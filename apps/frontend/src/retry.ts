import type { KnownLeader } from '@bazaar/client'
import { type Backoff, BazaarError, type Clock, ConnectionError, pauseAfter, sleep } from '@bazaar/contract'

/** The pauses between the attempts of a request. */
export const retryPauses: Backoff = { firstMs: 5, maxMs: 100 }

/** Refuses a request on a machine that cannot reach the rest of its shop. The front-end does not repeat the request. */
export class CutOffError extends BazaarError {}

/** Whether the same request may succeed later or at another process. After OVERLOADED, the client has to decide. */
export function isTransient(error: unknown): boolean {
  if (error instanceof ConnectionError) return true
  if (error instanceof CutOffError) return false
  return error instanceof BazaarError && ['NOT_LEADER', 'NO_QUORUM', 'INTERNAL'].includes(error.reason)
}

export function standbyError(): BazaarError {
  return new BazaarError('STANDBY', 'this shop is on standby: another machine with the same database is selling')
}

/** Why it is useless to wait for a leader: another machine sells, or this machine is cut off. Null if a leader may still come. */
export function reasonNotToWait(leader: KnownLeader): BazaarError | null {
  return leader.isElsewhere ? standbyError() : leader.cutOff
}

/** Asks until there is an answer; undefined if the time is up. The first `quickAttempts` calls have no pause between them. */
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
