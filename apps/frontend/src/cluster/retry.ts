import type { LeaderTracker } from '@bazaar/client'
import { type BackoffOptions, BazaarError, backoffDelayMs, type Clock, ConnectionError, sleep } from '@bazaar/contract'

export const upstreamBackoff: BackoffOptions = { initialMs: 5, maxMs: 100 }

/** The error on a machine that cannot reach the shop's other machines. The front-end does not retry after it. */
export class NetworkPartitionError extends BazaarError {}

/** Whether the front-end should retry after this error. OVERLOADED is not retried, but passed on to the client. */
export function isTransientUpstreamError(error: unknown): boolean {
  if (error instanceof ConnectionError) return true
  if (error instanceof NetworkPartitionError) return false
  return error instanceof BazaarError && ['NOT_LEADER', 'NO_QUORUM', 'INTERNAL'].includes(error.reason)
}

export function createStandbyError(): BazaarError {
  return new BazaarError('STANDBY', 'this shop is on standby: another machine with the same database is selling')
}

/** Returns an error if waiting for a leader is pointless, because this machine is only a backup or is cut off from the others. */
export function getFailFastError(leader: LeaderTracker): BazaarError | null {
  return leader.isRemote ? createStandbyError() : leader.partitionError
}

/** Retries `attempt` until it returns a value; undefined after the deadline. The first `quickAttempts` have no pause. */
export async function retryUntilDeadline<Answer>(
  { clock, deadline, immediateAttempts }: { clock: Clock; deadline: number; immediateAttempts: number },
  attempt: () => Promise<Answer | undefined>,
): Promise<Answer | undefined> {
  for (let failures = 0; clock.now() < deadline; failures++) {
    if (failures >= immediateAttempts)
      await sleep(clock, backoffDelayMs(failures - immediateAttempts + 1, upstreamBackoff))
    try {
      const answer = await attempt()
      if (answer !== undefined) return answer
    } catch (error) {
      if (!isTransientUpstreamError(error)) throw error
    }
  }

  return undefined
}
