/** How much of a leader's job a server can't do; higher is worse. A leader gives way only to a lower number. */
export const Impairment = {
  none: 0,
  /** It can't take orders or changes from the other servers of a database. */
  noForwarding: 1,
  /** It can't unlock the shop's secrets, so it would send no emails, refunds, or webhooks. */
  noSecrets: 2,
  /** Its frontend is silent, so it would run no jobs, and the owner couldn't enter new secrets there either. */
  noFrontend: 3,
  /** Its disk is too full for orders. */
  noDiskSpace: 4,
} as const

export type Impairment = (typeof Impairment)[keyof typeof Impairment]

/** Something that the leader's server has to do besides writing the log. */
export interface LeaderDuty {
  readonly impairment: Impairment
  /** Describes the problem once it has lasted so long that it isn't mere slowness. Otherwise null. */
  readonly failure: string | null
  /** True only if it has just worked. The question may start a check, whose result a later call returns. */
  isWorking(): boolean
}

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
