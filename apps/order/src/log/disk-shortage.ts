/** How much of its job a replica's disk keeps it from doing. Replicas send these numbers to each other. */
export const DiskShortage = {
  none: 0,
  /** It can't store large bodies, such as images. */
  largeBodies: 1,
  /** It can't store any body, or its frontend is silent. As the leader, it could send no emails. */
  allBodies: 2,
  /** It can't store entries or votes. */
  everything: 3,
} as const

export type DiskShortage = (typeof DiskShortage)[keyof typeof DiskShortage]
