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
