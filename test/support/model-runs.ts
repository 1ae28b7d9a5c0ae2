import { isSoak } from './soak.ts'

/** fast-check's options for a model test. The seed is fixed, unless `SEED` sets it or a soak run picks a new one. */
export function getModelRuns(numRuns: number): { seed: number; numRuns: number } {
  const defaultSeed = isSoak ? Math.floor(Math.random() * 2 ** 31) : 1
  return { seed: Number(process.env.SEED ?? defaultSeed), numRuns: isSoak ? 20 * numRuns : numRuns }
}
