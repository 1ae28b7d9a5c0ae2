import { SmallColumn } from '../columns.ts'

/** How many successive entries of the log form a block. */
export const blockEntries = 128
/** The size of a block's Bloom filter: 8 bits per log entry. A product's 30-bit hash sets up to three of the bits. */
const filterBits = 1024

const blockOf = (index: number): number => Math.floor(index / blockEntries)

/**
 * An index that lets searches by product or time skip most of the log. For each block of entries, it has a Bloom filter of the
 * products and the latest time so far. It takes one byte per entry; about one block in 40 is a false positive.
 */
export class TouchedBlocks {
  readonly #filters = new SmallColumn(1)
  readonly #latest: number[] = []

  /** Records that the log entry at `index` concerns a product. `mark` is the 30-bit hash of the product's name. */
  add(index: number, mark: number): void {
    for (let bits = mark; bits !== 0; bits >>>= 10) this.#filters.set(blockOf(index) * filterBits + (bits % filterBits), 1)
  }

  /** Whether the block that contains `index` may concern the product whose hash is `mark`. */
  has(index: number, mark: number): boolean {
    for (let bits = mark; bits !== 0; bits >>>= 10) {
      if (this.#filters.at(blockOf(index) * filterBits + (bits % filterBits)) === 0) return false
    }
    return true
  }

  /** Notes the latest time in the log up to this entry, in ms since 1970. */
  stamp(index: number, latest: number): void {
    this.#latest[blockOf(index)] = latest
  }

  /** Caps the times at `now` after a clock correction. A block time that is still too late only makes searches start earlier. */
  setBack(now: number): void {
    this.#latest.fill(now, blockOf(this.reaches(now)[0]))
  }

  /** Finds the first block of the log that reaches this time. Returns its first index, and the latest time before the block. */
  reaches(ms: number): [index: number, latest: number] {
    let [first, end] = [0, this.#latest.length]
    while (first < end) {
      const middle = (first + end) >>> 1
      if ((this.#latest[middle] as number) < ms) first = middle + 1
      else end = middle
    }
    return [Math.max(1, first * blockEntries), this.#latest[first - 1] ?? 0]
  }
}
