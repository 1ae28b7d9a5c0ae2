import { Random } from '../../simulation/random.ts'
import { sortBy } from './values.ts'

/** The random choices from which requests and queries are put together. */
export class Dice extends Random {
  /** Includes both ends. */
  integer(low: number, high: number): number {
    return low + this.nextInt(high - low + 1)
  }

  /** Returns the value with this probability, and undefined otherwise. */
  maybe<T>(probability: number, value: T): T | undefined {
    return this.chance(probability) ? value : undefined
  }

  /** Picks distinct values in a random sequence, or all of them if there are too few. */
  several<T>(values: readonly T[], minCount: number, maxCount = minCount): T[] {
    const ranked = values.map(value => ({ value, rank: this.next() }))
    const shuffled = sortBy(ranked, 'rank').map(({ value }) => value)
    return shuffled.slice(0, this.integer(minCount, maxCount))
  }
}
