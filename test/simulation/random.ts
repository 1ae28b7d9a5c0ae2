import { mulberry32 } from '../../packages/lab/test/random.ts'

/** A seeded random generator. Each part of the simulator has its own fork, so its draws don't affect the others. */
export class Random {
  readonly #seed: number
  /** Uniform in [0, 1). */
  readonly next: () => number

  constructor(seed: number) {
    this.#seed = seed
    this.next = mulberry32(seed)
    // Neighboring seeds start with similar numbers, so the first few are discarded.
    for (let skipped = 0; skipped < 4; skipped++) this.next()
  }

  /** Creates an independent generator that depends only on the seed and the name, which are hashed with FNV-1a. */
  fork(name: string): Random {
    let hash = this.#seed ^ 0x811c9dc5
    for (let index = 0; index < name.length; index++) hash = Math.imul(hash ^ name.charCodeAt(index), 0x01000193)
    return new Random(hash)
  }

  /** An integer in [0, limit). */
  nextInt(limit: number): number {
    return Math.floor(this.next() * limit)
  }

  between(low: number, high: number): number {
    return low + this.next() * (high - low)
  }

  chance(probability: number): boolean {
    return this.next() < probability
  }

  pick<T>(values: readonly T[]): T {
    return values[this.nextInt(values.length)] as T
  }

  /** Picks a key with a probability proportional to its weight. At least one weight must be positive. */
  pickWeighted<K extends string>(weights: Readonly<Record<K, number>>): K {
    const entries = Object.entries(weights) as [K, number][]
    let remaining = this.next() * entries.reduce((sum, [, weight]) => sum + weight, 0)
    for (const [key, weight] of entries) {
      remaining -= weight
      if (remaining < 0) return key
    }

    return (entries.at(-1) as [K, number])[0]
  }
}
