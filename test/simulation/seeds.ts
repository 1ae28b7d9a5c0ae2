/** The known seeds count up from 1, and the quick tier runs the first of them. The fresh ones are chosen at random. */
export const seedCounts = { quick: 8, known: 30, knownInSoak: 10_000, fresh: 10 }

/** How many slow runs the quick tier, the slow tier, and the soak test reach, counting up from seed 1. */
export const slowSeedCounts = { quick: 3, known: 10, knownInSoak: 500 }

/** The most runs that it may take to find an injected bug. */
export const maxRunsPerBug = 500
