import { askForLeader, type Replicas } from '@bazaar/client'
import { type Clock, roundTripMaxMs, sleep } from '@bazaar/contract'
import { CutOffError } from './retry.ts'

const lookMs = 100
/** How long a machine that reaches most replicas may find no leader. After this time, the leader is on a machine out of reach. */
const leaderlessMaxMs = 1500

export interface CutOffParts {
  replicas: Replicas<'status'>
  /** Returns the names of the replicas to whose machines there is no link. */
  unlinked: () => string[]
  clock: Clock
}

/** Notices when this machine cannot reach the rest of its shop, so that its customers can turn to another machine at once. */
export class CutOffWatch {
  /** The answer to orders and look-ups while this machine is cut off; otherwise null. */
  error: CutOffError | null = null

  async run({ replicas, unlinked, clock }: CutOffParts, signal: AbortSignal): Promise<void> {
    let ledAtMs = clock.now()
    while (!signal.aborted) {
      const lost = unlinked()
      const isMinority = lost.length > replicas.size / 2
      const isLed = lost.length === 0 || (!isMinority && (await askForLeader(replicas, roundTripMaxMs)).leader !== null)
      if (isLed) ledAtMs = clock.now()
      this.error = isMinority || clock.now() - ledAtMs > leaderlessMaxMs ? new CutOffError(lost) : null
      await sleep(clock, lookMs, signal)
    }
  }
}
