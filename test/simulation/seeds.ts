/** How many runs simulation.test.ts makes. The known seeds count up from 1, and the fresh ones are chosen at random. */
export const seedCounts = { known: 50, knownInSoak: 10_000, fresh: 30 }

/** The most runs that it may take to find an injected bug. */
export const maxRunsPerBug = 500
