import { firstWhere, SmallColumn } from '../columns.ts'

/** How many successive entries of the log form a block. */
export const blockEntries = 128
/** The size of the Bloom filter that records which products occur in one block of log entries. */
const filterBits = 1024

const blockOf = (index: number): number => Math.floor(index / blockEntries)

/**
 * An index that lets searches by product or time skip most of the log. For each block of log entries, it stores a Bloom filter of
 * the products in the block, and the latest timestamp so far. About one block in 40 is a false positive.
 */
export class TouchedBlocks {
  readonly #filters = new SmallColumn(1)
  readonly #latest: number[] = []

  /** Adds a product to the Bloom filter of the block with log entry `index`. Each 10 bits of the hash `mark` select one bit. */
  add(index: number, mark: number): void {
    for (let bits = mark; bits !== 0; bits >>>= 10) this.#filters.set(blockOf(index) * filterBits + (bits % filterBits), 1)
  }

  /** Whether the product with the hash `mark` may occur in the block of log entries that contains `index` (Bloom filter). */
  has(index: number, mark: number): boolean {
    for (let bits = mark; bits !== 0; bits >>>= 10) {
      if (this.#filters.at(blockOf(index) * filterBits + (bits % filterBits)) === 0) return false
    }
    return true
  }

  /** Stores the highest timestamp seen so far, in ms since 1970, for the block that contains log entry `index`. */
  stamp(index: number, latest: number): void {
    this.#latest[blockOf(index)] = latest
  }

  /** After the clock was corrected, replaces each timestamp that is later than `now` with `now`. */
  setBack(now: number): void {
    this.#latest.fill(now, blockOf(this.reaches(now)[0]))
  }

  /** Finds the first log block with a timestamp of `ms` or later. Returns its first index, and the latest timestamp before it. */
  reaches(ms: number): [index: number, latest: number] {
    const first = firstWhere(this.#latest.length, block => (this.#latest[block] as number) >= ms)
    return [Math.max(1, first * blockEntries), this.#latest[first - 1] ?? 0]
  }
}
