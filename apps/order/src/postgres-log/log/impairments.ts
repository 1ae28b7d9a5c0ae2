import { Impairment, type LeaderDuty } from '../../log/leader-duty.ts'

export function findWorstImpairment(duties: readonly LeaderDuty[]): Impairment {
  return Math.max(Impairment.none, ...duties.map(({ impairment }) => impairment)) as Impairment
}

/**
 * Returns the worst impairment that this follower might have if it replaced a leader that has `leaderImpairment`. It
 * counts the duties that have failed, and also those that aren't known to work.
 */
export function findPossibleImpairment(duties: readonly LeaderDuty[], leaderImpairment: Impairment): Impairment {
  const isInDoubt = (duty: LeaderDuty): boolean => {
    // A follower normally has to show that a duty works. The secrets are an exception, because a new server may be
    // unable to read them until there is a working leader. For them, it's enough that no failure is known, unless
    // they're the very reason why the leader asks to be replaced.
    const needsProof = duty.impairment !== Impairment.noSecrets || leaderImpairment === Impairment.noSecrets
    return needsProof ? !duty.isWorking() : duty.failure !== null
  }

  return findWorstImpairment(duties.filter(isInDoubt))
}
