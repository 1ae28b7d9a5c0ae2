/** How many runs test/simulation/simulation.test.ts makes. The known seeds are those from 1 on; the new ones nobody has tried yet. */
export const seedCounts = { known: 50, knownInSoak: 10_000, fresh: 30 }

/** How many runs may be needed to find a planted bug. */
export const maxRunsPerBug = 500
