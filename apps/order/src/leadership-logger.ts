import { remoteLeaderName } from '@bazaar/contract'
import type { ReplicatedLog } from './log/replicated-log.ts'

type LogState = Pick<ReplicatedLog, 'leadership' | 'appliedIndex' | 'knownCommitIndex'>

/** Tells the operator about each election, and when this replica has caught up with the new leader. */
export class LeadershipLogger {
  readonly #log: LogState
  readonly #info: (message: string) => void
  #previous: ReplicatedLog['leadership']
  #isCatchingUp = false

  constructor(log: LogState, info: (message: string) => void) {
    this.#log = log
    this.#info = info
    this.#previous = log.leadership
  }

  onLeadershipChange(): void {
    const previous = this.#previous
    const { isLeader, leader, term } = this.#log.leadership
    this.#previous = this.#log.leadership
    this.#isCatchingUp = leader !== null && !isLeader

    if (previous.isLeader && !isLeader) this.#info(`stepped down as the leader of term ${previous.term}`)
    else if (previous.leader !== null && leader === null) this.#info(`lost the leader, ${describe(previous.leader)}`)

    if (isLeader) this.#info(`was elected the leader of term ${term}`)
    else if (leader !== null) this.#info(`follows ${describe(leader)}, the leader of term ${term}`)
    this.onApplied()
  }

  onApplied(): void {
    const { appliedIndex, knownCommitIndex } = this.#log
    if (!this.#isCatchingUp || appliedIndex < knownCommitIndex) return

    this.#isCatchingUp = false
    this.#info(`caught up with the leader at log index ${appliedIndex}`)
  }
}

function describe(leader: string): string {
  return leader === remoteLeaderName ? 'a replica on another server' : leader
}
