import { Histogram } from '@bazaar/service'

/** How long this process's batches of commands took through a leader on another server, in seconds. */
export const forwardDurationHistogram = new Histogram([
  0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5,
])
