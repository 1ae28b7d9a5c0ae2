import { Impairment, type LeaderDuty } from '../../log/leader-duty.ts'

export function findWorstImpairment(duties: readonly LeaderDuty[]): Impairment {
  return Math.max(Impairment.none, ...duties.map(({ impairment }) => impairment)) as Impairment
}

/** The worst that a follower might fail at if it replaced a leader with this impairment. */
export function findPossibleImpairment(duties: readonly LeaderDuty[], leaderImpairment: Impairment): Impairment {
  const isInDoubt = (duty: LeaderDuty): boolean => {
    // A new server may be unable to read the secrets until there is a working leader, so it's usually enough that a
    // follower has no known failure. If the leader itself can't unlock them, the follower has to prove that it can.
    const needsProof = duty.impairment !== Impairment.noSecrets || leaderImpairment === Impairment.noSecrets
    return needsProof ? !duty.isWorking() : duty.failure !== null
  }

  return findWorstImpairment(duties.filter(isInDoubt))
}
