/**
 * What a replica's disk or frontend keeps it from doing; higher is worse. Replicas of different releases exchange these
 * numbers, in the `diskShortage` field of an append response.
 */
export const Limitation = {
  none: 0,
  /** It can't store large bodies, such as images. */
  largeBodies: 1,
  /** It can't store any body. As the leader, it could send no emails. */
  allBodies: 2,
  /** Its frontend can't run the background jobs. That is as bad as `allBodies`, so it has the same number. */
  backgroundJobs: 2,
  /** It can't store entries or votes. */
  everything: 3,
} as const

export type Limitation = (typeof Limitation)[keyof typeof Limitation]
